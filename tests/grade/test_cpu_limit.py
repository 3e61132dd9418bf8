"""Code that does not return is interrupted, and code that is known to hang is interrupted immediately."""

import signal
import subprocess
import sys
import time

import pytest

from distlab.grade.limits import cpu_limit
from distlab.grade.limits.cpu_limit import Stuck, processor_time


def endless() -> None:
    while True:
        pass


def busy(seconds: float) -> None:
    until = time.process_time() + seconds
    while time.process_time() < until:
        pass


@pytest.fixture(autouse=True)
def no_known_hangs():
    processor_time.forget()


def test_a_function_that_did_not_return_once_is_not_waited_for_again() -> None:
    with pytest.raises(Stuck), processor_time(0.5, (__file__,)):
        busy(100)
    with pytest.raises(Stuck), processor_time(60, (__file__,)):
        busy(30)


def test_other_functions_keep_their_full_time_limit() -> None:
    with pytest.raises(Stuck), processor_time(0.5, (__file__,)):
        endless()
    with processor_time(60, (__file__,)):
        busy(1)


@pytest.mark.nightly
def test_repeated_calls_to_a_hanging_function_are_cut_short() -> None:
    with pytest.raises(Stuck), processor_time(0.5, (__file__,)):
        busy(100)
    with processor_time(60, (__file__,)):
        for _ in range(1000):
            busy(0.001)


def test_long_calls_into_c_count_in_full(monkeypatch) -> None:
    """Python receives a single tick after a call into C, however long the call took."""
    calls = []
    monkeypatch.setattr(cpu_limit, "slowness", lambda: 1)
    monkeypatch.setattr(cpu_limit, "_used", lambda: sum(calls))

    def call_into_c_repeatedly():
        for _ in range(100):
            calls.append(0.6)
            signal.raise_signal(signal.SIGVTALRM)

    with pytest.raises(Stuck), processor_time(1.5):
        call_into_c_repeatedly()
    assert len(calls) == 3


def test_a_loop_that_spends_its_time_in_the_kernel_is_stuck_and_not_killed() -> None:
    program = """
import os
from distlab.grade.limits import cpu_limit
cpu_limit.IN_C, cpu_limit.TICK = 0.5, 0.004
try:
    with cpu_limit.processor_time(0.3):
        while True:
            os.urandom(256)
except cpu_limit.Stuck:
    print("stuck")
"""
    assert subprocess.check_output([sys.executable, "-c", program]) == b"stuck\n"
