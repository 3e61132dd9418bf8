"""Stalls, splits, kills and power failures as planned faults."""

import subprocess
import sys
from collections import Counter

import pytest

from distlab.cli.clusters.members import as_cluster
from distlab.core import MS, SECOND, Node
from distlab.core.errors import ScenarioError
from distlab.faults import At, Crash, Doing, Plan, Split, Stall, Survival
from distlab.live import unsupported
from distlab.sim import Simulation
from distlab.sim.packets import Reached
from distlab.testing import ProtocolFailure, check_protocol, stalls
from distlab.trace import EVERYTHING, Kind
from distlab.trace.phrases import fault_sentence
from tests.half_finished import project_with
from tests.hosted.running import cluster_of, output_of, simulated

RACE = """\
import threading, time
total = 0
def add(delay):
    global total
    time.sleep(delay)
    total += 1
threads = [threading.Thread(target=add, args=(n / 1000,)) for n in (0, 2)]
for each in threads: each.start()
for each in threads: each.join()
print(total)
"""
AT_STORE = Stall("a", 5 * MS, "a.py:6", at_store=True)

READER = """
import socket
connection, _ = socket.create_server(("", 7000)).accept()
while data := connection.recv(100):
    print(data.decode())
"""
WRITER = """
import socket, time
connection = socket.create_connection(("a", 7000))
connection.sendall(b"abcdef")
"""


@pytest.fixture(autouse=True)
def empty_root(tmp_path, monkeypatch, request):
    if "sandbox" not in request.node.name:
        monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))


def struck(simulation):
    return [event.what for event in simulation.trace.of(Kind.FAULT)]


def counts_both(run):
    assert run.probes["a"].output == ["2"]


@pytest.mark.parametrize("when", [At(0), Doing("a", "start")])
def test_a_stall_before_a_store_loses_an_update(tmp_path, when):
    simulation = simulated(cluster_of(tmp_path, a=RACE), (when, AT_STORE))
    assert simulation.probes()["a"].output == ["1"]
    assert [fault_sentence(each) for each in struck(simulation)] == [
        "a's Thread-1 stalls for 5 ms between the read and the store of a.py:6"
    ]


@pytest.mark.parametrize(
    ("time", "options"), [(0, {"n": 2}), (0, {"thread": "Thread-2"}), (MS, {})]
)
def test_a_stall_selects_a_visit(tmp_path, time, options):
    fault = At(time), Stall("a", MS, "a.py:6", **options)
    simulation = simulated(cluster_of(tmp_path, a=RACE), fault)
    assert struck(simulation) == [Stall("a", MS, "a.py:6", thread="Thread-2")]


def test_numbers_select_distinct_points(tmp_path):
    cluster = cluster_of(tmp_path, a=RACE)
    runs = (simulated(cluster, (At(0), Stall("a", MS, n=n))) for n in range(1, 12))
    points = Counter((each.line, each.at_store) for run in runs for each in struck(run))
    assert points["a.py:6", True] == max(points.values()) == 1


def test_a_single_thread_never_stalls(tmp_path):
    assert not struck(simulated(cluster_of(tmp_path, a="print(1)"), (At(0), Stall("a", MS))))


def test_a_finalizer_never_stalls(tmp_path):
    script = """
    import threading
    class Noisy:
        def __del__(self):
            print("gone")
    threading.Thread(target=Noisy).start()
    """
    assert not struck(simulated(cluster_of(tmp_path, a=script), (At(0), Stall("a", MS, "a.py:4"))))


@pytest.mark.parametrize(("n", "durations"), [(1, [MS]), (2, [])])
def test_healing_ends_a_stall(tmp_path, n, durations):
    plan = Plan.of((At(0), Stall("a", 9 * SECOND, "a.py:6", n)), heal_at=MS)
    simulation = Simulation(cluster_of(tmp_path, a=RACE), plan)
    simulation.run(SECOND)
    assert [each.duration for each in struck(simulation)] == durations
    assert simulation.probes()["a"].output == ["2"]


def test_a_stall_waits_for_a_restart(tmp_path):
    faults = (At(10 * MS), Crash("a", 10 * MS)), (At(15 * MS), AT_STORE)
    assert output_of(cluster_of(tmp_path, a=RACE), *faults) == ["1"]


def test_a_survey_does_not_change_the_run(tmp_path):
    cluster, possible = cluster_of(tmp_path, a=READER, b=WRITER, c=RACE), []
    plain, surveyed = (Simulation(cluster, record=EVERYTHING) for _ in range(2))
    surveyed.injector.in_programs.survey(possible)
    plain.run(SECOND)
    surveyed.run(SECOND)
    assert {type(each.do) for each in possible} == {Stall, Split}
    assert plain.trace.events == surveyed.trace.events


@pytest.mark.parametrize("body", ["pass", "rounds += 1"])
def test_a_spinning_loop_lets_another_thread_run(tmp_path, body):
    script = f"""
    import threading
    done, rounds = [], 0
    threading.Timer(0.005, done.append, [1]).start()
    while not done and rounds < 10**6:
        {body}
    print(done)
    """
    assert output_of(cluster_of(tmp_path, a=script)) == ["[1]"]


