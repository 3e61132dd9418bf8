"""Records a run for diagrams: all events, the node's state around each handler, and each effect's source line.

To record states, the part runs with subclasses of its node classes. Their handlers store the node's declared
state before and after each event. They only read the state, so the run does not change. The states of a sandboxed
solution are not recorded, because they are in another process.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from distlab.core.cluster import Cluster, Member
from distlab.core.errors import UndeclaredState
from distlab.core.node import Node
from distlab.grade.lab import Part, Stage
from distlab.grade.limits.cpu_limit import PATIENCE, RUN_LIMIT
from distlab.grade.runs.perform import ENOUGH_EVENTS, Performance, frame_at, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.failures.cause import livelock
from distlab.grader.failures.counterexample import trace_file
from distlab.grader.failures.own_errors import described, note_error
from distlab.grader.reports.result import State
from distlab.hosted.decoding.paths import shown_performance
from distlab.hosted.members import programs_of
from distlab.hosted.narrator import WAITS_AT, for_diagrams, waiting_places
from distlab.hosted.node import Program
from distlab.sim import Runaway
from distlab.trace import EVERYTHING, NOTICED, Event, Trace
from distlab.trace.files import write
from distlab.trace.state_text import fields_as_text
from distlab.trace.story import Story

_States = dict[str, Any]
"""For each event ID: ``[before, after]``, the state variables of the node that handled the event, as text."""

_STATES = "show the nodes' state"

_BUSY = 5_000
"""The limit on the events kept from a crashed or stuck run, and on the handlers whose states are recorded."""

_STATE_TEXT = 4_000_000
"""The number of characters of states after which no more states are recorded."""


class Recording(Struct):
    """A recorded run."""

    performance: Performance
    states: _States = {}
    story: Story | None = None

    def _notable_steps(self) -> set[int]:
        """Return the steps that are in the story, or that change a variable."""
        steps = {row.event for row in self.story.rows} if self.story else set()
        for step, (before, after) in self.states.items():
            if any(before.get(name) != after[name] for name in after.keys() - {WAITS_AT}):
                steps.add(int(step))
        return steps

    def save(self, name: str, evidence: Sequence[int], file: Path | None = None) -> None:
        """Write the run to ``file``, which defaults to ``.distlab/runs/<name>.trace.jsonl``."""
        run = shown_performance(self.performance).run
        if run is None:
            return
        trace, events = run.trace, run.trace.events
        if self.performance.problem is not None and len(events) > _BUSY:
            # Such a long run is repetitive, so keep only its beginning and its end.
            early, late = _BUSY // 10, len(events) - _BUSY
            trace = Trace(
                event
                for place, event in enumerate(events)
                if not early <= place < late or event.id in evidence
            )
        if programs_of(run.cluster):
            trace = for_diagrams(trace, {*evidence, *self._notable_steps()})
        calls = self.performance.calls
        asked = [(event.id, of[-1]) for event in trace.events if (of := calls.get(event.id))]
        write(
            trace,
            file or trace_file(name),
            nodes=list(run.cluster.addresses()),
            evidence=evidence,
            states=self.states,
            story=self.story,
            lines={str(event): _place(line) for event, line in asked},
        )


def record(
    part: Part, solution: Solution, scenario: Scenario, limit: float = RUN_LIMIT
) -> Recording:
    """Run the scenario, and record it.

    ``limit`` applies to the program alone. If a run without recording ends within it, then so does the recorded run.
    """
    kinds = NOTICED | part.record | livelock.CAUSES
    plain = perform(part, solution, scenario, record=kinds, limit=limit)
    if plain.run and plain.problem and plain.problem.kind == Runaway.__name__:
        rounds = livelock.first_rounds(plain.run.trace)
        if rounds:
            return _up_to(rounds, plain, part, solution)
    ends = not _runs_out_of_time(plain)
    limit *= PATIENCE if ends else 1
    if not solution.is_sandboxed:
        states: _States = {}
        watched = _with_states(part, solution, states)
        found = perform(watched, solution, scenario, record=EVERYTHING, limit=limit)
        if not ends:  # the slower run handles too few events to be recognized as a livelock
            return Recording(replace(found, problem=plain.problem), states)
        if not _runs_out_of_time(found):
            return Recording(found, states)
        note_error(_STATES, "that took too long")
    return Recording(perform(part, solution, scenario, record=EVERYTHING, limit=limit))


def _up_to(
    rounds: Sequence[Event], plain: Performance, part: Part, solution: Solution
) -> Recording:
    """Record a livelock's run until its cycle has begun."""
    assert plain.run is not None
    assert plain.problem is not None
    states: _States = {}
    part = livelock.ending_after(part, rounds[-1])
    watched = part if solution.is_sandboxed else _with_states(part, solution, states)
    found = perform(
        watched, solution, plain.run.scenario, record=EVERYTHING, limit=RUN_LIMIT * PATIENCE
    )
    cycle = livelock.described(rounds, has_classes=not programs_of(plain.run.cluster))
    problem = replace(plain.problem, text=f"{plain.problem.text} {cycle}", node="", handling="")
    return Recording(replace(found, problem=problem, cycle=tuple(e.id for e in rounds)), states)


