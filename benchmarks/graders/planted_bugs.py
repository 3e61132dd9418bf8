"""How often a failure report names the function that contains a planted bug, and how long a report takes.

    python -m benchmarks.graders.planted_bugs DIRECTORY [--bugs 60] [--seed 1]
    python -m benchmarks.graders.planted_bugs --mutants 40 [--seed 1]

DIRECTORY holds correct solutions, as ``lab2_log/election.py`` or ``AUTHOR/lab2_log/election.py``. They should not be
derived from the reference, because the bug would then be in the only function that differs from it.

Each bug deletes or edits one random statement. One part is graded up to its first failure, which is then located with
and without the reference. A bug is skipped if the program crashes first, because a crash has a traceback, or if the
unit tests and the first runs do not expose it.

With ``--mutants``, random mutants of all labs are graded as a student's program. The result is the CPU time, including
child processes, between a part's verdict and its report, which explains all broken promises.
"""

from __future__ import annotations

import argparse
import ast
import contextlib
import gc
import os
import shutil
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from random import Random
from typing import NamedTuple

from msgspec.structs import replace

from distlab.course.assignments.loading import load_lab
from distlab.grade.lab import Part, UnitTest
from distlab.grade.limits.cpu_limit import Silence, processor_time
from distlab.grade.runs.perform import judge, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import (
    Solution,
    find_mutant,
    lab_names,
    layers_of,
    load_solution,
    patch,
    root,
    solutions_folder,
)
from distlab.grader.engine.grading import Grading
from distlab.grader.failures.cause.coverage import definitions
from distlab.grader.failures.cause.locator import Locator
from distlab.grader.failures.counterexample import load
from distlab.grader.failures.explain import Explainer, Found
from distlab.grader.failures.failure_location import decisive_line
from distlab.grader.failures.known_bugs import likeness
from distlab.grader.failures.recording import record
from distlab.grader.reports.diagnosis import Place, places_of
from distlab.grader.sandbox.copies import in_copy

EVENTS = 100_000
"""The number of events after which the search for a failure ends."""

TARGET_SECONDS = 5

OPERATORS: dict[type, type] = {
    ast.Lt: ast.LtE,
    ast.LtE: ast.Lt,
    ast.Gt: ast.GtE,
    ast.GtE: ast.Gt,
    ast.Eq: ast.NotEq,
    ast.NotEq: ast.Eq,
    ast.Add: ast.Sub,
    ast.Sub: ast.Add,
    ast.And: ast.Or,
    ast.Or: ast.And,
}
DELETABLE = (ast.Expr, ast.Assign, ast.AugAssign, ast.Delete, ast.If, ast.For)


class Bug(NamedTuple):
    file: Path
    function: str
    change: str
    source: str

    def is_named(self, places: Sequence[Place], among: int = 3) -> bool:
        wanted = (self.file.name, self.function.rpartition(".")[2])
        frames = (place.frame for place in places[:among])
        return wanted in [(Path(frame.file).name, frame.function) for frame in frames]


class Outcome(NamedTuple):
    promise: str
    test: Scenario | str
    """The minimized scenario, or the name of the unit test."""
    with_reference: list[Place]
    without_reference: list[Place]
    seconds: float
    """The CPU time of minimizing the failure, locating and describing it, and comparing it with known bugs."""


def statements(file: Path) -> list[tuple[str, ast.stmt]]:
    """Return the statements of all functions, except for docstrings and logging calls."""
    return [
        (name, node)
        for name, function in definitions(ast.parse(file.read_text()))
        for node in ast.walk(function)
        if isinstance(node, ast.stmt)
        and node is not function
        and not (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant))
        and not ast.unparse(node).startswith(("self.log.", "server.log."))
    ]


def plant(file: Path, number: int, deletes: bool, random: Random) -> Bug | None:
    """Delete or edit the file's statement with this number. Return None if the statement cannot be changed that way."""
    function, chosen = statements(file)[number]
    tree = ast.parse(file.read_text())
    block, statement = next(
        (field, node)
        for parent in ast.walk(tree)
        for _, field in ast.iter_fields(parent)
        if isinstance(field, list)
        for node in field
        if isinstance(node, ast.stmt)
        and (node.lineno, node.col_offset) == (chosen.lineno, chosen.col_offset)
    )
    if deletes:
        if not isinstance(statement, DELETABLE):
            return None
        block.remove(statement)
        block += [] if block else [ast.Pass()]
    elif not edit(statement, random):
        return None
    change = f"{'deleted' if deletes else 'edited'} line {chosen.lineno}"
    return Bug(file, function, change, ast.unparse(tree))


