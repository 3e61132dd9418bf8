"""The stores of parts 10C and 13A as kept clusters."""

import json
import re
import shutil
import subprocess

import pytest
import zmq

from distlab.cli.program import USAGE
from tests.cli.kept_log import PATIENCE, ROOT, Project, until
from tests.cli.kept_systems import Lists, Refused, Registers, system_in
from tests.command_line import COMMAND
from tests.live.json_client import connected, run_documented_request

pytestmark = pytest.mark.system

BOTH = pytest.mark.parametrize("kind", [Registers, Lists])
HANDOUTS = {Registers: ("c", "lab10-quorums.md"), Lists: ("13a", "lab13.md")}
# This design of 13A detects a retry by its value.
OWN_FILES = {
    "lab13_design/kv.py": "grading/lab13_design/replication/variants/leaderless.py",
    "lab10_leaderless/quorums.py": "solutions/lab10_leaderless/alternative/quorums.py",
}
INVALID = {
    Registers: [{"w": 0}, {"w": 4}, {"r": -1}, {"key": "é" * 513}, {"value": "x" * 1025}],
    Lists: [{"server": "s4"}, {"value": None}, {"key": "é" * 513}, {"value": "x" * 1025}],
}


@pytest.fixture
def project(tmp_path):
    """A project in which only 10C and 13A are written."""
    shutil.copytree(ROOT / "labs", tmp_path / "labs")
    for target, source in OWN_FILES.items():
        text = re.sub(r"@variant(?s:.*?)class \w+", "class Server", (ROOT / source).read_text())
        (tmp_path / "labs" / target).write_text(text)
    return tmp_path


def send(system, request, **changes):
    return system.call(request["node"], request["op"], **request["args"] | changes)


@BOTH
@pytest.mark.parametrize(
    "solution",
    ["reference", "alternative", "own"],
)
def test_the_handouts_example_survives_invalid_requests_and_a_kill(project, kind, solution):
    part, page = HANDOUTS[kind]
    text = (ROOT / "docs/labs" / page).read_text()
    write, read = map(json.loads, re.findall(r'^\{"node".*', text, re.MULTILINE))
    with system_in(kind, project, solution) as system:
        system.start()
        for change in INVALID[kind]:
            reply = send(system, write, **change)
            assert reply["outcome"] == "Refused"
            assert f"args.{min(change)}" in reply["reason"]
        system.add()
        assert send(system, write)["outcome"] == "Ok"
        system.kill_all()
        system.options.append(f"--part={part}")
        system.start()
        system.check()
        assert f"still returns `{json.dumps(send(system, read)['value'])}`" in text
        assert run_documented_request(system)


def test_equal_values_are_all_appended(project):
    with system_in(Lists, project, "own") as system:
        system.start()
        for count in (1, 2):
            reply = system.call("client", "Append", key="k", value="a:b", server="s1")
            assert reply["value"] == ["a:b"] * count
        assert "your code in this run: 13A" in system.output()


@BOTH
@pytest.mark.parametrize("solution", ["reference", "alternative", "own"])
def test_a_kill_during_concurrent_writes_loses_no_acknowledged_one(project, kind, solution):
    node, op, writing, reading = "r1", "Put", {"w": 2, "r": 2}, {"r": 2}
    if kind is Lists:
        node, op, writing, reading = "client", "Append", {"server": "s1"}, {"server": "s2"}
    replies = []
    with system_in(kind, project, solution) as system:
        for run in range(3):
            system.start()
            with connected((system.run / "endpoint").read_text(), zmq.DEALER) as socket:
                for key in (f"{run}-{n}" for n in range(200)):
                    args = {"key": key, "value": key, **writing}
                    socket.send_json({"node": node, "op": op, "args": args, "id": key})
                replies += [socket.recv_json() for _ in range(30)]
                system.kill_all()
        system.start()
        keys = [reply["id"] for reply in replies if reply["outcome"] == "Ok"]
        assert keys
        for key in keys:
            assert system.call(node, "Get", key=key, **reading)["value"] in (key, [key])


@pytest.mark.parametrize(("kind", "node"), [(Registers, "r2"), (Lists, "s2")])
def test_a_member_that_loses_its_disk_during_a_run_stays_down(tmp_path, kind, node):
    with system_in(kind, tmp_path) as system:
        system.start()
        system.add()
        system.take_down(node)
        shutil.rmtree(system.data / node)
        system.crash(node, 0)
        until(lambda: f"{node} stays down" in system.output())
        run_documented_request(system)
        system.kill_all()
        shutil.rmtree(system.data / "_inventory")
        with pytest.raises(Refused, match=f"{node} has lost data"):
            system.start()


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--lab=13 --part=b --keep", "part b cannot be kept running: remove PART to run 13A"),
        ("--lab=10 --part=d", "cover only 10C, 10F. To use 10C yourself, run .*(KEEP=1|--keep)"),
    ],
)
def test_another_part_gets_the_names_of_those_that_run(tmp_path, options, message):
    command, environment = [*COMMAND, "live", *options.split()], Project(tmp_path).environment
    done = subprocess.run(
        command, env=environment, capture_output=True, text=True, check=False, timeout=PATIENCE
    )
    assert done.returncode == USAGE
    assert re.search(message, " ".join(done.stderr.split()))
