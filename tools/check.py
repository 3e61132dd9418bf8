"""Defines and runs distlab's own checks. Without options, it runs those of `make test-all`.

CONTRIBUTING.md describes them. Each is a list of rows. The steps of a row share the cores (tools/steps.py), and a run
stops after the first row that fails. Which tests share a process, and their order, depend only on the files in the
tree. The steps only run other tools, whose settings are in pyproject.toml and biome.json.
"""

import argparse
import os
import re
import signal
import sys
import tomllib
from collections.abc import Sequence

from distlab.live.system.machine import usable_cores
from tools import system_tests, touched
from tools.steps import BIN, PROGRESS, PYTEST, ROOT, Step, Totals, pass_all

Row = tuple[Step, ...]

TYPED = ("src", "tools", "labs", "grading", "solutions")
QUICK_PROGRESS = 10
"""The seconds between two lines of progress in `make test`."""
SEED_MINUTES = 120
"""The CPU minutes for new seeds in the nightly run."""

BYTECODE = Step("bytecode", ("python", "-m", "compileall", "-q", *TYPED, "tests"))
"""Tests start thousands of Python processes. If bytecode caching is disabled, each would recompile these files."""
TYPES = Step("types", ("python", "-m", "tools.typecheck"))
JAVASCRIPT = Step("javascript", ("npm", "run", "--silent", "check"))
IN_THE_GATE = (*PYTEST, "-rfEs", "-m", "not system or protects")
DURATIONS = ("--durations=10", "--durations-min=5")
GRADERS = "tests/grader/test_graders.py"
"""The test file that grades all solutions and mutants, and the variants of the first labs."""
SWEEP_FILES = (
    *(f"tests/explore/test_{name}.py" for name in ("twin", "inside", "schedule")),
    *(f"tests/check/test_{name}.py" for name in ("agreement", "linear", "benchmark")),
)
"""These files would double the time of `make test`, so the rest of the gate runs them."""
SWEEPS = Step("sweeps", (*IN_THE_GATE, *SWEEP_FILES), sums_up=True)


def quick_paths() -> list[str]:
    """Return the tests of `make test`, which pytest also runs when it has no arguments."""
    settings = tomllib.loads((ROOT / "pyproject.toml").read_text())
    return list(settings["tool"]["pytest"]["testpaths"])


def quick_rows() -> list[Row]:
    """Return the checks of `make test`. Four pytest processes share the tests."""
    algorithms, jobs = ["tests/check", "tests/explore"], ["tests/jobs"]
    others = [path for path in quick_paths() if path not in algorithms + jobs]
    grader = [path for path in others if path.count("/") > 1]
    engine = [path for path in others if path not in grader]
    ignored = [f"--ignore={file}" for file in SWEEP_FILES]
    tests = (
        Step("grader tests", (*IN_THE_GATE, *grader), sums_up=True),
        Step("engine tests", (*IN_THE_GATE, *engine), sums_up=True),
        Step("job tests", (*IN_THE_GATE, *jobs), sums_up=True),
        Step("algorithms", (*IN_THE_GATE, *ignored, *algorithms), sums_up=True),
    )
    return [
        (BYTECODE,),
        (Step("lint", ("ruff", "check", "--quiet")),),
        (Step("format", ("ruff", "format", "--check", "--quiet")),),
        (*tests, Step("layers", ("lint-imports",))),
    ]


def gate_rows() -> list[Row]:
    """Return the checks that `.ci/run` runs after `make test`. The longest steps come first."""
    # The graders use the CPU time that the other steps leave, so they can take any time.
    command = (*IN_THE_GATE, "--timeout=0", GRADERS)
    graders = Step("graders", command, sums_up=True, niceness=19)
    steps = (
        _tests("labs", "tests/labs"),
        _tests("commands", "tests/cli", lane="live"),
        _tests("grading", "tests/course", "tests/grade", "tests/grader", "tests/steps"),
        _tests("documentation", "tests/docs"),
        _tests("real processes", "tests/live", "tests/hosted", lane="live"),
        _tests("tools", "tests/tools", "tests/pictures", "tests/soak"),
        SWEEPS,
    )
    return [(graders, *steps, TYPES, JAVASCRIPT)]


def touched_rows(changed: Sequence[str]) -> list[Row]:
    """Return the checks of `make check`: `make test`, the types, and the gate's tests next to the changed files."""
    steps = []
    for path in touched.test_paths(changed, (*quick_paths(), GRADERS, system_tests.ALONE)):
        # A changed test file runs whole, because all of its tests may be outside the gate.
        whole = Step(path, (*PYTEST, path), sums_up=True)
        steps.append(whole if path.endswith(".py") else _tests(path, path))
    if any(re.match(r"(src/distlab|tests)/(check|explore)/", path) for path in changed):
        steps.append(SWEEPS)
    for lab in touched.labs(changed):
        command = (*IN_THE_GATE, "-k", f"{lab}_", "tests/labs", GRADERS)
        steps.append(Step(lab, command, sums_up=True))
    if any(path.endswith((".js", ".cjs", ".mjs")) for path in changed):
        steps.append(JAVASCRIPT)
    return [*quick_rows(), (*steps, TYPES)]


