"""The nightly run grades every correct program with new seeds, and keeps each failure as a test."""

from itertools import islice

import pytest

from tests.grade import toygrader
from tests.interpreter import run_python
from tools.new_seeds import KEPT, gradings
from tools.steps import FOUND


def test_a_round_has_every_program_once_and_each_grading_has_its_own_seed():
    options = [line.split() for line in islice(gradings(5000), 5000)]
    assert [int(words[5]) for words in options] == list(range(5000, 10_000))
    programs = [(words[1], words[3], words[7]) for words in options]
    size = len(set(programs))
    assert programs[:size] == programs[size : 2 * size]
    assert {("2", "D1", "reference"), ("2", "D1", "alternative")} < set(programs)
    assert ("2", "E", "variant:skips-numbers") in programs


@pytest.mark.system
def test_a_grading_that_loses_points_is_kept(tmp_path):
    toygrader.tree(tmp_path)
    (tmp_path / KEPT).parent.mkdir(parents=True)
    (tmp_path / KEPT).write_text("earlier\n")
    command = ("-m", "tools.new_seeds", "--minutes=0.01", "--seed=70")
    run_python(*command, DISTLAB_ROOT=str(tmp_path))
    assert (tmp_path / KEPT).read_text() == "earlier\n"

    for solution in ("reference", "alternative"):
        keeper = tmp_path / "grading/lab9_toy" / solution / "keeper.py"
        keeper.write_text(toygrader.reference().replace("self.disk.sync(", "print("))
    done = run_python(*command, code=FOUND, DISTLAB_ROOT=str(tmp_path))
    kept = (tmp_path / KEPT).read_text().splitlines()
    assert kept[0] == "earlier"
    assert any(line.startswith("--lab 9 --part A --seed 70 --solution ") for line in kept)
    assert all(f"distlab grade {line}" in done.stdout for line in kept[1:])
