"""External merge of sorted runs (part 1A; §4.2).

Runs are files (blocks.py has their form), so what is merged may be far larger than memory: one block
of each run is held at a time.

The textbook's merge is a heap with one entry per run: an operation in Python per record. This one moves
blocks. The *bound* is the least of the last keys of the blocks in memory: all groups up to it are there::

    run 1   [a c f]  g ...
    run 2   [b d]    e ...      bound d: take a b c d, then read the next block of run 2
    run 3   [a k]    m ...

So all groups up to the bound can be taken out, grouped in a dictionary and sorted, each by one call into
C for thousands of groups.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator
from operator import itemgetter

from distlab.core import Disk
from labs.lab1_mapreduce.blocks import Block, Group, read_blocks, write_run


class Head:
    """The rest of the current block of one run."""

    def __init__(self, blocks: Iterator[Block]) -> None:
        self.blocks = blocks
        self.keys: list[bytes] = []
        self.values: list[list[object]] = []
        self.refill()

    def refill(self) -> None:
        """Read the next block, if this one is used up. No keys after that: the run is at its end."""
        while not self.keys and (block := next(self.blocks, None)) is not None:
            self.keys, self.values = block.keys, block.values

    def take(self, bound: bytes) -> Iterator[Group]:
        """Take out all groups up to ``bound``."""
        count = bisect_right(self.keys, bound)
        taken = zip(self.keys[:count], self.values[:count], strict=True)
        del self.keys[:count], self.values[:count]
        return taken


def merge(disk: Disk, paths: list[str]) -> Iterator[list[Group]]:
    """The groups of all runs in ascending order of keys, each key once, some groups at a time.

    The values of a key come in the order of ``paths``. Holds one block per run, and what it yields.
    """
    # BEGIN SOLUTION 1A: merge the sorted runs, holding one block of each
    heads = [Head(read_blocks(disk, path)) for path in paths]
    while heads := [head for head in heads if head.keys]:
        bound = min(head.keys[-1] for head in heads)
        merged: dict[bytes, list[object]] = {}
        for head in heads:
            for key, values in head.take(bound):
                if key in merged:
                    merged[key] += values
                else:
                    merged[key] = values
            head.refill()
        yield sorted(merged.items(), key=itemgetter(0))
    # END SOLUTION


def merge_all(
    disk: Disk, paths: list[str], ways: int, block_size: int, folder: str
) -> Iterator[list[Group] | None]:
    """Like ``merge``, for any number of runs: never opens more than ``ways`` at a time.

    Where there are more, it first makes larger runs of neighbouring ones, files in ``folder`` that it
    deletes in the end, and yields None now and then meanwhile.
    """
    # BEGIN SOLUTION 1A: merge in passes, ways runs at a time, until one pass is left
    made: list[str] = []
    while len(paths) > ways:
        longer: list[str] = []
        for first in range(0, len(paths), ways):
            longer.append(f"{folder}/pass-{len(made)}")
            made.append(longer[-1])
            neighbours = paths[first : first + ways]
            groups = (group for groups in merge(disk, neighbours) for group in groups)
            yield from write_run(disk, longer[-1], groups, block_size)
        paths = longer
    yield from merge(disk, paths)
    for path in made:
        disk.delete(path)
    # END SOLUTION
