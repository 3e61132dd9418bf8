"""Finds the step of a unit test at which a node first behaves differently with a correct version of a function."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from distlab.grade.lab import Part, UnitTest
from distlab.grade.limits.cpu_limit import Stuck
from distlab.grade.runs.turns import STORY, Turn, decoded, on_node
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench
from distlab.grader.failures.state_changes import wrong_change
from distlab.grader.failures.story_fields import students_fields
from distlab.trace.state_text import fields_as_text

MOST_TEXT = 2_000_000
"""The number of characters of states after which no more turns are recorded."""
MOST_CHANGES = 3


class Observed(NamedTuple):
    """A turn, and its node's fields before and after it."""

    lines: tuple[str, ...]
    before: Mapping[str, str]
    after: Mapping[str, str]
    visible: frozenset[str]
    """The fields that the student knows."""


def observe(
    part: Part, solution: Solution, test: UnitTest, decode: Callable[[bytes], str]
) -> list[Observed]:
    """Run the test, and return its turns."""
    hidden = {f"{solution.lab.package}.{Path(file).stem}" for file in solution.others}
    turns: list[Observed] = []
    latest: dict[Bench, Mapping[str, str]] = {}
    size = 0

    def note(bench: Bench, turn: Turn) -> None:
        nonlocal size
        if size < MOST_TEXT:
            state = fields_as_text(bench.node._distlab_state(), hidden)
            lines = decoded(on_node(turn), turn.messages, decode)
            visible = frozenset(students_fields(bench.program, part, solution))
            turns.append(Observed(lines, latest.get(bench, state), state, visible))
            latest[bench] = state
            size += sum(map(len, (*lines, *state.values())))

    Bench.on_turn = note
    try:
        with (
            suppress(Exception, SystemExit, Stuck),
            solution.limited(solution.unit_test_limit(test)),
        ):
            test.check(solution)
    finally:
        Bench.on_turn = None
    return turns


def first_different(ours: Sequence[Observed], cured: Sequence[Observed]) -> tuple[str, ...]:
    """Describe the first of our turns that has other outputs or results in another state, or return ().

    Only our side is described, so that the report does not reveal the reference.
    """
    for turn, other in zip(ours, cured, strict=False):
        differing = [name for name, text in turn.after.items() if other.after.get(name) != text]
        if turn.lines != other.lines or differing:
            # Two correct versions often differ from the start, for example in how they set up their state.
            if turn.before is turn.after or turn.lines[0] != other.lines[0]:
                return ()
            changed = [
                f"   self.{name}: {text}"
                for name in differing
                if name.partition(".")[0] in turn.visible
                and name in turn.before.keys() & other.after.keys()
                and (text := wrong_change(turn.before[name], turn.after[name], other.after[name]))
            ]
            return (*turn.lines[:STORY], *changed[:MOST_CHANGES])
    return ()
