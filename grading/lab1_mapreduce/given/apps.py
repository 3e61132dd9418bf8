"""MapReduce programs, as a user of the library would write them (§2). This file is provided.

A program is a class, and each attempt creates its own instance. Apart from its counters, an instance should keep
no state between calls. The library passes records in batches, because one Python call per record is slow. A
program for which speed does not matter can simply define ``map`` and ``reduce``.

The programs at the end of this file are for the grader. Some are deliberately nondeterministic or crash on
certain records.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from importlib import import_module
from itertools import pairwise, repeat
from random import Random
from typing import Any, ClassVar

from distlab.core import Store
from labs.lab1_mapreduce.blocks import Group
from labs.lab1_mapreduce.protocol import JobSpec


class App:
    """The base class of programs. A subclass defines ``map`` and ``reduce``, or their batch versions."""

    combines: ClassVar[bool] = False
    """Whether the program has a combiner, which the library may call any number of times (§4.3)."""
    spreads: ClassVar[bool] = False
    """Whether the program's keys are just rows, which are distributed evenly over the partitions (part 1E)."""

    def __init__(self, params: Sequence[bytes], random: Random) -> None:
        self.params = params
        self.random = random
        """The attempt's random number generator. A program that uses it is nondeterministic (§3.3)."""
        self.counters: Counter[str] = Counter()

    @classmethod
    def prepare(cls, store: Store, spec: JobSpec) -> tuple[bytes, ...]:
        """Return the value to use for ``spec.params``. The client calls this method before it submits the job."""
        return spec.params

    def map(self, line: bytes, source: str) -> Iterable[tuple[bytes, Any]]:
        """Return the key/value pairs for one line of the input object ``source``."""
        raise NotImplementedError

    def map_batch(self, lines: list[bytes], source: str) -> Iterable[tuple[bytes, Any]]:
        """Return the key/value pairs for a batch of lines, in the order of the lines."""
        for line in lines:
            yield from self.map(line, source)

    def combine(self, key: bytes, values: list[Any]) -> list[Any]:
        """Return a shorter list of values that is equivalent to ``values`` as input to ``combine`` and ``reduce``."""
        return values

    def partitions(self, keys: list[bytes], parts: int) -> list[list[bytes]] | None:
        """Divide the sorted ``keys`` into one sorted list per partition.

        Return None to use the library's default, which is to partition the keys by hash.
        """
        return None

    def reduce(self, key: bytes, values: list[Any]) -> Iterable[bytes]:
        """Return the output lines for one key and its values, without newlines."""
        raise NotImplementedError

    def reduce_batch(self, groups: list[Group]) -> list[bytes]:
        """Return the output lines for a batch of groups, in the order of the groups."""
        return [line for key, values in groups for line in self.reduce(key, values)]


def _words(lines: list[bytes]) -> Iterator[list[bytes]]:
    """Yield the words of ``lines``, a thousand lines at a time, which improves the memory locality of the retained
    words.
    """
    for start in range(0, len(lines), 1000):
        yield b"\n".join(lines[start : start + 1000]).split()


class WordCount(App):
    """Counts the occurrences of each word (§2.1)."""

    combines = True

    def map_batch(self, lines: list[bytes], source: str) -> Iterable[tuple[bytes, Any]]:
        counts: Counter[bytes] = Counter()
        for words in _words(lines):
            counts.update(words)
        return counts.items()

    def combine(self, key: bytes, values: list[int]) -> list[int]:
        return [sum(values)]

    def reduce_batch(self, groups: list[Group]) -> list[bytes]:
        return [b"%b\t%d" % (word, sum(counts)) for word, counts in groups]


class InvertedIndex(App):
    """Lists the documents in which each word occurs. Each input object is one document."""

    combines = True

    def map_batch(self, lines: list[bytes], source: str) -> Iterable[tuple[bytes, Any]]:
        distinct: set[bytes] = set()
        for words in _words(lines):
            distinct.update(words)
        # Joining and splitting stores the words in sorted order, so later passes read memory sequentially.
        return zip(b" ".join(sorted(distinct)).split(), repeat(source))

    def combine(self, key: bytes, values: list[str]) -> list[str]:
        return sorted(set(values))

    def reduce(self, key: bytes, values: list[str]) -> Iterable[bytes]:
        return [key + b"\t" + ",".join(sorted(set(values))).encode()]


class Grep(App):
    """Counts the occurrences of each line that contains ``params[0]``. The counter ``matches`` holds the total."""

    def map_batch(self, lines: list[bytes], source: str) -> Iterable[tuple[bytes, Any]]:
        pattern = self.params[0]
        matching = [line for line in lines if pattern in line]
        self.counters["matches"] += len(matching)
        return [(line, 1) for line in matching]

    def reduce(self, key: bytes, values: list[int]) -> Iterable[bytes]:
        return [b"%b\t%d" % (key, sum(values))]


