"""A live run kills its coordinator as planned, even if that node was slow at first."""

import pytest

from distlab.core import SECOND
from distlab.grade.live import live_module, perform, staged, stopped
from distlab.grade.solution import load_lab, load_whole
from distlab.trace import Kind


@pytest.mark.system
@pytest.mark.parametrize(("lab", "part", "name"), [("2", "g", "k"), ("4", "f", "c")])
def test_a_slow_coordinator_is_killed_and_replaced(tmp_path, lab, part, name):
    solution, _ = load_whole(load_lab(lab), "reference")
    stage = staged(live_module(solution.lab, part), solution, None, tmp_path)
    stage.faults = [*stage.faults, stopped(f"{name}1", "send", "Follows", 2, 3 * SECOND)]
    stage.keep = lambda run: {(x.node, type(x.what).__name__) for x in run.trace.of(Kind.SEND)}
    report = perform(stage, tmp_path, lambda moment: None)
    assert report.is_passed, report
    assert (f"{name}2", "Append") in report.kept
