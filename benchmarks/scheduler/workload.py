"""A day on a cluster, made up: who hands in what, and how long it takes. Seeded, the same on every machine.

No real trace is used: those that are public may not be passed on, or lack queues. What they all show is *heavy tails*,
and that is what this one is made of:

=============  ===================================================================================================
jobs           a Poisson process whose rate follows the hour: at 15:00 it is 1.5 times the mean, at 3:00 half of it
tasks          P(a job has n tasks or more) = n ** -1.2, so the mean is 5; never more than 5,000
seconds        of a job's tasks: lognormal, median 100, sigma 1.6; never more than 12 hours. Each task of the job takes
               80 % to 120 % of that
queue, size    drawn from the tables below, one size for all tasks of a job
=============  ===================================================================================================
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from itertools import accumulate
from random import Random
from typing import Final, NamedTuple

DAY: Final = 24 * 3600
LONGEST: Final = 12 * 3600
MOST_TASKS: Final = 5_000

QUEUES: Final = {"services": 4, "science": 2, "reports": 2, "students": 1}
"""Name -> weight. All are asked for alike, so those of small weight have to wait when it gets narrow."""

SIZES: Final = ((2048, 1), (4096, 1), (8192, 2), (8192, 4), (32768, 8))
"""MiB and vcores of a container."""
HOW_OFTEN: Final = (50, 25, 12, 10, 3)
"""Of a hundred jobs."""

NODE: Final = (65536, 16)
"""MiB and vcores of a machine."""
SPREAD: Final = tuple(0.8 + 0.4 * n / 1021 for n in range(1021))


class Job(NamedTuple):
    """What somebody hands in."""

    number: int
    at: float
    """Seconds since midnight."""
    queue: int
    size: int
    """Index in ``SIZES``."""
    tasks: int
    seconds: float
    """That a task takes, about."""

    def takes(self, task: int) -> float:
        """How long that task of it runs, wherever and whenever."""
        return self.seconds * SPREAD[(self.number * 7919 + task * 104729) % 1021]


def jobs(count: int, seed: int = 1) -> Iterator[Job]:
    """So many jobs, about, in the order in which they are handed in."""
    random = Random(seed)
    queues = range(len(QUEUES))
    sizes, often = range(len(SIZES)), list(accumulate(HOW_OFTEN))
    at, number, mean = 0.0, -1, DAY / count
    while True:
        rate = 1 - 0.5 * math.cos(2 * math.pi * (at / 3600 - 3) / 24)
        at += random.expovariate(rate) * mean
        if at >= DAY:
            return
        number += 1
        yield Job(
            number,
            at,
            random.choice(queues),
            random.choices(sizes, cum_weights=often)[0],
            min(MOST_TASKS, int((1 - random.random()) ** (-1 / 1.2))),
            min(LONGEST, random.lognormvariate(math.log(100), 1.6)),
        )
