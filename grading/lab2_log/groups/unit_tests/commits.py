"""Exams of a coordinator's commits: whose count, and in which order."""

from __future__ import annotations

from distlab.core import MS
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab2_log.groups.unit_tests.scripted import P0, P1, SOON, Coordinator, replies
from labs.lab2_log.groups import (
    ILLEGAL_GENERATION,
    REBALANCE_IN_PROGRESS,
    UNKNOWN_MEMBER,
    OffsetCommit,
    OffsetCommitted,
    Position,
)


def zombie(solution: Solution) -> None:
    """Two members; one is silent, the other takes over and commits; then the first one commits."""
    group = Coordinator(solution)
    old = group.gather("a-1", "b-1")
    require(
        group.commit("a-1", old, 5),
        "The coordinator did not reply to an OffsetCommit from a member of a stable group.",
    )
    new = group.goes_on_alone("b-1", old)
    require(
        [c.error for c in group.commit("b-1", new, 9)] == [""],
        "The coordinator did not accept a commit from the partition's new owner in the current "
        "generation.",
    )
    for generation in (old, new):
        errors = [c.error for c in group.commit("a-1", generation, 6)]
        require(
            bool(errors) and errors[0] in (UNKNOWN_MEMBER, ILLEGAL_GENERATION),
            f"a-1 sent an offset commit for generation {generation} after it had been removed from the "
            "group. The coordinator must reject that commit with UNKNOWN_MEMBER_ID or "
            "ILLEGAL_GENERATION, but it did not.",
            UNKNOWN_MEMBER,
            replies(errors),
        )
    expect(
        group.committed(),
        9,
        "A commit from a-1, which had been removed from the group, changed the committed offset.",
    )
    errors = [c.error for c in group.commit("b-1", old, 7)]
    require(
        errors == [ILLEGAL_GENERATION],
        f"b-1 sent a commit for generation {old} while the group was in generation {new}, but the "
        "coordinator did not reply with ILLEGAL_GENERATION.",
        ILLEGAL_GENERATION,
        replies(errors),
    )


def last_words(solution: Solution) -> None:
    """The group rebalances. Its members commit once more, then they join; then the leader's assignment is awaited."""
    group = Coordinator(solution)
    old = group.gather("a-1", "b-1")
    group.join("b-1")
    errors = [c.error for c in group.commit("a-1", old, 5)]
    require(
        errors == [""] and group.committed() == 5,
        "The coordinator did not accept a commit that a-1 sent during a rebalance, before it rejoined. A "
        "member may commit until the next generation starts.",
        "no error, and offset 5",
        f"{replies(errors)}, and committed offset {group.committed()}",
    )
    group.join("a-1")
    group.advance(SOON)
    new = group.joined("a-1").generation
    errors = [c.error for c in group.commit("a-1", new, 6)]
    require(
        errors == [REBALANCE_IN_PROGRESS],
        "The coordinator did not reply REBALANCE_IN_PROGRESS to a-1's commit, although the group was "
        "still waiting for its new assignment.",
        REBALANCE_IN_PROGRESS,
        replies(errors),
    )


def echo(solution: Solution) -> None:
    """A commit comes twice, the second time late."""
    group = Coordinator(solution)
    generation = group.gather("a-1")
    group.ids["a-1"] = 40
    group.commit("a-1", generation, 5, 20)
    group.commit("a-1", generation, 8, 21)
    group.commit("a-1", generation, 5, 20)
    expect(
        group.committed(),
        8,
        "A delayed duplicate of an older commit overwrote a newer committed offset.",
    )
    group.commit("a-1", generation, 3, 22, P1)
    group.commit("a-1", generation, 1, 19, P1)
    expect(
        group.committed(P1),
        3,
        "A member's commits arrived out of order, and the older one overwrote the newer one.",
    )
    other = group.restarted(solution)
    expect(
        other.committed(),
        8,
        "After a failover, the new coordinator returned the wrong committed offset.",
    )
    other.commit("a-1", generation, 5, 20)
    expect(
        other.committed(),
        8,
        "After a failover, a delayed duplicate of an older commit overwrote a newer committed offset.",
    )


def overtaken_on_the_way(solution: Solution) -> None:
    """A commit is on its way to the log when an older one of the same member arrives."""
    group = Coordinator(solution)
    generation = group.gather("a-1")
    group.ids["a-1"] = 40
    group.is_quiet = True
    group.commit("a-1", generation, 8, 21)
    group.commit("a-1", generation, 5, 20)
    group.is_quiet = False
    for _ in range(4):
        group.advance(40 * MS)
        group.beat("a-1", generation)
    if any(not answer.error for answer in group.heard("a-1", OffsetCommitted, 21)):
        expect(
            group.committed(),
            8,
            "An older commit arrived while a newer one was being written to the log, and it overwrote the "
            "newer one.",
        )


def overtaken_in_part(solution: Solution) -> None:
    """A commit for two partitions comes late: for one of them there is a newer one."""
    group = Coordinator(solution)
    generation = group.gather("a-1")
    group.commit("a-1", generation, 8, 21, P1)
    positions = (Position(P0, 5), Position(P1, 3))
    group.tell("a-1", OffsetCommit(20, "g", generation, "a-1", positions))
    group.ids["a-1"] = 40
    if any(not answer.error for answer in group.heard("a-1", OffsetCommitted, 20)):
        expect(
            (group.committed(P0), group.committed(P1)),
            (5, 8),
            f"A delayed commit had offset 5 for {P0} and offset 3 for {P1}, but a newer commit had "
            f"already set {P1} to 8. The coordinator must then store 5 for {P0} and keep 8 for {P1}, but "
            "it returned other offsets.",
        )
