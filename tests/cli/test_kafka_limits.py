"""The gateway replies to any input or closes the connection, and keeps serving other clients."""

import contextlib
import resource
import select
import struct
from concurrent.futures import ThreadPoolExecutor
from random import Random

import pytest
from kafka.record.default_records import DefaultRecordBatchBuilder

from distlab.grade.solution import load_lab
from tests.cli.kafka import Kafka, any_values, until

pytestmark = pytest.mark.system

load_lab("2")
from grading.lab2_log.shared.kafka import apis, wire  # noqa: E402


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    log = Kafka(tmp_path_factory.mktemp("kafka"))
    try:
        log.start()
        log.log("topics", "create", "odd", "--partitions", "3")
        yield log
    finally:
        print(log.stop())


@pytest.fixture
def log(running):
    """Provide the log, and check that one existing connection is served before and after each test."""
    with running.connect() as bystander:
        assert ask(bystander, 3, 1).brokers
        yield running
        assert ask(bystander, 3, 1).brokers
    assert {(node.state, node.life) for node in running.nodes().values()} == {("up", 1)}


def framed(key, version, body=b""):
    return struct.pack(">ihhih", 10 + len(body), key, version, 7, -1) + body


def received(connection):
    """Return the next response without its header, or None if the connection is closed."""
    with contextlib.suppress(ConnectionError), connection.makefile("rb") as file:
        if size := file.read(4):
            return file.read(int.from_bytes(size))[4:]
    return None


def ask(connection, key, version, /, **values):
    api = apis.APIS[key]
    is_flexible = version >= api.flexible_from
    connection.sendall(
        framed(
            key,
            version,
            b"\0" * is_flexible + wire.encoded(api.request, values, version, is_flexible),
        )
    )
    if (answer := received(connection)) is None:
        return None
    reader = wire.Reader(answer[is_flexible and key != apis.API_VERSIONS :])
    reader.version, reader.is_flexible = version, is_flexible
    return reader.read(api.answer)


def at_leader(log, topic, key, version, fields, **more):
    """Send a request about the topic's first partition to its leader, and return that partition's response.

    Retry if the leader changes, which can happen at any time on a busy machine.
    """

    def attempt():
        with log.connect() as connection:
            found = ask(connection, 3, 9, topics=[{"name": topic}])
        leaders = [partition.leader for partition in found.topics[0].partitions[:1]]
        if not (ports := [broker.port for broker in found.brokers if broker.id in leaders]):
            return None
        with log.connect(ports[0]) as connection:
            topics = [{"name": topic, "partitions": [{"index": 0, **fields}]}]
            response = ask(connection, key, version, topics=topics, **more).topics[0].partitions[0]
        return None if response.error in (3, 5, 6, 19, 20) else response

    return until(attempt)


@pytest.mark.parametrize(
    "sent",
    [
        b"GET / HTTP/1.1\r\n\r\n",
        b"\x7f\xff\xff\xff",
        b"\xff" * 4,
        bytes(4),
        framed(999, 0),
        framed(0, 99),
        framed(3, 1, b"\x7f\xff\xff\xff"),
    ],
    ids=[
        "HTTP",
        "2 GB",
        "negative",
        "empty",
        "unknown request",
        "unknown version",
        "endless array",
    ],
)
def test_an_invalid_request_closes_its_connection(log, sent):
    with log.connect() as connection:
        connection.sendall(sent)
        assert received(connection) is None


def test_a_newer_client_receives_the_supported_api_versions(log):
    with log.connect() as connection:
        connection.sendall(framed(apis.API_VERSIONS, 99))
        answer = wire.Reader(received(connection)).read(apis.APIS[apis.API_VERSIONS].answer)
    assert (answer.error, {api.key for api in answer.apis}) == (35, set(apis.APIS))


def test_a_disconnect_in_mid_request_leaves_no_state(log):
    request = framed(3, 1, b"\xff" * 4)
    for cut in range(len(request) + 1):
        with log.connect() as connection:
            connection.sendall(request[:cut])
    until(lambda: log.gateway()["connections"] == 1)


