"""Lab 5 as processes, with labs 1, 2 and 4: a job over a real log is killed often, and commits each result once."""

from collections import Counter
from pathlib import Path

import pytest

from distlab.core import effects as fx
from distlab.core.solo import Solo
from distlab.grade.live import perform
from distlab.grade.solution import load_lab, load_whole
from tests.labs.solutions import sent
from tests.live.helpers import said_by_live


@pytest.mark.system
def test_a_real_job_commits_what_a_batch_run_finds(tmp_path: Path) -> None:
    said = said_by_live(tmp_path, "--lab", "5", "--solution", "reference")
    assert "ok      ST-S3" in said
    for victim in ("count-0", "b1", "clerk", "coordinator", "sink-0"):
        assert any(f" {victim} " in line and "kill -9" in line for line in said.splitlines())
    assert "lag" in said


@pytest.mark.system
def test_every_fault_strikes_although_the_log_is_complete_early(tmp_path, monkeypatch) -> None:
    """On a slow machine, restarts take most of the time in which the log is written."""
    solution, _ = load_whole(load_lab("5"), "reference")
    from grading.lab5_streaming import live

    monkeypatch.setattr(live, "LINES", 200)
    stage = live.stage(solution, tmp_path)
    stage.faults = [fault for fault in stage.faults if fault.do.node not in live.BROKERS]
    report = perform(stage, tmp_path, lambda moment: None)
    assert report.missed == []
    assert report.is_passed, report


def test_missing_and_duplicate_results_are_detected() -> None:
    load_whole(load_lab("5"), "reference")
    from grading.lab5_streaming.live import committed, compared, play

    for number in "124":
        play(number)
    from grading.lab5_streaming.live.batch import recomputed
    from labs.lab4_transactions.logtx import ABORT, COMMIT, Batch, Identity, PartitionView

    line = '203.0.113.7 {}.{:03} "GET /page/{} HTTP/1.1" 200 512'
    wanted = recomputed([line.format(n // 4, n % 4 * 250, n % 2) for n in range(16)], 2_000)
    assert wanted == Counter(f"/page/{page} {last} 4" for page in (0, 1) for last in (1999, 3999))

    def verdict(*commits: tuple[str, list[str]]) -> str:
        batches = []
        for number, (how, rows) in enumerate(commits):
            batches.append(Batch(0, tuple(rows), Identity(1, number)))
            batches.append(Batch(0, (), Identity(1, number + 1), control=how))
        return compared(wanted, committed(PartitionView(tuple(batches), 0))).reason

    rows = sorted(wanted)
    assert verdict((COMMIT, rows[:2]), (ABORT, rows[2:]), (COMMIT, rows[2:])) == ""
    assert verdict((COMMIT, rows[:2]), (ABORT, rows[2:])).startswith(
        "The streaming job never committed some results that a batch job computes from the same log."
    )
    assert "duplicate results" in verdict((COMMIT, rows), (COMMIT, rows[:1]))


def test_the_log_is_closed_when_its_last_transaction_is_complete() -> None:
    load_whole(load_lab("5"), "reference")
    from grading.lab5_streaming.live import play

    for number in "124":
        play(number)
    from grading.lab5_streaming.live import nodes
    from grading.lab5_streaming.live.operators import Settle
    from labs.lab4_transactions import logtx

    clerk = Solo(nodes.Clerk, nodes.ClerkConfig("clerk", ("txns",), group="g", output="o"), "clerk")
    [asked] = sent(clerk.deliver(Settle(1, (), True), "sink-0"))
    clerk.deliver(logtx.OffsetsAre(asked.id, positions={nodes.LEDGER: 1}), "g")
    clerk.deliver(Settle(1, (), True), "sink-0")  # already committed by an earlier incarnation
    _, effects = clerk.call(nodes.Close())
    assert not any(isinstance(effect, fx.Done) for effect in effects)
    identity = logtx.Identity(7, 1)
    effects += clerk.deliver(logtx.InitDone(sent(effects)[-1].id, "", identity), "txns")
    effects += clerk.deliver(logtx.PartitionsAdded(sent(effects)[-1].id), "txns")
    effects += clerk.deliver(logtx.OffsetsCommitted(sent(effects)[-1].id), "g")
    effects += clerk.advance(1)
    assert not any(isinstance(effect, fx.Done) for effect in effects)
    effects += clerk.deliver(logtx.TxnEnded(sent(effects)[-1].id, "", identity), "txns")
    assert any(isinstance(effect, fx.Done) for effect in effects)
