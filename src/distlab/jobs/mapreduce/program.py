"""The interface that every kind of program has."""

from __future__ import annotations

import shlex
import tempfile
from abc import ABC, abstractmethod
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from types import ModuleType
from typing import BinaryIO, Literal, cast

from msgspec import Struct

from distlab.core import Store
from distlab.jobs import JobFailed, JobFile, UnusableJob, shown
from distlab.jobs.mapreduce.splits import Segment, Spool

Partitioner = Callable[[bytes, int], int]
_HADOOP_NAMES = {
    "partition": "an App can define its partitions. If it means something else, rename it",
    "partitioner": "Hadoop Streaming commands and mrjob take one",
    "jobconf": "Hadoop Streaming commands and mrjob take it",
    "inputformat": "the job needs Hadoop, because only lines are read here",
    "outputformat": "the job needs Hadoop, because only lines are written here",
}


class Settings(Struct, frozen=True):
    """All that a task knows about its job."""

    job: JobFile
    args: tuple[str, ...]
    skip: int
    """The number of bad records that the step may skip."""
    work: str = ""
    """The directory for the attempts' files."""
    step: int = 0
    maps: int = 1
    reduces: int = 1
    params: tuple[bytes, ...] = ()
    pieces: int = 1
    """The number of segments in all map tasks."""

    def temporary_file(self) -> BinaryIO:
        return cast(BinaryIO, tempfile.TemporaryFile(dir=self.work))


class Program(ABC):
    """One step of a job, in one attempt. The solution only sorts and moves its bytes, so no value changes type."""

    kind: str
    steps = 1
    encoding = "utf-8"
    """That of the input files. The program always gets UTF-8."""
    has_reducer = True
    reduces: int | None = None
    """The number of reduce tasks, if the program needs a particular one."""
    maps: int | None = None
    """The number of map tasks, if the program asks for one."""
    smallest_piece: int | None = None
    """The minimum size of a mapper's input in bytes, if the program asks for one."""
    notices_pieces = False
    """Whether a mapper can tell where its input begins, so that it must get the same pieces as on Hadoop."""
    divisible: Literal["not", "by file", "by line"] = "not"
    """How far a small input can be divided among tasks without changing the result."""
    notes: Sequence[str] = ()
    """What the command must tell the user about this step."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.counters: Counter[str] = Counter()
        self.skipped: list[str] = []

    def prepare(self, store: Store, inputs: tuple[str, ...]) -> tuple[bytes, ...]:
        """Return the step's ``Settings.params``, before any of its tasks runs."""
        return ()

    @abstractmethod
    def map_only(self, task: int, segments: Iterable[Segment], out: BinaryIO) -> None:
        """Write the output of a map task in a step that has no reducer."""

    @abstractmethod
    def map(self, task: int, segments: Iterable[Segment]) -> dict[bytes, bytes]:
        """Return a map task's encoded values for each key."""

    def map_spool(self, task: int, segment: Segment, spool: Spool) -> Iterator[dict[bytes, bytes]]:
        """Yield what ``map`` would return for this segment, in at most ``spool.shares`` parts."""
        first = segment.first
        for lines in spool.chunks():
            yield self.map(task, [Segment(segment.file, first, lines)])
            first += len(lines)

    def map_in_parts(self, task: int, segments: Iterable[Segment]) -> Iterator[dict[bytes, bytes]]:
        segments = list(segments)
        if segments and isinstance(segments[0].lines, Spool):
            yield from self.map_spool(task, segments[0], segments[0].lines)
        else:
            yield self.map(task, segments)

    def partitions(self, keys: list[bytes], partition_of: Partitioner) -> list[list[bytes]]:
        count = self.settings.reduces
        keys_of = defaultdict[int, list[bytes]](list)
        for key in keys:
            keys_of[partition_of(self.partition_key(key), count)].append(key)
        return [keys_of[task] for task in range(count)]

    def partition_key(self, key: bytes) -> bytes:
        return key

    @abstractmethod
    def reduce(self, task: int, values: BinaryIO, out: BinaryIO) -> None:
        """Write a reduce task's output. ``values`` has the results of ``map``, ordered by key and then by task."""

    def reject(self, failure: JobFailed, file: str, number: int, line: bytes) -> None:
        """Skip a bad record if the limit allows it, and otherwise end the job."""
        limit = self.settings.skip
        if len(self.skipped) >= limit:
            advice = too_many(limit) if limit else "SKIP=10 would skip up to ten bad records"
            place = f"input: {file}, line {number}: {shown(line[:300].decode(errors='replace'))}"
            raise JobFailed(f"{failure}\n  {place}\n{advice}") from None
        self.skipped.append(f"{file}, line {number}: {str(failure).splitlines()[0]}")


def words_of(args: str) -> tuple[str, ...]:
    try:
        return tuple(shlex.split(args))
    except ValueError as error:
        raise UnusableJob(f"ARGS cannot be divided into words: {error}") from None


def check_skipped(skipped: Sequence[str], records: int) -> None:
    if skipped and len(skipped) == records:
        raise JobFailed(f"every record is bad. The first is {skipped[0]}")


def too_many(limit: int) -> str:
    return f"there are more bad records than SKIP={limit} allows"


def refuse_names(
    module: ModuleType, expected: dict[str, str], supported: Sequence[str] = ()
) -> None:
    """Refuse a name that this kind of program would silently ignore. ``expected`` maps it to the right name."""
    for name, right in expected.items():
        if hasattr(module, name) and not hasattr(module, right):
            raise UnusableJob(f"the file defines {name}; in this kind of job, call it {right}")
    for name, advice in _HADOOP_NAMES.items():
        if hasattr(module, name) and name not in supported:
            raise UnusableJob(f"{name} is not supported in this kind of job: {advice}")
