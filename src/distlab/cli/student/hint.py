"""``distlab hint``: shows the next hint for the current step, the promise that broke last, or an unwritten function."""

from __future__ import annotations

import click

from distlab.cli.function_hints import implicated_stub, named_stub, next_stub, show_function_hint
from distlab.cli.graded_files import have_changed
from distlab.cli.program import PASSED, NotReady, usage
from distlab.cli.progress import (
    failure_shown_last,
    has_passed,
    hint_memory,
    hints_file,
    last_report,
)
from distlab.cli.state_folder import own_folder, write
from distlab.cli.step_hints import hints_for, open_step
from distlab.cli.targets import assignment_option, chosen, list_option
from distlab.cli.terminal.screen import Screen, styled, wrapped
from distlab.course.assignments.loading import load_lab
from distlab.course.pages.states import BROKEN, broken
from distlab.course.teaching import hints
from distlab.course.teaching.steps import Stub, stubs_of
from distlab.grade.lab import Lab, Part
from distlab.grade.loading.offered import offered_parts
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import NoSuchThing, lab_names, lab_of, root
from distlab.grade.project.released import selected_parts
from distlab.grader.processes.runner import Request, parts_of
from distlab.grader.reports.result import State


@click.command()
@assignment_option
@list_option("--lab", "which lab; default: that of the last failure")
@list_option("--part", "in which part: c, 1c, d or d1")
@click.option("--promise", default="", help="for which promise; default: the failure shown last")
@click.option("--function", default="", help="show this function's hints: on_vote or Wal.force")
def hint(assignment: str, lab: str, part: str, promise: str, function: str) -> int:
    """Show the next hint for the current step, a broken promise or an unwritten function."""
    if function and promise:
        usage("give either FUNCTION= or PROMISE=, not both")
    if function:
        show_function_hint(named_stub(_requested_stubs(assignment, lab, part), function))
        return PASSED
    if assignment or "," in lab + part or (lab_of(part) and not lab):
        request = chosen(lab, part, promise, 1, "own", "reference", assignment=assignment)
        lab, part = _most_urgent_part(request)
    found = load_lab(lab or _lab_of_last_failure())
    part = part.upper().removeprefix(str(found.number))
    if named_parts := [each for each in found.parts if each.code.startswith(part)]:
        offered_parts(found, named_parts)  # refuses a part that this course lacks
    stub = None if promise else next_stub(found, part)
    if not promise and _show_step_hint(found, _current_part(found, part, stub)):
        return PASSED
    if stub:
        show_function_hint(stub)
    elif not promise and (named := implicated_stub(found, part)):
        show_function_hint(named, end="the hints for the broken promise come next")
    else:
        _show_next_hint(found, part, promise)
    return PASSED


def _current_part(lab: Lab, prefix: str, stub: Stub | None) -> Part | None:
    parts = {part.code: part for part in lab.parts if part.code.startswith(prefix)}
    latest_lab, latest, _ = failure_shown_last()
    if latest_lab == lab.name and latest in parts and not has_passed(lab, parts[latest]):
        return parts[latest]
    return parts.get(stub.part if stub else prefix)


def _show_step_hint(lab: Lab, part: Part | None) -> bool:
    """Show a hint for the part's first open step. Return False if it has no such step."""
    if part is None or (step := open_step(lab, part)) is None:
        return False
    screen = Screen()
    title = f"{lab.name_of(part)}, step {step.number}: {step.title}"
    screen.lines(styled(line, "head") for line in wrapped(title, screen.width))
    screen.say(f"  read docs/{step.page}", "dim")
    screen.say("")
    known = hints.load(hints_file(lab.name))
    if stub := hints_for(lab, part, step):
        show_function_hint(stub, end="the command next shows the step's other hints, if it has any")
    elif (
        step.has_failed
        and step.failure
        and hints.key_of(known, step.failure.code, part.code) in known
    ):
        _show_next_hint(lab, part.code, step.failure.code)
    else:
        screen.say(
            adapt_commands("  This step has no hints here. For a promise's, add PROMISE=code.")
        )
    return True


def _requested_stubs(assignment: str, lab: str, part: str) -> list[Stub]:
    """Return the functions with hints in the requested parts, or in all labs if nothing is requested."""
    if not (assignment or lab or part):
        return [stub for name in lab_names() for stub in stubs_of(name)]
    request = chosen(lab, part, "", 1, "own", "reference", assignment=assignment)
    return [
        stub
        for found in map(load_lab, request.labs)
        for of in parts_of(found, request.part)
        for stub in stubs_of(found.name)
        if stub.part == of.code
    ]


