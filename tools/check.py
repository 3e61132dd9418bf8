"""Defines and runs distlab's own checks. Without options, it runs those of `make test-all`.

CONTRIBUTING.md describes the three tiers. The second is in tools/second_tier.py, and the others are lists of rows.
The steps of a row share the cores (tools/steps.py), and a run stops after the first row that fails.
The steps only run other tools, whose settings are in pyproject.toml and biome.json.
"""

import argparse
import os
import signal
import sys
import time
import tomllib
from collections.abc import Sequence

from tools.pythons import VERSIONS
from tools.steps import PROGRESS, PYTEST, ROOT, Step, Totals, pass_all

Row = tuple[Step, ...]

TYPED = ("src", "tools", "labs", "grading", "solutions")
QUICK = 80
"""The seconds after which `make check` interrupts the steps that are still running."""
JUDGING = 45
"""The seconds of that limit that ``tools.judge`` may use. It runs first, on all cores."""
QUICK_PROGRESS = 10
"""The seconds between two lines of progress in `make test`."""
SEED_MINUTES = 120
"""The CPU minutes for new seeds in the nightly run."""

BYTECODE = Step("bytecode", ("python", "-m", "compileall", "-q", *TYPED, "tests"))
"""Tests start thousands of Python processes. If bytecode caching is disabled, each would recompile these files."""
TYPES = Step("types", ("python", "-m", "tools.typecheck"))
LAYERS = Step("layers", ("lint-imports",))
JAVASCRIPT = Step("javascript", ("npm", "run", "--silent", "check"))
DURATIONS = ("--durations=10", "--durations-min=1")
UNTIL_CHANGED = (*PYTEST, "-p", "tools.passed")
ALGORITHMS = ("tests/check", "tests/explore")
JOBS = "tests/jobs"
GRADING = ("tests/course", "tests/grade", "tests/grader", "tests/steps")
LONG = (
    "tests/docs",
    "tests/labs",
    *GRADING,
    "tests/live",
    "tests/pictures",
    "tests/tools",
    "tests/cli",
)
"""The directories of the long tests. `make test` runs all other tests, and a few files of these."""
SOAK = "tests/soak"
"""Tests that take minutes each, and overload the machine."""
GRADERS = "tests/grader/test_graders.py"
"""The test file that grades all mutants, solutions and variants, in its first test for each lab."""


def first_rows() -> list[Row]:
    """Return the checks that take only seconds."""
    return [
        (BYTECODE,),
        (Step("lint", ("ruff", "check", "--quiet")),),
        (Step("format", ("ruff", "format", "--check", "--quiet")),),
    ]


def quick_paths() -> list[str]:
    """Return the quick tests, which pytest also runs when it has no arguments."""
    settings = tomllib.loads((ROOT / "pyproject.toml").read_text())
    return list(settings["tool"]["pytest"]["testpaths"])


def quick_rows() -> list[Row]:
    """Return the checks of `make test`. Four pytest processes share the tests."""
    grader = [path for path in quick_paths() if path.startswith(LONG)]
    engine = [path for path in quick_paths() if path not in (*grader, *ALGORITHMS, JOBS)]
    command = (*PYTEST, "-rfE", "-m", "not slow and not nightly")
    tests = (
        Step("algorithms", (*command, *ALGORITHMS), sums_up=True),
        Step("engine tests", (*command, *engine), sums_up=True),
        Step("grader tests", (*command, *grader), sums_up=True),
        Step("job tests", (*command, JOBS), sums_up=True),
    )
    return [*first_rows(), (LAYERS, *tests)]


def slow_steps() -> Row:
    """Return the checks that would make a newcomer wait for `make test`."""
    command = (*PYTEST, *DURATIONS, "-m", "slow and not nightly", *quick_paths())
    return TYPES, Step("slow tests", command, sums_up=True)


