"""Publishes a running job's results, and reports its progress and its summary."""

from __future__ import annotations

from distlab.core import MS, Store
from distlab.jobs import JobRequest, JobStatus, UnusableJob
from distlab.jobs.output import BAD, LATE, RESULTS, SUCCESS
from distlab.live import Live
from distlab.streams.event_time import EARLIEST, LATEST, as_datetime
from distlab.streams.graph import Graph
from grading.lab5_streaming.own_job.checking import check_output, needs_check
from grading.lab5_streaming.own_job.cluster import SINK
from grading.lab5_streaming.own_job.context import SOURCE
from grading.lab5_streaming.own_job.deaths import Deaths
from grading.lab5_streaming.own_job.publisher import Publisher
from grading.lab5_streaming.own_job.stages import stages_of
from grading.lab5_streaming.own_job.topics.writer import TopicWriter
from grading.lab5_streaming.own_job.views import SinkView, SourceView


class Monitor:
    def __init__(self, request: JobRequest, graph: Graph) -> None:
        self._request = request
        self._graph = graph
        self._writer: TopicWriter | None = None
        self._publisher = Publisher(request.out)
        self._deaths = Deaths(stages_of(graph))
        self._source: SourceView | None = None
        self._sink: SinkView | None = None
        self._has_announced_check = False
        self._check = ""

    def poll(self, live: Live, store: Store) -> JobStatus:
        if self._request.options.topic and not self._writer:
            # Only now is the output directory locked, so that the writer's progress is current.
            self._writer = TopicWriter(self._request.out, self._request.options.topic)
        probes = live.probes(500 * MS)
        # A busy task misses probes, so its last reply is kept.
        source = self._source = probes.get(SOURCE) or self._source
        sink = self._sink = probes.get(SINK) or self._sink
        self._publisher.publish(store, has_sink_replied=probes.get(SINK) is not None)
        self._deaths.check(live.outside_kills, store)
        if source is None or sink is None:
            return JobStatus(["starting the tasks"], None)
        is_done = sink.is_done and source.has_ended
        if is_done:
            self._require_output(source, sink)
            if needs_check(self._request) and not self._check:
                if not self._has_announced_check:
                    self._has_announced_check = True
                    return JobStatus(["running sequentially, for comparison"], "check")
                self._check = check_output(self._request, self._graph)
        # Results in a topic are permanent, even if they fail the check.
        if self._writer and (is_done or not needs_check(self._request)):
            is_done = self._writer.forward() and is_done
        if is_done:
            return JobStatus(self._summary(source), None, is_done=True)
        checkpoint = sink.checkpoint if self._request.options.follow else 0
        forwarded = self._writer.count if self._writer else 0
        progress = source.share, source.records, sink.lines, checkpoint, forwarded
        return JobStatus(self._progress(source, sink), progress)

    def _require_output(self, source: SourceView, sink: SinkView) -> None:
        out = self._request.out
        self._publisher.require_sizes(sink.sizes)
        if sink.lines[BAD] and not source.records:
            raise UnusableJob(f"no line could be read; {out / BAD} has the reasons")
        if not sink.sizes[RESULTS]:
            (out / RESULTS).touch()

    def _progress(self, source: SourceView, sink: SinkView) -> list[str]:
        published = self._publisher.lines
        share = "following" if self._request.options.follow else f"{source.share:.0%}"
        counts = f"read {source.records:,} ({share})  results {published(RESULTS):,}  late {published(LATE):,}"
        if published(BAD):
            counts += f"  bad lines {published(BAD):,}"
        if self._writer:
            counts += f"  in the topic {self._writer.count:,}"
        times = f"checkpoint {sink.checkpoint}"
        if source.restored:
            times += f" (continued from {source.restored})"
        has_times = any(each.time is not None for each in self._graph.sources)
        if has_times and EARLIEST < sink.watermark < LATEST:
            times += f"  watermark {as_datetime(sink.watermark):%Y-%m-%d %H:%M:%S}"
        lines = [counts, times, *source.notes]
        if self._request.options.follow and published(LATE) and source.why_late:
            lines.append(source.why_late)
        return lines

    def _summary(self, source: SourceView) -> list[str]:
        out, published = self._request.out, self._publisher.lines
        lines = [*source.notes, f"records read: {source.records:,}"]
        lines.append(f"results: {published(RESULTS):,} in {out / RESULTS}")
        if self._writer:
            lines[-1] += f" and in the topic {self._request.options.topic}"
        if source.restored and not (out / SUCCESS).exists():
            lines.insert(0, f"continued from checkpoint {source.restored}")
        if published(LATE):
            lines.append(
                f"late records: {published(LATE):,} in {out / LATE}; a larger max_delay would include them"
            )
            lines.append(source.why_late)
        if published(BAD):
            lines.append(f"bad lines: {published(BAD):,} in {out / BAD}")
        return list(filter(None, [*lines, self._check]))
