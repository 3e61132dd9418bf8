"""Random scenarios of part 14C: bursts or a steady stream of updates, with reads during and after the faults."""

from random import Random

from distlab.core import MS
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import from_steps, late
from grading.lab14_sockets.failure_models import SCORES
from grading.lab14_sockets.scores.cluster import score
from grading.lab14_sockets.shared.cluster import ask
from grading.lab14_sockets.shared.generate import draw_faults, draw_noise, draw_outage, draw_times

TEAMS = ("owls", "bats", "émus")


def generate(random: Random) -> Scenario:
    (draw,) = random.choices([_slow_link, _long_outage, _any_faults], weights=[15, 20, 65])
    return draw(random)


def _long_outage(random: Random) -> Scenario:
    """The game and the reads go on while a fault lasts for most of the time that the failure model allows."""
    last = SCORES.ends_by // MS
    # No read may begin later than a fault may end, so only the shorter outage shows that the mirror catches up.
    end = random.choice([last, last - 4500, last - 4500])
    times = [1, *draw_times(random, random.randint(4, 20), end)]
    reads = [*random.sample(range(end), 10), last]
    return from_steps(
        *(score(at, random.choice(TEAMS), random.randint(-2, 5)) for at in times if at < end),
        *(ask(at, "mirror") for at in reads),
        *draw_faults(random, SCORES, "mirror", ["board"], 2000)[: random.choice([0, 2])],
        *draw_outage(random, SCORES, "mirror", ["board"], 2000, end * MS),
        heal_at=end * MS,
        noise=draw_noise(random),
        lag=random.choice([0, 300]),
    )


def _slow_link(random: Random) -> Scenario:
    """Snapshots keep coming after the mirror has caught up. Dense reads see even a brief wrong state."""
    delay = random.randint(1100, 2000)
    end = delay + 2000
    times = range(1, end, random.randint(30, 60))
    reads = [*range(delay + 500, end, 50), end + 5500]
    return from_steps(
        *(score(at, random.choice(TEAMS), random.randint(-2, 5)) for at in times),
        *(ask(at, "mirror") for at in reads),
        *(late("mirror", "board", "Frames", by=delay, n=n) for n in (1, 2, 3)),
        heal_at=(end + 500) * MS,
        noise=draw_noise(random),
    )


def _any_faults(random: Random) -> Scenario:
    end = random.choice([1000, 2000, 4000])
    times = [1] * random.choice([0, 1, 3])  # before any subscription can have arrived
    times += draw_times(random, random.randint(1, 12), end)
    times += range(50, random.choice([0, end, end + 6000]), random.randint(100, 280))
    reads = [*random.sample(range(end + 1000), 16), end + 4500, end + 5500, end + 8500]
    return from_steps(
        *(score(at, random.choice(TEAMS), random.randint(-2, 5)) for at in times),
        *(ask(at, "mirror") for at in reads),
        *draw_faults(random, SCORES, "mirror", ["board"], end),
        heal_at=end * MS,
        noise=draw_noise(random),
        lag=random.choice([0, 50, 300, 300]),
    )
