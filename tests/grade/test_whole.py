"""Live runs load a whole lab: the student's modules where they are written, and the reference's otherwise."""

import shutil
from pathlib import Path

import pytest

from distlab.grade.solution import (
    layers_of,
    load_lab,
    load_solution,
    load_whole,
    solutions_folder,
    unwritten,
)
from distlab.grader.engine.grading import Grading

ROOT = Path(__file__).resolve().parents[2]


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A project in which nothing of lab 2 is written."""
    (tmp_path / "grading").symlink_to(ROOT / "grading")
    shutil.copytree(ROOT / "labs", tmp_path / "labs")
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    return tmp_path


def write(project: Path, *modules: str, lab: str = "lab2_log") -> None:
    """Write the solution into the student's files."""
    for module in modules:
        file = Path(lab) / f"{module}.py"
        shutil.copy(ROOT / "solutions" / lab / "reference" / file.name, project / "labs" / file)


def test_an_unwritten_lab_cannot_run(project: Path) -> None:
    lab = load_lab("2")
    assert unwritten(lab) == list(lab.parts)
    with pytest.raises(NotImplementedError, match="no part is written yet"):
        load_whole(lab, "own")


def test_written_parts_run_and_the_reference_fills_in_the_rest(project: Path) -> None:
    write(project, "leader", "follower", "epochs", "reconcile", "roles")
    lab = load_lab("2")
    loaded, missing = load_whole(lab, "own")
    codes = [part.code for part in missing]
    assert "B" not in codes
    assert "C" not in codes
    assert {"A", "E", "G2"} <= set(codes)
    theirs = loaded.module("controller").__file__ or ""
    assert "reference" in theirs
    for mine in ("leader", "roles", "broker"):
        assert str(project / "labs") in (loaded.module(mine).__file__ or "")


def test_a_half_written_part_uses_the_reference(project: Path) -> None:
    write(project, "leader", "follower", "epochs", "reconcile")
    _, missing = load_whole(load_lab("2"), "own")
    codes = [part.code for part in missing]
    assert "C" in codes
    assert "B" not in codes


def test_an_abstract_base_class_counts_as_written(project: Path) -> None:
    write(project, "channels", "partitioners", "task", lab="lab5_streaming")
    assert (
        "raise NotImplementedError\n"
        in (project / "labs/lab5_streaming/partitioners.py").read_text()
    )
    assert "A1" not in [part.code for part in unwritten(load_lab("5"))]


@pytest.mark.parametrize("is_deleted", [True, False])
def test_what_a_part_is_built_without_is_not_missing(project: Path, is_deleted: bool) -> None:
    write(project, "producers", "partitioner", "producer", "broker", "accumulator")
    folder = project / "labs/lab2_log"
    source = (folder / "producer.py").read_text()
    (folder / "producer.py").write_text(source.replace("lab2_log.accumulator", "lab2_log.buffers"))
    (folder / "accumulator.py").rename(folder / "buffers.py")
    if not is_deleted:
        shutil.copy(ROOT / "labs/lab2_log/accumulator.py", folder)
    lab = load_lab("2")
    loaded, missing = load_whole(lab, "own")
    assert "F" not in [part.code for part in missing]
    assert str(folder) in (loaded.module("producer").__file__ or "")
    part = lab.part("F")
    result = Grading(lab, part, load_solution(lab, part, "own"), runs=5, keep=False).grade()
    broken = {p.code: p.broken.reason for p in result.promises if p.broken is not None}
    assert broken == {}


def test_a_missing_required_file_is_named(project: Path) -> None:
    write(project, "producer", "producers", "accumulator")
    (project / "labs/lab2_log/partitioner.py").unlink()
    lab = load_lab("2")
    assert "F" in [part.code for part in unwritten(lab)]
    part = lab.part("F")
    result = Grading(lab, part, load_solution(lab, part, "own"), runs=5, keep=False).grade()
    reasons = [p.broken.reason for p in result.promises if p.broken is not None]
    assert reasons
    assert all("partitioner" in reason for reason in reasons)


def test_solutions_are_found_in_every_layout(tmp_path: Path) -> None:
    """The layouts: only a copy of grading/, today's, a release's, and that of a lab written for distlab 0.1."""
    lab = tmp_path / "grading/lab0_rpc"
    lab.mkdir(parents=True)
    assert solutions_folder("lab0_rpc", tmp_path) == ROOT / "solutions/lab0_rpc"
    (tmp_path / "solutions/lab0_rpc").mkdir(parents=True)
    assert solutions_folder("lab0_rpc", tmp_path) == tmp_path / "solutions/lab0_rpc"
    (lab / "reference.pack").touch()
    assert solutions_folder("lab0_rpc", tmp_path) == lab
    (lab / "reference.pack").unlink()
    (lab / "reference").mkdir()
    (lab / "reference/echo.py").touch()
    assert solutions_folder("lab0_rpc", tmp_path) == lab


def test_the_oracle_directory_of_an_older_lab_is_still_used(tmp_path: Path, monkeypatch) -> None:
    lab = load_lab("0")
    (oracle := tmp_path / "grading/lab0_rpc/oracle").mkdir(parents=True)
    (oracle / "framing.py").touch()
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    pins = layers_of(lab, lab.part("B"), "own", "oracle").pins
    assert (pins["framing"].parent, pins["echo"].parent.name) == (oracle, "reference")
