"""The judges of part 8E."""

from __future__ import annotations

from collections.abc import Iterator

from distlab.check import Verdict, broken, kept, never
from distlab.grade.facts import for_each, ids
from distlab.grade.lab import Run, Situation
from grading.lab8_tail.partitions.cluster import MAX_ROUNDS
from grading.lab8_tail.partitions.facts import FleetState, Round, balancers, config_of
from grading.lab8_tail.partitions.fakes import QUIET_ROUNDS
from labs.lab8_tail.fleet import Command, Copy, Drop, EndProbation, Shadow, StartProbation

SLOW, SUSPECT, HEALTHY = 10, 3, 2
"""Multiples of the median latency: a probation must start at ``SLOW``, may last above ``SUSPECT``, and must end at
``HEALTHY``.
"""
PATIENCE = 5
"""The number of consecutive measurements after which a probation must start or end."""
SHADOW_EVERY = 3


def command_text(command: Command) -> str:
    partition = f"{command.partition}, " if isinstance(command, Copy | Drop) else ""
    return f"{type(command).__name__}({partition}{command.server!r})"


@for_each(balancers)
def commands_are_safe(run: Run, rounds: list[Round]) -> Iterator[Verdict]:
    for one in rounds:
        state = FleetState(one.report, config_of(run))
        for command in one.commands:
            if (objection := state.apply(command)) is not None:
                reason = f"In round {one.report.round}, the balancer sent {command_text(command)}, but {objection}."
                yield broken(reason, one.arrival.id, one.response.id)


def converges(run: Run) -> Verdict:
    last = [one for rounds in balancers(run) for one in rounds][-QUIET_ROUNDS:]
    when = f"{MAX_ROUNDS} rounds after the last change"
    moves = [one for one in last if any(isinstance(c, Copy | Drop) for c in one.commands)]
    if moves:
        sent = [
            command_text(c)
            for one in moves[-4:]
            for c in one.commands
            if isinstance(c, Copy | Drop)
        ]
        reason = f"The balancer was still moving partitions {when}."
        return broken(reason, *ids(*(one.response for one in moves[-4:])), got=", ".join(sent[-4:]))
    if last and (why := FleetState(last[-1].report, config_of(run)).imbalance()) is not None:
        reason = f"The balancer has stopped moving partitions, but {why}."
        return never(reason, last[-1].arrival.id, last[-1].response.id)
    return kept()


@for_each(balancers)
def manages_probation(run: Run, rounds: list[Round]) -> Iterator[Verdict]:
    slowdowns = [one.slowdowns() for one in rounds]
    for index, server in enumerate(rounds[0].report.servers if rounds else ()):
        measured, unshadowed, overdue = list[tuple[Round, float]](), list[Round](), 0
        for one, slowdown in zip(rounds, slowdowns, strict=True):
            name, on_probation = server.name, one.report.servers[index].on_probation
            if measured and measured[-1][0].report.servers[index].on_probation != on_probation:
                measured = []
            measured += [(one, slowdown[name])] if name in slowdown else []
            if not on_probation:
                unshadowed = []
                overdue = overdue + 1 if _must_start(run, one, name, measured) else 0
                yield from _start_of_probation(one, name, measured, overdue)
                continue
            is_handled = Shadow(name) in one.commands or EndProbation(name) in one.commands
            unshadowed = [] if is_handled else [*unshadowed, one]
            if len(unshadowed) >= SHADOW_EVERY:
                reason = (
                    f"{name} was on probation for {SHADOW_EVERY} rounds without a shadow request."
                )
                yield never(reason, *ids(*(each.response for each in unshadowed)))
            yield from _end_of_probation(one, name, measured)


def _evidence(one: Round, measured: list[tuple[Round, float]]) -> tuple[list[int], str]:
    """Return the events and the description of these measurements."""
    values = ", ".join(f"{slowdown:.1f}" for _, slowdown in measured)
    text = f"{values} times the median latency" if measured else "no measurement"
    return ids(*{one.arrival, *(each.arrival for each, _ in measured)}, one.response), text


def _must_start(run: Run, one: Round, name: str, measured: list[tuple[Round, float]]) -> bool:
    """Return whether the server is slow in this round, and its probation is allowed before and after the commands."""
    state, start = FleetState(one.report, config_of(run)), StartProbation(name)
    if not measured or measured[-1][1] < SLOW or state.objection(start) is not None:
        return False
    for command in one.commands:
        state.apply(command)
    return name not in state.probation and state.objection(start) is None


def _start_of_probation(
    one: Round, name: str, measured: list[tuple[Round, float]], overdue: int
) -> Iterator[Verdict]:
    if StartProbation(name) in one.commands and sum(s > SUSPECT for _, s in measured[-2:]) < 2:
        events, got = _evidence(one, measured[-2:])
        reason = f"The balancer put {name} on probation without two consecutive slow measurements."
        yield broken(
            reason, *events, expected=f"twice more than {SUSPECT} times the median", got=got
        )
    if overdue >= PATIENCE:
        events, got = _evidence(one, measured[-PATIENCE:])
        reason = f"{name} was not put on probation after {PATIENCE} rounds at {SLOW} or more times the median latency."
        yield never(reason, *events, got=got)


def _end_of_probation(
    one: Round, name: str, measured: list[tuple[Round, float]]
) -> Iterator[Verdict]:
    recent = measured[-PATIENCE:]
    was_lost = any(EndProbation(name) in earlier.commands for earlier, _ in recent)
    if EndProbation(name) in one.commands:
        if not measured or measured[-1][1] >= SLOW:
            events, got = _evidence(one, measured[-1:])
            reason = f"The balancer ended the probation of {name} without a measurement that shows its recovery."
            yield broken(reason, *events, expected=f"less than {SLOW} times the median", got=got)
    elif not was_lost and sum(slowdown <= HEALTHY for _, slowdown in recent) == PATIENCE:
        events, got = _evidence(one, recent)
        reason = f"{name} was healthy in {PATIENCE} consecutive measurements, but its probation did not end."
        yield never(reason, *events, got=got)


def _sent(kind: type[Command], description: str) -> Situation:
    def seen(run: Run) -> bool:
        rounds = (one for rounds in balancers(run) for one in rounds)
        return any(isinstance(command, kind) for one in rounds for command in one.commands)

    return Situation(description, seen)


MOVED = _sent(Drop, "a partition moved")
RETURNED = _sent(EndProbation, "a server returned from probation")
