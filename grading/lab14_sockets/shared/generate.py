"""Draws the faults that a part's failure model allows."""

from collections.abc import Sequence
from random import Random

from distlab.core import MS
from distlab.faults import (
    AnyAction,
    At,
    Clog,
    Crash,
    Cut,
    Delay,
    Doing,
    Drop,
    Fault,
    Noise,
    Nth,
    Pause,
)
from distlab.grade.draw import logarithmic
from distlab.grade.failure_model import FailureModel


def draw_faults(
    random: Random, model: FailureModel, hub: str, peers: Sequence[str], end: int
) -> list[Fault]:
    """Return faults at the hub, its peers and the links between them, in the first ``end`` milliseconds."""
    faults = []
    for _ in range(random.choice([1, 2, 4, 8])):
        node, other = random.sample([hub, random.choice(peers)], 2)
        at = At(random.randrange(end) * MS)
        length = random.choice([logarithmic(random, 20, 1000), random.randint(1000, 4000)]) * MS
        first = logarithmic(random, 1, 12)
        choices = [
            [Fault(Nth(node, other, first, "Frames"), Delay(length))],
            [Fault(at, Clog(node, other, length))],
            [Fault(at, Cut(node, other, length))],
        ]
        if model.of(Drop, node, other):
            # Losses in a row also strike the retries.
            numbers = range(first, first + random.choice([1, 1, 2, 6]))
            choices.append([Fault(Nth(node, other, n, "Frames"), Drop()) for n in numbers])
        if model.of(Crash, node):
            choices.append([Fault(at, Crash(node, length))])
        if model.of(Pause, node):
            choices.append([Fault(at, Pause(node, length))])
        faults += random.choice(choices)
    return faults


def draw_outage(
    random: Random, model: FailureModel, hub: str, peers: Sequence[str], end: int, heal_at: int
) -> list[Fault]:
    """Return a long fault, or a long series of losses, for each peer. It often lasts until ``heal_at``.

    It begins in the first ``end`` milliseconds, or at one of the first messages, when the connection already exists.
    """
    start = random.randrange(end)
    longest = heal_at - start * MS
    length = random.choice([longest, longest, random.randint(longest // 3, longest)])
    # A cut holds messages like a clog, but its retransmissions would use up a correct program's limit of events.
    kind = random.choice([Clog, Drop, Pause, Crash])
    is_outward, is_timed = random.random() < 0.5, random.random() < 0.2
    number = random.choice([1, 1, 2])
    faults = []
    for peer in peers:
        node, other = (hub, peer) if is_outward else (peer, hub)
        if kind is Drop and model.of(Drop, node, other):
            numbers = range(number, number + length // (250 * MS))
            faults += [Fault(Nth(node, other, n, "Frames"), Drop()) for n in numbers]
            continue
        action: AnyAction = Clog(node, other, length)
        if kind is Pause and model.of(Pause, node):
            action = Pause(node, length)
        elif kind is Crash and model.of(Crash, node):
            action = Crash(node, length)
        when = At(start * MS) if is_timed else Doing(node, "send", "Frames", number)
        faults.append(Fault(when, action))
    return list(dict.fromkeys(faults))


def draw_noise(random: Random) -> Noise:
    return Noise(seed=random.getrandbits(30), delay=(MS, random.choice([1, 3, 10]) * MS))


def draw_times(random: Random, count: int, end: int) -> list[int]:
    """Return times in bursts, whose number varies from one to ``count``."""
    bursts = [random.randrange(10, end) for _ in range(random.choice([1, 3, count]))]
    return sorted(random.choice(bursts) + random.choice([0, 0, 3, 40]) for _ in range(count))
