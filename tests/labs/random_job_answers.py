"""Computes a random job one whole step at a time, by brute force. Of the runtime, it uses only the order of keys.

Times are in microseconds. A row's ``place`` sorts it, and begins with the watermark at that moment.
"""

import copy
import heapq
import json
from collections import Counter, defaultdict
from datetime import UTC, datetime, timedelta
from fractions import Fraction
from itertools import count, product
from typing import NamedTuple

from distlab.jobs import key_text
from tests.labs.random_job_steps import (
    as_value,
    draw_program,
    kinds_in,
    on_left,
    on_right,
    paired,
    ring,
    summary,
    with_bounds,
)

SECOND, END = 10**6, 10**20
EPOCH, MICROSECOND = datetime(1970, 1, 1, tzinfo=UTC), timedelta(microseconds=1)


class Row(NamedTuple):
    place: tuple
    key: object
    time: int
    value: object


class KeyState:
    value = None

    def __init__(self):
        self.due = set()

    def set_timer(self, time):
        self.due.add(self.resolved(time))

    def delete_timer(self, time):
        self.due.discard(self.resolved(time))

    def resolved(self, time):
        return (
            self.now + time // MICROSECOND
            if isinstance(time, timedelta)
            else (time - EPOCH) // MICROSECOND
        )


class Answer:
    def __init__(self, second, last_watermark):
        self.late = []
        self.second = second
        self.last_watermark = last_watermark
        self.stages = count()

    def of(self, rows, steps):
        for kind, *arguments in steps:
            rows = sorted(getattr(self, kind)(rows, *arguments), key=lambda row: row.place)
        return rows

    def key_by(self, rows, function):
        return [row._replace(key=function(row.value)) for row in rows]

    def map(self, rows, function):
        return [row._replace(value=function(row.value)) for row in rows]

    def filter(self, rows, function):
        return [row for row in rows if function(row.value)]

    def flat_map(self, rows, function):
        for row in rows:
            for n, value in enumerate(function(row.value)):
                yield row._replace(place=(*row.place, n), value=value)

    def fork(self, rows, left_steps, right_steps, reads_second, how, *options):
        both = []
        branches = (
            ("left", rows, left_steps),
            ("right", self.second if reads_second else rows, right_steps),
        )
        for side, own, steps in branches:
            for row in self.of([each._replace(place=(*each.place, side)) for each in own], steps):
                both.append(row if how == "union" else row._replace(value=(side, row.value)))  # noqa: PERF401
        both.sort(key=lambda row: row.place)
        return both if how == "union" else getattr(self, how)(both, *options)

    def connect(self, rows):
        def dispatch(value, state):
            return {"left": on_left, "right": on_right}[value[0]](value[1], state)

        return self.process(rows, dispatch, 0, ring, None)

    def interval_join(self, rows, lower, upper):
        next(self.stages)
        self.late += [row.value for row in rows if row.time <= row.place[0]]
        rows = [row for row in rows if row.time > row.place[0]]
        for n, row in enumerate(rows):
            for m, other in enumerate(rows[:n]):
                left, right = sorted((row, other), key=lambda each: each.value[0])
                is_pair = left.key == right.key and left.value[0] != right.value[0]
                if is_pair and lower * SECOND <= right.time - left.time <= upper * SECOND:
                    value = paired((left.value[1], right.value[1]))
                    yield Row((*row.place, m), row.key, max(left.time, right.time), value)

    def join(self, rows, shape):
        for row, _, _ in self.windows(rows, *shape):
            sides = (
                [value for side, value in row.value if side == name] for name in ("left", "right")
            )
            for n, pair in enumerate(product(*sides)):
                yield row._replace(place=(*row.place, n), value=paired(pair))

    def window(self, rows, shape, how):
        for row, start, end in self.windows(rows, *shape):
            if isinstance(how, str):
                result = summary(row.value) if how == "apply" else len(row.value)
            else:
                terms = list(map(how, row.value))
                result = type(terms[0])(sum(map(Fraction, terms)))
            yield row._replace(value=with_bounds(result, start / SECOND, end / SECOND))

    def windows(self, rows, kind, size, second=0):
        stage = next(self.stages)
        size *= SECOND
        slide, offset = (size, second * SECOND) if kind == "tumbling" else (second * SECOND, 0)
        windows = defaultdict(dict)
        for row in rows:
            own, time, closed = windows[row.key], row.time, row.place[0] + 1
            joined = []
            if kind == "session":
                joined = [w for w in own if w[1] > closed and w[0] < time + size and time < w[1]]
                starts, ends = zip((time, time + size), *joined, strict=True)
                spans = [(min(starts), max(ends))]
            else:
                starts = range(time // SECOND * SECOND, time - size, -SECOND)
                spans = [(s, s + size) for s in starts if (s - offset) % slide == 0]
            spans = [span for span in spans if span[1] > closed]
            for span in spans:
                members = [each for window in joined for each in own.pop(window)]
                own.setdefault(span, []).extend([*members, row])
            if not spans:
                self.late.append(row.value)
        for key, own in windows.items():
            for (start, end), members in own.items():
                values = [
                    row.value for row in sorted(members, key=lambda row: (row.time, row.place))
                ]
                yield Row((end - 2, END, stage, key_text(key)), key, end - 1, values), start, end

    def process(self, rows, function, initial, on_timer, on_end):
        stage = next(self.stages)
        results = []

        def call(key, state, place, time, watermark, function, *arguments):
            numbers = count()
            while True:
                state.now, state.has_ended = time, watermark > self.last_watermark
                if state.value is None:
                    state.value = copy.copy(initial)
                for value in function(*arguments, state) or ():
                    results.append(Row((*place, next(numbers)), key, time, value))  # noqa: PERF401
                time = min(state.due, default=2 * END)
                if time > watermark:
                    return
                state.due.remove(time)
                function, arguments = on_timer, [EPOCH + time * MICROSECOND]

        def fire(key, state, until):
            while (time := min(state.due, default=2 * END)) <= until:
                state.due.remove(time)
                place = time - 1, END, stage, key_text(key)
                call(key, state, place, time, time, on_timer, EPOCH + time * MICROSECOND)

        states = defaultdict(KeyState)
        for row in rows:
            fire(row.key, states[row.key], row.place[0])
            call(row.key, states[row.key], row.place, row.time, row.place[0], function, row.value)
        for key, state in states.items():
            fire(key, state, END)
            if on_end and state.value is not None:
                call(key, state, (END - 1, END, stage, key_text(key)), None, END, on_end)
        return results


def plain_answer(seed, inputs):
    """Return the results and the late values, as JSON."""
    delays, steps = draw_program(seed)
    delay = max(delays) if "second" in kinds_in(steps) else delays[0]
    files = [[(name, event) for event in file] for name in inputs for file in inputs[name]]
    rows, watermark = defaultdict(list), -END
    for n, (name, event) in enumerate(heapq.merge(*files, key=lambda each: each[1]["t"])):
        watermark = max(watermark, (event["t"] - delay) * SECOND - 1)
        rows[name].append(Row((watermark, n), None, event["t"] * SECOND, as_value(event)))
    answer = Answer(rows["second"], watermark)
    results = [row.value for row in answer.of(rows[""], steps)]
    return Counter(map(json.dumps, results)), Counter(map(json.dumps, answer.late))
