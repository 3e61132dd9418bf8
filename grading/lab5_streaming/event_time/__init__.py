"""The definitions of parts 5B1 and 5B2: their promises, with their checks, unit tests and schedules."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from distlab.trace import Kind
from grading.lab5_streaming import failure_models
from grading.lab5_streaming.event_time.cluster import cluster
from grading.lab5_streaming.event_time.generate import SMALLER, generate, generate_for_watermarks
from grading.lab5_streaming.event_time.judges import watermarks, windows
from grading.lab5_streaming.event_time.schedules import WATERMARKS, WINDOWS
from grading.lab5_streaming.event_time.steps import WATERMARK_STEPS
from grading.lab5_streaming.event_time.unit_tests import source_clock
from grading.lab5_streaming.event_time.unit_tests import watermarks as watermark_unit_tests
from grading.lab5_streaming.event_time.unit_tests import windows as window_unit_tests

PAGE = "labs/lab5-time.md"
RECORD = RECORD_MESSAGES | {Kind.TIMER}

SEVERAL = Situation("several sources fed one operator", watermarks.several_inputs)
SILENT = Situation(
    "one partition went silent while another stayed active", watermarks.one_fell_silent
)
ALL_SILENT = Situation("all partitions of a source went silent", watermarks.all_fell_silent)
BACK = Situation("an idle source became active again", watermarks.came_back)
DISORDER = Situation("events arrived out of order", watermarks.out_of_order)
LATE = Situation("an element was late", windows.was_late)
AGAIN = Situation("a window fired again", windows.fired_again)
TOGETHER = Situation("windows with different ends fired", windows.several_at_once)
MERGED = Situation("sessions were merged", windows.was_merged)
NEGATIVE = Situation("a window ended at a negative timestamp", windows.before_zero)

PART_B1 = Part(
    code="B1",
    title="Watermarks",
    page=PAGE,
    modules=("watermarks", "timed"),
    cluster=cluster,
    failure_model=failure_models.CHANNELS,
    generate=generate_for_watermarks,
    schedules=WATERMARKS,
    steps=WATERMARK_STEPS,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.PAUSE, FaultKind.CLOCK)),
    runs=64,
    smaller=SMALLER,
    record=RECORD,
    promises=(
        Promise(
            "ST-S4",
            "A task's watermark (its promise that no older record will follow) must only increase, and "
            "must not pass that of any input that is still sending.",
            9,
            "never-back-never-ahead",
            judge=watermarks.never_back_never_ahead,
            needs=(SEVERAL, DISORDER, SILENT, BACK),
            unit_tests=(
                unit_test(
                    "the watermark of one partition", watermark_unit_tests.disorder, "watermarks"
                ),
                unit_test(
                    "all inputs become idle, in every order",
                    watermark_unit_tests.all_idle,
                    "watermarks",
                ),
                unit_test(
                    "Valve compared with a model", watermark_unit_tests.scripts, "watermarks"
                ),
                unit_test("inputs end one by one", watermark_unit_tests.ended, "watermarks"),
                unit_test(
                    "timers fire before the watermark is forwarded",
                    watermark_unit_tests.sets_going,
                    "timed",
                ),
                unit_test(
                    "two edges from the same tasks", watermark_unit_tests.every_channel, "timed"
                ),
            ),
        ),
        Promise(
            "ST-L2",
            "An input that has stopped sending records must not keep a task's watermark (its progress in "
            "event time) from advancing. Every job must finish.",
            6,
            "nobody-is-held-back",
            judge=watermarks.nobody_is_held_back,
            needs=(SILENT, ALL_SILENT, BACK),
            unit_tests=(
                unit_test("when a partition becomes idle", source_clock.silence, "watermarks"),
                unit_test(
                    "processing-time timers fire without further input",
                    watermark_unit_tests.rings,
                    "timed",
                ),
            ),
        ),
    ),
)

PART_B2 = Part(
    code="B2",
    title="Windows and timers",
    page="labs/lab5-windows.md",
    modules=("timers", "windows"),
    cluster=cluster,
    failure_model=failure_models.CHANNELS,
    generate=generate,
    schedules=WINDOWS,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.PAUSE, FaultKind.CLOCK)),
    runs=80,
    smaller=SMALLER,
    record=RECORD,
    promises=(
        Promise(
            "ST-S5",
            "A time window must emit all of its records once the watermark (a promise that no older "
            "record will follow) reaches the end of the window.",
            11,
            "in-its-windows-or-aside",
            judge=windows.in_its_windows_or_aside,
            needs=(LATE, AGAIN, MERGED, NEGATIVE),
            unit_tests=(
                unit_test("window assignment and merging", window_unit_tests.assignment, "windows"),
                unit_test(
                    "window assignment for arbitrary timestamps",
                    window_unit_tests.assignment_law,
                    "windows",
                ),
                unit_test("merging arbitrary windows", window_unit_tests.merging_law, "windows"),
            ),
        ),
        Promise(
            "ST-S6",
            "Timers must fire in timestamp order, and each pending timer must fire exactly once.",
            5,
            "timers-in-order",
            judge=windows.in_order,
            needs=(TOGETHER,),
            unit_tests=(
                unit_test("Timers compared with a model", window_unit_tests.timers, "timers"),
                unit_test(
                    "a timer is rescheduled many times", window_unit_tests.many_timers, "timers"
                ),
                unit_test(
                    "most timers are deleted", window_unit_tests.most_are_taken_back, "timers"
                ),
            ),
        ),
        Promise(
            "ST-C2",
            "Once a time window can accept no more records, its stored data and its timers must be "
            "deleted.",
            4,
            "nothing-stays",
            judge=windows.nothing_stays,
            unit_tests=(
                unit_test(
                    "two windows are kept until they expire",
                    window_unit_tests.counts_its_windows,
                    "windows",
                ),
            ),
            needs=(AGAIN, MERGED),
        ),
    ),
)

PARTS = (PART_B1, PART_B2)
