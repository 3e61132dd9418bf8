"""A part's steps: those that pass, and what to do about the first that does not."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby
from pathlib import Path

from rich.text import Text

from distlab.cli.terminal.screen import joined, styled, wrapped
from distlab.cli.views.commands import command_lines
from distlab.course.pages.states import WORDS
from distlab.course.publish.lab_readme import named_functions
from distlab.grade.lab import Lab, Part
from distlab.grade.problems import ACCEPTED, why_not_graded
from distlab.grade.project.placeholders import part_in
from distlab.grade.solution import load_definition
from distlab.grader.reports.result import Break, LabResult, PartResult, State, StepResult
from distlab.trace.labels import cut

_INDENT = " " * 12
_MOST_PASSED = 10
_STORY_LINES = 4
_STORY_WIDTH = 120


class StepList:
    """View of the steps up to the next task. A failure needs the screen, so it is preceded by only one success."""

    def __init__(self, lab: LabResult, part: PartResult, *, is_whole: bool = False) -> None:
        self.lab, self.part, self.is_whole = lab, part, is_whole

    def render(self, width: int) -> list[Text]:
        current, steps = self.part.current_step, self.part.steps or ()
        has_all_points = bool(self.part.promises) and self.part.is_passed
        failed = [step for step in steps if step.has_failed]
        passed = [step for step in steps if step.state in ACCEPTED]
        waiting = [step for step in steps if step.state is State.NOT_GRADED]
        if current is None and not waiting:
            text = "All steps pass. The promises are tested in many more runs."
            return [styled(line, "good") for line in wrapped(text, width, "  ")]
        if current is None or has_all_points:
            passed = []
        elif failed:
            passed = [step for step in passed if step.number < failed[0].number][-1:]
        if current is not None:
            waiting = [step for step in waiting if step.number < current.number and not failed]
        shown = {step.number for step in (*failed, *[*passed, *waiting][-_MOST_PASSED:])}
        lines: list[Text] = []
        if current is not None and has_all_points:
            text, style = (
                f"The part has full points, but step {current.number} does not pass.",
                "odd",
            )
            if is_optional(self.lab, self.part, current):
                text, style = (
                    f"The part has full points. Step {current.number} is optional.",
                    "good",
                )
            lines += (styled(line, style) for line in wrapped(text, width, "  "))
        for step in steps:
            is_open = step is current or step.has_failed
            if is_open or step.number in shown or self.is_whole:
                lines += row(step, width, is_open)
            for text in advice(self.lab.name, self.part.code, step, failed) if is_open else ():
                lines += map(styled, wrapped(text, width, f"{_INDENT}  ", _INDENT))
            if waiting and step is waiting[-1]:
                later = sorted({name for each in waiting for name in each.unseen or ()})
                text = f"Follow the handout, but this is {why_not_graded(later)}."
                for stub in [stub for each in waiting for stub in each.unwritten][:1]:
                    text += f" To check it now, write {stub.function} in {stub.file}:{stub.line}."
                lines += (styled(line, "dim") for line in wrapped(text, width, _INDENT, _INDENT))
        if current is None:
            return lines
        if not failed:  # otherwise its report ends with these
            which = f"LAB={self.lab.argument} PART={self.part.code.lower()}"
            commands = [("hint", f"make hint {which}"), ("read", f"docs/{current.page}")]
            if current.motive and (run := current.motive.counterexample):
                commands.insert(0, ("why", f"make replay ID={run}"))
            if not (current.unwritten or current.failure or current.unseen or current.motive):
                text = "If you have done that already, see why its check fails."
                lines += map(styled, wrapped(text, width, _INDENT, _INDENT))
                commands.append(("why", f"make grade {which} DETAILS=1"))
            lines += command_lines(commands, width)
        return lines


def is_optional(lab: LabResult, part: PartResult, step: StepResult) -> bool:
    return load_definition(lab.name).part(part.code).steps[step.number - 1].is_optional


def word_of(step: StepResult, is_open: bool) -> tuple[str, str]:
    """Return a step's label and its style. Only the open step is "to do"."""
    is_waiting = step.state is State.NOT_STARTED and not is_open
    return ("later", "dim") if is_waiting else WORDS[step.state]


def row(step: StepResult, width: int, is_open: bool = False) -> list[Text]:
    word, style = word_of(step, is_open)
    title, *more = wrapped(step.title, width - len(_INDENT))
    emphasis = "head" if is_open else "dim" * (style == "dim")
    first = joined((f"  {word:<7}", style), (f"{step.number:>2} {title}", emphasis))
    return [first, *(styled(_INDENT + line, emphasis) for line in more)]


def advice(
    lab_name: str, code: str, step: StepResult, failed: Sequence[StepResult] = ()
) -> Iterator[str]:
    """Yield the paragraphs below a step that does not pass. A failure has its own report."""
    lab = load_definition(lab_name)
    part = lab.part(code)
    if step.motive:
        yield f"Why your code needs it: {step.motive.reason}"
    if not step.has_failed:
        yield from _task(lab, part, step)
    if step.unseen and not step.unwritten:
        yield f"This must happen in the step's runs, but never did: {'; '.join(step.unseen)}."
    replacement = part.steps[step.number - 1].replaced_by
    if replacement and step.state in (State.NOT_STARTED, State.CRASHED):
        number = [one.section for one in part.steps].index(replacement) + 1
        if all(other.number != number for other in failed):
            yield f"If your design has other functions, go on: step {number} checks what they do."


def _task(lab: Lab, part: Part, step: StepResult) -> Iterator[str]:
    broken = step.failure.broken if step.failure else None
    for file, stubs in groupby(step.unwritten, lambda stub: stub.file):
        first, *others = stubs
        place = f"{', '.join(one.function for one in (first, *others))} in {file}:{first.line}"
        yield (
            f"Write {place}"
            if Path(file).stem in part.modules
            else _withheld(place, "another part")
        )
    if extended := part.extended_by(step.number):
        yield f"Extend {named_functions(extended).replace('`', '')}"
    if broken and not step.unwritten:
        yield from _about_another_stub(lab, part, broken)


def _about_another_stub(lab: Lab, part: Part, broken: Break) -> Iterator[str]:
    """The step's own functions are written, so the call is either the student's design or a bug."""
    if not broken.problem or not broken.problem.frames:
        yield broken.reason
        return
    *callers, stub = broken.problem.frames
    place = f"{stub.function} in {stub.file}:{stub.line}"
    code = part_in(broken.reason)
    if Path(stub.file).stem not in part.modules and code in (one.code for one in lab.parts):
        yield _withheld(place, f"part {lab.name_of(lab.part(code))}")
        return
    caller = f"Your function {callers[-1].function} calls" if callers else "The check reaches"
    yield f"{caller} {place}, which is not written. Write it now, or find out why it runs in this step."
    if broken.story:
        yield "The node's last inputs and outputs:"
        yield from (cut(line, _STORY_WIDTH) for line in broken.story[-_STORY_LINES:])


def _withheld(place: str, owner: str) -> str:
    return f"This step also needs {place}. That belongs to {owner}, but this release does not contain our solution."
