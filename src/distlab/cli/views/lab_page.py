"""Page of one lab, for ``make grade LAB=2``: a line or two for each promise."""

from __future__ import annotations

from collections.abc import Sequence

from rich.text import Text

from distlab.cli.terminal.screen import joined, plural, seconds, styled, wrapped
from distlab.cli.views.step_list import StepList
from distlab.course.pages.states import (
    WORDS,
    broken,
    how_looked,
    short_name,
    steps_done,
    why_unknown,
    with_state,
)
from distlab.course.publish.first_task import first_task, is_begun, own_progress
from distlab.course.teaching.steps import stubs_of
from distlab.grade.project.commands import adapt_commands
from distlab.grade.solution import lab_names, load_definition
from distlab.grader.engine.advice import ADVICE
from distlab.grader.reports.result import (
    LabResult,
    PartResult,
    Problem,
    PromiseResult,
    State,
    failing_together,
)
from distlab.grader.reports.sources import found_by

STATE, POINTS, CODE, EVIDENCE = 9, 7, 9, 15
"""Widths of the columns next to the promise itself."""

_NAMED = 2
"""The maximum number of runs that are listed for one error."""
_NAMED_PASSES = 30


class LabPage:
    """View of a lab, with all its parts and promises."""

    def __init__(self, lab: LabResult) -> None:
        self.lab = lab

    def render(self, width: int) -> list[Text]:
        lab = self.lab
        title = f"{short_name(lab)} - {lab.title}"
        points = f"{lab.earned}/{lab.points} points"
        if failing_together(lab):
            points += ", not done"
        gap = max(2, width - len(title) - len(points))
        lines = [joined((title, "head"), " " * gap, points)]
        for part in lab.parts:
            lines += [Text(), *PartPage(lab, part).render(width)]
        return lines


class PartPage:
    """View of a part: its promises, or what to write first."""

    def __init__(self, lab: LabResult, part: PartResult) -> None:
        self.lab = lab
        self.part = part

    def render(self, width: int) -> list[Text]:
        part = self.part
        title = f"{self.lab.name_of(part)} {part.title}"
        numbers = f"{part.earned}/{part.points}"
        if part.current_step:
            numbers = f"{steps_done(part)}  {numbers}" if part.promises else steps_done(part)
        if part.reused:
            numbers += "  reused"
        elif part.seconds:
            numbers += f"  {seconds(part.seconds)}"
        gap = max(2, width - len(title) - len(numbers))
        lines = [joined((title, "head"), " " * gap, (numbers, "dim"))]
        if part.fault:
            text = f"the grader itself failed: {part.fault.splitlines()[0]}"
            text += ". This is not a result for your program. Please report it."
            left = " " * (2 + STATE)
            return [
                *lines,
                *(styled(x, "odd") for x in wrapped(text, width, left, f"  {'unknown':<{STATE}}")),
            ]
        steps = StepList(self.lab, part).render(width) if part.steps else []
        # The steps say more precisely what is needed of other parts.
        is_advised = not part.steps or (
            not part.current_step and with_state(part, State.NOT_STARTED)
        )
        warnings = [text for text in part.warnings if is_advised or not text.startswith(ADVICE)]
        if part.shows_only_steps:
            if codes := [promise.code for promise in broken(part)]:
                text = f"{', '.join(codes)}, which later steps may repair. To see why, add PROMISE={codes[0]}"
                steps += (
                    styled(x, "dim")
                    for x in wrapped(adapt_commands(text), width, " " * 11, "  broken   ")
                )
            return [*lines, *steps, *self._refused(width), *_warnings(warnings, width)]
        if part.is_not_started and part.promises:
            return [*lines, *steps, *self._not_started(width)]
        for promise in part.promises:
            lines += promise_lines(promise, width)
        if part.so_far and part.unstarted:
            lines += self._not_started(width)
        lines += self._together(width)
        if part.seen:
            lines += self._seen(width)
        lines += self._troubles(width)
        lines += self._refused(width)
        lines += _warnings(warnings, width)
        return [*lines, Text(), *steps] if steps else lines

    def _not_started(self, width: int) -> list[Text]:
        waiting = with_state(self.part, State.NOT_STARTED)
        start = first_step(waiting[0], self.part)
        where = start[0] or ", ".join(self.part.modules)
        verb = "Continue" if is_begun(self.part) else "Begin"
        text = f"{plural(len(waiting), 'promise')} to keep. {verb} in {where}"
        lines = wrapped(
            text + (f": {start[1]}" if start[1] else ""),
            width,
            " " * (2 + STATE),
            f"  {'to do':<{STATE}}",
        )
        if command := steps_command(self.lab, self.part):
            lines += wrapped(command, width, " " * (2 + STATE), f"  {'hint':<{STATE}}")
        if page := _handout(self.lab, self.part):
            lines += wrapped(f"docs/{page}", width, " " * (2 + STATE), f"  {'read':<{STATE}}")
        return [*self._so_far(width), *(styled(line, "dim") for line in lines)]

    def _so_far(self, width: int) -> list[Text]:
        so_far = own_progress(self.part)
        rows = [("FAIL", "bad", text) for text in so_far.failed[:_NAMED]]
        if so_far.passed:
            count = len(so_far.passed)
            more = f"; and {count - _NAMED_PASSES} more" if count > _NAMED_PASSES else ""
            names = "; ".join(so_far.passed[:_NAMED_PASSES])
            rows.insert(0, ("ok", "good", f"{plural(count, 'test')} so far: {names}{more}"))
        lines: list[Text] = []
        for word, style, text in rows:
            row = wrapped(text, width, " " * (2 + STATE), f"  {word:<{STATE}}")
            lines += (styled(line, style) for line in row)
        return lines

    def _together(self, width: int) -> list[Text]:
        """Return the lines that show the part's result when it runs with the student's other parts."""
        if self.part.together is None:
            return []
        if failed := broken(self.part.together):
            codes = ", ".join(promise.code for promise in failed)
            word, style, text = "FAIL", "bad", f"together with your other parts: {codes}"
        else:
            word, style, text = "ok", "good", "together with your other parts"
        lines = wrapped(text, width, " " * (2 + STATE), f"  {word:<{STATE}}")
        return [styled(line, style) for line in lines]

    def _seen(self, width: int) -> list[Text]:
        runs = max(1, self.part.runs)
        often = sorted(self.part.seen.items(), key=lambda item: (-item[1], item[0]))
        shown = ", ".join(f"{what} {percent(times, runs)}" for what, times in often[:8])
        text = f"seen in {plural(self.part.runs, 'run')}: {shown}"
        return [styled(line, "dim") for line in wrapped(text, width, "    ", "  ")]

    def _refused(self, width: int) -> list[Text]:
        """Return a warning about calls that work locally but fail in the sandbox of ``distlab class``."""
        if not self.part.refused:
            return []
        text = (
            f"{'; '.join(self.part.refused)}. Classes are graded in a sandbox, where this fails: see "
            f"make grade LAB={self.lab.argument} PART={self.part.code.lower()} SANDBOX=1"
        )
        text = adapt_commands(text)
        return [styled(line, "bad") for line in wrapped(text, width, "          ", "  refused ")]

    def _troubles(self, width: int) -> list[Text]:
        """Return lines that list the runs that ended with an error, grouped by error."""
        lines = []
        for how, runs in self.part.troubles.items():
            more = f" and {len(runs) - _NAMED} more" if len(runs) > _NAMED else ""
            text = (
                f"{len(runs)} of {plural(self.part.runs, 'run')} ended in {how}: "
                f"{'; '.join(map(found_by, runs[:_NAMED]))}{more}"
            )
            lines += wrapped(text, width, "          ", "  crashed ")
        return [styled(line, "bad") for line in lines]


