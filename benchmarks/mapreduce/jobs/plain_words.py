"""Word count as plain functions."""

from collections.abc import Iterator


def map(line: str) -> Iterator[tuple[str, int]]:
    for word in line.split():
        yield word, 1


def reduce(word: str, counts: list[int]) -> int:
    return sum(counts)


combine = reduce
