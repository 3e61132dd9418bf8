"""Chooses the steps and the variables for a story about programs.

A node declares a few fields, all of which matter. A program has hundreds of variables, and most of them only hold
the latest message. So this story follows the *judged* ones, which the invariants read, and shows few others.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from distlab.faults import Delay
from distlab.grade.narrator import Narrator
from distlab.grader.failures.programs.lines import Assignment, ProgramLines, Suspension, names_in
from distlab.grader.failures.state_changes import abridged, changes
from distlab.grader.failures.story_dataflow import States
from distlab.hosted.narrator import ProgramNarrator, is_plumbing
from distlab.hosted.variables import place_of
from distlab.sim.packets import Segment
from distlab.trace import Event, Kind
from distlab.trace.labels import cut, milliseconds

MOST_JUDGED, MOST_OTHERS, MOST_STEPS = 4, 3, 8
LONG_CHANGE = 70
_NOISE = re.compile(r"\d\.\d{5}|<\w+>|0x[0-9a-f]{6}|\d{20}")
"""Clock readings, sockets, futures and random IDs."""
_CLOCK = re.compile(r"\b(?:1[01]\d\d|17356\d{5})\.\d+")
"""A reading of the simulated monotonic or wall clock."""
_CONTAINER = re.compile(r"[\[{]|(?:deque|set|\w*[dD]ict|Counter)\(")
_MACHINERY = re.compile(r"[\[{]<\w+>[,\]}]")
"""The start of a mere list of tasks, threads or sockets."""
LONG_TABLE_CHANGE = 160


def _is_table(name: str, text: str) -> bool:
    return "#" not in name and bool(_CONTAINER.match(text))


def _is_short(name: str, change: str) -> bool:
    """Unless the variable is a task's, what it loses and what it gains are measured separately."""
    parts = [change] if "#" in name else change.split(" -> ", 1)
    return max(map(len, parts)) <= LONG_CHANGE


