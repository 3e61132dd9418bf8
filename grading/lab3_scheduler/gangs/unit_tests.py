"""Unit tests of placement, including gangs that fit in only one way and clusters with thousands of nodes."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from random import Random
from typing import Any

from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab3_scheduler.containers.judges import words
from labs.lab3_scheduler.scheduling import Ask, NodeView, Resources

# -- Unit tests --------------------------------------------------------------------------------------------------


def floor(solution: Solution, *nodes: Resources) -> Any:
    packing = solution.module("packing").Packing()
    for n, size in enumerate(nodes):
        packing.add_node(NodeView(f"node {n}", size))
    packing.add_app("app", "default")
    return packing


def placed(packing: Any) -> list[tuple[int, str, str]]:
    """Run one scheduling round, and return the (container, node, gang) of each grant."""
    found = packing.schedule(0).placements
    return [(g.container, g.node, g.ask.gang) for placement in found for g in placement.grants]


def _placed(got: Sequence[object]) -> str:
    return f"{words.counted(len(got), 'container')} placed"


def one_way_only(solution: Solution) -> None:
    """A gang that fits on two nodes in only one way must be placed, regardless of the order of the nodes and
    members.
    """
    x, y = Ask(Resources(1, 30), gang="g"), Ask(Resources(1, 50), gang="g")
    large, small = Resources(476, 53), Resources(96, 31)
    for nodes in ((large, small), (small, large)):
        for asks in ([x, y], [y, x]):
            packing = floor(solution, *nodes)
            packing.ask("app", asks)
            got = placed(packing)
            gang = (
                "The scheduler did not place a gang (containers that must start together) that fits on "
                f"two empty nodes. One container needs {words.size(x.capability)}, the other "
                f"{words.size(y.capability)}. One node has {words.size(nodes[0])}, the other "
                f"{words.size(nodes[1])}."
            )
            require(len(got) == 2, gang, "2 containers placed", _placed(got))


def far_apart(solution: Solution) -> None:
    """The scheduler must find the only two suitable nodes among 200. A scheduler that only samples nodes would miss
    them.
    """
    large = Resources(8, 8)
    for gang in ("g", ""):
        packing = floor(
            solution, *(large if n in (80, 120) else Resources(4, 4) for n in range(200))
        )
        packing.ask("app", [Ask(large, 2, gang=gang)])
        got = placed(packing) + placed(packing)
        what = (
            "a gang (a group that must start together) of two containers"
            if gang
            else "two containers"
        )
        require(
            len(got) == 2,
            f"The scheduler did not place {what} of {words.size(large)} each. Two of the 200 nodes have "
            "room for one such container each.",
            "2 containers placed",
            _placed(got),
        )


def two_gangs(solution: Solution) -> None:
    """Two gangs that each need all 100 nodes must run one after the other, in either order."""
    packing = floor(solution, *[Resources(8, 8)] * 100)
    left = {"one", "two"}
    packing.ask("app", [Ask(Resources(8, 8), 100, gang=name) for name in sorted(left)])
    while left:
        got = placed(packing)
        gangs = {gang for *_, gang in got}
        require(
            len(got) == 100 and len(gangs) == 1 and gangs <= left,
            "One scheduling round did not place exactly one whole gang. "
            "Gangs of 100 containers were waiting for 100 empty nodes with room for one container each.",
            f"100 containers, all of gang {' or '.join(map(repr, sorted(left)))}",
            f"{words.counted(len(got), 'container')}, of {words.listed('gang', map(repr, sorted(gangs)))}",
        )
        left -= gangs
        for container, *_ in got:
            packing.release("app", container)


def no_way_at_all(solution: Solution) -> None:
    """The search for a gang that cannot fit must be bounded. With 21 members and 20 nodes, it has 20! assignments."""
    packing = floor(solution, *[Resources(100 + n, 100 + n) for n in range(20)])
    packing.ask("app", [Ask(Resources(61 + n, 61 + n), gang="g") for n in range(21)])
    packing.ask("app", [Ask(Resources(1, 1))])
    got = placed(packing)
    require(
        len(got) == 1 and not got[0][2],
        "The scheduler did not place exactly the small container that was waiting behind a gang "
        "(containers that must start together) that can never fit.",
        "1 container placed, the small one",
        _placed(got),
    )


NODES, CONTAINERS = 3_000, 12_000


def many(solution: Solution) -> None:
    """Place many containers. The limit on lines rules out a pass over all nodes for each container."""
    packing = floor(solution, *[Resources(64, 32)] * NODES)
    shapes = [Resources(8, 4), Resources(4, 8), Resources(16, 8), Resources(6, 5)]
    packing.ask(
        "app",
        [Ask(shape, CONTAINERS // 4, preemptible=n % 2 == 1) for n, shape in enumerate(shapes)],
    )
    room = (
        f"One scheduling round did not place exactly the {CONTAINERS} requested containers, although the "
        f"{NODES} nodes have room for all of them."
    )
    expect(_placed(placed(packing)), f"{CONTAINERS} containers placed", room)


WIDE, LOAD = 40, 220


def trace(seed: int) -> list[tuple[int, Resources, bool]]:
    """Return a random workload as a list of steps.

    The step (-1, size, is_backfill) starts a container, and the step (number, size, False) ends the container
    with that number.
    """
    random = Random(seed)
    steps: list[tuple[int, Resources, bool]] = []
    alive: list[int] = []
    for number in range(LOAD):
        size = random.choice(
            [Resources(1, 1), Resources(2, 1), Resources(3, 4), Resources(5, 5), Resources(2, 6)]
        )
        steps.append((-1, size, random.random() < 0.4))
        alive.append(number)
        if len(alive) > 80:
            steps.append((alive.pop(random.randrange(len(alive))), size, False))
    return steps


def whole_nodes(
    steps: Sequence[tuple[int, Resources, bool]],
    choose: Callable[[list[Resources], Resources, bool], int],
) -> int:
    """Place a workload with the strategy ``choose``, and return how many nodes end up without non-preemptible
    containers.
    """
    free = [Resources(16, 16)] * WIDE
    at: list[tuple[int, Resources, bool]] = []
    gone: set[int] = set()
    for number, size, is_backfill in steps:
        if number < 0:
            node = choose(free, size, is_backfill)
            free[node] = free[node].minus(size)
            at.append((node, size, is_backfill))
        else:
            node, size, _ = at[number]
            free[node] = free[node].plus(size)
            gone.add(number)
    lasting = {
        node for n, (node, _, is_backfill) in enumerate(at) if n not in gone and not is_backfill
    }
    return WIDE - len(lasting)


def spread(free: list[Resources], size: Resources, is_backfill: bool) -> int:
    """Return the index of the emptiest node."""
    return max(range(len(free)), key=lambda n: free[n].memory + free[n].vcores)


def from_the_ends(free: list[Resources], size: Resources, is_backfill: bool) -> int:
    """Return the index of the first node with enough room, or of the last such node for a preemptible container."""
    row = range(len(free))
    return next(n for n in (reversed(row) if is_backfill else row) if size.fits(free[n]))


def packs(solution: Solution) -> None:
    """The scheduler must keep at least as many nodes free as the average of the spreading and packing strategies."""
    for seed in range(4):
        steps = trace(seed)

        packing = floor(solution, *[Resources(16, 16)] * WIDE)
        numbers: list[int] = []
        nodes: dict[int, str] = {}
        lasting: set[int] = set()
        for which, size, is_backfill in steps:
            if which >= 0:
                packing.release("app", numbers[which])
                lasting.discard(numbers[which])
                continue
            packing.ask("app", [Ask(size, 1, preemptible=is_backfill)])
            got = placed(packing)
            require(
                len(got) == 1,
                "The scheduler did not place exactly one requested container, although the cluster has "
                "plenty of room.",
                "1 container placed",
                _placed(got),
            )
            container, node, _ = got[0]
            numbers.append(container)
            nodes[container] = node
            if not is_backfill:
                lasting.add(container)
        whole = WIDE - len({nodes[container] for container in lasting})
        best, worst = whole_nodes(steps, from_the_ends), whole_nodes(steps, spread)
        least = (best + worst) / 2
        require(
            whole >= least,
            f"The scheduler spread containers over too many nodes. After test workload {seed}, only "
            f"{whole} of {WIDE} nodes are free for large jobs (empty, or running only preemptible "
            f"containers). Tight packing leaves {best} free, even spreading leaves {worst}, and the "
            "scheduler must get at least halfway.",
            f"at least {least:g} free nodes",
            words.counted(whole, "free node"),
        )
