"""Computes a streaming job's output in the calling process, without any code of the lab.

This run defines a job's results. It takes the inputs' records in the order of time. Before each record, it raises
the watermark, and fires the timers and windows up to it: by time, then in the order of the steps, and then by key.
Each value passes through all later steps before the next one starts.
"""

from __future__ import annotations

import heapq
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing
from itertools import chain
from operator import itemgetter
from typing import Any

from distlab.jobs import UnusableJob, key_text
from distlab.jobs.text import Blocks
from distlab.streams.bad_lines import BadLine
from distlab.streams.encoding import json_line, within_limit
from distlab.streams.event_time import END, NO_TIME
from distlab.streams.events import Event, event_runs
from distlab.streams.graph import Graph, Node, Push, failure, linked
from distlab.streams.lines import START, Lines
from distlab.streams.plain_steps import STATEFUL, Stateful, Timeline
from distlab.streams.plan import Source, Transform
from distlab.streams.preview import refuse_hours


class PlainRun:
    """The lines of a job's three output files, once :meth:`run` has returned."""

    def __init__(self, graph: Graph) -> None:
        self._graph = graph
        self._timeline = Timeline()
        self.results: list[bytes] = []
        self.late = self._timeline.late
        self.bad: list[BadLine] = []
        self._steps: dict[Node, Stateful] = {}
        for index, node in reversed(list(enumerate(graph.stateful))):
            assert node.step is not None
            push = linked(node, self, failure)
            self._steps[node] = STATEFUL[node.step.kind](node.step, index, self._timeline, push)

    def run(
        self,
        files: Mapping[str, Sequence[str]],
        open_file: Callable[[str], Blocks],
        adapt: Callable[[Source], Source] = lambda source: source,
    ) -> None:
        """Read the files of each named input. ``adapt`` may change how a source parses them."""
        graph, timeline = self._graph, self._timeline
        require_inputs(graph, list(files))
        events = []
        for index, source in enumerate(map(adapt, graph.sources)):
            for name in files[source.name]:
                refuse_hours(source, name, open_file(name))
                events.append(list(_events(source, index, name, open_file(name))))
        pushes = [linked(root, self, failure) for root in graph.roots]
        for time, index, _, record in heapq.merge(*events, key=itemgetter(0)):
            if isinstance(record, BadLine):
                self.bad.append(record)
                continue
            if time != NO_TIME:
                self._advance(time - graph.max_delay - 1)
            timeline.time = time
            pushes[index](None, record)
        timeline.last_watermark = timeline.watermark
        self._advance(END)

    def _advance(self, watermark: int) -> None:
        timeline = self._timeline
        if watermark <= timeline.watermark:
            return
        while timeline.wakeups and timeline.wakeups[0][0] <= watermark:
            time, index, text = heapq.heappop(timeline.wakeups)
            timeline.watermark = time - 1  # the later steps have not reached this time yet
            self._steps[self._graph.stateful[index]].wake(text, time)
        timeline.watermark = watermark

    def to_output(self, step: Transform | None) -> Push:
        def write(key: Any, value: Any) -> None:
            try:
                self.results.append(within_limit(json_line(value)))
            except Exception as error:
                raise failure(error, step, key, (value,)) from error

        return write

    def to_state(self, node: Node, is_fresh: bool) -> Push:
        def add(key: Any, value: Any) -> None:
            text = key_text(key)  # the caller reports a value that cannot be a key
            try:
                self._steps[node].add(text, key, value)
            except (Exception, SystemExit) as error:
                raise failure(error, node.step, key, (value,)) from error

        return add


def _events(source: Source, index: int, name: str, file: Blocks) -> Iterator[Event]:
    with closing(file):
        lines = Lines(name, file, source.encoding, follow=False)
        yield from chain.from_iterable(event_runs(lines, source, START, index))


def require_inputs(graph: Graph, given: Sequence[str]) -> None:
    """Raise ``UnusableJob`` unless the given inputs are exactly those that the job reads. "" is the unnamed one."""
    wanted = list(dict.fromkeys(source.name for source in graph.sources))
    if set(given) == set(wanted):
        return
    example = ",".join(f"{name}=FILE" if name else "FILE" for name in sorted(wanted))
    if unknown := [name for name in given if name and name not in wanted]:
        problem = f"no source of the job has name={unknown[0]!r}"
    elif missing := [name for name in wanted if name and name not in given]:
        problem = f"the job reads an input called {missing[0]}, which is not given"
    else:
        problem = (
            "each input needs a name"
            if "" in given
            else "the job also reads an input without a name"
        )
    raise UnusableJob(f"{problem}: give its inputs as in INPUT={example}")
