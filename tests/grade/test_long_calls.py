"""A long call is reported with the line of its loop, and a hang that another process has found ends early.

The tests deliver the timer's ticks themselves, on a clock that only those ticks advance.
"""

import signal
from types import SimpleNamespace

import pytest

from distlab.grade.limits import cpu_limit
from distlab.grade.limits.cpu_limit import RUN_LIMIT, SUSPICIOUS, Stuck, processor_time
from distlab.grade.limits.long_calls import Calls, Hang, Suspicion
from distlab.grade.runs.perform import problem_of
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.sandbox.copies import in_copy

TICK = 0.125
clock = SimpleNamespace(now=0.0)


def tick():
    clock.now += TICK
    signal.raise_signal(signal.SIGVTALRM)


def work(seconds, first=0):
    for _ in range(int(first / TICK)):
        tick()
    for _ in range(int(seconds / TICK)):
        tick()


SECOND_LOOP = work.__code__.co_firstlineno + 4


def handler(seconds, first=0):
    work(seconds, first)


def limited(seconds, first=0, limit=RUN_LIMIT, function=handler):
    with processor_time(limit, (__file__,)):
        function(seconds, first)


@pytest.fixture(autouse=True)
def news(monkeypatch):
    """The suspicions and hangs that the process reports."""
    told = []
    monkeypatch.setattr(cpu_limit, "slowness", lambda: 1)
    monkeypatch.setattr(cpu_limit, "_used", lambda: clock.now)
    monkeypatch.setattr(cpu_limit, "TICK", 1000)
    for name, value in {"share": 1, "has_expired": False, "_hanging": set()}.items():
        monkeypatch.setattr(processor_time, name, value)
    for name, value in {"listener": told.append, "known": (), "_slowest": {}}.items():
        monkeypatch.setattr(Calls, name, value)
    return told


def hang(news):
    """Let a call hang, and continue as another process that knows of it."""
    with pytest.raises(Stuck):
        limited(100)
    processor_time.forget()
    Calls.known = [each for each in news if isinstance(each, Hang)]


def test_a_short_call_is_not_suspected(news):
    limited(SUSPICIOUS - TICK)
    assert news == []


def test_a_slow_call_is_suspected_once_at_its_loop_and_returns(news):
    limited(RUN_LIMIT - TICK)
    assert news == [Suspicion(__file__, SECOND_LOOP, "work", SUSPICIOUS)]
    assert not processor_time.has_expired


def test_many_short_calls_are_not_suspected(news):
    with processor_time(RUN_LIMIT, (__file__,)):
        for _ in range(4):
            work(1)
    assert "work" not in [each.function for each in news]


def test_a_known_hang_is_interrupted_before_it_is_suspected_again(news):
    hang(news)
    assert Calls.known == [Hang(__file__, "work", (SECOND_LOOP, SECOND_LOOP))]
    with pytest.raises(Stuck):
        limited(1)
    assert len(news) == 2


def test_another_loop_of_a_hanging_function_keeps_its_time(news):
    hang(news)
    limited(0, first=3)


def test_a_loop_that_was_slow_before_it_hung_may_be_as_slow_again(news):
    limited(1)
    hang(news)
    limited(1)


def test_a_call_that_exceeds_a_short_limit_is_no_hang(news):
    with pytest.raises(Stuck):
        limited(100, limit=1)
    assert news == []


def has_listener():
    return Calls.listener is not None


def test_a_fork_reports_nothing():
    assert not in_copy(has_listener)


def polls(*_):
    while True:
        work(7 * TICK)


def test_the_function_with_the_loop_is_named_and_not_its_helper(news, monkeypatch):
    lab = load_lab("0")
    solution = load_solution(lab, lab.parts[0], "reference")
    monkeypatch.setattr("distlab.grade.runs.perform._is_students", lambda file, _: file == __file__)
    with pytest.raises(Stuck) as stuck:
        limited(0, function=polls)
    assert [each.function for each in news] == ["polls", "polls"]
    problem = problem_of(stuck.value, solution)
    assert problem.text.startswith("polls() did not return")
    assert problem.frames[-1].function == "polls"


def swallows(*_):
    for _ in range(1000):
        try:
            tick()
        except BaseException:
            continue


def test_a_loop_that_catches_the_interruption_ends():
    with pytest.raises(Stuck):
        limited(0, function=swallows)
