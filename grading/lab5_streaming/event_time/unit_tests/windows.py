"""Exams of part 5B2: known windows, scripts of timers, and what an operator keeps."""

from __future__ import annotations

from itertools import product
from random import Random
from typing import Any

from hypothesis import strategies as st

from distlab.core import Address
from distlab.grade.laws import law
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, expect
from grading.lab5_streaming.event_time.judges.oracle import PlainTimers
from labs.lab5_streaming.eventtime import Due, Window
from labs.lab5_streaming.graph import Edge, Job, Vertex
from labs.lab5_streaming.stream import Batch, Key, Records, Watermark

MOVES = 3000
"""Timers that are taken back in a row: more than Python's calls may be deep."""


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
            raise Wrong(
                f"tumbling() returned the wrong window for timestamp {time}, with window size {size} and "
                f"offset {offset}. It must return the (start, end) of the window that contains the "
                "timestamp.",
                (start, start + size),
                _pair(got),
            )
    for arguments, windows in SLIDING:
        got = [_pair(window) for window in module.sliding(*arguments)]
        expect(
            got,
            windows,
            f"sliding() did not return exactly the windows that contain timestamp {arguments[0]}, latest "
            f"first. The window size is {arguments[1]}, the slide is {arguments[2]} and the offset is "
            f"{arguments[3]}.",
        )
    for before, after in MERGED:
        got = [_pair(window) for window in module.merged([Window(*pair) for pair in before])]
        expect(
            got,
            after,
            f"merged() did not merge the session windows {before} correctly. It must merge windows that "
            "overlap, keep apart windows that only touch, and return the earliest first.",
        )


def assignment_law(solution: Solution) -> None:
    """An event belongs to exactly the windows that contain its time, for any size, slide and offset."""
    module = solution.module("windows")

    @law(
        st.integers(-60, 60),
        st.integers(1, 12),
        st.integers(1, 12),
        st.integers(0, 11),
        examples=40,
    )
    def holds(time: int, size: int, slide: int, shift: int) -> None:
        def containing(period: int) -> list[tuple[int, int]]:
            starts = range(time, time - size, -1)
            return [(start, start + size) for start in starts if (start - shift) % period == 0]

        arguments: tuple[int, ...] = (time, size, shift % size)
        expect(
            [_pair(module.tumbling(*arguments))],
            containing(size),
            f"tumbling() returned the wrong window for timestamp {time}, with window size {size} and "
            f"offset {arguments[2]}. It must return the (start, end) of the window that contains the "
            "timestamp.",
        )
        arguments = (time, size, slide, shift % slide)
        expect(
            [*map(_pair, module.sliding(*arguments))],
            containing(slide),
            f"sliding() did not return exactly the windows that contain timestamp {time}, latest first. "
            f"The window size is {size}, the slide is {slide} and the offset is {arguments[3]}.",
        )

    holds()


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
                    fault = (
                        "returned None although a timer was due"
                        if got is None
                        else "returned a timer that is not the earliest pending one, or is not due yet"
                    )
                    reason = (
                        f"Timers.due({now}) "
                        f"{fault}. "
                        f"It must remove and return the earliest timer whose time is at most {now}, or "
                        "return None if there is none. With timers written as (time, key, namespace), "
                        f"the calls were: {', '.join(told)}."
                    )
                    raise Wrong(reason, f"one of {expected}" if allowed else None, got)
                plain.timers.discard(got)
            first = timers.first()
            earliest = min((d.time for d in plain.timers), default=None)
            if (None if first is None else first.time) != earliest or timers.count() != len(
                plain.timers
            ):
                fault = (
                    f"Timers.count() returned {timers.count()} instead of {len(plain.timers)}"
                    if timers.count() != len(plain.timers)
                    else "Timers.first() did not return the earliest pending timer, or None if there is none"
                )
                raise Wrong(
                    f"{fault}. "
                    "A timer is pending from set() until it is deleted or due() returns it, and setting "
                    "it twice counts once. With timers written as (time, key, namespace), the calls "
                    f"were: {', '.join(told)}.",
                    f"earliest time {earliest}, count {len(plain.timers)}",
                    f"earliest timer {first}, count {timers.count()}",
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
        f"Timers returned wrong results after {MOVES} timers were set and all but the last were deleted. "
        f"due({MOVES}) must return that timer and then None, and count() must then be 0.",
    )


def most_are_taken_back(solution: Solution) -> None:
    """Hundreds are set in any order, and most are taken back: the others are due in the order of their times."""
    timers, times = solution.module("timers").Timers(), Random(4).sample(range(600), 600)
    for time in times:
        timers.set(Due(time))
    for time in times:
        if time % 6:
            timers.delete(Due(time))
    for time in (*range(0, 600, 6), None):
        expect(
            timers.due(600),
            None if time is None else Due(time),
            "due(600) did not return the earliest remaining timer. The test had set 600 timers in random "
            "order and deleted most of them.",
        )


def counts_its_windows(solution: Solution) -> None:
    """``windows`` counts what is kept, else its 0 at the end says nothing; and what is expired goes before the end."""
    for kind, lateness in product(("tumbling", "sliding", "session"), (0, 5)):
        arguments = {"kind": kind, "slide": 10, "lateness": lateness}
        job = Job(
            (Vertex("from", "x:X"), Vertex("here", "windows:WindowOperator", 1, arguments)),
            (Edge("from", "here", "forward"),),
        )
        solo = Bench(solution.module("timed").TimedTask, job.deploy(4)[Address("here-0")], "here-0")
        solo.open_session("from-0")
        for time in (1, 21):
            solo.deliver(Batch(Records(("k",), (time,), ((time,),)), edge=0), "from-0")
        what = (
            "windows() reported the wrong number of windows that hold state. The test put elements at "
            f"times 1 and 21 into {kind} windows of size 10 with allowed lateness {lateness}."
        )
        if kind == "tumbling":
            expect(solo.node.probe().windows, 2, what)
        for time in (100, 200):
            solo.deliver(Watermark(time, edge=0), "from-0")
        expect(
            solo.node.probe().windows, 0, f"{what} Watermarks 100 and 200 had expired every window."
        )
