"""Random scenarios of part 14B: bursts of jobs under any faults, or a worker that falls silent."""

from random import Random

from distlab.core import MS
from distlab.faults import At, Clog, Fault, Pause
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import crash, from_steps
from grading.lab14_sockets.failure_models import JOBS
from grading.lab14_sockets.jobs.cluster import WORKERS
from grading.lab14_sockets.shared.cluster import ask
from grading.lab14_sockets.shared.generate import draw_faults, draw_noise, draw_outage, draw_times


def generate(random: Random) -> Scenario:
    (draw,) = random.choices([_flapping, _silent_while_idle, _bursts], weights=[2, 1, 7])
    return draw(random)


def _silent_while_idle(random: Random) -> Scenario:
    """There is a job for every worker, but one has fallen silent, which the broker may not have noticed yet."""
    workers = random.randint(2, 3)
    victim = random.choice(WORKERS[:workers])
    start = random.randint(300, 1000)
    arrival = start + random.randint(700, 2000)
    return from_steps(
        Fault(At(start * MS), _silence(random, victim, 4000)),
        *(ask(arrival + n, "broker", job=f"job{n}", ms=300) for n in range(workers)),
        heal_at=(start + 4000) * MS,
        noise=draw_noise(random),
        workers=workers,
        limit=random.choice([workers, 8]),
    )


def _silence(random: Random, worker: str, ms: int) -> Pause | Clog:
    silences: list[Pause | Clog] = [Pause(worker, ms * MS), Clog(worker, "broker", ms * MS)]
    return random.choice(silences)


def _flapping(random: Random) -> Scenario:
    """A busy worker falls silent repeatedly, and its late result finds the broker under load."""
    workers = random.choice([2, 3, 3, 3])
    faults = []
    end = 300
    for _ in range(random.choice([2, 2, 3])):
        length = random.randint(1200, 2600)
        faults.append(Fault(At(end * MS), _silence(random, "worker1", length)))
        end += length + random.randint(20, 300)
    times = range(end - random.choice([100, 500, 2000]), end + 3000, 400)
    return from_steps(
        # The others join late, so that any broker gives the first job to worker1.
        *(crash(0, worker, down=700) for worker in WORKERS[1:workers]),
        ask(100, "broker", job="first", ms=3000),
        *(ask(at, "broker", job=f"job{n}", ms=1500) for n, at in enumerate(times)),
        *faults,
        heal_at=end * MS,
        noise=draw_noise(random),
        workers=workers,
        limit=random.randint(1, 3),
    )


def _bursts(random: Random) -> Scenario:
    """Most jobs are short, and up to two outlast any timeout."""
    end = random.choice([1000, 3000, 6000])
    workers = random.randint(1, 3)
    lengths = random.choices([0, 50, 300, 800], k=random.randint(2, 12))
    lengths += [3000] * random.randint(0, 2)
    random.shuffle(lengths)
    times = draw_times(random, len(lengths), end)
    faults = draw_faults(random, JOBS, "broker", WORKERS[:workers], end)
    heal_at = (end + 4000) * MS
    if random.random() < 0.2:
        victims = random.sample(WORKERS[:workers], random.choice([1, workers]))
        heal_at = JOBS.ends_by
        del faults[random.choice([0, 2]) :]
        faults += draw_outage(random, JOBS, "broker", victims, end, heal_at)
        times[-1] = random.randrange(end, heal_at // MS)
    return from_steps(
        *(ask(at, "broker", job=f"job{n}", ms=lengths[n]) for n, at in enumerate(times)),
        *faults,
        heal_at=heal_at,
        noise=draw_noise(random),
        workers=workers,
        limit=random.choice([1, 2, 4, 8]),
    )
