"""Exams of part 5B's functions: known values, and scripts that the oracle runs as well."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import permutations
from random import Random
from typing import Any

from distlab.core import Address
from distlab.grade.exams import Bench, Wrong, exam, expect, sent
from distlab.grade.solution import Solution
from grading.lab5_streaming.event_time.judges.oracle import PlainTimers, PlainValve
from grading.lab5_streaming.event_time.judges.watermarks import SOON
from labs.lab5_streaming.eventtime import MAX_TIME, Due, Reached, Struck, Window
from labs.lab5_streaming.graph import Edge, Job, Vertex
from labs.lab5_streaming.stream import Batch, Credit, Key, Records, Status, Watermark

DISORDER = ((1000, -2001), (4000, 999), (2000, 999), (7000, 3999), (8000, 4999), (3999, 4999))
"""With a bound of 3000: (event time, watermark after it)."""


MOVES = 3000
"""Timers that are taken back in a row: more than Python's calls may be deep."""


def disorder(solution: Solution) -> None:
    """The watermark of one partition, event by event and in batches."""
    module = solution.module("watermarks")
    one = module.BoundedDisorder(3000)
    for number, (time, expected) in enumerate(DISORDER, 1):
        expect(
            one.seen((time,)), expected, f"bound 3000, after {[t for t, _ in DISORDER[:number]]}"
        )
    expect(module.BoundedDisorder(3).seen((5, 9, 2)), 5, "bound 3, one batch of 5, 9, 2")
    two = module.BoundedDisorder(0)
    two.seen((-7,))
    expect(two.seen((-12, -30)), -8, "bound 0, -7 and then -12, -30")


def _said(elements: Any) -> list[tuple[str, int]]:
    return [
        ("watermark", e.time) if isinstance(e, Watermark) else ("idle", int(e.is_idle))
        for e in elements
        if isinstance(e, (Watermark, Status))
    ]


def _tell(valve: Any, step: str) -> Any:
    """What a valve answers to an input. A step is ``0: 12``, ``0: MAX_TIME``, ``1: idle`` or ``1: active``."""
    number, word = step.split(": ")
    if word in ("idle", "active"):
        return valve.status(int(number), word == "idle")
    return valve.watermark(int(number), _time(word))


def _time(word: str) -> int:
    return MAX_TIME if word == "MAX_TIME" else int(word)


def _compare(solution: Solution, inputs: int, script: Sequence[str]) -> None:
    """Run the steps on the valve and on its oracle: after each one both must have said the same."""
    valve, plain = solution.module("watermarks").Valve(inputs), PlainValve(inputs)
    for number, step in enumerate(script, 1):
        expected, got = _tell(plain, step), _said(_tell(valve, step))
        expect(got, expected, f"a valve of {inputs} inputs, after {', '.join(script[:number])}")


def all_idle(solution: Solution) -> None:
    """Input 0 says 5 and is idle, input 1 says 4 and is idle, in any order: 5 is reached."""
    steps = ("0: 5", "0: idle", "1: 4", "1: idle")
    for order in permutations(range(4)):
        if order.index(0) < order.index(1) and order.index(2) < order.index(3):
            _compare(solution, 2, [steps[n] for n in order])


SCRIPTS = (
    (2, "0: 9, 1: 3, 1: 7, 0: 8"),
    # An idle input comes back behind, and must catch up before it counts.
    (2, "0: 5, 1: 5, 1: idle, 0: 20, 1: active, 1: 12, 0: 30, 1: 31, 0: 40, 1: 50"),
    # The only active input is behind: the watermark waits until it has caught up.
    (2, "1: idle, 0: 20, 1: active, 0: idle, 1: 12, 1: 20, 1: 21, 0: active, 0: 22, 1: 25"),
    # Watermarks of an idle input do not count.
    (2, "0: 3, 1: idle, 1: 99, 0: idle, 0: active, 0: 7"),
    (1, "0: idle, 0: idle, 0: active, 0: 1"),
)
"""(number of inputs, steps)."""


