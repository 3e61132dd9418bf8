"""Programs that follow Hadoop Streaming: they read and write lines, and a line's key ends at its first tab."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import sys
from abc import abstractmethod
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator
from pathlib import Path
from types import ModuleType
from typing import BinaryIO

from distlab.jobs import JobFailed, UnusableJob
from distlab.jobs.mapreduce.commands import run_command
from distlab.jobs.mapreduce.program import Program, Settings, refuse_names
from distlab.jobs.mapreduce.rows import terminated
from distlab.jobs.mapreduce.splits import Segment

ROLES = ("mapper", "combiner", "reducer")
_COUNTER = re.compile(rb"reporter:counter:([^,]*),([^,]*),(-?\d+)\s*")


class StreamingProgram(Program):
    roles: Collection[str]
    sorts_values = False

    @abstractmethod
    def execute(self, role: str, stdin: BinaryIO, stdout: BinaryIO, stderr: BinaryIO) -> None:
        """Run the mapper, combiner or reducer. Raises ``JobFailed``."""

    def map_only(self, task: int, segments: Iterable[Segment], out: BinaryIO) -> None:
        if "combiner" in self.roles:
            out.writelines(self.map(task, segments).values())
            return
        for output in self._mapped(task, segments):
            shutil.copyfileobj(output, out)

    def map(self, task: int, segments: Iterable[Segment]) -> dict[bytes, bytes]:
        groups = self._grouped(self._mapped(task, segments))
        if "combiner" in self.roles:
            with self._output("combiner", (groups.pop(key) for key in sorted(groups))) as output:
                groups = self._grouped([output])
        return groups

    def partition_key(self, key: bytes) -> bytes:
        return key.partition(b"\0\0")[0] if self.sorts_values else key

    def reduce(self, task: int, values: BinaryIO, out: BinaryIO) -> None:
        self._describe_task("r", task)
        self._run("reducer", values, out)

    def _describe_task(self, phase: str, task: int) -> None:
        os.environ.update(
            mapreduce_task_id=f"task_distlab_{self.settings.step:04}_{phase}_{task:06}",
            mapreduce_task_ismap=str(phase == "m").lower(),
            mapreduce_task_partition=str(task),
            mapreduce_job_reduces=str(self.settings.reduces if self.has_reducer else 0),
        )

    def _grouped(self, outputs: Iterable[BinaryIO]) -> dict[bytes, bytes]:
        groups: dict[bytes, bytearray] = defaultdict(bytearray)
        sorts_values = self.sorts_values
        for output in outputs:
            for line in output:
                key, tab, value = line.partition(b"\t")
                if not tab:
                    key = key[:-1]
                groups[terminated(key) + value if sorts_values else key] += line
        return {key: bytes(lines) for key, lines in groups.items()}

    def _mapped(self, task: int, segments: Iterable[Segment]) -> Iterator[BinaryIO]:
        """Run one mapper for each file, because it learns the file's name from its environment."""
        self._describe_task("m", task)
        for segment in segments:
            address = f"file://{Path(segment.file).absolute()}"
            os.environ.update(mapreduce_map_input_file=address, map_input_file=address)
            with contextlib.ExitStack() as stack:
                try:
                    output = stack.enter_context(self._mapper(segment.lines))
                except JobFailed as failure:
                    lines = self._good_lines(segment, failure)
                    output = stack.enter_context(self._mapper(lines))
                yield output

    def _good_lines(self, segment: Segment, failure: JobFailed) -> list[bytes]:
        """Find the lines on which the mapper fails by bisection, and reject them."""
        file, first, lines = segment
        whole = JobFailed(f"{failure}\n  input: {file}, lines {first} to {first + len(lines) - 1}")
        if not lines or self._failure_on([]):
            raise JobFailed(
                f"{whole if lines else failure}\n  The mapper also fails without input."
            )
        good: list[bytes] = []
        start = 0
        latest: JobFailed | None = failure
        while latest:
            # Each trial includes the earlier lines, because a mapper may need them, such as a CSV header.
            low, high = start, len(lines)
            while high - low > 1:
                middle = (low + high) // 2
                if self._failure_on(good + lines[start:middle]):
                    high = middle
                else:
                    low = middle
            confirmed = self._failure_on(good + lines[start:high])
            if not confirmed or low == high:
                raise whole
            self.reject(confirmed, file, first + low, lines[low])
            good += lines[start:low]
            start = high
            latest = self._failure_on(good + lines[start:])
        return good + lines[start:]

    def _failure_on(self, lines: list[bytes]) -> JobFailed | None:
        counted = self.counters.copy()
        try:
            with self._mapper(lines):
                return None
        except JobFailed as failure:
            return failure
        finally:
            self.counters = counted

    def _mapper(self, lines: list[bytes]) -> contextlib.AbstractContextManager[BinaryIO]:
        return self._output("mapper", [b"\n".join([*lines, b""])])

    @contextlib.contextmanager
    def _output(self, role: str, blocks: Iterable[bytes]) -> Iterator[BinaryIO]:
        with self.settings.temporary_file() as stdin, self.settings.temporary_file() as stdout:
            stdin.writelines(blocks)
            stdin.flush()
            stdin.seek(0)
            if role not in self.roles:
                yield stdin
                return
            self._run(role, stdin, stdout)
            stdout.seek(0)
            yield stdout

    def _run(self, role: str, stdin: BinaryIO, stdout: BinaryIO) -> None:
        with self.settings.temporary_file() as stderr:
            try:
                self.execute(role, stdin, stdout, stderr)
            except JobFailed:
                self._read_reports(stderr)
                raise
            self.counters.update(self._read_reports(stderr))
        size = stdout.seek(0, os.SEEK_END)
        if size and os.pread(stdout.fileno(), 1, size - 1) != b"\n":
            stdout.write(b"\n")

    def _read_reports(self, stderr: BinaryIO) -> Counter[str]:
        """Return the counters in a command's standard error, and copy its other lines to the worker's log."""
        counters: Counter[str] = Counter()
        stderr.seek(0)
        for line in stderr:
            if found := _COUNTER.fullmatch(line):
                name = b"%b: %b" % (found[1], found[2])
                counters[name.decode(errors="replace")] += int(found[3])
            else:
                sys.stdout.write(line.decode(errors="replace"))
        return counters


class CommandProgram(StreamingProgram):
    kind = "Hadoop Streaming commands"
    reduces = 1  # Hadoop's default, on which a reducer such as "wc -l" relies

    def __init__(self, settings: Settings, module: ModuleType) -> None:
        super().__init__(settings)
        refuse_names(module, {"reduce": "reducer", "combine": "combiner"})
        self._directory = Path(module.__file__ or "").parent
        self._commands: dict[str, str] = {}
        for role in ROLES:
            command = getattr(module, role, None)
            if command in (None, "NONE"):
                continue
            if not isinstance(command, str) or not command.strip():
                raise UnusableJob(f'{role} must be a command, as in {role} = "cat"')
            if command == "aggregate" or command.startswith("org.apache."):
                raise UnusableJob(f"the Java {role} {command} is not supported: use a command")
            self._commands[role] = command
        self.roles = self._commands.keys()
        self.has_reducer = "reducer" in self.roles

    def execute(self, role: str, stdin: BinaryIO, stdout: BinaryIO, stderr: BinaryIO) -> None:
        with contextlib.chdir(self._directory):
            run_command(self._commands[role], stdin, stdout, stderr)
