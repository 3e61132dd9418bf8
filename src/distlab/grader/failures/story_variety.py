"""Chooses steps that show the student's code doing something that the story does not show yet.

Dependencies miss a step whose mistake is to do nothing, or to change a field that later steps overwrite. But a
minimized run is mostly repetition, so a few steps can show every way in which the code reacted. The weights were fitted
to the tuning half of ``benchmarks.graders.stories``.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Hashable, Iterator, Mapping, Sequence
from enum import Enum
from math import fsum, inf, sqrt
from typing import NamedTuple

from msgspec import Struct, structs

from distlab.grader.failures.activity import Activity, codes_in, traits_of
from distlab.grader.failures.story_dataflow import States
from distlab.grader.failures.story_events import EFFECTS, HANDLED, step_of
from distlab.grader.failures.story_faults import faults
from distlab.grader.failures.story_progress import OFTEN
from distlab.trace import Event, Kind, Trace
from distlab.trace.contents import strings_in

AFTER_FAULT = 2.0
"""The merit of following the first fault, which a minimized run needs. Most other merits count 1."""
UNUSUAL = 1.5
"""The merit of a reaction that occurs once, although its event is common."""
FIRST = 0.5
NEW_TRAITS, RARE_TRAITS = 1.0, 1.5
"""The merit of having traits that no shown step has, and what it adds if one of them occurs only once in the run."""
TURNING_POINT = 2.5
"""The merit of the step at which a much repeated reaction gains a trait, as when a buffer becomes full."""
NEWS = 4.0
"""The merit of the step in which a node first receives a status code that no message had before the first fault."""
LASTING = 0.3
"""A reaction is part of a loop if it recurs during at least this share of the time."""


class Reaction(NamedTuple):
    """A step without its numbers and names. Each field refines the previous ones."""

    event: str
    outcome: frozenset[Hashable]
    """The effects, and the fields that changed."""
    path: frozenset[Hashable]
    """The student's functions that ran, and the outline of the message."""

    def levels(self) -> set[Hashable]:
        return {self[:1], self[:2], self}


