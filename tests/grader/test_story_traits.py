"""A story shows the step that differs from its many look-alikes, and what happens after a late fault."""

import pytest

from distlab.grader.failures.activity import Activity
from distlab.grader.failures.programs.story import _is_short
from distlab.grader.failures.story_variety import Variety
from distlab.trace import Event, Kind, Trace
from labs.lab3_scheduler.cluster import Completed, Exit
from tests.grader.test_telling_reports import report as report


def deliveries(*messages):
    """Return a trace in which one node receives these messages. None stands for a fault."""
    return Trace(
        Event(n, n, "a", 0, Kind.FAULT if what is None else Kind.DELIVER, 0, "b", what)
        for n, what in enumerate(messages, 1)
    )


def first_addition(trace, shown, activities=None, states=None):
    variety = Variety(trace, {}, activities or {}, states or {})
    return next(variety.additions(shown, len(trace.events), (), False), None)


def test_the_step_that_takes_another_branch_is_shown():
    activities = {n: Activity(functions={"on_ping"}, lines={("node.py", 1)}) for n in range(1, 5)}
    activities[3].lines.add(("node.py", 2))
    assert first_addition(deliveries(*["ping"] * 4), [4], activities) == 3


def test_the_first_eviction_from_a_full_buffer_is_shown_although_a_later_one_is():
    buffers = [{"early": str([*range(n)][-8:])} for n in range(21)]
    states = {n: buffers[n - 1 : n + 1] for n in range(1, 21)}
    assert first_addition(deliveries(*["update"] * 20), [1, 20], states=states) == 9


def test_the_step_that_brings_the_news_of_a_fault_is_shown_although_a_later_one_is():
    done, failed = ((Completed(1, code),) for code in (Exit.DONE, Exit.FAILED))
    assert first_addition(deliveries(done, None, done, failed, done, failed), [1, 6]) == 4


def test_an_item_that_replaces_another_is_not_too_long_for_a_program():
    change = f"{'a' * 50} -> {'b' * 50}"
    assert _is_short("mirror.early", change)
    assert not _is_short("task#1.message", change)


@pytest.mark.system
def test_a_restart_after_all_evidence_is_shown_with_its_loss_and_its_consequence(report):
    edit = (
        "in_doubt[txn] = prepared",
        "in_doubt[txn] = Prepared(txn, tuple(c for c in prepared.changes if c.after))",
    )
    schedule = "a delayed Refused arrives after the retried work has committed"
    edits = dict.fromkeys(("wal.py", "locks.py", "coordinator.py"), ("", ""))
    text = report(
        "lab4_transactions", edits | {"participant.py": edit}, "--part", "a", "--schedule", schedule
    )
    restart, _, later = " ".join(text.partition("rm1 restarts.")[2].split()).partition(" receives ")
    assert "self.branches" in restart
    assert "in doubt -> committed" in later
