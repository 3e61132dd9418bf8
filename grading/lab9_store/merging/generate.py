"""Random scenarios of part 9B."""

from __future__ import annotations

from random import Random

from msgspec.structs import replace

from distlab.core import MS
from distlab.faults import At, Doing, Fault
from distlab.grade import draw
from distlab.grade.scenario import Call, Scenario
from grading.lab9_store.merging.cluster import GROUP, LOG
from grading.lab9_store.merging.schedules import drop, major_merge, writes
from grading.lab9_store.simulation.cluster import replicas_of

HORIZON = 400
KEYS = ("apple", "apple", "cherry", "mango", "fig", "grape")


def _call(random: Random, number: int, time: int, drops: float, padding: str) -> Call:
    kind = random.random()
    if kind < 0.25:
        return major_merge(time, random.choice([0, 0, 1, 3]))
    if kind < 0.25 + drops:
        return drop(time, random.choice(KEYS))
    steps = [
        random.choices(
            [
                f"put {key} {number}.{n}{padding}",
                f"append {key} +{number}.{n}",
                f"delete {key}",
                f"put {key} ''",
            ],
            (3, 3, 3, 1),
        )[0]
        for n, key in enumerate(random.choices(KEYS, k=random.choice([1, 2, 3, 3, 6, 6, 6, 20])))
    ]
    return writes(time, *steps)


def generate(random: Random) -> Scenario:
    replicas = replicas_of(GROUP, random.choice([1, 1, 3]))
    swarm = draw.Swarm(
        nodes=(*replicas, LOG),
        targets=replicas,
        kinds=(
            draw.crash,
            draw.crash,
            draw.kill_job,
            draw.slow_node,
            draw.pause,
            draw.clog,
            draw.one_way_cut,
        ),
        horizon=HORIZON * MS,
        most=6,
        outage=(5 * MS, 200 * MS),
        losses=(0.0, 0.0, 0.1),
        delays=((MS, MS), (MS, 5 * MS)),
    )
    drops, padding = random.choice([0, 0.1, 0.3, 0.4]), "x" * random.choice([0, 0, 0, 60, 300])
    span = random.choice([100, HORIZON - 50])
    times = sorted(random.randrange(1, span) for _ in range(random.randint(4, 14)))
    calls = [_call(random, number, time, drops, padding) for number, time in enumerate(times)]
    plan, noise = draw.draw_plan(random, swarm), draw.draw_noise(random, swarm)
    crash = draw.crash(random, replace(swarm, targets=replicas[:1]))
    faults = [*plan.faults, Fault(Doing(replicas[0], "sync", n=random.randint(1, 20)), crash)]
    longest_step = random.choice([1, 15, 30])
    if random.random() < 0.6:  # brief faults of one kind, each just after a call
        kind = random.choice([draw.kill_job, draw.kill_job, draw.crash])
        if kind is draw.kill_job:  # only a slow merge is still running after the next calls
            longest_step = 30
        brief = replace(swarm, outage=(MS, 20 * MS))
        soon = (time + random.randint(2, 8) for time in times if random.random() < 0.5)
        faults = [Fault(At(time * MS), kind(random, brief)) for time in soon]
    if random.random() < 0.3:  # afterward, the files may hold only the newest rows
        calls += [major_merge(HORIZON), major_merge(HORIZON + 100)]
    # The memtables grow with the workload, so that all merges fit into CATCH_UP_TIME.
    scale = 1 + sum(len(call.arguments.get("steps", ())) for call in calls) // 20
    config = {
        "memtable_limit": (random.choice([100, 100, 200, 4_000]) + 3 * len(padding)) * scale,
        "block_size": random.choice([150, 150, 1_000]),
    }
    if (
        random.random() < 0.4
    ):  # recoveries without a restart, while the later calls are being merged
        longest_step, later = 30, times[len(times) // 2 :]
        reloads = (time + random.randint(2, 6) for time in later if random.random() < 0.6)
        calls += [Call(time * MS, LOG, "ReloadReplicas") for time in reloads]
        if (
            random.random() < 0.5
        ):  # one follows several changes, of which only the first starts a merge
            at = HORIZON - 10
            calls += [_call(random, 20 + n, at, 0.5, padding) for n in range(4)]
            calls.append(Call((at + 5) * MS, LOG, "ReloadReplicas"))
        calls.sort(key=lambda call: call.at)
    return Scenario(
        tuple(calls),
        replace(plan, faults=tuple(faults)),
        replace(noise, job_step=(MS, longest_step * MS)),
        {"replicas": len(replicas), "config": config},
    )