def _runs_out_of_time(performance: Performance) -> bool:
    is_stuck = performance.problem is not None and performance.problem.state is State.STUCK
    return is_stuck and performance.events < ENOUGH_EVENTS


def _place(line: tuple[str, int, str]) -> list[str]:
    """Return ``[file:line, source text]`` for a stack frame."""
    frame = frame_at(*line)
    return [f"{frame.file}:{frame.line}", frame.code]


def _with_states(part: Part, solution: Solution, states: _States) -> Part:
    """Return a copy of the part whose node classes record their states in ``states``."""
    size = 0
    hidden = {f"{solution.lab.package}.{Path(file).stem}" for file in solution.others}

    def state_of(node: Node) -> dict[str, str]:
        """An error must not escape from here, because it would count as a crash of the student's handler."""
        try:
            fields = fields_as_text(node._distlab_state(), hidden)
            if isinstance(node, Program) and "_process" in vars(node):
                fields[WAITS_AT] = waiting_places(node._process.variables.waits())
            return fields
        except UndeclaredState:  # the simulator reports it after the handler
            return {}
        except Exception as error:
            if solution.name != "own":
                raise
            note_error(_STATES, described(error))
            return {}

    def watch(node: Node, event: int, handle: Callable[[], None]) -> None:
        nonlocal size
        if len(states) >= _BUSY or size >= _STATE_TEXT:
            return handle()
        before = state_of(node)
        try:
            return handle()
        finally:
            states[str(event)] = [before, state_of(node)]
            size += 2 * sum(map(len, before.values()))

    return with_watched_handlers(part, watch)


Watch = Callable[[Node, int, Callable[[], None]], None]
"""Called instead of a handler, with the node, the ID of the event, and a function that runs the handler."""


def with_watched_handlers(part: Part, watch: Watch) -> Part:
    """Return a copy of the part whose nodes call their handlers through ``watch``."""
    stage = part.cluster
    assert stage is not None

    def staged(solution: Solution, scenario: Scenario) -> Stage:
        made = stage(solution, scenario)
        members: dict[str, Member] = {
            address: msgspec.structs.replace(
                member, program=_watched(member.program, watch), role=made.cluster.role(address)
            )
            for address, member in made.cluster.members.items()
        }
        return msgspec.structs.replace(made, cluster=Cluster(members, made.cluster.store))

    return msgspec.structs.replace(part, cluster=staged)


def _watched(program: type[Node], watch: Watch) -> type[Node]:
    """Return a subclass of ``program`` that calls its handlers through ``watch``."""
    made: Any = type(program)
    watched = made(program.__name__, (program,), {"__module__": program.__module__})

    def wrapped(name: str) -> Callable[..., None]:
        def handler(self: Any, *arguments: Any) -> None:
            inner = getattr(super(watched, self), name)
            watch(self, self._context.sim.cause, lambda: inner(*arguments))

        handler.__name__ = name  # reports show the handler's name
        return handler

    names = {name for name, _ in program.handlers.values()} | {
        "on_start",
        "on_connect",
        "on_disconnect",
    }
    for name in sorted(names):
        if hasattr(program, name):
            setattr(watched, name, wrapped(name))
    return watched  # type: ignore[no-any-return]
