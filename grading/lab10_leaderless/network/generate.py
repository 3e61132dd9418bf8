"""What the generators share: values, rounds of operations, and faults. Times are in milliseconds."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from itertools import count
from random import Random

from msgspec.structs import replace

from distlab.core import MS
from distlab.faults import (
    AnyAction,
    At,
    Clog,
    Crash,
    Cut,
    Fault,
    JumpClock,
    Partition,
    Plan,
    Survival,
)
from distlab.grade import draw
from distlab.grade.scenario import Call, Scenario

QUICK = ((1 * MS, 1 * MS), (1 * MS, 3 * MS), (1 * MS, 5 * MS))


def draw_values(random: Random, repeats: float = 0.3) -> Iterator[str]:
    """Return endless values: a few tiny ones that repeat, or different ones of which one may be empty."""
    if random.random() < repeats:
        tiny = ["", "a", "b"][: random.randint(2, 3)]
        return (random.choice(tiny) for _ in count())
    empty = random.randrange(8)
    return ("" if number == empty else f"v{number}" for number in count())


def draw_rounds(random: Random, keys: str, most: int) -> Iterator[tuple[int, str, bool]]:
    """Yield the time and key of each operation, and whether it writes. A round has writes, and then reads."""
    gaps = random.choice([(15,), (25,), (45,), (25, 60), (0, 3, 20)])
    writers = random.choice([(1,), (1, 2), (2,), (1, 2, 3)])
    at, readers = 5, random.choice([1, 2, 4])
    for _ in range(random.randint(2, most)):
        key, is_race = random.choice(keys), random.random() < 0.7
        for _ in range(random.choice(writers)):
            at += random.choice([0, 0, 1, 4] if is_race else gaps)
            yield at, key, True
        for _ in range(random.randint(readers // 2, readers)):
            yield (at := at + random.choice(gaps)), key, False
        at += random.choice(gaps)


def draw_faults(
    random: Random,
    calls: Sequence[Call],
    nodes: Sequence[str],
    *,
    longest: int,
    has_clocks: bool = True,
    is_quick: bool = False,
    may_lose_nodes: bool = False,
) -> Scenario:
    """Return a scenario with the calls, and with no faults, scattered ones, ones aimed at calls, or a long outage.

    A long outage ends up to ``longest`` after the last call. With ``is_quick``, messages and syncs are fast, and either
    no message or many are lost. With ``may_lose_nodes``, some plans never heal, and a node stays down.
    """
    ordered = tuple(sorted(calls, key=lambda call: call.at))
    last = ordered[-1].at
    family = random.choice(["fault-free", *["scattered", "lasting"] * 2, *["aimed"] * 3])
    end = last + (random.choice([100, longest, longest]) if family == "lasting" else 100) * MS
    kinds = (*draw.BASIC_KINDS, draw.power_failure, *[draw.jump_clock] * has_clocks)
    swarm = draw.Swarm(
        nodes=nodes, targets=nodes, kinds=kinds, horizon=end, most=8, outage=(10 * MS, end)
    )
    noise = draw.draw_noise(random, replace(swarm, delays=(*QUICK, (1 * MS, 10 * MS))))
    if is_quick or family == "fault-free" or random.random() < 0.4:
        loss = 0.0 if family == "fault-free" else random.choice([0.0, 0.0, 0.0, 0.3])
        noise = replace(
            noise, delay=random.choice(QUICK), sync=(2 * MS, 2 * MS), loss=loss, straggle=0.0
        )
    if family == "fault-free":
        return Scenario(ordered, Plan(heal_at=end), replace(noise, duplicate=0.0))
    faults = list(draw.draw_plan(random, swarm).faults) if family == "scattered" else []
    steps = list(_aimed(random, ordered, nodes, noise.delay[1])) if family == "aimed" else []
    if family == "lasting":
        start = random.choice([0, random.choice(ordered).at + random.randrange(8 * MS)])
        whole = replace(swarm, outage=(end - start, end - start))
        for kind in random.choices([draw.partition, *draw.BASIC_KINDS], k=random.randint(1, 2)):
            steps.append((start, kind(random, whole)))
    if has_clocks and random.random() < 0.3:
        by = random.choice([-1, 1]) * random.choice([200, 3_600_000]) * MS
        time = random.choice([0, random.randrange(end)])
        steps.append((time, JumpClock(random.choice(nodes), by)))
    if random.random() < 0.4:
        time = random.choice([last, random.choice(ordered).at]) + random.randint(5, 90) * MS
        steps += [(time, Crash(node, MS, Survival.NOTHING)) for node in nodes]
    is_final = may_lose_nodes and random.random() < 0.25
    if is_final:
        lost = random.choice([random.choice(ordered), ordered[-1]])
        node = random.choice([lost.client, random.choice(nodes)])
        steps.append((lost.at + random.randint(5, 90) * MS, Crash(node)))
    faults += [Fault(At(time), action) for time, action in steps]
    plan = Plan(tuple(faults), None if is_final else end)
    return Scenario(ordered, plan, replace(noise, loss=0.0) if is_final else noise)


def _aimed(
    random: Random, calls: Sequence[Call], nodes: Sequence[str], delay: int
) -> Iterator[tuple[int, AnyAction]]:
    """Interrupt the coordinators of some writes, hide a minority from some calls, and restart nodes between calls."""
    interrupt, hide, restart = (random.choice([0, p, p, 2 * p]) for p in (0.3, 0.4, 0.1))
    for call in calls:
        others = random.sample([node for node in nodes if node != call.client], len(nodes) - 1)
        if call.operation not in ("Get", "Read", "Lookup") and random.random() < interrupt:
            yield from _interruption(random, call, nodes, delay)
        elif random.random() < hide:
            hidden = tuple(others[: max(1, len(others) // 2)])
            rest = tuple(node for node in nodes if node not in hidden)
            duration = random.choice([4, 12, 12, 70]) * MS
            yield max(0, call.at - 1), Partition((hidden, rest), duration)
        if random.random() < restart:
            node = random.choice([call.client, *others[:1]])
            yield max(0, call.at - 2 * MS), Crash(node, MS, Survival.NOTHING)


def draw_duels(
    random: Random, nodes: Sequence[str], operation: Callable[[int, str, str, bool], Call]
) -> Scenario:
    """Return rounds in which a key is written twice, and bare majorities then read it.

    Either the writes are concurrent and one is interrupted, or the first reaches a minority late and the second changes
    its quorum halfway, or one node makes both, with different majorities and a restart at any step of the first.
    ``operation`` takes the time, the node, the key, and whether to write.
    """
    calls, steps, at = [], list[tuple[int, AnyAction]](), 10
    size, keys = (len(nodes) - 1) // 2, random.choice(["x", "xy", "uvwxyz"])
    rounds = random.randint(5, 10)
    for is_restart in [False] * rounds + [True] * (rounds // 2):
        key, (one, two, *rest) = random.choice(keys), random.sample(nodes, len(nodes))
        is_race, gap = random.random() < 0.4 and not is_restart, random.choice([0, 0, 1])
        second = at + (gap if is_race else 20)
        writer = one if is_restart else two
        calls += [operation(at, one, key, True), operation(second, writer, key, True)]
        if is_race:
            steps += _interruption(random, random.choice(calls[-2:]), nodes, 2 * MS)
        elif is_restart:
            others = [two, *rest]
            steps += [(at * MS - 1, Cut(one, far, 15 * MS)) for far in others[-size:]]
            steps.append(
                (at * MS + random.randint(2 * MS, 10 * MS), Crash(one, MS, Survival.NOTHING))
            )
            steps += [(second * MS - 1, Cut(one, far, 24 * MS)) for far in others[:size]]
        else:
            half = second + random.randint(1, 5)
            for far, near in zip(rest[-size:], [one, *rest], strict=False):
                steps.append((at * MS, Clog(one, far, 38 * MS)))
                steps.append((second * MS, Cut(two, far, (half - second) * MS)))
                steps.append((half * MS, Cut(two, near, 12 * MS)))
        at = second + 25
        for _ in range(4 if is_race or is_restart else 1):
            order = tuple(random.sample(nodes, len(nodes)))
            calls.append(operation(at, order[-1], key, False))
            steps.append((at * MS - 1, Partition((order[:size], order[size:]), 14 * MS)))
            at += 18
    plan = Plan(tuple(Fault(At(time), action) for time, action in steps), (at + 50) * MS)
    return Scenario(tuple(calls), plan)


def draw_rotation(
    random: Random, nodes: Sequence[str], operation: Callable[[int, str, str, bool], Call]
) -> Scenario:
    """Return a sequence of operations, each of which reaches only a bare majority. Some writes are interrupted."""
    calls, steps, size = [], list[tuple[int, AnyAction]](), len(nodes) // 2 + 1
    for at in range(10, 10 + 20 * 40, 20):
        order, is_write = tuple(random.sample(nodes, len(nodes))), random.random() < 0.5
        calls.append(operation(at, order[0], "x", is_write))
        steps.append((at * MS - 1, Partition((order[:size], order[size:]), 19 * MS)))
        if is_write and random.random() < 0.3:
            steps += _interruption(random, calls[-1], order[:size], 2 * MS)
    plan = Plan(tuple(Fault(At(time), action) for time, action in steps), calls[-1].at + 50 * MS)
    return Scenario(tuple(calls), plan)


def _interruption(
    random: Random, call: Call, nodes: Sequence[str], delay: int
) -> Iterator[tuple[int, AnyAction]]:
    """Cut a coordinator's links to all or all but one of the other nodes during its operation, and then restart it."""
    others = random.sample([node for node in nodes if node != call.client], len(nodes) - 1)
    start = call.at + random.randint(delay // 2, random.choice([delay, 2 * delay]))
    for other in others[random.choice([0, 0, 1]) :]:
        yield start, Cut(call.client, other, 10 * MS)
    yield start + 9 * MS, Crash(call.client, MS, Survival.NOTHING)


def healed(scenario: Scenario) -> int:
    """Return a time shortly after the last fault, at which the final reads may begin."""
    return (scenario.plan.heal_at or scenario.calls[-1].at + 100 * MS) // MS + 30
