"""Part 14E: its steps, its reports, programs that avoid the work, and its live run."""

import json
import subprocess
import sys
from collections import Counter
from datetime import date
from types import SimpleNamespace
from zoneinfo import ZoneInfo

import pytest
from msgspec.structs import replace

from distlab.course.assignments.loading import parse_course
from distlab.course.assignments.model import names_that_select
from distlab.course.assignments.plan import plan_text
from distlab.course.classroom.course import Plan
from distlab.course.classroom.regrading.settings import Settings, added_since
from distlab.course.classroom.seeds import Seeds
from distlab.course.publish.adaptable import warnings_for_course
from distlab.grade.problems import State
from distlab.grade.runs.perform import judge
from distlab.grade.solution import load_lab, load_solution, root
from distlab.grader.engine.step_checks import StepChecks
from distlab.grader.failures.recording import record
from distlab.grader.failures.story import with_story
from distlab.grader.reports.result import first_open
from tests.command_line import output_of, run_distlab
from tests.half_finished import project_with

FOLDER = "labs/lab14_sockets"


def loaded(name):
    lab = load_lab("14")
    return lab, lab.part("E"), load_solution(lab, lab.part("E"), name)


@pytest.mark.parametrize(
    ("mutant", "number"),
    [("leaves-keys-unsorted", 3), ("shares-a-temporary-name", 5), ("never-repeats-a-reduce", 5)],
)
def test_a_bug_fails_its_step_and_no_earlier_one(mutant, number):
    step = first_open(StepChecks(*loaded(f"mutant:{mutant}")).results())
    assert (step.number, step.state) == (number, State.FAILED)


def story_of(mutant, schedule, code):
    lab, part, solution = loaded(f"mutant:{mutant}")
    (scenario,) = (each.scenario for each in part.schedules if each.name == schedule)
    (promise,) = (each for each in part.promises if each.code == code)
    recording = record(part, solution, scenario)
    assert judge(promise, recording.performance).is_broken
    return with_story(lab, part, solution, recording, promise).story


def test_a_report_tells_who_got_a_task_and_who_died():
    story = story_of("never-repeats-a-reduce", "a worker dies in its reduce", "SK-L5")
    text = " ".join(row.caption for row in story.rows)
    assert '"reduce ' in text
    assert "worker1 fails permanently" in text
    assert "Frames(" not in text
    assert story.waiting[1].startswith("The store lacks out/")
    assert not any("mr_files.py" in line or "mr_store.py" in line for line in story.waiting)


def test_a_report_tells_a_request_of_the_store_as_one_step():
    story = story_of("lists-files-by-a-short-suffix", "many outputs", "SK-S8")
    rows = [row for row in story.rows if row.caption.startswith("store ")]
    assert any("from mid/0-11 for worker" in row.caption for row in rows)
    assert any(" to out/1 for worker" in row.caption for row in rows)
    assert not any(row.changes for row in rows)


def test_a_course_that_assigns_lab_14_does_not_get_the_new_part():
    assert "14" in names_that_select("14D")
    assert "14" not in names_that_select("14E")


def test_the_handout_is_short():
    assert len((root() / "docs/labs/lab14-mapreduce.md").read_text().split()) <= 1200


def edit(project, module, *pairs):
    file = project / FOLDER / f"{module}.py"
    text = file.read_text()
    for old, new in pairs:
        assert old in text, old
        text = text.replace(old, new)
    file.write_text(text)


def points(project, *options):
    run_distlab(project, "grade", "--part=14E", "--runs=1", "--export=json:result.json", *options)
    (part,) = json.loads((project / "result.json").read_text())["labs"][0]["parts"]
    return sum(each["points"] for each in part["promises"] if each["state"] == "passed")


AVOIDERS = {
    "Only workers may compute": (
        "mr_coordinator",
        (
            "run_phase(workers, tasks)\n",
            "import mr_worker as w\n"
            "            for task in tasks.values():\n"
            '                (w.run_map if "input" in task else w.run_reduce)(w.Files(store), task)\n',
        ),
    ),
    "Only workers may read those": (
        "mr_worker",
        ('{"finished": finished}', '{"finished": finished, "pairs": pairs}'),
        ("RETRY_MS = 400", "RETRY_MS = 400\npairs = []"),
        ("    for reducer, pairs in", "    globals()['pairs'] = shares\n    for reducer, pairs in"),
    ),
    "alone ran the whole map phase": (
        "mr_worker",
        (
            "            run_map(files, task)\n",
            '            for number, name in enumerate(files.names("in/")):\n'
            '                run_map(files, {**task, "number": number, "input": name})\n',
        ),
    ),
    "no worker ever called mr_app.map": (
        "mr_worker",
        (
            'mr_app.map(task["input"], files.read(task["input"]))',
            '((w, "1") for w in files.read(task["input"]).split())',
        ),
        ("mr_app.reduce(key, groups[key])", "len(groups[key])"),
    ),
}


