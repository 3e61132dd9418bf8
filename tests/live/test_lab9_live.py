"""Lab 9 as processes, checked by the judges of the simulator."""

import pytest
from msgspec.structs import replace

from distlab.grade.live import perform
from distlab.grade.solution import load_lab, load_whole
from distlab.trace import Kind, Trace

pytestmark = pytest.mark.system


@pytest.fixture(scope="module")
def finished(tmp_path_factory):
    """Return the report of a live run of the reference, the run itself, and the function that judged it."""
    solution, _ = load_whole(load_lab("9"), "reference")
    from grading.lab9_store import live

    runs = []
    stage = replace(live.stage(solution), keep=lambda run: runs.append(run) or ())
    report = perform(stage, tmp_path_factory.mktemp("lab9"), lambda moment: None)
    assert runs, report
    return report, runs[0], live.judge


def test_the_reference_passes_although_servers_and_raft_nodes_are_killed(finished):
    report, run, _ = finished
    assert report.is_passed, report
    assert {"g1a", "roota", "log-g2a"} <= {event.node for event in run.trace.of(Kind.CRASH)}


def test_the_judges_see_the_rows_that_transactions_stored(finished):
    _, run, judge = finished

    def with_wrong_value(event):
        if (
            event.kind == Kind.LOG
            and event.what.text == "stored a row"
            and event.what.fields["txn"]
        ):
            fields = event.what.fields | {"value": b"wrong"}
            return event._replace(what=replace(event.what, fields=fields))
        return event

    judged = judge(replace(run, trace=Trace(map(with_wrong_value, run.trace.events))))
    assert {one.promise.code for one in judged if one.verdict.is_broken} >= {"OB-S8", "OB-S10"}
