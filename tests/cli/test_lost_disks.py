"""After a node has lost files, each system still has every acknowledged write, or refuses with a remedy that works."""

import functools
import itertools
import re
import shutil

import pytest

from distlab.cli.program import FAILED, SETUP, USAGE
from tests.cli.kept_log import PATIENCE, until
from tests.cli.kept_systems import (
    Databases,
    Keys,
    Lists,
    Log,
    Refused,
    Registers,
    Scheduler,
    Stream,
    TransactionalLog,
    Znodes,
    system_in,
)

pytestmark = [pytest.mark.system, pytest.mark.timeout(5 * PATIENCE)]

RECOVERS = None
CLUSTER = "_state/cluster"
# For each kind of node: its system, the patterns of its files, and the name in the refusal.
# The kinds whose files hold no data are damaged together.
NODES = {
    "2-broker": (Log, "b1", RECOVERS),
    "2-controller": (Log, "c2", RECOVERS),
    "2-kafka": (TransactionalLog, "kafka", "kafka has lost data"),
    "2-others": (Log, "[d-jl-z]*", RECOVERS),
    "3-spool": (Scheduler, "jobs", "am has lost data"),
    "3-nodes": (Scheduler, "rm am n*", RECOVERS),
    "4-coordinator": (Databases, "coordinator", "coordinator has lost data"),
    "4-database": (Databases, "db1.sqlite*", "database db1"),
    "4-others": (Databases, "teller db1", RECOVERS),
    "5-store": (Stream, f"{CLUSTER}/store", "store has lost data"),
    "5-output": (Stream, "results.jsonl", "results.jsonl lacks lines"),
    "5-tasks": (Stream, f"{CLUSTER}/nodes/*", RECOVERS),
    "6-log": (Znodes, "q2", RECOVERS),
    "6-server": (Znodes, "s2", RECOVERS),
    "6-others": (Znodes, "g2 client", RECOVERS),
    "9-machine": (Keys, "m2", RECOVERS),
    "10-replica": (Registers, "r2", "r2 has lost data"),
    "13-server": (Lists, "s2", "s2 has lost data"),
    "13-others": (Lists, "client _tickets", RECOVERS),
}
ENDINGS = {"ctrl_c": "stop", "kill": "kill_all"}


def removed(path, older):
    if path.is_dir():
        shutil.rmtree(path)
    else:
        path.unlink()


def one_file(path, older):
    files = [file for file in (path, *path.rglob("*")) if file.is_file()]
    max(files, key=lambda file: ("disk" in file.parts, file.stat().st_size)).unlink()


def older(path, older):
    removed(path, older)
    if older.exists():
        (shutil.copytree if older.is_dir() else shutil.copy)(older, path)


def cases():
    for node, damage, ending in itertools.product(NODES, (removed, one_file, older), ENDINGS):
        name = f"{node}-{damage.__name__}-{ending}"
        yield pytest.param(node, damage, ending, id=name)


def is_copied(system, target):
    """Try to copy a frozen system. A process stops only after its current system call, which may delete a file."""
    shutil.rmtree(target, ignore_errors=True)
    try:
        system.copy_to(target)
    except shutil.Error:
        return False
    return True


@pytest.fixture(scope="module")
def history(tmp_path_factory):
    """Run each system once for each ending, and keep its files from the middle and from the end of that run."""

    @functools.cache
    def of(kind, ending):
        with system_in(kind, tmp_path_factory.mktemp("history")) as system:
            system.start()
            system.add()
            with system.frozen():
                until(lambda: is_copied(system, system.folder / "older"))
            system.add()
            getattr(system, ENDINGS[ending])()
        return system

    return of


def restore(system, earlier):
    shutil.rmtree(system.top, ignore_errors=True)
    earlier.copy_to(system.top)
    system.written = list(earlier.written)


def refusal_of(system):
    try:
        system.start()
        system.check()
    except Refused as refused:
        code, text = refused.args
        assert code in ((USAGE, FAILED) if isinstance(system, Stream) else (SETUP,)), text
        assert "Traceback" not in text
        return text
    until(lambda: not system.rebuilding())
    return None


@pytest.mark.parametrize(("node", "damage", "ending"), list(cases()))
def test_no_acknowledged_write_is_lost_silently(tmp_path, history, node, damage, ending):
    kind, patterns, named = NODES[node]
    earlier = history(kind, ending)
    with system_in(kind, tmp_path) as system:
        restore(system, earlier)
        paths = [path for pattern in patterns.split() for path in system.data.glob(pattern)]
        assert len(paths) >= len(patterns.split())
        for path in paths:
            damage(path, earlier.folder / "older" / path.relative_to(system.top))
        if (node, damage) == ("4-coordinator", removed):  # the manual's way to start a new log
            named = RECOVERS
        refusal = refusal_of(system)
        # A job goes on if it can publish the lost lines again, or if their checkpoint was unfinished.
        assert bool(refusal) == bool(named) or (kind is Stream and not refusal), refusal
        if refusal:
            assert named in refusal
            for path in paths:  # the first remedy: put the files back
                path.touch()
                older(path, earlier.top / path.relative_to(system.top))
            assert refusal_of(system) is None


def test_a_streaming_job_does_not_resume_without_its_store(tmp_path, history):
    with system_in(Stream, tmp_path) as system:
        restore(system, history(Stream, "kill"))
        shutil.rmtree(system.data / CLUSTER / "store")
        with pytest.raises(Refused, match="store has lost data"):
            system.start()


@pytest.mark.parametrize("node", ["2-kafka", "3-spool", "4-coordinator", "4-database"])
def test_a_system_works_again_once_its_loss_is_accepted(tmp_path, history, node):
    kind, pattern, _ = NODES[node]
    with system_in(kind, tmp_path) as system:
        restore(system, history(kind, "ctrl_c"))
        one_file(min(system.data.glob(pattern)), None)
        removed(tmp_path / re.search(r"delete .*?(data/\S+)", refusal_of(system))[1], None)
        system.start()
        system.add()


@pytest.mark.parametrize("solution", ["reference", "alternative"])
@pytest.mark.parametrize(
    ("kind", "letters"), [(Log, "b"), (Log, "c"), (Znodes, "sq"), (Keys, "m")], ids=list("bcsm")
)
def test_every_copy_is_erased_in_turn_while_the_cluster_runs(tmp_path, kind, letters, solution):
    with system_in(kind, tmp_path, solution) as system:
        system.start()
        system.size = 300_000  # so that the logs release their entries
        system.add(15)
        for number in "123":
            system.take_down(letters[0] + number)
            for letter in letters:
                shutil.rmtree(system.data / f"{letter}{number}")
            system.restart(letters[0] + number)
            until(lambda: not system.rebuilding())
            system.check()


@pytest.mark.parametrize(
    ("kind", "lost"), [(Log, "b3/disk/numbers-0"), (Keys, "m2")], ids=list("bm")
)
def test_data_of_an_earlier_release_recovers_without_an_inventory(tmp_path, history, kind, lost):
    with system_in(kind, tmp_path) as system:
        restore(system, history(kind, "ctrl_c"))
        for name in ("_inventory", lost):
            shutil.rmtree(system.data / name)
        assert refusal_of(system) is None