def _show_next_hint(found: Lab, part: str, promise: str) -> None:
    """Print a promise's next hint: first a question, then a place to look, then the idea."""
    known = hints.load(hints_file(found.name))
    if not known:
        raise NotReady(f"there are no hints for {found.name} in this release")
    code, part = _chosen(found, part, promise, known)
    key = hints.key_of(known, code, part)
    memory, screen = hint_memory(), Screen()
    if not promise and _is_outdated(found, part, code):
        warning = adapt_commands(
            f"Your files have changed since the last grading, so {code} may be kept by now. "
            "Run make grade to get hints for your current code."
        )
        screen.lines(styled(line, "odd") for line in wrapped(warning, screen.width))
        screen.say("")
    revealed = memory.reveal(found.name, key, known[key])
    write(own_folder() / "hints.json", memory.to_json())
    # Several parts may use one code for different promises, so the chosen part comes first.
    parts = sorted(found.parts, key=lambda of: not of.code.startswith(part))
    title = next((p.title for of in parts for p in of.promises if p.code == code), code)
    screen.lines([styled(line, "head") for line in wrapped(f"{code}: {title}", screen.width)])
    screen.say("")
    screen.lines(styled(line) for line in wrapped(revealed.text, screen.width, "  "))
    left = revealed.of - revealed.number
    more = f"run the command again for {left} more" if left else "that was the last one"
    again = "" if revealed.is_new else "shown before; "
    screen.say("")
    screen.say(f"  {again}{revealed.kind}, hint {revealed.number} of {revealed.of}; {more}", "dim")


def _is_outdated(lab: Lab, part: str, promise: str) -> bool:
    """Return whether the part's files have changed since the promise was graded."""
    report = last_report(lab.name)
    graded = [each for each in (report.labs if report else ()) if each.name == lab.name]
    return have_changed((of for each in graded for of in each.parts if of.code == part), promise)


def _most_urgent_part(request: Request) -> tuple[str, str]:
    """Return the lab and code of one requested part: a broken one if possible, or else an unfinished one."""
    report, latest = last_report(), failure_shown_last()[:2]
    results = {
        (lab.name, part.code): part for lab in (report.labs if report else ()) for part in lab.parts
    }

    def rank(key: tuple[str, str]) -> tuple[bool, bool, bool]:
        result = results.get(key)
        is_broken = result is not None and bool(broken(result) or broken(result.together or result))
        return (
            not is_broken,
            not is_broken or key != latest,
            result is not None and result.is_passed,
        )

    parts = {
        (lab.name, part.code): part
        for lab in map(load_lab, request.labs)
        for part in parts_of(lab, request.part)
    }
    codes = {key: [promise.code for promise in part.promises] for key, part in parts.items()}
    wanted = request.promise.upper()
    keys = [key for key in parts if not wanted or wanted in map(str.upper, codes[key])]
    if not keys:
        raise NoSuchThing(
            "promise", request.promise, [code for key in parts for code in codes[key]]
        )
    return min(keys, key=rank)


def _lab_of_last_failure() -> str:
    latest, code, _ = failure_shown_last()
    if latest in lab_names():  # `make watch` stores no report
        watched = load_lab(latest)
        if any(p.code == code and p.steps and not has_passed(watched, p) for p in watched.parts):
            return latest
    reports = filter(None, (last_report(latest), last_report()))
    graded = [lab for report in reports for lab in report.labs]
    for lab in sorted(graded, key=lambda lab: lab.name != latest):
        if any(p.state in BROKEN for part in lab.parts for p in part.promises):
            return lab.name
    unfinished = {lab.name for lab in graded if not all(part.is_passed for part in lab.parts)}
    names = [*unfinished] or lab_names()
    if len(names) != 1 and selected_parts(root()) is None:
        usage("no recent failure to explain, so which lab? Add LAB=1 or PART=1b, for example")
    finished = {lab.name for lab in graded} - unfinished
    return next((name for name in lab_names() if name in names and name not in finished), names[0])


def _chosen(
    lab: Lab, part: str, promise: str, known: dict[str, tuple[str, ...]]
) -> tuple[str, str]:
    """Return the promise and part for the hint: the named promise, or else a broken one, or else an unfinished one.

    Among broken promises, the one that was shown last is preferred.
    """
    report = last_report(lab.name)
    results = [
        (result, of.code)
        for graded in (report.labs if report else ())
        if graded.name == lab.name
        for of in graded.parts
        for result in (of.together if of.together and broken(of.together) else of).promises
        if hints.key_of(known, result.code, of.code) in known and of.code.startswith(part)
    ]
    latest = failure_shown_last()
    results.sort(key=lambda found: (lab.name, found[1], found[0].code) != latest)
    codes = list(dict.fromkeys(key.rpartition(".")[2] for key in known))
    if promise:
        named = [code for code in codes if code.lower() == promise.lower()]
        if not named:
            raise NoSuchThing("promise with hints", promise, codes)
        results = [found for found in results if found[0].code == named[0]]
    for wanted in (BROKEN, (State.UNKNOWN,), (State.NOT_STARTED,)):
        for result, of_part in results:
            if result.state in wanted:
                return result.code, of_part
    if promise:
        return named[0], part or (results[0][1] if results else "")
    if results:
        listed = ", ".join(dict.fromkeys(result.code for result, _ in results))
        usage(
            f"all promises of {lab.name} with hints are kept so far; name a FUNCTION=, or a PROMISE=: {listed}"
        )
    begin = (p.code for of in lab.parts if of.code.startswith(part) for p in of.promises)
    return next((code for code in begin if code in codes), codes[0]), part
