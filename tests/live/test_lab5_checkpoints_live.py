"""Lab 5's checkpoints as processes: a task and the coordinator are killed, and every record counts once."""

from __future__ import annotations

import pytest

from distlab.core import MS, SECOND
from distlab.grade.solution import load_lab, load_solution
from distlab.live import Live


@pytest.mark.system
def test_a_real_job_survives_kill_9() -> None:
    lab = load_lab("5")
    solution = load_solution(lab, lab.part("D3"), "reference")
    from grading.lab5_streaming.checkpoints import facts
    from grading.lab5_streaming.checkpoints.cluster import COORDINATOR, cluster
    from grading.lab5_streaming.checkpoints.schedules import schedule

    shape = {"mode": "unaligned", "records": 150, "interval": 100, "pace": {"numbers": 20}}
    scenario = schedule("a slow job", "tasks are killed", **shape).scenario
    stage = cluster(solution, scenario)
    with Live(stage.cluster) as live:

        def newest() -> facts.Copied | None:
            try:
                return facts.newest(dict(live.store), stage.notes["configs"])
            except KeyError:  # an old one was being deleted
                return None

        for victim in ("tally-0", COORDINATOR):
            before = newest()
            assert live.wait(lambda before=before: newest() not in (None, before))  # type: ignore[misc]
            live.kill(victim)
            live.start_after(victim, 50 * MS)
        assert live.wait(
            lambda: (copy := newest()) is not None and facts.holds_the_end(copy), 60 * SECOND
        )
        copy = newest()
        assert copy is not None
        assert facts.counted(copy) == facts.emitted(copy, scenario.shape)
        assert len(facts.counted(copy)) == 300
        assert live.incarnation("numbers-0") == 2, "it stopped with the job, and was started again"
        assert live.failures == []
