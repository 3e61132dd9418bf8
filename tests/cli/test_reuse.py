"""``distlab grade`` reuses a result exactly while its inputs are unchanged."""

import json
import os
import shutil
import tarfile

import pytest
from msgspec.structs import replace

from distlab.grade.solution import root
from distlab.grader.processes import result_cache
from distlab.grader.processes.cache_files import snapshot
from distlab.grader.processes.result_cache import Entry, read_entry, write_entry
from distlab.grader.reports.exports import from_json
from distlab.grader.reports.result import PartResult, PromiseResult, State
from distlab.grader.sandbox.confine import hindrance
from tests.cli.test_commands import FORGETFUL, Toy, planted
from tests.cli.test_together import ALL, LAB, write
from tests.grade.toygrader import reference

TOY = "labs/lab9_toy"


@pytest.fixture(autouse=True)
def allow_reuse(monkeypatch):
    monkeypatch.delenv("DISTLAB_FRESH")


def graded(toy, *options):
    """The parts that were graded and not reused. ``D+`` is the pass that runs part D with the other parts."""
    done = toy.run("grade", "--details", "--export", "json:report.json", *options)
    assert done.returncode in (0, 1), done.stderr
    assert not done.stderr
    parts = from_json((toy.root / "report.json").read_bytes()).labs[0].parts
    assert ("Reused" in done.stdout) == any(part.reused for part in parts)
    together = [f"{p.code}+" for p in parts if p.together and not p.together.reused]
    return [part.code for part in parts if not part.reused] + together


def quick(toy, *options):
    return graded(toy, "--runs", "3", *options)


def append(file, text="# edited\n"):
    file.parent.mkdir(exist_ok=True)
    with file.open("a") as opened:
        opened.write(text)


def entries(toy):
    return list(toy.root.glob(".distlab/cache/*.result"))


@pytest.mark.system
def test_an_edit_regrades_exactly_the_parts_that_use_the_file(tmp_path):
    for top in ("labs", "grading"):
        shutil.copytree(root() / top / LAB, tmp_path / top / LAB)
    lab, toy = tmp_path / "labs" / LAB, Toy(tmp_path)
    write(tmp_path, *ALL)
    append(lab / "helper.py")
    append(lab / "echo.py", f"import labs.{LAB}.helper\n")
    assert graded(toy) == ["A", "B", "C", "D", "C+", "D+"]
    for file, parts in {
        "unused.py": [],
        "protocol.py": [],  # the provided file is graded, not the student's copy
        "helper.py": ["A"],
        "traced.py": ["C", "C+"],
        "server.py": ["B", "C+", "D+"],
    }.items():
        append(lab / file)
        assert graded(toy) == parts, file
    shutil.copy(root() / "solutions" / LAB / "reference/server.py", lab)
    assert graded(toy)[:3] == ["B", "C", "D"], "server.py no longer counts as substituted"


@pytest.mark.system
@pytest.mark.parametrize(
    ("code", "file"),
    [
        ("importlib.import_module('labs.lab9_toy.' + 'extra')", "extra.py"),
        ("from labs.lab9_toy.package import inner", "package/inner.py"),
        ("(HERE / 'data.txt').read_text()", "data.txt"),
        ("(HERE / 'flag').exists()", "flag"),
        ("list(HERE.glob('*.csv'))", "table.csv"),
    ],
)
def test_a_file_that_would_now_be_found_is_an_input(tmp_path, code, file):
    setup = "import importlib, pathlib\nHERE = pathlib.Path(__file__).resolve().parent\n"
    toy = planted(tmp_path, f"{reference()}{setup}try:\n    {code}\nexcept Exception:\n    pass\n")
    assert (quick(toy), quick(toy)) == (["A"], [])
    append(toy.root / TOY / file)
    assert quick(toy) == ["A"]
    append(toy.root / TOY / file)
    assert quick(toy) == ([] if "glob" in code else ["A"])


@pytest.mark.system
def test_an_edit_that_keeps_size_and_time_is_graded(tmp_path):
    toy = planted(tmp_path, reference() + "pass \n")
    file = toy.root / TOY / "keeper.py"
    assert toy.run("grade").returncode == 0
    before = file.stat()
    toy.write(reference() + "1 / 0\n")
    os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
    assert toy.run("grade").returncode == 1


@pytest.mark.system
def test_options_graders_solutions_and_packages_are_inputs(tmp_path):
    toy = planted(tmp_path)
    toy.environment["PYTHONPATH"] = str(tmp_path / "site")
    assert (quick(toy), quick(toy)) == (["A"], [])
    for options in (["--fresh"], ["--seed", "2"], ["--runs", "4"], ["--solution", "reference"]):
        assert quick(toy, *options) == ["A"], options
    for file in ("storing/judges.py", "reference/keeper.py"):
        append(toy.root / "grading/lab9_toy" / file)
        assert quick(toy) == ["A"], file
    (tmp_path / "site/extra-1.0.dist-info").mkdir(parents=True)
    assert (quick(toy), quick(toy)) == (["A"], [])


@pytest.mark.system
def test_a_reused_failure_has_its_counterexample_and_trace(tmp_path):
    toy = planted(tmp_path, FORGETFUL)
    first, second = (toy.run("grade", "--lab", "9") for _ in range(2))
    assert "0/10 points  reused" in second.stdout
    assert first.stdout.partition("BROKEN")[2] == second.stdout.partition("BROKEN")[2] != ""
    assert "still broken" in toy.run("replay").stdout.lower()
    for pattern in ("??????.json", "??????.trace.jsonl"):
        (file,) = toy.root.glob(f".distlab/runs/{pattern}")
        file.unlink()
        assert graded(toy) == ["A"]
        assert file.exists()


