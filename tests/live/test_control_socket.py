"""The control socket of a running cluster, with valid and invalid clients."""

import contextlib
import socket
import stat
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from distlab.core import Ok
from distlab.core.errors import DistlabError
from distlab.live import Live
from distlab.live.supervision.control_socket import (
    Ask,
    ControlClient,
    ControlSocket,
    NotRunning,
)
from distlab.live.system.sockets import socket_folder
from tests.live.helpers import KV, eventually
from tests.programs.kv import Read, Write

pytestmark = pytest.mark.system


@pytest.fixture(scope="module")
def opened() -> Iterator[tuple[Live, ControlSocket]]:
    with Live(KV, keep_going=True) as live, ControlSocket(live) as control:
        yield live, control


@pytest.fixture
def client(opened: tuple[Live, ControlSocket]) -> Iterator[ControlClient]:
    with ControlClient(opened[1].path) as one:
        yield one


def test_a_client_starts_an_operation(client: ControlClient) -> None:
    assert client.ask("client", Write("x", "1")) == Ok(None)
    assert client.ask("client", Read("x")) == Ok("1")


def test_clients_do_not_wait_for_each_other(opened: tuple[Live, ControlSocket]) -> None:
    answers: list[object] = []

    def write(number: int) -> None:
        with ControlClient(opened[1].path) as client:
            answers.append(client.ask("client", Write(f"k{number}", "v")))

    threads = [threading.Thread(target=write, args=(n,)) for n in range(8)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(20)
    assert answers == [Ok(None)] * 8


def test_a_client_sees_the_nodes_and_may_kill_one(client: ControlClient) -> None:
    before = {node.name: node for node in client.probe().nodes}
    assert {node.state for node in before.values()} == {"up"}
    client.crash("store", 10_000)

    def is_back() -> bool:
        store = next(node for node in client.probe().nodes if node.name == "store")
        return store.state == "up" and store.life == before["store"].life + 1

    assert eventually(is_back)
    assert client.ask("client", Write("y", "2")) == Ok(None)


def test_an_invalid_request_gets_a_readable_error(client: ControlClient) -> None:
    with pytest.raises(DistlabError, match="nobody has no operation Write"):
        client.ask("nobody", Write("x", "1"))
    with pytest.raises(DistlabError, match="store has no operation Write"):
        client.ask("store", Write("x", "1"))
    with pytest.raises(DistlabError, match="there is no node nobody"):
        client.crash("nobody", 1)
    with pytest.raises(DistlabError, match=r"Write: .*key"):
        client._request(Ask("client", "Write", b"\x81\xa3key\x01"))
    with pytest.raises(DistlabError, match="has no operation os:system"):
        client._request(Ask("client", "os:system", b""))


@settings(max_examples=60, deadline=None, suppress_health_check=list(HealthCheck))
@given(st.binary(min_size=1, max_size=60))
def test_garbage_closes_only_its_own_connection(
    opened: tuple[Live, ControlSocket], data: bytes
) -> None:
    with socket.socket(socket.AF_UNIX) as stranger:
        stranger.connect(str(opened[1].path))
        stranger.sendall(data)
        stranger.shutdown(socket.SHUT_WR)
        stranger.settimeout(30)
        with contextlib.suppress(ConnectionResetError):
            while stranger.recv(100):  # ZeroMQ's greeting comes first
                pass
    with ControlClient(opened[1].path) as client:
        assert client.ask("client", Read("nothing")) == Ok(None)


def test_after_an_interrupted_request_the_next_one_gets_its_own_reply(client, monkeypatch):
    def interrupt(event):
        raise KeyboardInterrupt

    with monkeypatch.context() as patch:
        patch.setattr(client._socket, "_wait_for", interrupt)
        with pytest.raises(KeyboardInterrupt):
            client.ask("nowhere", Read("x"))
    assert client.ask("client", Read("nothing")) == Ok(None)


def test_the_socket_file_of_a_killed_cluster_is_not_waited_for():
    with socket_folder() as folder:
        with socket.socket(socket.AF_UNIX) as dead:
            dead.bind(str(folder / "door"))
        with pytest.raises(NotRunning):
            ControlClient(folder / "door")


def test_the_socket_is_private_and_is_removed_with_the_run() -> None:
    with Live(KV) as live:
        with ControlSocket(live) as control, ControlClient(control.path) as client:
            assert stat.S_IMODE(control.path.parent.stat().st_mode) == 0o700
            assert client.probe().nodes
            control.__exit__(None, None, None)
            with pytest.raises(NotRunning):
                client.probe()
        assert not control.path.parent.exists()
    with pytest.raises(NotRunning):
        ControlClient(Path("/nonexistent/door"))
