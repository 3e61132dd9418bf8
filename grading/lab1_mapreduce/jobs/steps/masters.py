"""The checks that lead one master through a job with five map tasks and two reduce tasks."""

from __future__ import annotations

from typing import Any

from distlab.grade.simulated import Objects
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, expect, require, sent, skeleton_function
from grading.lab1_mapreduce.jobs.unit_tests.masters import MASTER, TICK, TICKS
from labs.lab1_mapreduce import protocol as p

SPEC = p.JobSpec("job", "WordCount", ("in/a", "in/empty", "in/b"), 2, 8)
SPLITS = [
    p.Split("in/a", 0, 8),
    p.Split("in/a", 8, 8),
    p.Split("in/a", 16, 4),
    p.Split("in/b", 0, 8),
    p.Split("in/b", 8, 8),
]
_INPUTS = "The inputs have 20, 0 and 16 bytes, and split_size is 8."


def inputs() -> Objects:
    store = Objects()
    for key, lines in zip(SPEC.inputs, (5, 0, 4), strict=True):
        store.put_if_absent(key, b"a b\n" * lines)
    return store


class _Master(Bench):
    """A master that has accepted the job. Each task goes to a new worker, and no message is repeated."""

    def __init__(self, solution: Solution) -> None:
        config = p.MasterConfig(lease=None, backups=False, durable=False)
        super().__init__(solution.module("master").Master, config, MASTER, store=inputs())
        self.workers: dict[p.Attempt, str] = {}
        self.asked = 0
        self.require_working("has only just been submitted")

    def reply_to(self, request: Any, sender: str, *kinds: Any) -> Any:
        start = len(self.effects)
        self.deliver(request, sender)
        for _ in range(TICKS):
            if replies := sent(self.effects[start:], *kinds, to=sender):
                return replies[0]
            self.advance(TICK)
        wanted = " or ".join(kind.__name__ for kind in kinds)
        raise Wrong(
            f"The master did not reply to {type(request).__name__}.",
            f"{wanted}, sent to {sender}",
            "no such reply",
        )

    def submit(self) -> Any:
        return self.reply_to(p.Submit(SPEC), "client", p.Working, p.JobOver)

    def require_working(self, why: str) -> None:
        expect(
            self.submit(), p.Working("job"), f"The reply to Submit is wrong for a job that {why}."
        )

    def ask(self) -> Any:
        self.asked += 1
        worker = f"worker-{self.asked}"
        reply = self.reply_to(p.Ask((1, 1)), worker, p.RunMap, p.RunReduce, p.Idle)
        expect(
            reply.request,
            (1, 1),
            "The master's reply has the wrong request ID. It must repeat the ID of the Ask.",
        )
        if not isinstance(reply, p.Idle):
            self.workers[reply.attempt] = worker
        return reply

    def assigned(self, kind: type[p.RunMap | p.RunReduce], count: int) -> list[Any]:
        """Ask for this many tasks, and return them in the order of their numbers."""
        orders = []
        for _ in range(TICKS):
            reply = self.ask()
            if isinstance(reply, kind):
                orders.append(reply)
            else:
                self.advance(TICK)
            if len(orders) == count:
                break
        orders.sort(key=lambda order: order.attempt.task)
        phase = "map" if kind is p.RunMap else "reduce"
        expect(
            [f"{o.attempt.phase} {o.attempt.task} of {o.attempt.job}" for o in orders],
            [f"{phase} {task} of job" for task in range(count)],
            f"The master did not assign each of the job's {count} {phase} tasks exactly once to the "
            "workers that asked.",
        )
        return orders

    def require_idle(self, situation: str) -> None:
        """A master may also keep a request waiting until it has a task, so only a wrong reply counts."""
        for reply in sent(self.deliver(p.Ask((1, self.asked)), "spare"), to="spare"):
            expect(
                reply,
                p.Idle((1, self.asked), ("job",)),
                f"The master's reply to Ask is wrong when {situation}.",
            )

    def report(self, report: p.MapDone | p.ReduceDone) -> None:
        noted = self.reply_to(report, self.workers[report.attempt], p.Noted)
        expect(
            noted,
            p.Noted(report.attempt, True),
            "The master's reply to a task's first report is wrong. It must accept that report.",
        )

    def finish_maps(self) -> list[p.Attempt]:
        attempts = [order.attempt for order in self.assigned(p.RunMap, len(SPLITS))]
        for attempt in reversed(attempts):
            sizes = (10 + attempt.task, 20 + attempt.task)
            self.report(p.MapDone(attempt, sizes, (("records", 2), ("skipped", attempt.task))))
        return attempts


