"""The sentences that introduce the likely cause of a failure, and that say how certain it is."""

from __future__ import annotations

from distlab.grader.reports.result import Basis, Break, Cause
from distlab.grader.reports.sources import Source
from distlab.trace.story import Story


def turn_heading(cause: Cause) -> str:
    """Return the text that is shown above ``cause.turn``."""
    function = cause.places[0].function
    return f"With a correct {function}, the test first differs at this step. Your code did this:"


def cause_heading(broken: Break, story: Story | None = None) -> str:
    """Return the text that is shown above the source locations in ``broken.cause``."""
    cause = broken.cause
    assert cause is not None
    is_unit_test = broken.source is Source.UNIT_TEST
    cured = "the test passes" if is_unit_test else "the run keeps every promise"
    title = "Possible cause" if len(cause.places) == 1 else "Possible causes, most likely first"
    grounds = "the notes below, and on " if any(cause.notes) else ""
    grounds += "which code ran in failing and in passing tests"
    match cause.basis:
        case Basis.FUNCTION:
            text = f"Most likely cause: with a correct version of this function, {cured}."
            for number, row in enumerate(story.rows if story else (), 1):
                if row.event == cause.event:
                    text += f" The two runs first differ at step {number}."
            return f"{text} The marked line is a guess."
        case Basis.FUNCTIONS:
            return (
                f"{title}: with a correct version of the first function, {cured}. "
                "The others are its helpers, or replacing them works too."
            )
        case Basis.FILE:
            return (
                f"{title}: with a correct version of this file, {cured}. "
                f"The function is a guess, based on {grounds}."
            )
        case Basis.COVERAGE:
            return f"{title}: this is a guess, based on {grounds}."
        case Basis.VALUE:
            return (
                "The error occurred in provided code, which may have used a wrong value from here:"
            )
        case Basis.RUN:
            return f"{title}: this is a guess, based on the steps of the failing run."
