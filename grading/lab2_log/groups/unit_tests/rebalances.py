"""Exams of a coordinator's rebalances: whom it waits for, how long, and what it makes of echoes."""

from __future__ import annotations

from distlab.core import MS
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab2_log.groups.judges.coordinators import SLACK
from grading.lab2_log.groups.unit_tests.scripted import P0, P1, SOON, Coordinator, replies
from labs.lab2_log.groups import (
    COOPERATIVE,
    INCONSISTENT_PROTOCOL,
    REBALANCE_IN_PROGRESS,
    ROUND_ROBIN,
    Joined,
    LeaveGroup,
    Synced,
)


def speaks_by_commits(solution: Solution) -> None:
    """Who commits is not silent."""
    group = Coordinator(solution)
    generation = group.gather("a-1")
    for n in range(8):
        group.advance(40 * MS)
        errors = [c.error for c in group.commit("a-1", generation, n)]
        require(
            errors == [""],
            f"The coordinator did not accept a-1's offset commit at {40 * (n + 1)} ms, although a-1 had "
            "committed every 40 ms. Like a heartbeat, each commit must restart the member's session "
            "timeout.",
            "no error",
            replies(errors),
        )


def each_its_own_time(solution: Solution) -> None:
    """b-1 needs 100 ms to join again, a-1 may need 600: it is at work, and heartbeats."""
    group = Coordinator(solution)
    group.join("a-1", rebalance_timeout=600 * MS)
    group.join("b-1", rebalance_timeout=100 * MS)
    group.advance(60 * MS)
    first = group.joined("a-1")
    group.sync(first.leader, first.generation, {"a-1": [P0], "b-1": [P1]})
    group.join("b-1", rebalance_timeout=100 * MS)
    for n in range(10):
        group.advance(40 * MS)
        expect(
            group.beat("a-1", first.generation),
            REBALANCE_IN_PROGRESS,
            f"The coordinator stopped waiting for a-1 to rejoin after only {40 * (n + 1)} ms. a-1 kept "
            "sending heartbeats, and its rebalance timeout is 600 ms.",
        )


def each_its_own_silence(solution: Solution) -> None:
    """b-1 may be silent for 600 ms, a-1 for 200: it heartbeats."""
    group = Coordinator(solution)
    group.join("a-1")
    group.join("b-1", session_timeout=600 * MS)
    group.advance(60 * MS)
    generation = group.joined("a-1").generation
    group.sync(group.joined("a-1").leader, generation, {"a-1": [P0], "b-1": [P1]})
    for n in range(10):
        group.advance(40 * MS)
        error = group.beat("a-1", generation)
        require(
            not error,
            "The coordinator started a rebalance or removed a member after b-1 had been silent for only "
            f"{40 * (n + 1)} ms. It must wait for b-1's own session timeout, 600 ms, even though a-1's is "
            "shorter.",
            "no error for a-1's heartbeat",
            error,
        )


def echo_while_it_works(solution: Solution) -> None:
    """The group rebalances. a-1's program is at work; its JoinGroup of the last time arrives once more."""
    for said in ("a heartbeat", "a SyncGroup"):
        group = Coordinator(solution)
        generation = group.gather("a-1", "b-1")
        if said == "a heartbeat":
            group.beat("a-1", generation)
        group.join("c-1")
        group.join("b-1")
        group.ids["a-1"] = 0
        group.join("a-1")
        group.ids["a-1"] = 10
        group.advance(SOON)
        error = group.beat("a-1", generation)
        require(
            error == REBALANCE_IN_PROGRESS,
            "During a rebalance, a duplicate of a-1's JoinGroup from the previous rebalance arrived, and "
            "the coordinator counted a-1 as rejoined. It must ignore the duplicate, because a-1 had sent "
            f"{said} after the original, which shows that it got the reply.",
            f"{REBALANCE_IN_PROGRESS} in reply to a-1's next heartbeat",
            error,
        )


def echo_of_a_farewell(solution: Solution) -> None:
    """A member leaves, and comes back; then its LeaveGroup arrives once more."""
    group = Coordinator(solution)
    group.gather("a-1", "b-1")
    farewell = LeaveGroup(group.id("a-1"), "g", "a-1")
    group.tell("a-1", farewell)
    group.join("a-1")
    group.join("b-1")
    group.advance(60 * MS)
    new = group.joined("a-1").generation
    group.tell("a-1", farewell)
    error = group.beat("a-1", new)
    require(
        not error,
        "a-1 left the group and rejoined, but a duplicate of its old LeaveGroup removed it again.",
        "no error in reply to a-1's next heartbeat",
        error,
    )