def edit(statement: ast.stmt, random: Random) -> bool:
    """Change one operator or constant in the statement, excluding nested statements. Return whether there was one."""
    edits: list[tuple[ast.AST, str, object]] = []
    for expression in ast.iter_child_nodes(statement):
        for node in ast.walk(expression) if isinstance(expression, ast.expr) else ():
            match node:
                case ast.Compare(ops=[operator]) if type(operator) in OPERATORS:
                    edits.append((node, "ops", [OPERATORS[type(operator)]()]))
                case ast.BinOp(op=op) | ast.BoolOp(op=op) if type(op) in OPERATORS:
                    edits.append((node, "op", OPERATORS[type(op)]()))
                case ast.Constant(value=int(value)):
                    edits.append((node, "value", not value if type(value) is bool else value + 1))
    if edits:
        setattr(*random.choice(edits))
    return bool(edits)


def random_bugs(directory: Path, seed: int) -> Iterator[Bug]:
    random = Random(seed)
    files = sorted(directory.glob("**/lab*_*/*.py"))
    places = [(file, number) for file in files for number in range(len(statements(file)))]
    random.shuffle(places)
    for file, number in places:
        if bug := plant(file, number, random.random() < 0.5, random):
            yield bug


class FirstFailure(Grading):
    """A grading that ends at the first failure or crash, or after :data:`EVENTS` events."""

    def find(self) -> Found | None:
        with contextlib.suppress(InterruptedError):
            self._run_all_tests("")
        first = next(iter(self._findings.broken.values()), None)
        return None if first is None or first.shown.problem else first

    def _report_lost(self) -> None:
        if self._findings.broken or self._crashes.crashed or self.events.total() > EVENTS:
            raise InterruptedError


def loaded(bug: Bug) -> tuple[Part, Solution]:
    lab = load_lab(bug.file.parent.name)
    part = next(part for part in lab.parts if bug.file.stem in part.modules)
    return part, load_solution(lab, part)


def cpu_seconds() -> float:
    return sum(os.times()[:4])


def evaluate(bug: Bug) -> Outcome | None:
    sys.stdout = Silence()
    part, solution = loaded(bug)
    lab = solution.lab
    processor_time.share = 0.4  # a bug that hangs is skipped anyway
    found = FirstFailure(lab, replace(part, exhaustive=()), solution, guard_runs=0).find()
    processor_time.share = 1
    if found is None:
        return None
    began = cpu_seconds()
    with contextlib.closing(
        Explainer(lab, part, solution, 1, "reference", lambda: None)
    ) as explainer:
        shown = explainer.smaller(found)
    if found.promise is not None:
        likeness(lab, part, solution)
    seconds = cpu_seconds() - began
    promise, test = found.unit_test or (found.promise, load(shown.counterexample).scenario)
    assert promise is not None
    blind, recording = found.shown, None
    if isinstance(test, Scenario):
        recording = record(part, solution, test)
        line = decisive_line(recording.performance, judge(promise, recording.performance), solution)
        blind = replace(shown, decisive=line, cause=None)
    blind = Locator(part, solution, uses_reference=False).located(blind, promise, test, recording)
    name = test.name if isinstance(test, UnitTest) else test
    return Outcome(promise.code, name, places_of(shown), places_of(blind), seconds)


def passes(bug: Bug, outcome: Outcome) -> bool:
    """Return whether the program that is now in ``labs/`` passes the test that exposed the bug."""
    sys.stdout = Silence()
    part, solution = loaded(bug)
    promise = next(promise for promise in part.promises if promise.code == outcome.promise)
    if isinstance(outcome.test, str):
        tests = (test for test in promise.unit_tests if test.name == outcome.test)
        return not any(test.check(solution).is_broken for test in tests)
    performance = perform(part, solution, outcome.test)
    return performance.problem is None and not judge(promise, performance).is_broken


def outcomes(directory: Path, seed: int) -> Iterator[tuple[Bug, Outcome | None]]:
    """Plant one bug after the other in the project at :func:`root`. The outcome of a skipped bug is None."""
    for bug in random_bugs(directory, seed):
        lab = load_lab(bug.file.parent.name)
        if not any(bug.file.stem in part.modules for part in lab.parts):
            continue
        folder = root() / "labs" / lab.name
        shutil.copytree(bug.file.parent, folder, dirs_exist_ok=True)
        (folder / bug.file.name).write_text(bug.source)
        outcome = in_copy(evaluate, bug)
        shutil.copy(bug.file, folder)
        yield bug, outcome if outcome and in_copy(passes, bug, outcome) else None


