"""The sockets between two nodes."""

import pytest

from distlab.live.system.sockets import socket_folder
from distlab.live.wire.curve import new_keys
from distlab.live.wire.transport import DATAGRAM, Transport, TransportConfig


@pytest.fixture
def start():
    """Return a function that opens an incarnation's sockets."""
    opened = []

    def start(name, incarnation=0, keys=()):
        bind = "tcp://127.0.0.1:*" if keys else f"ipc://{folder}/{name}{incarnation}"
        config = TransportConfig(bytes(8), ["a", "b"], bind, "", *keys)
        opened.append(Transport(config, name, incarnation, lambda *dropped: None))
        return opened[-1]

    with socket_folder() as folder:
        yield start
        for transport in opened:
            transport.close(0)


def send(transport, blob):
    transport.send(DATAGRAM, "b", blob)
    transport.flush()


def received(transport, count):
    frames = []
    while len(frames) < count and transport.incoming.poll(20_000):
        frames += next(transport.receive())
    return [bytes(blob) for _, blob in frames]


def test_packets_of_all_sizes_arrive_in_order_at_the_zeromq_socket(start):
    a, b = start("a"), start("b")
    a.peer_up("b", 0, b.endpoint)
    blobs = [bytes(size) for size in (1, 100_000, 2, *range(600))]
    for blob in blobs:
        send(a, blob)
    assert received(b, len(blobs)) == blobs


def test_a_datagram_is_dropped_at_a_full_queue_and_no_later_incarnation_gets_the_queue(start):
    a, b = start("a"), start("b", incarnation=1)
    a.peer_up("b", 0, f"{b.endpoint}-gone")
    for _ in range(1200):
        send(a, b"old")
    assert a.drops == {"queue full": 200}
    a.peer_up("b", 1, b.endpoint)
    send(a, b"new")
    assert received(b, 1) == [b"new"]


def test_a_server_with_keys_names_a_zap_domain_and_admits_a_member(start):
    keys = new_keys()
    a, b = start("a", keys=keys), start("b", keys=keys)
    assert b.incoming.zap_domain
    a.peer_up("b", 0, b.endpoint)
    send(a, b"hello")
    assert received(b, 1) == [b"hello"]


def test_a_receiver_that_stops_early_knows_that_it_must_continue(start):
    a, b = start("a"), start("b")
    a.peer_up("b", 0, b.endpoint)
    assert list(b.receive()) == []
    assert not b.may_have_packets
    send(a, b"first")
    assert received(b, 1) == [b"first"]
    assert b.may_have_packets