def _handout(lab: LabResult, part: PartResult) -> str:
    """Return the part's page. That of a promise may differ, if an earlier part has the promise too."""
    is_known = lab.name in lab_names()
    page = load_definition(lab.name).part(part.code).page if is_known else part.promises[0].page
    return page.partition("#")[0]


def _warnings(texts: Sequence[str], width: int) -> list[Text]:
    lines = []
    for text in texts:
        lines += wrapped(text, width, "          ", "  warning ")
    return [styled(line, "odd") for line in lines]


def percent(times: int, runs: int) -> str:
    share = 100 * times / runs
    return f"{share:.0f} %" if share >= 1 else "<1 %"


def promise_lines(promise: PromiseResult, width: int) -> list[Text]:
    """Return a promise's row: its state, points, code and title, and how it was tested."""
    word, style = WORDS[promise.state]
    evidence = how_looked(promise)
    left = 2 + STATE + POINTS + CODE
    texts = wrapped(promise.title, width - left - EVIDENCE - 1)
    points = f"{promise.earned}/{promise.points}"
    space = width - left - EVIDENCE
    lines = [
        joined(
            "  ",
            (f"{word:<{STATE}}", style),
            f"{points:<{POINTS}}",
            (f"{promise.code:<{CODE}}", "dim"),
            f"{texts[0]:<{space}}",
            (f"{evidence:>{EVIDENCE}}", "dim" if style == "good" else style),
        )
    ]
    lines += [styled(" " * left + more) for more in texts[1:]]
    if promise.state is State.UNKNOWN:
        lines += [styled(line, "odd") for line in wrapped(why_unknown(promise), width, " " * left)]
    return lines


def unit_tests_passed(part: PartResult) -> int:
    """Return how many tests pass so far in an unfinished part."""
    return len(own_progress(part).passed)


def steps_command(lab: LabResult, part: PartResult) -> str:
    """Return the command that shows the hints for the part's next function, or "" if the part has none."""
    if all(stub.part != part.code for stub in stubs_of(lab.name)):
        return ""
    return adapt_commands(f"make hint LAB={lab.argument} PART={part.code.lower()}")


def first_step(promise: PromiseResult, part: PartResult | None = None) -> tuple[str, str]:
    """Return the file and line where the student should begin, and the skeleton's comment there.

    That is the next function of ``part``, or else the stub at which the promise's grading stopped.
    """
    reached = promise.broken.problem if promise.broken else None
    task = first_task(part) if part else None
    if not (part and task):
        return (_place(reached), reached.text) if reached else ("", "")
    # A student with another design may never write our next function.
    if reached and reached.frames and _place(reached) != _place(task) and is_begun(part):
        return _place(task), f"{task.text}. A test also needs {_place(reached)}"
    return _place(task), task.text


def _place(problem: Problem) -> str:
    frame = problem.frames[-1] if problem.frames else None
    return f"{frame.file}:{frame.line} ({frame.function})" if frame else ""
