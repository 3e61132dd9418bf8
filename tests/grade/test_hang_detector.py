"""Hangs are detected by CPU use, so a process that is stopped or waiting for a CPU does not count as hanging."""

import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from distlab.grade.limits import hang_detector
from distlab.grade.limits.hang_detector import HangDetector

pytestmark = pytest.mark.system


@contextmanager
def running(program: str) -> Iterator[subprocess.Popen[bytes]]:
    """Start a process in its own process group."""
    command = [sys.executable, "-c", f"import time; print(flush=True); {program}"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, start_new_session=True) as process:
        assert process.stdout is not None
        process.stdout.readline()
        try:
            yield process
        finally:
            process.kill()


def looks(detector: HangDetector, count: int) -> list[bool]:
    """Poll the detector repeatedly at short intervals, and return its results."""
    said = []
    for _ in range(count):
        time.sleep(0.05)
        said.append(detector.hangs())
    return said


def test_a_sleeping_process_is_detected_after_enough_polls(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(hang_detector, "STILL_LOOKS", 10)
    with running("time.sleep(600)") as process:
        assert looks(HangDetector(process.pid), 9) == [False] * 9
        assert looks(HangDetector(process.pid), 40)[-1]


def test_a_stopped_process_is_not_reported_as_hanging(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(hang_detector, "STILL_LOOKS", 3)
    with running("time.sleep(600)") as process:
        process.send_signal(signal.SIGSTOP)
        assert not any(looks(HangDetector(process.pid), 10))


def test_a_busy_process_hangs_only_after_exceeding_its_cpu_limit(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(hang_detector, "STILL_LOOKS", 3)
    with running("any(iter(int, 1))") as process:
        assert not any(looks(HangDetector(process.pid), 10))
        assert any(looks(HangDetector(process.pid, most=0.0), 100))
