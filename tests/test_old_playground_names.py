"""The playgrounds' names, and some keywords whose meaning changed, work as in release 0.1.0."""

import queue
import socket
from importlib import import_module
from types import SimpleNamespace

import pytest

from distlab.cli.student.watch import last_of, stamp
from distlab.cli.views.explained import explained
from distlab.grade.playground import HOST, free_ports
from distlab.grade.solution import load_lab, load_whole
from distlab.grader.failures import prints
from distlab.grader.reports.result import Break, PartResult, PromiseResult, State
from distlab.old_names import OldNames, full_name
from distlab.old_names.tables import MEMBERS, NAMES, PLAYGROUND_MODULES
from distlab.sim import Simulation
from tests.stored import unpack

pytestmark = pytest.mark.filterwarnings("ignore:.* is deprecated")
LOG, ZOOKEEPER = "grading.lab2_log.playground.", "grading.lab6_coordination.playground."


@pytest.fixture
def solution():
    """Lab 2's reference solution. Lab 6's is loaded too."""
    load_whole(load_lab("6"), "reference")
    return load_whole(load_lab("2"), "reference")[0]


def test_every_old_name_and_member_leads_to_one_that_exists(solution):
    load_lab("3")
    load_lab("4")
    for module in (name for name in NAMES if name.startswith("grading.")):
        for name in NAMES[module]:
            with pytest.warns(DeprecationWarning, match=name):
                getattr(import_module(module), name)
    for module in (name for name in MEMBERS if name.startswith("grading.")):
        for path, today in MEMBERS[module].items():
            owner = getattr(import_module(module), path.partition(".")[0])
            place, _, name = today.rpartition(":")
            assert hasattr(owner, path.partition(".")[2])
            found = import_module(place) if place else owner
            assert hasattr(found, name) or name in owner.state_fields, path


def test_a_moved_module_is_the_same_under_both_names(solution):
    submodule = {LOG + "kafka.wire": "grading.lab2_log.shared.kafka.wire"}
    for old, new in (PLAYGROUND_MODULES | submodule).items():
        with pytest.warns(DeprecationWarning, match=old):
            assert import_module(old) is import_module(full_name(new))


def test_an_older_course_directory_keeps_its_own_modules(solution, tmp_path):
    import_module("grading.lab2_log.playground")
    (tmp_path / "topics.py").touch()
    (tmp_path / "kafka/__pycache__").mkdir(parents=True)  # an update may leave this behind
    assert OldNames().find_spec(LOG + "topics", [str(tmp_path)]) is None
    assert OldNames().find_spec(LOG + "kafka", [str(tmp_path)]) is not None


def test_a_controller_and_its_subclass_have_the_old_members(solution):
    controllers = import_module(LOG + "controllers")
    simulation = Simulation(import_module(LOG + "cluster").playground(solution).cluster)
    simulation.run(1)
    node, request = simulation.up["c1"].node, controllers.CreateTopic(1, "orders", 1, 1, 1)
    node.changing[controllers.Recheck("gateway", 1)] = request
    assert node.making == {"orders": (request, "gateway")}
    node.on_making(controllers.Making("orders"))
    assert node.making == {}  # an inactive controller drops the request

    class Mine(controllers.Topics):
        pass

    assert Mine.on_making is controllers.Topics.on_making


def test_the_backend_learns_states(solution):
    backend = import_module(LOG + "kafka.backend").Backend(None, None)
    first, second = (SimpleNamespace(partition=f"orders-{n}", version=0) for n in range(2))
    backend.learn([first])
    backend.learn(states=iter([second]))
    assert backend.states == {"orders-0": first, "orders-1": second}


@pytest.mark.parametrize("by_name", [True, False])
def test_ports_post_their_work(solution, by_name):
    work, accepted, ports = queue.Queue(), [], free_ports(["s1"], "", 0)

    def accept(name, stream):
        accepted.append(name)
        stream.close()

    arguments, keywords = ((), {"post": work.put}) if by_name else ((work.put,), {})
    import_module(ZOOKEEPER + "ports").Ports(ports, accept, *arguments, **keywords)
    with socket.create_connection((HOST, ports["s1"])):
        work.get(timeout=60)()
    assert accepted == ["s1"]


def test_the_gateway_accepts_a_plain_reply(solution):
    gateway, answers = import_module(ZOOKEEPER + "gateway"), []
    node = SimpleNamespace(on_answer=lambda answer, server: answers.append(answer))
    gateway.Gateway.on_reply(node, gateway.p.Reply(1, 2, 3, gateway.p.Result(data="abc")), "s1")
    assert answers == [gateway.Answer(1, 2, 3, gateway.Result(data="abc", length=3))]


def test_the_keywords_of_watch(tmp_path, monkeypatch):
    monkeypatch.setenv("DISTLAB_ROOT", str(unpack("c111e9d9", "student/", tmp_path)))
    file = tmp_path / ".distlab/runs/af848c.json"
    file.write_text(file.read_text().replace("mutant:span-is-the-request", "own"))
    assert last_of(lab="lab0_rpc").promise == "OP-S1"
    (tmp_path / "echo.py").touch()
    assert list(stamp(folder=tmp_path)) == [str(tmp_path / "echo.py")]


def test_printed_lines():
    promise = PromiseResult("OP-S1", "", 1, State.FAILED, 1, Break("", "", printed=("saved",)))
    assert prints.printed(None, None, promise) == ["saved"]
    part = PartResult("C", "", (), (promise,))
    assert "<pre>given</pre>" in explained(part, prints=lambda promise: ["given"])
    assert "<pre>given</pre>" in explained(part, (), {}, lambda promise: ["given"])
