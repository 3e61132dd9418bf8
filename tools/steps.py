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
import uuid
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
BIN = ROOT / ".venv" / "bin"
TIMEOUT = 1800
"""The seconds after which a test counts as hung. On a slow, busy machine, building the site takes over ten minutes."""
PYTEST = ("pytest", "--quiet", f"--timeout={TIMEOUT}", "--timeout-method=signal")
PATIENCE = 20
"""The seconds that a tool gets to clean up after Ctrl-C."""
PROGRESS = 120
"""The default for the seconds between two lines that name the running steps."""
FOUND = 76
"""The exit code of a search that has findings. They are shown, and fail no check."""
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
    """Steps with the same lane run one after another. A step without a lane waits for no other."""
    niceness: int = 0
    """The command's ``nice`` value. A step with a positive one waits for no core, but uses what the others leave."""


@dataclass
class _Running:
    step: Step
    process: subprocess.Popen[bytes]
    output: Path
    started: float
    mark: str
    """An environment variable that identifies the step's processes, even those that have left its process group."""

    def text(self) -> str:
        return self.output.read_text(errors="replace")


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
    *,
    totals: Totals | None = None,
    progress_seconds: float = PROGRESS,
    at_once: float = float("inf"),
    on_pass: Callable[[Step], None] = lambda step: None,
) -> bool:
    """Run a row's lanes concurrently, print the results, and return whether no step failed.

    At most ``at_once`` steps run together. They start in the row's order.
    """
    waiting = list(row)
    running: list[_Running] = []
    passed = True
    width = max([15, *(len(step.name) for step in row)])
    next_progress = time.monotonic() + progress_seconds
    with tempfile.TemporaryDirectory() as folder:
        try:
            while waiting or running:
                for step in [*waiting]:
                    if _may_begin(step, [each.step for each in running], at_once):
                        waiting.remove(step)
                        running.append(_begin(step, Path(folder)))
                for each in [*running]:
                    before = cpu_seconds_of_children()
                    if each.process.poll() is None:
                        continue
                    _kill(each)
                    running.remove(each)
                    outcome = {0: "ok", FOUND: "found"}.get(each.process.returncode, "FAIL")
                    _report(each, outcome, cpu_seconds_of_children() - before, width)
                    passed &= outcome != "FAIL"
                    if outcome == "ok":
                        on_pass(each.step)
                    if totals is not None:
                        totals.add(each.step, each.text(), outcome != "FAIL")
                if running and time.monotonic() > next_progress:
                    print("      running:", ", ".join(map(_progress, running)), flush=True)
                    next_progress += progress_seconds
                time.sleep(0.05)
        except KeyboardInterrupt:
            _end(running)
            raise
    return passed


def _may_begin(step: Step, running: Sequence[Step], at_once: float) -> bool:
    if step.lane and any(step.lane == other.lane for other in running):
        return False
    return step.niceness > 0 or sum(other.niceness == 0 for other in running) < at_once


def _progress(running: _Running) -> str:
    percentages = _PERCENTAGE.findall(running.text())
    return " ".join([running.step.name, *percentages[-1:]])


def cpu_seconds_of_children() -> float:
    """Return the CPU time of the child processes that have been waited for, and of theirs."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def _begin(step: Step, folder: Path) -> _Running:
    mark = f"CHECK_STEP_{uuid.uuid4().hex}"
    output = folder / mark
    program, *arguments = step.command
    program = shutil.which(program, path=BIN) or program
    with output.open("wb") as file:
        # In its own process group, the step receives Ctrl-C only once, when this script forwards it.
        process = subprocess.Popen(
            ["nice", "-n", str(step.niceness), program, *arguments],
            cwd=ROOT,
            env=os.environ | {mark: "1"},
            stdin=subprocess.DEVNULL,
            stdout=file,
            stderr=file,
            process_group=0,
        )
    return _Running(step, process, output, time.monotonic(), mark)


def _end(running: Sequence[_Running]) -> None:
    """Interrupt the steps, and kill what is left of them after ``PATIENCE`` or another Ctrl-C."""
    for each in running:
        _signal_group(each, signal.SIGINT)
    end = time.monotonic() + PATIENCE
    with contextlib.suppress(subprocess.TimeoutExpired, KeyboardInterrupt):
        for each in running:
            each.process.wait(end - time.monotonic())
    for each in running:
        _kill(each)


def _kill(running: _Running) -> None:
    """Kill whatever is left of a step."""
    _signal_group(running, signal.SIGKILL)
    running.process.wait()
    while _kill_marked(running.mark):  # a supervisor may just have started another process
        time.sleep(0.01)


def _signal_group(running: _Running, number: signal.Signals) -> None:
    with contextlib.suppress(ProcessLookupError, PermissionError):  # the group is empty
        os.killpg(running.process.pid, number)


def _kill_marked(mark: str) -> bool:
    """Kill the processes that have this environment variable, and return whether ``/proc`` listed any."""
    has_killed = False
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # it has ended, or belongs to another user
            if mark.encode() in (process / "environ").read_bytes():
                os.kill(int(process.name), signal.SIGKILL)
                has_killed = True
    return has_killed


def _report(ended: _Running, outcome: str, cpu_seconds: float, width: int) -> None:
    step, output = ended.step, ended.text()
    cpu = f"{cpu_seconds:.0f} s CPU"
    line = f"{outcome:<6}{step.name:<{width}}{time.monotonic() - ended.started:>6.1f} s{cpu:>12}   "
    if outcome in ("FAIL", "found"):
        command = "" if step.sums_up else shlex.join(step.command)
        print(*output.splitlines(), f"{line}{command}".rstrip(), sep="\n", flush=True)
        return
    summary = output.splitlines()[-1] if step.sums_up else ""
    print(f"{line}{summary}".rstrip(), flush=True)
    for notable in _NOTABLE.findall(output):
        print(f"{'':<8}{notable}", flush=True)
