"""The hand-written schedules of part 5B. Each tests one failure case, but the first of each list is fault-free."""

from __future__ import annotations

from typing import Any

from distlab.core import MS
from distlab.faults import At, Clog, Fault, JumpClock, Noise, Pause, Plan
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import named
from grading.lab5_streaming.event_time.cluster import DEFAULTS, FIRST, HORIZON


@named
def schedule(*faults: Fault, noise: Noise | None = None, **shape: Any) -> Scenario:
    """Return a scenario whose ``feeds`` list the partitions of each source.

    A partition's rows are (arrival time, event time) or (arrival time, key, event time).
    """
    number, feeds = 0, []
    for feed in shape.pop("feeds"):
        parts = []
        for rows in feed:
            part = []
            for row in rows:
                at, key, time = row if len(row) == 3 else (row[0], "k", row[1])
                part.append([FIRST + at, key, time, number])
                number += 1
            parts.append(part)
        feeds.append(parts)
    whole = {**DEFAULTS, "feeds": feeds, **shape}
    return Scenario((), Plan(faults, HORIZON if faults else None), noise or Noise(), whole)


STEADY = [(10 * n, 3 * n) for n in range(12)]
SPEC = list(zip(range(0, 60, 10), (1000, 4000, 2000, 7000, 8000, 3999), strict=True))

WATERMARKS = (
    schedule("one partition, events in order", "there are no faults", feeds=[[STEADY]]),
    schedule(
        "two sources, two partitions each",
        "the slowest partition determines the watermark",
        feeds=[
            [[(10 * n, 3 * n) for n in range(12)], [(10 * n + 4, 2 * n) for n in range(12)]],
            [[(10 * n + 7, n) for n in range(12)], [(10 * n + 2, 5 * n) for n in range(12)]],
        ],
        relay=True,
    ),
    schedule(
        "out of order within the bound",
        "the watermark follows the highest timestamp, not the most recent one",
        feeds=[[SPEC]],
        bound=3000,
        size=5000,
    ),
    schedule(
        "negative event timestamps",
        "event time may be negative",
        feeds=[[[(10 * n, 3 * n - 40) for n in range(12)]]],
        bound=2,
    ),
    schedule(
        "one of two partitions is empty",
        "the empty partition must become idle so that the watermark can advance",
        feeds=[[[(10 * n, 3 * n) for n in range(40)], []]],
    ),
    schedule(
        "one of two sources is empty",
        "the empty source must mark itself idle",
        feeds=[[[(10 * n, 3 * n) for n in range(40)]], [[]]],
        until=600,
        relay=True,
    ),
    schedule(
        "an idle partition resumes behind the watermark",
        "it must neither lower the watermark nor hold it back",
        feeds=[
            [
                [(10 * n, 3 * n) for n in range(60)],
                [
                    *((10 * n, 3 * n) for n in range(8)),
                    *((300 + 10 * n, 30 + 9 * n) for n in range(25)),
                ],
            ]
        ],
    ),
    schedule(
        "an idle partition resumes ahead of the watermark, and then lags",
        "it must hold the watermark back again",
        feeds=[[[(10 * n, 3 * n) for n in range(40)], [(0, 5), (20, 6), (205, 68), (300, 70)]]],
        idle_after=150,
    ),
    schedule(
        "an idle source resumes behind the watermark",
        "it must neither lower the downstream watermark nor hold it back",
        feeds=[
            [[(10 * n, 3 * n) for n in range(60)]],
            [
                [
                    *((10 * n, 3 * n) for n in range(8)),
                    *((300 + 10 * n, 30 + 9 * n) for n in range(25)),
                ]
            ],
        ],
        relay=True,
    ),
    schedule(
        "all inputs go idle, the most advanced one first",
        "the watermark must rise to the highest input watermark",
        feeds=[[[(0, 5), (10, 9)], [(40, 4), (50, 6)]]],
        until=500,
        idle_after=150,
    ),
    schedule(
        "all inputs go idle, the most advanced one last",
        "the order in which inputs go idle must not matter",
        feeds=[[[(40, 5), (50, 9)], [(0, 4), (10, 6)]]],
        until=500,
        idle_after=150,
    ),
    schedule(
        "all sources go idle and then resume",
        "a source must mark itself active before it sends anything else",
        feeds=[
            [[(0, 5), (10, 9), (400, 40), (410, 50)]],
            [[(40, 4), (50, 6), (450, 45), (460, 60)]],
        ],
        until=700,
        relay=True,
    ),
    schedule(
        "one source ends while the other goes idle and resumes",
        "an idle input must not be treated as ended",
        feeds=[
            [[(10 * n, 3 * n) for n in range(6)]],
            [
                [
                    *((10 * n, 3 * n) for n in range(10)),
                    *((400 + 10 * n, 30 + 9 * n) for n in range(10)),
                ]
            ],
        ],
        relay=True,
    ),
    schedule(
        "a partition repeatedly pauses for just under the idle timeout",
        "the idle timeout counts from the latest record",
        feeds=[[[(10 * n, 3 * n) for n in range(60)], [(85 * n, 20 * n) for n in range(7)]]],
    ),
    schedule(
        "the wall clock jumps",
        "a clock jump must not make a partition idle",
        Fault(At(150 * MS), JumpClock("feed-0", 5000 * MS)),
        feeds=[[[(10 * n, 3 * n) for n in range(40)], [(30 * n, 8 * n) for n in range(14)]]],
    ),
    schedule(
        "the link from one of two sources is delayed",
        "watermarks must be tracked per channel",
        Fault(At(120 * MS), Clog("feed-1", "window-0", 200 * MS)),
        feeds=[[[(10 * n, 3 * n) for n in range(30)]], [[(10 * n, 2 * n) for n in range(30)]]],
    ),
    schedule(
        "message delays vary widely",
        "each of the two inputs has its own delay",
        feeds=[[[(10 * n, 3 * n) for n in range(30)]], [[(10 * n, 2 * n) for n in range(30)]]],
        noise=Noise(seed=2, delay=(1 * MS, 30 * MS)),
        relay=True,
        windows=2,
    ),
)

