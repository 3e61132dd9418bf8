"""Unit tests that run past the timeouts of coordinators and members, with settings far from the defaults."""

from __future__ import annotations

from itertools import product

from distlab.core import MS, SECOND
from distlab.core.effects import Began
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from grading.lab2_log.groups.judges.coordinators import SLACK
from grading.lab2_log.groups.unit_tests.members import MockGroup
from grading.lab2_log.groups.unit_tests.scripted import P0, P1, SOON, Coordinator
from labs.lab2_log.groups import REBALANCE_IN_PROGRESS, Joined, Poll

STEP = 40 * MS
LATE = 300 * MS
"""The time that a coordinator may take to notice that a timeout has passed."""
CASES = tuple(product((600 * MS, 1_500 * MS), (False, True)))
"""A timeout, and whether another coordinator has to read it from the log."""


def _stable(solution: Solution, fails_over: bool, **timeouts: int) -> tuple[Coordinator, int]:
    """Return a group in which only b-1 has these timeouts, and its generation."""
    group = Coordinator(solution)
    group.join("a-1", rebalance_timeout=100 * MS)
    group.join("b-1", **timeouts)
    group.advance(60 * MS)
    joined = group.joined("a-1")
    group.sync(joined.leader, joined.generation, {"a-1": [P0], "b-1": [P1]})
    group.sync("b-1" if joined.leader == "a-1" else "a-1", joined.generation)
    group.advance(SOON)
    if fails_over:
        ids = group.ids
        group = group.restarted(solution)
        group.ids = ids
        group.advance(SOON)
    for member in ("a-1", "b-1"):
        group.beat(member, joined.generation)
    return group, joined.generation


def _wait_for_silent_member(solution: Solution, timeout: int, fails_over: bool) -> int:
    group, generation = _stable(solution, fails_over, session_timeout=timeout)
    begun = group.time
    while group.time - begun <= timeout + LATE + STEP and not group.beat("a-1", generation):
        group.advance(STEP)
    return group.time - begun


def _wait_for_rejoin(solution: Solution, timeout: int, fails_over: bool) -> int:
    group, generation = _stable(solution, fails_over, rebalance_timeout=timeout)
    begun = group.time
    join = group.join("a-1", rebalance_timeout=100 * MS)
    while group.time - begun <= timeout + LATE + STEP:
        group.advance(STEP)
        error = group.beat("b-1", generation)
        if error != REBALANCE_IN_PROGRESS or group.sent_to("a-1", Joined, join.id):
            break
    return group.time - begun


def _check_waits(solution: Solution, *, upper_bound: bool) -> None:
    for measure, story in (
        (_wait_for_silent_member, "sent nothing. Its session timeout"),
        (_wait_for_rejoin, "sent heartbeats, but did not rejoin. Its rebalance timeout"),
    ):
        for timeout, fails_over in CASES:
            waited = measure(solution, timeout, fails_over)
            who = "A new coordinator that had loaded the log" if fails_over else "The coordinator"
            did = "was still waiting" if upper_bound else "stopped waiting"
            require(
                waited <= timeout + LATE + STEP if upper_bound else waited >= timeout - SLACK,
                f"Consumer b-1 {story} is {timeout // MS} ms, and the other member's is shorter. "
                f"{who} {did} for b-1 after {waited // MS} ms.",
                f"a wait of {timeout // MS} ms",
                f"a wait of {waited // MS} ms",
            )


def none_expires_early(solution: Solution) -> None:
    """Each member gets its own session and rebalance timeouts, also after a failover."""
    _check_waits(solution, upper_bound=False)


def each_expires(solution: Solution) -> None:
    """The group continues without a member whose timeout has passed, also after a failover."""
    _check_waits(solution, upper_bound=True)


def long_poll_ends(solution: Solution) -> None:
    """A poll without records finishes when a ``wait`` far above the default has passed."""
    group = MockGroup(solution, poll_wait=SECOND, max_poll_interval=10 * SECOND)
    group.rebalance((P0,), 0)
    polls = [e for e in group.effects if isinstance(e, Began) and isinstance(e.operation, Poll)]
    group.advance(SECOND + SLACK + SOON - group.time)
    require(
        all(group.outcome(poll.ticket) is not None for poll in polls[:1]),
        "The application of consumer m1 polled for records with a timeout of 1,000 ms, but the call did "
        "not return in that time.",
        "a wait of at most 1,000 ms",
        "a poll that is still waiting after 1,100 ms",
    )
