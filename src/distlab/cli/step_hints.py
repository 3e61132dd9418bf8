"""Chooses the hints for a part's first open step. The steps are checked again, so the hints fit the current code."""

from __future__ import annotations

from collections import Counter

from distlab.cli.function_hints import implicated_stub
from distlab.cli.progress import current_result, has_passed, hint_memory, last_report
from distlab.cli.terminal.screen import Screen
from distlab.course.teaching.steps import Stub, hints_of_step, reached_by, stubs_of, unwritten
from distlab.grade.lab import Lab, Part
from distlab.grader.processes.children import open_children
from distlab.grader.processes.request import CheckSteps, StepsChecked
from distlab.grader.reports.result import State, StepResult, first_open, without_offer


def open_step(lab: Lab, part: Part) -> StepResult | None:
    stored = current_result(lab, part)
    if not part.steps or (has_passed(lab, part) and not (stored and stored.current_step)):
        return None
    steps = _current_steps(lab, part)
    if stored and not stored.is_passed:
        steps = without_offer(steps)
    # A student who works in another order needs help with the step that has failed.
    return next((step for step in steps if step.has_failed), first_open(steps))


def _current_steps(lab: Lab, part: Part) -> tuple[StepResult, ...]:
    stored = current_result(lab, part)
    # Checking is otherwise quick, and also notices changes in files outside the part.
    if stored and stored.steps and any(step.state is State.STUCK for step in stored.steps):
        return stored.steps
    report = last_report()
    ask = CheckSteps(lab.name, part.code, report.prior if report else "reference", saves=False)
    with open_children() as children, Screen().working("checking the steps"):
        answer = children.ask(ask, "0")
    return answer.steps if isinstance(answer, StepsChecked) else ()


def hints_for(lab: Lab, part: Part, step: StepResult) -> Stub | None:
    """Return the hints of the step or of one of its functions, or None if those of the failed promise come next."""
    declared = part.steps[step.number - 1]
    stubs = stubs_of(lab.name)
    failure = step.failure
    if failure and not step.unwritten and (reached := reached_by(failure, stubs)):
        return reached
    if failure and step.has_failed and (named := implicated_stub(lab, part.code, failure.code)):
        return named
    # The hints of a function that several steps write would anticipate the later ones.
    uses = Counter(name for each in part.steps for name in each.writes)
    general = hints_of_step(lab.name, part.code, declared.section)
    by_name = {stub.name: stub for stub in sorted(stubs, key=lambda stub: stub.part == part.code)}
    names = [name for name in declared.writes if uses[name] == 1 or general is None]
    functions = [by_name[name] for name in names if name in by_name]
    choices = functions if step.has_failed else unwritten(functions)
    needed = {stub.function for stub in step.unwritten}
    choices += [
        by_name[n] for n in declared.calls if n in by_name and n.partition(".")[2] in needed
    ]
    if general:
        choices.insert(0, general)
    has_promise = step.has_failed and failure and not failure.is_step
    return _with_new_hints(choices) or (choices[0] if choices and not has_promise else None)


def _with_new_hints(stubs: list[Stub]) -> Stub | None:
    memory = hint_memory()
    return next((one for one in stubs if memory.shown(one.lab, one.name) < len(one.steps)), None)
