"""Unit tests of rebalances: which members the coordinator waits for, how long it waits, and how it handles
duplicates.
"""

from __future__ import annotations

from typing import Any

from distlab.core import MS
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from grading.lab2_log.groups.judges.coordinators import SLACK
from grading.lab2_log.groups.unit_tests.assignors import listed
from grading.lab2_log.groups.unit_tests.scripted import P0, P1, SOON, Coordinator, replies
from labs.lab2_log.groups import (
    COOPERATIVE,
    INCONSISTENT_PROTOCOL,
    REBALANCE_IN_PROGRESS,
    ROUND_ROBIN,
    CoordinatorConfig,
    Joined,
    LeaveGroup,
    Synced,
)


def speaks_by_commits(solution: Solution) -> None:
    """A commit must renew a member's session, as a heartbeat does."""
    group = Coordinator(solution)
    generation = group.gather("a-1")
    for n in range(8):
        group.advance(40 * MS)
        errors = [c.error for c in group.commit("a-1", generation, n)]
        require(
            errors == [""],
            f"The coordinator did not accept an offset commit from consumer a-1 at {40 * (n + 1)} ms, "
            "although a-1 had committed every 40 ms. Like a heartbeat, each commit shows that a consumer "
            "is alive, so a-1 must not be removed as inactive.",
            "no error",
            replies(errors),
        )


def echo_while_it_works(solution: Solution) -> None:
    """During a rebalance, a duplicate of a member's previous JoinGroup must not count as a rejoin."""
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
            "The coordinator was waiting for consumer a-1 to rejoin the group, and mistook a "
            "duplicate of an old JoinGroup request for that rejoin. It can tell that the "
            f"request is old, because a-1 had sent {said} after the original.",
            f"the error {REBALANCE_IN_PROGRESS} (rejoin now) in reply to the next heartbeat from a-1",
            replies([error]),
        )


def echo_of_a_farewell(solution: Solution) -> None:
    """A duplicate of an old LeaveGroup must not remove a member that has rejoined."""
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
        "Consumer a-1 left the group and rejoined, but a duplicate of its old LeaveGroup request removed "
        "it again.",
        "no error in reply to a-1's next heartbeat",
        replies([error]),
    )


def leaves_in_a_rebalance(solution: Solution) -> None:
    """A rebalance must complete when the last member that it is waiting for leaves the group."""
    group = Coordinator(solution)
    old = group.gather("a-1", "b-1")
    group.join("c-1")
    group.join("b-1")
    group.tell("a-1", LeaveGroup(group.id("a-1"), "g", "a-1"))
    group.advance(SLACK)
    require(
        group.joined("b-1").generation > old,
        "The coordinator did not complete a rebalance after consumer a-1, the only member that it "
        "was waiting for, had left the group.",
        "a completed rebalance",
        f"no completed rebalance after {SLACK // MS} ms",
    )


def leader_dies(solution: Solution) -> None:
    """The group must recover if its leader crashes between JoinGroup and SyncGroup."""
    group = Coordinator(solution)
    group.join("a-1")
    group.join("b-1")
    group.advance(60 * MS)
    answer = group.joined("a-1")
    other = "b-1" if answer.leader == "a-1" else "a-1"
    group.sync(other, answer.generation)
    group.goes_on_alone(other, answer.generation)
    got = [s for s in group.sent_to(other, Synced) if not s.error]
    require(
        got,
        "The coordinator sent no assignment to the remaining consumer, which rejoined after the "
        "group's leader had crashed without sending one.",
        "an assignment",
        "no assignment",
    )


def dies_with_its_coordinator(solution: Solution) -> None:
    """A member and the coordinator crash together. The new coordinator must time out that member, which it knows
    from the log.
    """
    before = Coordinator(solution)
    old = before.gather("a-1", "b-1")
    group = before.restarted(solution)
    group.ids = dict(before.ids)
    group.goes_on_alone("b-1", old)


def does_not_come(solution: Solution) -> None:
    """A member that sends heartbeats but does not rejoin must be removed after its rebalance timeout."""
    group = Coordinator(solution)
    old = group.gather("a-1", "b-1")
    group.join("b-1")
    begun, before = group.time, len(group.sent_to("b-1", Joined))
    while (waited := group.time - begun) < 400 * MS - SLACK:
        require(
            len(group.sent_to("b-1", Joined)) == before,
            "While reassigning partitions (a rebalance), the coordinator stopped waiting for "
            f"consumer a-1 to rejoin the group after only {waited // MS} ms. That consumer kept "
            "sending heartbeats and is allowed 400 ms to rejoin.",
            "a rebalance that is still waiting",
            "a completed rebalance",
        )
        group.advance(40 * MS)
        group.beat("a-1", old)
    while group.time - begun < 400 * MS + SLACK + 40 * MS:
        group.advance(40 * MS)
        group.beat("a-1", old)
    require(
        group.joined("b-1").generation > old,
        "The coordinator did not complete a rebalance without consumer a-1, which had not rejoined "
        "within the 400 ms that it is allowed.",
        "a completed rebalance after 400 ms",
        "no completed rebalance even 140 ms after that deadline",
    )
    new = group.joined("b-1")
    members = [m.member for m in new.members]
    require(
        (new.leader, members) == ("b-1", ["b-1"]),
        "The coordinator's reply to consumer b-1 names the wrong leader or members. "
        "Consumer a-1 did not rejoin in time, so only b-1 remains.",
        "leader b-1; members: b-1",
        f"leader {new.leader}; members: {', '.join(members) or 'none'}",
    )


