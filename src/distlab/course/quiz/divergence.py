"""Rates questions by how our two solutions answer them. If they agree, knowing the protocol gives the answer away."""

from __future__ import annotations

from contextlib import suppress

from msgspec.structs import replace

from distlab.course.quiz.model import Divergence, Question
from distlab.course.quiz.observer import Step
from distlab.course.quiz.program import Crashed, Program
from distlab.course.quiz.values import changed_places
from distlab.grade.loading.layers import lacks_alternative
from distlab.grade.project.layout import NoSuchThing


def rated(program: Program, questions: list[Question]) -> list[Question]:
    """Return the questions with their divergence, which stays unknown unless the release has both solutions."""
    if not questions or lacks_alternative(program.lab):
        return questions
    cost = program.cost
    try:
        ours = [_counterparts(program, name, questions) for name in ("alternative", "reference")]
    except NoSuchThing:
        return questions
    finally:
        program.cost = cost  # the budgets are for the student's program
    rows = zip(questions, *ours, strict=True)
    return [replace(question, divergence=divergence(one, other)) for question, one, other in rows]


def _counterparts(program: Program, name: str, questions: list[Question]) -> list[Step | None]:
    """Return, for each question, the step of this solution that has the same history in the same scenario."""
    found: dict[tuple[int, int], Step] = {}
    with program.loaded(name=name):
        for digest, scenario in {
            q.digest: q.scenario for q in questions if q.exhibit.history
        }.items():
            with suppress(Crashed):
                steps = program.observe(scenario)[1]
                found |= {(digest, s.history): s for s in steps if s.history and s.is_complete}
    return [found.get((question.digest, question.exhibit.history)) for question in questions]


def divergence(one: Step | None, other: Step | None) -> Divergence:
    """Compare two steps, ignoring the order of their effects and the names of their fields."""
    if one is None or other is None:
        return Divergence.UNKNOWN
    if sorted(one.effects) != sorted(other.effects):
        return Divergence.EFFECTS
    first, second = ({c.value for c in changed_places(s.before, s.after)} for s in (one, other))
    # If one set contains the other, one solution merely does more bookkeeping.
    return Divergence.STATE if first - second and second - first else Divergence.NONE
