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
from distlab.jobs.mapreduce.bad_lines import CONTEXT, find_bad_lines, without
from distlab.jobs.mapreduce.jobconf import Format, JobConf
from distlab.jobs.mapreduce.program import Partitioner, Program
from distlab.jobs.mapreduce.rows import terminated
from distlab.jobs.mapreduce.splits import Segment, Spool, place_of

ROLES = ("mapper", "combiner", "reducer")
_COUNTER = re.compile(rb"reporter:counter:([^,]*),([^,]*),(-?\d+)\s*")


class StreamingProgram(Program):
    roles: Collection[str]
    conf: JobConf
    divisible = "by file"
    notices_pieces = True
    sorts_values = False
    """Whether each key's lines are sorted, without any of the settings that define keys."""

    def configure(self, conf: JobConf) -> None:
        self.conf = conf
        self.notes = conf.notes
        self.maps, self.smallest_piece = conf.maps, conf.smallest_piece
        self._raw_keys: dict[bytes, bytes] = {}
        """The key that each result of the job's comparator stands for."""

    @abstractmethod
    def execute(self, role: str, stdin: BinaryIO, stdout: BinaryIO, stderr: BinaryIO) -> None:
        """Run the mapper, combiner or reducer. Raises ``JobFailed``."""

    def map_only(self, task: int, segments: Iterable[Segment], out: BinaryIO) -> None:
        if "combiner" in self.roles and self.conf.reduces != 0:
            for groups in self.map_in_parts(task, segments):
                out.writelines(groups.values())
            return
        for output in self._mapped(segments):
            self._write(output, out, self.conf.mapped)

    def map(self, task: int, segments: Iterable[Segment]) -> dict[bytes, bytes]:
        return self._combined(self._mapped(segments))

    def map_spool(self, task: int, segment: Segment, spool: Spool) -> Iterator[dict[bytes, bytes]]:
        for output in self._mapped([segment]):
            size = os.fstat(output.fileno()).st_size // spool.shares + 1
            while lines := output.readlines(size):
                yield self._combined([lines])

    def _combined(self, outputs: Iterable[Iterable[bytes]]) -> dict[bytes, bytes]:
        mapped = self.conf.mapped
        groups = self._grouped(outputs, mapped)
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
            mapreduce_job_maps=str(self.settings.pieces),
            mapreduce_job_reduces=str(self.settings.reduces if self.has_reducer else 0),
        )

    def _grouped(self, outputs: Iterable[Iterable[bytes]], form: Format) -> dict[bytes, bytes]:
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

    def _mapped(self, segments: Iterable[Segment]) -> Iterator[BinaryIO]:
        """Run one mapper for each segment, which is a task of its own on Hadoop."""
        for segment in segments:
            start, length, number = place_of(segment)
            self._describe_task("m", number)
            address = f"file://{Path(segment.file).absolute()}"
            for name, value in (("file", address), ("start", start), ("length", length)):
                os.environ[f"mapreduce_map_input_{name}"] = os.environ[f"map_input_{name}"] = str(
                    value
                )
            with contextlib.ExitStack() as stack:
                try:
                    output = stack.enter_context(self._mapper(segment.lines))
                except JobFailed as failure:
                    bad = self._bad_lines(segment, failure)
                    good = (line for index, line in enumerate(segment.lines) if index not in bad)
                    output = stack.enter_context(self._mapper(good))
                yield output

    def _bad_lines(self, segment: Segment, failure: JobFailed) -> set[int]:
        """Find the lines on which the mapper fails, reject them, and return their indexes."""
        file, first, lines = segment
        whole = JobFailed(f"{failure}\n  input: {file}, lines {first} to {first + len(lines) - 1}")
        if not lines or self._failure_on([]):
            raise JobFailed(
                f"{whole if lines else failure}\n  The mapper also fails without input."
            )
        bad, start, header = set[int](), 0, list[bytes]()
        # A spool is searched one chunk at a time, after its first good lines.
        for chunk in lines.chunks() if isinstance(lines, Spool) else [lines]:
            found = {}
            if chunk is lines or self._failure_on(header + chunk):
                most = self.settings.skip - len(self.skipped) + 1
                found = find_bad_lines(header + chunk, self._failure_on, most)
            for index, cause in found.items():
                index -= len(header)
                self.reject(cause, file, first + start + index, chunk[index])
                bad.add(start + index)
            header = header or without(chunk, list(found))[:CONTEXT]
            start += len(chunk)
        if not bad:
            raise whole
        return bad

    def _failure_on(self, lines: list[bytes]) -> JobFailed | None:
        counted = self.counters.copy()
        try:
            with self._mapper(lines):
                return None
        except JobFailed as failure:
            return failure
        finally:
            self.counters = counted

    def _mapper(self, lines: Iterable[bytes]) -> contextlib.AbstractContextManager[BinaryIO]:
        if isinstance(lines, Spool):
            return self._output("mapper", (b"\n".join([*each, b""]) for each in lines.chunks()))
        if isinstance(lines, list):
            return self._output("mapper", [b"\n".join([*lines, b""])])
        return self._output("mapper", (line + b"\n" for line in lines))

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
        # The text only shrinks, so it can be rewritten in place, one block at a time.
        read = written = output.seek(0)
        while block := output.read(1 << 20):
            while block.endswith(b"\r") and (more := output.read(1)):
                block += more
            read += len(block)
            output.seek(written)
            written += output.write(block.replace(b"\r\n", b"\n").replace(b"\r", b"\n"))
            output.seek(read)
        output.truncate(written)
    size = output.seek(0, os.SEEK_END)
    if size and os.pread(output.fileno(), 1, size - 1) != b"\n":
        output.write(b"\n")
