"""Prepares a live run of a user's job, and reports its progress. Import it only after the solution is loaded."""

from __future__ import annotations

from contextlib import closing
from itertools import cycle
from typing import Any

from distlab.core import MS, Store
from distlab.core.cluster import Cluster
from distlab.faults import Plan
from distlab.grade.live import killed
from distlab.jobs import InputFile, JobRequest, JobStatus, PreparedJob, UnusableJob
from distlab.jobs.output import BAD, LATE, RESULTS
from distlab.live import Live
from distlab.streams import Stream, WindowedStream
from distlab.streams.times import as_datetime
from grading.lab5_streaming.own_job import PARTS
from grading.lab5_streaming.own_job.checking import check_output, needs_check
from grading.lab5_streaming.own_job.cluster import (
    COORDINATOR,
    SINK,
    SOURCE,
    graph_of,
    members_of,
)
from grading.lab5_streaming.own_job.live_task import JobTask
from grading.lab5_streaming.own_job.publisher import Publisher
from grading.lab5_streaming.own_job.stages import Settings, stages_of
from grading.lab5_streaming.own_job.task import SinkView, SourceView
from labs.lab5_streaming.coordinator import Coordinator
from labs.lab5_streaming.eventtime import MAX_TIME, MIN_TIME

MAX_TASKS = 64


def prepare(request: JobRequest) -> PreparedJob:
    stream = _stream_in(request)
    parallelism = request.options.parallelism or 2
    if request.options.follow and request.options.check:
        raise UnusableJob("CHECK=1 needs the end of the input: remove it or FOLLOW=1")
    if request.options.follow:
        with closing(InputFile(request.files[0])) as file:
            if len(request.files) > 1 or file.is_compressed:
                raise UnusableJob("FOLLOW=1 needs a single file that is not compressed")
    settings = Settings(request.job, tuple(map(str, request.files)), request.options.follow)
    members = members_of(settings, parallelism, JobTask, Coordinator)
    tasks = [address for address in members if address != COORDINATOR]
    if len(tasks) > MAX_TASKS:
        raise UnusableJob(
            f"the job needs {len(tasks)} tasks, and the limit is {MAX_TASKS}: lower its parallelism"
        )
    vertices = graph_of(stages_of(stream), parallelism).vertices
    has_state = any(step.kind == "process" for step in stream.steps)
    return PreparedJob(
        about=[" -> ".join(f"{vertex.name} x{vertex.parallelism}" for vertex in vertices)],
        parts=[code for code in PARTS if code != "C1" or has_state],
        cluster=Cluster(members),
        crashes=_crashes(tasks),
        poll=_Monitor(request, has_times=stream.source.time is not None).poll,
    )


def _stream_in(request: JobRequest) -> Stream[Any]:
    job = getattr(request.job.load(), "job", None)
    if isinstance(job, WindowedStream):
        raise UnusableJob("the job ends with window(...): add count, sum, reduce or apply")
    if not isinstance(job, Stream):
        raise UnusableJob(
            "the file must put a stream in the variable job, as in job = read_jsonl().map(...); "
            "see docs/labs/lab5-jobs.md"
        )
    return job


def _crashes(tasks: list[str]) -> Plan:
    """Kill nodes in the middle of checkpoints. Even the shortest job gets two kills, and they become rarer."""
    victims = cycle([*tasks[1:], tasks[0]])
    faults = [killed(next(victims), "send", "Acknowledge", n**2, 100 * MS) for n in range(1, 30)]
    return Plan((killed(COORDINATOR, "send", "Complete", 1, 100 * MS), *faults))


class _Monitor:
    def __init__(self, request: JobRequest, has_times: bool) -> None:
        self._request = request
        self._has_times = has_times
        self._size = sum(file.stat().st_size for file in request.files)
        self._publisher = Publisher(request.out)
        self._source: SourceView | None = None
        self._sink: SinkView | None = None
        self._has_announced_check = False

    def poll(self, live: Live, store: Store) -> JobStatus:
        probes = live.probes(200 * MS)
        # A busy task misses probes, so its last reply is kept.
        source = self._source = probes.get(SOURCE) or self._source
        sink = self._sink = probes.get(SINK) or self._sink
        self._publisher.publish(store, has_sink_replied=probes.get(SINK) is not None)
        if source is None or sink is None:
            return JobStatus(["starting the tasks"], None)
        if sink.is_done and source.has_ended:
            self._publisher.require_sizes(sink.sizes)
            if sink.lines[BAD] and not source.records:
                raise UnusableJob(
                    f"no line could be read; {self._request.out / BAD} has the reasons"
                )
            if not sink.sizes[RESULTS]:
                (self._request.out / RESULTS).touch()
            return self._finish(self._summary(source, sink))
        checkpoint = sink.checkpoint if self._request.options.follow else 0
        return JobStatus(
            self._progress(source, sink),
            (source.bytes_read, source.records, sink.lines, checkpoint),
        )

    def _finish(self, summary: list[str]) -> JobStatus:
        if needs_check(self._request):
            if not self._has_announced_check:
                self._has_announced_check = True
                return JobStatus(["running sequentially, for comparison"], "check")
            summary.append(check_output(self._request, _stream_in(self._request)))
        return JobStatus(summary, None, is_done=True)

    def _progress(self, source: SourceView, sink: SinkView) -> list[str]:
        share = (
            "following"
            if self._request.options.follow
            else f"{source.bytes_read / max(1, self._size):.0%}"
        )
        counts = f"read {source.records:,} ({share})  results {sink.lines[RESULTS]:,}  late {sink.lines[LATE]:,}"
        if sink.lines[BAD]:
            counts += f"  bad lines {sink.lines[BAD]:,}"
        times = f"checkpoint {sink.checkpoint}"
        if source.restored:
            times += f" (continued from {source.restored})"
        if self._has_times and MIN_TIME < sink.watermark < MAX_TIME:
            times += f"  watermark {as_datetime(sink.watermark):%Y-%m-%d %H:%M:%S}"
        return [counts, times]

    def _summary(self, source: SourceView, sink: SinkView) -> list[str]:
        out = self._request.out
        lines = [
            f"records read: {source.records:,}",
            f"results: {sink.lines[RESULTS]:,} in {out / RESULTS}",
        ]
        if source.restored and not (out / "_SUCCESS").exists():
            lines.insert(0, f"continued from checkpoint {source.restored}")
        if sink.lines[LATE]:
            lines.append(
                f"late records: {sink.lines[LATE]:,} in {out / LATE}; a larger max_delay would include them"
            )
        if sink.lines[BAD]:
            lines.append(f"bad lines: {sink.lines[BAD]:,} in {out / BAD}")
        return lines
