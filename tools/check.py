"""`make test-all`: every check of distlab itself, one line each, stopping at the first row that fails.

`make test` (``--quick``) runs the quick tier: the static checks, and the ``testpaths`` of pyproject.toml.
`make check` (``--touched``) runs those that a change can touch, as many as there is time for.

Rule: this file only runs other tools, each with its settings in pyproject.toml. A tool's output is
shown when it fails.
"""

import argparse
import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
BIN = ROOT / ".venv" / "bin"
TYPED = ("src", "tools", "labs", "grading", "solutions")
TIMEOUT = 600
PATIENCE = 20
"""Seconds that a tool has for cleaning up after Ctrl-C."""
QUICK = 80
"""Seconds after which `make check` stops what still runs, which takes some more."""
JUDGING = 45
"""Seconds of these that the judgement may take, which comes first and has both processors."""
PARTLY = 75
"""Exit code of a tool that found no fault, and had no time for all."""
LONG_TIMEOUT = 3000
"""Seconds that one test may take: only what hangs should meet them, on a slow machine that is busy, too."""


@dataclass(frozen=True)
class Step:
    """One tool and what it makes sure of."""

    claim: str
    command: tuple[str, ...]
    speaks: bool = False
    """Whether its output is shown as it comes, and not only when it fails."""
    sums_up: bool = False
    """Whether its last line says what it has done."""
    niceness: int = 0
    """How far it lets others go first, where there are too few processors: 0 if it has a clock that goes on."""


TYPES = Step("types", ("python", "-m", "tools.typecheck"))
LAYERS = Step("layers", ("lint-imports",))
PYTEST = ("pytest", "--quiet", f"--timeout={TIMEOUT}", "--timeout-method=signal")
UNTIL_CHANGED = (*PYTEST, "-p", "tools.passed")
GRADERS = "tests/grade/test_graders.py"
"""Its first test of a lab grades all its mutants."""


def first_rows() -> list[tuple[Step, ...]]:
    """What takes seconds."""
    return [
        # Tests start thousands of Pythons, which would each compile all this where none may write bytecode.
        (Step("bytecode", ("python", "-m", "compileall", "-q", *TYPED, "tests")),),
        (Step("lint", ("ruff", "check", "--quiet")),),
        (Step("format", ("ruff", "format", "--check", "--quiet")),),
    ]


def quick_rows() -> list[tuple[Step, ...]]:
    """The quick tier. Without arguments, pytest runs its ``testpaths``."""
    return [*first_rows(), (TYPES, LAYERS, Step("quick tests", PYTEST, speaks=True))]


def rows() -> list[tuple[Step, ...]]:
    """All checks, cheap ones first; those of a row run side by side."""
    # These wait for processes more than they work: in one step they would last longer than all others together.
    live, commands = ("tests/live", "tests/tools"), ("tests/cli",)
    apart = ("tests/docs", "tests/labs", "tests/grade", *live, *commands)
    others = [f"--ignore={path}" for path in apart]
    early = sorted(
        str(file.relative_to(ROOT)) for file in ROOT.glob("tests/labs/test_lab[01]_*.py")
    )
    return [
        *first_rows(),
        # A strict build of the documentation, its links, and every example on its pages.
        (TYPES, LAYERS, Step("documentation", (*UNTIL_CHANGED, "tests/docs"))),
        (
            Step("real processes", (*PYTEST, *live)),
            Step("commands", (*PYTEST, *commands)),
            # Only the graders can use all processors: so they are the ones to be left for the end.
            Step("graders", (*UNTIL_CHANGED, f"--timeout={LONG_TIMEOUT}", GRADERS), niceness=15),
            Step("grading", (*UNTIL_CHANGED, f"--ignore={GRADERS}", "tests/grade"), niceness=3),
            # In one step, the labs' tests would go on for minutes on one processor when all else is over.
            Step("labs 0, 1", (*UNTIL_CHANGED, *early), niceness=10),
            Step(
                "other labs",
                (*UNTIL_CHANGED, *(f"--ignore={file}" for file in early), "tests/labs"),
                niceness=5,
            ),
            Step("tests", (*UNTIL_CHANGED, *others, "tests"), speaks=True, niceness=10),
        ),
    ]


