"""The builder refuses a wrong argument immediately, so that the error shows the line of the user's job."""

from datetime import timedelta

import pytest

from distlab.streams import read_csv, read_jsonl, read_lines, session, sliding, tumbling
from tests.jobs.job_files import raises

STREAM = read_jsonl(time="at")
KEYED = STREAM.key_by(len)
WINDOWED = KEYED.window(tumbling(1))
CENTURY = timedelta(days=36_525)


async def coroutine(value):
    return value


@pytest.mark.parametrize("function", ["user", coroutine])
@pytest.mark.parametrize(
    "step",
    [
        STREAM.map,
        STREAM.key_by,
        KEYED.process,
        KEYED.reduce,
        WINDOWED.apply,
        WINDOWED.sum,
        WINDOWED.reduce,
    ],
    ids=lambda step: step.__qualname__,
)
def test_a_step_takes_a_plain_function(step, function):
    with raises(TypeError, f"{step.__name__} takes a plain function"):
        step(function)


@pytest.mark.parametrize(
    "step", ["window", "process", "reduce", "connect", "interval_join", "join", "co_group"]
)
def test_a_step_with_state_needs_a_key(step):
    with raises(TypeError, "call key_by first"):
        getattr(STREAM, step)(max)


def test_a_number_does_not_describe_a_window():
    with raises(TypeError, "window takes tumbling(...), sliding(...) or session(...)"):
        KEYED.window(60)


def test_windows_need_event_times():
    with raises(TypeError, 'windows need event times: read_csv(time="FIELD")'):
        read_csv().key_by(len).window(tumbling(60))


@pytest.mark.parametrize(
    ("windows", "durations", "message"),
    [
        (tumbling, [0], "size must be positive"),
        (tumbling, [1e-7], "size must be positive"),
        (session, [-1], "gap must be positive"),
        (sliding, [1, 0], "slide must be positive"),
        (sliding, [0.999999, 1], "the size must be 1 to 1,000 times the slide"),
        (sliding, [1000.000001, 1], "the size must be 1 to 1,000 times the slide"),
        (tumbling, [1e15], "of at most 100 years"),
        (tumbling, [float("nan")], "of at most 100 years"),
        (tumbling, ["60"], "size must be a number of seconds or a timedelta"),
        (tumbling, [CENTURY + timedelta.resolution], "of at most 100 years"),
        (tumbling, [1, -CENTURY - timedelta.resolution], "offset must be a number of seconds"),
    ],
)
def test_a_duration_outside_its_limits_is_refused(windows, durations, message):
    with raises(ValueError, message):
        windows(*durations)


@pytest.mark.parametrize(
    ("windows", "durations", "microseconds"),
    [
        (session, [1e-6], 1),
        (sliding, [1, 1], 10**6),
        (sliding, [1000, 1], 10**9),
        (tumbling, [CENTURY, -CENTURY], CENTURY // timedelta.resolution),
    ],
)
def test_a_duration_at_its_limit_is_accepted(windows, durations, microseconds):
    assert windows(*durations).size == microseconds


@pytest.mark.parametrize("read", [read_csv, read_jsonl, read_lines])
def test_a_source_takes_no_path(read):
    with raises(TypeError, f"{read.__name__} takes only named options"):
        read("clicks")


@pytest.mark.parametrize("separator", ["", ";;", '"', "\r", "\n"])
def test_a_separator_is_one_character_without_another_meaning(separator):
    with raises(ValueError, "the separator must be one character"):
        read_csv(separator=separator)


@pytest.mark.parametrize(
    ("options", "error", "message"),
    [
        ({"delay": 1}, TypeError, "there is no option delay; there are time, unit"),
        ({"unit": "min"}, ValueError, "the unit must be one of s, ms, us, ns"),
        ({"time": 0}, TypeError, "time takes a plain function"),
        ({"types": [float]}, TypeError, "types maps fields to functions"),
        ({"types": {"a": int, "b": "float"}}, TypeError, "types maps fields to functions"),
        ({"max_delay": -1e-6}, ValueError, "max_delay must not be negative"),
    ],
)
def test_a_wrong_option_of_a_source_is_refused(options, error, message):
    with raises(error, message):
        read_jsonl(**options)


UNTIMED = read_jsonl(name="table").key_by(len)
MISTAKES = {
    "For one total per key": KEYED.count,
    "union takes streams": lambda: STREAM.union([STREAM]),
    "connect takes a stream with keys": lambda: KEYED.connect(STREAM),
    "join takes a stream with keys": lambda: KEYED.join(STREAM, tumbling(1)),
    "call key_by first": lambda: KEYED.union(STREAM).reduce(max),
    "process takes a plain function": lambda: KEYED.connect(KEYED).process(print, None),
    "on_end takes a plain function": lambda: KEYED.process(print, on_end=1),
    "timers need event times": lambda: UNTIMED.process(print, on_timer=print),
    "both sides of an interval join need event times": lambda: KEYED.interval_join(UNTIMED, 0, 1),
    "both sides of a window join need event times": lambda: UNTIMED.co_group(KEYED, tumbling(1)),
    "lower must not exceed upper": lambda: KEYED.interval_join(KEYED, 1, 0),
    "columns is a list of names": lambda: read_csv(columns="a,b"),
    "needs its own name": lambda: read_csv(columns=["a", "a"]),
    "columns must include 'at'": lambda: read_csv(columns=["a"], time="at"),
    "a plain line has no field 'at'": lambda: read_lines(time="at"),
    "with named groups": lambda: read_lines(pattern="(.*)"),
    "groups must include 'n'": lambda: read_lines(pattern="(?P<a>.*)", types={"n": int}),
    "a name is one word": lambda: read_csv(name="rides.csv"),
}


@pytest.mark.parametrize("message", MISTAKES)
def test_a_step_that_cannot_work_is_refused(message):
    with raises((TypeError, ValueError), message):
        MISTAKES[message]()


def test_valid_options_reach_the_source():
    options = {"separator": "\t", "unit": "ns", "time": len, "types": {"a": int}, "max_delay": 0}
    source = read_csv(**options).source
    assert {name: getattr(source, name) for name in options} == options
