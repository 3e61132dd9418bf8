"""Runs a submission, or a changed copy of it, in the temporary project of :mod:`.child`."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator

import msgspec
from msgspec.structs import replace

from distlab.check import Verdict
from distlab.core.errors import HarnessBug
from distlab.course.quiz import observer
from distlab.course.quiz.changes import Change
from distlab.course.quiz.observer import Step
from distlab.course.quiz.sources import Source
from distlab.grade.lab import Lab, Part, Promise, Stage
from distlab.grade.limits.cpu_limit import RUN_LIMIT, Stuck, processor_time
from distlab.grade.runs.perform import Performance, judge, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution, layers_of, load_solution
from distlab.grader.sandbox.solution import load_sandboxed

_LOADING, _OBSERVING, _HANGING = 2_500, 8, 50_000
"""The cost of loading a program, of observing one step and of a handler that hangs, in events."""


class Crashed(Exception):
    """The program crashed, hung, or confused a judge."""


class Program:
    """One part of a submission, on the student's own modules."""

    solution: Solution

    def __init__(self, lab: Lab, part: Part, is_sandboxed: bool) -> None:
        self.lab, self.part = lab, part
        self.cost = 0
        """The work done so far, in events, so that budgets do not depend on the machine."""
        self._load = load_sandboxed if is_sandboxed else load_solution
        layers = layers_of(lab, part, "own", "own")
        self._files = {
            f"{lab.package}.{file.stem}": file
            for folder in (*layers.folders, layers.given)
            for file in sorted(folder.glob("*.py"))
            if file.stem not in layers.pins
        }
        self.sources: dict[str, Source] = {}
        for module, file in self._files.items():
            with contextlib.suppress(SyntaxError, ValueError, RecursionError):
                self.sources[module] = Source(file.read_bytes())
        others = {module for other in lab.parts for module in other.modules} - set(part.modules)
        self.modules = [
            module
            for module, file in self._files.items()
            if module in self.sources and file.parent != layers.given and file.stem not in others
        ]
        """The student's modules for this part, including additional ones."""

    @contextlib.contextmanager
    def loaded(self, change: Change | None = None, name: str = "own") -> Iterator[None]:
        """Load the program, with the change if there is one, or else our solution of this name."""
        with contextlib.ExitStack() as stack:
            if change:
                file = self._files[change.module]
                stack.callback(file.write_bytes, file.read_bytes())
                changed = change.applied_to(self.sources[change.module])
                file.write_bytes(re.sub(r"\A(.*\n)??\s*#.*coding[:=].*", r"\1", changed).encode())
            processor_time.forget()
            self.cost += _LOADING
            self.solution = self._load(self.lab, self.part, name, "own")
            stack.callback(self.solution.close)
            yield

    def run(self, scenario: Scenario, events: int = 0, is_observed: bool = False) -> Performance:
        """Run a scenario, for at most this many events. Raises :class:`Crashed`."""

        def cluster(solution: Solution, scenario: Scenario) -> Stage:
            assert self.part.cluster is not None
            stage = self.part.cluster(solution, scenario)
            if is_observed:
                solution.beside(observer.start)()
            return replace(stage, event_limit=events or stage.event_limit)

        limit = RUN_LIMIT * (1 + is_observed)
        done = perform(replace(self.part, cluster=cluster), self.solution, scenario, limit=limit)
        self.cost += done.events
        if problem := done.problem:
            self.cost += _HANGING * (problem.kind == Stuck.__name__)
            raise Crashed(f"{problem.state.value}: {problem.text}")
        return done

    def observe(self, scenario: Scenario) -> tuple[Performance, list[Step]]:
        """Run a scenario, and also return its first steps. Raises :class:`Crashed`."""
        try:
            done = self.run(scenario, is_observed=True)
        finally:
            steps = self._collect()
        if steps is None:
            raise Crashed("its steps cannot be recorded")
        self.cost += _OBSERVING * len(steps)
        return done, steps

    def _collect(self) -> list[Step] | None:
        # The program shares a process with the observer, so the call can fail in any way.
        with contextlib.suppress(Exception, SystemExit, Stuck), self.solution.limited():
            return msgspec.msgpack.decode(self.solution.beside(observer.collect)(), type=list[Step])
        return None

    def violation(self, done: Performance) -> tuple[Promise, Verdict] | None:
        """Return a promise that the run breaks, preferably a safety property. Raises :class:`Crashed`."""
        for promise in sorted(self.part.promises, key=lambda promise: promise.is_liveness):
            try:
                if promise.judge and (verdict := judge(promise, done)).is_broken:
                    return promise, verdict
            except HarnessBug as error:
                raise Crashed(str(error)) from None
        return None
