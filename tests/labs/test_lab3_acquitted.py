"""Minimal runs of correct programs that the lab 3 judges must not reject."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace

from distlab.core import MS, Node, Ok
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import load_lab, load_solution
from grading.lab3_scheduler.containers.facts import facts
from grading.lab3_scheduler.containers.judges import failover, liveness
from grading.lab3_scheduler.master_restart.judges import safety
from grading.lab3_scheduler.offers import judges
from grading.lab3_scheduler.offers.facts.offers import Facts
from tests.labs.acquittal import assert_acquitted


def _surviving(attempt):
    """Return the attempt as if a crash of its machine had not ended it."""
    return attempt if attempt.ended else replace(attempt, until=None)


WHO_BEGAN_FIRST = (liveness, "_owner", lambda run, _: facts(run).entries[0][0])
NOBODY_BEGINS_ANEW = (failover, "_is_known_to_be_over", lambda *_: False)
ANSWERS_LEAVE_AT_ONCE = (failover, "_handled", lambda _: {})
ANY_HEARTBEAT_COUNTS = (failover, "_is_newer", lambda *_: True)
NOTHING_DIES = (judges, "_attempts", lambda run: map(_surviving, facts(run).attempts))
OFFERS_COME_ONCE = (Facts, "_answers_an_offer", lambda *_: False)
STARTS_LEAVE_AT_ONCE = (failover, "_is_overtaken_by_its_end", lambda *_: False)
ANY_ANSWER_IS_NEWS = (safety, "_is_binding", lambda *_: True)

ACQUITTED = (
    # A worker's only reply within the patience answers an older request, so its task is started elsewhere.
    ("outdated-reply-of-a-silent-worker", "E2", "reference", "SC-S15", ANY_ANSWER_IS_NEWS),
    # A start request is queued, and is sent after the master has learned that the container ended.
    ("started-behind-its-end", "E1", "variant:starts-in-bursts", "SC-S7", STARTS_LEAVE_AT_ONCE),
    # A master resumes, sends a new request and reads a duplicate reply to the old one, so the worker counts as
    # silent.
    ("answers-an-old-question-again", "E2", "reference", "SC-S15", ANY_ANSWER_IS_NEWS),
    # Two masters register the same name. The first master's registrations are lost, so the RM admits the second.
    ("the-later-one-has-the-name", "A", "reference", "SC-L1", WHO_BEGAN_FIRST),
    # A restarted node registers again. The containers of its previous incarnation are lost, so no wait is needed.
    ("lost-with-its-life", "E1", "reference", "SC-S7", NOBODY_BEGINS_ANEW),
    # The RM pauses between registering a node and sending the reply. When it resumes, the node has long been silent.
    ("stands-still-as-it-answers", "E1", "alternative", "SC-S7", ANSWERS_LEAVE_AT_ONCE),
    # During a node's lease, the RM receives only one stale, reordered heartbeat from it.
    ("only-an-old-heartbeat", "E1", "reference", "SC-S7", ANY_HEARTBEAT_COUNTS),
    # A machine crashes with its task, and another attempt of the task starts there after the restart.
    ("dies-beside-nobody", "F", "reference", "ME-C2", NOTHING_DIES),
    # An offer is duplicated after all its tasks have started, and gets the same reply.
    ("answers-an-offer-that-comes-again", "F", "alternative", "ME-C1", OFFERS_COME_ONCE),
)


@pytest.mark.parametrize(
    ("name", "code", "whose", "promise", "excuse"), ACQUITTED, ids=[row[0] for row in ACQUITTED]
)
def test_a_correct_program_is_not_rejected(
    monkeypatch: pytest.MonkeyPatch, name: str, code: str, whose: str, promise: str, excuse: Any
) -> None:
    assert_acquitted(monkeypatch, name, "lab3", code, whose, promise, excuse)


def test_an_am_owes_no_messages_about_a_finished_application(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Long after an application has finished, a ``KillApp`` makes this AM repeat its ``FinishMaster``."""
    lab = load_lab("3")
    part = lab.part("A")
    solution = load_solution(lab, part, "reference")
    from grading.lab3_scheduler.containers.generate import kill_app, run_app, tasks
    from grading.lab3_scheduler.containers.judges.duties import keeps_sending

    master = solution.module("master")

    def finish(self, ticket, outcome) -> None:
        if not isinstance(outcome, Ok):
            self.send(self.rms[0], master.FinishMaster("app-1", 1))
        Node.finish(self, ticket, outcome)

    monkeypatch.setattr(master.ApplicationMaster, "finish", finish)
    run = perform(part, solution, Scenario((run_app(tasks(1)), kill_app("app-1", 600 * MS)))).run
    assert not keeps_sending(run).is_broken
