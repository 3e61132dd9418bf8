"""Measures which other parts' solution code the grading of each part needs, and writes ``grading/LAB/needs.json``.

A part is graded with only its own solution blocks filled in. Whenever the grading reaches the placeholder of
another part, that part is filled in too. If the verdicts still differ from those of the whole reference, every
part is filled in, and then each one that makes no difference is removed again. Finally, the later parts are
replaced by their fakes in ``grading/LAB/fakes/``, as far as that changes no verdict. For each later part, the
checks that must not run with its fakes or stubs are listed. Those that merely stop at a stub may run.

    python -m tools.part_needs [--check] [--outdated] [--runs N] [--part CODE] [LAB ...]
"""

import re
import sys
import tempfile
from collections.abc import Collection
from contextlib import closing
from functools import cache
from pathlib import Path
from types import CodeType
from unittest import mock

import click
import msgspec

from distlab.core.overlay import overlay
from distlab.course.assignments.loading import load_lab
from distlab.course.publish.skeleton import Style, derive
from distlab.grade.lab import Lab, Part, Step
from distlab.grade.loading.needs import Needs, fake_of, measured_needs, needs_of
from distlab.grade.loading.withholding import Withholding
from distlab.grade.problems import SETTLED
from distlab.grade.project.layout import lab_names, root, solutions_folder
from distlab.grade.project.markers import blocks
from distlab.grade.solution import Solution
from distlab.grader.engine.grading import Grading
from distlab.grader.engine.step_checks import StepChecks
from distlab.grader.processes.runner import parts_of
from distlab.grader.reports.result import PartResult, PromiseResult, State, StepResult
from distlab.grader.reports.sources import Source, read_label
from distlab.grader.sandbox.copies import Copy

_PLACEHOLDER = re.compile(r'(raise NotImplementedError\()"\d*([A-Z]\d?)"\)')
_REACHED = re.compile(r"placeholder of (\w+)")
_HARMLESS = (*SETTLED, State.NOT_STARTED)


def measure(lab: Lab, part: Part, runs: int | None) -> Needs:
    """Return what the grading of ``part`` needs."""
    codes = [each.code for each in lab.parts]
    whole = cache(lambda: _verdicts(grade(lab, part, runs, codes)))

    def is_as_whole(result: PartResult) -> bool:
        verdicts = _verdicts(result)
        return not _reached(result) and (set(verdicts) == {State.PASSED} or verdicts == whole())

    solved = {part.code}
    while reached := _reached(result := grade(lab, part, runs, solved)) - solved:
        solved |= reached
    if not is_as_whole(result):
        optional = [code for code in reversed(codes) if code not in solved]
        solved = set(codes)
        for code in optional:
            if is_as_whole(grade(lab, part, runs, solved - {code})):
                solved.remove(code)
    needed = [code for code in codes if code in solved - {part.code}]
    mixed = {code for parts in _parts_by_module(lab).values() if len(parts) > 1 for code in parts}
    interleaved = [
        code
        for code in needed
        if code in mixed and not is_as_whole(grade(lab, part, runs, solved, cut=code))
    ]
    faked = [
        code
        for code in needed
        if codes.index(code) > codes.index(part.code)
        and any(fake_of(root(), lab, module).exists() for module in lab.part(code).modules)
    ]
    while faked and not is_as_whole(grade(lab, part, runs, solved, faked=faked)):
        del faked[0]
    needs = Needs(tuple(needed), tuple(faked), tuple(interleaved))
    return msgspec.structs.replace(needs, waits=measure_waits(lab, part, runs, needs))


def measure_waits(
    lab: Lab, part: Part, runs: int | None, needs: Needs
) -> dict[str, tuple[str, ...]]:
    """Return the checks that must not run in the absence of each later part. The ``faked`` parts are absent too."""
    codes = [each.code for each in lab.parts]
    solved = {part.code, *needs.parts}
    later = [code for code in needs.required if codes.index(code) > codes.index(part.code)]
    of_fakes = _failing(lab, part, runs, solved, needs.faked) if needs.faked and part.steps else ()
    waits = dict.fromkeys(needs.faked, of_fakes)
    for code in later:
        failing = _failing(lab, part, runs, solved, [code, *needs.faked])
        waits[code] = tuple(name for name in failing if name not in of_fakes)
    return {code: waits[code] for code in codes if waits.get(code)}


def _failing(
    lab: Lab, part: Part, runs: int | None, solved: Collection[str], absent: Collection[str]
) -> tuple[str, ...]:
    """Return the names for ``Needs.waits``: what our solution does not pass, unless it only stops at a stub."""
    failing: list[str] = []
    while True:
        result = grade(lab, part, runs, solved, faked=absent, waiting=failing)
        found = [name for each in result.promises for name in _culprits(part, each, failing)]
        if not found:
            break
        if set(found) <= set(failing):
            raise click.ClickException(f"{lab.name_of(part)} fails even without {failing}")
        failing += found
    result = grade(lab, part, 0, solved, faked=absent, waiting=failing, has_steps=True)
    steps = zip(part.steps, result.steps or (), strict=True)
    return (
        *dict.fromkeys(failing),
        *(step.section for step, found in steps if found.state not in _HARMLESS),
    )


def _culprits(part: Part, result: PromiseResult, failing: Collection[str]) -> list[str]:
    """Return the checks that must not run because of this result."""
    promise = next(each for each in part.promises if each.code == result.code)
    broken = result.broken
    if broken and broken.found_in is Source.UNIT_TEST:
        return [] if result.state in _HARMLESS else [promise.code, read_label(broken.found)[1]]
    # If most runs crash, they also cost the points of a promise that has only unit tests.
    if broken and (
        not promise.judge or (promise.code in failing and result.state not in _HARMLESS)
    ):
        return [each.code for each in part.promises if each.judge]
    if result.state is State.UNKNOWN and {*result.unseen} <= {one.name for one in promise.needs}:
        return list(result.unseen) or [promise.code]
    return [] if result.state in _HARMLESS else [promise.code]