@pytest.mark.system
@pytest.mark.parametrize("reason", AVOIDERS)
def test_a_program_that_avoids_the_work_earns_nothing(tmp_path, reason):
    project = project_with(tmp_path, ["14E"])
    edit(project, *AVOIDERS[reason])
    assert points(project) == 0
    assert reason in (project / "result.json").read_text()


@pytest.mark.system
@pytest.mark.parametrize("options", [(), ("--sandbox",)])
def test_editing_the_provided_files_changes_no_points(tmp_path, options):
    project = project_with(tmp_path, ["14E"])
    for module in ("mr_app", "mr_files", "mr_store"):
        (project / FOLDER / f"{module}.py").write_text("1 / 0\n")
    (project / FOLDER / "mr_job.py").unlink()
    assert points(project, *options) == 40


TEXTS = {
    "wide.txt": "Ünï co\u0308dé\r\nthe end\r\n".encode("utf-16"),
    "old.txt": "the cödé".encode("cp1252"),
    "empty": b"",
}


@pytest.mark.system
def test_the_live_run_uses_the_users_texts_and_application(tmp_path):
    project = project_with(tmp_path, ["14E"])
    (project / FOLDER / "sibling.py").touch()
    (project / "texts").mkdir()
    for name, data in TEXTS.items():
        (project / "texts" / name).write_bytes(data)
    edit(
        project,
        "mr_app",
        ('(word, "1")', "(word, name)"),
        ("import re", "import re, sibling"),
        ("str(len(values))", '",".join(sorted(values))'),
    )
    shown = output_of(project, "live", "--lab=14", "--part=E", "--input=texts")
    assert "killed (kill -9)" in shown
    lines = (project / ".distlab/live/lab14_sockets/output.txt").read_text().splitlines()
    both = "in/old.txt,in/wide.txt"
    assert sorted(lines) == [f"cödé {both}", "end in/wide.txt", f"the {both}", "ünï in/wide.txt"]

    edit(project, "mr_worker", ("sorted(groups)", "sorted(groups)[1:]"))
    shown = output_of(project, "live", "--lab=14", "--part=E", "--input=texts", code=1)
    assert "plain Python has" in " ".join(shown.split())
    assert "must be a text file" in output_of(
        project, "live", "--lab=14", "--part=E", "--input=nothing", code=2
    )


@pytest.mark.system
def test_the_handouts_terminal_commands_count_words(tmp_path):
    folder = project_with(tmp_path, ["14E"]) / FOLDER
    front, back, store = (f"ipc://{name}" for name in "abc")
    commands = [
        ("mr_store.py", store),
        ("mr_coordinator.py", front, back, store),
        ("mr_worker.py", back, store),
    ]
    (folder / "text").write_text("to be or not to be")
    processes = [subprocess.Popen([sys.executable, *each], cwd=folder) for each in commands]
    try:
        job = [sys.executable, "mr_job.py", front, store, "text"]
        done, again = (
            subprocess.run(job, cwd=folder, capture_output=True, text=True, check=False)
            for _ in "12"
        )
    finally:
        for process in processes:
            process.kill()
            process.wait()
    counts = Counter((folder / "text").read_text().split())
    assert sorted(done.stdout.splitlines()) == sorted(f"{w} {n}" for w, n in counts.items())
    assert (done.returncode, again.returncode) == (0, 2)
    assert "start all programs again" in again.stderr


def test_a_class_that_was_graded_without_the_new_part_keeps_its_total():
    plan = Plan(Seeds(), ("lab14_sockets",))
    stored = [Settings("", plan.labs, "", ("14A", "14B", "14C", "14D"))]
    kept = replace(plan, omitted=added_since(stored, plan))
    assert Settings.of(kept) == stored[0]
    assert added_since([Settings.of(plan)], plan) == added_since([], plan) == ()
    assert added_since(stored, replace(plan, part="e")) == ()
    assert added_since([*stored, Settings("", plan.labs, "e", ("14E",))], plan) == ("14E",)
    assert added_since([Settings("", plan.labs, "a", ("14A",))], plan) == ()
    listed = Settings("", ("lab2_log", *plan.labs), "2a,14", ("2A", *stored[0].parts))
    assert added_since([listed], replace(plan, labs=listed.labs, part=listed.part)) == ("14E",)
    submission = SimpleNamespace(name="ada", group="", files={})
    assert kept.work(submission).part == "14A,14B,14C,14D"


@pytest.mark.system
def test_a_crash_in_a_step_without_promises_is_explained(tmp_path):
    project = project_with(tmp_path, ["14E"])
    edit(project, "mr_worker", ("coordinator.poll(", "coordinator.pol("))
    shown = output_of(project, "grade", "--part=14E", code=1)
    assert "CRASHED AttributeError in work" in shown


def test_the_plans_release_has_no_raft_of_ours_to_warn_about():
    text = plan_text("empty-files", date(2027, 1, 11), ZoneInfo("UTC"))
    assert not [*warnings_for_course(parse_course(text))]
    assert [*warnings_for_course(parse_course(f'files = "all"\n{text}'))]