def leaves_in_a_rebalance(solution: Solution) -> None:
    """b-1 and c-1 have joined, and wait for a-1. It leaves."""
    group = Coordinator(solution)
    old = group.gather("a-1", "b-1")
    group.join("c-1")
    group.join("b-1")
    group.tell("a-1", LeaveGroup(group.id("a-1"), "g", "a-1"))
    group.advance(SLACK)
    require(
        group.joined("b-1").generation > old,
        "a-1 left the group after all other members had rejoined, but the coordinator did not complete "
        "the rebalance.",
        "a new generation",
        f"none after {SLACK // MS} ms",
    )


def leader_dies(solution: Solution) -> None:
    """The leader is silent between Join and Sync; the others get on without it."""
    group = Coordinator(solution)
    group.join("a-1")
    group.join("b-1")
    group.advance(60 * MS)
    answer = group.joined("a-1")
    other = "b-1" if answer.leader == "a-1" else "a-1"
    group.sync(other, answer.generation)
    group.goes_on_alone(other, answer.generation)
    got = [s for s in group.heard(other, Synced) if not s.error]
    require(
        got,
        "The group leader crashed before its SyncGroup, and the remaining member never received an "
        "assignment.",
        "Synced",
        "nothing",
    )


def dies_with_its_coordinator(solution: Solution) -> None:
    """a-1 and the coordinator die together. The next coordinator knows a-1 from the log, and never hears of it."""
    before = Coordinator(solution)
    old = before.gather("a-1", "b-1")
    group = before.restarted(solution)
    group.ids = dict(before.ids)
    group.goes_on_alone("b-1", old)


def does_not_come(solution: Solution) -> None:
    """A member heartbeats, and does not join again: it is out after its rebalance timeout."""
    group = Coordinator(solution)
    old = group.gather("a-1", "b-1")
    group.join("b-1")
    begun, before = group.time, len(group.heard("b-1", Joined))
    while (waited := group.time - begun) < 400 * MS - SLACK:
        require(
            len(group.heard("b-1", Joined)) == before,
            f"The coordinator stopped waiting for a-1 to rejoin after only {waited // MS} ms. a-1 kept "
            "sending heartbeats, and its rebalance timeout is 400 ms.",
            "no new generation yet",
            "a new generation",
        )
        group.advance(40 * MS)
        group.beat("a-1", old)
    while group.time - begun < 400 * MS + SLACK + 40 * MS:
        group.advance(40 * MS)
        group.beat("a-1", old)
    require(
        group.joined("b-1").generation > old,
        "a-1 did not rejoin within its rebalance timeout, but the coordinator kept waiting for it.",
        "a new generation after 400 ms",
        "none after 540 ms",
    )
    new = group.joined("b-1")
    expect(
        (new.leader, [m.member for m in new.members]),
        ("b-1", ["b-1"]),
        "a-1 did not rejoin in time, so b-1 must be the leader and the only member of the new "
        "generation. The coordinator's reply to b-1 named a different leader or member list.",
    )


def waits_patiently(solution: Solution) -> None:
    """A member that waits for the answer to its JoinGroup says nothing; it is not silent."""
    group = Coordinator(solution)
    old = group.gather("a-1", "b-1", "c-1")
    group.join("a-1")
    for _ in range(7):
        group.advance(40 * MS)
        group.beat("b-1", old)
        group.beat("c-1", old)
    group.join("b-1")
    group.join("c-1")
    group.advance(SOON)
    answers = [group.joined(n) for n in ("a-1", "b-1", "c-1")]
    names = {m.member for a in answers if a.generation > old for m in a.members}
    require(
        "a-1" in names,
        "The coordinator removed a-1 while a-1 was waiting 280 ms for the reply to its JoinGroup. The "
        "session timeout (200 ms) must not apply during that wait.",
        "a new generation that includes a-1",
        sorted(names),
    )


def the_answer_is_lost(solution: Solution) -> None:
    """A member's JoinGroup is answered, and the answer is lost; the next rebalance begins, and it asks again."""
    group = Coordinator(solution)
    first = group.join("a-1")
    group.join("b-1")
    group.advance(60 * MS)
    old = group.joined("b-1").generation
    group.join("c-1")
    group.join("b-1")
    group.tell("a-1", first)
    group.advance(SOON)
    require(
        group.joined("c-1").generation > old if group.heard("c-1", Joined) else False,
        "The reply to a-1's JoinGroup was lost, so a-1 sent the request again. By then a new rebalance "
        "had begun. The coordinator must count the repeated request as a-1 joining that rebalance, but "
        "the rebalance did not complete.",
        "a new generation, with a-1",
        "no new generation",
    )


