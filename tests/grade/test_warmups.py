"""Warm-ups: their recorded runs are what the programs do today, and something happens after each question."""

import pytest

from distlab.grade.solution import lab_names, load_lab
from distlab.grade.teaching.warmup import Question, asked, questions, record, recorded, run_of

RECORDED = [(lab, run) for lab in lab_names() for run in recorded(lab)]


@pytest.mark.parametrize("lab", lab_names())
def test_every_lab_opens_with_a_warm_up(lab: str) -> None:
    assert len(questions(lab)) >= 3


@pytest.mark.parametrize(
    ("lab", "run"), [pytest.param(*pair, id=pair[1].name) for pair in RECORDED]
)
def test_a_recorded_run_is_what_the_program_does_today(lab, run) -> None:
    trace, head = run_of(lab, run)
    again = record(load_lab(lab), run)
    assert [line for line in again.splitlines() if line] == _lines(lab, run)
    assert not isinstance(run, Question) or 0 < len(asked(trace, run)) < len(trace)
    assert head.nodes


def _lines(lab, run) -> list[bytes]:
    from distlab.grade.teaching.warmup import folder

    return (folder(lab) / f"{run.name}.jsonl").read_bytes().splitlines()