def scripts(solution: Solution) -> None:
    """Known scripts, and three hundred random ones."""
    random = Random(11)
    drawn: list[tuple[int, list[str]]] = []
    for _ in range(300):
        inputs, times = random.randrange(1, 5), [0] * 5
        script: list[str] = []
        for _ in range(random.randrange(4, 25)):
            number = random.randrange(inputs)
            if random.random() < 0.65:
                times[number] += random.randrange(8)
                script.append(f"{number}: {times[number]}")
            else:
                script.append(f"{number}: {'idle' if random.random() < 0.5 else 'active'}")
        drawn.append((inputs, script))
    for inputs, script in (*((inputs, text.split(", ")) for inputs, text in SCRIPTS), *drawn):
        _compare(solution, inputs, script)


ENDED = (
    (2, "0: 5, 1: 5 -> 5, 0: MAX_TIME, 1: idle, 1: active, 1: 9 -> 9, 1: MAX_TIME -> MAX_TIME"),
    (
        2,
        "0: 5, 1: 3 -> 3, 1: idle -> 5, 0: MAX_TIME, 1: active, 1: 4, 1: 8 -> 8, 1: MAX_TIME -> MAX_TIME",
    ),
    (
        3,
        "0: 4, 1: 6, 2: 7 -> 4, 0: MAX_TIME -> 6, 1: MAX_TIME -> 7, 2: 8 -> 8, 2: MAX_TIME -> MAX_TIME",
    ),
)
"""(number of inputs, steps, each with the watermark that must follow, if one must)."""


def ended(solution: Solution) -> None:
    """Inputs end one by one. Only watermarks are compared: correct valves differ in when they are idle."""
    for inputs, script in ENDED:
        valve, told = solution.module("watermarks").Valve(inputs), list[str]()
        for line in script.split(", "):
            step, _, follows = line.partition(" -> ")
            told.append(step)
            expected = [_time(follows)] if follows else []
            got = [e.time for e in _tell(valve, step) if isinstance(e, Watermark)]
            if got == expected:
                continue
            reason = f"a valve of {inputs} inputs, after {', '.join(told)}"
            if got == [MAX_TIME]:
                reason += (
                    ". MAX_TIME says that nothing will come any more, and one input has not ended. It is idle: when it "
                    "comes back, all that it says is late (FLINK-38477)"
                )
            raise Wrong(reason, _watermark(expected), _watermark(got))


def _watermark(times: list[int]) -> str:
    """Watermarks in words: MAX_TIME has nineteen digits."""
    names = ["MAX_TIME" if time == MAX_TIME else str(time) for time in times]
    return f"watermark {', '.join(names)}" if names else "no watermark"


def silence(solution: Solution) -> None:
    """A partition becomes idle a while after its last record, or after the start; not after the first tick."""
    steps: list[tuple[str, tuple[Any, ...], list[tuple[str, int]]]] = [
        ("tick", (99,), []),
        ("seen", (0, (50,), 100), []),
        ("tick", (101,), [("watermark", 39)]),
        ("seen", (0, (60,), 120), [("watermark", 49)]),
        ("seen", (1, (15,), 130), []),
        ("seen", (0, (70,), 150), [("watermark", 59)]),
        ("tick", (229,), []),
        ("tick", (231,), []),
        ("tick", (251,), [("idle", 1)]),
        ("tick", (900,), []),
        ("seen", (1, (90,), 910), [("idle", 0), ("watermark", 79)]),
        ("end", (), [("watermark", MAX_TIME)]),
    ]
    clock = solution.module("watermarks").SourceClock(2, 10, 100, 0)
    for number, (what, arguments, expected) in enumerate(steps, 1):
        got = _said(getattr(clock, what)(*arguments))
        if got != expected:
            told = ", ".join(f"{name}{given}" for name, given, _ in steps[:number])
            raise Wrong(
                f"two partitions, bound 10, idle after 100, opened at 0; {told}", expected, got
            )
    late = solution.module("watermarks").SourceClock(1, 0, 100, 0)
    late.seen(0, (5,), 10)
    expect(
        _said(late.tick(500)),
        [("idle", 1)],
        "heard at 10, idle after 100, looked at for the first time at 500",
    )
    young = solution.module("watermarks").SourceClock(1, 0, 100, 1000)
    for now, expected in ((1099, []), (1100, [("idle", 1)])):
        expect(
            _said(young.tick(now)),
            expected,
            f"opened at 1000, idle after 100, never heard, looked at at {now}",
        )
    if (got := _said(late.end())) != [("idle", 0), ("watermark", MAX_TIME)]:
        raise Wrong("the end of an idle source", "active, then MAX_TIME", got)


