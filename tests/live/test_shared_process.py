"""Nodes that share a process behave like separate nodes, except that they end and restart together."""

import os
import signal

import pytest
from msgspec.structs import replace

from distlab.core import SECOND, Ok
from distlab.core.cluster import Cluster, Member
from distlab.core.errors import ScenarioError
from distlab.faults import At, Fault, Plan, Twin
from distlab.live import Live
from distlab.trace import Kind
from tests.live.helpers import KV, MINUTE, STREAM, ask, restart
from tests.programs import kv, streamer


def shared(cluster, **others):
    members = {name: replace(one, process="both") for name, one in cluster.members.items()}
    return Cluster({**members, **others})


@pytest.mark.system
@pytest.mark.parametrize("proxied", [False, True])
def test_a_message_within_a_process_waits_for_the_senders_sync(proxied):
    record = frozenset((Kind.SYNCED, Kind.DELIVER))
    with Live(shared(KV), record=record, proxied=proxied) as live:
        assert ask(live, "client", kv.Write("x", "1")) == Ok()
        assert live.pid("client") == live.pid("store")
    events = live.trace.of(Kind.SYNCED, Kind.DELIVER)
    kinds = [e.kind for e in events if e.kind == Kind.SYNCED or isinstance(e.what, kv.Done)]
    assert kinds.index(Kind.SYNCED) < kinds.index(Kind.DELIVER)


@pytest.mark.system
def test_a_session_within_a_process_carries_more_than_its_window_in_order():
    with Live(shared(STREAM), record=frozenset()) as live:
        assert ask(live, "source", streamer.Stream(3_000)) == Ok(3_000)


@pytest.mark.system
def test_killing_one_node_kills_its_process_and_all_its_nodes_restart():
    with Live(shared(KV, outside=KV.members["client"])) as live:
        assert ask(live, "client", kv.Write("x", "1")) == Ok()
        restart(live, "client")
        assert ask(live, "outside", kv.Read("x")) == ask(live, "client", kv.Read("x")) == Ok("1")
        assert [live.incarnation(name) for name in ("store", "client", "outside")] == [1, 1, 0]
    assert sorted(event.node for event in live.trace.of(Kind.CRASH)) == ["client", "store"]


@pytest.mark.system
def test_pausing_one_node_pauses_its_process_until_it_is_healed():
    with Live(shared(KV)) as live:
        live.pause("store", MINUTE)
        assert live.wait(lambda: [row.state for row in live.rows()] == ["paused", "paused"])
        call = live.call("client", kv.Write("x", "1"))
        live.heal()
        assert live.wait(lambda: call.outcome == Ok())
        assert [row.state for row in live.rows()] == ["up", "up"]


@pytest.mark.system
def test_an_error_is_reported_for_its_own_node_only():
    with Live(shared(KV), keep_going=True) as live:
        live.call("client", streamer.Stream(1))
        assert live.wait(lambda: live.pid("store") is None and live.pid("client") is None)
        assert [failure.address for failure in live.failures] == ["client"]


@pytest.mark.system
def test_a_kill_from_outside_is_a_failure_of_every_node_of_the_process():
    with Live(shared(KV), keep_going=True) as live:
        os.kill(live.pid("store"), signal.SIGKILL)
        assert live.wait(lambda: {one.address for one in live.failures} == {"store", "client"})


def test_what_a_shared_process_cannot_do_is_refused_before_the_run():
    with pytest.raises(ScenarioError, match="Twin"):
        Live(shared(KV), Plan((Fault(At(0), Twin("store", SECOND)),)))
    with pytest.raises(ScenarioError, match="at most 6"):
        Live(Cluster({f"n{n}": Member(kv.Store, process="all") for n in range(7)}))
