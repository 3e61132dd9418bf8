"""Runs a scenario a few events at a time."""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from operator import attrgetter
from typing import NamedTuple

from distlab.cli.play.hiding import class_of, is_beat
from distlab.cli.play.significance import Significance
from distlab.cli.play.trees import tree_of
from distlab.core.values import Address
from distlab.faults import Nth
from distlab.grade.lab import Stage
from distlab.grade.runs.perform import operation_of
from distlab.grade.scenario import Scenario
from distlab.sim import Simulation
from distlab.trace import EVERYTHING, Event, Kind

LEADING_ROLES = ("leader", "active")


class InFlight(NamedTuple):
    """A message that has not arrived yet."""

    due: int
    sent: Event
    trigger: Nth


class Playback(Simulation):
    """A simulation that can be resumed, and still ends exactly where the grader's run ends."""

    def __init__(self, stage: Stage, scenario: Scenario) -> None:
        super().__init__(
            stage.cluster,
            scenario.plan,
            scenario.noise,
            record=EVERYTHING,
            roles=stage.roles,
            event_limit=stage.event_limit,
            fill_in=stage.fill_in,
            outlasts_message_faults=stage.outlasts_message_faults,
        )
        self.stage, self.scenario, self.ends_at = stage, scenario, stage.until
        self._pause_at = 0
        if stage.observe is not None:
            stage.observe(self)
        self.significance = Significance()
        self.watch_steps(self._note_step)
        for call in scenario.calls:
            self.call(call.at, call.client, operation_of(call, stage))

    def _note_step(self, node: Address, step: int) -> None:
        events = self.trace.events
        event = events[bisect_right(events, step, key=attrgetter("id")) - 1]
        if node in self.up:
            sort = node, event.peer, class_of(event), is_beat(event.what)
            self.significance.add_step(self.up[node].node, step, self.time, sort)

    def _end_if_done(self) -> None:
        super()._end_if_done()
        if self.stage.settle is not None and not self.has_open_calls:
            settled = max(self.time, self.injector.over_at) + self.stage.settle
            self.ends_at = min(self.ends_at, settled)

    def _outlast(self, time: int) -> None:
        super()._outlast(time)
        self._until = min(self._until, self._pause_at)
        if self.stage.settle is not None:
            self.ends_at = max(self.ends_at, time + self.stage.settle)

    @property
    def has_ended(self) -> bool:
        return self.time >= self.ends_at

    def advance(self, time: int) -> None:
        self._pause_at = time
        self.run(min(time, self.ends_at), settle=self.stage.settle)

    def step(self) -> list[Event]:
        """Advance to the next microsecond in which something happens, and return its events."""
        seen = len(self.trace)
        while len(self.trace) == seen and not self.has_ended:
            self.advance(self.next_time)
        return self.trace.events[seen:]

    def leaders(self) -> set[Address]:
        """Return the nodes that lead now, according to the part's roles or to their own fields."""
        found = {node for role in LEADING_ROLES for node in self.holders(role)}
        for address, process in self.up.items():
            role = getattr(process.node, "role", "")
            is_leader = getattr(process.node, "is_leader", None) is True
            if is_leader or str(getattr(role, "name", role)).lower() in LEADING_ROLES:
                found.add(address)
        return found

    def last_change(self, node: Address, field: str, before: int) -> int:
        """Run up to the time ``before``, and return when the node's field last changed."""
        latest, known = 0, None
        while self.next_time < before and not self.has_ended:
            self.advance(self.next_time)
            value = (
                tree_of(field, getattr(self.up[node].node, field, None))
                if node in self.up
                else known
            )
            if value != known:
                latest, known = self.time, value
        return latest

    def in_flight(self) -> list[InFlight]:
        """Return the messages whose arrival is scheduled, in that order."""
        counts, sends = Counter[tuple[str, str]](), {}
        for event in self.trace.of(Kind.SEND):
            link = event.node, event.peer
            counts[link] += 1
            sends[event.id] = event, Nth(*link, counts[link])
        return [InFlight(time, *sends[sent]) for time, sent in self.arrivals()]
