"""What the steps of a streaming job promise, without a cluster."""

import doctest
import inspect
import math
import re
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from fractions import Fraction

import pytest
from hypothesis import given
from hypothesis import strategies as st

from distlab import streams
from distlab.jobs import JobFailed
from distlab.streams import read_jsonl, tumbling
from distlab.streams.sums import compacted, total
from distlab.testing import run_job

EVENTS = read_jsonl(time="t", unit="s")
KEYED = EVENTS.key_by(lambda event: "all")


def public_steps():
    """Yield each function and method, except for those that only narrow the type of an inherited one."""
    for public in (getattr(streams, name) for name in streams.__all__):
        if inspect.isfunction(public):
            yield public
        for name, member in vars(public).items():
            is_own = not any(
                inspect.isfunction(step := vars(base).get(name)) and step.__doc__
                for base in getattr(public, "__bases__", ())
            )
            if inspect.isfunction(member) and not member.__name__.startswith("_") and is_own:
                yield member


@pytest.mark.parametrize("step", list(public_steps()), ids=lambda step: step.__qualname__)
def test_each_step_has_an_example_that_works(step):
    names = vars(streams) | {"run_job": run_job, "timedelta": timedelta}
    test = doctest.DocTestParser().get_doctest(step.__doc__, names, step.__name__, None, 0)
    failed, attempted = doctest.DocTestRunner().run(test)
    assert (failed, attempted > 0) == (0, True)


def test_a_branch_does_not_see_what_another_one_modifies():
    def double(event):
        event["t"] *= 2
        return event

    assert run_job(EVENTS.map(double).union(EVENTS, EVENTS.map(double)), [{"t": 1}]) == [
        {"t": 2},
        {"t": 1},
        {"t": 2},
    ]


def test_a_branch_does_not_see_what_key_by_removes():
    job = EVENTS.key_by(lambda event: event.pop("t")).union(EVENTS)
    assert run_job(job, [{"t": 1}]) == [{}, {"t": 1}]


def test_many_timers_may_each_set_one_more():
    def start(event, state):
        for day in range(1, 1100):
            state.set_timer(timedelta(day))

    def again(time, state):
        yield time.hour
        if not time.hour:
            state.set_timer(timedelta(hours=1))

    assert sum(run_job(KEYED.process(start, on_timer=again), [{"t": 0}])) == 1099


def test_a_timer_fires_before_the_record_that_makes_it_due():
    def on_value(event, state):
        state.set_timer(timedelta(seconds=60))
        yield event["t"], state.watermark.second

    job = KEYED.process(on_value, on_timer=lambda time, state: [("timer", state.has_ended)])
    assert run_job(job, [{"t": 1}, {"t": 70}]) == [
        [1, 0],
        ["timer", False],
        [70, 9],
        ["timer", True],
    ]


def test_a_timer_that_repeats_stops_with_the_input():
    def again(time, state):
        yield time.second
        if not state.has_ended:
            state.set_timer(timedelta(seconds=10))

    def start(event, state):
        return None if event["t"] else state.set_timer(timedelta(seconds=10))

    assert run_job(KEYED.process(start, on_timer=again), [{"t": 0}, {"t": 25}]) == [10, 20, 30]


def setting(time):
    return lambda event, state: state.set_timer(time)


FINAL = KEYED.reduce(max, final=True)
MISTAKES = {
    "process needs on_timer=": KEYED.process(setting(timedelta(1))),
    "a timer needs a datetime with a time zone": KEYED.process(setting(60), on_timer=print),
    "not datetime.datetime(2030": KEYED.process(setting(datetime(2030, 1, 1)), on_timer=print),
    "use on_end": KEYED.process(setting(datetime.max.replace(tzinfo=UTC)), on_timer=print),
    "none if state.has_ended": KEYED.process(setting(timedelta(1)), on_timer=setting(timedelta(1))),
    "set only later timers": KEYED.process(setting(timedelta(-1)), on_timer=setting(timedelta(0))),
    "timer: 1970-01-02": KEYED.process(setting(timedelta(1)), on_timer=lambda time, state: 1 / 0),
    "it was emitted at the input's end": FINAL.window(tumbling(1)).count(),
    "this value has no event time": FINAL.process(lambda event, state: [state.time]),
    "cannot be written as JSON": EVENTS.map(iter),
    "record: [{'t': 0}]": KEYED.window(tumbling(1)).apply(int),
    "cannot be saved": KEYED.process(lambda event, state: [], lambda: 0),
    "its source has no time=": FINAL.interval_join(KEYED, 0, 1),
}


@pytest.mark.parametrize("advice", MISTAKES)
def test_a_mistake_is_explained(advice):
    with pytest.raises(JobFailed) as caught:
        run_job(MISTAKES[advice], [{"t": 0}])
    # The message also quotes the job's line, which has the advice in this file.
    assert advice in re.sub(r"\n {6}.*", "", str(caught.value))


@given(
    st.lists(st.floats(-1e300, 1e300) | st.integers(-(2**70), 2**70), min_size=1), st.integers(0, 9)
)
def test_a_sum_is_rounded_once_however_it_is_grouped(numbers, cut):
    integers = sum(each for each in numbers if isinstance(each, int))
    floats = [Fraction(each) for each in numbers if isinstance(each, float)]
    expected = float(integers + sum(floats)) if floats else integers
    assert repr(total(compacted(numbers[cut:]) + numbers[:cut]) + 0) == repr(expected)


@pytest.mark.parametrize(
    "numbers",
    [
        [Decimal("1.10"), 2, Decimal("3.00")],
        [True, True],
        [math.inf, 1.0],
        [math.inf, -math.inf],
        [1e308, 1e308],
        [Fraction(1, 3), 1],
    ],
    ids=str,
)
def test_other_sums_are_those_of_python(numbers):
    assert repr(total(numbers)) == repr(sum(numbers))


def test_decimals_are_rounded_once():
    assert total([Decimal("1e30"), Decimal(1), Decimal("-1e30")]) == 1
