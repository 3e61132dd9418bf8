"""Finds the steps of a run in which a known bug's code changes the outcome. No report may use this.

A step's outcome is its effects, the timers that it sets or cancels, and its node's state. Fields that only the bug has
do not count. The first such step is where the run departs from the reference's. A later step is checked by repeating
the run with the reference's code during that one step.
"""

import importlib
from collections import defaultdict, deque
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager, nullcontext
from functools import wraps
from types import FunctionType
from typing import Any
from unittest.mock import patch

from msgspec import Struct, structs

from distlab.core import Node
from distlab.grade.lab import Lab, Mutant
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution, load_mutant
from distlab.grader.failures.recording import with_watched_handlers
from distlab.grader.failures.story_events import Steps
from distlab.grader.sandbox.copies import Copy
from distlab.trace import EVERYTHING, Kind

Outcomes = dict[int, list[object]]
_DEEPEST = 7


class FaultySteps:
    """Applies the bug to the loaded reference, so a process can make only one instance."""

    def __init__(self, lab: Lab, reference: Solution, bug: Mutant, scenario: Scenario) -> None:
        self._part, self._scenario, self._bug = lab.part(bug.part), scenario, bug
        module, _, name = bug.replaces.partition(":")
        self._original = getattr(importlib.import_module(f"{lab.package}.{module}"), name, None)
        self._is_repaired = False
        self._fields: set[str] = set()
        self.solution = reference
        with closing(Copy(lambda: lambda _: (self._run(), self._fields))) as copy:
            right, self._fields = copy.ask(None)
        self.solution = load_mutant(lab, structs.replace(bug, by=self._switchable()))
        self._outcomes = self._run()
        pairs = zip(self._outcomes.items(), right.values(), strict=False)
        self.first = next((step for (step, ours), theirs in pairs if ours != theirs), 0)
        """The step at which the run departs from the reference's, or 0."""

    def __contains__(self, step: int) -> bool:
        if step <= self.first or step not in self._outcomes:
            return step == self.first
        return self._run(repaired=step).get(step) != self._outcomes[step]

    def _switchable(self) -> Any:
        wrong, right = self._bug.by, self._original
        if not isinstance(right, FunctionType):
            return wrong

        @wraps(wrong)
        def either(*args: Any, **kwargs: Any) -> Any:
            return (right if self._is_repaired else wrong)(*args, **kwargs)

        return either

    @contextmanager
    def _repaired(self) -> Iterator[None]:
        wrong, right = self._bug.by, self._original
        with ExitStack() as undo:
            undo.enter_context(patch.object(self, "_is_repaired", True))
            if isinstance(wrong, type) and isinstance(right, type) and issubclass(wrong, right):
                for added in (cls for cls in wrong.__mro__ if cls not in right.__mro__):
                    for name, member in list(vars(added).items()):
                        if isinstance(member, FunctionType | property) and hasattr(right, name):
                            undo.callback(setattr, added, name, member)
                            delattr(added, name)
                        elif name.startswith("on_"):  # for a timer that only the bug sets
                            undo.enter_context(patch.object(added, name, lambda *_: None))
            yield

    def _run(self, repaired: int = 0) -> Outcomes:
        states: dict[int, int] = {}
        timers = defaultdict[int, dict[str, object]](dict)

        def noting(method: Callable[..., None]) -> Callable[..., None]:
            def noted(node: Any, timer: object, *args: int, **kwargs: int) -> None:
                timers[node._context.sim.cause][repr(timer)] = (*args, *kwargs.values())
                method(node, timer, *args, **kwargs)

            return noted

        def watch(node: Node, event: int, handle: Callable[[], None]) -> None:
            with self._repaired() if event == repaired else nullcontext():
                handle()
            if repaired in (0, event):
                states[event] = hash(repr(self._attributes(node, 0)))

        part = with_watched_handlers(self._part, watch)
        with patch.multiple(
            Node, set_timer=noting(Node.set_timer), cancel_timer=noting(Node.cancel_timer)
        ):
            run = perform(part, self.solution, self._scenario, record=EVERYTHING, limit=60).run
        events = run.trace.by_id() if run else {}
        steps = Steps(events)
        outcomes: Outcomes = {}
        for event in events.values():
            if event.kind not in (Kind.LOG, Kind.PROBE):
                step = steps.beginning(event).id
                what = "" if event.kind == Kind.START else repr(event.what)
                outcome = outcomes.setdefault(step, [states.get(step), timers[step]])
                outcome.append((event.node, event.kind, event.peer, what))
        return outcomes

    def _attributes(self, owner: object, depth: int) -> object:
        if self.solution.name == "reference":
            self._fields.update(vars(owner))
        names = sorted(vars(owner).keys() & self._fields - {"config"})
        return {name: self._contents(getattr(owner, name), depth + 1) for name in names}

    def _contents(self, value: Any, depth: int) -> object:
        """Return the value without the names of its classes, which a bug may replace."""
        if isinstance(value, int | float | str | bytes | bytearray | None):
            return value
        if depth > _DEEPEST or isinstance(value, Node) or callable(value):
            return None
        if isinstance(value, Struct):
            value = structs.astuple(value)
        elif isinstance(value, dict):
            return {repr(key): self._contents(item, depth + 1) for key, item in value.items()}
        elif isinstance(value, set | frozenset):
            return sorted(map(repr, value))
        if isinstance(value, list | tuple | deque):
            return [self._contents(item, depth + 1) for item in value]
        if type(value).__module__.startswith("distlab.") or not hasattr(value, "__dict__"):
            return None
        return self._attributes(value, depth)