class Sort(App):
    """Sorts the lines across all outputs (§5.3). ``params[r]`` is the boundary between partitions r and r + 1."""

    SAMPLES: ClassVar[int] = 1000
    SAMPLE_SIZE: ClassVar[int] = 1024

    @classmethod
    def prepare(cls, store: Store, spec: JobSpec) -> tuple[bytes, ...]:
        """Return partition boundaries that divide a sample of the input lines into R equal parts."""
        return cls.boundaries(store, spec, spec.reduces)

    @classmethod
    def boundaries(cls, store: Store, spec: JobSpec, count: int) -> tuple[bytes, ...]:
        """Return the lines that divide a sorted sample of the input into ``count`` equal parts."""
        sample: list[bytes] = []
        for key in spec.inputs:
            size = store.size(key)
            step = max(size * len(spec.inputs) // cls.SAMPLES, cls.SAMPLE_SIZE)
            for at in range(0, size, step):
                sample += store.get(key, at, cls.SAMPLE_SIZE).split(b"\n")[at > 0 : -1]
        sample.sort()
        return tuple(sample[len(sample) * n // count] for n in range(1, count) if sample)

    def map_batch(self, lines: list[bytes], source: str) -> Iterable[tuple[bytes, Any]]:
        return zip(lines, (1,) * len(lines), strict=True)

    def partitions(self, keys: list[bytes], parts: int) -> list[list[bytes]]:
        """Divide the keys at the boundaries. The keys are sorted, so one binary search per boundary is enough."""
        cuts = [0, *(bisect_left(keys, bound) for bound in self.params), len(keys)]
        ranges = [keys[a:b] for a, b in pairwise(cuts)]
        return ranges + [[] for _ in range(parts - len(ranges))]

    def reduce_batch(self, groups: list[Group]) -> list[bytes]:
        return [key for key, values in groups for _ in values]


class TeraSort(App):
    """Sorts the lines like :class:`Sort`, but much faster, because the library handles ranges instead of lines.

    A key is the number of a narrow range of lines, and a value holds one batch's lines in that range as raw bytes.
    Each range must fit in memory, whereas ``Sort`` needs only one block of each run.
    """

    RANGES: ClassVar[int] = 256

    @classmethod
    def prepare(cls, store: Store, spec: JobSpec) -> tuple[bytes, ...]:
        """Return the boundaries between the ranges. Their first 32 bytes are enough, and keep the messages small."""
        return tuple(line[:32] for line in Sort.boundaries(store, spec, cls.RANGES))

    def map_batch(self, lines: list[bytes], source: str) -> Iterable[tuple[bytes, Any]]:
        lines = sorted(lines)
        cuts = [0, *(bisect_left(lines, bound) for bound in self.params), len(lines)]
        for number, (start, end) in enumerate(pairwise(cuts)):
            if start < end:
                yield bytes([number]), b"\n".join(lines[start:end])

    def partitions(self, keys: list[bytes], parts: int) -> list[list[bytes]]:
        """Give each partition the same number of consecutive ranges."""
        return [[key for key in keys if key[0] * parts // self.RANGES == n] for n in range(parts)]

    def reduce_batch(self, groups: list[Group]) -> list[bytes]:
        lines: list[bytes] = []
        for _, values in groups:
            lines += sorted(b"\n".join(values).split(b"\n"))
        return lines


# -- programs for the grader --------------------------------------------------------------------------


class Census(App):
    """Reveals which attempt of each map task an output was built from. This program is deliberately
    nondeterministic.

    Each map attempt chooses a unique random number and emits it to every partition, with the attempt's first line
    as the key. A correct output therefore has exactly one number per map task. Different outputs of a job may
    have different numbers.
    """

    def __init__(self, params: Sequence[bytes], random: Random) -> None:
        super().__init__(params, random)
        self.number = random.getrandbits(48)
        self.counters["number"] = self.number

    def map(self, line: bytes, source: str) -> Iterable[tuple[bytes, Any]]:
        if line.startswith(b"census "):
            yield line, self.number

    def partitions(self, keys: list[bytes], parts: int) -> list[list[bytes]]:
        return [keys] * parts

    def reduce(self, key: bytes, values: list[int]) -> Iterable[bytes]:
        return [key + b"\t" + b",".join(b"%d" % number for number in values)]


class Chronicle(App):
    """Groups the lines by their first word, and lists the rest of each line in input order.

    The output is correct only if a key's values are in the same order as in a sequential run: by input, then by
    line.
    """

    def map(self, line: bytes, source: str) -> Iterable[tuple[bytes, Any]]:
        word, _, rest = line.partition(b" ")
        yield word, rest

    def reduce(self, key: bytes, values: list[bytes]) -> Iterable[bytes]:
        return [key + b"\t" + b";".join(values)]


class Fragile(WordCount):
    """Counts words, but crashes on any line that contains ``params[0]`` (§4.6)."""

    def map_batch(self, lines: list[bytes], source: str) -> Iterable[tuple[bytes, Any]]:
        for line in lines:
            if self.params[0] in line:
                raise ZeroDivisionError("a library without source code fails on this record")
        return super().map_batch(lines, source)


class Repartition(App):
    """Distributes the lines evenly over the outputs, like Spark's ``repartition(R)`` followed by a sort of each
    partition.

    In Spark, a stage that reads from a shuffle receives its rows in an order that differs between attempts
    (SPARK-23207). This program imitates that behavior by reordering each batch randomly.
    """

    spreads = True

    def map_batch(self, lines: list[bytes], source: str) -> Iterable[tuple[bytes, Any]]:
        arrived = lines.copy()
        self.random.shuffle(arrived)
        return zip(arrived, (1,) * len(arrived), strict=True)

    def reduce_batch(self, groups: list[Group]) -> list[bytes]:
        return [row for row, copies in groups for row in [row] * len(copies)]


APPS: dict[str, type[App]] = {
    app.__name__: app
    for app in (
        WordCount,
        InvertedIndex,
        Grep,
        Sort,
        TeraSort,
        Census,
        Chronicle,
        Fragile,
        Repartition,
    )
}


def find(name: str) -> type[App]:
    """Return the program class called ``name``, which may also have the form ``module:Class``."""
    module, _, name = name.rpartition(":")
    if module:
        app: type[App] = getattr(import_module(module), name)
        return app
    if name not in APPS:
        from labs.lab1_mapreduce import my_app  # Imported here because my_app imports this module.

        return {app.__name__: app for app in vars(my_app).values() if _is_app(app)}[name]
    return APPS[name]


def _is_app(value: Any) -> bool:
    return isinstance(value, type) and issubclass(value, App)
