"""A half-finished lab runs live on the student's code."""

import pytest

from distlab.course.teaching.route import tracks
from distlab.grade.loading.live_coverage import LiveRuns
from distlab.grade.solution import load_definition
from tests.command_line import output_of
from tests.half_finished import project_with
from tools.live_coverage import executed_by

pytestmark = pytest.mark.system


def test_a_finished_3a_runs_beside_the_stubs_of_3e1(tmp_path):
    lab = project_with(tmp_path, ["3A"]) / "labs/lab3_scheduler"
    with (lab / "leadership.py").open("a") as file:
        file.write("\n\ndef greet():\n    print('my own manager')\n")
    source = (lab / "manager.py").read_text()
    start = "        self.begin_epoch(0)\n"
    (lab / "manager.py").write_text(
        source.replace(start, f"        leadership.greet()\n{start}", 1)
    )
    assert "your code in this run: 3A\n" in output_of(tmp_path, "live", "--lab", "3")
    assert "my own manager" in (tmp_path / ".distlab/live/lab3_scheduler/nodes/rm/log").read_text()


def test_a_finished_1b_runs_beside_the_stubs_of_1c(tmp_path):
    project_with(tmp_path, ["1B"])
    (tmp_path / "words.txt").write_text("to be or not to be\n" * 50)
    shown = output_of(tmp_path, "live", "--lab", "1", "--input", "words.txt")
    assert "your code in this run: 1B\n" in shown


@pytest.mark.parametrize("part", ["1B", "2B", "3A", "4A", "5D1"])
def test_the_core_path_runs_live(tmp_path, part):
    afternoon, core, *_ = tracks()
    project_with(tmp_path, afternoon.parts + core.parts)
    shown = output_of(tmp_path, "live", "--lab", part[0])
    assert part in shown.partition("your code in this run:")[2].splitlines()[0]


@pytest.mark.parametrize("number", "12345")
def test_the_stored_coverage_is_current(number):
    runs = LiveRuns(load_definition(number))
    for run, option in runs.options.items():
        assert executed_by(runs.lab, option).keys() == runs.coverage.runs[run].keys()