def measure(directory: Path, count: int, seed: int) -> None:
    tally, seconds = Counter[str](), list[float]()
    for bug, outcome in outcomes(directory, seed):
        if outcome is None:
            tally["skipped"] += 1
            continue
        seconds.append(outcome.seconds)
        line = (
            f"{bug.file.name} {bug.function}, {bug.change}: {outcome.promise}, {seconds[-1]:.1f} s"
        )
        for mode in ("with_reference", "without_reference"):
            places = getattr(outcome, mode)
            label = places[0].label if places else "none"
            is_named = bug.is_named(places)
            tally[f"{mode}: named first"] += bug.is_named(places, among=1)
            tally[f"{mode}: named"] += is_named
            tally[f"{mode}: label {label}, {'right' if is_named else 'wrong'}"] += 1
            line += f"; {label} {'right' if is_named else 'WRONG'}"
        print(line, flush=True)
        if len(seconds) == count:
            break
    print(f"\n{len(seconds)} bugs")
    for what, times in sorted(tally.items()):
        print(f"{times:4} {what}")
    print_times(seconds)


def print_times(seconds: list[float]) -> None:
    if seconds:
        ninth_decile = sorted(seconds)[(9 * len(seconds) - 1) // 10]
        print(f"Explaining took at most {ninth_decile:.1f} CPU seconds for nine bugs in ten,")
        fast = sum(each <= TARGET_SECONDS for each in seconds)
        print(f"and at most {TARGET_SECONDS} CPU seconds for {fast} of {len(seconds)}.")


def mutants_of(lab_name: str) -> list[tuple[str, str, str]]:
    """Return the lab, part and name of each mutant."""
    lab = load_lab(lab_name)
    load_solution(lab, lab.parts[0], "reference")
    return [(lab_name, mutant.part, mutant.name) for mutant in lab.mutants()]


def copy_reference(lab_name: str) -> None:
    """Copy the reference to ``labs/``, with a ``pass`` in each function, because the locator skips equal functions."""
    for file in (solutions_folder(lab_name) / "reference").glob("*.py"):
        tree = ast.parse(file.read_text())
        for _, function in definitions(tree):
            function.body.insert(ast.get_docstring(function) is not None, ast.Pass())
        (root() / "labs" / lab_name / file.name).write_text(ast.unparse(tree))


def explain_mutant(lab_name: str, part_code: str, name: str) -> tuple[float, int, int]:
    """Grade a mutant. Return the CPU time of its report, its number of broken promises, and how many have a cause.

    The mutant is patched into the loaded program, so replacing a function never removes the bug, and the locator
    cannot stop early.
    """
    sys.stdout = Silence()
    lab = load_lab(lab_name)
    part = lab.part(part_code)
    solution = load_solution(lab, part)
    solution.folders += tuple(layers_of(lab, part, f"mutant:{name}", "reference").folders[1:])
    patch(lab, find_mutant(lab, name))
    gc.freeze()  # as in the grader's child process
    began: list[float] = []
    result = Grading(lab, part, solution).grade(on_verdict=lambda _: began.append(cpu_seconds()))
    breaks = [promise.broken for promise in result.promises if promise.broken]
    return cpu_seconds() - began[0], len(breaks), sum(each.cause is not None for each in breaks)


def measure_mutants(count: int, seed: int) -> None:
    mutants = [mutant for lab_name in lab_names() for mutant in in_copy(mutants_of, lab_name)]
    for lab_name in lab_names():
        copy_reference(lab_name)
    times = []
    for mutant in Random(seed).sample(mutants, min(count, len(mutants))):
        seconds, broken, located = in_copy(explain_mutant, *mutant)
        print(
            f"{' '.join(mutant)}: {broken} broken, {located} located, {seconds:.1f} s", flush=True
        )
        times.append(seconds)
    print_times(times)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument("directory", type=Path, nargs="?")
    source.add_argument("--mutants", type=int)
    parser.add_argument("--bugs", type=int, default=60)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    if options.directory and not any(options.directory.glob("**/lab*_*/*.py")):
        parser.error(f"{options.directory} has no solutions, such as lab2_log/election.py")
    sys.dont_write_bytecode = True  # Python would miss an edit that keeps a file's size
    with tempfile.TemporaryDirectory() as project:
        ignored = shutil.ignore_patterns("__pycache__")
        shutil.copytree(root() / "labs", Path(project, "labs"), ignore=ignored)
        for name in ("grading", "solutions"):
            Path(project, name).symlink_to(root() / name)
        os.environ["DISTLAB_ROOT"] = project
        if options.directory:
            measure(options.directory.resolve(), options.bugs, options.seed)
        else:
            measure_mutants(options.mutants, options.seed)


if __name__ == "__main__":
    main()
