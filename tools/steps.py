"""Runs the steps of tools/check.py.

It prints one line per step, followed by any slow or skipped tests that it lists, and shows a tool's output if it fails.
"""

import contextlib
import os
import re
import resource
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
BIN = ROOT / ".venv" / "bin"
PATIENCE = 20
"""The seconds that a tool gets to clean up after Ctrl-C."""
PROGRESS = 120
"""The default for the seconds between two lines that name the running steps."""
PARTLY = 75
"""The exit code of a tool that found no failure but ran out of time."""
_NOTABLE = re.compile(r"^(?:\d+\.\d+s (?:setup|call|teardown)|SKIPPED) .*", re.MULTILINE)
_PERCENTAGE = re.compile(r"\[ *(\d+%)\]$", re.MULTILINE)
_PYTEST_SUMMARY = re.compile(r"^\d+ \w+.* in \d+\.\d+s.*", re.MULTILINE)


@dataclass(frozen=True)
class Step:
    """One check: a name and the command that performs it."""

    name: str
    command: tuple[str, ...]
    sums_up: bool = False
    """Whether the last line of the command's output is a summary to display."""
    lane: str = ""
    """Steps with the same lane run one after another. A step without a lane starts at once."""
    niceness: int = 0
    """The command's ``nice`` value. Steps that depend on real time use 0."""


@dataclass(frozen=True)
class _Running:
    step: Step
    process: subprocess.Popen[bytes]
    output: Path
    started: float


@dataclass
class Totals:
    """The outcomes of the tests of several steps."""

    tests: Counter[str] = field(default_factory=Counter)
    other_failures: list[str] = field(default_factory=list)
    """The steps that failed without a failed test, such as the linter or a pytest that was killed."""

    def add(self, step: Step, output: str, has_passed: bool) -> None:
        """Count the tests of a finished step."""
        counts = Counter[str]()
        # A failed test may have printed the summary of an inner pytest.
        summaries = _PYTEST_SUMMARY.findall(output) if step.command[0] == "pytest" else []
        for number, outcome in re.findall(r"(\d+) (\w+)", "".join(summaries[-1:])):
            counts["failed" if outcome.startswith("error") else outcome] += int(number)
        self.tests += counts
        if not has_passed and not counts["failed"]:
            self.other_failures.append(step.name)

    def __str__(self) -> str:
        line = ", ".join(f"{self.tests[each]} {each}" for each in ("passed", "failed", "skipped"))
        if self.other_failures:
            line += f"; these checks failed: {', '.join(self.other_failures)}"
        return line


def pass_all(
    row: Sequence[Step],
    end: float = float("inf"),
    *,
    totals: Totals | None = None,
    progress_seconds: float = PROGRESS,
) -> bool:
    """Run a row's lanes concurrently, print the results, and return whether all steps passed. Stop them at ``end``."""
    waiting = list(row)
    running: list[_Running] = []
    passed = True
    next_progress = time.monotonic() + progress_seconds
    with tempfile.TemporaryDirectory() as folder:
        try:
            while waiting or running:
                for step in [*waiting]:
                    if not step.lane or all(step.lane != each.step.lane for each in running):
                        waiting.remove(step)
                        running.append(_begin(step, Path(folder, step.name)))
                is_late = time.monotonic() > end
                if is_late:
                    _end([each.process for each in running])
                for each in [*running]:
                    before = cpu_seconds_of_children()
                    if each.process.poll() is not None:
                        running.remove(each)
                        is_good = _report(each, cpu_seconds_of_children() - before, is_late)
                        passed &= is_good
                        if totals is not None:
                            totals.add(each.step, each.output.read_text(errors="replace"), is_good)
                if running and time.monotonic() > next_progress:
                    print("      running:", ", ".join(map(_progress, running)), flush=True)
                    next_progress += progress_seconds
                time.sleep(0.05)
        except KeyboardInterrupt:
            _end([each.process for each in running])
            raise
    return passed


def _progress(running: _Running) -> str:
    percentages = _PERCENTAGE.findall(running.output.read_text(errors="replace"))
    return " ".join([running.step.name, *percentages[-1:]])


def cpu_seconds_of_children() -> float:
    """Return the CPU time of the child processes that have been waited for, and of theirs."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def _begin(step: Step, output: Path) -> _Running:
    program, *arguments = step.command
    program = shutil.which(program, path=BIN) or program
    with output.open("wb") as file:
        # In its own process group, the step receives Ctrl-C only once, when this script forwards it.
        process = subprocess.Popen(
            ["nice", "-n", str(step.niceness), program, *arguments],
            cwd=ROOT,
            stdin=subprocess.DEVNULL,
            stdout=file,
            stderr=file,
            process_group=0,
        )
    return _Running(step, process, output, time.monotonic())


def _end(processes: list[subprocess.Popen[bytes]]) -> None:
    """Interrupt the processes. Kill them if they take too long to exit or if the user presses Ctrl-C again."""
    for number, patience in ((signal.SIGINT, PATIENCE), (signal.SIGKILL, None)):
        for process in processes:
            if process.poll() is None:
                os.killpg(process.pid, number)
        with contextlib.suppress(subprocess.TimeoutExpired, KeyboardInterrupt):
            for process in processes:
                process.wait(patience)
            return


def _report(ended: _Running, cpu_seconds: float, is_late: bool) -> bool:
    """Print a step's result and return whether it passed. Tools exit with 1 on failure, but not when interrupted."""
    step = ended.step
    code = ended.process.returncode
    output = ended.output.read_text(errors="replace")
    is_part = code == PARTLY or (is_late and code not in (0, 1))
    cpu = "" if is_late else f"{cpu_seconds:.0f} s CPU"
    line = f"{step.name:<15}{time.monotonic() - ended.started:>6.1f} s{cpu:>12}   "
    if code and not is_part:
        command = "" if step.sums_up else shlex.join(step.command)
        print(output, end="")
        print(f"FAIL  {line}{command}".rstrip(), flush=True)
        return False
    has_summary = step.sums_up and code in (0, PARTLY)
    summary = output.splitlines()[-1] if has_summary else "stopped" * is_part
    print(f"{'part' if is_part else 'ok':<6}{line}{summary}".rstrip(), flush=True)
    for notable in _NOTABLE.findall(output):
        print(f"{'':<8}{notable}", flush=True)
    return True
