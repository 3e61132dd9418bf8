"""Prepares a live run of a user's job. Import it only after the solution is loaded."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing
from itertools import cycle

from distlab.core import MS
from distlab.core.cluster import Cluster
from distlab.faults import Plan
from distlab.grade.live import killed
from distlab.jobs import InputFile, JobRequest, PreparedJob, UnusableJob, shown
from distlab.jobs.output import was_followed
from distlab.streams import ConnectedStreams, Stream, WindowedStream
from distlab.streams.graph import Graph
from distlab.streams.plain import require_inputs
from distlab.streams.preview import header_of, refuse_hours
from grading.lab5_streaming.own_job import PARTS
from grading.lab5_streaming.own_job.cluster import COORDINATOR, graph_of, members_of
from grading.lab5_streaming.own_job.live_task import JobTask
from grading.lab5_streaming.own_job.monitor import Monitor
from grading.lab5_streaming.own_job.stages import Settings, stages_of
from grading.lab5_streaming.own_job.topics.connection import partitions_of
from grading.lab5_streaming.own_job.topics.writer import require_writable
from labs.lab5_streaming.coordinator import Coordinator

MAX_TASKS = 64
_SHOWN_HEADERS = 5


def prepare(request: JobRequest) -> PreparedJob:
    graph = _graph_in(request)
    options, inputs = request.options, request.named_inputs
    parallelism = options.parallelism or 2
    require_inputs(graph, [each.name for each in inputs])
    _check_options(request, graph)
    partitions = {}
    for each in inputs:
        found = (partitions_of(topic) for topic in each.topics)
        partitions[each.name] = tuple(name for names in found for name in names)
    settings = Settings(
        job=request.job,
        files={each.name: tuple(map(str, each.files)) for each in inputs},
        partitions=partitions,
        follow=options.follow,
        may_rotate=options.follow or was_followed(request.out),
    )
    members = members_of(settings, parallelism, JobTask, Coordinator)
    tasks = [address for address in members if address != COORDINATOR]
    if len(tasks) > MAX_TASKS:
        raise UnusableJob(
            f"the job needs {len(tasks)} tasks, and the limit is {MAX_TASKS}: lower its parallelism"
        )
    vertices = graph_of(stages_of(graph), parallelism).vertices
    about = " -> ".join(f"{vertex.name} x{vertex.parallelism}" for vertex in vertices)
    if options.topic:
        require_writable(options.topic)
    return PreparedJob(
        about=[about, *_preview(request, graph)],
        parts=_parts(graph),
        cluster=Cluster(members),
        crashes=_crashes(tasks),
        poll=Monitor(request, graph).poll,
    )


def _graph_in(request: JobRequest) -> Graph:
    job = getattr(request.job.load(), "job", None)
    if isinstance(job, WindowedStream):
        raise UnusableJob("the job ends with window(...): add count, sum, reduce or apply")
    if isinstance(job, ConnectedStreams):
        raise UnusableJob("the job ends with connect(...): add process")
    if not isinstance(job, Stream):
        raise UnusableJob(
            "the file must put a stream in the variable job, as in job = read_jsonl().map(...); "
            "see docs/labs/lab5-jobs.md"
        )
    return Graph(job.source, job.steps)


def _check_options(request: JobRequest, graph: Graph) -> None:
    options = request.options
    if options.follow and options.check:
        raise UnusableJob("CHECK=1 needs the end of the input: remove it or FOLLOW=1")
    if options.check and was_followed(request.out):
        raise UnusableJob("CHECK=1 cannot repeat a job that has followed its input: remove it")
    for each in request.named_inputs:
        if options.check and each.topics:
            raise UnusableJob("CHECK=1 needs input that cannot change: remove it, or read files")
        if options.topic in each.topics:
            raise UnusableJob("the job would read its own results: name another TOPIC")
        tables = [one for one in graph.sources if one.name == each.name and one.format == "csv"]
        if each.topics and not all(table.columns for table in tables):
            raise UnusableJob(
                "a topic has no header: name its columns, as in read_csv(columns=[...])"
            )
        for path in filter(lambda path: options.follow and path.exists(), each.files):
            with closing(InputFile(path)) as file:
                if len(each.files) > 1 or file.is_compressed:
                    raise UnusableJob(
                        "FOLLOW=1 needs a single file that is not compressed for each input"
                    )


def _parts(graph: Graph) -> list[str]:
    kinds = {node.step.kind for node in graph.stateful if node.step}
    parts = [code for code in PARTS if code != "C1" or kinds - {"window"}]
    return sorted([*parts, "C2"]) if "interval_join" in kinds else parts


def _preview(request: JobRequest, graph: Graph) -> Iterator[str]:
    """Refuse times that would be misread, and yield a line for each different header."""
    files = {each.name: each.files for each in request.named_inputs}
    headers: dict[tuple[str, ...], str] = {}
    for source in graph.sources:
        for path in filter(lambda path: path.exists(), files[source.name]):
            refuse_hours(source, str(path), InputFile(path))
            line, names = header_of(source, str(path), InputFile(path))
            if line:
                text = f"header of {path}, line {line}: {shown(', '.join(names))}"
                headers.setdefault(tuple(names), text)
    yield from list(headers.values())[:_SHOWN_HEADERS]
    if len(headers) > _SHOWN_HEADERS:
        yield f"and {len(headers) - _SHOWN_HEADERS:,} other headers"


def _crashes(tasks: list[str]) -> Plan:
    """Kill nodes in the middle of checkpoints. Even the shortest job gets two kills, and they become rarer."""
    victims = cycle([*tasks[1:], tasks[0]])
    faults = [killed(next(victims), "send", "Acknowledge", n**2, 100 * MS) for n in range(1, 30)]
    return Plan((killed(COORDINATOR, "send", "Complete", 1, 100 * MS), *faults))
