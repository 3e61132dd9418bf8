"""The results of a lab and of a part, for ``make grade LAB=2``. Only ``DETAILS=1`` gives each promise its own row."""

from __future__ import annotations

from itertools import groupby

from rich.text import Text

from distlab.cli.terminal.screen import clipped, joined, plural, seconds, styled, wrapped
from distlab.cli.views.commands import command_lines
from distlab.cli.views.step_list import StepList, is_optional
from distlab.course.pages.states import (
    BROKEN,
    WORDS,
    broken,
    earned_of,
    how_looked,
    is_done,
    points_of,
    short_name,
    steps_done,
    why_unknown,
    with_state,
)
from distlab.course.pages.states import is_begun as shows_work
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
from distlab.trace.labels import cut

STATE, POINTS, CODE, EVIDENCE = 9, 7, 9, 15
"""Widths of the columns next to the promise itself."""

_NAMED = 2
"""The maximum number of runs that are listed for one error."""
_NAMED_PASSES = 30
_MOST_WARNINGS = 3
_NAME_WORDS = 4
"""A promise's title begins with its name if a colon follows within this many words."""


class LabPage:
    """View of a lab: a row for each part that is begun, or with ``is_whole`` the page of each part."""

    def __init__(self, lab: LabResult, *, is_whole: bool = False) -> None:
        self.lab, self.is_whole = lab, is_whole

    def render(self, width: int) -> list[Text]:
        lab = self.lab
        points = points_of(lab) + ", not done" * bool(failing_together(lab))
        lines = [_heading(f"{short_name(lab)} - {lab.title}", points, width)]
        if self.is_whole:
            for part in lab.parts:
                lines += [Text(), *PartPage(lab, part, is_whole=True).render(width)]
            return lines
        for part in lab.parts:
            if part.fault or shows_work(part):
                lines += PartPage(lab, part).row(width)
        waiting = [lab.name_of(part) for part in lab.parts if not (part.fault or shows_work(part))]
        return [*lines, *_row("to do", "dim", ", ".join(waiting), width)]


