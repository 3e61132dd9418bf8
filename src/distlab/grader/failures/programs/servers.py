"""The story of replicated servers that are programs, and that state no invariants.

Nothing says which variables matter, so it follows those that outlive a thread. It shows where each disputed value was
stored and lost, how the servers that replied came into their roles, and what changed while a thread was waiting.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from itertools import chain, islice, zip_longest

from distlab.faults import Stall
from distlab.grader.failures.programs.lines import Suspension, names_in
from distlab.grader.failures.programs.story import LONG_TABLE_CHANGE, ProgramStory
from distlab.grader.failures.state_changes import changes
from distlab.hosted.messages import FsyncReturn, FsyncStart, payload
from distlab.trace import Event, Kind
from distlab.trace.labels import cut

MOST_CHANGES = 4
MOST_RACES = 3
MOST_OF_A_KIND = 6
_WORD = re.compile(r"(?!None)'?[A-Za-z_]+\d?'?")
"""A role, a flag or a server's name."""
_TIME = re.compile(r"\d{4,}\.\d+|\d+\.\d{4,}")
_MACHINERY = re.compile(r"(?<!=)<\w*(?:Stream\w+|[sS]ocket|Task|Thread|Proxy|IOWrapper)>")
"""A pool of connections or threads changes all the time."""
_FIELD_OF_MACHINERY = re.compile(r"(?<==)<\w+>")
"""A peer's connection comes and goes, but its other fields matter."""


def _differ(old: str, new: str) -> bool:
    if old == new:
        return False
    return _FIELD_OF_MACHINERY.sub("None", old) != _FIELD_OF_MACHINERY.sub("None", new)