def check_touched(since: str) -> bool:
    """Check what has changed since that commit; since this branch left main, if it is empty."""
    from tools.touched import changed_files, tests_touched

    end = time.monotonic() + QUICK
    changed = changed_files(since)
    files = [test for test in tests_touched(changed) if test != GRADERS]
    print(
        f"changed files: {len(changed)}; files of tests that can see it: {len(files)}", flush=True
    )
    judge = ("python", "-m", "tools.judge", f"--since={since}")
    judgement = (Step("judgement", judge, sums_up=True),)
    is_of_labs = any(path.startswith(("grading/", "labs/", "solutions/")) for path in changed)
    is_good = all(map(pass_all, first_rows()))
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


def pass_all(row: tuple[Step, ...], end: float = float("inf")) -> bool:
    """Run the steps of a row at once, and say how each went; stop what still runs at ``end``."""
    started = time.monotonic()
    with tempfile.TemporaryDirectory() as folder:
        running: dict[Step, subprocess.Popen[bytes]] = {}
        passed = True
        try:
            for step in row:
                running[step] = _begin(step, Path(folder, step.claim))
            while running:
                is_late = time.monotonic() > end
                if is_late:
                    _end([*running.values()])
                for step, process in [*running.items()]:
                    if process.poll() is not None:
                        del running[step]
                        took = time.monotonic() - started
                        said = Path(folder, step.claim).read_text(errors="replace")
                        passed &= _has_passed(step, process.returncode, said, took, is_late)
                time.sleep(0.02)
        except KeyboardInterrupt:
            _end([*running.values()])
            raise
    return passed


def _begin(step: Step, said: Path) -> subprocess.Popen[bytes]:
    command = [str(BIN / step.command[0]), *step.command[1:]]
    if step.niceness:
        command = ["nice", "-n", str(step.niceness), *command]
    with said.open("wb") as file:
        stdout = None if step.speaks else file
        # A group of its own: Ctrl-C reaches it once, by us.
        return subprocess.Popen(
            command,
            cwd=ROOT,
            stdin=subprocess.DEVNULL,
            stdout=stdout,
            stderr=stdout,
            process_group=0,
        )


def _end(processes: list[subprocess.Popen[bytes]]) -> None:
    """Let them clean up, as after Ctrl-C; by force where that takes too long, or at another Ctrl-C."""
    for number, patience in ((signal.SIGINT, PATIENCE), (signal.SIGKILL, None)):
        for process in processes:
            if process.poll() is None:
                os.killpg(process.pid, number)
        with contextlib.suppress(subprocess.TimeoutExpired, KeyboardInterrupt):
            for process in processes:
                process.wait(patience)
            return


def _has_passed(step: Step, code: int, said: str, took: float, is_late: bool) -> bool:
    """Print how a step went. All tools exit with 1 for a fault, and with something else when they are stopped."""
    is_part = code == PARTLY or (is_late and code not in (0, 1))
    line = f"{step.claim:<15}{took:>6.1f} s   "
    if code and not is_part:
        print(said, end="")
        print(f"FAIL  {line}{'' if step.sums_up else ' '.join(step.command)}", flush=True)
        return False
    summary = said.splitlines()[-1] if step.sums_up and code in (0, PARTLY) else "stopped" * is_part
    print(f"{'part' if is_part else 'ok':<6}{line}{summary}".rstrip(), flush=True)
    return True


def main(arguments: Sequence[str] = ()) -> int:
    """0 when every step passes, 1 when one does not, 130 after Ctrl-C."""
    for number in (signal.SIGTERM, signal.SIGHUP):  # who is told to go takes the others along
        signal.signal(number, signal.default_int_handler)
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--touched", action="store_true", help="only what a change can touch")
    parser.add_argument("--quick", action="store_true", help="only the quick tier")
    parser.add_argument("--since", default="", help="the commit before the change")
    asked = parser.parse_args(arguments)
    try:
        if asked.touched:
            is_good = check_touched(asked.since)
        else:
            is_good = all(map(pass_all, quick_rows() if asked.quick else rows()))
        return 0 if is_good else 1
    except KeyboardInterrupt:
        print("\nstopped: no check is running any more", flush=True)
        return 130


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