def is_outdated(lab: Lab, part: Part) -> bool:
    """Return whether the part's entry is missing, names an unknown part, or lacks a part that its tests reach.

    This check has no random runs. It cannot notice a dependency that has become unnecessary.
    """
    needs = measured_needs(root(), lab).get(part.code)
    if needs is None or not set(needs.parts) <= {each.code for each in lab.parts}:
        return True
    return bool(_reached(grade(lab, part, 0, {part.code, *needs.parts})))


def grade(
    lab: Lab,
    part: Part,
    runs: int | None,
    solved: Collection[str],
    *,
    faked: Collection[str] = (),
    cut: str = "",
    waiting: Collection[str] = (),
    has_steps: bool = False,
) -> PartResult:
    """Grade the reference with only the blocks of ``solved`` filled in, and with the fakes of ``faked``.

    The blocks of part ``cut`` are left out of the modules that also have blocks of another part. The checks in
    ``waiting`` do not run.
    """
    given = root() / "grading" / lab.name / "given"
    fakes = (fake_of(root(), lab, m) for code in faked for m in lab.part(code).modules)
    pins = {file.stem: file for file in fakes if file.exists()}
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        for file, parts in _parts_by_module(lab).items():
            filled = set(solved) - {*faked, cut if len(parts) > 1 else ""}
            text = derive(file.read_text(), file.name, Style.BARE, solved=filled)
            (folder / file.name).write_text(_PLACEHOLDER.sub(r'\1"placeholder of \2")', text))

        def graded(_: None) -> PartResult:
            overlay(lab.package, [given, folder], pins, [file.stem for file in given.glob("*.py")])
            solution = Solution(lab, "own", [folder], pins.values())
            names = dict.fromkeys(waiting, tuple(faked))
            with mock.patch.object(Withholding, "waiting", return_value=names):
                result = Grading(lab, part, solution, runs=runs, keep=False, guard_runs=0).grade()
                checks = StepChecks(lab, part, solution)
            steps = _each_step(part, checks) if has_steps else ()
            return msgspec.structs.replace(result, steps=steps)

        with closing(Copy(lambda: graded)) as copy:
            result: PartResult = copy.ask(None)
    return result


def _each_step(part: Part, checks: StepChecks) -> tuple[StepResult, ...]:
    """Check every step, although a student's report leaves out those after a failed run."""
    results: list[StepResult] = []
    earlier: set[str] = set()
    for number, step in enumerate(part.steps, 1):
        state = _state_of(step, checks, set(step.writes) - earlier)
        results.append(StepResult(number, step.title, state))
        earlier.update(step.writes)
    return tuple(results)


def _state_of(step: Step, checks: StepChecks, new: set[str]) -> State:
    """A step is unknown if its checks call none of its ``new`` functions, because it would pass unwritten."""
    called: set[CodeType] = set()
    before = sys.getprofile()
    sys.setprofile(lambda frame, event, argument: called.add(frame.f_code))
    try:
        failure = checks.first_failure(step)
    finally:
        sys.setprofile(before)
    if failure:
        return failure[0].state
    names = {f"{Path(code.co_filename).stem}.{code.co_qualname}" for code in called}
    return State.UNKNOWN if new and new.isdisjoint(names) else State.PASSED


def _parts_by_module(lab: Lab) -> dict[Path, set[str]]:
    files = (solutions_folder(lab.name) / "reference").glob("*.py")
    return {file: {block.part for block in blocks(file.read_text())} for file in files}


def _verdicts(result: PartResult) -> list[State]:
    return [promise.state for promise in result.promises]


def _reached(result: PartResult) -> set[str]:
    """Return the parts whose placeholders were reached."""
    return set(_REACHED.findall(repr(result)))


def write(lab: Lab, needs: dict[str, Needs]) -> None:
    """Write the lab's ``needs.json``, with one line for each part."""
    rows = (
        f' "{code}": {msgspec.json.format(msgspec.json.encode(found), indent=0).decode()}'
        for code, found in needs.items()
    )
    (root() / "grading" / lab.name / "needs.json").write_text("{\n" + ",\n".join(rows) + "\n}\n")


@click.command()
@click.argument("labs", nargs=-1)
@click.option("--runs", type=int, help="random runs per grading; default: as many as in make grade")
@click.option("--check", is_flag=True, help="only compare with the stored files")
@click.option(
    "--part", "only", default="", help="measure only this part, and keep the other entries"
)
@click.option(
    "--outdated", "only_outdated", is_flag=True, help="keep the entries that pass a quick check"
)
def main(
    labs: tuple[str, ...], runs: int | None, check: bool, only: str, only_outdated: bool
) -> None:
    """Measure the dependencies between the parts of each lab."""
    outdated = []
    keeps = bool(only) or only_outdated
    for lab in map(load_lab, labs or lab_names(with_drafts=True)):
        needs = {part.code: needs_of(root(), lab, part) for part in lab.parts} if keeps else {}
        for part in parts_of(lab, only):
            if only_outdated and not is_outdated(lab, part):
                continue
            needs[part.code] = measure(lab, part, runs)
            click.echo(f"{lab.name_of(part)}: {needs[part.code]}")
        if not check:
            write(lab, needs)
        elif any(needs[part.code] != needs_of(root(), lab, part) for part in lab.parts):
            outdated.append(lab.name)
    if outdated:
        sys.exit(f"needs.json is outdated in {', '.join(outdated)}: run make regenerate FRESH=1")


if __name__ == "__main__":
    main()