@pytest.mark.parametrize(("after", "size"), [(0, 3), (2, 2), (-1, 5), (99, 5)])
def test_a_split_write_arrives_in_two_pieces(tmp_path, after, size):
    simulation = simulated(cluster_of(tmp_path, a=READER, b=WRITER), (At(0), Split("b", after)))
    assert simulation.probes()["a"].output == ["abcdef"[:size], "abcdef"[size:]]
    assert fault_sentence(*struck(simulation)) == f"b's write at b.py:3 is split after {size} bytes"


@pytest.mark.parametrize("fault", [Stall("a", 1, "18"), Stall("a", -1), Split("a", n=0)])
def test_an_invalid_fault_is_rejected(fault):
    with pytest.raises(ScenarioError):
        Plan.of((At(0), fault)).check()


def test_only_a_program_can_stall():
    with pytest.raises(ScenarioError, match="made by program"):
        simulated(as_cluster({"a": type("Idle", (Node,), {})}), (At(1), AT_STORE))


def test_a_node_cannot_report_the_fault_of_another(tmp_path):
    simulation = simulated(cluster_of(tmp_path, a="", b=""), (At(0), AT_STORE))
    simulation.up["b"].send("b", Reached(0, 1, "a.py:6", True, False))
    assert not struck(simulation)


@pytest.mark.parametrize("fault", [AT_STORE, Split("a")])
def test_a_live_run_has_neither_fault(fault):
    assert unsupported(Plan.of((At(0), fault)))


def test_a_search_finds_and_minimizes_a_stall(tmp_path):
    with pytest.raises(ProtocolFailure, match="Thread-1 stalls for 5 ms") as failure:
        check_protocol(cluster_of(tmp_path, a=RACE), check=counts_both, runs=10)
    assert [each.do for each in failure.value.scenario.plan.faults] == [AT_STORE]


@pytest.mark.parametrize("faults", [["crashes"], [stalls(longest=MS)]])
def test_a_search_keeps_to_the_allowed_stalls(tmp_path, faults):
    check_protocol(cluster_of(tmp_path, a=RACE), check=counts_both, faults=faults, runs=5)


def test_an_invariant_does_not_see_a_stalled_update(tmp_path):
    cluster = cluster_of(tmp_path, a=RACE.replace("total += 1", "total = -1\n    total = 0"))
    summary = check_protocol(
        cluster, always=lambda nodes: nodes["a"].total == 0, faults="stalls", runs=10
    )
    assert summary.faults["stall"]


def test_a_loop_that_keeps_invariants_from_being_checked_causes_a_warning(tmp_path):
    script = "import threading\nthreading.Timer(9, print).start()\nwhile True: pass"
    options = {"faults": (), "runs": 1, "duration": 10 * MS, "settle": MS}
    with pytest.warns(UserWarning, match="busy loop"):
        check_protocol(cluster_of(tmp_path, a=script), always=lambda nodes: True, **options)


@pytest.mark.parametrize(("name", "is_kill"), [("crashes", True), ("power failures", False)])
def test_every_stage_tells_kills_from_power_failures(tmp_path, name, is_kill):
    crashes = []

    def note(run):
        crashes.extend(each for each in struck(run) if isinstance(each, Crash))

    script = """
    import socket
    socket.socket(type=socket.SOCK_DGRAM).sendto(b"hello", ("a", 7000))
    """
    member = cluster_of(tmp_path, a=script).members["a"]
    check_protocol(dict.fromkeys("abc", member), check=note, faults=[name, "partitions"], runs=10)
    assert {each.survival is Survival.ALL for each in crashes} == {is_kill}


IN_SANDBOX = """
from distlab.core.cluster import Cluster
from distlab.grade.solution import load_lab
from distlab.grader.sandbox.solution import load_sandboxed
from distlab.hosted.labs import script
from distlab.testing import *
lab = load_lab("lab14_sockets")
solution = load_sandboxed(lab, next(part for part in lab.parts if "office" in part.modules))
for time in (0, 1000):
    with solution.limited():
        plan = Plan.of((At(time), Stall("a", 5000, "office.py:6", at_store=True)))
        simulation = Simulation(Cluster({"a": script(solution, "office")}), plan)
        simulation.run(100_000)
        print(next(simulation.trace.of(Kind.FAULT)).what.thread, *simulation.probes()["a"].output)
"""


@pytest.mark.system
def test_a_stall_strikes_in_the_sandbox(tmp_path, monkeypatch):
    project = project_with(tmp_path, ["14A"])
    (project / "labs/lab14_sockets/office.py").write_text(RACE)
    monkeypatch.setenv("DISTLAB_ROOT", str(project))
    shown = subprocess.check_output([sys.executable, "-c", IN_SANDBOX], cwd=project, text=True)
    assert shown.splitlines() == ["Thread-1 1", "Thread-2 2"]
