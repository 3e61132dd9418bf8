"""A node that waits for its transport's descriptor misses no packet."""

import select
from collections.abc import Iterator

import pytest

from distlab.live.child_protocol import TransportConfig
from distlab.live.envelope import DATAGRAM
from distlab.live.sockets import socket_folder
from distlab.live.transport import Transport


@pytest.fixture
def pair() -> Iterator[tuple[Transport, Transport]]:
    with socket_folder() as folder:
        a, b = (
            Transport(TransportConfig(bytes(8), ["a", "b"], f"ipc://{folder}/{name}", "", b"", b""), name, 0, print)
            for name in "ab"
        )  # fmt: skip
        a.peer_up("b", 0, b.endpoint)
        yield a, b
        a.close(0)
        b.close(0)


def test_packets_are_found_by_who_takes_one_at_a_time_and_waits_as_it_is_told(pair) -> None:
    a, b = pair
    sent = [b"%d" % number for number in range(100)]
    for blob in sent:
        a.send(DATAGRAM, "b", blob)
        a.flush()
    came = []
    while len(came) < len(sent):
        assert b.has_unannounced() or select.select([b.fileno], [], [], 10)[0]
        came += [blob for _, blob in next(b.receive(), ())]
    assert came == sent
    assert not b.has_unannounced()
