"""Lab 5's operators give the same output across a crash or a savepoint, or are refused with the reason."""

import pytest
from msgspec.structs import asdict

from distlab.core import MS, SECOND
from distlab.core.cluster import Cluster, Member
from distlab.faults import At, Crash, Fault, Plan
from distlab.sim import ProgramError, Simulation
from tests.labs.solutions import fixtures

lab, reference = fixtures("5")
OWN = "tests.labs.streaming_operators"
CRASH = Fault(At(170 * MS), Crash("middle-0", 10 * MS))
ROWS = "operators:Rows", {"shares": [[("a", n, (n,)) for n in range(60)]], "pace": 5 * MS}
WINDOWS = "windows:WindowOperator"
RESTORABLE = [
    (WINDOWS, {"kind": "tumbling"}),
    (WINDOWS, {"kind": "sliding", "slide": 3}),
    (WINDOWS, {"kind": "sliding", "lateness": 9}),
    (WINDOWS, {"kind": "session", "size": 3}),
    (f"{OWN}:Remember", {}),
    ("operators:Hoard", {}),
    ("counting:Counts", {"size": 25}),
]


def job_of(lab, source, middle, parallelism=1, prefix=""):
    graph = lab.graph
    a, b, c = (prefix + name for name in ("source", "middle", "sink"))
    vertices = (
        graph.Vertex(a, source[0], 1, source[1]),
        graph.Vertex(b, middle[0], parallelism, middle[1]),
        graph.Vertex(c, f"{OWN}:Collect"),
    )
    edges = (a, b, "key_by"), (b, c, "global"), (b, c, "global", "late")
    return graph.Job(vertices, tuple(graph.Edge(*edge) for edge in edges))


def output(lab, members, *faults):
    members["console"] = Member(lab.hosting.Console)
    simulation = Simulation(Cluster(members), Plan(faults))
    simulation.run(until=SECOND)
    return sorted(simulation.up["sink-0"].node.operator.seen)


def with_checkpoints(lab, middle, *faults, source=(f"{OWN}:Clicks", {}), mode="aligned"):
    job = job_of(lab, source, middle)
    schedule, tasks = lab.checkpoints.with_checkpoints(
        job, lab.checkpoints.Mode(mode), interval=40 * MS
    )
    task = lab.barriers.BarrierTask if mode == "aligned" else lab.unaligned.UnalignedTask
    members = {name: Member(task, each, restart_after=10 * MS) for name, each in tasks.items()}
    return output(
        lab, {"coordinator": Member(lab.coordinator.Coordinator, schedule), **members}, *faults
    )


def with_savepoint(lab, middle, parallelism):
    def member(config, **more):
        return Member(
            lab.stateful.StatefulTask, lab.savepoints.LifeConfig(**asdict(config), **more)
        )

    old = job_of(lab, (f"{OWN}:Clicks", {"count": 33}), middle, prefix="old ").deploy()
    new = job_of(lab, (f"{OWN}:Clicks", {"first": 33, "count": 27}), middle, parallelism).deploy()
    members = {name: member(each, is_last=False) for name, each in old.items()}
    for name, each in new.items():
        members[name] = member(each, before=tuple(old), same=(f"old {each.name}-0",))
    return output(lab, members)


@pytest.mark.parametrize("middle", RESTORABLE, ids=str)
def test_a_restart_does_not_change_the_output(lab, middle):
    expected = with_checkpoints(lab, middle)
    assert expected
    assert with_checkpoints(lab, middle, CRASH) == expected
    assert with_checkpoints(lab, middle, CRASH, mode="unaligned") == expected
    if middle[0] == "counting:Counts":
        with pytest.raises(ProgramError, match="had timers at the savepoint"):
            with_savepoint(lab, middle, 1)
    else:
        assert with_savepoint(lab, middle, 1) == expected


@pytest.mark.parametrize("middle", RESTORABLE[:5], ids=str)
def test_windows_and_functions_can_be_rescaled(lab, middle):
    assert with_savepoint(lab, middle, 3) == with_checkpoints(lab, middle)


@pytest.mark.parametrize("middle", RESTORABLE[5:], ids=str)
def test_other_state_is_not_rescaled(lab, middle):
    with pytest.raises(ProgramError, match="subtasks of its savepoint"):
        with_savepoint(lab, middle, 3)


@pytest.mark.parametrize(
    "middle", [(f"{OWN}:Forgetful", {}), (WINDOWS, {"kind": "session", "lateness": 3})]
)
def test_state_without_a_snapshot_is_refused_only_at_a_restart(lab, middle):
    with_checkpoints(lab, middle)
    with pytest.raises(ProgramError, match="no snapshot has its fields"):
        with_checkpoints(lab, middle, CRASH)
    with pytest.raises(ProgramError, match="no snapshot has its fields"):
        with_savepoint(lab, middle, 1)


@pytest.mark.parametrize(
    ("middle", "count"), [(("operators:Operator", {}), 60), ((WINDOWS, {}), 6), (RESTORABLE[-1], 3)]
)
def test_rows_are_read_once_and_close_all_windows(lab, middle, count):
    assert len(with_checkpoints(lab, middle, CRASH, source=ROWS)) == count