def _tests(name: str, *paths: str, lane: str = "") -> Step:
    ignored = [f"--ignore={path}" for path in (*quick_paths(), GRADERS)]
    return Step(name, (*IN_THE_GATE, *DURATIONS, *ignored, *paths), sums_up=True, lane=lane)


def large_tests() -> Step:
    """Return the step that repeats the gate's sweeps with their large sizes (tests/sizes.py)."""
    tests = sorted(ROOT.glob("tests/*/test_*.py"))
    files = [str(each) for each in tests if re.search(r"(?m)^from tests.*sizes", each.read_text())]
    command = ("env", "DISTLAB_LARGE_TESTS=1", str(BIN / "pytest"), "--quiet", *files)
    return Step("large tests", command, sums_up=True)


def searches(minutes: float) -> Row:
    """Return the nightly searches. The new seeds get ``minutes`` of CPU time."""
    command = ("python", "-m", "tools.new_seeds", f"--minutes={minutes}")
    seeds = Step("new seeds", command, sums_up=True, niceness=19)
    pairs = Step("bug pairs", ("python", "-m", "tools.bug_pairs"), sums_up=True, niceness=19)
    return pairs, seeds


def all_rows() -> list[Row]:
    """Return the checks of `make test-all`, which then also runs the other system tests."""
    return [*quick_rows(), *gate_rows(), (large_tests(),)]


def check_rows(rows: Sequence[Row], interval: float = PROGRESS) -> bool:
    """Run the rows until one fails, name the steps that were not reached, and end with the numbers of tests."""
    totals, waiting, is_good = Totals(), list(rows), True
    while waiting and is_good:
        row = waiting.pop(0)
        is_good = pass_all(row, totals=totals, progress_seconds=interval, at_once=usable_cores())
    if not_reached := [step.name for row in waiting for step in row]:
        print("Not reached:", ", ".join(not_reached))
    print(totals, flush=True)
    return is_good


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__)
    checks = parser.add_mutually_exclusive_group()
    checks.add_argument("--touched", action="store_true", help="run the checks of `make check`")
    checks.add_argument("--quick", action="store_true", help="run the checks of `make test`")
    checks.add_argument("--ci", action="store_true", help="run the rest of the gate")
    checks.add_argument("--system", "--second", action="store_true", help="run other system tests")
    checks.add_argument("--nightly", action="store_true", help="run the nightly checks")
    checks.add_argument("--searches", action="store_true", help="try new seeds and bug pairs")
    parser.add_argument("--only", default="", help="with --system: a word in the files' paths")
    parser.add_argument("--since", default="", help="with --touched: the commit before the change")
    parser.add_argument("--minutes", type=float, default=SEED_MINUTES, help="CPU time for seeds")
    parser.add_argument("--step", action="append", help="run only the step with this name")
    return parser


def _rows(asked: argparse.Namespace) -> list[Row]:
    if asked.touched:
        return touched_rows(touched.changed_files(asked.since))
    if asked.quick:
        return quick_rows()
    if asked.ci:
        return gate_rows()
    if asked.nightly:
        return [(BYTECODE,), (large_tests(), *searches(asked.minutes))]
    if asked.searches:
        return [searches(asked.minutes)]
    return [(BYTECODE,)] if asked.system else all_rows()


def _check(asked: argparse.Namespace, rows: Sequence[Row]) -> bool:
    if asked.system:
        return all(map(pass_all, rows)) and system_tests.run(asked.only)
    is_good = check_rows(rows, QUICK_PROGRESS if asked.quick or asked.touched else PROGRESS)
    if asked.touched:
        print("Only the steps above ran. Run .ci/run for the other tests and graders.")
    if any((asked.touched, asked.quick, asked.ci, asked.nightly, asked.searches, asked.step)):
        return is_good
    if not is_good:
        print("Not reached: the other system tests")
    return is_good and system_tests.run("")


def main(arguments: Sequence[str] = ()) -> int:
    """Return 0 if every step passes, 1 if a step fails, and 130 after Ctrl-C."""
    for number in (signal.SIGTERM, signal.SIGHUP):  # also stop the steps when terminated
        signal.signal(number, signal.default_int_handler)
    parser = _parser()
    asked = parser.parse_args(arguments)
    if asked.ci or asked.nightly:
        os.environ["DISTLAB_NO_SKIPS"] = "1"
    rows = _rows(asked)
    if asked.step:
        names = [step.name for row in rows for step in row]
        if not set(asked.step) <= set(names):
            parser.error(f"--step takes one of these: {', '.join(names)}")
        rows = [tuple(step for step in row if step.name in asked.step) for row in rows]
    try:
        return 0 if _check(asked, rows) else 1
    except KeyboardInterrupt:
        print("\nstopped: no check is running any more", flush=True)
        return 130


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