def waits_patiently(solution: Solution) -> None:
    """A member's session must not expire while the member waits for the reply to its JoinGroup."""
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
        "The coordinator removed consumer a-1 while a-1 was waiting 280 ms for the reply to its "
        "JoinGroup request. A waiting consumer sends no heartbeats, so its session timeout (200 ms) must "
        "not apply.",
        "a group that includes a-1",
        f"a group of {', '.join(sorted(names))}" if names else "no completed rebalance",
    )


def the_answer_is_lost(solution: Solution) -> None:
    """A member misses its Joined reply and retries during the next rebalance. The retry must count as a rejoin."""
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
        group.joined("c-1").generation > old if group.sent_to("c-1", Joined) else False,
        "The coordinator did not complete a rebalance. "
        "Consumer a-1 repeated an earlier JoinGroup, whose reply was lost, and that must count as joining.",
        "a completed rebalance that includes a-1",
        "no completed rebalance",
    )


def answers_again(solution: Solution) -> None:
    """A retried JoinGroup must get the same reply again, both before and after the leader's SyncGroup."""
    group = Coordinator(solution)
    joins = {name: group.join(name) for name in ("a-1", "b-1")}
    group.advance(60 * MS)
    first = group.joined("a-1")
    other = "b-1" if first.leader == "a-1" else "a-1"
    for when in ("before", "after"):
        answers = group.ask(other, joins[other], Joined)
        require(
            [a for a in answers if (a.error, a.generation) == ("", first.generation)],
            f"Consumer {other} repeated its JoinGroup request because the reply was lost, but the "
            f"coordinator did not send the same reply again. The request was repeated {when} the group's "
            "leader (one of its consumers) had assigned the partitions.",
            f"a reply for generation (assignment round) {first.generation}",
            ", ".join(
                replies([a.error]) if a.error else f"a reply for generation {a.generation}"
                for a in answers
            )
            or "no reply",
        )
        if when == "before":
            group.sync(first.leader, first.generation, {"a-1": [P0], "b-1": [P1]})
            group.advance(SOON)


def echo_of_a_join(solution: Solution) -> None:
    """A duplicate of a JoinGroup that was already answered must not start a rebalance."""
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
    for before in (30, 0):  # duplicates of the latest JoinGroup and of the first
        group.ids["a-1"] = before
        group.join("a-1")
        group.advance(SOON)
        require(
            group.joined("b-1").generation == new
            and group.beat("b-1", new) != REBALANCE_IN_PROGRESS,
            "A duplicate of a JoinGroup request that was already answered made the coordinator start a "
            "rebalance. The group had not changed, so no rebalance was needed.",
        )


def waits_for_others(solution: Solution) -> None:
    """Two members that join an empty group at the same time must be admitted in one rebalance."""
    group = Coordinator(solution)
    group.gather("a-1")
    group.tell("a-1", LeaveGroup(group.id("a-1"), "g", "a-1"))
    group.advance(SLACK)
    group.join("b-1")
    group.join("c-1")
    group.advance(SLACK)
    told = [[a.generation for a in group.sent_to(m, Joined) if not a.error] for m in ("b-1", "c-1")]
    require(
        all(told) and told[0][0] == told[1][0],
        "Consumers b-1 and c-1 joined an empty group at the same time, but the coordinator did not admit "
        "both in one rebalance. After the first join, it must wait for the configured initial_delay so "
        "that others can join.",
        "the same generation for both",
        " and ".join(
            f"generation {each[0]} for {name}" if each else f"no admission for {name}"
            for name, each in zip(("b-1", "c-1"), told, strict=True)
        ),
    )


def uses_configured_delay(solution: Solution) -> None:
    """An empty group waits for ``initial_delay`` when that setting is far above its default."""
    group = Coordinator(solution, config=CoordinatorConfig(initial_delay=300 * MS))
    group.join("a-1", session_timeout=600 * MS)
    group.advance(150 * MS)
    require(
        all(reply.error for reply in group.sent_to("a-1", Joined)),
        "The coordinator admitted the first consumer of an empty group within 150 ms. It must wait "
        "for the setting initial_delay, which is 300 ms in this test, so that other consumers can "
        "join in the same rebalance.",
        "no reply to JoinGroup yet",
        "a reply that starts a generation",
    )


def _reports(reports: dict[str, Any]) -> str:
    each = (
        f"{name} reads {', '.join(topics)} and owns {listed(owned)} (generation {generation})"
        for name, (topics, owned, generation) in reports.items()
    )
    return "; ".join(each) or "no reports"


def says_what_it_was_told(solution: Solution) -> None:
    """When members rejoin with new topics and claims, the coordinator must send the new values to the leader."""
    group = Coordinator(solution)
    group.gather("a-1", "b-1")
    now = {"topics": ("orders", "visits"), "owned": (P1,), "owned_generation": 1}
    for name in ("a-1", "b-1"):
        group.join(name, **now)
    group.advance(SOON)
    members = next((a.members for a in map(group.joined, ("a-1", "b-1")) if a.members), ())
    forwarded = {m.member: (m.topics, m.owned, m.generation) for m in members}
    reported = dict.fromkeys(("a-1", "b-1"), tuple(now.values()))
    require(
        forwarded == reported,
        "The coordinator did not forward the topics, partitions and generations that consumers a-1 "
        "and b-1 reported to the group's leader unchanged.",
        _reports(reported),
        _reports(forwarded),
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
            errors = [answer.error for answer in group.sent_to("b-1", Joined)]
            require(
                set(errors) == {INCONSISTENT_PROTOCOL},
                "The coordinator did not reply with the right error when b-1 asked to join with the assignor "
                f"'{assignor}'. The group used 'range' and {state}.",
                f"the error {INCONSISTENT_PROTOCOL}",
                replies(errors),
            )
