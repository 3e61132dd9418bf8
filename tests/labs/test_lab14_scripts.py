"""Lab 14 grades whole scripts, which it must never import."""

import re

import pytest

from distlab.course.classroom.course import Plan
from distlab.course.classroom.regrading.settings import Settings
from distlab.course.classroom.seeds import Seeds
from distlab.course.teaching.route import efforts, next_parts
from distlab.grade.solution import lab_names, root
from tests.command_line import output_of
from tests.half_finished import project_with
from tests.hosted.running import cluster_of
from tests.hosted.running import output_of as printed_by

FOLDER = "labs/lab14_sockets"


def edit(file, old, new):
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))


@pytest.mark.system
@pytest.mark.parametrize("options", [(), ("--sandbox",)])
def test_a_script_needs_no_main_guard_and_may_import_a_file_next_to_it(tmp_path, options):
    project = project_with(tmp_path, ["14A"])
    office = project / FOLDER / "office.py"
    edit(office, 'if __name__ == "__main__":', "if True:")
    office.rename(office.with_name("helper.py"))
    office.write_text("import helper\n")
    shown = output_of(project, "grade", "--part=14A", "--schedule=late reply", *options)
    assert "  ok " in shown
    assert "warning" not in shown


@pytest.mark.system
@pytest.mark.parametrize(
    ("part", "script", "peer"),
    [
        ("A", "office", "notary"),
        ("B", "broker", "worker"),
        ("C", "mirror", "board"),
        ("D", "auction", "notary"),
    ],
)
def test_our_peers_earn_nothing_as_solutions(tmp_path, part, script, peer):
    project = project_with(tmp_path, [f"14{part}"])
    text = (project / FOLDER / f"{peer}.py").read_text()
    text = text.replace("parse_args()", "parse_known_args()[0]")
    (project / FOLDER / f"{script}.py").write_text(text)
    heading = output_of(project, "grade", f"--part=14{part}", "--runs=1", code=1).splitlines()[0]
    assert " 0/" in heading


@pytest.mark.system
@pytest.mark.parametrize("part", "ABCD")
def test_a_part_runs_on_real_sockets_without_the_others(tmp_path, part):
    project = project_with(tmp_path, [f"14{part}"])
    shown = output_of(project, "live", "--lab=14", f"--part={part}")
    assert f"your code in this run: 14{part}" in shown


@pytest.mark.system
def test_a_scripts_result_is_reused_until_a_file_that_it_imports_changes(tmp_path, monkeypatch):
    monkeypatch.delenv("DISTLAB_FRESH")
    project = project_with(tmp_path, ["14A"])
    office = project / FOLDER / "office.py"
    helper = office.with_name("helper.py")
    edit(office, "import zmq", "import zmq, helper")
    helper.write_text("import time\ntime.monotonic()\n")
    words = ("grade", "--part=14A", "--schedule=late reply")
    assert "  reused" not in output_of(project, *words)
    assert "  reused" in output_of(project, *words)
    helper.write_text("1 / 0\n")
    assert "ZeroDivisionError" in output_of(project, *words, code=1)


@pytest.mark.system
def test_the_live_run_notices_an_order_that_is_filled_twice(tmp_path):
    project = project_with(tmp_path, ["14A"])
    edit(project / FOLDER / "office.py", 'order["id"] not in filled', "True")
    assert "No customer's pair" in output_of(project, "live", "--lab=14", "--part=A", code=1)


def test_a_class_that_graded_all_earlier_labs_keeps_its_total():
    today = Settings.of(Plan(Seeds()))
    assert today.limited_to() == ()
    earlier = Settings("", (), "", tuple(part for part in today.parts if part[:2] != "14"))
    assert set(lab_names()) - set(earlier.limited_to()) == {"lab14_sockets"}


def test_only_a_student_who_began_the_lab_is_offered_its_next_part():
    assert [part for _, part in next_parts(["0A", "0B"], efforts())] == ["1B"]
    assert [part for _, part in next_parts(["0A", "0B", "14A"], efforts())] == ["14B", "14E", "1B"]


@pytest.mark.parametrize("server", [0, 2])
def test_the_handouts_client_works_with_both_of_its_servers(tmp_path, server):
    handout = (root() / "docs/labs/lab14.md").read_text()
    blocks = re.findall(r"```python\n(.*?)```", handout, re.DOTALL)
    assert printed_by(cluster_of(tmp_path, a=blocks[1], b=blocks[server])) == ["{'n': 42}"]
