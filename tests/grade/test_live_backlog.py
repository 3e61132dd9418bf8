"""A live run takes its final probes only when the nodes have finished their background work."""

import pytest

from distlab.core import MS, Node, Timer
from distlab.core.cluster import Cluster, Member
from distlab.grade.live import LiveStage, perform
from distlab.grade.solution import load_lab, load_solution


class Drain(Timer, frozen=True):
    pass


class Outbox(Node):
    """Needs longer to drain than the one second that every live run waits."""

    waiting: int

    def on_start(self) -> None:
        self.waiting = 20
        self.on_drain()

    def on_drain(self) -> None:
        self.waiting -= 1
        if self.waiting:
            self.set_timer(Drain(), 100 * MS)

    def probe(self) -> int:
        return self.waiting


def judged_probes(folder, **fields):
    probes = {}
    stage = LiveStage(
        about=(),
        cluster=Cluster({"shop": Member(Outbox)}),
        rounds=(),
        judge=lambda run: probes.update(run.probes) or (),
        **fields,
    )
    perform(stage, folder, lambda moment: None)
    return probes


@pytest.mark.system
def test_the_final_probe_waits_for_the_backlog(tmp_path):
    assert judged_probes(tmp_path, has_backlog=lambda probes: probes["shop"] > 0) == {"shop": 0}


@pytest.mark.system
def test_a_backlog_that_never_drains_is_judged_at_the_time_limit(tmp_path):
    assert "shop" in judged_probes(tmp_path, has_backlog=lambda probes: True, limit=0)


def test_the_live_run_of_4e_waits_for_the_outbox():
    lab = load_lab("4")
    solution = load_solution(lab, lab.part("E1"), "reference")
    from grading.lab4_transactions.messages import live

    has_backlog = live.stage(solution).has_backlog
    assert has_backlog({"shop": live.ShopView((), 1)})
    assert not has_backlog({"shop": live.ShopView((), 0)})
