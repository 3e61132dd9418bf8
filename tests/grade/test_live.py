"""The framework's support for live runs: finding the module, handling INPUT, and enforcing a time limit."""

import importlib.util
from pathlib import Path

import pytest

from distlab.core import SECOND
from distlab.faults import QUIET, Crash, Doing, Fault
from distlab.grade.live import BadInput, live_module, perform, staged
from distlab.grade.solution import load_lab, load_whole
from distlab.trace import Kind
from tests.labs.checklist import labs_with


@pytest.mark.parametrize("name", labs_with("live*"))
def test_each_part_that_runs_live_has_its_module(name: str) -> None:
    lab = load_lab(name)
    for part in ("", *lab.live):
        module = live_module(lab, part)
        assert module is not None
        assert importlib.util.find_spec(module) is not None
    assert live_module(lab, "z") is None


def test_a_part_is_named_with_its_lab_or_without() -> None:
    lab = load_lab("2")
    assert live_module(lab, "2d") == live_module(lab, "D") == "grading.lab2_log.quorum.live"


def test_input_is_refused_where_nothing_reads_it(tmp_path: Path) -> None:
    solution, _ = load_whole(load_lab("0"), "reference")
    with pytest.raises(BadInput, match="lab 0 reads no INPUT"):
        staged("grading.lab0_rpc.live", solution, tmp_path, tmp_path)


@pytest.mark.system
def test_a_run_that_takes_too_long_ends_without_a_verdict(tmp_path: Path) -> None:
    solution, _ = load_whole(load_lab("0"), "reference")
    stage = staged("grading.lab0_rpc.live", solution, None, tmp_path)
    stage.limit = 0
    report = perform(stage, tmp_path, lambda moment: None)
    assert report.given_up.startswith("after 0 s, Add of c")
    assert "this machine is too busy" in report.given_up
    assert not report.judged
    assert not report.is_passed


@pytest.mark.system
def test_an_operation_is_retried_if_its_client_was_down(tmp_path: Path) -> None:
    solution, _ = load_whole(load_lab("0"), "reference")
    stage = staged("grading.lab0_rpc.live", solution, None, tmp_path)
    (first, operation), (second, _) = stage.rounds[0][:2]
    stage.rounds = [[(first, operation)], [(second, operation)]]
    stage.faults = [Fault(Doing(first, "send", "", 1), Crash(second, SECOND))]
    stage.noise, stage.is_insistent = QUIET, True
    runs = []
    stage.judge = lambda run: runs.append(run) or ()
    perform(stage, tmp_path, lambda moment: None)
    assert [event.node for event in runs[0].trace.of(Kind.RETURN)] == [first, second]
