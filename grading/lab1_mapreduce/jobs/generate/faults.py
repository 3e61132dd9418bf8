"""Random faults for a job: at any time, at the steps of the protocol, and in patterns that need a long outage."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random
from typing import Any

from msgspec.structs import replace

from distlab.core import MS
from distlab.faults import (
    At,
    Crash,
    Doing,
    Fault,
    KillJob,
    Noise,
    Pause,
    Plan,
    SlowNode,
    Survival,
)
from distlab.grade import draw
from distlab.grade.scenario import Scenario
from grading.lab1_mapreduce.failure_models import CRASHES
from grading.lab1_mapreduce.jobs.cluster import all_masters, workers
from grading.lab1_mapreduce.jobs.generate.jobs import HORIZON, job

WORKER_STEPS = (
    *(("job", name) for name in ("MapAttempt", "ReduceAttempt")),
    *(("send", name) for name in ("MapDone", "Fetch", "Piece", "ReduceDone")),
    *(("store", prefix) for prefix in ("private/", "out/")),
    ("sync", ""),
)
ATTEMPT_STEPS = (("store", "private/"), ("store", "private/"), ("sync", ""))
MASTER_STEPS = (
    *(("send", name) for name in ("Working", "RunMap", "Noted", "RunReduce", "JobOver")),
    ("sync", ""),
    ("store", ""),
)


def with_faults(
    random: Random,
    shape: dict[str, Any],
    spec: dict[str, Any],
    kinds: Sequence[draw.Kind],
    most: int = 8,
    masters: bool = False,
    horizon: int = 0,
    at_steps: Sequence[draw.Kind] = (),
    slow: float = 0.25,
) -> Scenario:
    """Return the job's scenario with up to ``most`` faults at random times, and with others at steps of the protocol.

    They affect workers, and also masters if ``masters``. With the probability ``slow``, tasks outlast a lease.
    """
    swarm = draw.Swarm(
        nodes=[*all_masters(shape), *workers(shape), "client"],
        targets=[*(all_masters(shape) * 2 if masters else ()), *workers(shape)],
        kinds=kinds,
        horizon=horizon or random.choice([HORIZON // 3, HORIZON // 2, HORIZON]),
        most=most,
        outage=(5 * MS, 1_200 * MS if masters else 800 * MS),
        losses=(0.0, 0.0, 0.0, 0.01, 0.1, 0.25),
    )
    plan, noise = draw.draw_plan(random, swarm), draw.draw_noise(random, swarm)
    faults = list(plan.faults) if random.random() < 0.6 else []
    swarm = replace(
        swarm, kinds=at_steps, outage=random.choice([swarm.outage, (250 * MS, 800 * MS)])
    )
    for _ in range(random.choice([0, 1, 2, 3])):
        first_master = all_masters(shape)[:1]
        at = replace(
            swarm, targets=first_master if masters and random.random() < 0.6 else workers(shape)
        )
        is_of_master = random.random() < (0.5 if at.targets == first_master else 0.1)
        steps, watched = (
            (MASTER_STEPS, first_master) if is_of_master else (WORKER_STEPS, workers(shape))
        )
        is_own = watched == at.targets and random.random() < 0.8
        faults += draw.streak(random, at, steps, watched=() if is_own else watched)
    if draw.kill_job in at_steps and "poison" not in shape and random.random() < 0.3:
        shape["max_failures"] = random.choice([1, 2, 3, 3])
        killing = replace(swarm, targets=workers(shape), kinds=[draw.kill_job])
        faults += draw.streak(random, killing, ATTEMPT_STEPS, (1, 2, 2, 4, 12))
    noise = replace(noise, job_step=random.choice([(1 * MS, 1 * MS), (1 * MS, 8 * MS)]))
    # The job must fit into the time limit. A poison record costs two attempts, and a task two round trips.
    if len(shape.get("poison", ())) > 2:
        noise = replace(noise, job_step=(MS, MS), sync=(2 * MS, 2 * MS), delay=(MS, 2 * MS))
        slow = 0
    is_shared = shape.get("masters", 1) > shape["workers"]  # one worker may run each task twice
    if is_shared or noise.delay[1] > 10 * MS:
        spec["split_size"] = max(spec["split_size"], 4 * sum(shape["docs"]))
    if random.random() < slow:
        noise = _with_long_tasks(random, shape, spec, noise)
    return job(shape, plan=Plan(tuple(faults), plan.heal_at), noise=noise, **spec)


def _with_long_tasks(
    random: Random, shape: dict[str, Any], spec: dict[str, Any], noise: Noise
) -> Noise:
    """Change the job to have few tasks, which compute or fetch for longer than a lease. Return its timing."""
    docs = shape["docs"][:2]
    shape |= {"docs": docs, "memory": 100_000, "ways": 8, "batch": 60, "fetches": 4}
    spec |= {"split_size": 100_000, "reduces": min(2, spec["reduces"])}
    if "poison" in shape:
        shape["poison"] = [place for place in shape["poison"] if place[0] < 2][:1]
    if "poison" in shape or spec["app"] == "Chronicle" or random.random() < 0.6:
        step = 5 * MS if "poison" in shape else random.choice([20, 30]) * MS
        shape |= {"piece": 100_000, "batch": 60 if max(docs) < 20 else 120}
        return replace(noise, job_step=(step, step))
    shape["piece"] = random.choice([4, 8])
    return replace(noise, delay=(3 * MS, 4 * MS))


def with_long_outage(random: Random, scenario: Scenario, kinds: Sequence[draw.Kind]) -> Scenario:
    """Replace the faults by one that begins at a step of the protocol and heals as late as part 1C allows.

    Another job arrives at about the time of the healing. Only unit tests have 1B's longer outages, because nodes with
    a fast periodic timer would exceed the event limit of a run.
    """
    ends_by = CRASHES.ends_by
    shape = scenario.shape | {"workers": 2, "masters": 1}
    heal_at = random.randrange(ends_by // 3, ends_by - 100 * MS)
    node = random.choice(workers(shape))
    swarm = draw.Swarm(
        nodes=[*all_masters(shape), *workers(shape), "client"],
        targets=[node, node, *all_masters(shape)],
        kinds=kinds,
        horizon=heal_at,
        outage=(heal_at - HORIZON, heal_at - HORIZON),
    )
    fault = Fault(Doing(node, *random.choice(WORKER_STEPS)), random.choice(kinds)(random, swarm))
    first = scenario.calls[0]
    spec = first.arguments["spec"] | {"name": "later", "reduces": 2, "split_size": 100_000}
    later = replace(first, at=heal_at - random.randrange(2 * HORIZON), arguments={"spec": spec})
    calls = (first,) if "poison" in shape else (first, later)
    return replace(scenario, calls=calls, shape=shape, plan=Plan((fault,), heal_at))


def with_zombie(random: Random, scenario: Scenario) -> Scenario:
    """Make a worker lose its lease during an attempt, and go on, often slowly, while another repeats the task."""
    shape = scenario.shape | {"workers": max(2, scenario.shape["workers"])}
    node = random.choice(workers(shape)[:2])
    swarm = draw.Swarm(
        nodes=[*all_masters(shape), *workers(shape)],
        targets=[node],
        kinds=(),
        horizon=HORIZON,
        outage=(250 * MS, 500 * MS),
    )
    steps = [
        ("job", "MapAttempt"),
        ("send", "Fetch"),
        ("job", "ReduceAttempt"),
        ("store", "private/"),
        ("store", "out/"),
    ]
    when = Doing(node, *random.choice(steps))
    actions = [random.choice([draw.isolate, draw.isolate, draw.pause, draw.twin])(random, swarm)]
    if random.random() < 0.6:
        factor = random.choice([60, 200]) * MS // scenario.noise.job_step[1]
        actions.append(SlowNode(node, HORIZON, cost=random.choice([1, 10]) * MS, factor=factor))
    plan = Plan(tuple(Fault(when, action) for action in actions), HORIZON)
    return replace(scenario, shape=shape, plan=plan, noise=replace(scenario.noise, loss=0.0))


def for_good(random: Random, scenario: Scenario) -> Scenario:
    """Return the scenario without healing, and with a worker or a master that never restarts, if it has a spare one."""
    shape = scenario.shape
    roles = (workers(shape), WORKER_STEPS), (all_masters(shape), MASTER_STEPS)
    spare = [(nodes[0], steps) for nodes, steps in roles if len(nodes) > 1]
    if not spare or len(shape.get("poison", ())) > 1:
        return scenario
    node, steps = random.choice(spare)
    faults = [Fault(Doing(node, *random.choice(steps), random.choice([1, 1, 2])), Crash(node))]
    if random.random() < 0.5:
        nodes, _ = random.choice(roles)
        restart = Crash(nodes[-1], random.choice([5, 50]) * MS, Survival.NOTHING)
        when = random.choice([faults[0].when, At(random.randrange(300 * MS))])
        faults += [Fault(when, restart)] * (nodes[-1] != node)
    least, most = scenario.noise.delay
    # The time limit begins at once, so the job must be short enough to run twice.
    shape = shape | {"batch": max(60, shape["batch"]), "memory": max(4000, shape["memory"])}
    noise = replace(scenario.noise, loss=0.0, straggle=0.0, delay=(least, min(most, 9 * MS)))
    return replace(
        scenario, plan=Plan(tuple(faults)), noise=replace(noise, sync=(2 * MS, 2 * MS)), shape=shape
    )


def with_failover(random: Random, scenario: Scenario) -> Scenario:
    """Pause the first master late in the job, for so long that the second one takes over."""
    worker, first = random.choice(workers(scenario.shape)), all_masters(scenario.shape)[0]
    report = random.choice(["ReduceDone", "ReduceDone", "MapDone", "AttemptFailed"])
    when = random.choice(
        [Doing(worker, "send", report)] * 2 + [Doing(first, "store", "out/", random.randint(1, 6))]
    )
    kills = (fault for fault in scenario.plan.faults if isinstance(fault.do, KillJob))
    pause = Fault(when, Pause(first, random.randrange(400 * MS, 900 * MS)))
    return replace(
        scenario, plan=Plan((*kills, pause), HORIZON), noise=replace(scenario.noise, loss=0.0)
    )
