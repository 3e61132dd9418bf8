"""Generators of random scenarios for lab 1, and the rules for shrinking a failing scenario."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from random import Random
from typing import Any

from msgspec.structs import replace

from distlab.core import MS, SECOND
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
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller, without_chunks
from grading.lab1_mapreduce.jobs.cluster import all_masters, document_keys, workers

HORIZON = 1 * SECOND
"""The usual limit for the time at which faults heal."""
START = 5 * MS
"""The time at which jobs are submitted."""


def job(
    shape: dict[str, Any], *, plan: Plan | None = None, noise: Noise | None = None, **spec: Any
) -> Scenario:
    """Return a scenario with one job, which runs WordCount on all documents unless ``spec`` overrides that."""
    usual: dict[str, Any] = {"name": "job", "app": "WordCount", "inputs": document_keys(shape)}
    usual |= {"reduces": 2, "split_size": 200}
    call = Call(START, "client", "RunJob", {"spec": usual | spec})
    return Scenario((call,), plan or Plan(), noise or Noise(), shape)


def _draw_documents(random: Random, style: str) -> dict[str, Any]:
    """Return a random shape with one to four documents of 1 to 40 lines. Occasionally, one document is empty."""
    docs = [int(draw.logarithmic(random, 1, 40)) for _ in range(random.randint(1, 4))]
    if style != "census" and random.random() < 0.15:
        docs[random.randrange(len(docs))] = 0
    return {"style": style, "docs": docs, "text": random.randrange(1000)}


def _draw_sizes(random: Random) -> dict[str, Any]:
    """Return random buffer sizes, which determine how often attempts spill and how many pieces reducers fetch."""
    return {
        "batch": random.choice([7, 60, 200, 5000]),
        "memory": random.choice([200, 1500, 4000, 100_000]),
        "ways": random.choice([2, 3, 8]),
        "piece": random.choice([50, 300, 100_000]),
        "fetches": random.choice([1, 2, 4]),
    }


def _draw_job(
    random: Random, app: str, style: str, **more: Any
) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return a random shape and the fields of its job's ``JobSpec``."""
    shape = _draw_documents(random, style) | _draw_sizes(random) | more
    whole = style == "census"
    spec: dict[str, Any] = {
        "app": app,
        "reduces": random.choice([1, 2, 3, 5]),
        "split_size": 100_000 if whole else random.choice([40, 150, 400, 100_000]),
    }
    if app == "Grep":
        spec["params"] = ["YWU="]  # "ae" in base64
    if app == "Fragile":
        spec["params"] = ["UE9JU09O"]  # "POISON" in base64
        lines = [(d, n) for d, count in enumerate(shape["docs"]) for n in range(count)]
        start = random.randrange(len(lines) + 1)
        count = min(len(lines), random.choice([0, 1, 1, 2, 2, 7]))
        shape["poison"] = sorted(
            random.choice([random.sample(lines, k=count), lines[start:][:count]])
        )
    return shape, spec


APPS = (
    ("WordCount", "words"),
    ("WordCount", "odd"),
    ("InvertedIndex", "words"),
    ("Grep", "odd"),
    ("Sort", "odd"),
    ("Sort", "rows"),
    ("Mean", "stations"),
    ("Chronicle", "words"),
)
SHUFFLING = (("Census", "census"), ("WordCount", "words"), ("Chronicle", "words"))
"""Programs whose outputs reveal a map output that was read twice, not at all, or out of order."""


def functional_core(random: Random) -> Scenario:
    """Return a fault-free scenario for part 1A, with a random program, input and buffer sizes."""
    app, style = random.choice([*APPS, ("Fragile", "words")])
    shape, spec = _draw_job(random, app, style, workers=random.choice([1, 2]))
    return job(shape, **spec)


