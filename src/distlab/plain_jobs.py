"""Runs a MapReduce or streaming job in the calling process, for a user's own tests."""

from __future__ import annotations

import importlib
import io
import json
import os
import sys
import tempfile
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path
from types import ModuleType
from typing import Any

from distlab.core.objects import Objects
from distlab.jobs import InputFile, JobFile, UnusableJob, find_files, shown
from distlab.jobs.mapreduce.kinds import prepared, program_of
from distlab.jobs.mapreduce.pieces import Piece
from distlab.jobs.mapreduce.plain import PlainStep
from distlab.jobs.mapreduce.program import Settings, check_skipped, words_of
from distlab.jobs.mapreduce.splits import joined, segments_in, splits_of
from distlab.jobs.named_inputs import find_inputs
from distlab.jobs.text import text_of
from distlab.streams import Stream, WindowedStream
from distlab.streams.encoding import json_line
from distlab.streams.graph import Graph
from distlab.streams.plain import PlainRun, require_inputs
from distlab.streams.plan import Source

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
        self.unread: list[Path] = []
        """The entries of ``files`` that were left out because of their names."""
        self.counters: Counter[str] = Counter()


def run_job(
    job: Stream[Any] | ModuleType | type | _Path,
    records: Iterable[Any] | Mapping[str, Iterable[Any]] | None = None,
    *,
    files: _Path | Iterable[_Path] = (),
    args: str | Sequence[str] = "",
    skip: int = 0,
) -> Results:
    """Run a job without a cluster or a course, and return its results. All data is held in memory.

    Args:
        job: The job's file or module, or else its stream, ``MRJob`` class or ``App`` class.
        records: The lines of the input. A streaming job also takes dicts, and reads them as it would from its file.
            For named inputs, give a dict with the list of each.
        files: Instead of ``records``, whatever ``INPUT`` may name.
        args: A MapReduce job's ``ARGS``.
        skip: Its ``SKIP``.

    Raises:
        JobFailed: The job's code has raised an exception.
        UnusableJob: The job or its input cannot be used.
    """
    patterns = [files] if isinstance(files, str | os.PathLike) else list(files)
    lists = records if isinstance(records, Mapping) else {"": records}
    are_lists = all(
        isinstance(each, Iterable) and not isinstance(each, str | bytes | Mapping)
        for each in lists.values()
    )
    if (records is None) == (not patterns) or not (records is None or (lists and are_lists)):
        raise UnusableJob('give either a list of records, or files as in files="data.csv"')
    listed = {name: list(each or ()) for name, each in lists.items()}
    texts = [os.fspath(each) for each in patterns]
    words = words_of(args) if isinstance(args, str) else tuple(args)
    with _as_module(job) as module:
        stream = getattr(module, "job", None)
        if isinstance(stream, WindowedStream):
            raise UnusableJob("the job ends with window(...): add count, sum, reduce or apply")
        if not isinstance(stream, Stream):
            if "" not in listed:
                raise UnusableJob("only a streaming job has named inputs: give a list of records")
            paths, unread = find_files(texts, Path(os.devnull))
            results = _run_mapreduce(listed[""], paths, words, skip)
        elif words or skip:
            raise UnusableJob("a streaming job takes neither args nor skip")
        else:
            inputs, unread = find_inputs(texts, Path(os.devnull))
            if any(each.topics for each in inputs):
                raise UnusableJob("run_job cannot read a topic: give its messages as a list")
            results = _run_stream(stream, listed, {each.name: each.files for each in inputs})
    results.unread = unread
    return results


@contextmanager
def _as_module(job: object) -> Iterator[ModuleType]:
    """Register the job under a name of ours, so that two tests may each have a file ``job.py``."""
    module = job if isinstance(job, ModuleType) else ModuleType(_MODULE)
    with ExitStack() as stack:
        sys.modules[_MODULE] = module
        stack.callback(sys.modules.pop, _MODULE, None)
        if isinstance(job, str | os.PathLike):
            file = Path(job).resolve()
            if file.suffix != ".py" or not file.is_file():
                raise UnusableJob(f"there is no Python file {file}")
            top = next(each for each in file.parents if not (each / "__init__.py").is_file())
            stack.enter_context(_importing_from(top))
            module.__file__ = str(file)
            module.__package__ = ".".join(file.parent.relative_to(top).parts)
            exec(compile(file.read_bytes(), file, "exec", dont_inherit=True), vars(module))
        elif module is not job:
            vars(module)["job"] = job
        yield module


