"""``distlab play`` opens a user's own protocol, in a directory without a course."""

import contextlib
import json
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from distlab.cli.play.server import PlayServer
from distlab.cli.play.session import Request, Subject
from distlab.cli.protocol_call import ProtocolCall
from distlab.grade.project.commands import without_make
from tests.cli.test_play import settled
from tests.command_line import COMMAND

pytestmark = pytest.mark.system

NODES = """
from distlab.core import Message, Node, Ok, Operation
from distlab.testing import check_protocol

class Increment(Operation):
    pass

class Add(Message):
    pass

class Client(Node):
    def on_increment(self, increment: Increment, ticket):
        self.send("server", Add())
        self.finish(ticket, Ok())

class Server(Node):
    count: int = 0

    def on_add(self, add: Add, sender):
        self.count += 1

    def probe(self):
        return self.count

def at_most_once(run):
    assert run.probes["server"] or run.time > 1  # fails only in an unfinished run
    assert run.probes["server"] <= 1

def check(faults=("messages",), runs=5, **more):
    nodes, calls = {"client": Client, "server": Server}, [(0, "client", Increment())]
    check_protocol(nodes, lambda random: calls, at_most_once, faults=faults, runs=runs, **more)
"""
TEST = """
import pathlib, pytest
from counter import check

@pytest.fixture
def resource():
    yield
    pathlib.Path("released").touch()

@pytest.mark.parametrize("faults", [[], ["messages"]], ids=["calm", "a/b c"])
def test_counter(faults, resource):
    check([])
    check(faults)
"""
START = Request(Subject("protocol"))


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    Path("counter.py").write_text(NODES)
    Path("test_counter.py").write_text(TEST)


def output_of(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    return " ".join((done.stdout + done.stderr).split())


def script(text):
    Path("script.py").write_text(f"from counter import check\n{text}\n")
    return ProtocolCall.named("script.py", 0)


@contextlib.contextmanager
def opened(browser, command):
    words = [*COMMAND, *shlex.split(command)[1:]]
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as server:
        try:
            with browser.new_page() as page:
                page.goto(next(line.split()[1] for line in server.stdout if "http:" in line))
                settled(page)
                yield page
        finally:
            server.terminate()


def test_the_reported_command_opens_the_failure_and_so_does_its_link(browser):
    command = re.search(r"make play ID=\w+", output_of(sys.executable, "-m", "pytest"))[0]
    Path("released").unlink()
    with opened(browser, without_make(command)) as page:
        assert page.title() == "test_counter.py::test_counter[a/b c], call 2"
        assert "broken" in page.inner_text("#status")
        settled(page, "#save")
        link = page.input_value("#link")
    assert Path("released").exists()
    assert "name its test" in output_of(*COMMAND, "play", "--link", link.split()[-1])
    with opened(browser, link) as page:
        assert "broken" in page.inner_text("#status")
        Path("counter.py").write_text(NODES.replace("+= 1", "= 1"))
        page.locator("#status", has_text="new code").wait_for()
        assert "broken" not in page.inner_text("#status")


def test_a_steered_run_of_a_script_is_saved_as_an_id_and_a_scenario():
    with PlayServer(START, script("check()")) as server:
        shown = {"scenario": ""}
        for move in [("message 0", "Duplicate"), ("save",)]:
            shown = json.loads(server.ask(Request(START.subject, shown["scenario"], 1, move)))
    assert "still broken" in output_of(*COMMAND, "replay", "--id", shown["id"])
    call = script(shown["snippet"] + "check(scenarios=[SCENARIO], runs=0)")
    assert "ProtocolFailure" in output_of(sys.executable, "script.py")
    with PlayServer(START, call) as server:
        shown = json.loads(server.ask(Request(START.subject, move=("schedule", 0))))
    assert shown["faults"][0]["moves"] == ["Remove"]


@pytest.mark.parametrize("parameters", ["nodes", "nodes, memory"])
def test_a_broken_invariant_opens_at_its_step(parameters):
    syncing = "+= 1; self.disk.append('log', add); self.disk.sync('log')"
    Path("counter.py").write_text(NODES.replace("+= 1", syncing))
    call = script(f"check(always=[lambda {parameters}: nodes['server'].count == 0])")
    with PlayServer(START, call) as server:
        at = json.loads(server.ask(Request(START.subject, move=("failure", "invariant"))))
        later = json.loads(server.ask(Request(START.subject, at["scenario"], at["time"] + 50_000)))
    assert at["failure"]
    assert at["before"]["server"]["fields"]["count"]["text"] == "0"
    assert at["nodes"][1]["state"]["fields"]["count"]["text"] == "1"
    assert later["promises"][0]["status"] == "broken"
    assert at["time"] < at["end"]


def test_a_node_that_crashes_forever_is_down_at_the_end():
    call = script("from distlab.grade.failure_model import *\ncheck([permanent_crashes('client')])")
    with PlayServer(START, call) as server:
        shown = {"scenario": ""}
        for move in [("client", "Crash forever"), ("finish",)]:
            shown = json.loads(server.ask(Request(START.subject, shown["scenario"], 1, move)))
    assert [(bool(node["state"]), node["moves"]) for node in shown["nodes"]] == [
        (False, []),
        (True, []),
    ]


def test_a_request_cannot_choose_the_code():
    file = script("open('ran', 'w')").file
    request = Request(Subject("protocol", file, file, file, file))
    with PlayServer(START, ProtocolCall.named("test_counter.py", 0)) as server:
        assert json.loads(server.ask(request))["title"] == "test_counter.py::test_counter[calm]"
        assert b"other code" in server.ask(Request(Subject("0", "A")))
    with PlayServer(Request(Subject("0", "A"))) as server:
        assert b"other code" in server.ask(request)
    assert not Path("ran").exists()


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--test missing.py", "no Python file"),
        ("--test counter.py", "ended before that call"),
        ("--test test_counter.py::typo", "not found"),
        ("--test test_counter.py --solution reference", "takes no"),
    ],
)
def test_a_wrong_test_is_explained(options, message):
    assert message in output_of(*COMMAND, "play", *options.split())
