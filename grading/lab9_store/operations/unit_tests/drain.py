"""A unit test of part 9F1: each way to end a drain, followed by restarts, later drains and late messages."""

from __future__ import annotations

from collections.abc import Callable
from itertools import product

from distlab.core import MS, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, require, unit_test
from grading.lab9_store.operations.facts import FINAL, GROUPS, Step, execute
from labs.lab9_store.fleet import (
    FLEET,
    BringUp,
    DrainerConfig,
    Machine,
    QueryDrain,
    StartDrain,
    Status,
    StopDrain,
    Survey,
    TakeDown,
)

CONFIG = DrainerConfig()
INTERVAL = 150 * MS
"""The time between the surveys that arrive. The others are lost."""


class Site(Bench):
    """A drainer with its fleet and its operator. The methods without a result are the steps of a history."""

    def __init__(self, solution: Solution) -> None:
        self.last_steps: dict[str, Step] = {}
        self.surveys: list[Survey] = []
        self.latest_drain = 1
        super().__init__(solution.module("drain").Drainer, config=CONFIG)

    def reply(self, to: str, message: Message) -> Message | None:
        if isinstance(message, TakeDown | BringUp):
            execute(self.last_steps, message, self.time, CONFIG.command_ttl)
        return None

    def has_ended(self, drain: int) -> bool:
        return any(each.drain == drain and each.state in FINAL for each in self.said(Status))

    def _describe(self, name: str) -> Machine:
        if (step := self.last_steps.get(name)) is None:
            return Machine(name, GROUPS[name], True, False, 0)
        is_up, is_held = not step.is_down(self.time), step.is_held(self.time)
        return Machine(name, GROUPS[name], is_up, is_held, step.command.drain)

    def request_start(self) -> None:
        self.deliver(StartDrain(1, ("m1", "m5")), "operator")

    def request_stop(self) -> None:
        self.deliver(StopDrain(1), "operator")

    def survey(self) -> None:
        self.advance(INTERVAL)
        self.surveys.append(Survey(self.time, tuple(map(self._describe, GROUPS))))
        self.deliver(self.surveys[-1], FLEET)

    def complete(self) -> None:
        for _ in range(20):
            if not self.has_ended(1):
                self.survey()
                self.deliver(QueryDrain(1), "operator")

    def restart(self) -> None:
        self.crash()
        self.start()

    def next_drain(self) -> None:
        if self.has_ended(self.latest_drain):
            self.latest_drain += 1
            self.deliver(StartDrain(self.latest_drain, ("m6",)), "operator")
            self.deliver(StopDrain(self.latest_drain), "operator")

    def late_messages(self) -> None:
        self.request_start()
        for survey in self.surveys[:1]:
            self.deliver(survey, FLEET)
        for _ in range(4):
            self.survey()


History = tuple[Callable[[Site], None], ...]
ENDINGS: tuple[History, ...] = (
    (Site.request_stop,),
    (Site.request_stop, Site.request_start),
    (Site.request_start, Site.request_stop),
    (Site.request_start, Site.restart, Site.request_stop),
    (Site.request_start, Site.survey, Site.request_stop),
    (Site.request_start, Site.complete),
)
SEQUELS: tuple[History, ...] = tuple(
    steps for count in range(3) for steps in product((Site.restart, Site.next_drain), repeat=count)
)


def ended_drains_stay_ended(solution: Solution) -> None:
    for ending, sequel in product(ENDINGS, SEQUELS):
        site = Site(solution)
        for step in (*ending, *sequel, Site.late_messages):
            step(site)
        ended: dict[int, Status] = {}
        for message in site.said(Status, TakeDown):
            if isinstance(message, Status):
                if message.state in FINAL:
                    ended.setdefault(message.drain, message)
            else:
                end = ended.get(message.drain)
                reason = (
                    f"The drainer sent {message} after it had reported {end}. A final state must "
                    "survive restarts, later drains and late messages."
                )
                require(end is None, reason, "no TakeDown for that drain", message)


FINAL_STATES = (unit_test("an ended drain stays ended", ended_drains_stay_ended, "drain"),)