def sets_going(solution: Solution) -> None:
    """A watermark fires a task's timers one by one, then reaches its operator, then the next tasks."""
    job = Job(
        (Vertex("from", "eventtime:Feed"), Vertex("here", "eventtime:Bells"), Vertex("to", "x:X")),
        (Edge("from", "here", "forward"), Edge("here", "to", "forward")),
    )
    solo = Bench(solution.module("timed").TimedTask, job.deploy(4)[Address("here-0")], "here-0")
    for peer in ("from-0", "to-0"):
        solo.open_session(peer)
    solo.deliver(Credit(4, edge=1), "to-0")
    for time in (1, 11, 21):
        solo.deliver(Batch(Records(("k",), (time,), ((),)), edge=0), "from-0")
    for first, now in ((1, 5), (11, 20), (21, MAX_TIME)):
        effects = [*solo.deliver(Watermark(now, edge=0), "from-0"), *solo.advance(SOON)]
        expected = [
            Struck(first, "first", now),
            Struck(first + 1, "another", now),
            Reached(now),
            Watermark(now, edge=1),
        ]
        expect(
            sent(effects, Struck, Reached, Watermark),
            expected,
            f"a timer is due at {first}; it sets one for {first + 1} and takes back that of {first + 2};"
            f" the watermark comes to {now}",
        )


TUMBLING = (
    (1, 0, 7, 0),
    (6, 0, 7, 0),
    (7, 0, 7, 7),
    (8, 0, 7, 7),
    (1, 3, 7, -4),
    (2, 3, 7, -4),
    (3, 3, 7, 3),
    (-10, 0, 7, -14),
    (-7, 0, 7, -7),
    (-1, 0, 7, -7),
    (-1, -2, 7, -2),
    (-3, -2, 7, -9),
)
"""(event time, offset, size, start of its window)."""

SLIDING: tuple[tuple[tuple[int, ...], list[tuple[int, int]]], ...] = (
    ((12, 10, 5, 0), [(10, 20), (5, 15)]),
    ((10, 10, 5, 0), [(10, 20), (5, 15)]),
    ((-1, 10, 5, 0), [(-5, 5), (-10, 0)]),
    ((7, 10, 10, 3), [(3, 13)]),
    ((9, 5, 7, 0), [(7, 12)]),
    ((13, 5, 7, 0), []),
    ((20, 12, 5, 1), [(16, 28), (11, 23)]),
)
"""((event time, size, slide, offset), its windows)."""

MERGED: tuple[tuple[list[tuple[int, int]], list[tuple[int, int]]], ...] = (
    ([(10, 20), (19, 22)], [(10, 22)]),
    ([(10, 20), (20, 30)], [(10, 20), (20, 30)]),
    ([(19, 22), (0, 3), (10, 20)], [(0, 3), (10, 22)]),
    ([(0, 30), (5, 8), (29, 31)], [(0, 31)]),
    ([], []),
)


def assignment(solution: Solution) -> None:
    """The windows of an event."""
    module = solution.module("windows")
    for time, offset, size, start in TUMBLING:
        if (got := module.tumbling(time, size, offset)) != Window(start, start + size):
            raise Wrong(f"tumbling({time}, {size}, {offset})", (start, start + size), _pair(got))
    for arguments, windows in SLIDING:
        got = [_pair(window) for window in module.sliding(*arguments)]
        expect(got, windows, f"sliding{arguments}")
    for before, after in MERGED:
        got = [_pair(window) for window in module.merged([Window(*pair) for pair in before])]
        expect(got, after, f"merged({before})")


