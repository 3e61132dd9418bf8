"""Code that does not return is interrupted, and code that is known to hang is interrupted immediately."""

import gc
import signal
import subprocess
import sys
import time
import weakref
from concurrent.futures import ThreadPoolExecutor

import pytest

from distlab.grade.limits import cpu_limit
from distlab.grade.limits.cpu_limit import Stuck, processor_time
from distlab.grader.sandbox.confine import level
from distlab.grader.sandbox.copies import in_copy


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


def test_a_callback_of_the_garbage_collector_is_not_interrupted() -> None:
    finished = []

    def callback(phase, info):
        until = time.process_time() + 0.3
        while time.process_time() < until:
            pass
        finished.append(phase)

    def collect_and_hang():
        gc.collect(0)
        gc.callbacks.remove(callback)
        endless()

    gc.callbacks.append(callback)
    with pytest.raises(Stuck), processor_time(0.05):
        collect_and_hang()
    assert finished[:2] == ["start", "stop"]


def drop_an_object(action):
    type("Finalized", (), {"__del__": lambda _: action()})()


def drop_a_generator(action):
    def generator():
        try:
            yield
        finally:
            action()

    next(generator())


def drop_a_referent(action):
    referent = set()
    reference = weakref.ref(referent, lambda _: action())
    del referent
    assert reference() is None


def restart_the_limit():
    with processor_time.lifted():
        pass


@pytest.mark.parametrize("afterward", [endless, int, restart_the_limit])
@pytest.mark.parametrize("drop", [drop_an_object, drop_a_generator, drop_a_referent])
def test_an_interruption_in_a_finalizer_is_repeated_and_not_printed(monkeypatch, drop, afterward):
    printed = []
    monkeypatch.setattr(sys, "unraisablehook", lambda ignored: printed.append(ignored.exc_type))

    def drop_and_hang():
        drop(lambda: 1 / 0)
        drop(endless)
        afterward()

    with pytest.raises(Stuck) as raised, processor_time(0.05):
        drop_and_hang()
    assert "endless" in [entry.name for entry in raised.traceback]
    assert printed == [ZeroDivisionError]


def test_other_functions_keep_their_full_time_limit() -> None:
    with pytest.raises(Stuck), processor_time(0.5, (__file__,)):
        endless()
    with processor_time(60, (__file__,)):
        busy(1)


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


@pytest.mark.system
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


def return_at_once():
    with processor_time(60):
        pass


def exceed_an_inner_limit():
    with pytest.raises(Stuck), processor_time(0.01):
        busy(30)


def lift_the_limit():
    with processor_time.lifted(), processor_time(60):
        pass


@pytest.mark.parametrize("nested", [return_at_once, exceed_an_inner_limit, lift_the_limit])
def test_the_outer_limit_holds_after_an_inner_one(nested):
    with processor_time(0.3):
        nested()
        assert signal.getitimer(signal.ITIMER_PROF)[0] > 0
        with pytest.raises(Stuck):
            busy(10)
    assert signal.getitimer(signal.ITIMER_VIRTUAL) == signal.getitimer(signal.ITIMER_PROF) == (0, 0)


def test_a_loop_over_short_inner_limits_reaches_the_outer_one():
    def loop():
        for _ in range(2000):
            with processor_time(60):
                busy(0.005)

    with pytest.raises(Stuck), processor_time(0.1):
        loop()


def test_a_lifted_limit_does_not_count_the_block(monkeypatch):
    monkeypatch.setattr(cpu_limit, "slowness", lambda: 1)
    with processor_time(0.1):
        with processor_time.lifted(), pytest.raises(Stuck), processor_time(0.3):
            busy(10)
        return_at_once()


def test_leaving_an_inner_limit_does_not_end_a_debuggers_suspension(monkeypatch):
    monkeypatch.setattr(processor_time, "is_suspended", False)
    with processor_time(60):
        with processor_time(60):
            processor_time.suspend()
        assert signal.getitimer(signal.ITIMER_VIRTUAL) == (0, 0)


def timer_after_a_limit():
    return_at_once()
    return signal.getitimer(signal.ITIMER_VIRTUAL)


def test_a_forked_child_is_not_bound_by_its_parents_limit():
    with processor_time(60):
        assert in_copy(timer_after_a_limit) == (0, 0)


def test_a_limit_that_could_not_be_entered_leaves_no_timer():
    with ThreadPoolExecutor() as pool, pytest.raises(ValueError, match="main thread"):
        pool.submit(return_at_once).result()
    return_at_once()
    assert signal.setitimer(signal.ITIMER_VIRTUAL, 0) == (0, 0)


@pytest.mark.system
@pytest.mark.skipif(not level().startswith("sealed:"), reason="this machine has no sandbox")
def test_the_sandbox_can_read_its_cpu_time_and_interrupts_an_endless_loop():
    program = """
import time
from distlab.grade.limits.cpu_limit import Stuck, _used, processor_time
from distlab.grader.sandbox.confine import confine
confine([], may_set_timers=True)
assert 0 < _used() <= time.process_time() + 1
try:
    with processor_time(0.1):
        for _ in range(10**9):
            pass
except Stuck:
    print("stuck")
"""
    assert subprocess.check_output([sys.executable, "-c", program]) == b"stuck\n"
