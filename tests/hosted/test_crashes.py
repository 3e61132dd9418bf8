"""What crashes, losses and slow disks do at moments that the comparison with Linux cannot choose."""

import pytest

from distlab.core import MS, SECOND
from distlab.faults import (
    At,
    Crash,
    Delay,
    Doing,
    Drop,
    FailSync,
    Noise,
    Nth,
    Partition,
    Pause,
    Plan,
    SlowDisk,
    Survival,
)
from distlab.hosted.labs import introduced
from distlab.testing import Scenario, check_protocol
from tests.hosted.running import cluster_of, output_of

HEAD = "import asyncio, contextlib, os, socket, threading, time\n"
READS = (
    HEAD
    + """
time.sleep(0.1)
try:
    it = socket.create_connection(("b", 7000))
    print("connected")
    while data := it.recv(9):
        print(data.decode())
    print("end")
except OSError as error:
    print(type(error).__name__)
"""
)
READS_WITH_ASYNCIO = (
    HEAD
    + """
async def main():
    await asyncio.sleep(0.1)
    try:
        reader, writer = await asyncio.open_connection("b", 7000)
        print("connected")
        while data := await reader.read(9):
            print(data.decode())
        print("end")
        writer.close()
    except OSError as error:
        print(type(error).__name__)
asyncio.run(main())
"""
)
WRITES = (
    HEAD
    + """
it = socket.create_server(("", 7000)).accept()[0]
with contextlib.suppress(ConnectionError):
    it.send(b"one"); time.sleep(0.1); it.send(b"two"); it.close()
time.sleep(999)
"""
)
clients = pytest.mark.parametrize("client", [READS, READS_WITH_ASYNCIO], ids=["plain", "asyncio"])


@clients
@pytest.mark.parametrize(
    ("before", "seen"),
    [
        (Doing("b", "send", "Accept"), "ConnectionRefusedError"),
        (Doing("b", "send", "Frames"), "connected end"),
        (Doing("b", "send", "Frames", 2), "connected one end"),
        (Doing("b", "send", "Close"), "connected one two end"),
    ],
)
def test_a_kill_ends_a_connection_behind_the_data_that_has_left(tmp_path, client, before, seen):
    cluster = cluster_of(tmp_path, a=client, b=WRITES)
    for seed in range(5):
        kill = before, Crash("b", SECOND, Survival.ALL)
        assert output_of(cluster, kill, seed=seed) == seen.split()


@clients
@pytest.mark.parametrize(
    ("faults", "seen"),
    [
        ([(Nth("a", "b", 1, "Dial"), Drop())], "connected one two end"),
        ([(Nth("b", "a", 1, "Accept"), Drop())], "connected one two end"),
        ([(Nth("b", "a", 2, "Frames"), Drop())], "connected one ConnectionResetError"),
        (
            [(Nth("b", "a", 1, "Accept"), Delay(300 * MS)), (Nth("b", "a", 1, "Frames"), Drop())],
            "connected ConnectionResetError",
        ),
    ],
)
def test_a_loss_breaks_only_an_open_connection(tmp_path, client, faults, seen):
    assert output_of(cluster_of(tmp_path, a=client, b=WRITES), *faults) == seen.split()


@clients
@pytest.mark.parametrize(
    "faults",
    [
        [(Doing("b", "send", "Accept"), Crash("b", 10 * MS, Survival.NOTHING))],
        [(At(90 * MS), Pause("b", SECOND)), (At(150 * MS), Crash("b", 10 * MS, Survival.NOTHING))],
        [(At(90 * MS), Crash("b", 500 * MS, Survival.NOTHING))],
    ],
)
def test_connect_outlasts_a_power_failure(tmp_path, client, faults):
    cluster = cluster_of(tmp_path, a=client, b=WRITES)
    assert output_of(cluster, *faults) == ["connected", "one", "two", "end"]


def test_a_failed_sync_ends_a_connection_although_it_discards_data(tmp_path):
    server = HEAD + (
        "it = socket.create_server(('', 7000)).accept()[0]\n"
        "file = open(os.open('f', os.O_CREAT | os.O_WRONLY | os.O_SYNC), 'wb'); time.sleep(0.1)\n"
        "file.write(b'x'); file.flush(); it.send(b'one'); time.sleep(0.001); it.send(b'two'); time.sleep(9)"
    )
    cluster = cluster_of(tmp_path, a=READS, b=server)
    for at in range(202, 206):
        faults = (At(MS), FailSync("b")), (At(at * MS), Pause("b", 50 * MS))
        assert output_of(cluster, *faults) == ["connected", "end"]


