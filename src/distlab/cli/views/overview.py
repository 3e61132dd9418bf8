"""Overview of all labs, for ``make grade``: one line for each that is started, and what to do next."""

from __future__ import annotations

from rich.text import Text

from distlab.cli.terminal.screen import View, joined, plural, seconds, styled, wrapped
from distlab.course.pages.states import (
    broken,
    is_begun,
    is_done,
    is_graded_apart,
    named_parts,
    not_graded_in,
    short_name,
    status,
)
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import lab_of
from distlab.grader.reports.result import LabResult, PartResult, Report, failing_together

BAR = 10


class Overview:
    """View of all labs of a report."""

    def __init__(
        self, report: Report, took: float | None = None, suggestion: View | None = None
    ) -> None:
        self.suggestion = suggestion
        """What to do next if no part is in progress."""
        self.report = report
        self.took = report.seconds if took is None else took

    def render(self, width: int) -> list[Text]:
        report = self.report
        whose = "" if report.solution == "own" else f", solution: {report.solution}"
        lines = [
            joined(
                ("distlab", "head"),
                f"  {plural(len(report.labs), 'lab')}, seed {report.seed}{whose}",
            ),
            Text(),
        ]
        name = max((len(short_name(lab)) for lab in report.labs), default=0) + 2
        started = [lab for lab in report.labs if is_started(lab)]
        for lab in sorted(started, key=is_done):
            lines += self._lab(lab, name, width)
        if others := [lab.argument for lab in report.labs if not is_started(lab)]:
            text = f"not started: lab{'s' * (len(others) > 1)} {', '.join(others)}"
            lines += [styled(line, "dim") for line in wrapped(text, width, "  ")]
        points = f"  {report.earned}/{report.points} points in {seconds(self.took)}{not_graded_in(report)}."
        if self.suggestion is not None and not any(map(_is_in_progress, started)):
            return [*lines, Text(), styled(points, "head"), *self.suggestion.render(width)]
        lines += [Text(), joined((points, "head"), f"  {self._next()}")]
        to_do = self._open()
        if to_do is not None and is_graded_apart(report, to_do):
            lines += [styled(line, "dim") for line in wrapped(TOGETHER, width, "  ")]
        return lines

    def _lab(self, lab: LabResult, name: int, width: int) -> list[Text]:
        word, style = status(lab, is_graded_apart(self.report, lab))
        return progress_lines(lab, f"  {short_name(lab):<{name}}", word, style, width)

    def _next(self) -> str:
        lab = self._open()
        if lab is None:
            return (
                "All promises kept: no counterexample found."
                if self.report.labs
                else "There are no labs here."
            )
        return f"Next: {next_step(self.report, lab)}"

    def _open(self) -> LabResult | None:
        """Return the lab to work on next: the first that is broken, else unfinished, else not yet graded with all
        parts together.
        """
        labs = self.report.labs
        found = [lab for lab in labs if broken(lab) or failing_together(lab)]
        found += filter(_is_in_progress, labs)
        found += [lab for lab in labs if not is_done(lab)]
        found += [lab for lab in labs if is_graded_apart(self.report, lab)]
        return found[0] if found else None


def is_started(lab: LabResult) -> bool:
    return any(map(is_begun, lab.parts))


def _is_in_progress(lab: LabResult) -> bool:
    """Return whether some part is begun but not finished, or the parts fail together."""
    begun = filter(is_begun, lab.parts)
    return not all(map(is_done, begun)) or bool(failing_together(lab))


def progress_lines(lab: LabResult, left: str, word: str, style: str, width: int) -> list[Text]:
    """Return the label ``left``, followed by a bar of the earned points and by the status ``word``."""
    points = f"{lab.earned}/{lab.points}"
    text = wrapped(word, width - len(left) - BAR - 12)
    done = BAR * lab.earned // lab.points if lab.points else 0
    first = joined(
        left,
        ("█" * done, "good"),
        ("░" * (BAR - done), "dim"),
        f" {points:>8}   ",
        (text[0], style),
    )
    under = " " * (len(left) + BAR + 12)
    refused = [part for part in lab.parts if part.refused]
    more = f"the class sandbox would refuse calls in {named_parts(refused)}" if refused else ""
    return [
        first,
        *(styled(under + line, style) for line in text[1:]),
        *(styled(under + line, "bad") for line in wrapped(more, width - len(under)) if more),
    ]


TOGETHER = (
    "Your parts have not been graded together yet: each was graded with our versions of the others. "
    "Grade them together once you have written them all."
)


def next_step(report: Report, lab: LabResult, part: str = "") -> str:
    """Return the command to run next for an unfinished lab or part."""
    own = [name for name in part.split(",") if lab_of(name) in ("", lab.argument)]
    which = f" PART={','.join(own).lower()}" if part else ""
    together = " PRIOR=own" if is_graded_apart(report, lab) else ""
    return adapt_commands(f"make grade LAB={lab.argument}{which}{together}")


class NextStep:
    """View: the last line of a lab's page if nothing is broken."""

    def __init__(self, report: Report, lab: LabResult, part: str = "") -> None:
        self.report, self.lab, self.part = report, lab, part

    def render(self, width: int) -> list[Text]:
        if is_graded_apart(self.report, self.lab):
            lines = [joined("  next     ", (next_step(self.report, self.lab, self.part), "link"))]
            return [*lines, *(styled(line, "dim") for line in wrapped(TOGETHER, width, "  "))]
        if is_done(self.lab):
            return [styled("  done", "good")]
        return []


class Reused:
    """View: which results come from an earlier grading. Empty if none does."""

    def __init__(self, report: Report) -> None:
        self.report = report

    def render(self, width: int) -> list[Text]:
        parts = {lab.name_of(p): p for lab in self.report.labs for p in lab.parts}
        graded = [name for name, part in parts.items() if not part.reused]
        if len(graded) == len(parts):
            return []
        graded += [
            f"{name} together with your other parts"
            for name, part in parts.items()
            if part.reused and part.together is not None and not part.together.reused
        ]
        reused = sum(part.reused for part in parts.values())
        text = (
            f"Reused {reused} of {plural(len(parts), 'result')}, because the inputs are unchanged."
        )
        if graded:
            text += f" Graded now: {', '.join(graded)}."
        text += adapt_commands(" Add FRESH=1 to grade everything again.")
        return [*(styled(line, "dim") for line in wrapped(text, width)), Text()]


class FailsTogether:
    """View: the introduction to a failure that appears only when the student's parts run together."""

    def __init__(self, lab: LabResult, part: PartResult) -> None:
        self.lab, self.part = lab, part

    def render(self, width: int) -> list[Text]:
        text = (
            f"Part {self.lab.name_of(self.part)} passes with our versions of the other parts, but fails with yours."
            " The bug is probably in one of those other parts. The lab is not done until you fix it."
        )
        return [styled(line, "bad") for line in wrapped(text, width)]


class Substitutes:
    """View: the modules for which ``PRIOR=own`` used our code, because their parts are not written yet."""

    def __init__(self, lab: LabResult) -> None:
        self.lab = lab

    def render(self, width: int) -> list[Text]:
        modules = sorted({module for part in self.lab.parts for module in part.substituted or ()})
        if not modules:
            return []
        files = ", ".join(f"{module}.py" for module in modules)
        text = f"We used our versions of these files, because their parts are not complete: {files}"
        return [styled(line, "dim") for line in wrapped(text, width, "  ")]
