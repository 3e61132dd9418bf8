"""The planned faults that wait inside one process, until a thread reaches their place."""

from __future__ import annotations

import sys
from collections import Counter
from dataclasses import dataclass, field
from types import FrameType
from typing import NamedTuple

from distlab.hosted.current import running
from distlab.hosted.interfaces import RunningProcess
from distlab.hosted.repeatable.hooks import Hooks
from distlab.sim.packets import SURVEY, Arm, Reached

MOST_VISITS, MOST_AT_ONCE = 60, 3
"""A survey reports this many visits to one place: in all, and at one instant."""


class Place(NamedTuple):
    line: str
    at_store: bool = False
    is_split: bool = False


@dataclass(eq=False)
class _Countdown:
    order: Arm
    visits: int = 0
    seen: set[Place] = field(default_factory=set)

    def counts(self, place: Place, thread: str) -> bool:
        order = self.order
        if order.is_split != place.is_split or order.thread not in ("", thread, _short(thread)):
            return False
        if order.line:
            return (order.line, order.at_store) == (place.line, place.at_store)
        return place.is_split or (place not in self.seen and place.at_store >= order.at_store)


class Armed:
    def __init__(self, process: RunningProcess, hooks: Hooks) -> None:
        self._process = process
        self._hooks = hooks
        self._countdowns: list[_Countdown] = []
        self._is_surveying = False
        self._only_gaps = False
        self._previous: dict[int, tuple[Place, bool]] = {}
        """The last place of each thread, and whether it held a lock there."""
        self._visits = Counter[Place]()
        self._visits_at = Counter[tuple[Place, int]]()
        hooks.process_threads = process.threads.all
        hooks.at_loop_round = self._at_loop_round

    @property
    def is_active(self) -> bool:
        return self._is_surveying or bool(self._countdowns)

    def add(self, order: Arm) -> None:
        """The order replaces an earlier one with its number."""
        if order.number == SURVEY:
            self._is_surveying = True
            self._only_gaps = order.only_gaps
        else:
            others = (each for each in self._countdowns if each.order.number != order.number)
            self._countdowns = [*others, _Countdown(order)]
        self._update_hook()

    def visit(self, place: Place) -> Arm | None:
        """Count the running thread's visit, and return the fault that strikes now, if any."""
        if self._only_gaps and not place.is_split:
            self._survey_gap(place)
        elif self._is_surveying:
            self._survey(place)
        due = None
        for each in list(self._countdowns):
            if each.order.is_over(self._process.machine.now):
                self._remove(each)
            elif each.counts(place, self._process.threads.current.name) and self._is_exposed(place):
                each.visits += 1
                each.seen.add(place)
                if due is None and each.visits >= each.order.n:
                    due = each.order
                    self._remove(each)
        return due

    def report(self, number: int, place: Place, *, after: int = 0, n: int = 1) -> None:
        machine = self._process.machine
        thread = _short(self._process.threads.current.name)
        machine.outgoing.append((machine.address, Reached(0, number, *place, thread, after, n)))

    def _remove(self, countdown: _Countdown) -> None:
        self._countdowns.remove(countdown)
        self._update_hook()

    def _update_hook(self) -> None:
        stalls = self._is_surveying or any(not each.order.is_split for each in self._countdowns)
        self._hooks.at_stall_point = self._at_stall_point if stalls else None

    def _survey_gap(self, place: Place) -> None:
        """Report the first and last place of each stretch without a lock, and the stores within it."""
        thread = self._process.threads.current
        previous, was_locked = self._previous.get(thread.number, (place, False))
        self._previous[thread.number] = place, bool(thread.locks)
        if thread.locks and not was_locked:
            self._survey(previous)
        elif not thread.locks and (was_locked or place.at_store):
            self._survey(place)

    def _survey(self, place: Place) -> None:
        instant = place, self._process.machine.now
        is_wanted = self._visits[place] < MOST_VISITS and self._visits_at[instant] < MOST_AT_ONCE
        if is_wanted and self._is_exposed(place):
            self._visits[place] += 1
            self._visits_at[instant] += 1
            self.report(SURVEY, place, n=self._visits_at[instant])

    def _at_stall_point(self, line: str, at_store: bool) -> None:
        process = self._process
        if process.threads.has_several and running() is process and not process.is_dead:
            place = Place(line, at_store)
            if order := self.visit(place):
                self.report(order.number, place)
                process.hold(order.duration(process.machine.now))

    def _at_loop_round(self, microseconds: float) -> None:
        if running() is self._process and not self._process.is_dead:
            self._process.work(microseconds)

    def _is_exposed(self, place: Place) -> bool:
        """A finalizer may run at any moment, and Python's import lock hides a half-imported module from threads."""
        main = vars(self._process.modules.main)
        frame: FrameType | None = sys._getframe()
        while frame is not None:
            name = frame.f_code.co_name
            is_import = name == "<module>" and frame.f_globals is not main
            if name == "__del__" or (is_import and not place.is_split):
                return False
            frame = frame.f_back
        return not isinstance(sys.exception(), GeneratorExit)


def _short(thread: str) -> str:
    """Leave out the function that Python appends, as in ``Thread-2 (serve)``."""
    return thread.partition(" (")[0]