def long_steps() -> Row:
    """Return the first tier's tests in ``LONG``, except for the quick ones and ``GRADERS``."""
    options = (*DURATIONS, "-m", "not nightly", *_ignoring(*quick_paths(), GRADERS))
    clusters = _files(*(f"tests/cli/test_{name}*.py" for name in ("kafka", "log")))

    def live(name: str, *paths: str) -> Step:
        """These results depend on the machine's load, so they are never cached."""
        return Step(name, (*PYTEST, *options, *paths), sums_up=True, lane="live")

    def simulated(name: str, *paths: str) -> Step:
        return Step(name, (*UNTIL_CHANGED, *options, *paths), sums_up=True, lane="simulated")

    return (
        live("clusters", *clusters),
        live("real processes", "tests/live", "tests/hosted", "tests/pictures", "tests/tools"),
        live("commands", *_ignoring(*clusters), "tests/cli"),
        simulated("documentation", "tests/docs"),
        simulated("labs", "tests/labs"),
        simulated("grading", *GRADING),
    )


def graders() -> Step:
    """Return the step that tests the graders. It takes the CPU time that the others leave, so it has no time limit."""
    command = (*PYTEST, *DURATIONS, "--timeout=0", "-m", "not nightly", GRADERS)
    return Step("graders", command, sums_up=True, niceness=19)


def ci_rows() -> list[Row]:
    """Return the rest of the first tier, which CI runs after `make test`."""
    return [(JAVASCRIPT, *slow_steps(), *long_steps(), graders())]


def third_rows(*more: Step) -> list[Row]:
    """Return the tests of the third tier: the soak tests and the other Pythons, next to ``more`` steps."""
    # The soak tests load the machine as far as the systems can bear, so no live run may be added to that.
    steps = [Step("soak", (*PYTEST, *DURATIONS, SOAK), sums_up=True, lane="live")]
    for version in _other_versions():
        command = ("python", "-m", "tools.pythons", version)
        steps.append(Step(f"Python {version}", command, sums_up=True, lane="live"))
    return [(BYTECODE,), (*steps, *more)]


def searches(minutes: float) -> Row:
    """Return the searches of the third tier. The new seeds get ``minutes`` of CPU time."""
    command = ("python", "-m", "tools.new_seeds", f"--minutes={minutes}")
    seeds = Step("new seeds", command, sums_up=True, niceness=19)
    pairs = Step("bug pairs", ("python", "-m", "tools.bug_pairs"), sums_up=True, niceness=19)
    return pairs, seeds


def all_rows() -> list[Row]:
    """Return the checks of `make test-all`, which then also runs the second tier."""
    return [*quick_rows(), *ci_rows(), *third_rows()]


def _other_versions() -> list[str]:
    running = f"{sys.version_info.major}.{sys.version_info.minor}"
    return [version for version in VERSIONS if version != running]


def _files(*patterns: str) -> list[str]:
    return sorted(str(file.relative_to(ROOT)) for one in patterns for file in ROOT.glob(one))


def _ignoring(*paths: str) -> list[str]:
    return [f"--ignore={path}" for path in paths]


def check_touched(since: str) -> bool:
    """Check the changes since the commit ``since``, or since this branch left main if ``since`` is empty."""
    from tools.touched import changed_files, tests_touched

    end = time.monotonic() + QUICK
    changed = changed_files(since)
    files = [test for test in tests_touched(changed) if not test.startswith((GRADERS, SOAK))]
    print(
        f"changed files: {len(changed)}; files of tests that can see it: {len(files)}", flush=True
    )
    judge = ("python", "-m", "tools.judge", f"--since={since}")
    judgement = (Step("judgement", judge, sums_up=True),)
    is_of_labs = any(path.startswith(("grading/", "labs/", "solutions/")) for path in changed)
    is_good = all(map(pass_all, first_rows()))
    if is_good and any(path.endswith((".js", ".cjs", ".mjs")) for path in changed):
        is_good = pass_all((JAVASCRIPT,))
    if is_good and is_of_labs:
        is_good = pass_all(judgement, time.monotonic() + JUDGING)
    if is_good:
        command = (*UNTIL_CHANGED, f"--seconds={end - time.monotonic():.0f}", *files)
        tests = (Step("tests", command, sums_up=True),) if files else ()
        is_good = pass_all((TYPES, LAYERS, *tests, *(() if is_of_labs else judgement)), end)
    print(
        "",
        "No fault was found. Where it says `part`, the next `make check` goes on."
        if is_good
        else "FAIL: see above. What has no line here was not checked.",
        "Only `make test-all` checks everything. One file of tests alone, and one promise:",
        f"  .venv/bin/pytest {files[0] if files else 'tests/sim/test_disk.py'}",
        "  .venv/bin/distlab grade --lab 2 --part g3 --promise CG-S3 --solution reference",
        sep="\n",
    )
    return is_good


