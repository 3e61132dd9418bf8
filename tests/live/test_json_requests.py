"""JSON requests to a cluster: their replies, their limits, and who may send them."""

import gc
import json
import os
import signal
import subprocess
import sys

import pytest
import zmq
from hypothesis import given, settings
from hypothesis import strategies as st

from distlab.core.cluster import Cluster, Member
from distlab.live import ControlSocket, Live
from distlab.live.supervision import pending_requests
from distlab.live.wire import request_reply
from tests.live.helpers import ask, probe
from tests.live.json_client import call, connected
from tests.programs.mirror import Fill, Mirror, Reflect

pytestmark = pytest.mark.system

CLUSTER = Cluster({"a": Member(Mirror), "b": Member(Mirror)})


@pytest.fixture(scope="module")
def live():
    with Live(CLUSTER, record=frozenset(), restart_killed=True) as live:
        yield live


@pytest.fixture(scope="module")
def endpoint(live):
    with ControlSocket(live) as control:
        yield control.endpoint


@pytest.fixture
def socket(endpoint):
    with connected(endpoint) as socket:
        yield socket


def reflect(**args):
    return json.dumps({"node": "a", "op": "Reflect", "args": args}).encode()


def test_arguments_and_results_keep_their_values(socket):
    args = {
        "anything": {"$class": "os:system", "é": [1.5, None]},
        "count": 3,
        "data": "AP8=",
        "shapes": [{"type": "Square", "side": 2}],
        "labels": {"7": [1, {"text": "x"}]},
        "pair": [1, 2],
    }
    reply = call(socket, "a", "Reflect", **args)
    assert reply == {"outcome": "Ok", "value": {"type": "Reflect", **args}}
    assert call(socket, "a", "Grid")["value"] == {"[0,1]": {"null": "YQ==", "b": 2}}


def test_a_result_that_cannot_be_rebuilt_does_not_end_the_cluster(socket):
    assert "Unreachable" in call(socket, "a", "Misname")["reason"]
    assert call(socket, "a", "Grid")["outcome"] == "Ok"


def test_a_client_can_discover_the_operations(socket, live):
    socket.send(b'\xef\xbb\xbf{"op": "describe"}\r\n')
    node = socket.recv_json()["value"]["a"]
    assert (node["state"], node["pid"]) == ("up", live.pid("a"))
    assert "Hold(padding: str = '')" in node["operations"]
    assert live.wait(lambda: "held" in call(socket, "", "probe")["value"].get("b", ""))


INVALID = {
    "empty": (b"", "not JSON"),
    "cut off": (b'{"op": ', "not JSON"),
    "UTF-16": ('{"op": "probe"}'.encode("utf-16"), "UTF-8"),
    "Latin-1": (b'{"op": "\xe9", "id": "\xe9"}', "UTF-8"),
    "array": (b"[]", "Expected `object`"),
    "no op": (b"{}", "missing required field `op`"),
    "unknown key": (b'{"op": "Grid", "node": "a", "arg": {}}', "unknown field `arg`"),
    "no node": (b'{"op": "Grid"}', 'needs a "node"'),
    "unknown node": (b'{"op": "Grid", "node": "c"}', "Nodes with operations: a, b"),
    "unknown op": (b'{"op": "grid", "node": "a"}', "It has "),
    "timeout": (b'{"op": "probe", "timeout": -1}', "timeout"),
    "missing argument": (b'{"op": "Fill", "node": "a"}', "Fill(size: int)"),
    "wrong type": (reflect(count="1"), "`args.count`"),
    "unknown argument": (reflect(cuont=1), "`args.cuont`"),
    "in a union": (reflect(shapes=[{"type": "Circle", "side": 1}]), "`args.shapes[0].side`"),
    "in a dataclass": (reflect(labels={1: [1, {"txt": ""}]}), "`args.labels.1[1].txt`"),
    "extra item": (reflect(pair=[1, 2, 3]), "more than 2 items"),
    "own check": (reflect(count=13), "unlucky"),
    "huge number": (reflect(count=2**70), "cannot be sent"),
    "deep": (reflect(anything=0).replace(b"0", b"[" * 40 + b"]" * 40), "32 levels"),
    "very deep": (reflect(anything=0).replace(b"0", b"[" * 10**6), "32 levels"),
    "oversized": (reflect(anything="x" * (5 << 20)), "the limit is 4,194,304"),
}


@pytest.mark.parametrize("name", INVALID)
def test_an_invalid_request_is_refused_with_its_cause(socket, name):
    request, cause = INVALID[name]
    socket.send(request)
    reply = socket.recv_json()
    assert reply["outcome"] == "Refused"
    assert cause in reply["reason"]
    assert call(socket, "a", "Fill", size=1) == {"outcome": "Ok", "value": "x"}


names = st.sampled_from([*Reflect.__struct_fields__, "type", "side", "text", "1", "$"])
values = st.recursive(
    st.none() | st.integers() | st.floats() | st.text(max_size=4) | st.just("Square"),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(names, inner, max_size=3),
    max_leaves=6,
)
frames = st.binary(max_size=9) | st.just(b"msgpack")
requests = st.dictionaries(names, values, max_size=2).map(lambda args: [reflect(**args)])


