"""Exams of a coordinator and its log: what waits for it, what another one reads from it, and what tools are told."""

from __future__ import annotations

from distlab.core import MS
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab2_log.groups.judges.coordinators import SLACK
from grading.lab2_log.groups.unit_tests.scripted import P0, P1, SOON, Coordinator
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
        f"in generation {second.generation} the leader gives {P0} to c-1",
        (P0,),
        got,
    )


def not_before_the_log(solution: Solution) -> None:
    """The log is silent: nothing is acknowledged, nobody gets a share."""
    group = Coordinator(solution)
    generation = group.gather("a-1")
    group.is_quiet = True
    answers = [c for c in group.commit("a-1", generation, 5) if not c.error]
    require(
        not answers, "a commit is acknowledged that is not in the log", "no answer yet", answers[:1]
    )
    group = Coordinator(solution)
    group.is_quiet = True
    group.join("a-1")
    group.advance(60 * MS)
    group.sync("a-1", group.joined("a-1").generation, {"a-1": [P0, P1]})
    got = [s for s in group.heard("a-1", Synced) if not s.error]
    require(not got, "a member gets a share that is not in the log", "no answer yet", got[:1])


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
        8 not in told, "offset 8 is not in the log yet, and counts as committed", "5, or wait", told
    )


def goes_on(solution: Solution) -> None:
    """Another coordinator reads the log: same generation, same shares; nobody has to join again."""
    group = Coordinator(solution)
    generation = group.gather("a-1", "b-1")
    group.commit("a-1", generation, 5)
    other = group.restarted(solution)
    other.ids = dict(group.ids)
    expect(other.committed(), 5, "what was committed is forgotten")
    for name in ("a-1", "b-1"):
        error = other.beat(name, generation)
        require(not error, f"after a fail-over {name} has to join again", "no error", error)
        other.sync(name, generation)
        other.advance(SOON)
        before, after = group.heard(name, Synced)[-1], other.heard(name, Synced)
        require(
            bool(after) and after[-1].partitions == before.partitions,
            f"after a fail-over {name} has another share",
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
        "a coordinator that has not read its log says what is committed",
        "COORDINATOR_LOAD_IN_PROGRESS",
        told[:1],
    )
    group.tell("a-1", Heartbeat(9, "g", generation, "a-1"))
    errors = [a.error for a in group.heard("a-1", HeartbeatAnswer)]
    require(
        UNKNOWN_MEMBER not in errors,
        "a coordinator that has not read its log does not know a member",
        "COORDINATOR_LOAD_IN_PROGRESS",
        errors,
    )
    group.tell("tool", DescribeGroup(2, "g"))
    group.tell("tool", ListGroups(3))
    group.join("b-1")
    group.advance(60 * MS)
    for answers, does in (
        (group.heard("tool", GroupDescribed), "says what a group has committed"),
        (group.heard("tool", GroupsListed), "says which groups there are"),
        (group.heard("b-1", Joined), "begins a generation"),
    ):
        told = [answer for answer in answers if not answer.error]
        require(
            not told,
            f"a coordinator that has not read its log {does}",
            "COORDINATOR_LOAD_IN_PROGRESS",
            told[:1],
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
        f"{beats} heartbeats come to a stable group, and nothing else",
        "next to nothing is written into the log",
        f"{grown} records",
    )


def _a_tool_sets_an_offset(group: Coordinator, which: str) -> None:
    errors = [c.error for c in group.commit("", NO_GENERATION, 3)]
    require(
        errors == [""] and group.committed() == 3,
        f"a tool sets an offset of a group {which}",
        "no error, and the offset is 3",
        f"{errors}, {group.committed()}",
    )


def all_gone(solution: Solution) -> None:
    """All leave; others come. Generations go on; offsets stay; tools may set them only while nobody is there."""
    group = Coordinator(solution)
    old = group.gather("a-1")
    group.commit("a-1", old, 5)
    errors = [c.error for c in group.commit("", NO_GENERATION, 1)]
    require(bool(errors) and errors[0] != "", "a tool set an offset of a group that has members")
    group.tell("a-1", LeaveGroup(group.id("a-1"), "g", "a-1"))
    expect(group.committed(), 5, "all members left, and the offsets are gone")
    _a_tool_sets_an_offset(group, "without members")
    again = group.restarted(solution)
    for each in (group, again):
        each.join("c-1", assignor="roundrobin")
        each.advance(60 * MS)
        error, new = each.joined("c-1").error, each.joined("c-1").generation
        require(not error, "nobody is left, and one who comes may not choose", "no error", error)
        require(
            new > old,
            "all members left, others came, and a generation comes again",
            f"more than {old}",
            new,
        )


def tools(solution: Solution) -> None:
    """ListGroups and DescribeGroup; offsets are set for a group that is yet to come."""
    group = Coordinator(solution)
    group.tell("tool", DescribeGroup(1, "g"))
    (nobody,) = group.heard("tool", GroupDescribed, 1)
    expect(nobody.state, "Dead", "a group that nobody knows")
    generation = group.gather("a-1", "b-1")
    group.commit("a-1", generation, 5)
    group.tell("tool", ListGroups(2))
    (listed,) = group.heard("tool", GroupsListed, 2)
    require(
        [(g.group, g.state) for g in listed.groups] == [("g", "Stable")],
        "ListGroups",
        [("g", "Stable")],
        listed.groups,
    )
    group.tell("tool", OffsetFetch(4, "g"))
    (fetched,) = group.heard("tool", OffsetsFetched, 4)
    expect(fetched.positions, (Position(P0, 5),), "OffsetFetch that names no partition: everything")
    group.tell("tool", DescribeGroup(3, "g"))
    (described,) = group.heard("tool", GroupDescribed, 3)
    shares = {m.member: (m.address, m.partitions) for m in described.members}
    require(
        (described.state, described.generation) == ("Stable", generation)
        and shares == {"a-1": ("a", (P0,)), "b-1": ("b", (P1,))}
        and [(p.partition, p.offset) for p in described.positions] == [(P0, 5)],
        "DescribeGroup",
        f"Stable, generation {generation}, a-1 with {P0}, b-1 with {P1}, offset 5 of {P0}",
        described,
    )
    for name in ("a-1", "b-1"):
        group.tell(name, LeaveGroup(group.id(name), "g", name))
    group.advance(SLACK)
    states = [answer.state for answer in group.ask("tool", DescribeGroup(5, "g"), GroupDescribed)]
    expect(states, ["Empty"], "DescribeGroup, when all members have left")
    group = Coordinator(solution)
    _a_tool_sets_an_offset(group, "that has never had members")
