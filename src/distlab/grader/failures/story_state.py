"""Supplies the node state that a story shows: the changes of each step, and the final table."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping

from distlab.grade.lab import Part
from distlab.grade.narrator import Narrator
from distlab.grade.solution import Solution
from distlab.grader.failures.activity import Activities, Activity
from distlab.grader.failures.programs.lines import ProgramLines
from distlab.grader.failures.programs.servers import ServerStory
from distlab.grader.failures.programs.story import ProgramStory
from distlab.grader.failures.recording import Recording
from distlab.grader.failures.state_changes import (
    Probes,
    abridged,
    changes,
    take_probes,
)
from distlab.grader.failures.story_dataflow import Dataflow, states_from_messages
from distlab.grader.failures.story_events import HANDLED, step_of
from distlab.grader.failures.story_fields import students_fields
from distlab.hosted.members import programs_of
from distlab.hosted.narrator import WAITS_AT
from distlab.trace import Event, Kind
from distlab.trace.story import state_table

MOST_CHANGES = 4
"""The maximum number of changes to a node's fields that one step shows."""
SHORT_CHANGE = 60
"""If a step names every changed field, it describes one change that is longer than this, or two after a restart."""


class StoryState:
    """The student's fields and the narrator's views during one recorded run."""

    def __init__(
        self, part: Part, solution: Solution, recording: Recording, narrator: Narrator
    ) -> None:
        self._part, self._solution, self._narrator = part, solution, narrator
        self._run, self._events = narrator.run, narrator.events
        self._digest = recording.performance.digest
        self._disputed = [repr(value) for value in narrator.disputed()]
        self._probes = Probes()
        self._recorded = recording.states
        self._last_events = {step_of(event): event.id for event in self._events.values()}
        fields: dict[str, set[str]] = {
            node: students_fields(member.program, part, solution)
            for node, member in self._run.cluster.members.items()
        }
        self._programs = programs_of(self._run.cluster)
        for step, (_, after) in recording.states.items():
            event = self._events.get(int(step))
            if event and event.node in self._programs:  # a program declares no fields
                fields[event.node].update(
                    name.partition(".")[0] for name in after if name != WAITS_AT
                )
        self.activities: dict[int, Activity] = {}
        if not solution.is_sandboxed:
            seen = Activities(part, solution, self._run.scenario, {*map(int, recording.states)})
            self.activities = seen.of
            for node, names in fields.items():
                names |= seen.holders[node]
        is_known = narrator.is_detailed and bool(part.modules) and any(fields.values())
        self.trusted = {node for node in fields if is_known and not fields[node]}
        """The nodes that run only provided code, in a lab whose protocol the student designs."""
        self.states = {
            event.id: [_selected(each, fields[event.node]) for each in pair]
            for event in self._events.values()
            if (pair := recording.states.get(str(event.id))) and fields.get(event.node)
        }
        """For each step, the student's fields of its node before and after it."""
        self._often = Counter(
            (self._events[step].node, name)
            for step, (before, after) in self.states.items()
            for name in after
            if before.get(name) != after[name]
        )
        self.of_programs: ProgramStory | None = None
        if self._programs and not solution.is_sandboxed:
            states = {
                n: s for n, s in self.states.items() if self._events[n].node in self._programs
            }
            lines = ProgramLines(part, solution, self._run.scenario)
            story = ServerStory if part.accepts_script else ProgramStory
            self.of_programs = story(lines, states, narrator)

    def dataflow(self) -> Dataflow:
        if self._solution.is_sandboxed:
            states = states_from_messages(self._events.values())
            return Dataflow(self._run.trace, states, {}, self._disputed)
        reads = {step: activity.reads for step, activity in self.activities.items()}
        for step in self.states:
            if self._events[step].node in self._programs:  # its reads cannot be seen
                reads.pop(step, None)
        return Dataflow(self._run.trace, self.states, reads, self._disputed)

    def probe(self, steps: Collection[int]) -> None:
        """Collect what the narrator's view needs around these steps."""
        if type(self._narrator).view is not Narrator.view and not self._solution.is_sandboxed:
            scenario, end = self._run.scenario, self._narrator.end
            self._probes = take_probes(
                self._part, self._solution, scenario, steps, end, self._digest
            )

    def changes(self, node: str, step: int) -> Iterator[str]:
        """Yield a step's changes to the node's row in the state table, and then the changes to its other fields."""
        old, new = self._probes.around.get(step, (None, None))
        if node in self._programs:
            yield from self._program_changes(node, step)
            # The whole list is in the table. The oldest task that has moved is usually the one in charge.
            moved = [at for at in getattr(new, "waits", ()) if at not in getattr(old, "waits", ())]
            if getattr(new, "has_exited", False) and not getattr(old, "has_exited", False):
                yield "exits"
            elif moved:
                yield f"waits at {moved[0]}"
            return
        # Effects wait for syncs, so those of an earlier step may come after this step's beginning.
        earlier = (e for e in self._run.trace.of(*HANDLED) if e.node == node and e.id < step)
        start = max([step - 1, *(self._last_events.get(event.id, 0) for event in earlier)])
        end = max(start, self._last_of(step))
        shown = dict(changes(self._view(node, old, start), self._view(node, new, end)))
        yield from (f"{name}: {change}" for name, change in shown.items())
        said = Counter(change.replace("'", "") for change in shown.values())
        before, after = self.states.get(step, ({}, {}))
        is_start = self._events[step].kind == Kind.START
        if is_start:
            before = self._fields(node, step - 1) or after
        is_detailed = self._narrator.is_detailed
        own = []
        # What a restart recovers differently is worth showing even if it is deep inside a field.
        preferred = self._disputed if is_detailed or is_start else None
        for name, change in changes(before, after, preferred):
            if name in shown or said[change.replace("'", "")] > 0:  # a column stands for one field
                said[change.replace("'", "")] -= 1
            else:
                own.append((name, change))
        if not own and not shown and self._last_of(step) == step:
            # The change is the step's only result, so show at least a part of it.
            own = [*changes(before, after, self._disputed)][:1]
        own.sort(key=lambda item: self._dullness(node, item[0]))
        chosen = dict(own[: max(2, MOST_CHANGES - len(shown))])
        if is_detailed:
            long = [item for item in own if len(item[1]) > SHORT_CHANGE]
            long.sort(key=lambda item: self._weight(item[1]), reverse=True)
            chosen = dict(item for item in own if item not in long[1 + is_start :])
        yield from (f"self.{name}: {change}" for name, change in chosen.items())
        others = [n for n in after if before.get(n) != after[n] and n not in {*chosen, *shown}]
        if others and is_detailed:
            yield f"{'also ' * bool(chosen)}changed: {', '.join(others)}"

    def _program_changes(self, node: str, step: int) -> Iterator[str]:
        if self.of_programs and step in self.states:
            before, after = self.states[step]
            if self._events[step].kind == Kind.START:
                before = self._fields(node, step - 1) or after
            yield from self.of_programs.changes(step, before)

    def _dullness(self, node: str, name: str) -> tuple[bool, int]:
        """A field explains little if no cited step read it, as with a file's bookkeeping, or if it keeps changing."""
        cited = (self.activities.get(step_of(event)) for event in self._narrator.evidence)
        is_read = any(name.partition(".")[0] in each.reads for each in cited if each)
        return not is_read, self._often[node, name]

    def _weight(self, change: str) -> tuple[int, bool]:
        """Rank a change by its disputed values, and then by whether it overwrites something."""
        return sum(value in change for value in self._disputed), " -> " in change

    def is_idle(self, event: Event) -> bool:
        """Return whether this is a delivery that is known to have no effect and to change no field."""
        states = self._recorded.get(str(event.id))
        has_effects = self._last_of(event.id) != event.id
        return (
            event.kind == Kind.DELIVER
            and states is not None
            and states[0] == states[1]
            and not has_effects
        )

    def is_filler(self, delivery: Event) -> bool:
        """Return whether this is a message from provided code, such as a client, without any disputed value."""
        is_provided = not self._fields(delivery.peer, delivery.id) and bool(self.states)
        return is_provided and bool(self._disputed) and not self._weight(repr(delivery.what))[0]

    def table(self) -> tuple[tuple[str, ...], ...]:
        """Return the state table for the end of the story."""
        narrator = self._narrator
        views: dict[str, dict[str, str]] = {
            node: dict(self._view(node, self._probes.last.get(node), self._last_of(narrator.end)))
            for node in self._run.cluster.addresses()
        }
        stuck = self._stuck_nodes() if narrator.is_detailed else []
        for node in stuck:
            if node not in self._programs:
                for name, text in self._fields(node, narrator.end).items():
                    views[node][f"self.{name}"] = abridged(text, self._disputed)
        if self.of_programs:
            for node in self._programs:
                state = self._fields(node, narrator.end)
                views[node] = self.of_programs.columns(state, node in stuck) | views[node]
        is_down = {
            event.node: event.kind != Kind.START
            for event in self._run.trace.of(Kind.START, Kind.CRASH, Kind.STOP)
            if event.id <= narrator.end
        }
        table = state_table(views, {node for node in is_down if is_down[node]})
        return _without_repeats(table) if narrator.is_detailed else table

    def _stuck_nodes(self) -> list[str]:
        """Return the node that raised an exception or, if progress stopped, the nodes whose last state is recorded."""
        narrator = self._narrator
        if not narrator.promise:
            return [event.node for event in narrator.evidence[-1:] if event.id in self.states]
        last = {event.node: event.id for event in self._run.trace.of(Kind.DELIVER, Kind.TIMER)}
        return [node for node in last if last[node] in self.states and narrator.verdict.is_absence]

    def _fields(self, node: str, until: int) -> dict[str, str]:
        """Return the node's fields after its last step up to the event ``until``, or {} if there was none."""
        steps = (n for n in reversed(self.states) if n <= until and self._events[n].node == node)
        return next((self.states[step][1] for step in steps), {})

    def _last_of(self, number: int) -> int:
        """Return the ID of the last event in the step that contains event ``number``."""
        return (
            self._last_events[step_of(self._events[number])] if number in self._events else number
        )

    def _view(self, node: str, probe: object, at: int) -> Mapping[str, str]:
        self._narrator.at = at
        return self._narrator.view(node, probe)


def _without_repeats(table: tuple[tuple[str, ...], ...]) -> tuple[tuple[str, ...], ...]:
    """Give nodes with equal states one row. Long values that all nodes share move to a last row."""
    nodes: dict[tuple[str, ...], list[str]] = {}
    for line in table[1:]:
        nodes.setdefault(line[1:], []).append(line[0])
    shared = [
        cells[0] if len(cells) > len({*cells}) == 1 and len(cells[0]) > SHORT_CHANGE / 2 else ""
        for cells in zip(*nodes, strict=True)
    ]
    lines = [
        (
            ", ".join(names),
            *("" if same else cell for cell, same in zip(cells, shared, strict=True)),
        )
        for cells, names in nodes.items()
    ]
    if any(shared):
        lines.append(("all of them", *shared))
    return (*table[:1], *lines)


def _selected(state: Mapping[str, str], names: Collection[str]) -> dict[str, str]:
    """Return these fields, and the attributes of their objects."""
    return {name: text for name, text in state.items() if name.partition(".")[0] in names}
