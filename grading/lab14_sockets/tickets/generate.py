"""Random scenarios of part 14A: purchases, some of them equal, and repeated orders at the office itself."""

from random import Random

from distlab.core import MS
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import from_steps
from grading.lab14_sockets.failure_models import TICKETS
from grading.lab14_sockets.shared.cluster import ask
from grading.lab14_sockets.shared.generate import draw_faults, draw_noise, draw_outage, draw_times
from grading.lab14_sockets.tickets.cluster import KIOSKS


def generate(random: Random) -> Scenario:
    end = random.choice([500, 3000, 10_000])
    kiosks = KIOSKS[: random.randint(1, 2)]
    calls = []
    for at in draw_times(random, random.choice([3, 6, 10, 20]), end):
        customer = random.choice(["ann", "bob", "zoë"])
        seats = random.choice([1, 1, 2, 40])
        calls.append(ask(at, random.choice(kiosks), customer=customer, seats=seats))
    for _ in range(random.choice([0, 2, 5])):
        n = random.randint(1, 2)
        calls.append(ask(random.randrange(end), "office", id=f"web-{n}", customer="eve", seats=n))
    faults = draw_faults(random, TICKETS, "office", kiosks, end)
    heal_at = (end + 4000) * MS
    if end <= 3000 and random.random() < 0.55:
        heal_at = TICKETS.ends_by
        del faults[random.choice([0, 2]) :]
        faults += draw_outage(random, TICKETS, "office", kiosks, end, heal_at)
    return from_steps(*calls, *faults, heal_at=heal_at, noise=draw_noise(random))
