"""Unit tests of the fair scheduler, on small clusters with known results and on one large cluster."""

from __future__ import annotations

from collections.abc import Callable
from random import Random
from typing import Any

from hypothesis import strategies as st

from distlab.grade.laws import law
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab3_scheduler.containers.judges import words
from grading.lab3_scheduler.fair_shares.judges.oracle import share, total_of
from labs.lab3_scheduler.scheduling import BAD_RESOURCES, NOTHING, Ask, NodeView, Queue, Resources

# -- Unit tests --------------------------------------------------------------------------------------------------

Case = tuple[tuple[int, int], dict[str, tuple[int, int]], tuple[int, ...]]
"""A test case holds the node's size, each user's container size, and each user's expected number of containers.

Sizes are (memory, vcores) pairs.
"""

CASES: tuple[Case, ...] = (
    ((18, 9), {"A": (4, 1), "B": (1, 3)}, (3, 2)),  # From the DRF paper; wrong rules also pass it.
    ((15, 22), {"A": (3, 1), "B": (1, 4)}, (3, 4)),
    ((24, 16), {"A": (1, 1), "B": (2, 1)}, (9, 7)),
    ((79, 35), {"A": (1, 2), "B": (6, 1)}, (12, 11)),
    ((79, 75), {"A": (1, 4), "B": (6, 4)}, (10, 8)),
)

NEAR_TIES: tuple[Case, ...] = (
    ((4_000_003, 1_000), {"A": (1_332_001, 0), "B": (1, 333)}, (3, 3)),
    ((4_000_997, 1_000), {"A": (1_332_332, 0), "B": (1, 333)}, (3, 3)),
)
"""In these cases, the two users' shares differ by only 1 / (memory x vcores). Each user has the larger share in one
case.
"""


def dominant_shares(solution: Solution) -> None:
    """The scheduler must divide a node between two users according to Dominant Resource Fairness."""
    for total, needs, expected in (*CASES, *NEAR_TIES):
        expect(
            _division(needs, _fill_node(solution, total, needs)),
            _division(needs, expected),
            f"The scheduler did not divide a node of {words.size(Resources(*total))} by dominant resource "
            f"fairness. Per container, {_needs(needs)}.",
        )


def _needs(needs: dict[str, tuple[int, int]]) -> str:
    return " and ".join(
        f"user {name} needs {words.size(Resources(*need))}" for name, need in needs.items()
    )


def _division(needs: dict[str, tuple[int, int]], counts: tuple[int, ...]) -> str:
    pairs = zip(needs, counts, strict=True)
    return ", ".join(f"{words.counted(count, 'container')} for {name}" for name, count in pairs)


def dominant_shares_law(solution: Solution) -> None:
    """For any node and container sizes, the next container must go to the user with the lowest dominant share."""
    totals = st.tuples(st.integers(8, 40), st.integers(8, 40))
    sizes = st.lists(st.tuples(st.integers(1, 8), st.integers(1, 8)), min_size=2, max_size=4)

    @law(totals, sizes, examples=30)
    def holds(total: tuple[int, int], needs: list[tuple[int, int]]) -> None:
        _fill_node(solution, total, dict(zip("ABCD", needs, strict=False)))

    holds()


def _fill_node(
    solution: Solution, total: tuple[int, int], needs: dict[str, tuple[int, int]]
) -> tuple[int, ...]:
    """Fill one node with the users' containers and check each grant. Return the number of containers per user."""
    queues = (Queue("root"), *(Queue(name, "root") for name in needs))
    scheduler = solution.module("fair").FairScheduler(queues)
    scheduler.add_node(NodeView("node", Resources(*total)))
    for name, need in needs.items():
        scheduler.add_app(f"app of {name}", name)
        scheduler.ask(f"app of {name}", [Ask(Resources(*need), 1000)])
    got = dict.fromkeys(needs, 0)
    whole = Resources(*total)
    for grant in scheduler.allocate("node", 0):
        name = grant.app.removeprefix("app of ")
        used = {n: Resources(*needs[n]).times(got[n]) for n in needs}
        free = whole.minus(total_of(used.values()))
        for n in needs:
            is_earlier = share(used[n], whole) < share(used[name], whole)
            require(
                not (is_earlier and Resources(*needs[n]).fits(free)),
                f"The scheduler gave the next container to user {name}, but user {n} has a lower dominant "
                f"share (largest fraction used of any resource). The node has {words.size(whole)}. User "
                f"{name} held {words.size(used[name])}; user {n} held {words.size(used[n])}.",
                f"a grant to user {n}",
                f"a grant to user {name}",
            )
        got[name] += 1
    return tuple(got.values())