WINDOWS = (
    schedule(
        "one partition, one key, in order",
        "there are no faults",
        feeds=[[[(0, 1), (10, 5), (20, 9), (30, 13)]]],
        size=4,
        lateness=1,
    ),
    schedule(
        "keys 7 and '7'",
        "an integer and a string are different keys",
        feeds=[[[(0, 7, 1), (10, "7", 2), (20, 7, 3), (30, "7", 14)]]],
    ),
    schedule(
        "the handout's example, with a late sixth event",
        "window [0, 5000) fires at watermark 4999, and then 3999 is late",
        feeds=[[SPEC]],
        bound=3000,
        size=5000,
    ),
    schedule(
        "the handout's example, with an allowed lateness",
        "the window has not expired, so it fires again",
        feeds=[[SPEC]],
        bound=3000,
        size=5000,
        lateness=100,
    ),
    schedule(
        "windows at negative timestamps, with an offset",
        "floorMod, not the remainder of C and Java",
        feeds=[[[(10 * n, 4 * n - 33) for n in range(14)]]],
        size=7,
        offset=3,
    ),
    schedule(
        "sliding windows",
        "an element that is late for one of its two windows still belongs to the other",
        feeds=[[[(0, 3), (10, 12), (20, 14), (30, 8), (40, 9), (50, 30), (60, 16), (70, 50)]]],
        kind="sliding",
        size=10,
        slide=5,
    ),
    schedule(
        "sliding windows that leave gaps",
        "an element may belong to no window; then it is late for all of them",
        feeds=[[[(10 * n, 3 * n) for n in range(12)]]],
        kind="sliding",
        size=5,
        slide=5,
    ),
    schedule(
        "two sessions merge",
        "an element between two sessions merges them",
        feeds=[[[(0, 0), (10, 12), (20, 30), (30, 6), (40, 42), (50, 36), (60, 90)]]],
        kind="session",
        size=8,
        bound=40,
    ),
    schedule(
        "a session that ends where the next one begins",
        "sessions that only touch must not merge",
        feeds=[[[(0, 0), (10, 8), (20, 16), (30, 17), (40, 60)]]],
        kind="session",
        size=8,
    ),
    schedule(
        "a late element joins a session that is still open",
        "the element would be late if it were not merged",
        feeds=[[[(0, 0), (10, 20), (20, 26), (30, 19), (40, 14), (50, 3), (60, 80)]]],
        kind="session",
        size=8,
    ),
    schedule(
        "a fired session grows within its allowed lateness",
        "the longer session fires and replaces the old one",
        feeds=[[[(0, 0), (10, 5), (20, 22), (30, 10), (40, 40), (50, 14), (60, 90)]]],
        kind="session",
        size=8,
        lateness=30,
    ),
    schedule(
        "a late element is the first of its window",
        "the window must fire for the late element and still expire on time",
        feeds=[[[(0, "a", 1), (10, "a", 25), (20, "b", 12), (30, "a", 60)]]],
        lateness=20,
    ),
    schedule(
        "late elements arrive before and after the window expires",
        "the window must be kept for exactly the allowed lateness",
        feeds=[
            [[(0, 1), (10, 9), (20, 13), (30, 5), (40, 16), (50, 6), (60, 19), (70, 7), (80, 40)]]
        ],
        lateness=6,
    ),
    schedule(
        "one watermark completes many windows",
        "windows must fire in order of their end times, across all keys",
        feeds=[
            [[(n, "cabdb"[n % 5], (7 * n) % 40) for n in range(12)], [(0, "z", 0), (200, "z", 100)]]
        ],
        size=5,
        bound=40,
    ),
    schedule(
        "many keys on two tasks",
        "each key has its own windows",
        feeds=[[[(5 * n, "abcdef"[n % 6], 2 * n) for n in range(30)]] for _ in range(2)],
        windows=2,
        lateness=4,
    ),
    schedule(
        "the input ends while windows are open",
        "the watermark MAX_TIME completes all windows",
        feeds=[[[(0, 1), (10, 3), (20, 5)]]],
        size=1000,
        kind="sliding",
        slide=400,
    ),
    schedule(
        "the watermark equals a window's last timestamp",
        "that watermark completes the window, and the next element is late",
        feeds=[[[(0, 9), (10, 10), (20, 9), (30, 11), (40, 0), (50, 20)]]],
        size=10,
    ),
    schedule(
        "the window task is paused",
        "the queued elements then arrive in a burst, in order",
        Fault(At(130 * MS), Pause("window-0", 250 * MS)),
        feeds=[[[(10 * n, "ab"[n % 2], 4 * n - 2 * (n % 3)) for n in range(20)]]],
        bound=3,
        lateness=2,
    ),
)