def cuts_inputs(solution: Solution) -> None:
    splits = skeleton_function(solution, "scheduling.cut", 2)(inputs(), SPEC)
    expect(splits and list(splits), SPLITS, f"cut gave the wrong splits. {_INPUTS}")


def accepts_a_job(solution: Solution) -> None:
    _Master(solution).require_working("is submitted again")


def assigns_map_tasks(solution: Solution) -> None:
    master = _Master(solution)
    orders = master.assigned(p.RunMap, len(SPLITS))
    expect(
        [order.split for order in orders], SPLITS, f"The map tasks have the wrong splits. {_INPUTS}"
    )
    expect(
        orders[0].attempt.master,
        MASTER,
        "An Attempt has the wrong address in its master field. Workers send their reports to that address.",
    )
    master.require_working("is running")
    master.require_idle("all map tasks are running and no other task can start")


def repeats_an_order(solution: Solution) -> None:
    master = _Master(solution)
    (first, *_) = master.assigned(p.RunMap, len(SPLITS))
    again = master.reply_to(p.Ask((1, 1)), master.workers[first.attempt], p.RunMap, p.Idle)
    expect(again, first, "The master did not reply to a repeated Ask with the same assignment.")


def assigns_reduce_tasks(solution: Solution) -> None:
    master = _Master(solution)
    attempts = master.finish_maps()
    for order, first_size in zip(master.assigned(p.RunReduce, 2), (10, 20), strict=True):
        task = f"Reduce task {order.attempt.task}"
        expect(
            [(one.attempt.path, one.holder) for one in order.inputs],
            [(one.path, master.workers[one]) for one in attempts],
            f"{task} has the wrong inputs, shown as (attempt, holder). "
            "It needs one for each map task, in the order of the tasks.",
        )
        sizes = [one.size for one in order.inputs]
        expect(
            sizes,
            [*range(first_size, first_size + 5)],
            f"{task} has the wrong input sizes. It needs the sizes of its own partition.",
        )


def _after_the_job(solution: Solution) -> _Master:
    master = _Master(solution)
    master.finish_maps()
    for order in master.assigned(p.RunReduce, 2):
        master.require_working("still has an unfinished reduce task")
        master.objects.put_if_absent(p.part_key("job", order.attempt.task), b"")
        master.report(p.ReduceDone(order.attempt))
    master.deliver(p.Ask((1, 1)), "spare")
    master.advance(TICKS * TICK)
    return master


def finishes_a_job(solution: Solution) -> None:
    over = _after_the_job(solution).submit()
    require(
        isinstance(over, p.JobOver) and not over.record.failure,
        "The master's reply to Submit does not report success, although all tasks are completed.",
        "JobOver without a failure",
        over,
    )
    expect(
        dict(over.record.counters),
        {"records": 10, "skipped": 10},
        "The job has the wrong counters. They must be the sums of its five map tasks' counters.",
    )


def ignores_duplicates(solution: Solution) -> None:
    master = _Master(solution)
    first = master.ask()
    require(
        isinstance(first, p.RunMap),
        "The master did not assign a map task to the first worker that asked.",
    )
    done = p.MapDone(first.attempt, (1, 1), ())
    master.report(done)
    second = master.reply_to(p.Ask((1, 2)), "worker-1", p.RunMap, p.Idle)
    for request in ((1, 2), (1, 1), (1, 2)):
        for order in sent(master.deliver(p.Ask(request), "worker-1"), p.RunMap):
            require(
                order in (first, second) or isinstance(second, p.Idle),
                f"The master began a new attempt for a copy of the request {request}, which it had answered before.",
                "the same assignment again, or no reply to the older request",
                order,
            )


def loses_no_task_to_a_copy(solution: Solution) -> None:
    master = _Master(solution)
    master.assigned(p.RunMap, len(SPLITS))
    if not sent(master.deliver(p.Ask((1, 1)), "spare"), p.Idle):
        return
    master.deliver(p.Submit(p.JobSpec("other", "WordCount", ("in/b",), 1, 16)), "client")
    master.deliver(p.Ask((1, 1)), "spare")
    master.advance(TICKS * TICK)
    reply = master.reply_to(p.Ask((1, 2)), "spare", p.RunMap, p.Idle)
    require(
        isinstance(reply, p.RunMap),
        "The master did not assign a waiting task to a worker's new request. "
        "A worker ignores an assignment for a request that has already got Idle.",
        "RunMap for the job other",
        reply,
    )


def acknowledges_after_the_end(solution: Solution) -> None:
    master = _after_the_job(solution)
    for attempt, worker in master.workers.items():
        copy = p.MapDone(attempt, (1, 1), ()) if attempt.phase == "map" else p.ReduceDone(attempt)
        master.reply_to(copy, worker, p.Noted)
