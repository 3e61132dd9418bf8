"""The tests that pytest collects for a lab: ``labs/lab2_log/election.py::2D1::RF-S1`` is file, part and promise."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, ClassVar, cast

import pytest
from msgspec.structs import replace

from distlab.cli.pytest_plugin.debugger import Debugger
from distlab.cli.pytest_plugin.gradings import Gradings
from distlab.cli.pytest_plugin.output import Failure, as_text
from distlab.cli.results_screen import failure_screen
from distlab.cli.terminal.screen import View
from distlab.cli.views.lab_page import first_step
from distlab.cli.views.overview import FailsTogether
from distlab.course.assignments.loading import load_lab
from distlab.course.pages.states import BROKEN, is_done
from distlab.grade.lab import Lab, Part, Promise
from distlab.grade.loading.offered import NotSelected, offered_parts
from distlab.grade.problems import WHY_SKIPPED, why_not_graded
from distlab.grader.engine.advice import ADVICE
from distlab.grader.processes.runner import runs_together
from distlab.grader.pytest_tests.plugin import NOT_STARTED
from distlab.grader.reports.result import PartResult, PromiseResult, Report, State


class LabDirectory(pytest.Directory):
    """A lab's directory. Its parts come first, in the handout's order, and then the student's own tests."""

    @property
    def lab(self) -> Lab:
        return load_lab(self.path.name)

    @property
    def parts(self) -> Sequence[Part]:
        """Another lab's provided files may be all that a selection has in this directory."""
        try:
            return offered_parts(self.lab)
        except NotSelected:
            return []

    def collect(self) -> Iterator[pytest.Item | pytest.Collector]:
        found = list(pytest.Dir.collect(cast(pytest.Dir, self)))  # Dir may not be subclassed
        # A part whose files are all missing still has tests, which report that it is not started.
        found += [
            PartsFile.from_parent(self, path=self.path / f"{part.modules[0]}.py", parts=[part])
            for part in self.parts
            if _main_file(self.path, part) is None
        ]
        codes = [part.code for part in self.lab.parts]
        yield from sorted(
            found,
            key=lambda n: codes.index(n.parts[0].code) if isinstance(n, PartsFile) else len(codes),
        )


def _main_file(directory: Path, part: Part) -> Path | None:
    return next(filter(Path.is_file, (directory / f"{name}.py" for name in part.modules)), None)


def parts_in(directory: LabDirectory, file: Path, *, is_named: bool) -> list[Part]:
    """Return the parts to list under a file: those whose main file it is or, if the command line names it, all that
    use it.
    """
    return [
        part
        for part in directory.parts
        if file.stem in part.modules and (is_named or file == _main_file(directory.path, part))
    ]


class PartsFile(pytest.File):
    """A file that the student writes. Collecting it does not import it."""

    def __init__(self, *, parts: Sequence[Part], **arguments: Any) -> None:
        super().__init__(**arguments)
        self.parts = parts

    def collect(self) -> Iterator[pytest.Collector]:
        lab = load_lab(self.path.parent.name)
        for part in self.parts:
            yield PartTests.from_parent(self, name=f"{lab.number}{part.code}", lab=lab, part=part)


class PartTests(pytest.Collector):
    """The tests of one part."""

    def __init__(self, *, lab: Lab, part: Part, **arguments: Any) -> None:
        super().__init__(**arguments)
        self.lab, self.part = lab, part

    def collect(self) -> Iterator[pytest.Item]:
        for promise in self.part.promises:
            yield PromiseTest.from_parent(self, name=promise.code, promise=promise)
        if len(self.lab.parts) > 1 and runs_together(self.config.stash[Gradings.KEY].request):
            yield TogetherTest.from_parent(self, name="together")


class GraderTest(pytest.Item):
    """A test whose verdict comes from the grader."""

    is_promise: ClassVar[bool]

    def __init__(self, *, parent: PartTests, **arguments: Any) -> None:
        super().__init__(parent=parent, **arguments)
        self.lab, self.part = parent.lab, parent.part

    def reportinfo(self) -> tuple[Path, int, str]:
        return self.path, 0, f"{self.lab.number}{self.part.code} {self.name}"

    def _require_graded(self, result: PartResult) -> None:
        if result.fault:
            summary = "distlab itself failed, which is not your code's fault. Please report it."
            raise Failure(f"{summary}\n\n{result.fault}", summary)

    def _skip(self, reason: str) -> None:
        raise pytest.skip.Exception(reason, _use_item_location=True)

    def _fail(
        self, report: Report, result: PartResult, promise: PromiseResult, *before: View
    ) -> None:
        notes = [f"warning: {text}" for text in result.warnings]
        notes += [f"refused in the sandbox: {text}" for text in result.refused]
        if notes:
            self.add_report_section("call", "grader notes", "\n".join(notes))
        text = as_text(*before, failure_screen(report, report.labs[0], result, promise))
        reason = promise.broken.reason if promise.broken else "no run tested this promise"
        failure = Failure(text, f"{promise.state}: {reason}")
        debugger = self.config.stash[Debugger.KEY]
        stack = debugger.repeat_failure(self.lab, self.part, promise, report.prior)
        raise failure.with_traceback(stack)


class PromiseTest(GraderTest):
    """Passes if the promise earns its points."""

    is_promise = True

    def __init__(self, *, promise: Promise, **arguments: Any) -> None:
        super().__init__(**arguments)
        self.promise = promise

    def runtest(self) -> None:
        report, result = self.config.stash[Gradings.KEY].of_part(self.lab, self.part)
        self._require_graded(result)
        promise = next(p for p in result.promises if p.code == self.promise.code)
        self.user_properties += [("title", promise.title), ("state", promise.state.value)]
        if promise.state is State.SKIPPED:
            self._skip(WHY_SKIPPED)
        if promise.state is State.NOT_GRADED:
            self._skip(why_not_graded(promise.unseen))
        if promise.state not in (State.PASSED, State.NOT_STARTED):
            self._fail(report, result, promise)
        self.config.stash[Debugger.KEY].run_to_breakpoint(self.lab, self.part, self.promise)
        if promise.state is State.NOT_STARTED:
            self.stash[NOT_STARTED] = True
            where, what = first_step(promise, result)
            advice = what if what.startswith(ADVICE) else f"begin in {where or self.path.name}"
            self._skip(f"not started: {advice}")


class TogetherTest(GraderTest):
    """Passes if the part also works with the student's versions of the other parts."""

    is_promise = False

    def runtest(self) -> None:
        report, alone = self.config.stash[Gradings.KEY].together(self.lab, self.part)
        self._require_graded(alone)
        if not is_done(alone):
            self._skip("the part must first pass on its own")
        if alone.together is not None:
            for promise in alone.together.promises:
                if promise.state in BROKEN:
                    introduction = FailsTogether(report.labs[0], alone.together)
                    self._fail(replace(report, prior="own"), alone.together, promise, introduction)
        elif alone.substituted != ():
            self._skip("the parts that it uses must pass in the same pytest run")
