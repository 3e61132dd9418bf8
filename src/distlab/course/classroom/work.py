"""Defines the work of grading one submission, encoded as bytes that an executor can send to a worker.

An executor runs :func:`carry_out` on this or another machine. That function starts a child process, so that a
submission can at worst kill the child. If the worker itself died, the whole pool would break
(``BrokenProcessPool``).
"""

from __future__ import annotations

import contextlib
import math
import os
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Sequence
from functools import lru_cache
from pathlib import Path

import msgspec
from msgspec import Struct

import distlab
from distlab.course.classroom.own_tests import Bonus
from distlab.course.publish.skeleton import derived_tree
from distlab.grade.limits.hang_detector import HangDetector
from distlab.grade.project.layout import root
from distlab.grader.failures.counterexample import Counterexample
from distlab.grader.reports.result import PartResult, Report

LOOK_EVERY = 10.0
"""Seconds between checks for a hung grading."""

TIDY_LIMIT = 10.0
"""Seconds that a child has to remove its folder before it is killed."""

TOLD = 300
"""The number of characters to report from the end of a failed child's output."""

PartInputs = tuple[tuple[str, ...], str]
"""The files that a part's grading opened, and a hash of all its inputs (:mod:`.regrading.reuse`)."""


class Work(Struct, frozen=True):
    """All inputs of a grade except the release."""

    name: str
    files: dict[str, bytes]
    seed: int
    labs: tuple[str, ...] = ()
    """Names of the labs; empty for all."""
    part: str = ""
    prior: str = "reference"
    runs: int | None = None
    """Number of random runs for each part; None for the normal budget."""
    own_tests: bool = False
    time_limit: int = 0
    """Seconds for the whole submission; 0 for no limit."""
    memory_limit: int = 0
    """Megabytes for the whole submission; 0 for no limit."""
    tries_own_modules: bool = False
    """Whether parts that fail are graded again (:mod:`.points.own_modules`)."""
    settings_key: str = ""
    """A hash of the release and the options, which is an input of every part."""
    earlier: dict[str, tuple[PartResult, PartInputs]] = {}
    """The results to reuse if their inputs are unchanged, by part name."""


class Task(Struct, frozen=True):
    """Input of the child process: the work, and the skeletons for missing files."""

    work: Work
    skeletons: dict[str, bytes]
    """The skeletons' contents, by path relative to ``labs/``."""


class Graded(Struct, frozen=True):
    """Output of the child process."""

    report: Report
    counterexamples: list[Counterexample]
    processor_seconds: float
    """The CPU seconds used by the child and its descendants."""
    traces: dict[str, str] = {}
    """The contents of each counterexample's trace file, by ID."""
    bonus: dict[str, Bonus] = {}
    on_own_modules: dict[str, PartResult] = {}
    """The results of the second grading that may be better than those in ``report``, by part name."""
    inputs: dict[str, PartInputs] = {}
    external: dict[str, str] = {}
    """The digests of the files that the graders read outside the course's directories."""


class GradingFailed(Exception):
    """The child ended without a result, or distlab failed. The submission has no grade."""


@lru_cache(maxsize=2)
def skeletons(project: Path, labs: tuple[str, ...] = ()) -> bytes:
    """Return the skeletons as JSON. They are derived from the references, because ``labs/`` may have been edited."""
    return msgspec.json.encode(derived_tree(project / "grading", labs=labs or None))


def carry_out(
    work: bytes, *, program: Sequence[str] = ("distlab.course.classroom.child",)
) -> bytes:
    """Grade a JSON-encoded :class:`Work` and return a JSON-encoded :class:`Graded`. Raises :class:`GradingFailed`.

    ``program`` is the module that does the work, with its arguments. Another module returns its own kind of result.
    """
    asked = msgspec.json.decode(work, type=Work)
    labs = () if asked.own_tests else asked.labs  # a student's tests may import other labs
    task = b'{"work":%b,"skeletons":%b}' % (work, skeletons(root(), labs))
    # A signal can reach the child while it creates or removes a temporary directory, so this thread owns them all.
    with tempfile.TemporaryDirectory(prefix="distlab-", ignore_cleanup_errors=True) as scratch:
        return _run_child([sys.executable, "-P", "-m", *program], task, scratch)


def _run_child(command: list[str], task: bytes, scratch: str) -> bytes:
    environment = {
        **os.environ,
        "TMPDIR": scratch,
        "DISTLAB_ROOT": str(root()),
        "PYTHONHASHSEED": "0",
        "PYTHONPATH": str(Path(distlab.__file__).parents[1]),
    }
    # Use a file rather than a pipe: after a timeout, ``communicate`` never sends the remaining input to a slow child.
    with tempfile.TemporaryFile() as file, _running.lock:
        if _running.is_over:
            raise GradingFailed("stopped")
        file.write(task)
        file.seek(0)
        child = subprocess.Popen(
            command,
            stdin=file,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env=environment,
            start_new_session=True,
        )
        _running.children.add(child)
    try:
        said, complaint = _wait_for_output(child)
    finally:
        _end(child)
        with _running.lock:
            _running.children.discard(child)
    if child.returncode or not said:
        last = complaint.decode(errors="replace").strip()[-TOLD:]
        raise GradingFailed(f"the grading process ended with code {child.returncode}: {last}")
    return said


def _wait_for_output(child: subprocess.Popen[bytes]) -> tuple[bytes, bytes]:
    """Wait for the child's output, unless it hangs; returns standard output and error."""
    detector = HangDetector(child.pid, most=math.inf)
    while True:
        try:
            return child.communicate(timeout=LOOK_EVERY)
        except subprocess.TimeoutExpired:
            if detector.hangs():
                raise GradingFailed("the grading process is hung") from None


class _RunningChildren:
    """The running children of this process."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.children: set[subprocess.Popen[bytes]] = set()
        self.is_over = False


_running = _RunningChildren()


def stop_all() -> None:
    """End all running gradings of this process, and refuse new ones."""
    with _running.lock:
        _running.is_over = True
        children = list(_running.children)
    for child in children:
        child.terminate()
    for child in children:
        _end(child)


def _end(child: subprocess.Popen[bytes]) -> None:
    """Send SIGTERM, and SIGKILL after :data:`TIDY_LIMIT`. Its children end with it (``die_with_parent``)."""
    child.terminate()
    try:
        child.wait(TIDY_LIMIT)
    except subprocess.TimeoutExpired:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(child.pid, signal.SIGKILL)
        child.wait()


def decoded(answer: bytes) -> Graded:
    """Decode the result of :func:`carry_out`."""
    return msgspec.json.decode(answer, type=Graded)
