"""A machine of lab 9 stays out of a group's elections while it rebuilds that group's files."""

from importlib import import_module
from types import SimpleNamespace
from unittest import mock

import pytest

from distlab.grade.solution import load_lab, load_whole
from distlab.live import Inventory

PACKAGE = "grading.lab9_store.playground"


@pytest.fixture
def module():
    load_whole(load_lab("9"), "reference")
    import_module(f"{PACKAGE}.members").load_raft("reference")
    return import_module(f"{PACKAGE}.machine")


def test_a_machine_votes_only_once_its_log_and_its_replica_have_caught_up(
    module, tmp_path, monkeypatch
):
    quorum = import_module("labs.lab2_log.quorum")
    rejection = quorum.VoteReply(2, granted=False)
    messages = [
        rejection,
        quorum.PreVote(3, 0, 0),
        quorum.PreVoteReply(2, 3, granted=True),
        quorum.RequestVote(3, 0, 0),
        quorum.VoteReply(3, granted=True),
    ]
    inventory = Inventory(tmp_path, "m2", tmp_path / "disk")
    inventory.begin_rebuilding("g1")
    machine, disk = module.Machine(), SimpleNamespace(inventory=inventory)
    machine.attach(mock.Mock(address="m2", config=module.MachineConfig({}), disk=disk))
    log, replica = SimpleNamespace(term=2, deleted_index=5), SimpleNamespace()
    machine.guests = {"log-g1b": SimpleNamespace(node=log), "g1b": SimpleNamespace(node=replica)}
    monkeypatch.setattr(module.Raft, "probe", lambda node: node)

    def sent_by(group, last_term, applied):
        log.last_term, replica.applied = last_term, applied
        with mock.patch.object(module.Host, "route") as route:
            for message in messages:
                machine.route(f"log-{group}b", f"log-{group}a", message)
        return [call.args[-1] for call in route.call_args_list]

    assert sent_by("g2", last_term=0, applied=0) == messages
    assert sent_by("g1", last_term=1, applied=5) == [rejection]
    assert sent_by("g1", last_term=2, applied=4) == [rejection]
    assert sent_by("g1", last_term=2, applied=5) == messages
    assert not inventory.rebuilding