def message_faults(random: Random) -> Scenario:
    """Return a scenario for part 1B, with message faults, pauses and killed attempts, but no crashes or leases."""
    app, style = random.choice(SHUFFLING)
    shape, spec = _draw_job(random, app, style, lease=False, workers=random.randint(1, 4))
    kinds = [draw.one_way_cut, draw.clog, draw.jump_clock]
    if random.random() < 0.25:  # another master would repeat the job if the first were unreachable
        shape["masters"], kinds = 2, [draw.jump_clock]
    scenario = _with_faults(random, shape, spec, kinds, most=4, at_steps=[draw.kill_job])
    if "masters" in shape:
        scenario = replace(
            scenario, noise=replace(scenario.noise, loss=0.0, straggle=0.0, delay=(MS, 5 * MS))
        )
    return _with_more_jobs(random, scenario)


def worker_faults(random: Random) -> Scenario:
    """Return a scenario for part 1C, with partitions, killed attempts, and nodes that crash, pause or run twice."""
    app, style = random.choice([*SHUFFLING, ("Sort", "rows"), ("Fragile", "words")])
    shape, spec = _draw_job(
        random, app, style, workers=random.randint(1, 4), masters=random.choice([1, 1, 2])
    )
    at_steps = [
        draw.power_failure,
        draw.power_failure,
        draw.crash,
        draw.pause,
        draw.twin,
        draw.kill_job,
        draw.isolate,
        draw.isolate,
    ]
    kinds = [*at_steps, draw.partition, draw.one_way_cut, draw.clog]
    scenario = _with_faults(
        random, shape, spec, kinds, at_steps=at_steps, masters=random.random() < 0.4, slow=0.4
    )
    change = random.choice([None, None, _for_good, _for_good, _with_zombie])
    return _with_more_jobs(random, change(random, scenario) if change else scenario)


def stragglers(random: Random) -> Scenario:
    """Return a scenario for part 1D, with workers of different speeds and with backup tasks enabled."""
    if random.random() < 0.2:
        return _timed_job(random)
    app = random.choice(["Census", "Census", "WordCount"])
    shape, spec = _draw_job(random, app, "census", workers=random.randint(2, 6), backups=True)
    kinds = [draw.slow_node, draw.slow_node, draw.crash, draw.pause]
    scenario = _with_faults(random, shape, spec, kinds, most=4, at_steps=kinds, slow=0.6)
    return _with_zombie(random, scenario) if random.random() < 0.3 else scenario


def _with_failover(random: Random, scenario: Scenario) -> Scenario:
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


def _timed_job(random: Random) -> Scenario:
    """Return one of the jobs whose running time and extra work the handout limits, with random slow workers."""
    shape: dict[str, Any] = {
        "docs": [24] * 48,
        "workers": 9,
        "backups": True,
        "style": "census",
        "batch": 90,
    }
    count, reduces, step = random.choice([1, 1, 0, 0, 5]), 16, 4 * MS
    if count == 5:
        shape, reduces = shape | {"docs": [24] * 28, "workers": 12, "within": 2.2}, 24
    else:
        shape["extra"], step = 4, step if count else random.choice([10, 20]) * MS
    slow = [
        (At(0), SlowNode(node, 60 * SECOND, cost=5 * MS))
        for node in random.sample(workers(shape), count)
    ]
    return job(
        shape | {"text": 1, "straggler": bool(count)},
        plan=Plan.of(*slow),
        noise=Noise(job_step=(step, step)),
        app="Census",
        reduces=reduces,
        split_size=100_000,
    )