@pytest.mark.parametrize(
    ("survival", "told"),
    [
        (Survival.ALL, "a receives the end of a connection to port 7000 from b"),
        (Survival.NOTHING, "a still has a connection from before b's power failure"),
    ],
)
def test_a_report_tells_how_a_connection_ended(tmp_path, monkeypatch, survival, told):
    monkeypatch.chdir(tmp_path)
    crash = Scenario([], Plan.of((At(150 * MS), Crash("b", 10 * MS, survival)), heal_at=SECOND))
    with pytest.raises(AssertionError) as failure:
        check_protocol(
            cluster_of(tmp_path, a=READS, b=WRITES),
            check=lambda run: "two" in run.probes["a"].output,
            faults=["crashes", "power failures"],
            scenarios=[crash],
            runs=0,
        )
    assert told in " ".join(str(failure.value).split())


@clients
def test_connect_gives_up_on_a_silent_host_after_two_minutes(tmp_path, client):
    cluster = cluster_of(tmp_path, a=client, b=WRITES)
    cut = At(0), Partition((("a",), ("b",)), 999 * SECOND)
    assert output_of(cluster, cut, until=120 * SECOND) == []
    assert output_of(cluster, cut, until=130 * SECOND) == ["TimeoutError"]


def test_a_power_failure_reaches_the_peers_only_in_a_lab_that_promises_it(tmp_path):
    cluster = cluster_of(tmp_path, a=READS, b=WRITES)
    failure = At(150 * MS), Crash("b", 10 * MS, Survival.NOTHING)
    assert output_of(cluster, failure) == ["connected", "one"]
    assert output_of(introduced(cluster), failure) == ["connected", "one", "end"]


BEATS = (
    HEAD
    + """
udp = socket.socket(type=socket.SOCK_DGRAM)
def beat():
    while True:
        udp.sendto(b"beat", ("a", 1)); time.sleep(0.05)
threading.Thread(target=beat).start()
time.sleep(0.21)
fd = os.open("f", os.O_CREAT | os.O_WRONLY | {})
{}
udp.sendto(b"saved", ("a", 1))
"""
)
LISTENS = (
    HEAD
    + """
udp = socket.socket(type=socket.SOCK_DGRAM); udp.bind(("", 1)); start = time.monotonic()
while True:
    print(udp.recv(9).decode(), time.monotonic() - start)
"""
)


@pytest.mark.parametrize(
    ("flags", "save"),
    [
        (0, "os.write(fd, b'x'); os.fsync(fd)"),
        (0, "[os.write(fd, b'x') for _ in range(20)]; os.fdatasync(fd)"),
        (0, "os.fsync(os.open('.', os.O_RDONLY))"),
        ("os.O_SYNC", "os.write(fd, b'x')"),
        (0, "asyncio.run(asyncio.to_thread(os.fsync, fd))"),
    ],
)
def test_a_slow_sync_blocks_only_its_thread_until_it_has_finished(tmp_path, flags, save):
    cluster = cluster_of(tmp_path, a=LISTENS, b=BEATS.format(flags, save))
    output = output_of(cluster, (At(MS), SlowDisk("b", SECOND, 300)), until=SECOND)
    received = [(line.split()[0], float(line.split()[1])) for line in output]
    beats = [at for what, at in received if what == "beat"]
    assert beats == pytest.approx([0.05 * n for n in range(20)], abs=0.005)
    assert [at for what, at in received if what == "saved"] == pytest.approx([0.81], abs=0.005)


def test_a_run_that_only_the_earlier_model_allowed_does_not_fail_a_test_forever(
    tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    lost = Plan.of((Nth("a", "b", 1, "Dial"), Drop()), heal_at=SECOND)

    def search(*scenarios):
        check_protocol(
            cluster_of(tmp_path, a=READS, b=WRITES),
            check=lambda run: "connected" in run.probes["a"].output,
            faults=["messages"],
            scenarios=scenarios,
            runs=1,
            walks=False,
            adversary=False,
        )

    with pytest.raises(AssertionError, match="ConnectionRefusedError"):
        search(Scenario([], lost, Noise(earlier_model=True)))
    search()