class PartPage:
    """View of a part: its promises, its steps, or what to write first."""

    def __init__(self, lab: LabResult, part: PartResult, *, is_whole: bool = False) -> None:
        self.lab, self.part, self.is_whole = lab, part, is_whole

    def row(self, width: int) -> list[Text]:
        """Return the part's line among the lab's other parts, and whatever may cost points unnoticed."""
        part = self.part
        if part.shows_only_steps and not part.step_failures:
            word, style = "begun", ""
        elif part.is_settled and not broken(part.together or part):
            word, style = WORDS[State.PASSED if is_done(part) else State.NOT_GRADED]
        elif failures := broken(part) or part.step_failures or broken(part.together or part):
            word, style = WORDS[failures[0].state]
        else:
            word, style = ("begun", "") if part.unstarted else WORDS[State.UNKNOWN]
        numbers = standing(part)
        across = width - 2 - STATE - len(numbers) - 1
        title = cut(f"{self.lab.name_of(part)} {part.title}", across)
        line = joined((f"  {word:<{STATE}}", style), f"{title:<{across}} ", (numbers, "dim"))
        warnings = self._warnings(width) if is_done(part) else []
        if is_done(part) and (step := part.current_step) and not is_optional(self.lab, part, step):
            text = f"step {step.number} does not pass, which costs no points: {step.title}"
            warnings += _row("warning", "odd", text, width)
        return [line, *self._fault(width), *self._refused(width), *warnings]

    def render(self, width: int) -> list[Text]:
        part = self.part
        cost = "reused" if part.reused else seconds(part.seconds) if part.seconds else ""
        title = f"{self.lab.name_of(part)} {part.title}"
        heading = _heading(title, f"{standing(part)}  {cost}".rstrip(), width)
        if part.fault:
            return [heading, *self._fault(width)]
        notes = [*self._refused(width), *self._warnings(width)]
        steps = StepList(self.lab, part, is_whole=self.is_whole).render(width) if part.steps else []
        if part.shows_only_steps and not (self.is_whole and broken(part)):
            return [heading, *notes, *steps]
        if part.is_not_started and part.promises:
            return [heading, *steps, *self._not_started(width)]
        promises = self._each_promise(width) if self.is_whole else self._by_state(width)
        rest = self._not_started(width) if part.so_far and part.unstarted else []
        return [heading, *promises, *self._together(width), *notes, *steps, *rest]

    def _by_state(self, width: int) -> list[Text]:
        part, lines = self.part, []
        if passed := with_state(part, State.PASSED):
            runs = f" in {plural(part.runs, 'run')}" if part.runs and is_done(part) else ""
            lines += _row(*WORDS[State.PASSED], plural(len(passed), "promise") + runs, width)
            lines[-1] += styled(adapt_commands("  (DETAILS=1 lists all)"), "dim")
        for state in (*BROKEN, State.SKIPPED, State.UNKNOWN):
            promises = with_state(part, state)
            names = ", ".join(map(_name, promises))
            if len(names) > width - 2 - STATE:
                names = ", ".join(promise.code for promise in promises)
            lines += _row(*WORDS[state], names, width)
        for why, later in groupby(with_state(part, State.NOT_GRADED), why_unknown):
            codes = ", ".join(promise.code for promise in later)
            lines += _row(*WORDS[State.NOT_GRADED], f"{codes}: {why}", width)
        return lines if broken(part) else [*lines, *self._troubles(width)]

    def _each_promise(self, width: int) -> list[Text]:
        rows = [line for promise in self.part.promises for line in promise_lines(promise, width)]
        return [*rows, *(self._seen(width) if self.part.seen else ()), *self._troubles(width)]

    def _fault(self, width: int) -> list[Text]:
        if not self.part.fault:
            return []
        text = f"the grader itself failed: {self.part.fault.splitlines()[0]}"
        text += ". This is not a result for your program. Please report it."
        return _row("unknown", "odd", text, width)

    def _warnings(self, width: int) -> list[Text]:
        part = self.part
        # The steps say more precisely what is needed of other parts.
        is_advised = not part.steps or (
            not part.current_step and with_state(part, State.NOT_STARTED)
        )
        texts = [text for text in part.warnings if is_advised or not text.startswith(ADVICE)]
        if not self.is_whole and len(texts) > _MOST_WARNINGS + 1:
            more = f"{len(texts) - _MOST_WARNINGS} more, which DETAILS=1 lists"
            texts = [*texts[:_MOST_WARNINGS], adapt_commands(more)]
        return [line for text in texts for line in _row("warning", "odd", text, width)]

    def _not_started(self, width: int) -> list[Text]:
        waiting = with_state(self.part, State.NOT_STARTED)
        start = first_step(waiting[0], self.part)
        where = start[0] or ", ".join(self.part.modules)
        verb = "Continue" if is_begun(self.part) else "Begin"
        text = f"{plural(len(waiting), 'promise')} to keep. {verb} in {where}"
        lines = _row("to do", "", text + (f": {start[1]}" if start[1] else ""), width)
        page = _handout(self.lab, self.part)
        commands = [("hint", steps_command(self.lab, self.part)), ("read", page and f"docs/{page}")]
        offered = command_lines([each for each in commands if each[1]], width)
        return [*self._so_far(width), *lines, *offered]

    def _so_far(self, width: int) -> list[Text]:
        so_far, lines = own_progress(self.part), []
        if so_far.passed:
            count = len(so_far.passed)
            more = f"; and {count - _NAMED_PASSES} more" if count > _NAMED_PASSES else ""
            text = (
                f"{plural(count, 'test')} so far: {'; '.join(so_far.passed[:_NAMED_PASSES])}{more}"
            )
            lines += _row("ok", "good", text, width, None if self.is_whole else 4)
        for text in so_far.failed[:_NAMED]:
            lines += _row("FAIL", "bad", text, width)
        return lines

    def _together(self, width: int) -> list[Text]:
        """Return the lines that show the part's result when it runs with the student's other parts."""
        if self.part.together is None:
            return []
        if failed := broken(self.part.together):
            codes = ", ".join(promise.code for promise in failed)
            return _row("FAIL", "bad", f"together with your other parts: {codes}", width)
        return _row("ok", "good", "together with your other parts", width)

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
        return _row("refused", "bad", adapt_commands(text), width)

    def _troubles(self, width: int) -> list[Text]:
        """Return lines that list the runs that ended with an error, grouped by error."""
        lines = []
        for how, runs in self.part.troubles.items():
            more = f" and {len(runs) - _NAMED} more" if len(runs) > _NAMED else ""
            text = (
                f"{len(runs)} of {plural(self.part.runs, 'run')} ended in {how}: "
                f"{'; '.join(map(found_by, runs[:_NAMED]))}{more}"
            )
            lines += _row("crashed", "bad", text, width)
        return lines


def standing(part: PartResult) -> str:
    """Return the part's points, or its steps while it is so incomplete that the points say little."""
    points = points_of(part)
    if not part.shows_only_steps:
        return points
    return f"{steps_done(part)} pass" + f", {points}" * bool(part.earned)


def _heading(title: str, numbers: str, width: int) -> Text:
    across = width - len(numbers) - 2
    return joined((f"{cut(title, across):<{across}}", "head"), "  ", numbers)


def _row(word: str, style: str, text: str, width: int, most: int | None = None) -> list[Text]:
    lines = clipped(text, width, most, " " * (2 + STATE), f"  {word:<{STATE}}")
    return [styled(line, style) for line in lines] if text else []


def _name(promise: PromiseResult) -> str:
    name, colon, _ = promise.title.partition(":")
    return f"{promise.code} {name}" if colon and len(name.split()) <= _NAME_WORDS else promise.code


def _handout(lab: LabResult, part: PartResult) -> str:
    """Return the part's page. That of a promise may differ, if an earlier part has the promise too."""
    is_known = lab.name in lab_names()
    page = load_definition(lab.name).part(part.code).page if is_known else part.promises[0].page
    return page.partition("#")[0]


def percent(times: int, runs: int) -> str:
    share = 100 * times / runs
    return f"{share:.0f} %" if share >= 1 else "<1 %"


def promise_lines(promise: PromiseResult, width: int) -> list[Text]:
    """Return a promise's row: its state, points, code and title, and how it was tested."""
    word, style = WORDS[promise.state]
    evidence = how_looked(promise)
    left = 2 + STATE + POINTS + CODE
    texts = wrapped(promise.title, width - left - EVIDENCE - 1)
    points = earned_of(promise)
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
    if promise.state in (State.UNKNOWN, State.NOT_GRADED):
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
