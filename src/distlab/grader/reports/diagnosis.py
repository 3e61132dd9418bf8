"""Says where a failure comes from, and on what evidence. The terminal, the pages and the exports share these words.

A wrong guess sends a student to correct code for an evening. So each place says how it is known, and only an experiment
makes one a *cause*.
"""

from __future__ import annotations

from typing import NamedTuple

from distlab.grader.reports.result import Basis, Break, Cause, Frame
from distlab.grader.reports.sources import Source
from distlab.trace.story import Story

MOST_CALLERS = 2


class Place(NamedTuple):
    label: str
    """A word or two, such as ``Cause``."""
    frame: Frame
    evidence: str = ""
    """The sentences that say why the place is named."""
    is_line: bool = False
    """Whether the line itself matters, and not only its function."""

    @property
    def name(self) -> str:
        frame = self.frame
        return f"{frame.file}:{frame.line}" + f", in {frame.function}" * bool(frame.function)


def places_of(broken: Break, story: Story | None = None) -> list[Place]:
    """Return the places in the student's code that the failure implicates, the most certain first."""
    frames = broken.problem.frames if broken.problem else ()
    places = [Place("Where", frame, is_line=True) for frame in frames[-1:]]
    places += [Place("From", frame) for frame in reversed(frames[-1 - MOST_CALLERS : -1])]
    if broken.cause is not None:
        places += _of_cause(broken, broken.cause, story)
    return places or _last_seen(broken)


def _of_cause(broken: Break, cause: Cause, story: Story | None) -> list[Place]:
    is_unit_test = broken.source is Source.UNIT_TEST
    cured = "the test passes" if is_unit_test else "the run keeps every promise"
    (first, note), *others = cause.noted()
    match cause.basis:
        case Basis.FUNCTION | Basis.FUNCTIONS:
            evidence = f"With our version of this function, {cured}."
            for number, row in enumerate(story.rows if story else (), 1):
                if row.event == cause.event:
                    evidence += f" The two runs first differ at step {number}."
            return [Place("Cause", first, evidence), *(Place("Or", *each) for each in others)]
        case Basis.FILE:
            evidence = f"With our version of this file, {cured}. {note}".rstrip()
            return [Place("Suspect", first, evidence), *(Place("Or", *each) for each in others)]
        case Basis.VALUE:
            return [Place("Value", *each, is_line=True) for each in cause.noted()]
        case _:
            return [Place("Suspect", *each) for each in cause.noted()]


def _last_seen(broken: Break) -> list[Place]:
    if not broken.decisive:
        return []
    if broken.source is Source.UNIT_TEST:
        evidence = "The test called this function last. The mistake may be in an earlier call."
        return [Place("Last call", broken.decisive[-1], evidence)]
    evidence = "This is the handler of the decisive step. The mistake may be in an earlier step."
    return [Place("Handler", broken.decisive[0], evidence)]
