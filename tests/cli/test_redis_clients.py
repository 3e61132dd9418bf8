"""Third-party Redis clients work with the live store of lab 9, also during faults, moves and merges."""

import itertools
import os
import random
import re
import shutil
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import redis
from redis.crc import key_slot

from distlab.check.isolation import Level, isolation
from distlab.check.linear import KEY_VALUE, linearizable
from tests.cli import redis_reference
from tests.cli.kept_log import PATIENCE, until
from tests.cli.redis_store import GROUPS, HOST, MACHINES, Load, Store

MB = 1 << 20
MEMTABLE_LIMIT = 1 * MB
FILL_STEP = 4 * MEMTABLE_LIMIT
pytestmark = [pytest.mark.system, pytest.mark.timeout(5 * PATIENCE)]
needs_tools = pytest.mark.skipif(not shutil.which("redis-cli"), reason="needs redis-tools")


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    store = Store(tmp_path_factory.mktemp("redis"))
    try:
        store.start()
        yield store
        assert {node.state for node in store.nodes().values()} == {"up"}
    finally:
        shown = store.stop()
        print(shown)
    assert "Error" not in shown


@pytest.fixture
def gateway(store):
    with store.gateway() as client:
        yield client


def keys_of(store, group, prefix):
    owners, keys = store.owners(), (f"{prefix}-{number}" for number in range(100_000))
    return (key for key in keys if owners[key_slot(key.encode()) // 1024] == group)


def one_key_per_group(store, prefix):
    return [next(keys_of(store, group, prefix)) for group in GROUPS]


def run_tool(*command, given=""):
    done = subprocess.run(
        list(map(str, command)), input=given, capture_output=True, text=True, timeout=PATIENCE
    )
    assert (done.returncode, done.stderr) == (0, ""), done.stdout
    return done.stdout


def exchange(port, data):
    """Send bytes, and return the reply's first line."""
    with socket.create_connection((HOST, port), PATIENCE) as client, client.makefile("rb") as file:
        client.sendall(data)
        return file.readline()


@needs_tools
def test_redis_cli_follows_redirects(store):
    port, keys = store.ports["m1"]["g1"], one_key_per_group(store, "cli")
    assert run_tool("redis-cli", "-p", port, "get", keys[1]).startswith("MOVED")
    script = "".join(f"set {key} 4\nincr {key}\nappend {key} x\nget {key}\n" for key in keys)
    lines = run_tool("redis-cli", "-c", "-p", port, given=script).splitlines()
    assert [line for line in lines if not line.startswith("->")] == ["OK", "5", "2", "5x"] * 3


@needs_tools
def test_redis_benchmark_runs_in_cluster_mode(store):
    options = ["-p", store.ports["m2"]["g3"], "-c", 9, "-n", 300, "-t", "set,get,incr", "-q"]
    output = run_tool("redis-benchmark", "--cluster", *options)
    assert "Cluster has 3 master nodes" in output
    assert re.findall(r"(\w+): [\d.]+ requests per second", output) == ["SET", "GET", "INCR"]


@pytest.mark.parametrize("protocol", [2, 3])
def test_the_cluster_client_reaches_every_group(store, protocol):
    with store.cluster(protocol=protocol) as client:
        for key in one_key_per_group(store, f"cluster-{protocol}"):
            assert (client.get(key), client.incr(key, 5), client.decr(key)) == (None, 5, 4)
            assert (client.delete(key), client.delete(key)) == (1, 0)
            assert client.cluster_keyslot(key) == key_slot(key.encode())
        assert client.mset({"{user}a": "1", "{user}b": ""})
        assert client.mget("{user}a", "{user}b", "{user}c") == ["1", "", None]
        assert client.cluster_info()["cluster_state"] == "ok"
        assert len(client.cluster_shards()) == len(client.get_primaries()) == 3
    assert exchange(store.ports["m1"]["g1"], b"mget a b\r\n").startswith(b"-CROSSSLOT")


@pytest.mark.skipif(not shutil.which("redis-server"), reason="needs redis-server")
@pytest.mark.parametrize(("seed", "protocol"), [(1, 2), (2, 3)])
def test_every_command_is_compared_with_redis(store, gateway, tmp_path, seed, protocol):
    keys, covered = one_key_per_group(store, f"compared-{seed}"), set()
    with (
        redis_reference.server(tmp_path) as port,
        redis_reference.client(port) as real,
        redis_reference.client(store.ports["m1"]["gateway"]) as ours,
    ):
        assert ours("hello", protocol)[5:7] == real("hello", protocol)[5:7]
        for line in redis_reference.DIFFERENT:
            assert ours(*line.split()) != real(*line.split()), line
            covered.add(line.split()[0])
        covered -= {name for name, one in gateway.command().items() if one["first_key_pos"]}
        for words in redis_reference.requests(random.Random(seed), keys):
            print(words, expected := real(*words))
            assert ours(*words) == expected
            if expected[:1] != b"-" and expected != b"+QUEUED\r\n":
                covered.add(words[0])
    assert covered == {*gateway.command()}


@pytest.mark.parametrize(
    ("sent", "replies"),
    [
        (b"SET half 1\r\n" * 3 + b"PING\r\n" * 99 + b"GET", b"+OK\r\n" * 3 + b"+PONG\r\n" * 99),
        (b"SET half 1\r\nQUIT\r\nPING\r\n", b"+OK\r\n" * 2),
        (b"POST / HTTP/1.1\r\n\r\nPING\r\n", b""),
        (b"PUT / HTTP/1.1\r\nHost: a\r\n\r\nPING\r\n", b"-ERR unknown command 'put'\r\n"),
    ],
    ids=["half-close", "quit", "post", "put"],
)
def test_the_replies_before_a_connection_ends(store, sent, replies):
    with socket.create_connection((HOST, store.ports["m1"]["gateway"]), PATIENCE) as client:
        client.sendall(sent)
        client.shutdown(socket.SHUT_WR)
        assert b"".join(iter(lambda: client.recv(MB), b"")) == replies


@pytest.mark.parametrize("is_removed_again", [False, True])
def test_a_change_of_a_watched_key_aborts_the_transaction(store, gateway, is_removed_again):
    watched, written, _ = one_key_per_group(store, f"watch-{is_removed_again}")
    with gateway.pipeline() as transaction:
        transaction.watch(watched)
        gateway.set(watched, "changed")
        if is_removed_again:
            gateway.delete(watched)
            store.baselines()
            store.baselines()  # the second major merge removes the tombstone
        transaction.multi()
        with pytest.raises(redis.WatchError):
            transaction.set(written, "1").execute()
    assert gateway.get(written) is None


def test_watch_prevents_write_skew(store):
    """Each of three doctors leaves only if another one stays on call."""
    keys = one_key_per_group(store, "on-call")

    def leave(machine, key):
        def attempt(transaction):
            may_leave = transaction.mget(keys).count("yes") > 1
            transaction.multi()
            if may_leave:
                transaction.set(key, "no")

        with store.gateway(machine) as client:
            client.transaction(attempt, *keys)

    with store.gateway() as client, ThreadPoolExecutor(3) as pool:
        for _ in range(5):
            client.mset(dict.fromkeys(keys, "yes"))
            list(pool.map(leave, MACHINES, keys))
            assert sorted(client.mget(keys)) == ["no", "no", "yes"]


def test_bad_requests_get_an_error_and_do_not_disturb_other_clients(store, gateway):
    port, choose = store.ports["m1"]["gateway"], random.Random(1)
    with socket.create_connection((HOST, port)) as slow:
        slow.sendall(b"*3\r\n$3\r\nSET\r\n$1000\r\nabc")
        for data in (b"*x\r\n", b"*1\r\n$-5\r\n", b"*1\r\n$99999999999\r\n", b"GET / HTTP/1.1\r\n"):
            assert exchange(port, data).startswith(b"-ERR")
        for _ in range(20):
            assert exchange(port, b"?" + choose.randbytes(200) + b"\n").startswith(b"-ERR")
        assert gateway.set("large", "x" * MB)
        for request, text in [
            (("SET", "large", "x" * 20 * MB), "a value may have at most"),
            (("APPEND", "large", "x"), "a value may have at most"),
            (("MSET", *["k", "x" * MB] * 3), "a request may have at most"),
            (("MGET", *["large"] * 100), "may read at most"),
            (("GET", "k" * 2000), "a key may have at most"),
            (("SET", "k", "v", "EX", 1), "does not support"),
            (("STORE", "REBALANCE", "g9"), "one or more of the groups"),
            (("FLUSHALL",), "unknown command"),
        ]:
            with pytest.raises(redis.ResponseError, match=text):
                gateway.execute_command(*request)
        assert (gateway.strlen("large"), gateway.delete("large")) == (MB, 1)


def test_histories_are_consistent_while_leaders_die_and_partitions_move_and_merge(store):
    load, before, merges = Load(store), store.nodes(), []
    with load.running():
        for groups, victim in ((["g2"], "g2"), (["g1", "g3"], "root"), (GROUPS, "g1")):
            load.wait_for_progress()
            assert {*store.owners()} != {*groups}
            store.rebalance(*groups)
            merges.append(store.admin("MERGE"))
            store.kill_leader(victim)
            store.wait_for_owners(*groups)
        load.wait_for_progress()
        checksums = store.wait_for_baselines(merges[-1])
    assert merges[0] < merges[-1]
    assert sum(node.life - before[name].life for name, node in store.nodes().items()) == 3
    assert all(len({*replicas}) == 1 for replicas in checksums), checksums
    assert len({replicas[0] for replicas in checksums}) > 8
    verdict = linearizable(load.single.history, KEY_VALUE)
    assert verdict.is_kept, verdict.reason
    verdict = isolation(load.transactional.history).verdict(Level.STRONG_SNAPSHOT_ISOLATION)
    assert verdict.is_kept, verdict.reason
    print(len(load.single.history), "operations,", len(load.transactional.history), "transactions")


def resident_bytes(pid):
    return int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def value_of(key):
    return random.Random(key).randbytes(8192).hex()


@pytest.fixture(scope="module")
def filled(store):
    """Write 24 memtables' worth of data to group g1, in steps of ``FILL_STEP`` bytes.

    Return the keys, and each machine's memory after each step.
    """
    per_step, memory = FILL_STEP // len(value_of("key")), []
    keys = list(itertools.islice(keys_of(store, "g1", "fill"), 6 * per_step))
    with store.gateway() as client, ThreadPoolExecutor(8) as pool:
        for first in range(0, len(keys), per_step):
            step = keys[first : first + per_step]
            list(pool.map(lambda key: client.set(key, value_of(key)), step))
            nodes = store.nodes().values() if sys.platform == "linux" else ()
            memory.append([resident_bytes(node.pid) for node in nodes])
    return keys, list(zip(*memory, strict=True))


def test_memory_and_the_raft_log_stay_small_with_much_more_data_than_a_memtable(store, filled):
    for memory in filled[1]:
        print("memory in MB:", [size // MB for size in memory])
        # The heap needs several steps to reach its working size. Only a leak enlarges it in each of the last three.
        assert min(new - old for old, new in itertools.pairwise(memory[-4:])) < FILL_STEP / 2
    for machine, letter in zip(MACHINES, "abc", strict=True):
        disk = store.run / "nodes" / machine / "disk"
        tables, log = disk / f"g1{letter}", disk / f"log-g1{letter}"
        until(lambda: size_of(tables) > 10 * MEMTABLE_LIMIT)  # noqa: B023
        until(lambda: size_of(log) < 4 * MEMTABLE_LIMIT)  # noqa: B023
        print(machine, "tables:", size_of(tables), "log:", size_of(log))


def size_of(folder):
    try:
        return sum(file.stat().st_size for file in folder.rglob("*"))
    except FileNotFoundError:  # a merge has deleted the file
        return size_of(folder)


def test_a_machine_that_missed_released_entries_copies_tables_and_data_survives_a_restart(
    store, filled
):
    keys, new_keys = list(filled[0]), keys_of(store, "g1", "missed")
    missed = store.settled()["m3"]["replicas"]["g1"]["applied"]
    store.crash("m3", 1000)
    with store.gateway() as client:

        def has_released():
            keys.extend(itertools.islice(new_keys, 20))
            client.mset({key: value_of(key) for key in keys[-20:]})
            status = store.probes().get("m1")
            return status and status["replicas"]["g1"]["log_released"] > missed + 20

        until(has_released)
    assert "Error" not in store.stop()
    store.start()
    assert all(len({*replicas}) == 1 for replicas in store.baselines())
    with store.gateway("m3") as client:
        assert client.mget(keys[::17]) == list(map(value_of, keys[::17]))
