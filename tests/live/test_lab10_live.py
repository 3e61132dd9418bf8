"""Parts 10C and 10F as processes, checked by the judges of the simulator."""

import pytest
from msgspec.structs import replace

from distlab.check import History
from distlab.core import Ok
from distlab.grade.live import live_module, perform, staged
from distlab.grade.solution import load_lab, load_whole
from distlab.trace import Kind


@pytest.mark.system
@pytest.mark.parametrize("part", ["", "f"])
def test_the_reference_passes_under_kills_and_a_partition_but_stale_reads_would_not(part, tmp_path):
    lab, runs = load_lab("10"), []
    stage = staged(live_module(lab, part), load_whole(lab, "reference")[0], None, tmp_path)
    stage = replace(stage, keep=lambda run: runs.append(run) or ())
    report = perform(stage, tmp_path, lambda moment: None)
    assert report.is_passed, report
    (run,) = runs
    assert {event.node for event in run.trace.of(Kind.CRASH)} == {"r1", "r2"}

    stale = History(replace(e, outcome=Ok(None)) if e.is_ok else e for e in run.history)
    assert all(judged.verdict.is_broken for judged in stage.judge(replace(run, history=stale)))