def _pair(window: Any) -> tuple[int, int]:
    return window.start, window.end


def timers(solution: Solution) -> None:
    """Two hundred scripts of ``set``, ``delete`` and ``due``, against a plain set."""
    random = Random(3)
    keys: list[Key] = ["a", "7", 7]
    for _ in range(200):
        timers, plain = solution.module("timers").Timers(), PlainTimers()
        told: list[str] = []
        now = 0
        for _ in range(random.randrange(3, 30)):
            due = Due(random.randrange(12), random.choice(keys), random.choice(["", "x"]))
            step = random.random()
            if step < 0.5:
                told.append(f"set{(due.time, due.key, due.namespace)}")
                timers.set(due)
                plain.timers.add(due)
            elif step < 0.65:
                told.append(f"delete{(due.time, due.key, due.namespace)}")
                timers.delete(due)
                plain.timers.discard(due)
            else:
                now = max(now, random.randrange(14))
                told.append(f"due({now})")
                got, allowed = timers.due(now), plain.due(now)
                if (got is None) != (not allowed) or (got is not None and got not in allowed):
                    expected = sorted(((d.time, d.key, d.namespace) for d in allowed), key=repr)
                    raise Wrong(", ".join(told), f"one of {expected}" if allowed else None, got)
                plain.timers.discard(got)
            first = timers.first()
            earliest = min((d.time for d in plain.timers), default=None)
            if (None if first is None else first.time) != earliest or timers.count() != len(
                plain.timers
            ):
                raise Wrong(
                    f"{', '.join(told)}; first() and count()",
                    f"{earliest}, {len(plain.timers)}",
                    f"{first}, {timers.count()}",
                )


def many_timers(solution: Solution) -> None:
    """A long session moves its timer with each element: thousands are taken back, and the last one is due."""
    timers = solution.module("timers").Timers()
    for time in range(1, MOVES + 1):
        timers.set(Due(time))
        timers.delete(Due(time - 1))
    expect(
        [timers.due(MOVES), timers.due(MOVES), timers.count()],
        [Due(MOVES), None, 0],
        f"timers are set for 1 to {MOVES}, and all but the last are taken back; due({MOVES}) twice, and count()",
    )


def counts_its_windows(solution: Solution) -> None:
    """``windows`` counts what is kept: else its 0 at the end of all input says nothing."""
    job = Job(
        (Vertex("from", "eventtime:Feed"), Vertex("here", "windows:WindowOperator")),
        (Edge("from", "here", "forward"),),
    )
    solo = Bench(solution.module("timed").TimedTask, job.deploy(4)[Address("here-0")], "here-0")
    solo.open_session("from-0")
    for time in (1, 11):
        solo.deliver(Batch(Records(("k",), (time,), ((time,),)), edge=0), "from-0")
    expect(
        solo.node.probe().windows,
        2,
        "windows(), with elements at 1 and 11 in tumbling windows of 10",
    )


EXAMS_S4 = (
    exam("the watermark of one partition", disorder, "watermarks"),
    exam("all inputs fall silent, in every order", all_idle, "watermarks"),
    exam("a valve, script by script", scripts, "watermarks"),
    exam("inputs end one by one", ended, "watermarks"),
    exam("what a watermark sets going", sets_going, "timed"),
)
EXAMS_L2 = (exam("when a partition is idle", silence, "watermarks"),)
EXAMS_S5 = (exam("which windows an event has", assignment, "windows"),)
EXAMS_S6 = (
    exam("timers, script by script", timers, "timers"),
    exam("a timer that is moved again and again", many_timers, "timers"),
)
EXAMS_C2 = (exam("two windows are kept", counts_its_windows, "windows"),)
