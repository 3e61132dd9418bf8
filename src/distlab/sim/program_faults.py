"""Delivers the faults that strike inside a program, and records them when the program reports that they have struck."""

from __future__ import annotations

import itertools
from typing import NamedTuple

from msgspec.structs import replace

from distlab.core.errors import ScenarioError
from distlab.core.values import Address
from distlab.faults import At, Fault, Split, Stall, Trigger
from distlab.sim.nodes import Nodes
from distlab.sim.packets import SURVEY, Arm, Reached
from distlab.sim.process import Process

LONGEST_NAME = 200


class _Waiting(NamedTuple):
    when: Trigger
    action: Stall | Split
    order: Arm
    incarnations: set[int]
    """Those that have received the order."""


class ProgramFaults:
    """A fault waits, also across restarts, until a thread reaches its place or the plan heals."""

    def __init__(self, sim: Nodes[Process], applied: list[Fault]) -> None:
        self._sim = sim
        self._applied = applied
        self._waiting: dict[int, _Waiting] = {}
        self._numbers = itertools.count(SURVEY + 1)
        self._possible: list[Fault] | None = None
        self._survey = Arm(SURVEY)
        self.stalled_until = 0
        """The end of the last stall that has struck."""

    def survey(self, possible: list[Fault], *, only_gaps: bool = False) -> None:
        """Append the stalls and splits that could strike in this run, without changing it. Call this first."""
        self._possible = possible
        self._survey = Arm(SURVEY, only_gaps=only_gaps)
        self._listen()

    def add(self, when: Trigger, action: Stall | Split, heal_at: int | None) -> None:
        sim = self._sim
        address = Address(action.node)
        if Arm not in sim.cluster.members[address].program.handlers:
            raise ScenarioError(f"{action}: only a member made by program() can have this fault")
        until = heal_at if heal_at is not None and sim.time <= heal_at else None
        number = next(self._numbers)
        if isinstance(action, Stall):
            order = Arm(number, until, action.line, action.n, action.thread, action.at_store)
            order = replace(order, amount=action.duration)
        else:
            order = Arm(number, until, action.line, action.n, is_split=True, amount=action.after)
        self._waiting[number] = _Waiting(when, action, order, set())
        self._listen()
        if (process := sim.up.get(address)) is None:
            return
        if sim.is_interrupting:  # the node may be in the middle of a handler
            sim.after(0, self._arm, process)
        else:
            self._arm(process)

    def withdraw(self) -> list[Trigger]:
        """Cancel the faults that have not struck yet, and return their triggers."""
        withdrawn = list(self._waiting.values())
        self._waiting.clear()
        for waiting in withdrawn:
            process = self._sim.up.get(Address(waiting.action.node))
            if process is not None and process.incarnation in waiting.incarnations:
                _hand_over(process, replace(waiting.order, until=self._sim.time))
        return [waiting.when for waiting in withdrawn]

    def _listen(self) -> None:
        self._sim.before_start = self._before_start
        self._sim.on_reached = self._on_reached

    def _before_start(self, process: Process) -> None:
        if self._possible is not None and Arm in process.handlers:
            _hand_over(process, self._survey)
        self._arm(process)

    def _arm(self, process: Process) -> None:
        for waiting in list(self._waiting.values()):
            is_new = process.incarnation not in waiting.incarnations
            if is_new and process.alive and waiting.action.node == process.address:
                waiting.incarnations.add(process.incarnation)
                _hand_over(process, waiting.order)

    def _on_reached(self, node: Address, report: Reached) -> None:
        """The report may come from a sandbox, so it can only fill in the details of a planned fault."""
        line, thread = report.line[:LONGEST_NAME], report.thread[:LONGEST_NAME]
        if report.number == SURVEY and self._possible is not None:
            stall = Stall(node, 0, line, report.n, at_store=report.at_store)
            split = Split(node, 0, line, report.n)
            self._possible.append(Fault(At(self._sim.time), split if report.is_split else stall))
        waiting = self._waiting.get(report.number)
        if waiting is None or waiting.action.node != node or waiting.order.is_over(self._sim.time):
            return
        del self._waiting[report.number]
        self._applied.append(Fault(waiting.when, waiting.action))
        if isinstance(waiting.action, Stall):
            duration = waiting.order.duration(self._sim.time)
            self.stalled_until = max(self.stalled_until, self._sim.time + duration)
            self._sim.struck(Stall(node, duration, line, 1, thread, report.at_store), node)
        else:
            self._sim.struck(Split(node, report.after, line), node)


def _hand_over(process: Process, order: Arm) -> None:
    """This is no step of the run, because the program does not notice it."""
    process.handlers[Arm][0](order, process.address)