def test_every_message_gets_a_reply_and_ends_no_node(socket, live):
    @settings(max_examples=200)
    @given(requests | st.lists(frames, min_size=1, max_size=20))
    def send(message):
        socket.send_multipart(message)
        reply = socket.recv()
        assert b"Refused" in reply or b'"Ok"' in reply

    send()
    assert not live.failures


def test_replies_overtake_a_slow_request_and_carry_their_ids(endpoint):
    with connected(endpoint, zmq.DEALER) as socket:
        socket.send_json({"id": "slow", "node": "a", "op": "Hold"})
        socket.send_json({"id": 1, "typo": 0})
        socket.send_json({"id": 2, "node": "a", "op": "Hold", "timeout": 0.01})
        replies = [socket.recv_json(), socket.recv_json()]
        socket.send_json({"node": "a", "op": "Release"})
        replies += [socket.recv_json(), socket.recv_json()]
    outcomes = [(reply.get("id"), reply["outcome"]) for reply in replies]
    assert outcomes == [(1, "Refused"), (2, "Info"), ("slow", "Ok"), (None, "Ok")]


def test_an_operation_outlives_its_client(endpoint, socket, live):
    with connected(endpoint) as leaving:
        leaving.send_json({"node": "a", "op": "Hold"})
        assert live.wait(lambda: probe(live, "a")["held"] == 1)
    assert call(socket, "a", "Release")["outcome"] == "Ok"


def test_a_waiting_client_learns_that_the_cluster_was_stopped():
    with Live(CLUSTER) as live, ControlSocket(live) as control, connected(control.endpoint) as own:
        own.send_json({"node": "a", "op": "Hold"})
        assert live.wait(lambda: probe(live, "a")["held"] == 1)
        control.__exit__(None, None, None)
        assert own.recv_json() == {"outcome": "Info", "reason": "the cluster was stopped"}


@pytest.mark.parametrize(("limit", "value"), [("MAX_REQUESTS", 2), ("MAX_BYTES", 2500)])
def test_a_stuck_node_refuses_requests_until_it_restarts(socket, live, monkeypatch, limit, value):
    def hold():
        args = {"padding": "x" * 1000}
        socket.send_json({"node": "b", "op": "Hold", "args": args, "timeout": 0.01})
        return socket.recv_json()["outcome"]

    monkeypatch.setattr(pending_requests, limit, value)
    assert [hold(), hold(), hold()] == ["Info", "Info", "Refused"]
    assert call(socket, "a", "Grid")["outcome"] == "Ok"
    before = live.incarnation("b")
    os.kill(live.pid("b"), signal.SIGKILL)
    assert live.wait(lambda: live.incarnation("b") > before and live.is_up("b"))
    assert hold() == "Info"
    assert call(socket, "b", "Release")["outcome"] == "Ok"


def test_large_results_are_not_kept_for_a_client_that_does_not_read(
    endpoint, socket, live, monkeypatch
):
    monkeypatch.setattr(request_reply, "MAX_UNREAD_BYTES", 2 << 20)
    expected = probe(live, "a")["filled"] + 20
    with connected(endpoint, zmq.DEALER, rcvhwm=1) as slow:
        for _ in range(20):
            slow.send_json({"node": "a", "op": "Fill", "args": {"size": 1 << 20}})
        assert live.wait(lambda: probe(live, "a")["filled"] == expected)
        assert call(socket, "a", "Fill", size=1 << 20)["outcome"] == "Ok"
        assert {slow.recv_json()["outcome"] for _ in range(20)} == {"Ok", "Info"}


@pytest.mark.parametrize("count", [2000, 100_000])
@pytest.mark.parametrize("way", ["json", "python"])
def test_calls_do_not_grow_the_supervisors_memory(socket, live, way, count):
    def blocks_after(calls):
        for _ in range(calls):
            if way == "json":
                assert call(socket, "a", "Fill", size=3)["value"] == "xxx"
            else:
                assert ask(live, "a", Fill(3)).value == "xxx"
        gc.collect()
        return sys.getallocatedblocks()

    before = blocks_after(200)
    assert blocks_after(count) - before < 1000


AS_USER = """
import os, sys, zmq
socket = zmq.Context().socket(zmq.REQ)
events = socket.get_monitor_socket(zmq.EVENT_CLOSED | zmq.EVENT_HANDSHAKE_SUCCEEDED)
os.setgroups([])
os.setgid(int(sys.argv[2]))
os.setuid(int(sys.argv[2]))
socket.connect(sys.argv[1])
print(zmq.Event(int.from_bytes(events.recv()[:2], sys.byteorder)).name, flush=True)
os._exit(0)
"""


@pytest.mark.skipif(os.getuid() != 0, reason="only root can become another user")
def test_another_user_cannot_connect_whatever_the_umask(live):
    def connect_as(user):
        command = [sys.executable, "-c", AS_USER, control.endpoint, str(user)]
        return subprocess.check_output(command, text=True, timeout=120).strip()

    umask = os.umask(0)
    with ControlSocket(live) as control:
        os.umask(umask)
        assert connect_as(0) == "HANDSHAKE_SUCCEEDED"
        assert connect_as(65534) == "CLOSED"
