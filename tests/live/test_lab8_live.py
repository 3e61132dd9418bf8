"""Lab 8 as processes, checked by the judges of the simulator without their time limits."""

import pytest
from msgspec.structs import replace

from distlab.grade.live import perform
from distlab.grade.solution import load_lab, load_whole
from distlab.trace import Kind, Trace

pytestmark = pytest.mark.system


@pytest.fixture(scope="module")
def finished(tmp_path_factory):
    """Return the report of a live run of the reference, the run itself, and the function that judged it."""
    solution, _ = load_whole(load_lab("8"), "reference")
    from grading.lab8_tail import live

    runs = []
    stage = replace(live.stage(solution), keep=lambda run: runs.append(run) or ())
    return perform(stage, tmp_path_factory.mktemp("lab8"), lambda moment: None), runs[0], live.judge


def broken_codes(judged):
    return {one.promise.code for one in judged if not one.verdict.is_kept}


def test_the_reference_passes_with_a_slow_leaf_and_a_killed_leaf(finished):
    report, run, _ = finished
    assert report.is_passed, report
    assert [event.node for event in run.trace.of(Kind.CRASH)] == ["leaf7"]


def test_the_summary_has_the_percentiles_and_explains_the_tainted_pages(finished):
    from grading.lab8_tail.live import summary
    from labs.lab8_tail.protocol import Page, Search

    _, run, _ = finished
    searches = [event._replace(time=0) for event in run.trace.sent(Search)]
    pages = []
    for number, event in enumerate(run.trace.delivered(Page), 1):
        missing = {"hurried": (2,), "unsafe-1": (6,)}
        lacks = next((v for name, v in missing.items() if event.what.id.startswith(name)), ())
        page = Page(event.what.id, (), lacks, bool(lacks))
        pages.append(event._replace(time=1_000 * number, what=page))
    assert summary(replace(run, trace=Trace([*searches, *pages]))) == [
        "latency of 80 pages: p50 40 ms, p90 72 ms, p99 80 ms",
        "6 pages are tainted, which is allowed. They lack the shard of:",
        "   5 x leaf3 (slow); no hedge was sent within 40 ms",
        "   1 x leaf7 (killed); not idempotent, so no hedge was allowed",
        "a hedge needs budget, and slow replies lengthen the hedging delay",
    ]


def test_the_verdicts_do_not_depend_on_the_speed_of_the_machine(finished):
    _, run, judge = finished
    slower = Trace(event._replace(time=100 * event.time) for event in run.trace.events)
    assert not broken_codes(judge(replace(run, trace=slower, time=100 * run.time)))


@pytest.mark.parametrize(
    ("message", "code"), [("Page", "TL-S2"), ("Cancel", "TL-C3"), ("Reply", "TL-L3")]
)
def test_a_message_that_is_never_sent_is_a_violation(finished, message, code):
    _, run, judge = finished
    events = (
        event
        for event in run.trace.events
        if (event.kind, type(event.what).__name__) != (Kind.SEND, message)
    )
    assert code in broken_codes(judge(replace(run, trace=Trace(events))))
