"""Draws the steps of random streaming jobs. Each value is a tuple (user, amount)."""

from datetime import timedelta
from decimal import Decimal
from random import Random

# The keys and the states have types that a careless encoding would change.
KEYS = [
    lambda value: value[0],
    lambda value: (value[1] % 2, None),
    lambda value: [1, "1", 1.0, b"1", Decimal(2)][value[1] % 5],
]
STATELESS = [
    ("map", lambda value: (value[0], value[1] * 3 + 1)),
    ("filter", lambda value: value[1] % 4),
    ("flat_map", lambda value: [value] * (value[1] % 3)),
]
TERMS = [lambda value: value[1], lambda value: value[1] / 10 + 1e9 * (value[1] % 3 - 1)]


def as_value(event):
    return event["u"], event["n"]


def running(value, state):
    """Depends on the order of the values."""
    state.value = (state.value * 2 + value[1]) % 101
    yield value[0], state.value
    if state.value % 7 == 0:
        state.value = None


def distinct(value, state):
    item = value[0].encode(), value[1] % 4
    if item not in state.value:
        state.value.add(item)
        yield value


def on_left(value, state):
    """Sets timers in the future and in the past, and deletes some."""
    state.set_timer(timedelta(seconds=value[1] % 13 - 3))
    state.delete_timer(timedelta(seconds=value[1] % 3))
    yield from running(value, state)


def on_right(value, state):
    state.value = (state.value * 3 + value[1]) % 101


def ring(time, state):
    state.value = (state.value * 5 + int(time.timestamp()) + state.has_ended) % 101
    if state.value % 4 == 0 and not state.has_ended:
        state.set_timer(time + timedelta(seconds=state.value % 3 + 1))
    yield "timer", state.value


def final(state):
    yield "final", state.value


def summary(values):
    """Depends on the order of the values."""
    return values[0][0], sum(place * amount for place, (_, amount) in enumerate(values, 1)) % 1009


def with_bounds(value, start, end):
    if isinstance(value, float):  # a wrong last digit changes the result
        value = value.as_integer_ratio()[0] % 1009
    user, amount = value if isinstance(value, tuple) else ("number", value)
    return user, amount + int(7 * start + 11 * end)


def paired(pair):
    return pair[0][0], (pair[0][1] * 7 + pair[1][1]) % 101


def draw_program(seed):
    """Return the two inputs' delays, and the steps."""
    random = Random(f"steps {seed}")
    steps = _draw_steps(random, random.choice([0, 1, 1, 2, 2, 3]), may_fork=True)
    if random.random() < 0.2:  # last, because its results have no event time
        steps += [("key_by", random.choice(KEYS)), ("process", running, 0, None, final)]
        steps += [("key_by", KEYS[1]), ("process", running, 0, None, None)] * random.randint(0, 1)
    return [random.choice([0, 2, 10]) for _ in range(2)], steps


def _draw_steps(random, stages, may_fork):
    steps = random.sample(STATELESS, random.randint(0, 2))
    has_key = False
    for _ in range(stages):
        if may_fork and random.random() < 0.4:
            steps.append(_draw_fork(random))
            may_fork = False
        else:
            if not has_key or random.random() < 0.5:
                steps.append(("key_by", random.choice(KEYS)))
            steps.append(_draw_stage(random))
        has_key = True
        steps += random.sample(STATELESS, random.randint(0, 1))
    return steps


def _draw_stage(random):
    if random.random() < 0.5:
        return "window", _draw_shape(random), random.choice(["apply", "count", *TERMS])
    functions = [(running, 0, None), (distinct, set(), None), *[(on_left, 0, ring)] * 2]
    return "process", *random.choice(functions), None


def _draw_shape(random):
    size = random.randint(1, 20)
    slide = random.randint(1, size)
    return random.choice(
        [("tumbling", size, 3), ("sliding", size, slide), ("session", size // 2 + 1)]
    )


def _draw_fork(random):
    key = "key_by", random.choice(KEYS)
    left, right = ([*_draw_steps(random, random.randint(0, 1), False), key] for _ in range(2))
    lower = random.randint(-8, 4)
    how = random.choice(
        [
            ("union",),
            ("connect",),
            ("interval_join", lower, lower + random.randint(0, 8)),
            ("join", random.choice([("tumbling", 7, 3), ("sliding", 6, 4), ("session", 2)])),
        ]
    )
    return "fork", left, right, random.random() < 0.5, *how


def kinds_in(steps):
    for kind, *arguments in steps:
        yield kind
        if kind == "fork":
            left, right, reads_second, how, *_ = arguments
            yield from [*kinds_in(left), *kinds_in(right), how, *["second"] * reads_second]
        elif kind == "window":
            yield arguments[1] if isinstance(arguments[1], str) else "sum"
        elif kind == "process":
            yield from ["timers"] * bool(arguments[2]) + ["on_end"] * bool(arguments[3])
