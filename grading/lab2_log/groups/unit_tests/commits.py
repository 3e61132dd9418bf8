"""Unit tests of offset commits: which commits the coordinator must accept, and how it must order them."""

from __future__ import annotations

from distlab.core import MS
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from grading.lab2_log.groups.unit_tests.scripted import (
    P0,
    P1,
    SOON,
    Coordinator,
    expect_offset,
    offset_words,
    replies,
)
from labs.lab2_log.groups import (
    ILLEGAL_GENERATION,
    REBALANCE_IN_PROGRESS,
    UNKNOWN_MEMBER,
    OffsetCommit,
    OffsetCommitted,
    Position,
)


def _rejects(group: Coordinator, member: str, generation: int, when: str, *allowed: str) -> None:
    """Send a commit, which must get one of the ``allowed`` errors and must not change the committed offset."""
    before = group.committed()
    errors = [reply.error for reply in group.commit(member, generation, 6)]
    sent = f"an offset commit that consumer {member} sent {when}"
    require(
        errors and set(errors) <= set(allowed),
        f"The coordinator did not reply with the right error to {sent}. The partition may have a new owner.",
        f"the error {' or '.join(allowed)}",
        replies(errors),
    )
    expect_offset(
        group.committed(),
        before,
        f"The coordinator rejected {sent}, but the committed offset changed.",
    )


def zombie(solution: Solution) -> None:
    """The coordinator must reject commits from a member that has timed out, and commits from an old generation."""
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
        when = "after it had been removed from the group"
        _rejects(group, "a-1", generation, when, UNKNOWN_MEMBER, ILLEGAL_GENERATION)
    when = f"for generation {old}, after a reassignment of partitions had started generation {new}"
    _rejects(group, "b-1", old, when, ILLEGAL_GENERATION)
    expect_offset(group.committed(), 9, "The coordinator lost the commit of the new owner.")


def last_words(solution: Solution) -> None:
    """During a rebalance, commits must be accepted until all members have rejoined, and rejected until the
    assignment arrives.
    """
    group = Coordinator(solution)
    old = group.gather("a-1", "b-1")
    group.join("b-1")
    errors = [c.error for c in group.commit("a-1", old, 5)]
    require(
        errors == [""] and group.committed() == 5,
        "The coordinator did not accept an offset commit that consumer a-1 sent during a rebalance, "
        "before it rejoined. A consumer may commit until the rebalance completes, so that its progress "
        "is not lost.",
        "a reply without an error; committed offset 5",
        f"{replies(errors)}; {offset_words(group.committed())}",
    )
    group.join("a-1")
    group.advance(SOON)
    when = "while the group was still waiting for its new partition assignment"
    _rejects(group, "a-1", group.joined("a-1").generation, when, REBALANCE_IN_PROGRESS)


def echo(solution: Solution) -> None:
    """A duplicated or reordered commit must not overwrite a newer one, even after a failover."""
    group = Coordinator(solution)
    generation = group.gather("a-1")
    group.ids["a-1"] = 40
    group.commit("a-1", generation, 5, 20)
    group.commit("a-1", generation, 8, 21)
    group.commit("a-1", generation, 5, 20)
    expect_offset(
        group.committed(),
        8,
        "A delayed duplicate of an older commit overwrote a newer committed offset.",
    )
    group.commit("a-1", generation, 3, 22, P1)
    group.commit("a-1", generation, 1, 19, P1)
    expect_offset(
        group.committed(P1),
        3,
        "A member's commits arrived out of order, and the older one overwrote the newer one.",
    )
    other = group.restarted(solution)
    expect_offset(
        other.committed(),
        8,
        "After a failover, the new coordinator did not return offset 8, whose commit the old "
        "coordinator had acknowledged.",
    )
    other.commit("a-1", generation, 5, 20)
    expect_offset(
        other.committed(),
        8,
        "After a failover, a delayed duplicate of an older commit overwrote a newer committed offset.",
    )


def overtaken_on_the_way(solution: Solution) -> None:
    """An older commit must not overwrite a newer one from the same member that is still being written to the log."""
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
    if any(not answer.error for answer in group.sent_to("a-1", OffsetCommitted, 21)):
        expect_offset(
            group.committed(),
            8,
            "An older offset commit overwrote a newer one. "
            "It arrived while the newer commit was still being written to the coordinator's log.",
        )


def overtaken_in_part(solution: Solution) -> None:
    """A delayed commit covers two partitions, one of which has a newer commit. Only the other partition may be
    updated.
    """
    group = Coordinator(solution)
    generation = group.gather("a-1")
    group.commit("a-1", generation, 8, 21, P1)
    positions = (Position(P0, 5), Position(P1, 3))
    group.tell("a-1", OffsetCommit(20, "g", generation, "a-1", positions))
    group.ids["a-1"] = 40
    if any(not answer.error for answer in group.sent_to("a-1", OffsetCommitted, 20)):
        offsets = group.committed(P0), group.committed(P1)
        require(
            offsets == (5, 8),
            f"The committed offsets are wrong after a commit of offset 8 for {P1}, and then an older, "
            f"delayed commit of offset 5 for {P0} and offset 3 for {P1}.",
            f"offset 5 for {P0}, offset 8 for {P1}",
            f"offset {offsets[0]} for {P0}, offset {offsets[1]} for {P1}",
        )
