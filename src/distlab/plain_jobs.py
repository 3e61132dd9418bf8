"""Runs a MapReduce or streaming job in the calling process, for a user's own tests."""

from __future__ import annotations

import io
import json
import os
import sys
import tempfile
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from types import ModuleType
from typing import Any

from distlab.core.objects import Objects
from distlab.jobs import InputFile, JobFile, UnusableJob, find_files, shown
from distlab.jobs.mapreduce.kinds import prepared, program_of
from distlab.jobs.mapreduce.plain import PlainStep
from distlab.jobs.mapreduce.program import Settings, check_skipped, words_of
from distlab.jobs.mapreduce.splits import joined, segments_in, splits_of
from distlab.jobs.text import text_of
from distlab.streams import Stream, WindowedStream
from distlab.streams.encoding import json_line
from distlab.streams.plain import PlainRun

_LIST = "the list"
_MODULE = "_distlab_job"
_Path = str | os.PathLike[str]


class Results(list[Any]):
    """What a job's output file would have: the lines of a MapReduce job, or the JSON values of a streaming job."""

    def __init__(self, values: Iterable[Any] = ()) -> None:
        super().__init__(values)
        self.late: list[Any] = []
        """The values of ``late.jsonl``."""
        self.skipped: list[str] = []
        """The place and the reason of each bad record that was skipped."""
        self.counters: Counter[str] = Counter()


def run_job(
    job: Stream[Any] | ModuleType | type | _Path,
    records: Iterable[Any] | None = None,
    *,
    files: _Path | Sequence[_Path] = (),
    args: str = "",
    skip: int = 0,
) -> Results:
    """Run a job without a cluster or a course, and return its results. All data is held in memory.

    Args:
        job: The job's file or module, or else its stream, ``MRJob`` class or ``App`` class.
        records: The lines of the input. A streaming job also takes dicts.
        files: Instead of ``records``, whatever ``INPUT`` may name.
        args: A MapReduce job's ``ARGS``.
        skip: Its ``SKIP``.

    Raises:
        JobFailed: The job's code has raised an exception.
        UnusableJob: The job or its input cannot be used.
    """
    if (records is None) == (not files) or isinstance(records, str | bytes | dict | os.PathLike):
        raise UnusableJob('give either a list of records, or files as in files="data.csv"')
    patterns = [files] if isinstance(files, str | os.PathLike) else files
    paths, _ = find_files([os.fspath(each) for each in patterns], Path(os.devnull))
    listed = [] if records is None else list(records)
    with _as_module(job) as module:
        stream = getattr(module, "job", None)
        if isinstance(stream, WindowedStream):
            raise UnusableJob("the job ends with window(...): add count, sum, reduce or apply")
        if not isinstance(stream, Stream):
            return _run_mapreduce(listed, paths, args, skip)
        if args or skip:
            raise UnusableJob("a streaming job takes neither args nor skip")
        return _run_stream(stream, listed, paths)


@contextmanager
def _as_module(job: object) -> Iterator[ModuleType]:
    """Register the job under a name of ours, so that two tests may each have a file ``job.py``."""
    module = job if isinstance(job, ModuleType) else ModuleType(_MODULE)
    search_path = list(sys.path)
    sys.modules[_MODULE] = module
    try:
        if isinstance(job, str | os.PathLike):
            file = Path(job).absolute()
            if file.suffix != ".py" or not file.is_file():
                raise UnusableJob(f"there is no Python file {file}")
            module.__file__ = str(file)
            sys.path.append(str(file.parent))
            exec(compile(file.read_bytes(), file, "exec", dont_inherit=True), vars(module))
        elif module is not job:
            vars(module)["job"] = job
        yield module
    finally:
        sys.path[:] = search_path
        del sys.modules[_MODULE]


def _run_stream(stream: Stream[Any], records: list[Any], paths: Sequence[Path]) -> Results:
    source = stream.source if paths else replace(stream.source, encoding="utf-8")
    if not paths and all(isinstance(each, dict) for each in records):
        source = replace(source, format="jsonl")
        records = list(map(json_line, records))
    plain = PlainRun(source, stream.steps)
    if paths:
        plain.run(map(str, paths), lambda name: InputFile(Path(name)))
    else:
        plain.run([_LIST], lambda _: io.BytesIO(_text(records)))
    results = Results(map(json.loads, plain.results))
    results.late = list(map(json.loads, plain.late))
    results.skipped = [f"{each.file}, line {each.line}: {each.reason}" for each in plain.bad]
    return results


def _run_mapreduce(records: list[Any], paths: Sequence[Path], args: str, skip: int) -> Results:
    job, words = JobFile(_MODULE), words_of(args)
    program = program_of(Settings(job, words, skip))
    files: list[tuple[str, Iterable[bytes]]] = [(_LIST, [_text(records)])]
    if paths:
        files = [(str(path), text_of(path, program.encoding)) for path in paths]
    results = Results()
    for number in range(program.steps):
        store = Objects()
        splits = {f"in/{index}": split for index, split in enumerate(splits_of(files, 0))}
        for key, split in splits.items():
            store.append(key, split)
        segments = joined(map(segments_in, splits.values()))
        with tempfile.TemporaryDirectory(prefix="distlab-job-") as work:
            settings = Settings(job, words, skip - len(results.skipped), work, number)
            step = PlainStep(prepared(settings, store, tuple(splits), reduces=1))
            step.run([segments])
        check_skipped(step.skipped, sum(len(each.lines) for each in segments))
        results.counters.update(step.counters)
        results.skipped += step.skipped
        results[:] = (line[:-1].decode(errors="surrogateescape") for line in step.lines)
        files = [(f"the output of step {number + 1}", step.lines)]
    return results


def _text(records: Iterable[Any]) -> bytes:
    lines = []
    for record in records:
        if not isinstance(record, str | bytes):
            raise UnusableJob(f"each record must be a line of text, not {shown(record)}")
        data = record.encode(errors="surrogateescape") if isinstance(record, str) else record
        lines += data.splitlines() or [b""]
    return b"\n".join([*lines, b""])
