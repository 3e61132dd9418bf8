"""Exams of a coordinator's commits: whose count, and in which order."""

from __future__ import annotations

from distlab.core import MS
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab2_log.groups.unit_tests.scripted import P0, P1, SOON, Coordinator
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
    require(group.commit("a-1", old, 5), "a member's commit is not answered")
    new = group.goes_on_alone("b-1", old)
    require(
        [c.error for c in group.commit("b-1", new, 9)] == [""], "the new owner's commit is refused"
    )
    for generation in (old, new):
        errors = [c.error for c in group.commit("a-1", generation, 6)]
        require(
            bool(errors) and errors[0] in (UNKNOWN_MEMBER, ILLEGAL_GENERATION),
            f"a-1 was thrown out, and commits in generation {generation}",
            UNKNOWN_MEMBER,
            errors,
        )
    expect(group.committed(), 9, "the zombie's commit has put the offset back")
    errors = [c.error for c in group.commit("b-1", old, 7)]
    require(
        errors == [ILLEGAL_GENERATION],
        f"b-1 commits in generation {old}, and the group is in {new}",
        ILLEGAL_GENERATION,
        errors,
    )


def last_words(solution: Solution) -> None:
    """The group rebalances. Its members commit once more, then they join; then the leader's assignment is awaited."""
    group = Coordinator(solution)
    old = group.gather("a-1", "b-1")
    group.join("b-1")
    errors = [c.error for c in group.commit("a-1", old, 5)]
    require(
        errors == [""] and group.committed() == 5,
        "a-1 hears that its group rebalances, and commits before it joins",
        "no error, and the offset is 5",
        f"{errors}, {group.committed()}",
    )
    group.join("a-1")
    group.advance(SOON)
    new = group.joined("a-1").generation
    errors = [c.error for c in group.commit("a-1", new, 6)]
    require(
        errors == [REBALANCE_IN_PROGRESS],
        "a-1 commits while the leader's assignment is awaited",
        REBALANCE_IN_PROGRESS,
        errors,
    )


def echo(solution: Solution) -> None:
    """A commit comes twice, the second time late."""
    group = Coordinator(solution)
    generation = group.gather("a-1")
    group.ids["a-1"] = 40
    group.commit("a-1", generation, 5, 20)
    group.commit("a-1", generation, 8, 21)
    group.commit("a-1", generation, 5, 20)
    expect(group.committed(), 8, "an echo of an older commit counts")
    group.commit("a-1", generation, 3, 22, P1)
    group.commit("a-1", generation, 1, 19, P1)
    expect(group.committed(P1), 3, "a commit that was overtaken counts")
    other = group.restarted(solution)
    expect(other.committed(), 8, "after a fail-over")
    other.commit("a-1", generation, 5, 20)
    expect(other.committed(), 8, "an echo, after a fail-over, counts")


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
        expect(group.committed(), 8, "a commit was overtaken by one that was not in the log yet")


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
            f"a commit of {P0} and {P1} is acknowledged, and a newer one of {P1} had overtaken it",
        )
