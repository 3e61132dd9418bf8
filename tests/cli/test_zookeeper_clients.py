"""Third-party ZooKeeper clients work with the live servers of both solutions, even while servers are killed."""

import queue
import subprocess
import sys
from contextlib import closing
from functools import partial
from pathlib import Path

import pytest
from kazoo import exceptions
from kazoo.client import KazooState
from kazoo.protocol import serialization as wire
from kazoo.security import CREATOR_ALL_ACL, OPEN_ACL_UNSAFE, make_digest_acl

from tests.cli.kazoo_recipes import RECIPES, Clients, run_under
from tests.cli.kept_log import PATIENCE, until
from tests.cli.zookeeper import QUORUM, SERVERS, Ensemble, PathRequest, Plain

ZK_CLI = Path("/usr/share/zookeeper/bin/zkCli.sh")
once = pytest.mark.parametrize("ensemble", ["reference"], indirect=True)
pytestmark = [pytest.mark.system, pytest.mark.timeout(10 * PATIENCE)]


class CreateContainer(wire.Create):
    type = 19


@pytest.fixture(scope="module", params=["reference", "alternative"])
def ensemble(request, tmp_path_factory):
    ensemble = Ensemble(tmp_path_factory.mktemp("zookeeper"))
    try:
        ensemble.start(request.param)
        yield ensemble
        assert "failed" not in {node.state for node in ensemble.nodes().values()}
    finally:
        shown = ensemble.stop()
        print(shown)
    assert "Error" not in shown


@pytest.fixture
def connect(ensemble):
    with closing(Clients(ensemble.ports)) as clients:
        yield clients


@pytest.fixture(scope="module")
def hurt(ensemble):
    """Run the recipes while killing each server, then the log's leader, then the whole quorum and one server."""
    before = ensemble.nodes()
    faults = [
        *(lambda server=server: ensemble.kill(server) for server in SERVERS),
        lambda: ensemble.kill(ensemble.log_leader()),
        lambda: ensemble.kill(*QUORUM, SERVERS[0]),
    ]
    with closing(Clients(ensemble.ports)) as clients:
        recipes = run_under(faults, clients)
        after = ensemble.nodes()
        assert all(after[node].life > before[node].life for node in (*SERVERS, *QUORUM))
        assert clients.states.count(KazooState.SUSPENDED) >= 3 * len(RECIPES)
        yield {type(recipe): recipe for recipe in recipes}


@pytest.mark.parametrize("recipe", RECIPES)
def test_a_recipe_keeps_its_promise_while_servers_and_the_quorum_are_killed(hurt, recipe):
    hurt[recipe].check()


def test_kazoo_gets_the_same_results_and_errors_as_from_zookeeper(connect):
    client, everything = connect(0), bytes(range(256))
    path, made = client.create("/ä", everything, include_data=True)
    assert (path, client.get("/ä")) == ("/ä", (everything, made))
    assert client.set("/ä", b"two", version=0)[4:] == (1, 0, 0, 0, 3, 0, made.czxid)
    assert client.create("/ä/", ephemeral=True, sequence=True) == "/ä/0000000000"
    assert client.exists("/ä/0000000000").owner_session_id == client.client_id[0]
    assert client.get_children("/ä", include_data=True)[1].children_count == 1
    assert client.get_acls("/ä")[0][0].id == ("world", "anyone")
    assert (client.sync("/ä"), client.add_auth("digest", "a:b")) == ("/ä", True)
    for error, call in (
        (exceptions.NodeExistsError, lambda: client.create("/ä")),
        (exceptions.NoNodeError, lambda: client.get("/none")),
        (exceptions.BadVersionError, lambda: client.set("/ä", b"", version=0)),
        (exceptions.NotEmptyError, lambda: client.delete("/ä")),
        (exceptions.NoChildrenForEphemeralsError, lambda: client.create("/ä/0000000000/x")),
        (exceptions.BadArgumentsError, lambda: client.delete("/")),
        (exceptions.UnimplementedError, lambda: client.reconfig(None, "3", None)),
    ):
        with pytest.raises(error):
            call()


def test_null_data_differs_from_empty_data(connect):
    client = connect(0)
    client.create("/null", None)
    assert client.get("/null")[0] is None
    for value in (b"", b"12345", None):
        client.set("/null", value)
        assert client.get("/null")[0] == value
        assert client.exists("/null").data_length == len(value or b"")


def test_a_failed_multi_changes_nothing_and_fires_no_watch(connect):
    client, events = connect(0), queue.Queue()
    client.create("/multi")
    before = client.get_children("/multi", events.put, include_data=True)

    def commit(version):
        multi = client.transaction()
        multi.create("/multi/n-", sequence=True)
        multi.check("/multi", version)
        multi.set_data("/multi/n-0000000000", b"new")
        return multi.commit()

    errors = exceptions.RolledBackError, exceptions.BadVersionError, exceptions.RuntimeInconsistency
    assert tuple(map(type, commit(7))) == errors
    assert client.get_children("/multi", include_data=True) == before
    assert events.empty()
    path, _, stat = commit(0)
    assert client.get(path) == (b"new", stat)
    assert stat.czxid == stat.mzxid
    assert events.get(timeout=PATIENCE).type == "CHILD"


