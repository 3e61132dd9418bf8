"""Invalid traffic on a node's sockets is counted and dropped, and keys block unauthorized peers."""

from collections.abc import Iterator
from contextlib import contextmanager

import pytest
import zmq
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from zmq.utils.monitor import recv_monitor_message

from distlab.core import Address, Ok
from distlab.core.codec import encode
from distlab.live import Live
from distlab.live.wire.curve import is_local, new_keys
from distlab.live.wire.envelope import Envelope, seal
from tests.live.helpers import ECHO, ECHO_ONCE, ask, probe
from tests.programs import echo

Socket = zmq.Socket[bytes]


@contextmanager
def stranger(kind: int, endpoint: str, **options: bytes) -> Iterator[Socket]:
    context: zmq.Context[Socket] = zmq.Context()
    socket = context.socket(kind)
    socket.linger = 0
    for name, value in options.items():
        setattr(socket, name, value)
    socket.connect(endpoint)
    try:
        yield socket
    finally:
        context.destroy(linger=0)


def server_endpoint(live: Live) -> str:
    return live._supervisor.slots[Address("server")].endpoint


def ping(live: Live, **changes: int) -> bytes:
    """Build a client-to-server packet with these envelope fields overridden."""
    honest = Envelope(0, 0, 1, 0, 0, 0, 0, 0, 7, b"Ping")
    packet, _ = seal(
        live._launch_spec.key, [(replace(honest, **changes), encode(echo.Ping(1, "x")))]
    )
    return packet


frames = st.lists(st.binary(max_size=120), min_size=1, max_size=3)


@pytest.mark.system
@pytest.mark.parametrize("proxied", [False, True])
def test_frames_from_unknown_senders_are_counted_and_dropped(proxied: bool) -> None:
    with Live(ECHO, proxied=proxied) as live:
        endpoint = live._supervisor.proxy_endpoint if proxied else server_endpoint(live)
        whole = ping(live)
        sent = 0
        with stranger(zmq.DEALER if proxied else zmq.PUSH, endpoint) as socket:

            @settings(max_examples=150, deadline=None, suppress_health_check=list(HealthCheck))
            @given(frames, st.booleans(), st.data())
            def attack(parts: list[bytes], knows_key: bool, data: st.DataObject) -> None:
                nonlocal sent
                cut = data.draw(st.integers(0, len(whole) - 1))
                parts[0] = (whole[:cut] if knows_key else b"") + parts[0]
                socket.send_multipart(parts)
                sent += 1

            attack()
            assert live.wait(lambda: bool(live.probes()) and sum(live.tally.values()) >= sent * 0.9)
        assert ask(live, "client", echo.Echo("still here")) == Ok("still here")
        assert live.incarnation("server") == 0
        assert live.failures == []


@pytest.mark.system
@pytest.mark.parametrize(
    ("changes", "why"),
    [
        ({"to": 1}, "misdirected"),
        ({"source": 9}, "misdirected"),
        ({"to_incarnation": 5}, "stale"),
        ({"kind": 3, "session": 99}, "session over"),
        ({"kind": 9}, "malformed"),
    ],
)
def test_well_formed_frames_that_are_out_of_place_are_dropped(
    changes: dict[str, int], why: str
) -> None:
    with Live(ECHO) as live, stranger(zmq.PUSH, server_endpoint(live)) as socket:
        socket.send(ping(live, **changes))
        assert live.wait(
            lambda: live.probes() == {"server": 0, "client": None} and live.tally == {why: 1}
        )


@pytest.mark.system
def test_the_proxy_does_not_trust_a_claimed_identity() -> None:
    with Live(ECHO, proxied=True) as live:
        endpoint = live._supervisor.proxy_endpoint
        with stranger(zmq.DEALER, endpoint, routing_id=b"mallory#0") as socket:
            socket.send(ping(live))
            assert live.wait(lambda: probe(live, "server") == 0 and bool(live.tally))
            assert live.tally == {"misdirected": 1}


# -- keys -------------------------------------------------------------------------------------------------------------


def test_only_local_endpoints_may_omit_keys() -> None:
    assert [is_local(host) for host in ("127.0.0.1", "::1", "localhost")] == [True] * 3
    assert [is_local(host) for host in ("0.0.0.0", "10.1.2.3", "example.org", "*")] == [False] * 4


@pytest.mark.system
@pytest.mark.parametrize("proxied", [False, True])
def test_remote_endpoints_admit_only_members(proxied: bool) -> None:
    with Live(ECHO_ONCE, bind="0.0.0.0", proxied=proxied) as live:
        assert ask(live, "client", echo.Echo("x")) == Ok("x")
        endpoint = live._supervisor.proxy_endpoint if proxied else server_endpoint(live)
        kind = zmq.DEALER if proxied else zmq.PUSH
        packet = ping(live)
        public, secret = new_keys()
        of_the_run = {"curve_serverkey": live._launch_spec.keys[0]}
        no_keys: dict[str, bytes] = {}
        own_keys = {"curve_publickey": public, "curve_secretkey": secret, **of_the_run}
        for keys in (no_keys, own_keys):
            with stranger(kind, endpoint, routing_id=b"client#0", **keys) as socket:
                events = socket.get_monitor_socket()
                socket.send(packet)
                assert is_refused(events)
        members_keys = {
            "curve_publickey": live._launch_spec.keys[0],
            "curve_secretkey": live._launch_spec.keys[1],
            **of_the_run,
        }
        assert probe(live, "server") == 1
        with stranger(kind, endpoint, routing_id=b"client#0", **members_keys) as socket:
            socket.send(packet)
            assert live.wait(lambda: probe(live, "server") == 2)


def is_refused(events: Socket) -> bool:
    """Whether the handshake fails, as the socket's own monitor sees it."""
    refusals = {
        zmq.EVENT_HANDSHAKE_FAILED_AUTH,
        zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL,
        zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL,
    }
    while events.poll(30_000):
        what = recv_monitor_message(events)["event"]
        if what in refusals or what == zmq.EVENT_HANDSHAKE_SUCCEEDED:
            return what in refusals
    return False
