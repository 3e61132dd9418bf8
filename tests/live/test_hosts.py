"""Live runs on several hosts."""

import itertools
import socket
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from threading import Event

import click
import pytest
import zmq
from msgspec.structs import replace

from distlab.check import Entry, linear
from distlab.cli.hosts_file import read_hosts
from distlab.core import SECOND, Ok
from distlab.core.cluster import Cluster
from distlab.grade.live import live_module, staged
from distlab.grade.solution import load_lab, load_whole, root
from distlab.live import Live
from distlab.live.hosts.fleet import Fleet
from distlab.live.hosts.host import Host
from tests.cli.kept_log import until
from tests.live.namespaces import machines as machines


def check_under_faults(machines, perform, rows):
    """``perform(n, operation)`` returns the outcome on host n, or None, and ``rows()[n]`` is that host's node."""
    history, done, tickets = [], Event(), itertools.count(1)

    def status(n):
        return (row := rows()[n]).state, row.pid

    def client(n):
        while not done.wait(0.05):
            ticket, began = next(tickets), time.monotonic_ns()
            key = f"key-{ticket // 2 % 7}"
            operation = linear.Append(f"secret-{ticket}", key) if ticket % 2 else linear.Read(key)
            outcome = perform(n, operation)
            ended = outcome and time.monotonic_ns()
            history.append(Entry(ticket, str(n), operation, began, 0, outcome, ended))

    def wait_for_service(clients="012"):
        seen = len(history)
        until(lambda: Counter(e.client for e in history[seen:] if e.is_ok) >= Counter(clients * 6))

    with ThreadPoolExecutor(3) as pool:
        clients = pool.map(client, range(3))
        try:
            wait_for_service()
            before = status(0)
            with machines[0].cut():
                until(lambda: status(0)[0] == "unknown")
                wait_for_service("12")
            until(lambda: status(0) == before)  # the node was not restarted
            for n, name in ((1, ""), (2, "sshd")):
                wait_for_service()
                before = status(n)
                machines[n].kill(name)
                until(lambda n=n, old=before: (now := status(n))[0] == "up" and now != old)
            wait_for_service()
        finally:
            done.set()
    list(clients)
    assert linear.linearizable(history, linear.LIST).is_kept
    lost = [replace(entry, outcome=entry.outcome and Ok(())) for entry in history]
    assert linear.linearizable(lost, linear.LIST).is_broken


def lab13(folder):
    lab = load_lab("13")
    stage = staged(live_module(lab), load_whole(lab, "reference")[0], None, folder)
    from tests.live.lab13_server import BackingOffServer

    members = stage.cluster.members
    servers = {s: replace(members[s], program=BackingOffServer) for s in ("s1", "s2", "s3")}
    here = Host("here", sys.executable, "10.81.0.9", directory=str(folder), command=())
    fleet = Fleet([*read_hosts(folder / "hosts.toml"), replace(here, clients=True)], "13", root())
    fleet.place(cluster := Cluster(members | servers), ["client"])
    return Live(cluster, fleet=fleet)


@pytest.mark.system
def test_lab_13_stays_linearizable_and_private(machines, tmp_path):
    def perform(n, operation):
        from labs.lab13_design.client import Append, Get

        key, server, value = operation.key, f"s{n + 1}", getattr(operation, "element", None)
        call = live.call("client", Append(key, value, server) if value else Get(key, server))
        live.wait(lambda: call.outcome, 5 * SECOND)
        return call.outcome

    with lab13(tmp_path) as live:
        with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as tap:
            tap.bind(("hub", 3))  # all packets of the client's host
            until(lambda: perform(0, linear.Append("secret", "other")))
            packets = b""
            with suppress(BlockingIOError):
                while True:
                    packets += tap.recv(1 << 16, socket.MSG_DONTWAIT)
        assert b"\x07MESSAGE" in packets  # CURVE's encrypted frames
        assert b"secret" not in packets

        keys, pushes = live._launch_spec.keys, []
        with zmq.Context() as context:
            for pair, copies in ((None, 2), (zmq.curve_keypair(), 4), (keys, 1)):
                pushes.append(push := context.socket(zmq.PUSH))
                if pair:
                    push.curve_serverkey = keys[0]
                    push.curve_publickey, push.curve_secretkey = pair
                push.connect(live._seat("s1").endpoint)
                with suppress(zmq.Again):  # the handshake has already failed
                    [push.send(b"x" * 100, zmq.NOBLOCK) for _ in range(copies)]
            check_under_faults(machines, perform, live.rows)
            context.destroy(0)
        live.probes(30 * SECOND)
        assert live.tally["foreign"] == 1  # only the packet that was sent with the key


@pytest.mark.system
def test_each_problem_of_a_host_is_named(machines, tmp_path):
    one, two, three = read_hosts(tmp_path / "hosts.toml")
    hosts = {
        "a blocked port": two,
        "unreachable": replace(one, name="10.81.0.77"),
        "no login": replace(one, name=f"absent@{one.name}"),
        "no Python": replace(three, python=f"x; touch {tmp_path}/injected"),
        "another version": Host("old", command=("sh", "-c", "echo distlab agent 0.1")),
    }
    fleet, second = Fleet([one, *hosts.values()], "lab", root()), Fleet([one], "lab", root())
    with machines[1].cut("tcp dport 17099"), closing(fleet), closing(second):
        problems = fleet.connect(tmp_path)
        assert "another agent uses" in second.connect(tmp_path)[one.name]
    assert all(problems[host.name].startswith(text) for text, host in hosts.items()), problems
    assert not (tmp_path / "injected").exists()


@pytest.mark.parametrize("name", ["-V", "a@-V", "a;b", "$(b)", "`b`", "a b", "a\\n", "%h", ".."])
def test_a_name_that_a_shell_or_ssh_could_interpret_is_refused(name, tmp_path):
    (tmp_path / "hosts").write_text(f'[[host]]\r\nname = "{name}"', "utf-16")
    with pytest.raises(click.UsageError, match="must look like"):
        read_hosts(tmp_path / "hosts")
