"""Exams of a coordinator and its log: what waits for it, what another one reads from it, and what tools are told."""

from __future__ import annotations

from distlab.core import MS
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab2_log.groups.judges.coordinators import SLACK
from grading.lab2_log.groups.unit_tests.scripted import P0, P1, SOON, Coordinator, replies
from labs.lab2_log.groups import (
    NO_GENERATION,
    UNKNOWN_MEMBER,
    DescribeGroup,
    GroupDescribed,
    GroupsListed,
    Heartbeat,
    HeartbeatAnswer,
    Joined,
    LeaveGroup,
    ListGroups,
    OffsetFetch,
    OffsetsFetched,
    Position,
    Synced,
)


def a_late_word_of_the_log(solution: Solution) -> None:
    """An assignment is being written when a third member comes. It is in the log when the next one is awaited."""
    group = Coordinator(solution)
    group.join("a-1")
    group.join("b-1")
    group.advance(60 * MS)
    first = group.joined("a-1")
    group.is_quiet = True
    group.sync(first.leader, first.generation, {"a-1": [P0], "b-1": [P1]})
    for name in ("c-1", "a-1", "b-1"):
        group.join(name)
    group.advance(SOON)
    second = group.joined("c-1")
    group.is_quiet = False
    for _ in range(4):
        group.advance(40 * MS)
        for name in ("a-1", "b-1", "c-1"):
            group.beat(name, second.generation)
    group.sync(second.leader, second.generation, {"a-1": [], "b-1": [P1], "c-1": [P0]})
    group.sync("c-1", second.generation)
    group.advance(SOON)
    got = [s.partitions for s in group.heard("c-1", Synced) if not s.error]
    require(
        bool(got) and got[-1] == (P0,),
        f"The group leader assigned {P0} to c-1 in generation {second.generation}, but c-1 did not "
        "receive that assignment. In this test, the log was slow to confirm the previous generation's "
        "assignment. That late confirmation must not replace the new assignment.",
        str(P0),
        (", ".join(map(str, got[-1])) or "an empty assignment") if got else "no assignment",
    )


def not_before_the_log(solution: Solution) -> None:
    """The log is silent: nothing is acknowledged, nobody gets a share."""
    group = Coordinator(solution)
    generation = group.gather("a-1")
    group.is_quiet = True
    answers = [c for c in group.commit("a-1", generation, 5) if not c.error]
    require(
        not answers,
        "The coordinator acknowledged an offset commit before the commit was confirmed as stored in its "
        "log, so a failover could lose it.",
        "no reply yet",
        "an acknowledgement",
    )
    group = Coordinator(solution)
    group.is_quiet = True
    group.join("a-1")
    group.advance(60 * MS)
    group.sync("a-1", group.joined("a-1").generation, {"a-1": [P0, P1]})
    got = [s for s in group.heard("a-1", Synced) if not s.error]
    require(
        not got,
        "The coordinator sent a member its assignment before the assignment was confirmed as stored in "
        "its log, so a failover could lose it.",
        "no reply yet",
        "a reply with the assignment",
    )


def only_what_is_in_the_log(solution: Solution) -> None:
    """The log is silent, and somebody asks what is committed: another coordinator would know the first commit only."""
    group = Coordinator(solution)
    generation = group.gather("a-1")
    group.commit("a-1", generation, 5)
    group.is_quiet = True
    group.commit("a-1", generation, 8)
    group.tell("tool", OffsetFetch(1, "g", (P0,)))
    told = [a.positions[0].offset for a in group.heard("tool", OffsetsFetched) if not a.error]
    require(
        8 not in told,
        "OffsetFetch returned offset 8 before the log had confirmed that commit, so a failover could "
        "lose it.",
        "offset 5, or no reply yet",
        told,
    )


def goes_on(solution: Solution) -> None:
    """Another coordinator reads the log: same generation, same shares; nobody has to join again."""
    group = Coordinator(solution)
    generation = group.gather("a-1", "b-1")
    group.commit("a-1", generation, 5)
    other = group.restarted(solution)
    other.ids = dict(group.ids)
    expect(
        other.committed(),
        5,
        "After a failover, the new coordinator did not return the committed offset.",
    )
    for name in ("a-1", "b-1"):
        error = other.beat(name, generation)
        require(
            not error,
            f"After a failover, the new coordinator rejected {name}'s heartbeat, which forces a needless "
            "rebalance.",
            "no error",
            error,
        )
        other.sync(name, generation)
        other.advance(SOON)
        before, after = group.heard(name, Synced)[-1], other.heard(name, Synced)
        require(
            bool(after) and after[-1].partitions == before.partitions,
            f"After a failover, the new coordinator did not return {name}'s existing assignment.",
            before.partitions,
            after,
        )


