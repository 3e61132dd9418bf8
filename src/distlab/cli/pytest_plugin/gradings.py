"""The results of one pytest session. The engine of ``distlab grade`` grades each selected part once, on demand."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from distlab.cli.program import NotReady
from distlab.cli.progress import forget_mended, remember
from distlab.cli.state_folder import require_writable
from distlab.grade.lab import Lab, Part
from distlab.grade.loading.offered import offered_parts
from distlab.grade.project.layout import NoSuchThing, by_number
from distlab.grader.processes.runner import Request, grade, grade_together
from distlab.grader.reports.result import LabResult, PartResult, Report


class Gradings:
    """Grades the parts that the selected tests need, and keeps their results."""

    KEY: pytest.StashKey[Gradings] = pytest.StashKey()

    def __init__(self, request: Request) -> None:
        self.request = request
        self.batch = 0
        """The maximum number of parts to grade in one step, or 0 for all selected parts of a lab."""
        self._selected: dict[str, dict[str, bool]] = {}
        """For each lab and part, whether a promise is selected rather than only the ``together`` test."""
        self._reports: dict[str, Report] = {}
        """The results so far, by lab."""
        self._together_is_due: set[str] = set()
        """The labs whose parts were graded in several steps, and have not run together since."""

    def select(self, lab: Lab, part: Part, *, is_promise: bool) -> None:
        """Announce a test that will run, so that its part can be graded in parallel with others."""
        parts = self._selected.setdefault(lab.name, {})
        parts[part.code] = is_promise or parts.get(part.code, False)

    def of_part(self, lab: Lab, part: Part) -> tuple[Report, PartResult]:
        """Return the lab's report so far and the part's result, grading the part if necessary."""
        if part.code not in self._results(lab):
            waiting = self._ungraded(lab, [part.code, *self._selected.get(lab.name, ())])
            self._grade(lab, waiting[: self.batch or None])
        return self._reports[lab.name], self._results(lab)[part.code]

    def together(self, lab: Lab, part: Part) -> tuple[Report, PartResult]:
        """Like :meth:`of_part`, after the selected parts have run together.

        If the part's ``together`` test is selected without its promises, as with ``--lf``, all parts are graded.
        """
        selected = self._selected.get(lab.name, {})
        needed = list(selected) if selected.get(part.code) else [p.code for p in offered_parts(lab)]
        if waiting := self._ungraded(lab, needed):
            self._grade(lab, waiting)
        if lab.name in self._together_is_due:
            self._together_is_due.remove(lab.name)
            results = grade_together(lab, list(self._results(lab).values()), self.request)
            self._store(lab, self._reports[lab.name], results)
        return self.of_part(lab, part)

    def report(self) -> Report | None:
        """Return all results so far, or None if nothing was graded."""
        reports = [self._reports[name] for name in by_number(self._reports)]
        if not reports:
            return None
        labs = tuple(report.labs[0] for report in reports)
        return replace(reports[0], labs=labs, seconds=sum(report.seconds for report in reports))

    def _results(self, lab: Lab) -> dict[str, PartResult]:
        report = self._reports.get(lab.name)
        return {part.code: part for part in report.labs[0].parts} if report else {}

    def _ungraded(self, lab: Lab, codes: list[str]) -> list[str]:
        return [code for code in dict.fromkeys(codes) if code not in self._results(lab)]

    def _grade(self, lab: Lab, codes: list[str]) -> None:
        try:
            require_writable()
            report = grade(replace(self.request, labs=(lab.name,), parts=tuple(codes)))
        except NoSuchThing as error:  # from a child process, ``name`` is the whole sentence
            pytest.exit(error.name, pytest.ExitCode.USAGE_ERROR)
        except (NotReady, OSError) as error:
            pytest.exit(f"distlab cannot grade: {error}", pytest.ExitCode.INTERNAL_ERROR)
        if lab.name in self._reports:
            self._together_is_due.add(lab.name)
            report = replace(report, seconds=report.seconds + self._reports[lab.name].seconds)
        self._store(lab, report, list(report.labs[0].parts))

    def _store(self, lab: Lab, report: Report, new: list[PartResult]) -> None:
        results = self._results(lab) | {result.code: result for result in new}
        parts = tuple(results[part.code] for part in lab.parts if part.code in results)
        report = replace(report, labs=(LabResult(lab.number, lab.name, lab.title, parts),))
        self._reports[lab.name] = report
        if report.solution == "own":
            remember(report)
        forget_mended(report)
