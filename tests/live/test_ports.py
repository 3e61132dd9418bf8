import socket
from itertools import islice

import pytest

from distlab.live.system import ports

pytestmark = pytest.mark.system


def test_spare_ports_differ_and_are_below_those_that_the_kernel_assigns():
    found = list(islice(ports.spare_ports(), 20))
    assert len(set(found)) == 20
    assert max(found) < 32_768


@pytest.mark.parametrize("kind", [socket.SOCK_STREAM, socket.SOCK_DGRAM], ids=["TCP", "UDP"])
def test_a_port_that_is_in_use_is_left_out(kind, monkeypatch):
    used, free = islice(ports.spare_ports(), 2)
    monkeypatch.setattr(ports, "_SPARE", [used, free])
    monkeypatch.setattr(ports, "_TRIES", 2)
    with socket.socket(type=kind) as holder:
        holder.bind(("127.0.0.1", used))
        assert list(ports.spare_ports()) == [free]