def check_rows(rows: Sequence[Row], is_quick: bool) -> bool:
    """Run the rows until one fails, and end with the numbers of tests."""
    totals = Totals()
    interval = QUICK_PROGRESS if is_quick else PROGRESS
    is_good = all(pass_all(row, totals=totals, progress_seconds=interval) for row in rows)
    print(totals, flush=True)
    return is_good


def check_second_tier(seconds: float) -> bool:
    """Run the second tier for at most this long."""
    from tools import second_tier

    return second_tier.run(time.monotonic() + seconds)


def main(arguments: Sequence[str] = ()) -> int:
    """Return 0 if every step passes, 1 if a step fails, and 130 after Ctrl-C."""
    for number in (signal.SIGTERM, signal.SIGHUP):  # also stop the steps when terminated
        signal.signal(number, signal.default_int_handler)
    parser = argparse.ArgumentParser(description=__doc__)
    tier = parser.add_mutually_exclusive_group()
    tier.add_argument("--touched", action="store_true", help="run only the affected checks")
    tier.add_argument("--quick", action="store_true", help="run only the quick checks")
    tier.add_argument("--ci", action="store_true", help="run the rest of the first tier")
    tier.add_argument("--second", action="store_true", help="run or continue the second tier")
    tier.add_argument("--nightly", action="store_true", help="run the third tier")
    tier.add_argument("--searches", action="store_true", help="try new seeds and bug pairs")
    parser.add_argument(
        "--seconds", type=float, default=float("inf"), help="a time limit for the second tier"
    )
    parser.add_argument("--since", default="", help="with --touched: the commit before the change")
    parser.add_argument(
        "--minutes", type=float, default=SEED_MINUTES, help="CPU time for new seeds"
    )
    parser.add_argument("--step", action="append", help="run only the step with this name")
    asked = parser.parse_args(arguments)
    if asked.ci or asked.nightly:
        os.environ["DISTLAB_NO_SKIPS"] = "1"
    if asked.quick:
        rows = quick_rows()
    elif asked.ci:
        rows = ci_rows()
    elif asked.nightly:
        rows = third_rows(*searches(asked.minutes))
    elif asked.searches:
        rows = [searches(asked.minutes)]
    else:
        rows = all_rows()
    if asked.step and asked.second:
        parser.error("the second tier has no steps; to run one file, use pytest -m nightly FILE")
    if asked.step:
        names = [step.name for row in rows for step in row]
        if not set(asked.step) <= set(names):
            parser.error(f"--step takes one of these: {', '.join(names)}")
        rows = [tuple(step for step in row if step.name in asked.step) for row in rows]
    try:
        if asked.touched:
            is_good = check_touched(asked.since)
        elif asked.second:
            is_good = check_second_tier(asked.seconds)
        else:
            is_good = check_rows(rows, asked.quick)
            is_partial = asked.quick or asked.ci or asked.nightly or asked.searches or asked.step
            if is_good and not is_partial:
                is_good = check_second_tier(asked.seconds)
        return 0 if is_good else 1
    except KeyboardInterrupt:
        print("\nstopped: no check is running any more", flush=True)
        return 130


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