@contextmanager
def _importing_from(directory: Path) -> Iterator[None]:
    """Afterward, forget the job's helpers, because the next job may have others with the same names."""
    search_path, earlier = list(sys.path), set(sys.modules)
    sys.path.append(str(directory))
    importlib.invalidate_caches()
    try:
        yield
    finally:
        sys.path[:] = search_path
        new = sys.modules.keys() - earlier
        own = {name for name in new - {"labs", "grading"} if _is_in(directory, name)}
        for name in new:
            if name.partition(".")[0] in own:
                del sys.modules[name]


def _is_in(directory: Path, name: str) -> bool:
    spec = getattr(sys.modules[name], "__spec__", None)
    if "." in name or spec is None:
        return False
    places = spec.submodule_search_locations or [spec.origin or ""]
    return any(Path(place).parent == directory for place in places)


def _run_stream(
    stream: Stream[Any], records: Mapping[str, list[Any]], paths: Mapping[str, Sequence[Path]]
) -> Results:
    graph = Graph(stream.source, stream.steps)
    plain = PlainRun(graph)
    if paths:
        files = {name: list(map(str, each)) for name, each in paths.items()}
        plain.run(files, lambda name: InputFile(Path(name)))
    else:
        _run_on_lists(plain, graph, records)
    results = Results(map(json.loads, plain.results))
    results.late = list(map(json.loads, plain.late))
    results.skipped = [f"{each.file}, line {each.line}: {each.reason}" for each in plain.bad]
    return results


def _run_on_lists(plain: PlainRun, graph: Graph, records: Mapping[str, list[Any]]) -> None:
    require_inputs(graph, list(records))
    has_dicts = {
        name: all(isinstance(each, dict) for each in listed) for name, listed in records.items()
    }
    texts = {}
    for source in graph.sources:
        listed = records[source.name]
        if has_dicts[source.name] and source.format != "lines":
            listed = [_as_line(each, source).decode() for each in listed]
        texts[source.name or _LIST] = _text(listed)

    def adapt(source: Source) -> Source:
        is_json = has_dicts[source.name] and source.format == "csv"
        return replace(source, encoding="utf-8", format="jsonl" if is_json else source.format)

    files = {name: [name or _LIST] for name in records}
    plain.run(files, lambda name: io.BytesIO(texts[name]), adapt)


def _as_line(record: dict[str, Any], source: Source) -> bytes:
    """A test must not pass with values that the job's file could not have."""
    if source.format == "csv":
        return json_line({name: "" if cell is None else str(cell) for name, cell in record.items()})
    try:
        json.dumps([record[name] for name in record if name not in (source.time, *source.types)])
        return json_line(record)
    except (TypeError, ValueError) as error:
        raise UnusableJob(
            f"JSON cannot hold {shown(record)} ({error}): use text, and convert it with types="
        ) from None


def _run_mapreduce(
    records: list[Any], paths: Sequence[Path], words: tuple[str, ...], skip: int
) -> Results:
    job = JobFile(_MODULE)
    program = program_of(Settings(job, words, skip))
    files = [Piece(_LIST, [_text(records)])]
    if paths:
        files = [
            Piece(str(path), text_of(path, program.encoding), path.stat().st_size) for path in paths
        ]
    results = Results()
    for number in range(program.steps):
        store = Objects()
        splits = {f"in/{index}": split for index, split in enumerate(splits_of(files, 0))}
        for key, split in splits.items():
            store.append(key, split)
        segments = joined(map(segments_in, splits.values()))
        with tempfile.TemporaryDirectory(prefix="distlab-job-") as work:
            settings = Settings(job, words, skip - len(results.skipped), work, number)
            step = PlainStep(prepared(settings, store, tuple(splits), 1, len(segments)))
            step.run([segments])
        check_skipped(step.skipped, sum(len(each.lines) for each in segments))
        results.counters.update(step.counters)
        results.skipped += step.skipped
        results[:] = (line[:-1].decode(errors="surrogateescape") for line in step.lines)
        files = [Piece(f"the output of step {number + 1}", step.lines)]
    return results


def _text(records: Iterable[Any]) -> bytes:
    lines = []
    for record in records:
        if not isinstance(record, str):
            raise UnusableJob(f"each record must be a line of text, not {shown(record)}")
        lines += record.encode(errors="surrogateescape").splitlines() or [b""]
    return b"\n".join([*lines, b""])
