"""Runs the second tier: the tests marked ``nightly``, either all of them or as many as fit before a deadline.

Each file gets its own pytest. The order differs between commits, and so must not be able to change a result.
A test that has passed runs again only after its inputs have changed (:mod:`tools.passed`), so a run continues where
the previous one stopped.
"""

import json
import shutil
import subprocess
import tempfile
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from distlab.live.system.machine import usable_cores
from tools.cache import Tree, forget, past_of, with_changed_inputs
from tools.steps import BIN, PYTEST, ROOT, Step, Totals, pass_all
from tools.touched import recent_changes, tests_touched

NEAREST = 50
"""How many affected files go first. A change to the framework affects all, and the others must also get turns."""
TOGETHER = "tests/docs"
"""These files share one pytest, because they share a build of the site."""
LIVE = ("tests/cli", "tests/hosted", "tests/live", "tests/pictures")
"""These tests start clusters that depend on real time, so only one of their files runs at once."""


def run(end: float = float("inf")) -> bool:
    """Run the tier until the monotonic time ``end``, and return whether no test has failed."""
    print("second tier: collecting the tests", flush=True)
    tests = _collected()
    if not tests:
        return False
    tree = Tree(ROOT)
    inputs = {file: tree.inputs_of_tests(file) for file in tests}
    waiting = _not_passed(tests, inputs)
    print(f"second tier: {_count(waiting)} of {_count(tests)} tests are left to run", flush=True)
    commit, changed = recent_changes()
    files = in_order(list(waiting), tests_touched(changed), commit)

    totals = Totals()
    with tempfile.TemporaryDirectory() as folder:
        hashes = Path(folder, "inputs.json")
        hashes.write_text(json.dumps(inputs))
        try:
            return pass_all(_steps(files, hashes), end, totals=totals, at_once=usable_cores())
        finally:
            left = _count(_not_passed(tests, inputs))
            _forget_doubtful(inputs, totals)
            print(_summary(_count(tests), left, totals), flush=True)


def in_order(files: Sequence[str], affected: Iterable[str], commit: str) -> list[str]:
    """Return the files: the first affected ones, and then the others, from an offset that the commit determines."""
    nearest = [file for file in affected if file in files][:NEAREST]
    others = sorted(set(files) - set(nearest))
    offset = int(commit or "0", 16) % max(len(others), 1)
    return [*nearest, *others[offset:], *others[:offset]]


def _collected() -> dict[str, list[str]]:
    """Return the tier's tests by file. If pytest cannot collect them, show why and return none."""
    pytest = shutil.which("pytest", path=BIN) or "pytest"
    command = [pytest, "--collect-only", "--quiet", "-m", "nightly", "--ignore=tests/soak", "tests"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    listing, _, report = done.stdout.partition("\n\n")
    if done.returncode:
        print(report or listing, done.stderr, "FAIL  the tests could not be collected", sep="\n")
        return {}
    tests = defaultdict(list)
    for test in listing.splitlines():
        tests[test.partition("::")[0]].append(test)
    return tests


def _not_passed(tests: Mapping[str, list[str]], inputs: Mapping[str, str]) -> dict[str, list[str]]:
    left = {}
    for file, names in tests.items():
        past = past_of(file)
        if rest := [name for name in names if past.get(name, (0, ""))[1] != inputs[file]]:
            left[file] = rest
    return left


def _forget_doubtful(inputs: Mapping[str, str], totals: Totals) -> None:
    # A test that has passed may be the cause of a later failure, such as in a shared fixture's teardown.
    for step in totals.failed_steps:
        forget(file for file in inputs if file in step.command)
    if changed := with_changed_inputs(inputs):
        forget(changed)
        print(f"The project changed during the run, so {len(changed)} test files must run again.")


def _count(tests: Mapping[str, list[str]]) -> int:
    return sum(map(len, tests.values()))


def _steps(files: Iterable[str], hashes: Path) -> list[Step]:
    command = (*PYTEST, "-p", "tools.passed", f"--inputs={hashes}", "-m", "nightly")
    groups = defaultdict(list)
    for file in files:
        groups[TOGETHER if file.startswith(TOGETHER) else file].append(file)
    steps = []
    for name, group in groups.items():
        lane = "live" if name.startswith(LIVE) else ""
        steps.append(Step(name, (*command, *sorted(group)), sums_up=True, lane=lane))
    return steps


def _summary(count: int, not_passed: int, totals: Totals) -> str:
    skipped = totals.tests["skipped"]
    # pytest counts a test twice if its teardown also fails.
    failed = min(totals.tests["failed"], not_passed - skipped)
    line = (
        f"second tier: {count - not_passed} passed, {failed} failed, {skipped} skipped, "
        f"{not_passed - failed - skipped} not reached"
    )
    if totals.other_failures:
        line += f"; these checks failed: {', '.join(totals.other_failures)}"
    return line
