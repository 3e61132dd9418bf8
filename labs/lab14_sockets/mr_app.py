"""The application of part 14E, which counts words. Change it to run another job; the grader has its own."""

import re
import zlib


def map(name: str, text: str) -> list[tuple[str, str]]:  # noqa: A001
    """Return the keys and values for one input. A key has no whitespace, and a value has no line break."""
    return [(word, "1") for word in re.findall(r"\w+", text.lower())]


def reduce(key: str, values: list[str]) -> str:
    """Return the result for all values of one key, which come in any order."""
    return str(len(values))


def partition(key: str, reducers: int) -> int:
    """Return the number of the key's output. Python's ``hash`` would differ from one process to the next."""
    return zlib.crc32(key.encode()) % reducers
