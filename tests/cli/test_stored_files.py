"""The files that each earlier release stored (``tests/stored/``) still open."""

import csv
import json
import lzma
import shutil
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

from distlab import __version__
from distlab.cli.program import FAILED, PASSED, run
from distlab.cli.views.replayed import ReplayVerdict
from distlab.course.assignments.loading import parse_course
from distlab.course.classroom import submissions
from distlab.course.publish.install import changes
from distlab.course.publish.release import MANIFEST
from distlab.course.quiz.sheets import Quiz
from distlab.grader.engine.replay import Outcome, Replayed
from distlab.grader.failures.counterexample import load
from distlab.grader.reports.result import Break
from distlab.grader.sandbox.confine import hindrance
from tests.stored import COMMITS, files_of, unpack

ROOT = Path(__file__).resolve().parents[2]
every_commit = pytest.mark.parametrize("commit", COMMITS)
since_course_files = pytest.mark.parametrize("commit", COMMITS[2:])
needs_sandbox = pytest.mark.skipif(bool(hindrance()), reason="this machine has no sandbox")


@pytest.fixture
def project(tmp_path, monkeypatch):
    for name in ("grading", "solutions"):
        (tmp_path / name).symlink_to(ROOT / name)
    shutil.copytree(ROOT / "labs/lab0_rpc", tmp_path / "labs/lab0_rpc")
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    return tmp_path


@every_commit
def test_a_trace_a_report_and_a_counterexample_open(project, commit, capsys):
    unpack(commit, "student/", project)
    kept = (project / ".distlab/runs/af848c.trace.jsonl").read_text().splitlines()
    assert run(["trace", "--id", "af848c", "--format", "jsonl", "--out", "run.jsonl"]) == PASSED
    assert len((project / "run.jsonl").read_text().splitlines()) == len(kept)
    assert run(["submit", "--lab", "0"]) == PASSED
    assert "15/15 points" in capsys.readouterr().out
    assert run(["replay", "--id", "af848c", "--solution", "mutant:span-is-the-request"]) == FAILED
    assert "still broken: af848c breaks OP-S1, as before." in capsys.readouterr().out


@pytest.mark.parametrize(
    ("release", "digest", "ending"),
    [
        ({"release": "0.1.0"}, 7, "OP-S1, as before."),
        ({"release": "0.1.0"}, 8, "OP-S1."),
        ({}, 7, "OP-S1."),
        ({}, 8, "OP-S1, but in another way."),
    ],
    ids=["older, same run", "older, other run", "same run", "other run"],
)
def test_a_reworded_message_is_not_another_failure(project, release, digest, ending):
    unpack("64a83ddd", "student/", project)
    saved = replace(load("af848c"), digest=7, **{"release": __version__} | release)
    answer = Replayed(Outcome.BROKEN, Break("other words", ""), digest=digest)
    assert ReplayVerdict(saved, answer).words("run", "")[2] == f"run breaks {ending}"


@every_commit
def test_a_submission_opens(project, commit):
    found = submissions.read(unpack(commit, "", project / "stored") / "submission.tar.gz")
    assert (found.refused, found.left_out) == ("", ())
    assert b"BEGIN SOLUTION" in found.files["lab0_rpc/framing.py"]


@every_commit
def test_a_releases_manifest_tells_edited_files_from_unedited_ones(tmp_path, commit):
    tree = dict.fromkeys(("labs/lab0_rpc/echo.py", "labs/lab0_rpc/framing.py"), b"# new\n")
    with (unpack(commit, "release/", tmp_path) / "labs/lab0_rpc/echo.py").open("a") as file:
        file.write("# mine\n")
    assert [change.kind for change in changes(tmp_path, tree, manifest=MANIFEST)] == [
        "keep",
        "update",
    ]


@since_course_files
def test_a_course_file_opens(commit):
    course = parse_course(files_of(commit)["course.toml"].decode())
    assert [(one.id, one.due.isoformat()) for one in course.assignments] == [
        ("hw1", "2027-02-05T23:59:00-06:00"),
        ("hw2", "2027-03-05T17:00:00-06:00"),
    ]


@needs_sandbox
@pytest.mark.parametrize(("commit", "points"), [("64a83ddd", "12"), ("abee0590", "15")])
def test_class_results_open_and_get_another_student(project, commit, points):
    students = unpack(commit, "class/", project / "out") / "students"
    before = json.loads((students / "ada/report.json").read_text())
    (project / "in/eve").mkdir(parents=True)
    shutil.copy(ROOT / "labs/lab0_rpc/framing.py", project / "in/eve")
    assert run(["class", "in", "--out", "out", "--runs", "1", "--part", "0a"]) == PASSED
    rows = csv.DictReader((project / "out/class.csv").read_text().splitlines())
    assert {row["student"]: row["points"] for row in rows} == {
        "ada": points,
        "bob": "0",
        "eve": "0",
    }
    after = json.loads((students / "ada/report.json").read_text())
    assert after["labs"][0]["parts"][0]["promises"] == before["labs"][0]["parts"][0]["promises"]


@needs_sandbox
def test_a_class_keeps_its_stored_seed_and_penalty(project):
    out = unpack("abee0590", "class/", project / "out")
    calculation = out / "grades/calculation-lab0_rpc-a.csv"

    def grade_of_ada():
        rows = csv.DictReader(calculation.read_text("utf-8-sig").splitlines())
        return next(row["grade"] for row in rows if row["student"] == "ada")

    before = grade_of_ada()
    calculation.unlink()
    (project / "in/eve").mkdir(parents=True)
    shutil.copy(ROOT / "labs/lab0_rpc/framing.py", project / "in/eve")
    assert run(["class", "in", "--out", "out", "--part", "0a"]) == PASSED
    assert grade_of_ada() == before == "11.25"
    rows = csv.DictReader((out / "class.csv").read_text().splitlines())
    assert [row["seed"] for row in rows] == ["7"] * 3


@pytest.mark.parametrize(
    ("name", "promise", "options"),
    [("513a6a", "DP-S1", ["--solution", "own"]), ("d53edf", "RF-S4", [])],
)
def test_a_counterexample_of_a_consensus_protocol_still_fails(
    project, name, promise, options, capsys
):
    """Today's mutants of 13A have other timing, so the program of that release takes a student's place."""
    unpack("abee0590", "search/", project)
    program = lzma.decompress((ROOT / "tests/stored/abee0590-shares-ballots.py.xz").read_bytes())
    shutil.copytree(ROOT / "labs/lab13_design", project / "labs/lab13_design")
    (project / "labs/lab13_design/kv.py").write_bytes(program)
    assert run(["replay", "--id", name, *options]) == FAILED
    assert f"still broken: {name} breaks {promise}" in capsys.readouterr().out


def test_a_quiz_keeps_its_questions_when_a_sheet_is_added(project):
    file = unpack("abee0590", "quiz/", project / "quiz") / "quiz.json"
    (before,) = msgspec.json.decode(file.read_bytes(), type=Quiz).sheets
    run(["quiz", "--lab", "0", "--part", "a", "--out", "quiz", "--jobs", "1"])
    added, kept = msgspec.json.decode(file.read_bytes(), type=Quiz).sheets
    assert (added.part, kept) == ("0A", before)
    assert kept.questions.steps[0].exhibit.handler == "Server.on_call"


def test_a_history_of_maelstrom_can_be_checked_again(project):
    history = unpack("abee0590", "maelstrom/", project / "store") / "history.jsonl"
    assert run(["check", str(history), "--model", "cas"]) == PASSED
