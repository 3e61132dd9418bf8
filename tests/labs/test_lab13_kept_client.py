"""The client of lab 13's kept cluster does not overload the servers."""

from importlib import import_module

from distlab.core.solo import Solo
from distlab.grade.solution import load_lab, load_whole


def test_operations_beyond_the_limit_wait_in_order():
    load_whole(load_lab("13"), "reference")
    kept = import_module("grading.lab13_design.playground.client")
    client = Solo(
        kept.KeptClient, import_module("labs.lab13_design.protocol").ServerConfig(("s1",))
    )
    tickets = [client.call(kept.Get("k", "s1"))[0] for _ in range(kept.MAX_IN_FLIGHT + 2)]
    assert list(client.node.pending) == tickets[:-2]
    client.deliver(kept.Reply(tickets[0], ()), sender="s1")
    assert list(client.node.pending) == tickets[1:-1]
