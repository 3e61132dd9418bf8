"""Random scenarios of part 5C: jobs that are stopped and started again with another parallelism."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from random import Random
from typing import Any

from msgspec import structs

from distlab.core import MS
from distlab.faults import Plan
from distlab.grade import draw
from distlab.grade.scenario import Scenario
from grading.lab5_streaming.state.cluster import FIRST, HORIZON, NAMES, TAIL, configs_of
from labs.lab5_streaming.eventtime import MAX_TIME

KEYS: tuple[Any, ...] = (*NAMES.values(), 1, "1", 0, "")


class Feeder:
    """A generator of input rows. Event time continues across incarnations, and no row is late."""

    def __init__(self, random: Random, job: str) -> None:
        self.random = random
        self.job = job
        self.keys = random.sample(KEYS, random.choice([2, 4, 8]))
        self.numbers = [1000, random.choice([1000, 2000]) if job == "join" else 2000]
        """The last ID of each input. IDs exceed all timestamps, so that a check can recognize them in a snapshot."""
        self.time = random.randrange(-15, 5)
        self.spread = random.choice([0, 3, 8])
        """The maximum distance by which a row's event time is ahead of the next watermark."""
        self.versions = list(range(1, 200))
        random.shuffle(self.versions)

    def life(self, subtasks: tuple[int, int], is_last: bool) -> list[list[list[list[Any]]]]:
        random = self.random
        inputs: list[list[list[list[Any]]]] = [[[] for _ in range(n)] for n in subtasks]
        at = 0
        for _ in range(random.choice([1, 4, 8, 12])):
            at += random.choice([1, 2, 5, 15])
            self.time += random.choice([0, 1, 2, 4, 4, 15])
            for side, feeds in enumerate(inputs):
                for rows in feeds:
                    if random.random() < (0.5 if side == 0 or self.job == "join" else 0.3):
                        rows.append(self.row(at, side))
                    if (side == 0 or self.job == "join") and random.random() < 0.7:
                        rows.append([FIRST + at, None, self.time - 1, None])
        if is_last:
            last = [FIRST + at + 2, None, MAX_TIME, None]
            for side, feeds in enumerate(inputs):
                for rows in feeds:
                    rows += [last] if side == 0 or self.job == "join" else []
        return inputs

    def row(self, at: int, side: int) -> list[Any]:
        random, time = self.random, self.time + self.random.randrange(self.spread + 1)
        number = self.numbers[side] = self.numbers[side] + 1
        key = random.choice(self.keys)
        value: Any = number
        match self.job, side:
            case "visits", 0:
                value = [number, random.choice([1, 2, "x"])]
            case "visits", 1:
                value = [random.choice("nop"), self.versions.pop()]
            case "serving", 0:
                value = [number, random.choice("mno"), random.randrange(9)]
            case "serving", 1:
                factor = random.choice([0, 2, 3, 5, 7, None])
                value = [random.choice("mno"), self.versions.pop(), factor]
        return [FIRST + at, key, time, value]


def generate(random: Random, jobs: Sequence[str]) -> Scenario:
    """Return a scenario that runs one of ``jobs`` for one to three incarnations, each with a random parallelism."""
    job = random.choice(jobs)
    feeder = Feeder(random, job)
    count = random.choice([1, 2, 2, 2, 3])
    subtasks = random.choice([(1, 1), (2, 1), (2, 2), (1, 2)])
    widths = [random.choice([1, 2, 3, 4]) for _ in range(count)]
    lives = [
        {"parallelism": width, "inputs": feeder.life(subtasks, life == count - 1)}
        for life, width in enumerate(widths)
    ]
    arguments = {}
    if job == "visits":
        arguments = {"gap": random.choice([1, 5, 12]), "patience": random.choice([10, 60]) * MS}
    elif job == "join":
        arguments = {"before": random.choice([0, 2, 6]), "after": random.choice([0, 3, 6])}
    shape: dict[str, Any] = {"job": job, "arguments": arguments, "tail": TAIL, "lives": lives}
    tasks = [str(address) for configs in configs_of(shape) for address in configs]
    swarm = draw.Swarm(
        nodes=tasks,
        targets=tasks,
        kinds=[draw.pause, draw.partition, draw.one_way_cut, draw.clog, draw.slow_node]
        + [draw.jump_clock] * (job != "visits"),
        horizon=HORIZON,
        most=4,
        outage=(5 * MS, 100 * MS),
    )
    noise = structs.replace(draw.draw_noise(random, swarm), loss=0.0, duplicate=0.0)
    plan = Plan()
    if random.random() < 0.4:
        plan = draw.draw_plan(random, swarm)
        shape["tail"] += HORIZON // MS
    return Scenario((), plan, noise, shape)


def simpler(scenario: Scenario) -> Iterable[Scenario]:
    """Yield simpler versions of the scenario, with one incarnation removed or with fewer rows."""
    shape = scenario.shape
    lives = shape["lives"]
    if not scenario.plan.faults:
        for gone in range(len(lives) - 1):
            yield structs.replace(
                scenario, shape={**shape, "lives": lives[:gone] + lives[gone + 1 :]}
            )
    for number, life in enumerate(lives):
        for side, feeds in enumerate(life["inputs"]):
            for subtask, rows in enumerate(feeds):
                for fewer in (
                    rows[len(rows) // 2 :],
                    *(rows[:n] + rows[n + 1 :] for n in range(len(rows))),
                ):
                    if len(fewer) < len(rows) and not _lacks_the_end(rows, fewer):
                        inputs = [list(map(list, f)) for f in life["inputs"]]
                        inputs[side][subtask] = fewer
                        changed = [*lives]
                        changed[number] = {**life, "inputs": inputs}
                        yield structs.replace(scenario, shape={**shape, "lives": changed})


def _lacks_the_end(rows: list[Any], fewer: list[Any]) -> bool:
    """Return whether ``fewer`` lacks the final watermark of ``rows``, without which the job never ends."""
    return bool(rows) and rows[-1][2] == MAX_TIME and (not fewer or fewer[-1][2] != MAX_TIME)
