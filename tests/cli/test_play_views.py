"""What ``distlab play`` shows, hides and jumps to."""

import socket

import pytest

from distlab.cli.play.hiding import Hidden
from distlab.cli.play.session import Request, Session, Subject
from distlab.cli.play.trees import tree_of
from distlab.cli.program import run
from distlab.grade.solution import load_definition


def asker(lab, part="", scene=""):
    session = Session(load_definition(lab), Subject(lab, part, "reference", scene=scene))
    scenario = session.answer(Request(session.subject))["scenario"]
    return lambda time, *move, **hidden: session.answer(
        Request(session.subject, scenario, time, move, Hidden(**hidden))
    )


def test_numbered_records_with_ballots_are_a_log_under_any_name():
    class Vote:
        def __init__(self):
            self.ballot, self.itself = 3, self

    assert tree_of("mine", {0: Vote(), 2: Vote()}).is_log
    assert not tree_of("peers", ["a", "b"]).is_log


def test_going_back_passes_over_heartbeats():
    ask = asker("2", scene="raft")
    view = ask(2_000_000, "back", heartbeats=True)
    assert 0 < view["time"] < 900_000 < ask(2_000_000, "back")["time"]


@pytest.mark.parametrize("hidden", [{"classes": {"RequestVote"}}, {"nodes": {"s3"}}])
def test_hidden_events_are_not_drawn(hidden):
    ask = asker("2", scene="raft")

    def names(view):
        return {event[key] for event in view["events"] for key in ("what", "node")}

    assert names(ask(300_000)) - names(ask(300_000, **hidden)) >= next(iter(hidden.values()))


def test_an_election_and_a_result_are_interesting():
    ask = asker("13", "A")
    elected = ask(0, "interesting")
    assert any(node["isLeader"] for node in elected["nodes"])
    view = ask(elected["time"], "interesting")
    assert [e["time"] for e in view["events"] if e["kind"] == "return"] == [view["time"]]


def test_the_parts_known_bugs_are_offered():
    view = asker("13", "A")(0)
    assert "forgets-its-promise" in view["bugs"]


def test_without_arguments_the_scenes_are_listed(capsys):
    assert run(["play"]) == 0
    assert "Break a Raft cluster" in capsys.readouterr().out


@pytest.mark.system
def test_a_port_in_use_is_explained(capsys):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        assert run(["play", "--part", "0a", "--port", str(taken.getsockname()[1])]) != 0
    assert "choose another" in "".join(capsys.readouterr())
