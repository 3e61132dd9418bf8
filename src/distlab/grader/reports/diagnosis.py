"""Says where a failure comes from, and on what evidence. The terminal, the pages and the exports share these words.

A wrong guess sends a student to correct code for an evening. So each place says how it is known, and only an experiment
makes one a *cause*.
"""

from __future__ import annotations

from collections.abc import Sequence
from html import escape
from typing import NamedTuple

from distlab.grader.reports.result import Basis, Break, Cause, Frame
from distlab.grader.reports.sources import Source
from distlab.trace.story import Story

MOST_CALLERS = 2


class Place(NamedTuple):
    label: str
    """A word of at most eight letters, such as ``Cause``."""
    frame: Frame
    evidence: str = ""
    """The sentences that say why the place is named."""
    is_line: bool = False
    """Whether the line itself matters, and not only its function."""

    @property
    def is_implicated(self) -> bool:
        """Whether an experiment or a traceback points to the place."""
        return self.label in ("Where", "Cause", "Or")

    @property
    def code(self) -> str:
        """The line to quote, or "" if only its function matters."""
        return self.frame.code if self.is_line else ""

    @property
    def name(self) -> str:
        frame = self.frame
        if not (frame.function or self.is_line):
            return frame.file
        return f"{frame.file}:{frame.line}" + f", in {frame.function}" * bool(frame.function)


def places_of(
    broken: Break, story: Story | None = None, *, shows_ours: bool = False
) -> list[Place]:
    """Return the places in the student's code that the failure implicates, the most certain first.

    With ``shows_ours``, the evidence may say what our solution does. That is only for a student who has that solution.
    """
    frames = broken.problem.frames if broken.problem else ()
    if broken.is_traceback or "Before that, a job raised" in broken.reason:  # as in older results
        frames = broken.decisive
    places = [Place("Where", frame, is_line=True) for frame in frames[-1:]]
    callers = reversed(frames[-1 - MOST_CALLERS : -1])
    places += [Place("From", frame) for frame in callers]
    if broken.cause is not None:
        places += _of_cause(broken, broken.cause, story, shows_ours)
    return places or _last_seen(broken, story)


def places_as_html(places: Sequence[Place], *, has_links: bool = False) -> str:
    """Return a paragraph for each place. With ``has_links``, it leads to ``FILE#LINE``."""
    paragraphs = []
    for place in places:
        name = escape(place.name)
        if has_links:
            name = f'<a href="{escape(place.frame.file)}#{place.frame.line}">{name}</a>'
        code = f"<pre>{escape(place.code)}</pre>" * bool(place.code)
        evidence = f"<p>{escape(place.evidence)}</p>" * bool(place.evidence)
        paragraphs.append(f'<p class="frame"><b>{place.label}:</b> {name}</p>{code}{evidence}\n')
    return "".join(paragraphs)


def _of_cause(broken: Break, cause: Cause, story: Story | None, shows_ours: bool) -> list[Place]:
    is_unit_test = broken.source is Source.UNIT_TEST
    cured = "the test passes" if is_unit_test else "the run keeps every promise"
    (first, _), *others = cause.noted()
    if not cause.is_tested:
        others = []
    match cause.basis:
        case Basis.FUNCTION | Basis.FUNCTIONS:
            evidence = f"With our version of this function, {cured}."
            evidence = f"{evidence} {_deciding_call(cause, story, shows_ours)}".rstrip()
            return [Place("Cause", first, evidence), *(Place("Or", *each) for each in others)]
        case Basis.FILE:
            evidence = (
                f"With our version of this file, {cured}. Trying single functions was inconclusive."
            )
            file = Place("File", Frame(first.file, 1, "", ""), evidence)
            seen = [each for each in _last_seen(broken, story) if each.frame.file == first.file]
            return [file, *([Place("Maybe", *each) for each in others] or seen)]
        case Basis.VALUE:
            values = cause.noted() if cause.is_tested else ()
            return [Place("Value", *each, is_line=True) for each in values]
        case Basis.RUN:
            return _with_facts(_last_seen(broken, story), cause)
        case Basis.COVERAGE:
            return []


def _deciding_call(cause: Cause, story: Story | None, shows_ours: bool) -> str:
    text = cause.contrast if shows_ours and cause.contrast else cause.call
    if not text:
        return ""
    when = _step(cause.event, story) or cause.moment
    return f"At {when}, {text}" if when else text[0].upper() + text[1:]


def _step(event: int, story: Story | None) -> str:
    """Return the story's name for the step that this event began, or "" if it has none."""
    events = [row.event for row in story.rows] if story and event else []
    return f"step {events.index(event) + 1}" if event in events else ""


def _with_facts(places: list[Place], cause: Cause) -> list[Place]:
    for frame, note in cause.noted():
        if not note:
            continue
        if places and (places[0].frame.file, places[0].frame.function) == (
            frame.file,
            frame.function,
        ):
            places[0] = places[0]._replace(evidence=f"{places[0].evidence} {note}")
        else:
            places.append(Place("Fact", frame, note))
    return places


def _last_seen(broken: Break, story: Story | None) -> list[Place]:
    if not broken.decisive:
        return []
    if broken.source is Source.UNIT_TEST:
        evidence = "The test called this function last. The mistake may be in an earlier call."
        return [Place("Called", broken.decisive[-1], evidence)]
    evidence = "This is the handler of the decisive step. The mistake may be in an earlier step."
    if broken.earlier_step:
        step = _step(broken.earlier_step, story) or "an earlier step"
        evidence = f"This handled {step} of the run, before the failure was seen. The mistake may be elsewhere."
    return [Place("Handler", broken.decisive[0], evidence)]
