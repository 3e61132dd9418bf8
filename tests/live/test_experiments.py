"""The ungraded live experiments: cells, the ambassador, and the adapter for Prometheus."""

import json
import re
import shutil
import subprocess
from contextlib import closing, suppress
from http.client import HTTPConnection

import pytest
from msgspec import to_builtins
from msgspec.structs import replace

from distlab.core import SECOND
from distlab.faults import At, Crash, Fault, Plan
from distlab.grade.lab import Stage
from distlab.grade.live import LOSSY, staged
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Call, Scenario
from distlab.grade.solution import load_lab, load_whole
from distlab.grader.sandbox.copies import in_copy
from tests.cli.kept_log import Project, until
from tests.command_line import COMMAND


def run_live(folder, lab, part, *options, code=0):
    command = [*COMMAND, "live", "--lab", lab, "--part", part, "--solution", "reference"]
    command += options
    environment = Project(folder).environment | {"DISTLAB_REDIS_PORT": "0"}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


@pytest.mark.system
def test_the_ambassador_refuses_other_machines(tmp_path):
    (hosts := tmp_path / "hosts.toml").write_text('[[host]]\nname = "127.0.0.1"')
    assert "remove HOSTS" in run_live(tmp_path, "9", "ambassador", "--hosts", hosts, code=2)


@pytest.mark.system
def test_a_faulty_release_is_rolled_back_and_affects_one_cell(tmp_path):
    shown = run_live(tmp_path, "11", "cells")
    assert re.search(
        r"status page: (?s:.*)v2 at .* A errors 10 .*\n.* rollback .*\n.* v3 at", shown
    )
    assert set(re.findall(r"B errors (\d+)", shown)) == {"0"}


def simulated_cells(renames):
    """Return the verdict after a crash of each server. With ``renames``, v2 derives other keys and orders."""
    solution, _ = load_whole(load_lab("11"), "reference")
    stage = staged("grading.lab11_payments.playground.cells.live", solution, None, None)
    checkout = stage.cluster.members["a-v2"].program
    run_step = checkout.run_step

    def renaming(node, number, step):
        if renames and node.address == "a-v2" and (pay := node.steps[number][0][1]):
            item = replace(pay.items[0], order=f"v2-{number}")
            node.steps[number][0] = "a", replace(pay, key=item.order, items=(item,))
        run_step(node, number, step)

    checkout.run_step = renaming
    servers = enumerate(list(stage.cluster.members)[1:], 2)
    plan = Plan(tuple(Fault(At(n * SECOND), Crash(name, SECOND)) for n, name in servers))
    calls = tuple(
        Call(0, client, "Pay", to_builtins(payment)) for client, payment in stage.rounds[0]
    )
    kinds = [type(stage.rounds[0][0][1])]
    simulated = Stage(cluster=stage.cluster, operations=kinds, event_limit=10**6)
    part = replace(solution.lab.parts[0], cluster=lambda *_: simulated)
    return stage.judge(perform(part, solution, Scenario(calls, plan, LOSSY), limit=60).run)[
        0
    ].verdict


def test_payments_survive_crashes_during_a_release_only_if_the_versions_share_their_keys():
    assert in_copy(simulated_cells, False).is_kept
    assert "balances are wrong" in in_copy(simulated_cells, True).reason


@pytest.mark.system
@pytest.mark.skipif(not shutil.which("redis-cli"), reason="needs redis-cli")
def test_only_the_gateway_hides_a_move(tmp_path):
    shown = run_live(tmp_path, "9", "ambassador")
    assert len(re.findall(r"gateway +\w+ +100 ok", shown)) == 3
    assert re.search(r"g1 +after .*MOVED", shown)


@pytest.mark.system
@pytest.mark.skipif(not shutil.which("prometheus"), reason="needs Prometheus")
def test_prometheus_sees_traffic_and_a_restart_and_ends_with_the_cluster(tmp_path):
    def nodes_with(metric):
        with suppress(OSError, ValueError), closing(HTTPConnection(address)) as connection:
            connection.request("GET", f"/api/v1/query?query=distlab_{metric}>0")
            return [
                one["metric"]["node"]
                for one in json.load(connection.getresponse())["data"]["result"]
            ]

    project = Project(tmp_path)
    project.options = ["--metrics"]
    project.start()
    try:
        address = (
            next(x for x in project.server.stdout if "Prometheus:" in x).split("//")[1].strip()
        )
        node = until(lambda: nodes_with("sent_messages_total"))[0]
        assert nodes_with("restarts_total") == []
        project.crash(node)
        assert node in until(lambda: nodes_with("restarts_total"))
    finally:
        project.stop()
    assert nodes_with("up") is None
