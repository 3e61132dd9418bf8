"""The steps of part 4A: the log, the locks, both nodes without faults, and then one kind of fault at a time."""

from __future__ import annotations

from distlab.grade.lab import Step
from distlab.grade.unit_tests import unit_test
from grading.lab4_transactions.twophase.steps import coordinators, lock_tables, logs, participants


def _participant(*names: str) -> list[str]:
    return [f"participant.Participant.{name}" for name in names]


def _coordinator(*names: str) -> list[str]:
    return [f"coordinator.Coordinator.{name}" for name in names]


TWO_PHASE_COMMIT = (
    Step(
        "The log stores a record",
        "step-append",
        ["wal.Wal.append"],
        [unit_test("one record is appended", logs.appends, "wal")],
        replaced_by="step-log-recovery",
    ),
    Step(
        "Forced records survive a crash",
        "step-log-recovery",
        ["wal.Wal.force", "wal.scan", "wal.open_wal"],
        [
            "the record format",
            "one sync forces many records",
            unit_test("a crash after each force", logs.keeps_forced_records, "wal"),
            unit_test("the last record is torn", logs.truncates_a_torn_tail, "wal"),
            unit_test("the first record is torn", logs.discards_records_after_a_gap, "wal"),
        ],
    ),
    Step(
        "Locks are granted in order",
        "step-locks",
        [
            "locks.LockTable.claim",
            "locks.LockTable.holders",
            "locks.LockTable.has_all",
            "locks.LockTable.release",
        ],
        [unit_test("four requests for one lock", lock_tables.grants_in_order, "locks")],
        replaced_by="step-decision",
    ),
    Step(
        "A participant locks and reads accounts",
        "step-work",
        _participant("on_start", "on_work", "try_work", "probe"),
        [
            unit_test("a writer, then a reader", participants.works, "participant"),
            unit_test("a writer among readers", participants.shares_locks, "participant"),
        ],
    ),
    Step(
        "A participant votes yes",
        "step-vote",
        _participant("on_prepare", "prepare", "probe"),
        [unit_test("Work, then Prepare", participants.votes, "participant")],
    ),
    Step(
        "A participant applies a commit",
        "step-decision",
        _participant("on_decision", "apply_changes", "end"),
        [unit_test("a reader waits for a commit", participants.commits, "participant")],
    ),
    Step(
        "The coordinator issues transaction IDs",
        "step-begin",
        _coordinator("on_start", "on_begin"),
        [unit_test("two transactions begin", coordinators.issues_ids, "coordinator")],
    ),
    Step(
        "An invalid transaction gets a reason",
        "step-validate",
        _coordinator("on_execute", "validate_steps"),
        [unit_test("five invalid transactions", coordinators.validates, "coordinator")],
    ),
    Step(
        "The coordinator requests work, then votes",
        "step-prepare",
        _coordinator("start", "send_requests", "on_worked", "probe"),
        [
            unit_test("one Worked is missing", coordinators.sends_work, "coordinator"),
            unit_test("both Worked arrive", coordinators.requests_votes, "coordinator"),
        ],
    ),
    Step(
        "A whole transfer commits",
        "step-commit",
        _coordinator("on_vote", "commit", "reply_committed", "send_commit", "on_ack", "probe"),
        [unit_test("two yes votes", coordinators.commits, "coordinator"), "cost of a commit"],
    ),
    Step(
        "Read-only participants skip phase 2",
        "step-read-only",
        _participant("on_prepare") + _coordinator("on_vote", "commit"),
        [
            unit_test("a reader votes", participants.votes_read, "participant"),
            unit_test("two read votes", coordinators.commits_reads, "coordinator"),
            "cost of a commit with a read-only participant",
            "cost of a read-only transaction",
        ],
    ),
    Step(
        "A refused transfer aborts everywhere",
        "step-abort",
        _participant("refuse", "on_work", "try_work", "on_prepare", "on_decision", "end")
        + _coordinator("on_refused", "abort", "on_worked", "on_vote"),
        [
            unit_test("three aborts arrive", participants.aborts, "participant"),
            unit_test(
                "two of three waiting transactions are refused",
                participants.refuses_waiters,
                "participant",
            ),
            unit_test("a yes and a no", coordinators.aborts_on_no, "coordinator"),
            "cost of an abort",
            "invalid transactions",
        ],
    ),
    Step(
        "A participant tolerates duplicates",
        "step-duplicates",
        _participant("on_work", "on_prepare", "on_decision", "end"),
        [unit_test("each request arrives twice", participants.repeats_replies, "participant")],
    ),
    Step(
        "The coordinator runs each transaction once",
        "step-once",
        _coordinator("on_begin", "on_execute", "on_worked", "on_vote", "on_ack"),
        [
            unit_test(
                "retries and duplicate replies", coordinators.ignores_duplicates, "coordinator"
            ),
            unit_test("one Worked arrives twice", coordinators.counts_work_once, "coordinator"),
            "two transactions use one ID (1 ms apart, amount 20)",
            "a client uses a transaction ID that was never issued",
        ],
    ),
    Step(
        "Lost messages are sent again",
        "step-loss",
        _coordinator("on_again", "send_requests", "send_commit"),
        [
            unit_test("no Ack arrives", coordinators.resends_commit, "coordinator"),
            "Worked from rm1 to tm1 is lost",
            "Vote from rm1 to tm1 is lost",
            "Ack from rm1 to tm1 is lost",
        ],
    ),
    Step(
        "A timeout breaks a deadlock",
        "step-deadlock",
        _participant("on_lock_wait", "on_work", "end"),
        [
            "a shorter config.lock_wait",
            "a deadlock (0 ms apart)",
            unit_test(
                "a waiter gets its lock", participants.forgets_the_lock_timeout, "participant"
            ),
        ],
    ),
    Step(
        "A transaction aborts if a node is unreachable",
        "step-timeouts",
        _coordinator("on_give_up", "start") + _participant("on_idle", "try_work"),
        [
            unit_test("a participant never replies", coordinators.times_out, "coordinator"),
            unit_test("no Prepare arrives", participants.aborts_idle_work, "participant"),
        ],
    ),
    Step(
        "A participant in doubt requests the decision",
        "step-inquiry",
        _participant("on_ask", "prepare") + _coordinator("on_inquiry"),
        [
            unit_test("no Decision arrives", participants.inquires, "participant"),
            unit_test("three inquiries", coordinators.answers_inquiries, "coordinator"),
            "a duplicate Work after each kind of ending",
        ],
    ),
    Step(
        "A participant recovers from a crash",
        "step-participant-crash",
        _participant("on_start"),
        [
            unit_test("a crash while in doubt", participants.recovers, "participant"),
            "rm2 crashes while in doubt, and another transfer needs its account",
        ],
    ),
    Step(
        "Work that lost its locks cannot commit",
        "step-incarnations",
        _participant("on_start", "on_prepare"),
        [
            unit_test("a crash before Prepare", participants.numbers_incarnations, "participant"),
            "Worked replies from two incarnations",
        ],
    ),
    Step(
        "The coordinator recovers from a crash",
        "step-coordinator-crash",
        _coordinator("on_start", "on_ack"),
        [
            unit_test("three incarnations", coordinators.issues_new_ids, "coordinator"),
            unit_test("a crash in phase 2", coordinators.recovers, "coordinator"),
            "the coordinator crashes just before it can decide (100 ms down)",
            "cost of a coordinator restart after finished transfers",
        ],
    ),
    Step(
        "Recovery reports a corrupted log",
        "step-corruption",
        ["wal.open_wal"],
        [
            unit_test("a forced record is corrupted", logs.reports_corruption, "wal"),
            "a bit flip in a forced record",
            "a bit flip in a long record",
        ],
    ),
)