def master_faults(random: Random) -> Scenario:
    """Return a scenario for part 1E, with masters that crash or pause, and possibly poison records or rows."""
    app, style = random.choice(
        [
            ("Census", "census"),
            *[("Fragile", "words")] * 2,
            ("Repartition", random.choice(["rows", "copies"])),
        ]
    )
    shape, spec = _draw_job(
        random, app, style, workers=random.randint(1, 3), masters=random.choice([1, 2, 2])
    )
    kinds = [draw.crash, draw.power_failure, draw.pause, draw.kill_job, draw.twin]
    # The horizon leaves time for the client to switch to the second master, and for the first master to resume during
    # the job.
    horizon = random.choice([HORIZON // 2, HORIZON, 3 * HORIZON // 2])
    scenario = _with_faults(
        random, shape, spec, [*kinds, draw.partition], at_steps=kinds, masters=True, horizon=horizon
    )
    if shape["masters"] > 1 and random.random() < 0.5:
        return _with_failover(random, scenario)
    if app != "Fragile" or random.random() < 0.3:
        return scenario
    times = [random.randrange(START, 150 * MS) for _ in range(random.choice([2, 5, 10]))]
    kills = (Fault(At(time), KillJob(random.choice(workers(shape)))) for time in times)
    return replace(scenario, noise=replace(scenario.noise, loss=0.0)).with_faults(tuple(kills))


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


def _with_faults(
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


def _with_zombie(random: Random, scenario: Scenario) -> Scenario:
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


def _for_good(random: Random, scenario: Scenario) -> Scenario:
    """Return the scenario without healing, and with a worker or a master that never restarts, if it has a spare one."""
    shape = scenario.shape
    roles = (workers(shape), WORKER_STEPS), (all_masters(shape), MASTER_STEPS)
    spare = [(nodes[0], steps) for nodes, steps in roles if len(nodes) > 1]
    if not spare:
        return scenario
    node, steps = random.choice(spare)
    faults = [Fault(Doing(node, *random.choice(steps), random.choice([1, 1, 2])), Crash(node))]
    if random.random() < 0.5:
        nodes, _ = random.choice(roles)
        restart = Crash(nodes[-1], random.choice([5, 50]) * MS, Survival.NOTHING)
        when = random.choice([faults[0].when, At(random.randrange(300 * MS))])
        faults += [Fault(when, restart)] * (nodes[-1] != node)
    least, most = scenario.noise.delay
    noise = replace(scenario.noise, loss=0.0, straggle=0.0, delay=(least, min(most, 9 * MS)))
    return replace(scenario, plan=Plan(tuple(faults)), noise=noise)


def _with_more_jobs(random: Random, scenario: Scenario) -> Scenario:
    """Often add jobs that overlap the first one. Their names begin with its name."""
    (call,), is_slow = (
        scenario.calls,
        scenario.noise.job_step[0] > MS or scenario.shape["piece"] < 50,
    )
    if is_slow or "poison" in scenario.shape or random.random() < 0.5:
        return scenario
    spec = call.arguments["spec"]
    first = replace(call, arguments={"spec": spec | {"split_size": max(400, spec["split_size"])}})
    more = [
        replace(
            call,
            at=START + random.choice([0, random.randrange(100 * MS)]),
            arguments={
                "spec": spec
                | {"name": f"job{n}", "reduces": random.choice([1, 2, 4]), "split_size": 100_000}
            },
        )
        for n in range(2, random.choice([3, 3, 4]))
    ]
    return replace(scenario, calls=tuple(sorted([first, *more], key=lambda call: call.at)))


SMALLER: Smaller = {
    "batch": (None,),
    "memory": (None,),
    "ways": (None,),
    "piece": (None,),
    "fetches": (None,),
    "workers": 1,
    "masters": 1,
    "RunJob.spec.reduces": 1,
}


def simpler(scenario: Scenario) -> Iterator[Scenario]:
    """Yield scenarios with fewer or shorter documents, adjusting the job's ``inputs`` and the shape's ``poison``."""
    docs = scenario.shape.get("docs", [20])
    for fewer in without_chunks(docs):
        if fewer:
            yield _with_docs(scenario, list(fewer))
    if max(docs) > 1:
        yield _with_docs(scenario, [(count + 1) // 2 for count in docs])


def _with_docs(scenario: Scenario, docs: list[int]) -> Scenario:
    shape = {**scenario.shape, "docs": docs}
    if "poison" in shape:
        shape["poison"] = [
            (doc, line) for doc, line in shape["poison"] if doc < len(docs) and line < docs[doc]
        ]
    calls = tuple(
        replace(
            call, arguments={"spec": {**call.arguments["spec"], "inputs": document_keys(shape)}}
        )
        for call in scenario.calls
    )
    return replace(scenario, calls=calls, shape=shape)
