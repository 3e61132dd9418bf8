"""``make test-system``: runs the tests that are marked ``system`` and are not in the gate.

Each file gets its own pytest. The files that have passed are recorded together with a hash of the tree, so a run
continues where the previous one stopped, and starts again after any change.
"""

import hashlib
import os
import subprocess
import sys
from collections import Counter

from distlab.live.system.machine import usable_cores
from tools.steps import PYTEST, ROOT, Step, Totals, pass_all
from tools.touched import changed_files, git

OUTSIDE_THE_GATE = ("-m", "system and not protects")
RECORDS = ROOT / ".cache" / "system-tests"
TOGETHER = "tests/docs"
"""These files share one pytest, because they share a build of the site."""
LIVE = ("tests/cli", "tests/hosted", "tests/live")
"""These tests start clusters that depend on real time, so only one of their files runs at once."""
ALONE = "tests/soak"
"""These tests load the machine as far as the systems can bear, so they run last, and next to nothing else."""


def run(only: str) -> bool:
    """Run the files that have ``only`` in their path and have not passed yet. Return whether all have passed."""
    print("Collecting the system tests", flush=True)
    every = _collected()
    tests = Counter({file: count for file, count in every.items() if only in file})
    if not tests:
        raise SystemExit(f"No file of system tests has {only!r} in its path. Try sql or live.")
    record = RECORDS / _hash_of_tree()
    RECORDS.mkdir(parents=True, exist_ok=True)
    record.touch()

    def waiting() -> list[str]:
        passed = record.read_text().split()
        return [file for file in tests if file not in passed]

    def add_to_record(step: Step) -> None:
        if _hash_of_tree() == record.name:
            with record.open("a") as file:
                print(*(word for word in step.command if word in tests), file=file)

    print(f"{len(waiting())} of {len(tests)} files are left to run", flush=True)
    totals = Totals()
    try:
        for row in _rows(waiting()):
            pass_all(row, totals=totals, at_once=usable_cores(), on_pass=add_to_record)
    finally:
        if _hash_of_tree() != record.name:
            print("The project has changed during this run, so the later results do not count.")
        left = sum(tests[file] for file in waiting())
        print(f"This run: {totals}")
        print(f"{tests.total() - left} of {tests.total()} tests are in files that have passed.")
        if others := every.total() - tests.total():
            print(f"Not checked: {others} more, in files without {only!r} in their path.")
    return not left


def _collected() -> Counter[str]:
    """Return the number of tests in each file."""
    command = [sys.executable, "-m", "pytest", "--collect-only", "-q", *OUTSIDE_THE_GATE, "tests"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if done.returncode:
        raise SystemExit(f"{done.stdout[-5000:]}{done.stderr}The tests could not be collected.")
    listing = done.stdout.partition("\n\n")[0]
    return Counter(test.partition("::")[0] for test in listing.splitlines())


def _hash_of_tree() -> str:
    # A file that has passed with skipped tests must not count for a run that forbids them.
    setting = sys.version, os.environ.get("DISTLAB_NO_SKIPS")
    digest = hashlib.sha256(f"{setting} {git('rev-parse', 'HEAD^{tree}')}".encode())
    for path in changed_files("HEAD"):
        file = ROOT / path
        if file.suffix not in (".log", ".out", ".tsv"):  # this run's output may go to such a file
            digest.update(repr((path, file.is_file() and file.read_bytes())).encode())
    return digest.hexdigest()[:16]


def _rows(files: list[str]) -> tuple[list[Step], list[Step]]:
    groups: dict[str, list[str]] = {}
    for file in files:
        groups.setdefault(TOGETHER if file.startswith(TOGETHER) else file, []).append(file)
    shared, alone = list[Step](), list[Step]()
    for name, group in groups.items():
        lane = "live" if name.startswith((*LIVE, ALONE)) else ""
        step = Step(name, (*PYTEST, *OUTSIDE_THE_GATE, *group), sums_up=True, lane=lane)
        (alone if name.startswith(ALONE) else shared).append(step)
    return shared, alone
