"""The steps of part 5B1: a whole job whose inputs stay active, and then idle inputs."""

from __future__ import annotations

from functools import partial

from distlab.grade.lab import Step
from distlab.grade.unit_tests import unit_test
from grading.lab5_streaming.event_time.schedules import STEADY, schedule
from grading.lab5_streaming.event_time.unit_tests.watermarks import ended

_ACTIVE_INPUTS = (
    (2, "0: 9, 1: 3 -> 3, 1: 7 -> 7, 0: 8, 1: 12 -> 9, 1: 15"),
    (2, "0: -5, 1: -2 -> -5, 0: MAX_TIME -> -2, 1: 8 -> 8, 1: MAX_TIME -> MAX_TIME"),
)
_NEVER_IDLE = schedule(
    "three partitions stay active",
    "each partition needs its own watermark",
    feeds=[[STEADY, [(5, 4), (45, 3), (85, 9), (125, 12)]], [STEADY]],
    bound=2,
    idle_after=10_000,
    relay=True,
)
_VALVE = [f"watermarks.Valve.{name}" for name in ("status", "watermark")]
_CLOCK = [f"watermarks.SourceClock.{name}" for name in ("seen", "tick", "end")]
_TASK = [f"timed.TimedTask.{name}" for name in ("handle", "apply_time_updates")]

WATERMARK_STEPS = (
    Step(
        "A partition has a watermark",
        "step-partition",
        ["watermarks.BoundedDisorder.seen"],
        ["the watermark of one partition"],
    ),
    Step(
        "A valve follows its slowest input",
        "step-minimum",
        ["watermarks.Valve.watermark"],
        [unit_test("two active inputs", partial(ended, cases=_ACTIVE_INPUTS), "watermarks")],
    ),
    Step(
        "A task advances event time",
        "step-task",
        [*_TASK, "timed.TimedTask.advance"],
        [
            "two edges from the same tasks",
            "timers fire before the watermark is forwarded",
            "processing-time timers fire without further input",
        ],
        calls=["task.Task.broadcast", "timers.Timers.due"],
    ),
    Step(
        "A whole job runs",
        "step-source",
        _CLOCK,
        ["one partition, events in order", _NEVER_IDLE],
    ),
    Step(
        "A valve skips idle inputs",
        "step-idle",
        _VALVE,
        ["all inputs become idle, in every order"],
    ),
    Step(
        "Idle inputs resume",
        "step-resume",
        _VALVE,
        ["Valve compared with a model", "inputs end one by one"],
    ),
    Step(
        "Silent partitions become idle",
        "step-silence",
        [*_CLOCK, *_TASK],
        [
            "when a partition becomes idle",
            "one of two sources is empty",
            "an idle source resumes behind the watermark",
            "all sources go idle and then resume",
            "one source ends while the other goes idle and resumes",
        ],
    ),
)
