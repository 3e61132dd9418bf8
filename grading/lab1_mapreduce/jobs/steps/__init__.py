"""The steps of part 1B: the master, then the worker, and then one kind of fault at a time."""

from __future__ import annotations

from distlab.grade.lab import Step
from distlab.grade.unit_tests import unit_test
from grading.lab1_mapreduce.jobs.steps import masters, workers

MASTER_AND_WORKERS = (
    Step(
        "The input is cut into splits",
        "step-cut",
        ["scheduling.cut"],
        [unit_test("the splits of three inputs", masters.cuts_inputs, "scheduling")],
        replaced_by="step-map-tasks",
    ),
    Step(
        "The master accepts a job",
        "step-submit",
        ["scheduling.new_table", "master.Master.on_start", "master.Master.on_submit"],
        [unit_test("a job is submitted twice", masters.accepts_a_job, "master")],
        calls=["fencing.outcome"],
    ),
    Step(
        "The master assigns map tasks",
        "step-map-tasks",
        ["scheduling.next_task", "scheduling.begin", "master.Master.on_ask"],
        [
            unit_test("six workers ask for five map tasks", masters.assigns_map_tasks, "master"),
            unit_test("an Ask is repeated", masters.repeats_an_order, "master"),
        ],
    ),
    Step(
        "The master assigns reduce tasks",
        "step-reduce-tasks",
        ["scheduling.inputs_of", "master.Master.on_map_done", "master.Master.on_ask"],
        [unit_test("map tasks finish in reverse order", masters.assigns_reduce_tasks, "master")],
        calls=["recovery.accept"],
    ),
    Step(
        "The master finishes a job",
        "step-job-over",
        ["master.Master.on_reduce_done"],
        [unit_test("both reduce tasks finish", masters.finishes_a_job, "master")],
        calls=["fencing.record_outcome"],
    ),
    Step(
        "A worker asks for work",
        "step-ask",
        [f"worker.Worker.{name}" for name in ("on_start", "on_retry")],
        [unit_test("an Ask gets no reply", workers.asks_until_answered, "worker")],
    ),
    Step(
        "An idle worker waits, and asks again",
        "step-idle",
        [f"worker.Worker.{name}" for name in ("on_idle", "on_poll")],
        [unit_test("every reply is Idle", workers.polls, "worker")],
    ),
    Step(
        "A worker runs a map task",
        "step-map",
        [f"worker.Worker.{name}" for name in ("on_run_map", "on_map_attempt", "on_noted")],
        [unit_test("two map tasks in a row", workers.runs_map_tasks, "worker")],
    ),
    Step(
        "One worker runs a whole job",
        "step-one-worker",
        ["shuffle.begin", "worker.Worker.on_run_reduce", "worker.Worker.on_reduce_attempt"],
        ["one worker, no faults"],
        calls=["commit.is_committed", "commit.write", "commit.commit"],
    ),
    Step(
        "Workers request and serve map output",
        "step-fetch",
        ["shuffle.due_requests", "worker.Worker.on_fetch", "worker.Worker.on_run_reduce"],
        [
            unit_test("a holder serves a piece", workers.serves_pieces, "worker"),
            unit_test("a reducer requests a piece", workers.requests_a_piece, "worker"),
        ],
    ),
    Step(
        "Three workers run a whole job",
        "step-shuffle",
        ["shuffle.source_of", "shuffle.append_piece", "worker.Worker.on_piece"],
        [
            unit_test("an input has three pieces", workers.joins_pieces, "worker"),
            unit_test("late copies of orders", workers.ignores_old_orders, "worker"),
            "three workers, no faults",
            "the order of values matters across 12 map tasks",
        ],
    ),
    Step(
        "Duplicated messages do no harm",
        "step-duplicates",
        [
            "master.Master.on_ask",
            "master.Master.on_map_done",
            "master.Master.on_reduce_done",
            "worker.Worker.on_noted",
            "worker.Worker.on_piece",
            "shuffle.append_piece",
        ],
        [
            unit_test("copies of two requests", masters.ignores_duplicates, "master"),
            unit_test(
                "a copy of a request that got Idle", masters.loses_no_task_to_a_copy, "master"
            ),
            unit_test("reports after the job's end", masters.acknowledges_after_the_end, "master"),
            unit_test("a late copy of a Noted", workers.ignores_a_second_noted, "worker"),
            unit_test("late copies of pieces", workers.ignores_old_pieces, "worker"),
            "a duplicate Ask arrives after 50 ms",
            "MapDone from worker-2 is duplicated after 40 ms",
            "Noted from master-1 is duplicated after 30 ms",
            "Piece from worker-2 is duplicated after 0 ms",
        ],
    ),
    Step(
        "Lost messages are sent again",
        "step-loss",
        ["worker.Worker.on_retry", "shuffle.due_requests"],
        [
            *(f"{kind} is lost" for kind in ("RunMap", "MapDone", "Noted", "Piece", "JobOver")),
            "pieces are lost and duplicated",
        ],
    ),
    Step(
        "Failed attempts are repeated",
        "step-failed-attempts",
        [
            "master.Master.on_attempt_failed",
            "worker.Worker.on_map_attempt",
            "worker.Worker.on_reduce_attempt",
        ],
        [
            "a job is aborted at max_failures",
            "late reports are acknowledged",
            "a late Noted is ignored",
            "two tasks are killed twice each",
        ],
        calls=["recovery.attempt_died", "skipping.blame"],
    ),
    Step(
        "Finished jobs leave no files",
        "step-cleanup",
        ["worker.Worker.on_idle", "worker.Worker.on_fetch"],
        [
            "Idle does not list a finished job",
            "a worker deletes the files of a finished job",
            "a late Idle is ignored",
            unit_test("a Fetch names a missing file", workers.survives_a_late_fetch, "worker"),
            "two jobs run concurrently",
        ],
    ),
)
