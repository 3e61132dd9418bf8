"""Checks a part's steps in a child of their own, so that nothing that happens there can change a verdict."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core.errors import HarnessBug
from distlab.grade.lab import Lab, Part
from distlab.grader.engine.step_checks import with_step_results
from distlab.grader.processes.children import Children
from distlab.grader.processes.inputs import Inputs
from distlab.grader.processes.request import CheckSteps, GradePart, StepsChecked
from distlab.grader.reports.result import PartResult, SoFar, StepResult


def shows_steps(part: Part, ask: GradePart, result: PartResult) -> bool:
    """Steps are for a student who grades a whole part in the terminal, which defers the explanations."""
    is_whole = not ask.only and not ask.schedule
    return (
        bool(part.steps or result.unstarted)
        and ask.defers
        and is_whole
        and (ask.solution, ask.isolation) == ("own", "plain")
    )


def with_steps(
    children: Children, ask: GradePart, result: PartResult
) -> tuple[PartResult, Inputs | None]:
    """Add the steps to a part's result. Also return the files that they depend on."""
    known = result.so_far or SoFar()
    check = CheckSteps(
        ask.lab, ask.part, ask.prior, ask.records_inputs, unstarted=result.unstarted, known=known
    )
    try:
        answer = children.ask(check, "0")
    except HarnessBug as error:
        warning = f"The steps could not be checked, which is a bug in distlab: {str(error).splitlines()[0]}"
        return replace(result, warnings=(*result.warnings, warning)), None
    if not isinstance(answer, StepsChecked):
        return result, None
    if answer.so_far:
        return replace(result, so_far=answer.so_far), answer.inputs
    return with_step_results(result, [_shared(one, result) for one in answer.steps]), answer.inputs


def only_steps(children: Children, lab: Lab, part: Part, prior: str) -> PartResult:
    """Return a result that has the steps, but no promises."""
    modules = tuple(f"labs/{lab.name}/{module}.py" for module in part.modules)
    ask = GradePart(lab.name, part.code, prior=prior)
    return with_steps(children, ask, PartResult(part.code, part.title, modules, ()))[0]


def _shared(step: StepResult, result: PartResult) -> StepResult:
    """Use the grading's record of the same failure, because explaining it replaces the file that both refer to."""
    if step.failure and step.failure.broken and step.failure.broken.counterexample:
        for promise in result.promises:
            if (
                promise.broken
                and promise.broken.counterexample == step.failure.broken.counterexample
            ):
                return replace(step, failure=replace(promise, page=step.page))
    return step