class ProgramStory:
    def __init__(self, lines: ProgramLines, states: States, narrator: Narrator) -> None:
        self._lines = lines
        self._states = states
        self._names: set[str] = set()
        self._tables: set[str] = set()
        """The containers that a program starts with. Those that come later mostly hold a message."""
        for step, (_, after) in states.items():
            is_start = narrator.events[step].kind == Kind.START
            for name in after.keys() if is_start else after.keys() - self._names:
                if _is_table(name, after[name]) and (is_start or "." in name):
                    self._tables.add(name)
            self._names.update(after)
        for _, after in states.values():
            self._tables -= {name for name in self._tables if _MACHINERY.match(after.get(name, ""))}
        self._narrator = narrator
        self._events = narrator.events
        if isinstance(narrator, ProgramNarrator):
            narrator.sending_line = lines.senders.place_of

    @property
    def _steps(self) -> list[Event]:
        """Return the steps that the story covers, other than first starts and idle handshakes."""
        steps = []
        for number, (before, after) in self._states.items():
            event = self._events[number]
            is_first_start = event.kind == Kind.START and not event.incarnation
            is_idle = is_plumbing(event) and before == after
            if number <= self._narrator.end and not is_first_start and not is_idle:
                steps.append(event)
        return steps

    def key_steps(
        self, struck: Sequence[Event], effects: Sequence[int], decisive: int
    ) -> list[int]:
        """Return the steps that explain the failure, the best first, given the faults and the steps that show them."""
        changers = self.judged_steps() or self._table_steps(decisive)
        return [*(fault.id for fault in struck), *self._race(), *effects, *changers]

    def judged_steps(self) -> list[int]:
        """Return the steps that changed judged variables. The last change of each variable comes first."""
        ages: dict[int, int] = {}
        later = Counter[tuple[str, str]]()
        for step in reversed(self._steps):
            for name in self._judged_changes(step.id):
                age = later[step.node, name]
                later[step.node, name] += 1
                ages[step.id] = min(age, ages.get(step.id, age))
        return sorted(ages, key=lambda step: (ages[step], -step))[:MOST_STEPS]

    def _table_steps(self, decisive: int) -> list[int]:
        """Return the last steps that changed a table of the program whose step went wrong."""
        found: list[int] = []
        for step in reversed(self._between(0, self._events[decisive]) if decisive else ()):
            before, after = map(self._timeless, self._states[step.id])
            if any(before.get(name) != after.get(name) for name in self._tables):
                found.append(step.id)
            if len(found) == MOST_OTHERS:
                break
        return found

    def _race(self) -> list[int]:
        """Return the steps of a wait that was overtaken: its end, its beginning, the change, and the replies."""
        for end in self.judged_steps():
            if wait := self._overtaken_wait(end):
                during = self._between(wait.since, self._events[end])
                writers = [step.id for step in during if self._judged_changes(step.id)]
                replies = [step.id for step in during if self._is_reply(step, wait.since)]
                return [end, wait.since, *writers[-1:], *replies[-2:]]
        return [self._lines.before_error.since] if self._lines.before_error else []

    def after_fault(self, fault: Event, result: Event) -> list[int]:
        """Return the step in which a fault first shows, and those that overtook a delayed message."""
        if not isinstance(fault.what, Delay):
            return [result.id]
        result = self._after_handshake(result)
        during = self._between(fault.id, result)
        writers = [step.id for step in during if self._judged_changes(step.id)]
        faster = [step.id for step in during if step.peer == result.peer]
        return [result.id, *writers[:1], *faster[:1]]

    def _after_handshake(self, arrival: Event) -> Event:
        """A late handshake matters because of the first data in its connection."""
        if is_plumbing(arrival) and isinstance(arrival.what, Segment):
            ends = (arrival.what.end, arrival.what.end ^ 1)
            for step in self._steps:
                if (
                    step.id > arrival.id
                    and isinstance(step.what, Segment)
                    and step.what.end in ends
                ):
                    return step
        return arrival

    def _between(self, first: int, last: Event) -> list[Event]:
        return [e for e in self._steps if e.node == last.node and first < e.id < last.id]

    def _is_reply(self, step: Event, request: int) -> bool:
        causes = self._narrator.run.trace.story(step.id)
        return step.kind == Kind.DELIVER and any(cause.id == request for cause in causes)

    def changes(self, step: int, before: Mapping[str, str]) -> Iterator[str]:
        after = self._states[step][1]
        if wait := self._overtaken_wait(step):
            yield self._continuation(wait)
            yield f"changed during that wait: {', '.join(self._changed_during(wait, step))}"
        elif self._lines.before_error and self._events[step] in self._narrator.evidence:
            yield self._continuation(self._lines.before_error)
        has_many_new = len(after.keys() - before.keys()) > MOST_OTHERS
        judged, others = [], []
        for name, change in changes(self._timeless(before), self._timeless(after), ()):
            if self._is_judged(name):
                assignment = self._assignment(step, name)
                place = f" at {assignment.place}" if assignment else ""
                judged.append(f"{name}: {change}{place}")
            elif name in before and name in self._tables:
                others.append((-1, len(change), f"{name}: {cut(change, LONG_TABLE_CHANGE)}"))
            elif _is_short(name, change) and not _NOISE.search(change):
                # A task's locals, and variables that are new, mostly repeat the message.
                is_local, is_new = "#" in name, name not in before
                if not (is_new and (is_local or has_many_new)):
                    others.append((is_local + is_new, len(change), f"{name}: {change}"))
        yield from judged[:MOST_JUDGED]
        if judged:
            others = [other for other in others if other[0] <= 0]
        most = 1 if judged else MOST_OTHERS
        yield from (text for *_, text in sorted(others)[:most])

    def _timeless(self, state: Mapping[str, str]) -> dict[str, str]:
        """Hide the clock readings, or a table of deadlines would change with every heartbeat."""
        return {
            name: text if self._is_judged(name) else _CLOCK.sub("<time>", text)
            for name, text in state.items()
        }

    def _continuation(self, wait: Suspension) -> str:
        since = milliseconds(self._events[wait.since].time)
        return f"continues at {place_of([(wait.code, wait.line)])}, where it has waited since {since} ms"

    def columns(self, state: Mapping[str, str], is_stuck: bool) -> dict[str, str]:
        """Return the variables for a program's row in the state table."""
        shown = {name: text for name, text in state.items() if self._is_judged(name)}
        if is_stuck:
            lasting = {n: t for n, t in state.items() if "#" not in n and not _NOISE.search(t)}
            lasting |= {n: t for n, t in self._timeless(state).items() if n in self._tables}
            shown |= self._lines.operands or lasting
        return {name: abridged(text, ()) for name, text in shown.items()}

    def _is_judged(self, name: str) -> bool:
        *owners, last = name.split(".")
        judged = self._lines.judged
        if last in self._lines.roots and self._is_what_is_read(name):
            return True
        # An invariant that reads `raft.term` says nothing about `reply.term`, or about a task's `term`.
        return last in judged and bool(owners) and owners[-1] in judged

    def _is_what_is_read(self, name: str) -> bool:
        """``node.term`` finds a task's or a module's ``term`` only if the main code has none."""
        owner, _, last = name.rpartition(".")
        return not owner or ("." not in owner and last not in self._names)

    def _judged_changes(self, step: int) -> list[str]:
        before, after = self._states[step]
        return [name for name in after if before.get(name) != after[name] and self._is_judged(name)]

    def _assignment(self, step: int, name: str) -> Assignment | None:
        return self._lines.assignments[step].get(name.rpartition(".")[2])

    def _overtaken_wait(self, step: int) -> Suspension | None:
        """Return a wait after which a task wrote a judged variable, if what it relies on had changed meanwhile."""
        names = self._judged_changes(step)
        for name in names:
            assignment = self._assignment(step, name)
            if assignment and assignment.after and self._changed_during(assignment.after, step):
                return assignment.after
        return None

    def _changed_during(self, wait: Suspension, step: int) -> list[str]:
        if wait.since not in self._states:
            return []
        used = names_in(wait.code)
        return [
            f"{name} ({change})"
            for name, change in changes(self._states[wait.since][1], self._states[step][0], ())
            if self._is_judged(name) and not used.isdisjoint(name.split("."))
        ]