class Variety:
    """The reactions of the student's code in one run. If ``activities`` names no function, all code counts."""

    def __init__(
        self,
        trace: Trace,
        changed: Mapping[int, Sequence[str]],
        activities: Mapping[int, Activity],
        states: States,
    ) -> None:
        self._events = trace.by_id()
        self._first_fault = next((fault.id for fault in faults(trace.events)), inf)
        self.effects = defaultdict[int, list[Event]](list)
        for effect in trace.of(*EFFECTS - {Kind.LOG}):
            self.effects[step_of(effect)].append(effect)
        self._reactions: dict[int, Reaction] = {}
        self._traits: dict[int, frozenset[Hashable]] = {}
        self._alike = defaultdict[tuple[str, Reaction], list[Event]](list)
        is_known = any(activity.functions for activity in activities.values())
        for step in trace.of(*HANDLED - {Kind.START}):
            activity = activities.get(step.id) or Activity()
            if is_known and not activity.functions and step.kind != Kind.JOB_END:
                continue
            outcome = {trait for effect in self.effects[step.id] for trait in _outline(effect)}
            outcome.update(changed.get(step.id, ()), activity.reads.keys() & {"set_timer"})
            path = frozenset((*activity.functions, *_outline(step)))
            reaction = self._reactions[step.id] = Reaction(_name(step), frozenset(outcome), path)
            self._alike[step.node, reaction].append(step)
            subjects = map(_subject, (step, *self.effects[step.id]))
            self._traits[step.id] = traits_of(subjects, activity, states.get(step.id, ()))

    def __contains__(self, step: int) -> bool:
        return step in self._reactions

    def alike(self, step: int, end: int) -> list[Event]:
        """Return the steps up to the event ``end`` in which this step's node reacted in the same way."""
        if step not in self._reactions:
            return []
        steps = self._alike[self._events[step].node, self._reactions[step]]
        return [event for event in steps if event.id <= end]

    def loops(self, end: int) -> list[int]:
        """Return the last step of each reaction that keeps recurring. Those that do the most come first."""
        last = {
            reaction: steps[-1].id
            for reaction, steps in self._groups(end)
            if self._is_loop(steps, end)
        }
        return [last[each] for each in sorted(last, key=lambda each: -len(each.outcome))]

    def _groups(self, end: int) -> Iterator[tuple[Reaction, list[Event]]]:
        """Yield each node's equal reactions up to the event ``end``."""
        for (_, reaction), steps in self._alike.items():
            if steps[0].id <= end:
                yield reaction, self.alike(steps[0].id, end)

    def _is_loop(self, steps: Sequence[Event], end: int) -> bool:
        if len(steps) < OFTEN:
            return False
        return steps[-1].time - steps[0].time >= LASTING * self._events[end].time

    def additions(
        self, shown: Collection[int], end: int, disputed: Collection[str], is_stuck: bool
    ) -> Iterator[int]:
        """Yield steps up to the event ``end`` that add something to those ``shown``, the best first."""
        senders = {
            step_of(self._events[event.cause])
            for event in map(self._events.__getitem__, shown)
            if event.kind == Kind.DELIVER and event.id not in self and event.cause in self._events
        }
        merits = dict(self._merits(end, senders, disputed, is_stuck))
        chosen = [step for step in shown if step in self]
        counts = Counter(each for step, its in self._traits.items() if step <= end for each in its)
        special = dict.fromkeys(self._turning_points(end), TURNING_POINT)
        special |= dict.fromkeys(self._news(), NEWS)
        while True:
            seen = {trait for step in chosen for trait in self._traits[step]}
            novelty = {step: _novelty(self._traits[step] - seen, counts) for step in merits}
            for step in special.keys() & novelty.keys() - {*chosen}:
                novelty[step] += special[step]
            known = {level for step in chosen for level in self._reactions[step].levels()}
            taken = set(map(self._occasion, chosen))
            # A reaction that was right before the fault may be wrong after it, but seldom the reverse.
            taken |= {(node, reaction, False) for node, reaction, _ in taken}
            scores = [
                (merit + novelty[step] + len(self._reactions[step].levels() - known), step)
                for step, merit in merits.items()
                if novelty[step] or self._occasion(step) not in taken
            ]
            if not scores:
                return
            _, best = max(scores)
            chosen.append(best)
            yield best

    def _turning_points(self, end: int) -> set[int]:
        """Return the steps that are the run's first with some trait, after many equal reactions without it."""
        onsets = {each: step for step, its in reversed(self._traits.items()) for each in its}
        late = {step.id for _, steps in self._groups(end) for step in steps[OFTEN:]}
        return late.intersection(onsets.values())

    def _news(self) -> Iterator[int]:
        """Yield the steps in which a node learns what a fault did, perhaps through several other nodes."""
        usual: set[Hashable] = set()
        received = defaultdict[str, set[Hashable]](set)
        for step in map(self._events.__getitem__, self._reactions):
            codes = codes_in(step.what) if step.kind == Kind.DELIVER else set()
            if step.id < self._first_fault:
                usual |= codes
            elif codes - usual - received[step.node]:
                received[step.node] |= codes
                yield step.id

    def _occasion(self, step: int) -> tuple[str, Reaction, bool]:
        return self._events[step].node, self._reactions[step], step > self._first_fault

    def _merits(
        self, end: int, senders: Collection[int], disputed: Collection[str], is_stuck: bool
    ) -> Iterator[tuple[int, float]]:
        """Rate the ``senders`` of shown messages, and some of each node's equal reactions.

        These are the first, the last, and the first with each trait.
        """
        reactions = {step: its for step, its in self._reactions.items() if step <= end}
        counts = Counter(level for its in reactions.values() for level in its.levels())
        normal = {its for step, its in reactions.items() if step < self._first_fault}
        for reaction, steps in self._groups(end):
            first = steps[0]
            is_loop = is_stuck and self._is_loop(steps, end)
            shared = UNUSUAL * (1 / counts[reaction] - 1 / counts[reaction[:1]])
            shared += (reaction not in normal) + is_loop
            firsts = {trait: each.id for each in reversed(steps) for trait in self._traits[each.id]}
            rated = {first.id, steps[-1].id, *firsts.values(), *senders}
            for step in (each for each in steps if each.id in rated):
                values = strings_in([event.what for event in (step, *self.effects[step.id])])
                merit = FIRST * (step is first and not is_loop) + (step.id in senders)
                merit += AFTER_FAULT * (step.id > self._first_fault)
                yield step.id, shared + merit + any(value in disputed for value in values)


def _novelty(traits: Collection[Hashable], counts: Mapping[Hashable, int]) -> float:
    """Return the merit of showing these traits. Rare ones count more, and each further one counts less."""
    rarity = fsum(1 / sqrt(counts.get(trait, 1)) for trait in traits)  # exact in any order
    return NEW_TRAITS + RARE_TRAITS * sqrt(rarity) if traits else 0


def _subject(event: Event) -> object:
    match event.kind:
        case Kind.CALL:
            return event.operation
        case Kind.RETURN | Kind.JOB_END:
            return event.outcome
    return event.what


def _name(event: Event) -> str:
    return f"{event.kind} {type(_subject(event)).__name__}"


def _outline(event: Event) -> Iterator[Hashable]:
    """Yield the event's class, and for each of its fields the constant that it holds, or whether it is empty."""
    name, value = _name(event), _subject(event)
    yield name
    if isinstance(value, Struct):
        for field, item in structs.asdict(value).items():
            if type(item) not in (int, float):
                is_constant = isinstance(item, Enum) or (isinstance(item, str) and item.isupper())
                yield name, field, item if is_constant else bool(item)
