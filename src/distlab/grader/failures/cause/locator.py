"""Finds the function that caused a failure, by experiment.

The failing test is repeated with the reference's version of each module, and of each function that it executes
(:mod:`.experiments`). For the best cure, :mod:`.deciding_call` finds the call that matters.

Coverage and the lab's narrator only decide the order of the experiments. Without the reference or ``fork``, and in the
sandbox, there are no experiments, and only facts about the run are reported (:mod:`.leads`).
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cached_property
from pathlib import Path

from msgspec.structs import replace

from distlab.grade.lab import Part, Promise, UnitTest
from distlab.grade.loading.withholding import withholding
from distlab.grade.runs.perform import frame_at, judge
from distlab.grade.solution import Solution
from distlab.grader.failures.cause.coverage import Function, definitions, with_helpers
from distlab.grader.failures.cause.experiments import Experiments
from distlab.grader.failures.cause.leads import FailedRun
from distlab.grader.failures.cause.measurements import (
    CRASH,
    Measured,
    Measurements,
    Test,
)
from distlab.grader.failures.cause.ranking import weights
from distlab.grader.failures.cause.substitution import Reference
from distlab.grader.failures.cause.syntax import Syntax, syntax_of
from distlab.grader.failures.failure_location import decisive_event
from distlab.grader.failures.own_errors import attempting
from distlab.grader.failures.recording import Recording
from distlab.grader.failures.story import narrator_of
from distlab.grader.reports.result import Basis, Break, Cause, Frame
from distlab.grader.sandbox.copies import HAS_COPIES

MOST_PLACES = 3
IN_STEP = 10
"""The weight factor for the functions of the failed step, for those that the narrator suspects, and for helpers."""


class Locator:
    """Locates the causes of the failures of one part."""

    def __init__(
        self,
        part: Part,
        solution: Solution,
        progress: Callable[[], None] = lambda: None,
        *,
        uses_reference: bool = True,
    ) -> None:
        self._part, self._solution, self._progress = part, solution, progress
        held = withholding(solution.lab)
        # A replacement cannot use the fakes, so the reference must have every part that runs.
        is_complete = not (held.of_reference(part) or held.fakes(part, is_own=False))
        self._uses_reference = uses_reference and is_complete
        self._tests = Measurements(part, solution, progress)

    @cached_property
    def _reference(self) -> Reference:
        return Reference(self._solution, self._tests.modules, self._uses_reference)

    @cached_property
    def _experiments(self) -> Experiments:
        return Experiments(self._part, self._solution, self._tests, self._reference, self._progress)

    def located(
        self, broken: Break, promise: Promise, test: Test, recording: Recording | None = None
    ) -> Break:
        """Return the failure with its cause, if one is found. ``recording`` is the scenario's run.

        A decisive function that an experiment has cleared is removed, unless the report names another function instead.
        """
        if self._solution.name != "own" or self._part.has_free_design:
            return broken
        with attempting("look for the cause", self._solution):
            cause, cleared = None, set[Function]()
            if not self._solution.is_sandboxed and HAS_COPIES and self._reference.files:
                cause, cleared = self._by_experiment(promise, test, broken.decisive, recording)
            if cause is not None and cause.basis is not Basis.FILE:
                return replace(broken, cause=cause)
            if recording is not None:
                broken = self._from_run(broken, promise, recording, cleared)
            named = broken.decisive[-1:] if isinstance(test, UnitTest) else broken.decisive[:1]
            if _among(named, cleared):
                broken = replace(broken, decisive=())
            return replace(broken, cause=_with_fact(cause, broken.cause)) if cause else broken
        return broken

    def _by_experiment(
        self, promise: Promise, test: Test, observed: Sequence[Frame], recording: Recording | None
    ) -> tuple[Cause | None, set[Function]]:
        """Return the cause, and the functions that are cleared."""
        failure = self._tests.measure(test)
        if not failure.sample.broken or failure.sample.broken == CRASH:
            return None, set()
        self._tests.measure_others(promise, test)
        sources = self._tests.coverage.sources
        # A function that is the same as ours needs no experiment.
        cleared = {f for f in sources if sources[f] == self._reference.source(f)}
        ranked = [
            f for f in self._ranked(promise, failure, observed, recording) if f not in cleared
        ]
        files, cures = self._experiments.try_replacements(failure, ranked)
        cleared |= {
            f for f in ranked if f not in cures and self._experiments.is_cleared(f, failure)
        }
        remaining = [f for f in ranked if f not in cleared]
        if cures:
            return self._of_cures(cures, remaining, failure), cleared
        if len(files) == 1 and (in_file := [f for f in ranked if f.module in files]):
            return _of_file(in_file[0].file, [f for f in in_file if f in remaining]), cleared
        return None, cleared

    def _ranked(
        self,
        promise: Promise,
        failure: Measured,
        observed: Sequence[Frame],
        recording: Recording | None,
    ) -> list[Function]:
        """Return the functions that the failing test executes, in the order in which to try them."""
        samples = [each.sample for each in self._tests.measured]
        weight = weights(failure.sample, samples, _among(observed, self._tests.coverage.sources))
        suspects = self._suspects(promise, recording) if recording else []
        for function in {*self._of_step(failure.test), *suspects} & weight.keys():
            weight[function] *= IN_STEP
        ranked = sorted(weight, key=lambda function: (-weight[function], function))
        return [function for function in ranked if not self._is_for_printing(function)]

    def _of_cures(
        self, cures: Sequence[Function], remaining: Sequence[Function], failure: Measured
    ) -> Cause:
        first, *others = cures
        found = self._experiments.deciding_call(first, failure)
        notes = {first: ""}
        # Our function may have cured the test just by not calling the student's faulty helper.
        for helper in remaining:
            has_run = found is None or found.involves(helper.short_name)
            if helper not in cures and has_run and self._is_bypassed(helper, first):
                notes[helper] = f"It runs as part of {first.short_name}, so it was replaced too."
        notes |= dict.fromkeys(others, "Replacing only this function works too.")
        chosen = list(notes)[:MOST_PLACES]
        cause = Cause(
            tuple(map(_definition, chosen)),
            Basis.FUNCTION if len(chosen) == 1 else Basis.FUNCTIONS,
            notes=tuple(notes[f] for f in chosen),
            is_tested=True,
        )
        if found is None:
            return cause
        cause = replace(cause, call=found.account, contrast=found.contrast)
        if isinstance(failure.test, UnitTest):
            return cause
        return replace(cause, event=found.call.event, moment=found.call.moment)

    def _of_step(self, test: Test) -> set[Function]:
        steps = self._tests.steps_until(test)
        if not steps:
            return set()
        package = self._solution.lab.package
        names = {f"{package}.{name}" for name in steps[-1].writes}
        written = [f for f in self._tests.coverage.sources if f"{f.module}.{f.name}" in names]
        return set(self._tests.with_helpers(written))

    def _is_for_printing(self, function: Function) -> bool:
        """Return whether this is a helper that only prints. A required function that does so lacks its work."""
        is_required = function.short_name.startswith("on_") or self._reference.source(function)
        return self._tests.coverage.sources[function].only_prints and not is_required

    def _from_run(
        self, broken: Break, promise: Promise, recording: Recording, cleared: set[Function]
    ) -> Break:
        """Add the handler of the decisive step if it is not known yet, and a fact about the run if there is one."""
        performance = recording.performance
        run = FailedRun(performance, self._sources(), is_sandboxed=self._solution.is_sandboxed)
        verdict = judge(promise, performance)
        frames = broken.decisive
        if len(frames) > 1:
            # A method may only pass the event on to a function of the same name, as Raft's do.
            broken = replace(broken, decisive=frames[frames[0].function == frames[1].function :])
        elif verdict.events and not verdict.is_absence:
            solution = self._solution if frames else None
            event = decisive_event(performance, verdict, solution)[0] or verdict.events[-1]
            handlers = tuple(map(_definition, run.handler_of(event)))
            if not frames or (handlers and handlers[0].file != frames[0].file):
                broken = replace(broken, decisive=handlers)
        for function, note in run.leads().items():
            if function not in cleared:
                fact = Cause((_definition(function),), Basis.RUN, notes=(note,), is_tested=True)
                return replace(broken, cause=fact)
        return broken

    def _sources(self) -> Mapping[Function, Syntax]:
        """Return the student's functions. The files of a sandboxed program are parsed, but not imported."""
        if not self._solution.is_sandboxed:
            return self._tests.coverage.sources
        files = (self._solution.folders[0] / f"{module}.py" for module in self._part.modules)
        package = self._solution.lab.package
        return {
            Function(f"{package}.{file.stem}", name, str(file), node.lineno): syntax_of(node)
            for file in files
            if file.is_file() and not file.is_symlink()
            for name, node in definitions(ast.parse(file.read_bytes()))
        }

    def _suspects(self, promise: Promise, recording: Recording) -> list[Function]:
        """Return the methods that the lab's narrator suspects, and their helpers."""
        run = recording.performance.run
        assert run is not None
        narrator = narrator_of(self._solution.lab, self._part, run.scenario)
        verdict = judge(promise, recording.performance)
        names: set[str] = set()
        with attempting("describe the run in this lab's terms", self._solution):
            names = set(narrator(run, promise.code, verdict).suspected_methods())
        sources = self._tests.coverage.sources
        return self._tests.with_helpers([f for f in sources if names & {f.short_name, f.name}])

    def _is_bypassed(self, helper: Function, cure: Function) -> bool:
        """Return whether the reference lacks the helper, and the student's version of ``cure`` uses it."""
        sources = self._tests.coverage.sources
        own = {f: text for f, text in sources.items() if self._reference.source(f) is None}
        return helper in with_helpers([cure], own | {cure: sources[cure]})


def _definition(function: Function) -> Frame:
    return frame_at(function.file, function.line, function.short_name)


def _among(frames: Sequence[Frame], functions: Iterable[Function]) -> list[Function]:
    """Return the functions that have one of these frames."""
    names = {(Path(frame.file).name, frame.function) for frame in frames}
    return [f for f in functions if (Path(f.file).name, f.short_name) in names]


def _of_file(file: str, remaining: Sequence[Function]) -> Cause:
    """Name a file, and the functions that ran and are not cleared. If there are many, a choice would be a guess."""
    named = remaining if len(remaining) < MOST_PLACES else ()
    note = "It ran, and no experiment could clear it."
    places = (frame_at(file, 1, ""), *map(_definition, named))
    return Cause(places, Basis.FILE, notes=("", *[note] * len(named)), is_tested=True)


def _with_fact(of_file: Cause, fact: Cause | None) -> Cause:
    """Put a fact about the run before the file's other functions, if it concerns that file."""
    (file, _), *others = of_file.noted()
    if fact is None or fact.places[0].file != file.file:
        return of_file
    notes = dict(fact.noted())
    notes |= {place: note for place, note in others if place not in notes}
    return replace(of_file, places=(file, *notes), notes=("", *notes.values()))
