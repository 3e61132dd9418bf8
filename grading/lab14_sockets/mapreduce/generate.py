"""Random scenarios of part 14E. A job is short, so most faults are aimed at a worker's calls and messages."""

from random import Random

from distlab.core import MS
from distlab.faults import AnyAction, At, Clog, Crash, Delay, Doing, Drop, FailStop, Nth, Pause
from distlab.grade.scenario import Call, Scenario
from distlab.grade.schedules import Planned, from_steps
from grading.lab14_sockets.failure_models import MAPREDUCE
from grading.lab14_sockets.mapreduce.cluster import WORKERS, job
from grading.lab14_sockets.mapreduce.schedules import EVEN, after_call
from grading.lab14_sockets.shared.generate import draw_noise

WORDS = ("ant", "bee", "cat", "dog", "eel", "fox", "gnu", "hen")
"""With ``n`` reducers, the first ``2n`` of them give each reducer two keys, which take one second."""


def generate(random: Random) -> Scenario:
    only_crashes = random.random() < 0.2
    faults = []
    for _ in range(random.choice([1, 2, 2, 3])):
        # The same fault often strikes several workers, so that no healthy one can hide a mistake.
        seed = random.getrandbits(30)
        for worker in random.sample(WORKERS, random.choice([1, 1, 2, 3])):
            faults += _faults(Random(seed), worker, only_crashes)
    distinct = dict(faults).items()  # two delays of one message would add up
    return from_steps(_job(random), *distinct, heal_at=MAPREDUCE.ends_by, noise=draw_noise(random))


def _job(random: Random) -> Call:
    at = random.choice([0, 0, random.randrange(600)])
    if random.random() < 0.3:
        return job(EVEN, 3, at)
    reducers = random.randint(1, 4)
    lengths = random.choices([0, 1, 2, 4, 4], k=random.randint(1, 6))
    return job(
        [" ".join(random.choices(WORDS[: 2 * reducers], k=n)) for n in lengths], reducers, at
    )


def _faults(random: Random, worker: str, only_crashes: bool) -> list[Planned]:
    # Most faults end while a repeated task runs, or soon afterward.
    length = random.randint(*random.choice([(100, 2000), *[(2000, 6000)] * 3, (6000, 9000)])) * MS
    link = random.choice([(worker, "coordinator"), ("coordinator", worker)])
    at = At(random.randrange(5000) * MS)
    kind = "crash" if only_crashes else random.choice(["crash", "pause", "store", "store", "link"])
    if kind == "store":  # this stops a worker at an exact point of its task
        return [(Nth(worker, "store", random.randint(1, 14), "Frames"), Delay(length))]
    if kind == "link":
        first = random.randint(1, 5)
        losses = range(first, first + random.choice([1, 1, 2, 5]))
        choices: list[list[Planned]] = [
            [(Nth(*link, first, "Frames"), Delay(length))],
            [(Nth(*link, number, "Frames"), Drop()) for number in losses],
            [(at, Clog(*link, length))],
        ]
        return random.choice(choices)
    action: AnyAction = Pause(worker, length)
    if kind == "crash":
        action = Crash(worker, length // random.choice([1, 10]))
        if random.random() < 0.5 and MAPREDUCE.of(FailStop, worker):
            action = FailStop(worker)
    before_message = Doing(worker, "send", "Frames", random.randint(1, 20))
    moments: list[Planned] = [
        (at, action),
        (before_message, action),
        after_call(random.randint(1, 3), worker, action),
    ]
    return [random.choice(moments)]
