"""``distlab live --data``: acknowledged writes survive the death of every process, and bad directories are refused."""

import errno
import itertools
import os
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress

import pytest
import redis
from kazoo.client import KazooClient

from distlab.cli.clusters.data_directory import locked_data
from distlab.cli.program import SETUP, USAGE, run
from tests.cli.kept_log import PATIENCE, Project, until
from tests.cli.redis_store import MACHINES, Store
from tests.cli.zookeeper import Ensemble
from tests.stored import COMMITS, unpack

pytestmark = pytest.mark.timeout(3 * PATIENCE)


@contextmanager
def with_data(kind, folder):
    """Yield a started cluster whose data directory also holds files of the user."""
    cluster, data = kind(folder), folder / "my data"
    cluster.options = ["--data", data.name]
    mine = [data / "notes.txt", data / "nodes" / "m1"]
    for file in mine:
        file.parent.mkdir(exist_ok=True)
        file.write_text("mine")
    try:
        cluster.start()
        yield cluster
    finally:
        print(shown := Project.stop(cluster))
    assert "Error" not in shown
    assert "the data stays in my data/distlab-data" in shown
    assert [file.read_text() for file in mine] == ["mine", "mine"]


@pytest.mark.system
def test_lab_9_keeps_every_write_that_was_acknowledged_before_the_kill(tmp_path):
    acknowledged, numbers = {}, itertools.count()

    def write(machine):
        with store.gateway(machine) as client, suppress(redis.ConnectionError):
            for number in numbers:
                pairs = {f"{number}-{n}": f"{number:08}" * 1000 for n in range(1 + number % 3)}
                client.mset(pairs)
                acknowledged.update(pairs)

    with with_data(Store, tmp_path) as store:
        for count in (600, 700):  # 600 values fill a memtable of each group
            with ThreadPoolExecutor(6) as pool:
                writers = [pool.submit(write, machine) for machine in MACHINES * 2]
                try:
                    until(lambda: len(acknowledged) > count)  # noqa: B023
                finally:
                    store.kill_all()
            assert [writer.result() for writer in writers] == [None] * 6
            store.start()
            with store.gateway() as client:
                assert client.mget(list(acknowledged)) == list(acknowledged.values())
        assert not (store.run.parent / "lab9_store.data").exists()


@contextmanager
def kazoo(ensemble):
    client = KazooClient(f"127.0.0.1:{ensemble.ports[0]}", timeout=30)
    client.start(PATIENCE)
    try:
        yield client
    finally:
        client.stop()
        client.close()


@pytest.mark.system
def test_lab_6_keeps_its_znodes(tmp_path):
    paths = []
    with with_data(Ensemble, tmp_path) as ensemble:
        for _ in range(2):
            with kazoo(ensemble) as client:
                paths += [client.create("/n-", b"value", sequence=True) for _ in range(20)]
            ensemble.kill_all()
            ensemble.start()
            with kazoo(ensemble) as client:
                assert sorted(f"/{name}" for name in client.get_children("/")) == paths
                assert {client.get(path)[0] for path in paths} == {b"value"}


@pytest.mark.system
def test_lab_2_keeps_its_records_and_committed_offsets(tmp_path):
    with with_data(Project, tmp_path) as log:
        log.log("topics", "create", "orders")
        for end, word in ((log.kill_all, "killed"), (log.stop, "stopped")):
            lines = [f"{word}-{number}" for number in range(50)]
            log.log("produce", "orders", "--quiet", given="\n".join(lines) + "\n")
            end()
            log.start()
            options = "--from-beginning", "--group", "audit", "--max-messages", "50"
            seen = log.log("consume", "orders", *options).splitlines()
            assert [line for line in seen if line.startswith(("killed", "stopped"))] == lines


since_data_directories = pytest.mark.parametrize("commit", COMMITS[3:])


def with_stored_data(kind, folder, commit):
    """Start a cluster on the directory that this commit wrote."""
    unpack(commit, f"data/{kind.lab}/", folder / "my data")
    return with_data(kind, folder)


@pytest.mark.system
@since_data_directories
def test_lab_9_opens_stored_baselines_and_later_writes(tmp_path, commit):
    with with_stored_data(Store, tmp_path, commit) as store, store.gateway() as client:
        assert client.mget("order-1", "order-2", "order-3") == ["old", "new", None]


@pytest.mark.system
@since_data_directories
def test_lab_6_opens_stored_znodes(tmp_path, commit):
    with with_stored_data(Ensemble, tmp_path, commit) as ensemble, kazoo(ensemble) as client:
        assert [client.get(path)[0] for path in ("/team", "/team/n-0000000000")] == [b"ada", b"bob"]


@pytest.mark.system
@since_data_directories
def test_lab_2_opens_stored_records_and_committed_offsets(tmp_path, commit):
    with with_stored_data(Project, tmp_path, commit) as log:
        options = "--from-beginning", "--group", "audit", "--max-messages", "1"
        assert "order-3" in log.log("consume", "orders", *options).splitlines()


@pytest.fixture
def refusal(tmp_path, monkeypatch, capsys):
    """Provide a function that returns the exit code and the message of a run that must not start."""
    Project(tmp_path)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("distlab.cli.student.live.prepare_machine", lambda lab: None)
    monkeypatch.setattr(
        "distlab.cli.student.live.KeptLab.run", lambda *_, **__: pytest.fail("started")
    )
    return lambda data, lab="6": (
        run(["live", "--lab", lab, "--data", data]),
        " ".join(capsys.readouterr().err.split()),
    )


@pytest.mark.parametrize(
    ("data", "lab", "text"),
    [
        ("file", "6", "a file is in the way"),
        ("file/below", "6", "a file is in the way"),
        ("log", "6", "holds the data of lab2_log"),
        (".distlab/live/lab6_coordination/x", "6", "name a directory elsewhere"),
        ("link/lab2_log", "6", "name a directory elsewhere"),
        ("new", "1", "keeps no data"),
    ],
)
def test_an_unsuitable_directory_is_a_usage_error(tmp_path, refusal, data, lab, text):
    (tmp_path / "file").write_text("mine")
    (tmp_path / "link").symlink_to(".distlab/live")
    (tmp_path / "log/distlab-data/lab2_log").mkdir(parents=True)
    code, message = refusal(data, lab)
    assert (code, text in message) == (USAGE, True), message
    assert (tmp_path / "file").read_text() == "mine"


def test_a_directory_in_use_is_refused(tmp_path, refusal):
    with locked_data(tmp_path / "data", "lab6_coordination", "own", tmp_path / "runs"):
        code, message = refusal("data")
    assert (code, "in use by a running cluster" in message) == (SETUP, True), message


def test_a_read_only_directory_is_refused(refusal, monkeypatch):
    def deny(**_):  # permissions do not restrict root
        raise OSError(errno.EACCES, os.strerror(errno.EACCES))

    monkeypatch.setattr(tempfile, "TemporaryFile", deny)
    code, message = refusal("data")
    assert (code, "cannot write to data (Permission denied)" in message) == (SETUP, True), message