def test_a_large_request_waits_while_the_queue_is_full(log):
    with log.connect() as waiting, contextlib.ExitStack() as others:
        for _ in range(8):
            other = others.enter_context(log.connect())
            other.sendall(framed(18, 0) + (2 << 20).to_bytes(4))
            assert received(other)
        assert ask(waiting, 3, 1).brokers
        waiting.sendall(framed(18, 0, bytes(20_000)))
        assert not select.select([waiting], [], [], 0.5)[0]
        others.close()
        assert received(waiting)


def test_a_new_client_is_served_among_10_000_silent_connections(log):
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.ExitStack() as held:
        try:
            resource.setrlimit(resource.RLIMIT_NOFILE, (max(limits[0], 11_000), limits[1]))
        except ValueError:
            pytest.skip("this machine allows too few open files")
        held.callback(resource.setrlimit, resource.RLIMIT_NOFILE, limits)
        for _ in range(125):
            for _ in range(80):
                held.enter_context(log.connect())
            with log.connect() as new:
                assert ask(new, 3, 1).brokers
        assert log.gateway()["connections"] <= 500


def test_a_batch_keeps_its_bytes_and_the_broker_refuses_a_damaged_one(log):
    builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 1000)
    builder.append(0, 1_700_000_000_000, b"key", b"value", [("a", b"header")])
    batch = bytes(builder.build())

    def produce(records):
        return at_leader(log, "odd", 0, 8, {"records": records}, acks=-1, timeout=60_000).error

    for sent, error in ((batch[:-1] + b"!", 2), (batch[:-1], 87), (batch * 2, 87), (batch, 0)):
        assert until(lambda sent=sent: (code := produce(sent)) != 7 and [code]) == [error]
    assert until(lambda: at_leader(log, "odd", 1, 10, {"offset": 0}).records)[16:] == batch[16:]


def test_requests_with_odd_values_are_answered_or_closed_with_a_reason(log):
    random, before, closed = Random(1), sum(log.gateway()["closed"].values()), 0
    for key, api in [*apis.APIS.items()] * 30:
        version = random.choice(api.versions)
        values = any_values(api.request, version, random)
        with log.connect() as connection:
            closed += (
                ask(connection, key, version, **values | {"acks": values.get("acks") or 1}) is None
            )
    assert sum(log.gateway()["closed"].values()) - before == closed


def joined(connection, group, member, session):
    subscription = bytes(2) + wire.encoded(apis.SUBSCRIPTION, {"topics": ["odd"]}, 0)
    protocols = [{"name": "range", "data": subscription}]
    return ask(
        connection,
        11,
        2,
        group=group,
        member=member,
        session_timeout=session,
        rebalance_timeout=60_000,
        kind="consumer",
        protocols=protocols,
    )


def test_one_member_s_transactions_do_not_keep_a_dead_one_alive(log):
    with log.connect() as dead, log.connect() as alive, ThreadPoolExecutor(2) as pool:
        # An earlier test may have deleted the topic. This request creates it again.
        until(lambda: ask(alive, 3, 1, topics=[{"name": "odd"}]).topics[0].partitions)

        def together():
            a, b = pool.map(joined, (dead, alive), ("pair", "pair"), "ab", (3000, 60_000))
            who = {"group": "pair", "generation": b.generation, "member": b.leader}
            return len(a.members + b.members) == 2 and not ask(alive, 14, 1, **who).error and who

        who = until(together) | {"member": "b"}
        producer = {"transactional_id": "b", "timeout": 60_000}
        producer["producer_id"] = until(lambda: max(0, ask(alive, 22, 1, **producer).producer_id))
        topics = [{"name": "odd", "partitions": [{"index": 0, "offset": 1}]}]

        def is_rebalancing():
            ask(alive, 28, 3, **producer, **who, topics=topics)
            ask(alive, 26, 1, **producer, commit=True)
            return ask(alive, 12, 1, **who).error == 27

        until(is_rebalancing)
        assert until(lambda: ask(alive, 9, 3, group="pair").topics)[0].partitions[0].offset == 1