def much_between_two_beats(solution: Solution) -> None:
    """Applications and queues must be served in the right order after many releases and request changes between two
    heartbeats.
    """
    random, names, room = Random(1), [f"app {n}" for n in range(24)], 120
    for leaves in (["leaf"] * len(names), [f"queue of {name}" for name in names]):
        queues = (Queue("root"), *(Queue(leaf, "root") for leaf in dict.fromkeys(leaves)))
        scheduler = solution.module("fair").FairScheduler(queues)
        scheduler.add_node(NodeView("node", Resources(room, room)))
        for name, leaf in zip(names, leaves, strict=True):
            scheduler.add_app(name, leaf)
            scheduler.ask(name, [Ask(Resources(1, 1), 1000)])
        held: list[tuple[str, int]] = []
        has = dict.fromkeys(names, 0)
        for ending in (0, 30, 50, 70):
            random.shuffle(held)
            for app, container in held[:ending]:
                scheduler.release(app, container)
                has[app] -= 1
            del held[:ending]
            for more in range(ending * 2):
                scheduler.ask(names[0], [Ask(Resources(1, 1), 1000 + more)])
            for grant in scheduler.allocate("node", 0):
                least = min(has, key=has.__getitem__)
                require(
                    has.get(grant.app) == has[least],
                    f"After {ending} containers were released, the scheduler did not give the next "
                    f"container to the application that holds the fewest. All {len(names)} applications "
                    "request containers of the same size.",
                    f"a grant to {least!r}, which holds {words.counted(has[least], 'container')}",
                    f"a grant to {grant.app!r}, which holds "
                    f"{words.counted(has.get(grant.app, 0), 'container')}",
                )
                has[grant.app] += 1
                held.append((grant.app, grant.container))


def not_whole(solution: Solution) -> None:
    """The scheduler must reject a node or request with a negative or fractional number, or a size of zero."""
    sizes: Any = [Resources(1.5, 1), Resources(1, 0.5), Resources(-1, 1), NOTHING]  # type: ignore[arg-type]
    asks = [*(Ask(one) for one in sizes), Ask(Resources(1, 1), -1), Ask(Resources(1, 1), 0.5)]  # type: ignore[arg-type]
    for size in sizes:
        expect(
            words.error(refusal(one_node(solution).add_node, NodeView("other", size))),
            words.error(BAD_RESOURCES),
            f"add_node() did not reject a node of {words.size(size)} with the right error. "
            "It must reject negative or fractional amounts, and a size of zero.",
        )
    for bad in asks:
        scheduler = one_node(solution)
        code = refusal(scheduler.ask, "app", [Ask(Resources(2, 2)), bad])
        expect(
            words.error(code),
            words.error(BAD_RESOURCES),
            f"ask() did not reject a request for {words.request(bad)} with the right error. "
            "It must reject negative or fractional numbers, and a size of zero.",
        )
        granted = scheduler.allocate("node", 0)
        require(
            not granted,
            "The scheduler rejected an ask() call because one of its two requests was malformed, but it "
            "still granted the other request. A rejected call must have no effect.",
            "no containers granted",
            f"{words.counted(len(granted), 'container')} granted",
        )


def numbers_after_a_restart(solution: Solution) -> None:
    """Container IDs must increase from ``first``, so that no ID is reused after a restart."""
    first = 1_000
    scheduler = one_node(solution, first=first)
    scheduler.ask("app", [Ask(Resources(1, 1), 3)])
    got = [grant.container for grant in scheduler.allocate("node", 0)]
    require(
        len(got) == 3 and got[0] >= first and got == sorted(set(got)),
        f"FairScheduler(first={first}) did not grant three requested containers with increasing IDs "
        f"of at least {first}.",
        f"three increasing IDs, {first} or higher",
        words.listed("ID", got),
    )


def a_large_node(solution: Solution) -> None:
    """A single ``allocate`` call must fill a node, even if that takes hundreds of containers."""
    count = 500
    scheduler = solution.module("fair").FairScheduler()
    scheduler.add_node(NodeView("node", Resources(count, count)))
    scheduler.add_app("app", "default")
    scheduler.ask("app", [Ask(Resources(1, 1), count)])
    expect(
        words.counted(len(scheduler.allocate("node", 0)), "container"),
        words.counted(count, "container"),
        f"A single allocate() call did not grant exactly the {count} requested containers, although the "
        "node has room for all of them.",
    )


def one_node(solution: Solution, **more: Any) -> Any:
    """Return a scheduler that has one application and one node with 4 MiB and 4 vcores."""
    scheduler = solution.module("fair").FairScheduler(**more)
    scheduler.add_node(NodeView("node", Resources(4, 4)))
    scheduler.add_app("app", "default")
    return scheduler


NODES, APPS = 100, 50
MOST_LINES = 20_000_000
"""The lines that a scheduler may execute in each test of SC-L4. Our solutions need at most a fifth of them."""


def many(solution: Solution) -> None:
    """Fill a cluster. The limit on lines rules out a pass over all containers for each application and grant."""
    queues = (Queue("root"), *(Queue(f"queue {n}", "root") for n in range(10)))
    scheduler = solution.module("fair").FairScheduler(queues)
    for n in range(NODES):
        scheduler.add_node(NodeView(f"node {n}", Resources(40, 20)))
    for n in range(APPS):
        scheduler.add_app(f"app {n}", f"queue {n % 10}")
        scheduler.ask(f"app {n}", [Ask(Resources(1 + n % 3, 1 + n % 2), 100)])
    granted = sum(len(scheduler.allocate(f"node {n}", 0)) for n in range(NODES))
    least = 10 * NODES
    require(
        granted >= least,
        f"The scheduler granted too few containers on {NODES} empty nodes.",
        f"at least {least} grants",
        words.counted(granted, "grant"),
    )


def refusal(call: Callable[..., object], *arguments: object) -> str:
    """Make the call, and return its error code, or an empty string if the scheduler accepts it."""
    try:
        call(*arguments)
    except (
        Exception
    ) as refused:  # In the sandbox, ``Refused`` is a different class with the same name.
        if type(refused).__name__ == "Refused":
            return str(refused).partition(":")[0]
        raise
    return ""
