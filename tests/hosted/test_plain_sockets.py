"""Plain sockets between members, under faults, and next to the test's real ones."""

import gc
import selectors
import socket

import pytest

from distlab.core import MS
from distlab.faults import At, Crash, Split, Survival
from distlab.hosted.members import introduced
from distlab.hosted.process import _free_unused
from distlab.hosted.sockets import dispatch
from tests.hosted.running import cluster_of, output_of

HEAD = "import asyncio, select, socket, time\n"
ACCEPT = HEAD + "it, peer = socket.create_server(('', 7000)).accept()\n"
DIAL = HEAD + "time.sleep(0.1)\nit = socket.create_connection(('a', 7000))\ntime.sleep(0.1)\n"
READ = "try:\n    while data := it.recv(99): print(data)\n    print('end')\nexcept ConnectionResetError: print('reset')"
SERVERS = [
    ACCEPT + "print(peer[0])",
    HEAD + "loop = asyncio.new_event_loop()\n"
    "show = lambda r, w: print(w.get_extra_info('peername')[0]) or w.close()\n"
    "loop.run_until_complete(asyncio.start_server(show, '', 7000))\nloop.run_forever()",
]
HOSTS = [("a", "10.0.0.2"), ("10.0.0.1", "10.0.0.2"), ("localhost", "127.0.0.1")]


@pytest.mark.parametrize(("host", "seen"), HOSTS)
@pytest.mark.parametrize("server", SERVERS, ids=["plain", "asyncio"])
@pytest.mark.parametrize(
    "dial",
    [
        "socket.create_connection(({!r}, 7000))",
        "asyncio.new_event_loop().run_until_complete(asyncio.open_connection({!r}, 7000))",
    ],
    ids=["plain", "asyncio"],
)
def test_a_server_sees_the_address_of_a_member_that_names_it(tmp_path, dial, server, host, seen):
    client = f"{HEAD}time.sleep(0.1)\nit = {dial.format(host)}\ntime.sleep(9)"
    assert output_of(introduced(cluster_of(tmp_path, a=server, b=client))) == [seen]


def test_members_with_the_same_udp_port_reach_each_other_and_themselves(tmp_path):
    script = HEAD + (
        "it = socket.socket(type=socket.SOCK_DGRAM)\nit.bind(('', 7))\ntime.sleep(0.1)\n"
        "it.sendto(b'', ('a', 7))\nprint(*sorted(it.recvfrom(1)[1][0] for _ in 'ab'))"
    )
    assert output_of(introduced(cluster_of(tmp_path, a=script, b=script))) == ["10.0.0.1 10.0.0.2"]


@pytest.mark.parametrize("seed", range(5))
def test_only_a_planned_split_causes_a_short_read(tmp_path, seed):
    cluster = cluster_of(tmp_path, a=ACCEPT + READ, b=DIAL + "it.sendall(b'hello')")
    assert output_of(cluster, seed=seed) == ["b'hello'", "end"]
    assert output_of(cluster, (At(MS), Split("b", 2)), seed=seed) == ["b'he'", "b'llo'", "end"]


def test_a_dropped_socket_closes(tmp_path):
    cluster = cluster_of(tmp_path, a=ACCEPT + READ, b=DIAL + "del it\ntime.sleep(9)")
    assert output_of(cluster) == ["end"]


def test_an_exit_with_unread_data_resets_after_the_last_write(tmp_path):
    cluster = cluster_of(tmp_path, a=ACCEPT + "it.send(b'x')\n" + READ, b=DIAL + "it.send(b'y')")
    assert output_of(cluster) == ["b'y'", "reset"]


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("mode", ["w", "rw"])
def test_a_crash_loses_buffered_data_and_leaves_no_socket(tmp_path, mode):
    client = DIAL + f"file = it.makefile({mode!r})\nfile.buffer.write(b'x')\ntime.sleep(9)"
    cluster = cluster_of(tmp_path, a=ACCEPT + READ, b=client)
    before = set(dispatch._handles)
    kill = At(500 * MS), Crash("b", unsynced=Survival.ALL)
    assert output_of(cluster, kill, until=550 * MS) == ["end"]
    gc.collect()
    _free_unused()
    gc.collect()
    assert set(dispatch._handles) <= before


def test_the_hash_of_a_subclass_comes_from_the_seed(tmp_path):
    cluster = cluster_of(tmp_path, a=HEAD + "class Own(socket.socket): pass\nprint(hash(Own()))")
    assert output_of(cluster) == output_of(cluster) != output_of(cluster, seed=1)


@pytest.mark.parametrize(
    "line",
    [
        "socket.REAL.send(b'x')",
        "socket.REAL.recv(1)",
        "select.select([socket.REAL], [], [], 0)",
        "socket.SELECTOR.select(0)",
        "socket.socket(socket.AF_UNIX)",
        "socket.socket(socket.AF_INET6)",
        "socket.socket().recvmsg(1)",
        "socket.socket().recv(1, socket.MSG_OOB)",
        "socket.socket().setsockopt(socket.SOL_SOCKET, socket.SO_RCVLOWAT, 2)",
        "import ssl; ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).wrap_socket(socket.socket(), True)",
    ],
)
def test_what_is_not_modeled_is_refused(tmp_path, monkeypatch, line):
    real, other = socket.socketpair()
    with real, other, selectors.DefaultSelector() as selector:
        real.setblocking(False)
        monkeypatch.setattr(socket, "REAL", real, raising=False)
        monkeypatch.setattr(socket, "SELECTOR", selector, raising=False)
        with pytest.raises(Exception, match="not simulated"):
            output_of(cluster_of(tmp_path, a=HEAD + line))
