"""Runs the master among models of the scheduler, the outputs and the sites. Their job only takes checkpoints."""

from __future__ import annotations

from random import Random

from distlab.check import Verdict, kept, never
from distlab.core import MS, Address, Config, Node, Ok, Operation, Ticket, Timer
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import OneNode, Run, Stage
from distlab.grade.rules import luck
from distlab.grade.scenario import ONE_NODE, Scenario
from distlab.grade.schedules import call, from_steps
from distlab.grade.solution import Solution
from distlab.grade.stability import quiet_from
from grading.lab12_pipeline.system.cluster import SITES, TIME_TO_FINISH
from grading.lab12_pipeline.system.facts import completions
from grading.lab12_pipeline.system.model import job_name
from labs.lab12_pipeline import deployment as d

TIME_TO_USE = 800 * MS
"""The time after which an unused lease ends."""
BUSY_FOR = 1_500 * MS
"""The time for which an attempt takes checkpoints."""


class ModelConfig(Config, frozen=True):
    seed: int
    heal_at: int


class EndLease(Operation, frozen=True):
    """Makes the scheduler give up the current lease. Its site does not learn of that."""


class CheckpointTimer(Timer, frozen=True):
    checkpoint: d.Checkpoint
    until: int


def _marker(checkpoint: d.Checkpoint) -> str:
    return f"{job_name(checkpoint.attempt)}/complete/{checkpoint.number:08}"


class Scheduler(Node):
    """Grants leases whose attempts have gaps, and repeats old replies. Between two leases, a poll may find none."""

    config: ModelConfig
    lease: d.Lease | None
    attempt: int
    granted_at: int
    polls: int
    replies: dict[d.Granted, None]

    def on_start(self) -> None:
        self.lease, self.granted_at, self.polls, self.replies = None, 0, 0, {}
        self.attempt = luck(self.config.seed, "first attempt").choice([0, 8])

    def on_end_lease(self, operation: EndLease, ticket: Ticket) -> None:
        self.lease = None
        self.finish(ticket, Ok(None))

    def on_poll(self, poll: d.Poll, sender: Address) -> None:
        is_old = self.monotonic() - self.granted_at > TIME_TO_USE
        if is_old and not self.store.keys(f"{job_name(self.attempt)}/"):
            self.lease = None
        if self.lease is None:
            self.polls += 1
            random = luck(self.config.seed, "lease", self.polls)
            if self.polls % 2 == 0 or random.random() < 0.6:
                self.attempt, self.granted_at = (
                    self.attempt + random.choice([1, 1, 2]),
                    self.monotonic(),
                )
                self.lease = d.Lease(self.attempt, Address(random.choice(SITES)), b"signed")
        self.send(sender, d.Granted(self.lease))
        self.replies[d.Granted(self.lease)] = None
        random = luck(self.config.seed, "duplicates", self.monotonic() // (100 * MS))
        if self.monotonic() < self.config.heal_at and random.random() < 0.2:
            for reply in random.choices(list(self.replies), k=2):
                self.send(sender, reply)

    def probe(self) -> int:
        """Return the attempt of the current lease, or 0 if there is none."""
        return self.attempt if self.lease else 0


class Output(Node):
    fence: int

    def on_start(self) -> None:
        self.fence = 0

    def on_fence(self, fence: d.Fence, sender: Address) -> None:
        self.fence = max(self.fence, fence.attempt)
        self.send(sender, d.Fenced(self.fence))


class Site(Node):
    """Runs the newest attempt that was launched here, at that attempt's own pace, even if it has been replaced."""

    config: ModelConfig
    attempt: int

    def on_start(self) -> None:
        self.attempt = 0

    def on_launch(self, launch: d.Launch, sender: Address) -> None:
        attempt = launch.lease.attempt
        error = "" if attempt == self.attempt else self.launch(launch)
        self.send(sender, d.Launched(attempt, error))

    def launch(self, launch: d.Launch) -> str:
        lease, restored = launch.lease, launch.checkpoint
        if lease.site != self.address or lease.attempt < self.attempt:
            return "the lease is invalid"
        if restored and restored.number and not self.store.exists(_marker(restored)):
            return "the checkpoint does not exist"
        self.attempt = lease.attempt
        first = d.Checkpoint(lease.attempt, restored.number if restored else 0)
        self.complete(CheckpointTimer(first, self.monotonic() + BUSY_FOR))
        return ""

    def on_checkpoint_timer(self, timer: CheckpointTimer) -> None:
        old = timer.checkpoint
        if old.attempt == self.attempt:
            self.complete(CheckpointTimer(d.Checkpoint(old.attempt, old.number + 1), timer.until))
            self.store.delete(_marker(old))

    def complete(self, timer: CheckpointTimer) -> None:
        self.store.put_if_absent(_marker(timer.checkpoint), b"")
        if self.monotonic() < timer.until:
            period = luck(self.config.seed, "pace", self.attempt).choice([70, 110, 900])
            self.set_timer(timer, period * MS)


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    model = ModelConfig(scenario.shape[ONE_NODE], scenario.plan.heal_at or 0)
    config = d.MasterConfig(Address("scheduler"), Address("topic"), Address("table"))
    members = {
        "master": Member(solution.module("master").Master, config),
        "scheduler": Member(Scheduler, model),
        "topic": Member(Output),
        "table": Member(Output),
        **{site: Member(Site, model) for site in SITES},
    }
    until = quiet_from(scenario) + TIME_TO_FINISH
    return Stage(cluster=Cluster(members), operations=(EndLease,), until=until, settle=None)


def generate(random: Random) -> Scenario:
    """End a few leases, some before they are used and some long after."""
    at, calls = 0, []
    for _ in range(random.randint(2, 5)):
        at += random.choice([60, 130, 320, 650])
        calls.append(call(at, "scheduler", "EndLease"))
    return from_steps(*calls)


def last_lease_is_used(run: Run) -> Verdict:
    attempt = run.probes[Address("scheduler")]
    is_launched = any(checkpoint.attempt == attempt for checkpoint in completions(run))
    if is_launched or Address("master") not in run.probes:
        return kept()
    grants = [event.id for event in run.trace.delivered(d.Granted)]
    return never(
        "The faults had ended, but no site ran the job under the current lease.", *grants[-1:]
    )


MASTER = OneNode(
    node="master",
    cluster=cluster,
    generate=generate,
    runs=90,
    judges={"EO-L3": last_lease_is_used},
)