def not_before_it_is_read(solution: Solution) -> None:
    """The log has not been read yet: nobody is told that nothing is committed, or that it is unknown."""
    before = Coordinator(solution)
    generation = before.gather("a-1")
    before.commit("a-1", generation, 5)
    group = Coordinator(solution, before.entries, is_quiet=True)
    group.tell("tool", OffsetFetch(1, "g", (P0,)))
    told = [a for a in group.heard("tool", OffsetsFetched) if not a.error]
    require(
        not told,
        "The coordinator answered an OffsetFetch without an error before it had finished loading the "
        "committed offsets from its log.",
        "COORDINATOR_LOAD_IN_PROGRESS",
        "a reply without an error",
    )
    group.tell("a-1", Heartbeat(9, "g", generation, "a-1"))
    errors = [a.error for a in group.heard("a-1", HeartbeatAnswer)]
    require(
        UNKNOWN_MEMBER not in errors,
        "The coordinator rejected a member as unknown before it had loaded its log.",
        "COORDINATOR_LOAD_IN_PROGRESS",
        replies(errors),
    )
    group.tell("tool", DescribeGroup(2, "g"))
    group.tell("tool", ListGroups(3))
    group.join("b-1")
    group.advance(60 * MS)
    for answers, does in (
        (group.heard("tool", GroupDescribed), "described a group"),
        (group.heard("tool", GroupsListed), "listed its groups"),
        (group.heard("b-1", Joined), "started a generation"),
    ):
        told = [answer for answer in answers if not answer.error]
        require(
            not told,
            f"The coordinator {does} before it had finished loading the stored group state from its log.",
            "COORDINATOR_LOAD_IN_PROGRESS",
            "a reply without an error",
        )


def a_quiet_group(solution: Solution) -> None:
    """Two members heartbeat, and nothing else happens: the log has nothing to remember."""
    group = Coordinator(solution)
    generation = group.gather("a-1", "b-1")
    before, beats = len(group.entries), 20
    for _ in range(beats // 2):
        group.advance(40 * MS)
        for member in ("a-1", "b-1"):
            group.beat(member, generation)
    grown = len(group.entries) - before
    require(
        grown < beats // 2,
        f"The coordinator wrote {grown} log records while a stable group sent only {beats} heartbeats. "
        "Heartbeats must not be logged.",
        "almost no log records",
        f"{grown} records",
    )


def _a_tool_sets_an_offset(group: Coordinator, which: str) -> None:
    errors = [c.error for c in group.commit("", NO_GENERATION, 3)]
    require(
        errors == [""] and group.committed() == 3,
        f"The coordinator did not accept an admin tool's offset commit for a group {which}.",
        "no error, and offset 3",
        f"{replies(errors)}, and committed offset {group.committed()}",
    )


def all_gone(solution: Solution) -> None:
    """All leave; others come. Generations go on; offsets stay; tools may set them only while nobody is there."""
    group = Coordinator(solution)
    old = group.gather("a-1")
    group.commit("a-1", old, 5)
    errors = [c.error for c in group.commit("", NO_GENERATION, 1)]
    require(
        bool(errors) and errors[0] != "",
        "An admin tool committed an offset for a group that has members, but the coordinator did not reply "
        "with an error.",
    )
    group.tell("a-1", LeaveGroup(group.id("a-1"), "g", "a-1"))
    expect(
        group.committed(),
        5,
        "The coordinator lost the group's committed offsets when the last member left.",
    )
    _a_tool_sets_an_offset(group, "without members")
    again = group.restarted(solution)
    for each in (group, again):
        each.join("c-1", assignor="roundrobin")
        each.advance(60 * MS)
        error, new = each.joined("c-1").error, each.joined("c-1").generation
        require(
            not error,
            "The coordinator rejected a JoinGroup with a new assignor, although the group was empty.",
            "no error",
            error,
        )
        require(
            new > old,
            "The coordinator reused a generation number after all members had left and a new one joined.",
            f"more than {old}",
            new,
        )


def tools(solution: Solution) -> None:
    """ListGroups and DescribeGroup; offsets are set for a group that is yet to come."""
    group = Coordinator(solution)
    group.tell("tool", DescribeGroup(1, "g"))
    (nobody,) = group.heard("tool", GroupDescribed, 1)
    expect(
        nobody.state,
        "Dead",
        "DescribeGroup returned the wrong state for a group that does not exist.",
    )
    generation = group.gather("a-1", "b-1")
    group.commit("a-1", generation, 5)
    group.tell("tool", ListGroups(2))
    (listed,) = group.heard("tool", GroupsListed, 2)
    require(
        [(g.group, g.state) for g in listed.groups] == [("g", "Stable")],
        "ListGroups did not return the one stable group.",
        [("g", "Stable")],
        listed.groups,
    )
    group.tell("tool", OffsetFetch(4, "g"))
    (fetched,) = group.heard("tool", OffsetsFetched, 4)
    expect(
        fetched.positions,
        (Position(P0, 5),),
        "An OffsetFetch with an empty list of partitions asks for all of the group's committed offsets, "
        "but the coordinator's reply did not list exactly those.",
    )
    group.tell("tool", DescribeGroup(3, "g"))
    (described,) = group.heard("tool", GroupDescribed, 3)
    shares = {m.member: (m.address, m.partitions) for m in described.members}
    require(
        (described.state, described.generation) == ("Stable", generation)
        and shares == {"a-1": ("a", (P0,)), "b-1": ("b", (P1,))}
        and [(p.partition, p.offset) for p in described.positions] == [(P0, 5)],
        "DescribeGroup returned the wrong state, generation, members or offsets for a stable group.",
        f"Stable, generation {generation}, a-1 with {P0}, b-1 with {P1}, offset 5 of {P0}",
        described,
    )
    for name in ("a-1", "b-1"):
        group.tell(name, LeaveGroup(group.id(name), "g", name))
    group.advance(SLACK)
    states = [answer.state for answer in group.ask("tool", DescribeGroup(5, "g"), GroupDescribed)]
    expect(states, ["Empty"], "DescribeGroup returned the wrong state after all members had left.")
    group = Coordinator(solution)
    _a_tool_sets_an_offset(group, "that has never had members")