def test_an_acl_restricts_other_clients_but_not_the_end_of_a_session(connect):
    owner, other = connect(0), connect(1)
    owner.add_auth("digest", "ann:secret")
    owner.create("/private", acl=CREATOR_ALL_ACL)
    owner.create("/private/mine", ephemeral=True)
    assert owner.get_acls("/private")[0] == [make_digest_acl("ann", "secret", all=True)]
    other.add_auth("digest", "ann:wrong")
    for call in (
        lambda: other.get("/private"),
        lambda: other.set("/private", b""),
        lambda: other.create("/private/x"),
        lambda: other.delete("/private/mine"),
        lambda: other.set_acls("/private", OPEN_ACL_UNSAFE),
    ):
        with pytest.raises(exceptions.NoAuthError):
            call()
    owner.stop()
    until(lambda: other.exists("/private/mine") is None)
    other.add_auth("digest", "ann:secret")
    assert other.set_acls("/private", OPEN_ACL_UNSAFE, version=0).aversion == 1
    with pytest.raises(exceptions.AuthFailedError):
        other.add_auth("unknown", "ann:secret")


def test_a_persistent_watch_fires_once_per_change_until_it_is_removed(ensemble, connect):
    client = connect(0)
    client.create("/tree")

    def events():
        plain.send(wire.Sync("/"))
        found = []
        while (answer := plain.read()).xid == -1:
            found.append(wire.Watch.deserialize(answer.body, 0)[0][::2])
        return found

    with closing(Plain(ensemble.ports[1])) as plain:
        plain.greet()
        assert plain.ask(PathRequest(106, "/tree", 1)).error == 0  # addWatch, recursive
        plain.ask(wire.Exists("/tree/a", True))
        client.create("/tree/a/b", makepath=True)
        client.set("/tree/a", b"")
        assert events() == [(1, "/tree/a"), (1, "/tree/a/b"), (3, "/tree/a")]
        plain.ask(wire.GetData("/tree", True))
        remove_all = PathRequest(18, "/tree", 3)
        assert [plain.ask(remove_all).error for _ in range(2)] == [0, -121]
        client.set("/tree", b"")
        assert events() == []


@once
def test_a_container_is_deleted_after_its_last_child(ensemble, connect):
    client = connect(0)
    with closing(Plain(ensemble.ports[0])) as plain:
        plain.greet()
        for path in ("/emptied", "/occupied", "/unused"):
            assert plain.ask(CreateContainer(path, b"", OPEN_ACL_UNSAFE, 4)).error == 0
    client.create("/occupied/child")
    client.delete(client.create("/emptied/child"))
    until(lambda: client.exists("/emptied") is None)
    assert client.exists("/occupied")
    assert client.exists("/unused")


@once
def test_four_letter_commands_describe_the_server(connect):
    def has_one_leader(command, line):
        return sum(line in one.command(command) for one in clients) == 1

    clients = [connect(number) for number in range(3)]
    assert clients[0].command(b"ruok") == "imok"
    assert clients[0].server_version() == (3, 8, 0)
    assert "not executed" in clients[0].command(b"wchs")
    until(lambda: clients[0].command(b"isro") == "rw")
    for command, role in (b"srvr", "Mode: "), (b"stat", "Mode: "), (b"mntr", "zk_server_state\t"):
        until(partial(has_one_leader, command, f"{role}leader\n"))
    names = [
        "Latency min/avg/max",
        "Received",
        "Sent",
        "Connections",
        "Outstanding",
        "Zxid",
        "Mode",
    ]
    for command, between in (b"srvr", []), (b"stat", ["Clients", ""]):
        version, *lines = clients[0].command(command).splitlines()
        assert ", built on " in version
        assert [line.partition(":")[0] for line in lines] == [*between, *names, "Node count"]


def test_the_end_of_a_session_wakes_a_client_at_another_server(connect):
    owner, other, events = connect(0), connect(1), queue.Queue()
    owner.create("/mine", ephemeral=True)
    other.sync("/")
    assert other.exists("/mine", watch=events.put)
    owner.stop()
    assert events.get(timeout=PATIENCE)[::2] == ("DELETED", "/mine")


@once
def test_a_session_outlives_the_gateway_when_that_is_killed_by_hand(ensemble, connect):
    client = connect(2)
    client.create("/kept", ephemeral=True)
    session = client.client_id
    crash = [sys.executable, "-m", "grading.lab6_coordination.playground.crash", "--for", "0"]
    for node, code in (("ghost", 2), ("gateway", 0)):
        done = subprocess.run([*crash, node], cwd=ensemble.folder, env=ensemble.environment)
        assert done.returncode == code
    until(lambda: KazooState.SUSPENDED in connect.states)
    assert client.retry(client.exists, "/kept").owner_session_id == session[0]
    assert client.client_id == session
    ensemble.wait_until_whole()


@once
@pytest.mark.skipif(not ZK_CLI.exists(), reason="there is no zkCli.sh here")
def test_zookeepers_own_shell_creates_lists_and_reads(ensemble):
    commands = (
        "create /shell one\ncreate -s /shell/n-\nset /shell two\nls /shell\nget -s /shell\nquit\n"
    )
    shown = subprocess.run(
        [ZK_CLI, "-server", f"127.0.0.1:{ensemble.ports[0]}", "-timeout", "60000"],
        input=commands, text=True, timeout=PATIENCE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    ).stdout  # fmt: skip
    assert {"[n-0000000000]", "two", "dataVersion = 1", "numChildren = 1"} <= {*shown.splitlines()}
