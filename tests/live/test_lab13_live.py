"""Part 13A as processes, checked by the judge of the simulator."""

import pytest
from msgspec.structs import replace

from distlab.check import History
from distlab.core import Ok
from distlab.core.cluster import Cluster
from distlab.grade.live import live_module, perform, staged
from distlab.grade.solution import load_lab, load_whole
from distlab.trace import Kind


@pytest.mark.system
def test_the_reference_passes_under_kills_and_a_partition_but_lost_appends_would_not(tmp_path):
    lab, runs = load_lab("13"), []
    stage = staged(live_module(lab), load_whole(lab, "reference")[0], None, tmp_path)
    from tests.live.lab13_server import BackingOffServer

    members = {
        address: replace(member, program=BackingOffServer) if member.role == "server" else member
        for address, member in stage.cluster.members.items()
    }
    stage = replace(stage, cluster=Cluster(members), keep=lambda run: runs.append(run) or ())
    report = perform(stage, tmp_path, lambda moment: None)
    assert report.is_passed, report
    (run,) = runs
    assert {event.node for event in run.trace.of(Kind.CRASH)} == {"s1", "s2"}

    lost = History(replace(entry, outcome=Ok(())) for entry in run.history)
    assert all(judged.verdict.is_broken for judged in stage.judge(replace(run, history=lost)))