def answers_again(solution: Solution) -> None:
    """A member's JoinGroup is answered, and the answer is lost; it asks again, before and after the leader's sync."""
    group = Coordinator(solution)
    joins = {name: group.join(name) for name in ("a-1", "b-1")}
    group.advance(60 * MS)
    first = group.joined("a-1")
    other = "b-1" if first.leader == "a-1" else "a-1"
    for when in ("before", "after"):
        answers = group.ask(other, joins[other], Joined)
        require(
            [a for a in answers if (a.error, a.generation) == ("", first.generation)],
            f"{other} sent its JoinGroup again because the reply was lost, but the coordinator did not "
            f"send the same reply again. The repeated request arrived {when} the group leader had sent "
            "the assignment in its SyncGroup.",
            f"Joined, with generation {first.generation}",
            answers or "nothing",
        )
        if when == "before":
            group.sync(first.leader, first.generation, {"a-1": [P0], "b-1": [P1]})
            group.advance(SOON)


def echo_of_a_join(solution: Solution) -> None:
    """A JoinGroup comes again when it has been answered."""
    group = Coordinator(solution)
    generation = group.gather("a-1", "b-1")
    group.ids["a-1"] = 30
    group.join("a-1")
    group.join("b-1")
    group.advance(SOON)
    new = group.joined("a-1").generation
    require(
        new > generation,
        "Both members rejoined, but the coordinator did not start a new generation.",
    )
    for before in (30, 0):  # of the last one, and of the first
        group.ids["a-1"] = before
        group.join("a-1")
        group.advance(SOON)
        require(
            group.joined("b-1").generation == new
            and group.beat("b-1", new) != REBALANCE_IN_PROGRESS,
            "A duplicate of an already answered JoinGroup triggered a rebalance.",
            f"generation {new}, as before",
        )


def waits_for_others(solution: Solution) -> None:
    """All have left. Two others come, one right after the other."""
    group = Coordinator(solution)
    group.gather("a-1")
    group.tell("a-1", LeaveGroup(group.id("a-1"), "g", "a-1"))
    group.advance(SLACK)
    group.join("b-1")
    group.join("c-1")
    group.advance(SLACK)
    told = [[a.generation for a in group.heard(m, Joined) if not a.error] for m in ("b-1", "c-1")]
    require(
        all(told) and told[0][0] == told[1][0],
        "b-1 and c-1 joined an empty group at the same time, but the coordinator did not put them into "
        "the same generation. After the first JoinGroup, it must wait for the configured initial_delay "
        "so that more members can join.",
        "one generation with both",
        f"generations {told[0]} for b-1 and {told[1]} for c-1",
    )


def says_what_it_was_told(solution: Solution) -> None:
    """A member joins again, with other topics and other claims: the leader goes by what it says now."""
    group = Coordinator(solution)
    group.gather("a-1", "b-1")
    now = {"topics": ("orders", "visits"), "owned": (P1,), "owned_generation": 1}
    for name in ("a-1", "b-1"):
        group.join(name, **now)
    group.advance(SOON)
    members = next((a.members for a in map(group.joined, ("a-1", "b-1")) if a.members), ())
    expect(
        {m.member: (m.topics, m.owned, m.generation) for m in members},
        dict.fromkeys(("a-1", "b-1"), tuple(now.values())),
        "a-1 and b-1 rejoined, each reporting a new list of topics and of partitions that it owns. The "
        "coordinator must forward these lists to the group leader, but its reply to the leader did not "
        "contain them.",
    )


def rejects_another_assignor(solution: Solution) -> None:
    """A member whose assignor differs from the group's is rejected, also in a rebalance and after a failover."""
    for assignor in (ROUND_ROBIN, COOPERATIVE):
        forming, stable = Coordinator(solution), Coordinator(solution)
        forming.join("a-1")
        stable.gather("a-1")
        for state, group in (
            ("was still in its first rebalance", forming),
            ("was stable", stable),
            ("had just moved to a new coordinator", stable.restarted(solution)),
        ):
            group.advance(SOON)
            group.join("b-1", assignor=assignor)
            group.advance(SLACK)
            errors = [answer.error for answer in group.heard("b-1", Joined)]
            require(
                set(errors) == {INCONSISTENT_PROTOCOL},
                f"b-1 asked to join with the assignor '{assignor}', but the group uses 'range'. The "
                f"coordinator must reject that JoinGroup with {INCONSISTENT_PROTOCOL}, but it did not. At "
                f"that time, the group {state}.",
                f"Joined with error {INCONSISTENT_PROTOCOL}",
                ", ".join(error or "Joined without an error" for error in errors) or "no reply",
            )