@pytest.mark.system
@pytest.mark.parametrize(
    "code",
    [
        "import os; os._exit(1)",
        "raise MemoryError",
        "import time",
        "import os; os.path.exists('/no/such/file')",
        "import socket; socket.socket().close()",
        "from distlab.grade.limits.cpu_limit import Stuck, processor_time\n"
        "try:\n    with processor_time(0.01):\n        while True: pass\nexcept Stuck: pass",
    ],
)
def test_a_result_that_depends_on_time_or_the_machine_is_not_stored(tmp_path, code):
    toy = planted(tmp_path, f"{reference()}{code}\n")
    assert quick(toy) == ["A"]
    assert not entries(toy)


def test_an_error_of_distlab_is_not_repeatable():
    result = PartResult("A", "", (), (PromiseResult("S1", "", 1, State.UNKNOWN),))
    assert result_cache.is_repeatable(result, [])
    assert not result_cache.is_repeatable(replace(result, fault="KeyError"), [])


@pytest.mark.system
@pytest.mark.parametrize("file", [f"{TOY}/keeper.py", "grading/lab9_toy/storing/judges.py"])
def test_nothing_is_stored_if_a_file_was_written_during_the_grading(tmp_path, file):
    toy = planted(tmp_path)
    rewrite = f"""
from pathlib import Path
_cluster = cluster
def cluster(solution, scenario):
    file = Path({str(toy.root / file)!r})
    file.write_bytes(file.read_bytes())
    return _cluster(solution, scenario)
"""
    append(toy.root / "grading/lab9_toy/storing/cluster.py", rewrite)
    assert quick(toy) == ["A"]
    assert not entries(toy)


@pytest.mark.system
def test_warnings_follow_the_code(tmp_path):
    toy = planted(tmp_path, reference() + "def unused():\n    from labs.lab9_toy import late\n")
    append(toy.root / TOY / "late.py")
    assert "cannot import" not in toy.run("grade", "--lab", "9").stdout
    append(toy.root / TOY / "late.py", "import no_such_package\n")
    for _ in range(2):
        shown = toy.run("grade", "--lab", "9").stdout
        assert "10/10 points  reused" in shown
        assert "cannot import" in shown


@pytest.mark.system
def test_a_damaged_foreign_or_unwritable_cache_is_ignored(tmp_path):
    toy = planted(tmp_path)
    quick(toy)
    (file,) = entries(toy)
    good = file.read_bytes()
    for damaged in (b"", b"\xff\n[", good.replace(b'"points":10', b'"points":11')):
        file.write_bytes(damaged)
        assert quick(toy) == ["A"]
    other = Toy(shutil.copytree(toy.root, tmp_path / "other"))
    other.write(FORGETFUL)
    assert quick(other) == ["A"]
    shutil.rmtree(file.parent)
    file.parent.write_text("not a directory")
    assert (quick(toy), quick(toy)) == (["A"], ["A"])


@pytest.mark.system
@pytest.mark.skipif(bool(hindrance()), reason="this machine has no sandbox")
def test_a_forged_entry_earns_nothing_in_class(tmp_path):
    toy = planted(tmp_path, FORGETFUL)
    toy.run("grade")
    (file,) = entries(toy)
    entry = read_entry(file, Entry)
    passed = [replace(p, state=State.PASSED, broken=None) for p in entry.result.promises]
    write_entry(file, replace(entry, result=replace(entry.result, promises=passed), evidence={}))
    assert toy.run("grade").returncode == 0, "the forgery must work at home"
    assert toy.run("grade", "--sandbox").returncode == 1

    submissions = tmp_path / "in"
    shutil.copytree(toy.root, submissions / "whole")
    assert toy.run("submit", "--out", str(submissions / "packed.tar.gz")).returncode == 0
    with tarfile.open(submissions / "packed.tar.gz") as archive:
        assert all(name.startswith((TOY, "submission.json")) for name in archive.getnames())
    # The autograders for Gradescope and Classroom 50 run this command, and hand in these files.
    done = toy.run("class", str(submissions), "--out", str(tmp_path / "out"), "--seed", "1")
    for student in ("whole", "packed"):
        results = tmp_path / "out/students" / student
        assert results.is_dir(), done.stdout + done.stderr
        for name in ("results.json", "classroom50.json"):
            (test,) = json.loads((results / name).read_text())["tests"]
            assert test["score"] == 0


@pytest.mark.system
def test_a_file_that_the_grader_reads_outside_the_course_is_an_input(tmp_path):
    toy = planted(tmp_path)
    append(toy.root / "values.csv")
    reads = f"\nfrom pathlib import Path\nPath({str(toy.root / 'values.csv')!r}).read_text()\n"
    append(toy.root / "grading/lab9_toy/__init__.py", reads)
    assert (quick(toy), quick(toy)) == (["A"], [])
    append(toy.root / "values.csv")
    assert quick(toy) == ["A"]


def test_a_link_counts_although_its_target_is_listed_too(tmp_path):
    for name in ("first", "second"):
        append(tmp_path / name / f"{name}.csv")
    (tmp_path / "used").symlink_to(tmp_path / "second")
    (tmp_path / "first/loop").symlink_to(tmp_path)
    found = {os.path.relpath(path, tmp_path) for path in snapshot([tmp_path])}
    assert found == {"first/first.csv", "second/second.csv", "used/second.csv"}
