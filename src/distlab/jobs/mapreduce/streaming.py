"""Programs that follow Hadoop Streaming: they read and write lines, whose keys :mod:`.jobconf` defines."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import sys
from abc import abstractmethod
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator
from functools import partial
from itertools import chain
from pathlib import Path
from typing import BinaryIO

from distlab.jobs import JobFailed
from distlab.jobs.mapreduce.bad_lines import find_bad_lines, without
from distlab.jobs.mapreduce.jobconf import Format, JobConf
from distlab.jobs.mapreduce.program import Partitioner, Program
from distlab.jobs.mapreduce.rows import terminated
from distlab.jobs.mapreduce.splits import Segment

ROLES = ("mapper", "combiner", "reducer")
_COUNTER = re.compile(rb"reporter:counter:([^,]*),([^,]*),(-?\d+)\s*")


class StreamingProgram(Program):
    roles: Collection[str]
    conf: JobConf
    divisible = "by file"
    sorts_values = False
    """Whether each key's lines are sorted, without any of the settings that define keys."""

    def configure(self, conf: JobConf) -> None:
        self.conf = conf
        self.notes = conf.notes
        self.maps = conf.maps
        self._raw_keys: dict[bytes, bytes] = {}
        """The key that each result of the job's comparator stands for."""

    @abstractmethod
    def execute(self, role: str, stdin: BinaryIO, stdout: BinaryIO, stderr: BinaryIO) -> None:
        """Run the mapper, combiner or reducer. Raises ``JobFailed``."""

    def map_only(self, task: int, segments: Iterable[Segment], out: BinaryIO) -> None:
        if "combiner" in self.roles and self.conf.reduces != 0:
            out.writelines(self.map(task, segments).values())
            return
        for output in self._mapped(task, segments):
            self._write(output, out, self.conf.mapped)

    def map(self, task: int, segments: Iterable[Segment]) -> dict[bytes, bytes]:
        mapped = self.conf.mapped
        groups = self._grouped(self._mapped(task, segments), mapped)
        if "combiner" in self.roles and groups:
            # A combiner writes the lines that it reads. If their separator is not the mapper's, it is a reducer's.
            combined = self.conf.reduced._replace(joiner=mapped.joiner)
            with self._output("combiner", (groups.pop(key) for key in sorted(groups))) as output:
                groups = self._grouped(
                    [output], mapped if mapped.separator == mapped.joiner else combined
                )
        return groups

    def partitions(self, keys: list[bytes], partition_of: Partitioner) -> list[list[bytes]]:
        if not self.conf.has_partitioner:
            return super().partitions(keys, partition_of)
        return super().partitions(keys, self.conf.partition_of)

    def partition_key(self, key: bytes) -> bytes:
        return key.partition(b"\0\0")[0] if self.sorts_values else self._raw_keys.get(key, key)

    def reduce(self, task: int, values: BinaryIO, out: BinaryIO) -> None:
        # Hadoop discards whatever a reducer without input writes.
        if not os.fstat(values.fileno()).st_size:
            return
        self._describe_task("r", task)
        conf = self.conf
        if "reducer" not in self.roles:
            mapped = conf.mapped
            fields = mapped.key_fields if mapped.separator == mapped.joiner else 1
            self._write(values, out, Format(mapped.joiner, fields, b""))
        elif conf.sets_output:
            with self.settings.temporary_file() as output:
                self._run("reducer", values, output)
                output.seek(0)
                self._write(output, out, conf.reduced)
        else:
            self._run("reducer", values, out)

    def _write(self, output: BinaryIO, out: BinaryIO, form: Format) -> None:
        """Copy a task's last output to its result, with the separator of the job's output."""
        form = form._replace(joiner=self.conf.reduced.joiner)
        if self.conf.sets_output or self.conf.sets_keys:
            out.writelines(form.split(line)[1] for line in output)
        else:
            shutil.copyfileobj(output, out)

    def _describe_task(self, phase: str, task: int) -> None:
        os.environ.update(
            mapreduce_task_id=f"task_distlab_{self.settings.step:04}_{phase}_{task:06}",
            mapreduce_task_ismap=str(phase == "m").lower(),
            mapreduce_task_partition=str(task),
            mapreduce_job_reduces=str(self.settings.reduces if self.has_reducer else 0),
        )

    def _grouped(self, outputs: Iterable[BinaryIO], form: Format) -> dict[bytes, bytes]:
        """Return the lines for the reducer, under keys that sort in the job's order."""
        groups: dict[bytes, bytearray] = defaultdict(bytearray)
        if self.conf.sets_keys:
            for key, line in map(form.split, chain.from_iterable(outputs)):
                groups[key] += line
            self._raw_keys = {self.conf.order_of(key): key for key in groups}
            return {order: bytes(groups[key]) for order, key in self._raw_keys.items()}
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
        """Find the lines on which the mapper fails, and reject them."""
        file, first, lines = segment
        whole = JobFailed(f"{failure}\n  input: {file}, lines {first} to {first + len(lines) - 1}")
        if not lines or self._failure_on([]):
            raise JobFailed(
                f"{whole if lines else failure}\n  The mapper also fails without input."
            )
        bad = find_bad_lines(lines, self._failure_on, self.settings.skip - len(self.skipped) + 1)
        if not bad:
            raise whole
        for index, cause in bad.items():
            self.reject(cause, file, first + index, lines[index])
        return without(lines, list(bad))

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
        _end_lines(stdout)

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


def _end_lines(output: BinaryIO) -> None:
    """End every line with LF. In a command's output, Hadoop also takes CR and CRLF for the end of a line."""
    output.seek(0)
    if any(b"\r" in block for block in iter(partial(output.read, 1 << 20), b"")):
        output.seek(0)
        text = output.read().replace(b"\r\n", b"\n").replace(b"\r", b"\n")
        output.seek(0)
        output.truncate()
        output.write(text)
    size = output.seek(0, os.SEEK_END)
    if size and os.pread(output.fileno(), 1, size - 1) != b"\n":
        output.write(b"\n")
