"""Unit tests of part 3E2. Each one tests either an AM with a mock RM and mock workers, or an RM by itself."""

from __future__ import annotations

from distlab.core import MS, Message, Ok
from distlab.core.effects import Sent
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, require, sent
from grading.lab3_scheduler.containers.judges import words
from labs.lab3_scheduler import attempts as p
from labs.lab3_scheduler.cluster import Task

TASKS = ("runs-1", "done", "waits", "runs-2")


class Successor(Bench):
    """A test harness for an application's second AM attempt. Each mock worker keeps running one task of the first
    attempt.
    """

    patience = 0

    def __init__(self, solution: Solution, slots: int = 2) -> None:
        config = p.AttemptConfig("rm", slots=slots)
        super().__init__(solution.module("app_attempt").AppAttempt, config, "am-2")
        self.running = {"node-1": ["runs-1"], "node-2": ["runs-2"]}
        self.done: dict[str, tuple[p.Output, ...]] = {
            "node-1": (),
            "node-2": (p.Output("done", "app/outputs/done/node-2"),),
        }
        self.objects.put_if_absent("app/outputs/done/node-2", b"done")
        self.processed = 0
        """The number of the AM's effects that the mock RM and workers have processed."""
        tasks = tuple(Task(name) for name in TASKS)
        self.deliver(p.StartAttempt(2, tasks, tuple(self.running)), "rm")

    def wait(self, duration: int) -> None:
        """Advance time and reply to the AM's messages. Each reply takes 1 ms, because an AM may send its next
        request immediately.
        """
        for _ in range(duration // MS):
            self.advance(MS)
            news, self.processed = self.effects[self.processed :], len(self.effects)
            for effect in news:
                if isinstance(effect, Sent):
                    self.answer(effect.to, effect.message)

    def answer(self, neighbour: str, message: Message) -> None:
        if isinstance(message, p.Alive):
            self.deliver(p.Continue(message.attempt, message.said), neighbour)
        elif isinstance(message, p.Look):
            running, done = self.running[neighbour], self.done[neighbour]
            for task in message.start:
                require(
                    task.name == "waits",
                    f"A restarted ApplicationMaster started task {task.name!r} on worker {neighbour}, "
                    "although a worker had reported that task as running or done.",
                    "a start of task 'waits' only, which has not run yet",
                    f"a start of task {task.name!r}",
                    code="SC-S15",
                )
                if task.name not in running:
                    running.append(task.name)
                require(
                    len(running) <= self.config.slots,
                    f"A restarted ApplicationMaster started more tasks on worker {neighbour} than that "
                    "worker may run at once.",
                    f"at most {words.counted(self.config.slots, 'task')}",
                    f"{len(running)} tasks ({', '.join(running)})",
                    code="SC-S15",
                )
            self.deliver(p.Seen(message.attempt, message.number, tuple(running), done), neighbour)


def finds_tasks_of_the_first(solution: Solution) -> None:
    """A new AM must not restart its predecessor's running or completed tasks, even if the workers have free slots.

    In a simulated run, the judge must tolerate an AM that chose its tasks just before a report arrived. In this
    test, the very first reports already list the tasks, so that exception does not apply.
    """
    Successor(solution).wait(300 * MS)
    Successor(solution, slots=1).wait(100 * MS)


def another_decision_comes_first(solution: Solution) -> None:
    """An AM that loses the race to store the commit decision must not copy its own outputs to the results.

    A simulated run cannot produce this race, because no other node runs between two store calls of one handler.
    """
    master = Successor(solution)
    ours, theirs = (
        tuple(p.Output(name, f"app/outputs/{name}/{where}") for name in TASKS)
        for where in ("node-2", "node-3")
    )
    for output in (*ours, *theirs):
        master.objects.put_if_absent(output.key, output.key.encode())
    master.running, master.done["node-2"] = {"node-1": [], "node-2": []}, ours
    decision, put = p.Decision(theirs).to_bytes(), master.store.put_if_absent

    def put_too_late(key: str, data: bytes) -> bool:
        if key == p.DECISION:
            master.objects.put_if_absent(key, decision)
        return put(key, data)

    master.store.put_if_absent = put_too_late  # type: ignore[method-assign]
    master.wait(140 * MS)
    objects = {key: master.objects.get(key) for key in master.objects.keys("app/")}
    for output in theirs if objects.get(p.DECISION) == decision else ():
        result = objects.get(p.result_key(output.task), objects[output.key])
        require(
            result == objects[output.key],
            "An ApplicationMaster attempt lost the race to store the commit decision, and then wrote the "
            f"wrong result for task {output.task!r}. It must follow the stored decision.",
            f"a copy of {output.key!r}",
            f"a copy of {result.decode(errors='replace')!r}",
        )


def numbers_begin_with_one(solution: Solution) -> None:
    """Attempt numbers must start at 1. A host may treat 0 as "no attempt", so attempt 0 would count as failed
    without running.
    """
    config = p.KeeperConfig(("am-1", "am-2"), ("node-1",))
    keeper = Bench(solution.module("app_keeper").AppKeeper, config, "rm")
    keeper.call(p.RunTasks((Task("t1"),)))
    keeper.advance(config.lease)
    for start in keeper.said(p.StartAttempt):
        require(
            start.attempt >= 1,
            f"The ResourceManager started an ApplicationMaster attempt with number {start.attempt}, but "
            "attempt numbers must start at 1.",
            "attempt number 1 or higher",
            f"attempt number {start.attempt}",
        )


def preempted_without_end(solution: Solution) -> None:
    """The RM must not fail an application because of preemptions, no matter how many there are."""
    config = p.KeeperConfig(("am-1", "am-2"), ("node-1",))
    keeper = Bench(solution.module("app_keeper").AppKeeper, config, "rm")
    ticket, effects = keeper.call(p.RunTasks((Task("t1"),)))
    preempted = 0
    while keeper.time < 20 * config.lease:
        starts = [(one, to) for to in config.hosts for one in sent(effects, p.StartAttempt, to=to)]
        for start, host in starts:
            if start.attempt > preempted:
                keeper.deliver(p.Alive(start.attempt, keeper.time, False), host)
                asked, _ = keeper.call(p.PreemptMaster())
                if not isinstance(keeper.outcome(asked), Ok):
                    return  # The preemption failed, so this attempt may count toward the limit.
                preempted = start.attempt
        effects = keeper.advance(config.heartbeat // 2)
    require(
        (outcome := keeper.outcome(ticket)) is None,
        "The ResourceManager ended the application after its ApplicationMaster had been preempted "
        f"{preempted} times. No attempt had failed, and preemptions must not count toward the retry limit.",
        "an application that is still running",
        f"an application that ended with {words.outcome(outcome)}",
    )


def configured_limit(solution: Solution) -> None:
    """The RM takes the limit on failed attempts from its config, and not from the default value."""
    for most in (1, 2, 7):
        config = p.KeeperConfig(("am-1", "am-2"), ("node-1",), most=most)
        keeper = Bench(solution.module("app_keeper").AppKeeper, config, "rm")
        ticket, _ = keeper.call(p.RunTasks((Task("t1"),)))
        keeper.advance(10 * most * config.lease)
        attempts = len({start.attempt for start in keeper.said(p.StartAttempt)})
        is_still_trying = attempts < most and keeper.outcome(ticket) is None
        require(
            attempts == most or is_still_trying,
            f"The ResourceManager started {words.counted(attempts, 'ApplicationMaster attempt')}, and got no "
            f"heartbeat. It must fail the application after exactly config.most failed attempts ({most} in "
            "this test).",
            words.counted(most, "attempt"),
            words.counted(attempts, "attempt"),
        )


def rm_uses_configured_lease(solution: Solution) -> None:
    """Check that the RM waits for a lease that is longer than the default before it starts the next attempt."""
    config = p.KeeperConfig(("am-1", "am-2"), ("node-1",), lease=1_000 * MS)
    keeper = Bench(solution.module("app_keeper").AppKeeper, config, "rm")
    keeper.call(p.RunTasks((Task("t1"),)))
    keeper.advance(2 * config.heartbeat)
    for host in config.hosts:
        for start in keeper.said(p.StartAttempt, to=host)[:1]:
            keeper.deliver(p.Alive(start.attempt, keeper.time, False), host)
    keeper.advance(config.lease // 2)
    attempts = {start.attempt for start in keeper.said(p.StartAttempt)}
    require(
        len(attempts) <= 1,
        "The ResourceManager started a new ApplicationMaster attempt while the first attempt's lease was "
        f"still valid. A lease lasts for config.lease, which is {config.lease // MS} ms in this test.",
        "1 attempt",
        f"{len(attempts)} attempts",
    )


class Attempt(Bench):
    """An AM with one task and two workers. The test chooses which peers reply, and can move the wall clock."""

    patience = 0

    def __init__(self, solution: Solution, config: p.AttemptConfig) -> None:
        self.jump = 0
        """The wall-clock time minus the monotonic time."""
        self.silent: set[str] = set()
        """The peers that do not reply."""
        self.done: tuple[p.Output, ...] = ()
        """The outputs that node-2 reports. While there are none, node-2 reports the task as running."""
        self.handled = 0
        """The number of effects that the peers have processed."""
        super().__init__(solution.module("app_attempt").AppAttempt, config, "am-2")
        self.deliver(p.StartAttempt(2, (Task("t1"),), ("node-1", "node-2")), "rm")

    def now(self) -> int:
        return self.time + self.jump

    def wait(self, duration: int) -> None:
        """Advance the clock, and deliver the peers' replies once per millisecond."""
        for _ in range(duration // MS):
            self.advance(MS)
            effects, self.handled = self.effects[self.handled :], len(self.effects)
            for effect in effects:
                if isinstance(effect, Sent) and effect.to not in self.silent:
                    self.answer(effect.to, effect.message)

    def answer(self, peer: str, message: Message) -> None:
        if isinstance(message, p.Alive):
            self.deliver(p.Continue(message.attempt, message.said), peer)
        elif isinstance(message, p.Look):
            done = self.done if peer == "node-2" else ()
            running = ("t1",) if peer == "node-2" and not done else ()
            self.deliver(p.Seen(message.attempt, message.number, running, done), peer)

    def has_started_a_task(self) -> bool:
        return any(look.start for look in self.said(p.Look))


def am_uses_configured_lease(solution: Solution) -> None:
    """Check that the AM stops acting when a lease that is shorter than the default expires."""
    config = p.AttemptConfig("rm", heartbeat=5 * MS, lease=30 * MS)
    master = Attempt(solution, config)
    master.wait(100 * MS)
    master.silent.add("rm")
    master.wait(config.lease + config.heartbeat)
    master.done = (p.Output("t1", "app/outputs/t1/node-2"),)
    master.objects.put_if_absent(master.done[0].key, b"t1")
    master.wait(100 * MS)
    require(
        not master.objects.exists(p.DECISION),
        "The ApplicationMaster wrote the commit decision after its lease had expired. A lease lasts for "
        f"config.lease, which is {config.lease // MS} ms in this test.",
        "no commit decision",
        "a commit decision in the store",
    )


def waits_for_a_slow_worker(solution: Solution) -> None:
    """Check that a new attempt waits for ``config.patience``, even if the wall clock jumps forward."""
    config = p.AttemptConfig("rm", patience=1_000 * MS)
    master = Attempt(solution, config)
    master.silent.add("node-2")
    for jump, situation in (
        (0, ""),
        (3_600_000 * MS, ", just after its wall clock jumped forward"),
    ):
        master.jump = jump
        master.wait(config.patience // 4)
        require(
            not master.has_started_a_task(),
            f"A restarted ApplicationMaster started a task before all workers had replied{situation}. It must "
            f"wait for config.patience ({config.patience // MS} ms in this test), measured with "
            "self.monotonic().",
            f"no task started in the first {config.patience // MS} ms",
            f"a task started within {master.time // MS} ms",
        )
