"""Part 2G: assignors, unit tests of the coordinator, and unusual but correct implementations."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from distlab.core import MS, Address
from distlab.faults import Noise
from distlab.grade.lab import Lab
from distlab.grade.runs.perform import perform
from distlab.grade.schedules import scenario
from distlab.grade.solution import Solution, load_solution
from distlab.trace import Kind
from grading.lab2_log.groups.facts import facts
from grading.lab2_log.groups.judges.liveness import is_whole
from tests.labs.variants import graded

SOLUTIONS = ("reference", "alternative")


@pytest.fixture(params=SOLUTIONS)
def solution(request: pytest.FixtureRequest, lab: Lab) -> Solution:
    """Run every test on both solutions, so that no test depends on implementation details."""
    return load_solution(lab, lab.part("G2"), request.param)


def groups(solution: Solution) -> Any:
    return solution.module("groups")


# -- assignors --------------------------------------------------------------------------------------------------------


def member(solution: Solution, name: str, topics: str, owned: str = "", generation: int = 1) -> Any:
    g = groups(solution)
    parts = tuple(g.TopicPartition(o[0], int(o[1:])) for o in owned.split())
    return g.Subscription(name, tuple(topics.split()), parts, generation if owned else -1)


def shares(solution: Solution, name: str, members: list[Any], **sizes: int) -> dict[str, str]:
    answer = solution.module("assignors").assign(name, members, sizes)
    return {m: " ".join(f"{p.topic}{p.number}" for p in parts) for m, parts in answer.items()}


class TestAssignors:
    def test_range_gives_equal_numbers_to_one_member(self, solution: Solution) -> None:
        two = [member(solution, m, "a b") for m in ("x", "y")]
        assert shares(solution, "range", two, a=2, b=2) == {"x": "a0 b0", "y": "a1 b1"}

    def test_round_robin_goes_on_with_the_next_topic(self, solution: Solution) -> None:
        two = [member(solution, m, "a b") for m in ("x", "y")]
        assert shares(solution, "roundrobin", two, a=1, b=2) == {"x": "a0 b1", "y": "b0"}

    def test_sticky_keeps_what_a_newcomer_does_not_need(self, solution: Solution) -> None:
        three = [
            member(solution, "x", "a", "a0 a1 a2"),
            member(solution, "y", "a", "a3 a4 a5"),
            member(solution, "z", "a"),
        ]
        found = shares(solution, "sticky", three, a=6)
        assert set(found["x"].split()) < {"a0", "a1", "a2"}
        assert set(found["y"].split()) < {"a3", "a4", "a5"}

    def test_cooperative_revokes_a_partition_before_reassigning_it(
        self, solution: Solution
    ) -> None:
        two = [member(solution, "x", "a", "a0 a1 a2 a3"), member(solution, "y", "a")]
        first = shares(solution, "cooperative-sticky", two, a=4)
        assert len(first["x"].split()) == 2
        assert first["y"] == ""

    def test_a_nonexistent_topic_is_not_assigned(self, solution: Solution) -> None:
        for name in ("range", "roundrobin", "sticky", "cooperative-sticky"):
            assert shares(solution, name, [member(solution, "x", "gone")]) == {"x": ""}


# -- a coordinator on the bench ---------------------------------------------------------------------------------------


def bench(solution: Solution, *arguments: Any, **more: Any) -> Any:
    from grading.lab2_log.groups.unit_tests.scripted import Coordinator

    return Coordinator(solution, *arguments, **more)


def state(b: Any, g: Any) -> str:
    number = b.id("tool")
    b.tell("tool", g.DescribeGroup(number, "g"))
    found: str = b.sent_to("tool", g.GroupDescribed, number)[-1].state
    return found


class TestCoordinator:
    def test_a_group_goes_through_its_lifecycle_states(self, solution: Solution) -> None:
        g, b = groups(solution), bench(solution)
        seen = [state(b, g)]
        b.join("a-1")
        seen.append(state(b, g))
        b.advance(60 * MS)
        seen.append(state(b, g))
        b.sync("a-1", b.joined("a-1").generation, {"a-1": []})
        b.advance(20 * MS)
        seen.append(state(b, g))
        b.tell("a-1", g.LeaveGroup(b.id("a-1"), "g", "a-1"))
        b.advance(20 * MS)
        seen.append(state(b, g))
        assert seen == [
            "Dead",
            "PreparingRebalance",
            "CompletingRebalance",
            "Stable",
            "Empty",
        ]

    def test_only_the_leader_receives_the_member_list(self, solution: Solution) -> None:
        b = bench(solution)
        b.gather("a-1", "b-1")
        told = {name: len(b.joined(name).members) for name in ("a-1", "b-1")}
        assert sorted(told.values()) == [0, 2]
        assert told[b.joined("a-1").leader] == 2

    def test_another_assignor_is_refused(self, solution: Solution) -> None:
        b = bench(solution)
        b.gather("a-1")
        b.join("b-1", assignor="sticky")
        assert b.joined("b-1").error == groups(solution).INCONSISTENT_PROTOCOL

    def test_a_non_coordinator_rejects_requests(self, solution: Solution) -> None:
        g, b = groups(solution), bench(solution)
        b.gather("a-1")
        b.tell("log", solution.module("group_log").Lead(2, "k2"))
        assert b.beat("a-1", 0) == g.NOT_COORDINATOR
        b.tell("a-1", g.FindCoordinator(99, "g"))
        assert b.sent_to("a-1", g.CoordinatorFound, 99)[-1].coordinator == "k2"

    def test_a_commit_counts_as_a_heartbeat(self, solution: Solution) -> None:
        b = bench(solution)
        generation = b.gather("a-1")
        for n in range(8):
            b.advance(60 * MS)
            b.commit("a-1", generation, n)
        assert not b.beat("a-1", generation)

    def test_a_tool_sets_offsets_of_an_empty_group(self, solution: Solution) -> None:
        b = bench(solution)
        b.commit("", -1, 7)
        assert b.committed() == 7
        b.commit("", -1, 3)
        assert b.committed() == 3


# -- a slow network ---------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("whose", SOLUTIONS)
@pytest.mark.parametrize("delay", [22 * MS, 30 * MS], ids=["behind a heartbeat", "behind a retry"])
def test_a_member_counts_late_answers(lab: Lab, whose: str, delay: int) -> None:
    part = lab.part("G3")
    slow = scenario(noise=Noise(delay=(delay, delay)), members=[{}, {"at": 500}], end=1_200)
    run = perform(part, load_solution(lab, part, whose), slow).run
    assert run is not None
    assert [len(run.probes[Address(name)].owned) for name in ("m1", "m2")] == [2, 2]
    searches = [e for e in run.trace.of(Kind.SEND) if type(e.what).__name__ == "FindCoordinator"]
    assert not [e for e in searches if e.node == "m1" and e.time > 200 * MS]


def slow_run(lab: Lab, seed: int, end: int, **methods: Any) -> Any:
    """Run members that drop late replies and have these methods."""
    part = lab.part("G3")
    solution = load_solution(lab, part, "variant:drops-late-answers")
    module = solution.module("member")
    module.Member = type("Changed", (module.Member,), methods)
    noise = Noise(seed=seed, delay=(14 * MS, 30 * MS))
    slow = scenario(noise=noise, topics={"orders": 2, "visits": 1}, end=end)
    performance = perform(part, solution, slow)
    assert performance.problem is None
    return performance.run


def joins_for_no_reason(member: Any) -> None:
    member.must_join |= member.now() > 2_200 * MS
    super(type(member), member).advance()


class TestAnAbsence:
    def test_excuses_its_rebalances(self, lab: Lab) -> None:
        run = slow_run(lab, 5, 2_500)
        assert facts(run).lost
        assert is_whole(run).is_kept

    def test_excuses_no_later_ones(self, lab: Lab) -> None:
        run = slow_run(lab, 24, 2_500, advance=joins_for_no_reason)
        assert facts(run).lost
        assert "still rebalancing" in is_whole(run).reason

    def test_excuses_no_partition_that_never_had_an_owner(self, lab: Lab) -> None:
        run = slow_run(lab, 54, 1_500, subscribed_topics=lambda _: ("orders",))
        assert any(event.time > 800 * MS for _, event in facts(run).lost)
        assert "visits-0 was owned by no consumer" in is_whole(run).reason


# -- unusual, and right -----------------------------------------------------------------------------------------------

Variant = Callable[[Any], Any]


def leads_with_the_last(base: Any) -> Any:
    class Unusual(base):  # type: ignore[misc]
        """Makes the most recently joined member the group leader."""

        def complete_join(self, group: Any) -> None:
            if group.members:
                group.leader = list(group.members)[-1]
            super().complete_join(group)

    return Unusual


def is_patient(base: Any) -> Any:
    class Unusual(base):  # type: ignore[misc]
        """Extends the session timeout by half a heartbeat interval."""

        def renew_session(self, group: Any, member: Any) -> None:
            member.session_timeout += 20 * MS
            super().renew_session(group, member)
            member.session_timeout -= 20 * MS

    return Unusual


def commits_at_every_poll(base: Any) -> Any:
    class Unusual(base):  # type: ignore[misc]
        """Commits whenever the application waits for more records."""

        def deliver_records(self) -> None:
            if self.poll_ticket is not None:
                self.commit()
            super().deliver_records()

    return Unusual


def commits_while_it_joins(base: Any) -> Any:
    from labs.lab2_log.groups import OffsetCommitted

    class Unusual(base):  # type: ignore[misc]
        """Also commits while its JoinGroup is pending, because the old generation is still valid."""

        early: set[int]
        """The IDs of these commits. A rejection means only that the old generation has ended."""

        def on_start(self) -> None:
            self.early = set()
            super().on_start()

        def on_offset_committed(self, answer: OffsetCommitted, sender: Any) -> None:
            if answer.error and answer.id in self.early and answer.id in self.pending:
                self.remove_request(answer.id)
            else:
                super().on_offset_committed(answer, sender)

        def deliver_records(self) -> None:
            if self.phase == "joining":
                before, self.phase = set(self.pending), "in"
                self.commit()
                self.early |= set(self.pending) - before
                self.phase = "joining"
            super().deliver_records()

    return Unusual


def fetches_only_in_a_poll(base: Any) -> Any:
    class Unusual(base):  # type: ignore[misc]
        """Fetches nothing while the program works."""

        def fetch(self) -> None:
            if self.poll_ticket is not None:
                super().fetch()

    return Unusual


def comes_back_as_somebody_else(base: Any) -> Any:
    class Unusual(base):  # type: ignore[misc]
        """Uses a new member name after it is evicted."""

        def reset_membership(self) -> None:
            super().reset_membership()
            self.name = f"{self.address}-{self.random.getrandbits(32):08x}"

    return Unusual


def one_partition_at_a_time(base: Any) -> Any:
    def hand_out(places: Any, allowed: Any, most: int) -> Any:
        """A poll brings records of one partition only."""
        for part in sorted(allowed):
            if records := base(places, (part,), most):
                return records
        return ()

    return hand_out


VARIANTS: list[tuple[str, str, Variant]] = [
    ("G2", "coordinator:Coordinator", leads_with_the_last),
    ("G2", "coordinator:Coordinator", is_patient),
    ("G3", "member:Member", commits_at_every_poll),
    ("G3", "member:Member", commits_while_it_joins),
    ("G3", "member:Member", fetches_only_in_a_poll),
    ("G3", "member:Member", comes_back_as_somebody_else),
    ("G3", "places:hand_out", one_partition_at_a_time),
]


@pytest.mark.parametrize(("part", "replaces", "variant"), VARIANTS)
def test_unusual_correct_implementations_pass(
    lab: Lab, part: str, replaces: str, variant: Variant
) -> None:
    result = graded(lab, part, replaces, variant, runs=6)
    wrong = [(p.code, p.broken) for p in result.promises if p.broken is not None]
    assert not wrong
