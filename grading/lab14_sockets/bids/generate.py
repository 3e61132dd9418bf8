"""Random scenarios of part 14D: bursts of close or equal bids, with faults at one notary or at all."""

from random import Random

from distlab.core import MS
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import from_steps
from grading.lab14_sockets.bids.cluster import NOTARIES
from grading.lab14_sockets.failure_models import BIDS
from grading.lab14_sockets.shared.cluster import ask
from grading.lab14_sockets.shared.generate import draw_faults, draw_noise, draw_outage, draw_times


def generate(random: Random) -> Scenario:
    end = random.choice([300, 1000, 3000])
    notaries = random.choice([3, 3, 4, 5])
    items = ["lamp", "vase", "étui"][: random.choice([1, 1, 3])]
    rise = random.choice([0, 1, 10])
    calls = []
    for n, at in enumerate(draw_times(random, random.randint(2, 12), end)):
        amount = n * rise + random.randint(1, 4)
        calls.append(ask(at, "auction", item=random.choice(items), amount=amount))
    victims = random.sample(NOTARIES[:notaries], random.choice([1, 2, notaries]))
    faults = draw_faults(random, BIDS, "auction", victims, end)
    heal_at = (end + 4000) * MS
    if random.random() < 0.2:
        victims = random.sample(NOTARIES[:notaries], random.randint(1, notaries))
        heal_at = BIDS.ends_by
        del faults[random.choice([0, 2]) :]
        faults += draw_outage(random, BIDS, "auction", victims, end, heal_at)
        del calls[3:]  # Each open bid is retried at every notary for the whole outage.
        calls.append(
            ask(random.randrange(end, heal_at // MS), "auction", item=items[0], amount=200)
        )
    # A low bid at the end reveals what the auction takes for the highest.
    calls += [ask(heal_at // MS, "auction", item=item, amount=1) for item in items]
    return from_steps(
        *calls,
        *faults,
        heal_at=heal_at,
        noise=draw_noise(random),
        notaries=notaries,
        delays=random.choice([[0, 0], [0, 300], [0, 300], [300, 300]]),
    )
