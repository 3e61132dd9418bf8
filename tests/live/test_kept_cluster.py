"""A kept cluster announces itself only when its ports are open, and restarts the nodes that a user kills."""

import os
import signal
import socket
import time

import pytest

from distlab.core import Config, Info, Node, Ok
from distlab.core.cluster import Cluster, Member
from distlab.grade.playground import HOST, Playground, free_ports, serve
from distlab.live import Live, ProgramError
from tests.live.helpers import COUNTER, ask
from tests.programs.mirror import Fill, Mirror, Signal

pytestmark = pytest.mark.system


class Port(Config):
    number: int


class SlowListener(Node):
    listener: socket.socket

    def on_start(self):
        time.sleep(1)
        self.listener = socket.create_server((HOST, self.config.number))


class Broken(Node):
    def on_start(self):
        raise ValueError("a bug")


def run(folder, member, port, on_ready):
    gateways = {"gateway": Member(SlowListener, Port(port), process="front")}
    playground = Playground(about=[], cluster=Cluster({"a": member}), gateways=gateways)
    serve(playground, folder, lambda moment: None, on_ready=on_ready)


def test_ctrl_c_from_a_client_that_has_found_the_cluster_does_not_lose_the_announcement(tmp_path):
    announced = []

    def announce(endpoint):
        signal.raise_signal(signal.SIGINT)
        announced.append(endpoint)

    with pytest.raises(KeyboardInterrupt):
        run(tmp_path, Member(Mirror), free_ports(["gateway"], "", 0)["gateway"], announce)
    assert announced


@pytest.mark.parametrize("program", [Mirror, Broken])
def test_the_ports_are_open_when_the_cluster_is_announced(tmp_path, program):
    port = free_ports(["gateway"], "", 0)["gateway"]

    def connect(endpoint):
        socket.create_connection((HOST, port)).close()
        assert (tmp_path / "endpoint").read_text() == endpoint
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        run(tmp_path, Member(program), port, connect)
    assert not (tmp_path / "endpoint").exists()


def test_a_cluster_whose_port_is_taken_is_not_announced(tmp_path):
    with socket.create_server((HOST, 0)) as taken, pytest.raises(ProgramError, match="in use"):
        run(tmp_path, Member(Mirror), taken.getsockname()[1], pytest.fail)


def test_a_cluster_is_not_announced_after_an_error_in_a_gateways_process(tmp_path):
    with pytest.raises(ProgramError, match="a bug"):
        run(tmp_path, Member(Broken, process="front"), 0, pytest.fail)


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM, signal.SIGHUP])
def test_killed_nodes_restart_also_with_jobs_or_in_a_shared_process(number):
    shared = Member(Mirror, process="both")
    cluster = Cluster({**COUNTER.members, "a": shared, "b": shared})
    with Live(cluster, restart_killed=True) as live:
        os.kill(live.pid("counter"), number)
        os.kill(live.pid("a"), number)
        assert live.wait(
            lambda: all(live.incarnation(n) and live.is_up(n) for n in cluster.members)
        )
        assert ask(live, "b", Fill(1)) == Ok("x")


def test_a_crash_of_the_program_is_still_an_error():
    with Live(Cluster({"a": Member(Mirror)}), restart_killed=True, keep_going=True) as live:
        assert isinstance(ask(live, "a", Signal(int(signal.SIGALRM))), Info)
        assert live.rows()[0].state == "failed"
