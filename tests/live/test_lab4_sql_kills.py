"""Four clients commit SQL while each process is killed at each phase of a commit."""

import contextlib
import itertools
import time
from concurrent.futures import ThreadPoolExecutor
from uuid import uuid4

import pytest
from msgspec import structs

from distlab import sql
from distlab.core import MS
from distlab.core.cluster import Cluster, Member
from distlab.faults import Crash, Doing, Fault, Plan, Survival
from distlab.grade.solution import load_lab, load_whole
from distlab.live import ControlSocket, Live
from tests.cli.kept_log import until
from tests.cli.kept_sql import Server, directly, everywhere, postgres, prepared

pytestmark = pytest.mark.system

PHASES = {
    "statements": Doing("teller", "send", "Begin", 3),
    "work": Doing("db2", "send", "Worked", 3),
    "one prepare is sent": Doing("coordinator", "send", "Prepare", 6),
    "db1 has prepared": Doing("db1", "send", "Vote", 3),
    "db2 has prepared": Doing("db2", "send", "Vote", 3),
    "the decision is logged": Doing("coordinator", "send", "Decision", 5),
    "one decision is sent": Doing("coordinator", "send", "Decision", 6),
    "db1 has committed": Doing("db1", "send", "Ack", 3),
}
NODES = ("coordinator", "teller", "db1", "db2")
CLIENTS = 4
EACH = 4


def client(outcomes):
    """Run transactions until enough of them have committed."""
    committed = 0
    with contextlib.closing(sql.connect()) as connection:
        while committed < EACH:
            key = uuid4().hex
            try:
                with connection:
                    everywhere(connection, "INSERT INTO t VALUES (?)", key)
                outcomes["committed"].add((key,))
                committed += 1
            except sql.Aborted as error:
                outcomes["aborted"].add((key,))
                if not error.is_transient:
                    raise
                time.sleep(0.05)
            except sql.OutcomeUnknown:
                outcomes["unknown"].add((key,))


@pytest.fixture
def check(tmp_path, monkeypatch):
    def run(solution, in_postgres, kills, coordinator=None):
        loaded, _ = load_whole(load_lab("4"), solution)
        from grading.lab4_transactions.playground.cluster import Settings, playground

        server = Server() if in_postgres else None
        data = tmp_path / "nodes"
        data.mkdir()
        with server.running() if server else contextlib.nullcontext():
            urls = {name: server.new_database() for name in in_postgres}
            settings = Settings({"db1": "sqlite", "db2": "sqlite"} | urls)
            members = playground(loaded, data, settings).cluster.members
            places = [urls.get(name, data / f"{name}.sqlite") for name in settings.databases]
            for place in places:
                directly(place, "CREATE TABLE t (id text)")
        if server:
            members["server"] = Member(postgres.Server, postgres.ServerConfig(str(server.home)))
        if coordinator:
            members["coordinator"] = structs.replace(members["coordinator"], program=coordinator())
        monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
        outcomes = {"committed": set(), "aborted": set(), "unknown": set()}
        for victim, phase in kills:
            with running(tmp_path, members, victim, phase):
                with ThreadPoolExecutor() as pool:
                    list(pool.map(client, [outcomes] * CLIENTS))
                until(lambda: not any(map(prepared, places)))
                first, second = (sorted(directly(place, "SELECT * FROM t")) for place in places)
            assert first == second, "the databases disagree"
            assert (
                outcomes["committed"] <= set(first) <= outcomes["committed"] | outcomes["unknown"]
            )
        print({outcome: len(keys) for outcome, keys in outcomes.items()})
        return len(outcomes["committed"])

    return run


@contextlib.contextmanager
def running(folder, members, victim, phase):
    plan = Plan((Fault(PHASES[phase], Crash(victim, 50 * MS, Survival.ALL)),))
    with Live(Cluster(members), plan, folder=folder) as live, ControlSocket(live) as control:
        address = folder / ".distlab/live/lab4_transactions/door"
        address.parent.mkdir(parents=True, exist_ok=True)
        address.write_text(str(control.path))
        until(
            lambda: (
                len(probes := live.probes()) == len(members)
                and not probes["db1"].problem + probes["db2"].problem
            )
        )
        before = live.incarnation(victim)
        yield
        assert live.incarnation(victim) == before + 1


@pytest.mark.timeout(900)
@pytest.mark.parametrize("solution", ["reference", "alternative"])
@pytest.mark.parametrize("in_postgres", [(), ("db2",), ("db1", "db2")], ids=len)
def test_every_kill_at_every_phase(check, solution, in_postgres):
    victims = (*NODES, "server") if in_postgres else NODES
    assert check(solution, in_postgres, itertools.product(victims, PHASES)) >= 500


def test_one_kill_of_each_kind_of_process(check):
    kills = {
        "coordinator": "one decision is sent",
        "teller": "work",
        "db1": "db1 has prepared",
        "server": "the decision is logged",
    }
    assert check("reference", ("db2",), kills.items()) == 64


def test_a_known_bug_of_the_coordinator_fails_the_check(check):
    def presumes_commit():
        from grading.lab4_transactions.twophase.mutants.coordinator import PresumesCommit

        return PresumesCommit

    # A kill shows the bug only if exactly one Prepare has left the process, which depends on
    # timing. The check stops at the first kill that shows it.
    kills = [("coordinator", "one prepare is sent")] * 12
    with pytest.raises(AssertionError, match="the databases disagree"):
        check("reference", (), kills, presumes_commit)
