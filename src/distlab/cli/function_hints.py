"""Chooses the function whose hints ``distlab hint`` shows, and shows them."""

from __future__ import annotations

from collections.abc import Sequence

from distlab.cli.graded_files import have_changed
from distlab.cli.program import NotReady, usage
from distlab.cli.progress import hint_memory, last_report, shown_before, stub_behind
from distlab.cli.state_folder import own_folder, write
from distlab.cli.terminal.screen import Screen, styled, wrapped
from distlab.course.pages.states import BROKEN, broken, in_working_order
from distlab.course.teaching.steps import Stub, stubs_of, unwritten
from distlab.grade.lab import Lab
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import NoSuchThing, lab_number
from distlab.grader.reports.result import Break


def named_stub(stubs: Sequence[Stub], name: str) -> Stub:
    """Return the only one of ``stubs`` that has this name. Any other number of matches is the user's error."""
    if not stubs:
        raise NotReady("no function has hints here; omit FUNCTION= to get a hint for a promise")
    found = [stub for stub in stubs if stub.is_called(name)]
    if not found:
        raise NoSuchThing("stub", name, sorted({stub.function for stub in stubs}))
    if len(found) > 1:
        choices = (f"LAB={lab_number(stub.lab)} FUNCTION={stub.name}" for stub in found)
        usage(f"several functions are called {name}; choose one: {', '.join(choices)}")
    return found[0]


def next_stub(lab: Lab, part: str) -> Stub | None:
    """Return the function to write next in the parts whose codes begin with ``part``.

    That is the first unwritten one, as in the report. Return None if there is none,
    or if a promise is broken, because its hints are more urgent.
    """
    report = last_report(lab.name)
    graded = [each for each in (report.labs if report else ()) if each.name == lab.name]
    results = [of for _, of in in_working_order(graded) if of.code.startswith(part)]
    if any(broken(of) or broken(of.together or of) for of in results):
        return None
    results = [of for of in results if not (of.is_settled and have_changed([of]))]
    unfinished = (of for of in results if not of.is_settled)
    current = next(unfinished, None)
    # A student with another design may leave unused stubs in a finished part.
    sizes = {of.code: len(of.promises) for of in lab.parts}
    finished = {
        of.code for of in results if of.is_settled and len(of.promises) == sizes.get(of.code)
    }
    prefix = current.code if current else part
    stubs = [s for s in stubs_of(lab.name) if s.part.startswith(prefix) and s.part not in finished]
    try:
        stubs = unwritten(stubs)
    except SyntaxError as error:
        usage(f"{error}. Correct it, or add FUNCTION=name")
    return next(iter(stubs), None)


def implicated_stub(lab: Lab, part: str, promise: str = "") -> Stub | None:
    """Return the function that the report of a failure names, if it has hints that were not shown yet.

    The failure is that of ``promise``, or else the one shown last, in a part whose code begins with ``part``.
    """
    failure = _stored_failure(lab, part, promise)
    stub = stub_behind(failure, lab.name, part) if failure else None
    return stub if stub and hint_memory().shown(stub.lab, stub.name) < len(stub.steps) else None


def _stored_failure(lab: Lab, part: str, promise: str) -> Break | None:
    shown = shown_before()
    failures = (
        (result.broken, report is shown.failure)
        for report in filter(None, (shown.failure, last_report(lab.name)))
        if report.solution == "own"
        for graded in report.labs
        if graded.name == lab.name
        for of in graded.parts
        if of.code.startswith(part)
        for result in (*of.step_failures, *of.promises)
        if result.broken and result.state in BROKEN and promise in ("", result.code)
    )
    found = [
        (
            is_shown
            or (bool(shown.counterexample) and each.counterexample == shown.counterexample),
            each,
        )
        for each, is_shown in failures
    ]
    latest = (each for is_latest, each in found if is_latest)
    return next(latest, found[0][1] if promise and found else None)


def show_function_hint(stub: Stub, end: str = "that was the last one") -> None:
    """Print the hints that were shown before and one more, and remember how many that is."""
    memory, screen = hint_memory(), Screen()
    revealed = memory.reveal(stub.lab, stub.name, stub.steps)
    write(own_folder() / "hints.json", memory.to_json())
    title = f"{lab_number(stub.lab)}{stub.part}: {stub.name.partition('.')[2]} in {stub.file}"
    if not stub.is_step:
        screen.lines(styled(line, "head") for line in wrapped(title, screen.width))
        screen.say("")
    for number, step in enumerate(stub.steps[: revealed.number], 1):
        screen.lines(map(styled, wrapped(step, screen.width, " " * 5, f"  {number}. ")))
    left = revealed.of - revealed.number
    more = f"run the command again for {left} more" if left else end
    screen.say("")
    screen.say(f"  hint {revealed.number} of {revealed.of}; {more}", "dim")
    screen.say(adapt_commands("  for another function, use FUNCTION=name"), "dim")
