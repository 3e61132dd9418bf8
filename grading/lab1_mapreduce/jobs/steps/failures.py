"""The steps of part 1C: each mechanism on one node, and then one kind of failure at a time.

The last steps extend only functions of part 1B, which the handout names.
"""

from __future__ import annotations

from functools import partial

from distlab.grade.lab import Step
from distlab.grade.unit_tests import unit_test
from grading.lab1_mapreduce.jobs.steps import masters, recovery, takeover
from grading.lab1_mapreduce.jobs.unit_tests.masters import (
    failures_are_counted_exactly,
    missed_output_is_made_again,
)

_WORKER_CRASH = "a worker with map output crashes permanently (Census, at RunReduce 1)"

STEPS = (
    Step(
        "An output is committed atomically",
        "step-commit",
        ["commit.is_committed", "commit.write", "commit.commit"],
        [unit_test("two attempts write one output", recovery.commits_once, "commit")],
        replaced_by="step-zombies",
    ),
    Step(
        "The master records how attempts end",
        "step-accept",
        ["recovery.accept", "recovery.attempt_died"],
        [
            unit_test("all attempts of a job complete", masters.finishes_a_job, "recovery"),
            unit_test("a task's attempts keep failing", failures_are_counted_exactly, "recovery"),
        ],
    ),
    Step(
        "A lost map output is re-created",
        "step-lost-output",
        [
            "shuffle.timed_out_output",
            "worker.Worker.on_gone",
            "recovery.output_lost",
            "master.Master.on_output_lost",
        ],
        [
            unit_test("a holder does not reply", recovery.reports_a_silent_holder, "worker"),
            unit_test("a holder replies Gone", recovery.reports_a_missing_output, "worker"),
            unit_test(
                "reducers report a lost output",
                partial(missed_output_is_made_again, lease=None),
                "master",
            ),
        ],
        replaced_by="step-zombies",
        extends=["shuffle.due_requests", "shuffle.append_piece", "worker.Worker.on_retry"],
    ),
    Step(
        "Workers send heartbeats, and obey Abandon",
        "step-heartbeats",
        ["worker.Worker.on_beat", "worker.Worker.on_abandon"],
        [
            unit_test("a worker runs long attempts", recovery.sends_heartbeats, "worker"),
            "Abandon stops the attempt in each stage",
            "work continues after Abandon",
            "a late Abandon is ignored",
            "a late Gone is ignored",
            "a late Piece is ignored",
        ],
    ),
    Step(
        "A job survives a dead worker",
        "step-leases",
        [
            "master.Master.renew_worker_lease",
            "master.Master.renew_attempt_lease",
            "master.Master.on_heartbeat",
            "master.Master.on_attempt_silent",
            "master.Master.on_worker_silent",
            "recovery.worker_died",
        ],
        [
            unit_test("no heartbeat names an attempt", recovery.expires_an_attempt, "master"),
            unit_test("a holder falls silent", recovery.expires_a_holder, "master"),
            "no faults",
            "long tasks, no faults",
            "any message renews a lease",
            _WORKER_CRASH,
        ],
        replaced_by="step-zombies",
        extends=["master.Master.on_ask"],
    ),
    Step(
        "Workers that return do no harm",
        "step-zombies",
        ["master.Master.on_heartbeat"],
        [
            # These checks hold for every design, so they can replace those of the earlier steps.
            _WORKER_CRASH,
            "any message renews a lease",
            "a lease lasts for config.lease",
            "an unreachable map output is re-created although its worker is alive",
            "the counters of a rejected attempt are ignored",
            "a failure counts once despite a late heartbeat",
            "a worker returns after many lease expiries",
            "every worker is restarted",
            "a worker is paused before out/",
            "two attempts of a task write concurrently",
            "a second incarnation of a worker starts at MapAttempt, 1 ms per step",
            "a second incarnation of a worker starts at ReduceAttempt, 20 ms per step",
            "a worker crashes after some outputs are committed",
            "an old report arrives while its output is being re-created (525 ms late)",
            "a slow worker is partitioned in the middle of a task",
            "a map output is fetched in many small pieces",
            "a task's lease expires twice, and then an attempt is killed",
        ],
        extends=["master.Master.on_attempt_failed", "master.Master.on_ask"],
    ),
    Step(
        "A record that crashes the program is skipped",
        "step-poison",
        checks=["a record crashes the program"],
        calls=["skipping.last_gasp", "skipping.one_by_one"],
        extends=[
            "worker.Worker.on_map_attempt",
            "master.Master.on_attempt_failed",
            "master.Master.on_ask",
        ],
    ),
    Step(
        "The master survives a restart",
        "step-checkpoints",
        checks=[
            "the master crashes after accepting the job",
            "the master crashes and restarts",
            "the master and the worker crash twice before the commit",
            "the master and the worker crash after all outputs are committed",
            "late reports are acknowledged after a restart",
            "a worker with many map outputs crashes permanently and the master restarts",
        ],
        calls=["checkpoint.begin_epoch", "checkpoint.restore", "checkpoint.save"],
        extends=["master.Master.on_start", "master.Master.on_submit"],
    ),
    Step(
        "A second master takes over",
        "step-second-master",
        checks=[
            unit_test("one of two masters is silent", takeover.leaves_a_silent_master, "worker"),
            unit_test("one of two masters has no work", takeover.leaves_an_idle_master, "worker"),
            unit_test("the only master's replies are lost", takeover.keeps_the_only_master),
            "the first master crashes permanently",
            "the first master crashes permanently and tasks are long",
        ],
        extends=["worker.Worker.on_retry", "worker.Worker.on_idle"],
    ),
    Step(
        "An unacknowledged report does not block a worker",
        "step-unacknowledged-report",
        checks=[
            unit_test("a report gets no Noted", takeover.asks_while_a_report_is_pending, "worker"),
            "the first master crashes permanently while the only worker is busy and messages are slow",
            "the first master crashes permanently and the worker crashes before it commits",
        ],
        extends=[
            "worker.Worker.on_map_attempt",
            "worker.Worker.on_reduce_attempt",
            "worker.Worker.on_noted",
        ],
    ),
)
