"""The gateway for ZooKeeper's clients under floods and bad input: only the connection that sends it suffers."""

import struct
from contextlib import ExitStack, closing, suppress
from random import Random

import pytest
from kazoo.protocol import serialization as wire
from kazoo.security import OPEN_ACL_UNSAFE

from tests.cli.kept_log import PATIENCE, until
from tests.cli.zookeeper import Ensemble, Plain, SetWatches, framed

pytestmark = [pytest.mark.system, pytest.mark.timeout(10 * PATIENCE)]
NO_NODE, BAD_ARGUMENTS, UNIMPLEMENTED, INVALID_ACL = -101, -8, -6, -114
ROOT = wire.Exists("/", False)


@pytest.fixture(scope="module")
def ensemble(tmp_path_factory):
    ensemble = Ensemble(tmp_path_factory.mktemp("zookeeper"))
    try:
        ensemble.start()
        yield ensemble
        assert {(node.state, node.life) for node in ensemble.nodes().values()} == {("up", 1)}
    finally:
        print(ensemble.stop())


@pytest.fixture
def dial(ensemble):
    """Provide a function that opens a connection, by default with a session."""

    def dial(server=0, greet=True):
        plain = opened.enter_context(closing(Plain(ensemble.ports[server])))
        plain.granted = greet and plain.greet()
        return plain

    with ExitStack() as opened:
        yield dial


def create(path, data=b"", flags=0):
    return wire.Create(path, data, OPEN_ACL_UNSAFE, flags)


@pytest.mark.parametrize("greet", [False, True])
@pytest.mark.parametrize(
    "garbage",
    [
        b"\x7f\xff\xff\xff",
        b"\xff\xff\xff\xff",
        b"what",
        bytes(4),
        b"\0\0\0\x0c\0\0\0\1\0\0\0\4\x7f\0\0\0",
    ],
)
def test_garbage_closes_its_connection_and_no_other(dial, greet, garbage):
    bystander, sender = dial(), dial(greet=greet)
    sender.socket.sendall(garbage)
    assert sender.is_closed()
    assert bystander.ask(ROOT).error == 0


def test_error_replies_keep_request_order(dial):
    plain = dial()
    wanted = [
        (create("/order"), 0),
        (create("/order//x"), BAD_ARGUMENTS),
        (wire.GetData("order", False), NO_NODE),
        (wire.SetData("/order", bytes(1_000_000), -1), 0),
        (wire.Create("/no-acl", b"", [], 0), INVALID_ACL),
        (create("/ttl", flags=5), BAD_ARGUMENTS),
        (wire.Transaction([wire.CheckVersion("/", -1)] * 5_001), BAD_ARGUMENTS),
        (wire.Reconfig("", "", "", -1), UNIMPLEMENTED),
        (wire.Delete("/order", -1), 0),
        (wire.Close(), 0),
    ]
    plain.send(*(request for request, _ in wanted))
    assert [plain.read()[::2] for _ in wanted] == [(n, e) for n, (_, e) in enumerate(wanted, 1)]
    assert plain.is_closed()


def test_more_requests_than_a_link_holds_are_all_answered_in_order(dial):
    clients = [dial() for _ in range(6)]
    for plain in clients:
        plain.send(*[wire.SetData("/", b"", -1), ROOT] * 300)
    for plain in clients:
        assert [plain.read()[::2] for _ in range(600)] == [(n, 0) for n in range(1, 601)]


def test_more_events_than_a_link_holds_all_come_before_the_reply(dial):
    plain, paths = dial(), [f"/gone-{n}" for n in range(3_000)]
    plain.send(SetWatches(0, [*paths, "no path"], [], []), first=-8)
    assert sorted(wire.Watch.deserialize(plain.read().body, 0)[0].path for _ in paths) == sorted(
        paths
    )
    assert plain.read()[::2] == (-8, 0)


def test_a_stalled_or_departed_client_blocks_no_other_client(dial):
    deaf, leaving, bystander = dial(), dial(), dial()
    assert bystander.ask(create("/large", b"\xff" * (16 << 10))).error == 0
    for plain in (deaf, leaving):
        plain.send(*[wire.GetData("/large", True)] * 1_000)
    leaving.close()
    assert bystander.ask(wire.Sync("/")).error == 0
    assert [deaf.read().xid for _ in range(1_000)] == list(range(1, 1_001))


def test_a_burst_of_the_largest_values_reaches_every_server(dial):
    writers, value = [dial() for _ in range(10)], b"\xff" * ((1 << 20) - 100)
    for number, plain in enumerate(writers):
        plain.send(create(f"/largest-{number}", value))
    assert {plain.read().error for plain in writers} == {0}
    for plain in (dial(1), dial(2)):
        assert wire.read_buffer(plain.ask(wire.GetData("/largest-9", False)).body, 0)[0] == value


def test_a_session_moves_with_its_password_and_with_no_other(dial):
    first = dial()
    session, password = first.granted.session_id, first.granted.passwd
    assert dial(1, greet=False).greet(session, password[:-1] + b"?!").time_out == 0
    assert dial(1, greet=False).greet(session + 1, password).time_out == 0
    assert first.ask(ROOT).error == 0
    assert dial(1, greet=False).greet(session, password, timeout_ms=5_000) == first.granted
    assert first.is_closed()


def test_a_silent_client_loses_its_connection_and_then_its_session(dial):
    def short_session():
        with suppress(EOFError, OSError):  # a busy machine may exceed the timeout
            plain = dial(greet=False)
            granted = plain.greet(timeout_ms=1)
            return plain.ask(create("/silent-", flags=3)), granted, plain

    made, granted, silent = until(short_session)
    assert granted.time_out == 2_000
    assert silent.is_closed()
    other, path = dial(1), wire.read_string(made.body, 0)[0]
    until(lambda: other.ask(wire.Exists(path, False)).error == NO_NODE)
    assert dial(greet=False).greet(granted.session_id, granted.passwd).time_out == 0


def test_idle_connections_are_evicted_for_a_new_client(dial):
    before = dial()
    silent = [dial(greet=False) for _ in range(520)]
    assert dial().ask(ROOT).error == before.ask(ROOT).error == 0
    assert silent[0].is_closed()


def test_damaged_requests_leave_every_node_running(dial):
    random = Random(6)
    requests = [create("/f/a", b"x", 3), wire.Delete("/f", 0), SetWatches(1, ["/f"], ["/g"], ["/"])]
    for _ in range(40):
        plain, frame = dial(random.randrange(3)), bytearray(framed(1, random.choice(requests)))
        frame[random.randrange(4, len(frame))] = random.choice([0, 1, 47, 127, 255])
        with suppress(EOFError, OSError):
            plain.socket.sendall(frame + struct.pack(">iii", 8, 2, wire.Close.type))
            while True:
                plain.read()
    assert dial().ask(wire.Sync("/")).error == 0
