"""The files that each earlier release stored (``tests/stored/``) still open."""

import csv
import json
import lzma
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

from distlab import __version__
from distlab.cli.hosts_file import read_hosts
from distlab.cli.play import play
from distlab.cli.play.server import PlayServer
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
since_settings = pytest.mark.parametrize("commit", COMMITS[3:])
since_play = pytest.mark.parametrize("commit", COMMITS[4:])
needs_sandbox = pytest.mark.skipif(bool(hindrance()), reason="this machine has no sandbox")


@pytest.fixture
def project(tmp_path, monkeypatch):
    for name in ("grading", "solutions"):
        (tmp_path / name).symlink_to(ROOT / name)
    shutil.copytree(ROOT / "labs/lab0_rpc", tmp_path / "labs/lab0_rpc")
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.system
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


@pytest.mark.system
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


@pytest.mark.system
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
    assert [change.kind for change in changes(tmp_path, tree, lab="labs", manifest=MANIFEST)] == [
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


@pytest.mark.system
@needs_sandbox
@pytest.mark.parametrize(
    ("commit", "points"),
    [("64a83ddd", "12"), *((commit, "15") for commit in COMMITS[3:])],
)
def test_class_results_open_and_get_another_student(project, commit, points):
    students = unpack(commit, "class/", project / "out") / "students"
    before = json.loads((students / "ada/report.json").read_text())
    (project / "in/eve").mkdir(parents=True)
    shutil.copy(ROOT / "labs/lab0_rpc/framing.py", project / "in/eve")
    assert run(["class", "in", "--out", "out", "--runs", "1", "--part", "0a"]) == PASSED
    rows = csv.DictReader((project / "out/class.csv").read_text().splitlines())
    expected = {"ada": points, "bob": "0", "eve": "0"}
    expected |= {"cyd": "15"} if commit in COMMITS[4:] else {}
    assert {row["student"]: row["points"] for row in rows} == expected
    after = json.loads((students / "ada/report.json").read_text())
    assert after["labs"][0]["parts"][0]["promises"] == before["labs"][0]["parts"][0]["promises"]


@pytest.mark.system
@needs_sandbox
@pytest.mark.parametrize(
    ("commit", "late"),
    [
        ("abee0590", {"ada": "11.25"}),
        ("18049dd1", {"ada": "11.25", "cyd": "12"}),
        ("c48411b7", {"ada": "11.25", "cyd": "12"}),
        ("000ae998", {"ada": "11.25", "cyd": "12"}),
        ("1356c527", {"ada": "11.25", "cyd": "12"}),
    ],
)
def test_a_class_keeps_its_stored_seed_and_penalties(project, commit, late):
    out = unpack(commit, "class/", project / "out")
    calculation = out / "grades/calculation-lab0_rpc-a.csv"

    def late_grades():
        rows = csv.DictReader(calculation.read_text("utf-8-sig").splitlines())
        return {row["student"]: row["grade"] for row in rows if row["student"] in late}

    before = late_grades()
    calculation.unlink()
    for student in ("eve", *late):
        shutil.copytree(ROOT / "solutions/lab0_rpc/reference", project / "in" / student)
    assert run(["class", "in", "--out", "out", "--part", "0a"]) == PASSED
    assert late_grades() == before == late
    rows = csv.DictReader((out / "class.csv").read_text().splitlines())
    assert {row["seed"] for row in rows} == {"7"}


@pytest.mark.system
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


@pytest.mark.system
def test_a_run_of_a_script_keeps_the_crashes_and_syncs_of_its_release(project, capsys):
    """With today's model of connections and syncs, this run of a threaded Raft shows no failure."""
    program = lzma.decompress((ROOT / "tests/stored/1356c527-late-vote.py.xz").read_bytes())
    shutil.copytree(ROOT / "labs/lab13_design", project / "labs/lab13_design")
    (project / "labs/lab13_design/kv.py").write_bytes(program)
    stored = ROOT / "tests/stored/1356c527-late-vote.json"
    assert run(["replay", "--id", str(stored), "--solution", "own"]) == FAILED
    assert "breaks DP-S1, as before" in capsys.readouterr().out


@pytest.mark.system
@pytest.mark.parametrize(
    ("commit", "name", "promise"),
    [
        ("18049dd1", "e9d0ad", "DP-S1"),
        ("18049dd1", "305ad3", "TX2-C1"),
        ("c48411b7", "899be4", "DP-S1"),
        ("c48411b7", "222a0b", "TX2-C1"),
        ("c48411b7", "3ff60b", "EO-S5"),
        ("000ae998", "899be4", "DP-S1"),
        ("000ae998", "222a0b", "TX2-C1"),
        ("000ae998", "3ff60b", "EO-S5"),
        ("000ae998", "81c6e6", "SK-S1"),
        ("000ae998", "41223b", "SK-S6"),
        ("1356c527", "899be4", "DP-S1"),
        ("1356c527", "222a0b", "TX2-C1"),
        ("1356c527", "3ff60b", "EO-S5"),
        ("1356c527", "81c6e6", "SK-S1"),
        ("1356c527", "41223b", "SK-S6"),
    ],
)
def test_a_counterexample_of_a_mutant_fails_as_before(project, commit, name, promise, capsys):
    unpack(commit, "search/", project)
    assert run(["replay", "--id", name]) == FAILED
    assert f"still broken: {name} breaks {promise}, as before" in capsys.readouterr().out


@pytest.mark.system
@since_settings
def test_a_quiz_keeps_its_questions_when_a_sheet_is_added(project, commit):
    file = unpack(commit, "quiz/", project / "quiz") / "quiz.json"
    (before,) = msgspec.json.decode(file.read_bytes(), type=Quiz).sheets
    run(["quiz", "--lab", "0", "--part", "a", "--out", "quiz", "--jobs", "1"])
    added, kept = msgspec.json.decode(file.read_bytes(), type=Quiz).sheets
    assert (added.part, kept) == ("0A", before)
    assert kept.questions.steps[0].exhibit.handler == "Server.on_call"


@pytest.mark.system
@since_settings
def test_a_history_of_maelstrom_can_be_checked_again(project, commit):
    history = unpack(commit, "maelstrom/", project / "store") / "history.jsonl"
    assert run(["check", str(history), "--model", "cas"]) == PASSED


@pytest.mark.system
@since_play
def test_a_link_of_play_shows_the_same_run(project, commit):
    link = files_of(commit, "play/")["link.txt"].decode().strip().partition("=")[2]
    start = play._of_link(link)
    with PlayServer(start) as server:
        shown = json.loads(server.ask(start))
    unpack(commit, "play/", project)
    assert (shown["time"], shown["digest"]) == (start.time, load("887004").digest)
    assert "RPC-S3" in [row["code"] for row in shown["promises"] if row["status"] == "broken"]


@pytest.mark.system
@since_play
def test_a_run_and_a_test_that_play_saved_still_judge_a_program(project, commit, capsys):
    unpack(commit, "play/", project)
    assert run(["replay", "--id", "887004"]) == FAILED
    assert "still broken: 887004 breaks RPC-S3, as before" in capsys.readouterr().out
    assert pytest_in(project, "labs/lab0_rpc/test_played.py").returncode == 1
    shutil.copytree(
        ROOT / "solutions/lab0_rpc/reference", project / "labs/lab0_rpc", dirs_exist_ok=True
    )
    assert "1 passed" in pytest_in(project, "labs/lab0_rpc/test_played.py").stdout


@pytest.mark.system
@since_play
def test_a_run_of_check_protocol_is_replayed_and_tried_first(project, commit, capsys):
    unpack(commit, "protocol/", project)
    assert run(["replay", "--id", "75e2eb"]) == FAILED
    assert "still broken: 75e2eb" in capsys.readouterr().out
    assert "saved as 75e2eb" in " ".join(pytest_in(project, "test_counter.py").stdout.split())


@pytest.mark.system
@pytest.mark.parametrize("commit", COMMITS[6:])
def test_a_run_of_a_hosted_program_fails_as_before(project, commit, capsys):
    unpack(commit, "hosted/", project)
    assert run(["replay", "--id", "131ead"]) == FAILED
    assert "still broken: 131ead breaks counts_once, as before" in capsys.readouterr().out


@pytest.mark.system
@pytest.mark.parametrize("commit", COMMITS[7:])
def test_a_run_of_a_threaded_script_loses_the_same_update(project, commit, capsys):
    """A thread stalls between the read and the store of ``visits += 1``, so both visitors get the number 1."""
    unpack(commit, "threads/", project)
    assert run(["replay", "--id", "1b6987"]) == FAILED
    shown = " ".join(capsys.readouterr().out.split())
    assert "still broken: 1b6987 breaks numbers_differ, as before" in shown
    assert "between the read and the store of visits.py:15" in shown
    assert r"the visitors got ['1\n', '1\n']" in shown


@pytest.mark.system
@pytest.mark.parametrize(("stage", "name"), [("walk", "ed0c4e"), ("attack", "20cfe5")])
def test_a_walk_and_an_attack_of_check_protocol_still_fail(project, stage, name, capsys):
    unpack("c48411b7", f"{stage}/", project)
    assert run(["replay", "--id", name]) == FAILED
    assert f"still broken: {name}" in capsys.readouterr().out


@pytest.mark.system
@since_play
def test_a_file_of_hosts_opens(project, commit):
    file = unpack(commit, "", project / "stored") / "hosts.toml"
    plain, full = read_hosts(str(file))
    assert (plain.name, plain.python) == ("ada@pc1", "~/distlab/.venv/bin/python")
    written = tomllib.loads(file.read_text())["host"][1]
    assert written.items() <= json.loads(msgspec.json.encode(full)).items()


def pytest_in(project, file):
    command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", file]
    return subprocess.run(command, cwd=project, capture_output=True, text=True)