class ServerStory(ProgramStory):
    @cached_property
    def _disputed(self) -> list[str]:
        return [repr(value) for value in self._narrator.disputed()]

    @cached_property
    def _lasting(self) -> set[str]:
        """The variables that a server has before its first message. Later ones mostly hold a message."""
        names: set[str] = set()
        has_received: set[str] = set()
        for step, (_, after) in self._states.items():
            event = self._events[step]
            if event.kind == Kind.DELIVER and names:
                has_received.add(event.node)
            elif event.node not in has_received:
                names.update(after)
        names.update(name for name in self._names if "." in name)
        for before, after in self._states.values():
            names -= before.keys() - after.keys()
            names -= {name for name in after if _MACHINERY.search(after[name])}
        return {name for name in names if "#" not in name}

    def _is_judged(self, name: str) -> bool:
        return name in self._lasting

    def _changes(self, before: Mapping[str, str], after: Mapping[str, str]) -> dict[str, str]:
        """Return the changes of lasting variables: those with a disputed value first, and then the shortest."""
        known = (name for name in after if name in self._lasting and name in before)
        names = [name for name in known if _differ(before[name], after[name])]
        old, new = ({n: _TIME.sub("<time>", state[n]) for n in names} for state in (before, after))
        found = sorted(
            changes(old, new, self._disputed),
            key=lambda item: (not any(value in item[1] for value in self._disputed), len(item[1])),
        )
        return {name: cut(change, LONG_TABLE_CHANGE) for name, change in found}

    @cached_property
    def _changed(self) -> dict[int, dict[str, str]]:
        """The changes of each step. Recovery may take several steps, so a restart shows when it has ended."""
        found = {}
        known: dict[str, dict[str, str]] = {}
        recovering: dict[str, int] = {}
        sending = {
            sent.cause for sent in self._narrator.run.trace.of(Kind.SEND) if payload(sent.what)
        }
        for step, (before, after) in self._states.items():
            event = self._events[step]
            if event.kind == Kind.START:
                recovering[event.node] = step
            elif step in sending or (
                not isinstance(event.what, FsyncStart | FsyncReturn) and before != after
            ):
                recovering.pop(event.node, None)
            if event.node in recovering:
                found[recovering[event.node]] = self._changes(known.get(event.node, {}), after)
            else:
                found[step] = self._changes(before, after)
                known[event.node] = dict(after)
        return found

    def _judged_changes(self, step: int) -> list[str]:
        return list(self._changed.get(step, ()))

    def key_steps(
        self, struck: Sequence[Event], effects: Sequence[int], decisive: int
    ) -> list[int]:
        """A terminal shows only the first few, so the kinds of steps take turns."""
        if not self._narrator.promise:  # an exception
            usual = super().key_steps(struck, effects, decisive)
            return list(dict.fromkeys((*self._ends_of_stalls(), *self._races(), *usual)))
        restarts = [s.id for s in self._steps if s.kind == Kind.START and self._changed.get(s.id)]
        stores, replies = self._of_disputed_values()
        kinds = (replies, self._races(), restarts[::-1], self._changes_of_roles(), stores)
        turns = islice(zip_longest(*kinds), MOST_OF_A_KIND)
        chosen = filter(None, chain(self._ends_of_stalls(), *turns))
        return list(dict.fromkeys((*chosen, *(fault.id for fault in struck))))

    def _of_disputed_values(self) -> tuple[list[int], list[int]]:
        """Return the steps that first stored or lost one on a server, and those that first told it to the client."""
        stores: dict[object, int] = {}
        for step in self._steps:
            for change in self._changed.get(step.id, {}).values():
                for value in filter(change.__contains__, self._disputed):
                    stores.setdefault((value, step.node, change.startswith("adds")), step.id)
        servers = {step.node for step in self._steps}
        answers = [e for e in self._narrator.run.trace.of(Kind.SEND) if e.peer not in servers]
        returns = (event for event in self._narrator.evidence if event.kind == Kind.RETURN)
        cited = [self._events[self._events[event.cause].cause].cause for event in returns]
        replies = []
        for value in self._narrator.disputed():
            replies += [e.cause for e in answers if f'"{value}"'.encode() in payload(e.what)][:1]
        return list(stores.values()), list(dict.fromkeys((*cited[-1:], *sorted(replies), *cited)))

    def _changes_of_roles(self) -> list[int]:
        """Return the steps that replaced one word by another. The sooner a server changed its mind, the better."""
        since: dict[tuple[str, str], int] = {}
        lasted: dict[int, int] = {}
        for step in self._steps:
            for name in self._judged_changes(step.id):
                if all(_WORD.fullmatch(state.get(name, "")) for state in self._states[step.id]):
                    lasted[step.id] = step.time - since.get((step.node, name), 0)
                since[step.node, name] = step.time
        return sorted(lasted, key=lasted.__getitem__)

    def _ends_of_stalls(self) -> Iterator[int]:
        for fault in self._narrator.run.trace.of(Kind.FAULT):
            if isinstance(fault.what, Stall):
                end = fault.time + fault.what.duration
                yield fault.id
                yield from [s.id for s in self._steps if s.node == fault.node and s.time >= end][:1]

    def _races(self) -> list[int]:
        """Return the steps that changed a variable after an overtaken wait, the longest at each line."""
        longest: dict[int, tuple[int, int]] = {}
        for step in self._steps:
            if self._changed.get(step.id) and (wait := self._overtaken_wait(step.id)):
                found = step.time - self._events[wait.since].time, step.id
                longest[wait.line] = max(found, longest.get(wait.line, found))
        return [step for _, step in sorted(longest.values(), reverse=True)[:MOST_RACES]]

    def _overtaken_wait(self, step: int) -> Suspension | None:
        attributes = {name.rpartition(".")[2] for name in self._ever_changed}
        for wait in self._lines.resumed.get(step, ()):
            if not attributes.isdisjoint(names_in(wait.code)) and self._changed_during(wait, step):
                return wait
        return None

    @cached_property
    def _ever_changed(self) -> set[str]:
        return set().union(*self._changed.values())

    def _changed_during(self, wait: Suspension, step: int) -> list[str]:
        """A thread that returns from ``fsync`` has usually made those changes itself."""
        if wait.since not in self._states or isinstance(self._events[step].what, FsyncReturn):
            return []
        changed = self._changes(self._states[wait.since][1], self._states[step][0])
        used = names_in(wait.code)
        names = sorted(changed, key=lambda name: used.isdisjoint(name.split(".")[-1:]))
        return [f"{name} ({changed[name]})" for name in names[:MOST_CHANGES]]

    def changes(self, step: int, before: Mapping[str, str]) -> Iterator[str]:
        is_start = self._events[step].kind == Kind.START
        changed = list(self._changed.get(step, {}).items())
        for name, change in changed if is_start else changed[:MOST_CHANGES]:
            assignment = None if is_start else self._assignment(step, name)
            yield f"{name}: {change}" + (f" at {assignment.place.split()[0]}" if assignment else "")
        if wait := self._overtaken_wait(step):
            yield self._continuation(wait)
            yield f"changed during that wait: {', '.join(self._changed_during(wait, step))}"

    def columns(self, state: Mapping[str, str], is_stuck: bool) -> dict[str, str]:
        varying = {name: text for name, text in state.items() if name in self._ever_changed}
        if not is_stuck:  # the steps have shown the large ones
            varying = {name: text for name, text in varying.items() if text[-1] not in ")]}"}
        return super().columns(varying, is_stuck)
