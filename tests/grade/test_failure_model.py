"""A failure model accepts the scenarios that it describes, and names what is wrong with the others."""

import pytest
from msgspec.structs import replace

from distlab.core import MS, SECOND, Node
from distlab.core.cluster import Cluster, Member
from distlab.faults import Clog, Crash, Cut, Doing, JumpClock, Noise, Pause, Redeliver, Survival
from distlab.grade import failure_model as m
from distlab.grade.failure_model.expectations import expectation
from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import Part
from distlab.grade.schedules import at, call, crash, cut, from_steps, late, named, partition, twice

CLUSTER = Cluster(
    {name: Member(Node, role="server") for name in ("s1", "s2", "s3", "s4")}
    | {"client": Member(Node, role="client")}
)
MODEL = m.FailureModel(
    m.cuts("s*", "s*"),
    m.delays("client", "s*", longest=50 * MS),
    replace(m.crashes("s* !s4", at_once=1), unsynced=(Survival.SOME,)),
    m.pauses("s*", longest=100 * MS),
    calls=[m.Calls("Put", fresh="value rows.id"), m.Calls("Get")],
    conditions=[m.Condition("At most three calls.", lambda scenario: len(scenario.calls) <= 3)],
    ends_by=2 * SECOND,
    expectations="fine",
)


@pytest.mark.parametrize(
    "scenario",
    [
        from_steps(),
        from_steps(crash(10, "s1"), crash(30, "s2"), crash(35, "s2")),
        from_steps(crash(10, "@leader")),
        from_steps(partition(10, "s1 | s2 s3", 500), cut(10, "@server:1", "s4", 500)),
        from_steps(late("s1", "client", "", 50), late("client", "s1", "", 50)),
        from_steps(at(10, Pause("s1", 5 * SECOND)), heal_at=110 * MS),
        from_steps(call(1, "client", "Put", value=1), call(2, "client", "Put", value=2)),
    ],
)
def test_an_allowed_scenario_has_no_objection(scenario):
    assert MODEL.why_not(scenario, CLUSTER) is None


@pytest.mark.parametrize(
    ("scenario", "reason"),
    [
        (from_steps(crash(10, "s4")), "no Crash at s4"),
        (from_steps(crash(10, "@client")), "no Crash at client"),
        (from_steps(crash(10, "s9")), "s9, which is not a member"),
        (from_steps(at(10, Crash("s1", MS, Survival.NOTHING))), "keeps nothing"),
        (from_steps(crash(10, "s1"), crash(29, "s2")), "at most 1"),
        (from_steps(crash(10, "s1"), (Doing("s2", "sync"), Crash("s2", MS))), "at most 1"),
        (from_steps(partition(10, "s1 | s2 client", 5)), "link from s1 to client"),
        (from_steps(at(10, Cut("s1", "*", MS))), "link from s1 to client"),
        (from_steps(twice("s1", "s2", "", 1)), "no Duplicate"),
        (from_steps(late("s1", "client", "", 51)), "to 50 ms"),
        (from_steps(at(10, Pause("s1", 5 * SECOND)), heal_at=111 * MS), "to 100 ms"),
        (from_steps(noise=Noise(straggle=0.1)), "straggle"),
        (from_steps(noise=Noise(delay=(MS, 31 * MS))), "a message takes at most 30 ms"),
        (from_steps(noise=Noise(sync=(MS, 21 * MS))), "a sync takes at most 20 ms"),
        (from_steps(call(2001, "client", "Get")), "within 2000 ms"),
        (from_steps(*[call(1, "client", "Put", value="a")] * 2), "'a' is used twice"),
        (from_steps(call(1, "client", "Put", rows=[{"id": 1}, {"id": 1}])), "new rows.id"),
        (from_steps(*[call(1, "client", "Get")] * 4), "At most three calls."),
    ],
)
def test_a_refusal_names_its_cause(scenario, reason):
    assert reason in MODEL.why_not(scenario, CLUSTER)


BOUNDED = m.FailureModel(
    *(
        kind(longest=100 * MS)
        for kind in (m.delays, m.duplicates, m.cuts, m.pauses, m.crashes, m.clock_jumps)
    )
)
PAUSE = Pause("s1", 60 * MS)


@pytest.mark.parametrize(
    ("first", "second", "adds_up"),
    [
        (at(0, PAUSE), at(50, PAUSE), True),
        (at(0, PAUSE), at(61, PAUSE), True),
        (at(0, PAUSE), at(40, PAUSE), False),
        (at(0, PAUSE), at(160, PAUSE), False),
        (at(0, PAUSE), at(50, Pause("s2", 60 * MS)), False),
        (at(0, PAUSE), (Doing("s2", "sync"), PAUSE), True),
        (at(0, Crash("s1", 60 * MS)), at(60, Crash("@leader", 60 * MS)), True),
        (partition(0, "s1 | s2", 60), cut(50, "s2", "*", 60), True),
        (late("s1", "s2", "", 60), late("s1", "s2", "Ping", 60), True),
        (late("s1", "s2", "", 60), late("s1", "s2", "", 60, n=2), False),
        (late("s1", "s2", "", 60), at(50, Clog("*", "s2", 60 * MS)), True),
        (at(0, JumpClock("s1", 60 * MS)), at(900, JumpClock("s1", 60 * MS)), True),
        (at(0, JumpClock("s1", 60 * MS)), at(900, JumpClock("s1", -60 * MS)), False),
        (at(0, PAUSE), at(101, Redeliver("s1", "s2", "Ping", 0)), True),
    ],
)
def test_the_longest_duration_bounds_several_faults_together(first, second, adds_up):
    reason = BOUNDED.why_not(from_steps(first, second), CLUSTER)
    assert "adds up to more than 100 ms" in reason if adds_up else reason is None


def test_the_noise_counts_toward_a_delay():
    scenario = from_steps(at(0, Clog("s1", "s2", 60 * MS)), noise=Noise(straggle=0.1))
    assert "adds up" in BOUNDED.why_not(scenario, CLUSTER)


def test_a_renamed_call_has_new_values_and_keeps_its_other_arguments():
    first = call(1, "client", "Put", key="x", value="new1", rows=[{"id": 7, "n": 0}])
    second = MODEL.calls_of(first).renamed(first, [first])
    assert second.arguments == {"key": "x", "value": "new2", "rows": [{"id": 8, "n": 0}]}


def part_with(**fields):
    return Part(code="A", title="", modules=(), promises=(), **fields)


def test_a_part_injects_the_faults_of_its_model_unless_it_names_others():
    kinds = {FaultKind.MESSAGES, FaultKind.POWER, FaultKind.PAUSE}
    assert part_with(failure_model=MODEL).faults == kinds
    assert part_with(failure_model=MODEL, faults=frozenset()).faults == set()
    assert part_with().faults == set()


def test_any_change_voids_an_expectation_of_a_schedule_or_a_generated_scenario():
    written = named(from_steps)("a crash", "", crash(10, "s1"), call(1, "client", "Get"), fine=True)
    part = part_with(failure_model=MODEL, schedules=[written], generate=lambda _: written.scenario)
    for scenario in (part.schedules[0].scenario, part.generate(None)):
        assert expectation(scenario, "fine")
        assert expectation(type(scenario).from_json(scenario.to_json()), "fine")
        for change in ({"calls": ()}, {"noise": Noise(loss=0.1)}, {"plan": from_steps().plan}):
            assert expectation(replace(scenario, **change), "fine") is None
    # A stored counterexample of an earlier release has no signature.
    assert expectation(written.scenario, "fine")
