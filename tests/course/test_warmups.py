"""Warm-up runs are recorded on demand, and their cache is never stale."""

import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from distlab.core.errors import HarnessBug
from distlab.course.teaching import warmup_cache
from distlab.course.teaching.warmup import Question, asked, folder, questions, recorded, run_of
from distlab.course.teaching.warmup_cache import recordings
from distlab.grade.solution import lab_names
from distlab.trace.files import read
from tests.releases import release_through

PROJECT = Path(__file__).resolve().parents[2]
RECORDED = [(lab, run) for lab in lab_names(with_drafts=True) for run in recorded(lab)]


@pytest.mark.parametrize(
    ("lab", "run"), [pytest.param(*pair, id=pair[1].name) for pair in RECORDED]
)
def test_each_run_can_be_recorded_and_continues_after_its_question(lab, run) -> None:
    trace, head = run_of(lab, run)
    assert not isinstance(run, Question) or 0 < len(asked(trace, run)) < len(trace)
    assert head.nodes


@pytest.fixture
def project(tmp_path, monkeypatch):
    """A copy of lab 0."""
    for directory in PROJECT.glob("*/lab0_rpc"):
        shutil.copytree(directory, tmp_path / directory.relative_to(PROJECT))
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    return tmp_path


def in_new_process(project):
    warmup_cache._load_or_record.cache_clear()
    return recordings(project, "lab0_rpc")


@pytest.mark.system
def test_concurrent_builds_leave_one_cache_file_that_is_reused(project, monkeypatch) -> None:
    with ThreadPoolExecutor() as pool:
        first, second = pool.map(in_new_process, [project] * 2)
    assert len(list((project / ".cache/warmup").iterdir())) == 1
    monkeypatch.delattr(warmup_cache, "_record_in_child")
    assert first == second == in_new_process(project)


@pytest.mark.system
def test_a_changed_solution_is_recorded_again(project) -> None:
    recordings(project, "lab0_rpc")
    for file in project.glob("*/lab0_rpc/reference/*.py"):
        file.write_text("raise SystemExit('edited')")
    with pytest.raises(HarnessBug, match=r"(?s)cannot record the warm-up of lab0_rpc.*edited"):
        recordings(project, "lab0_rpc")


@pytest.mark.system
@pytest.mark.parametrize("obstacle", [".cache", ".cache/warmup/lab0_rpc.msgpack"])
def test_an_unwritable_or_damaged_cache_is_ignored(project, obstacle) -> None:
    (project / obstacle).parent.mkdir(parents=True, exist_ok=True)
    (project / obstacle).write_text("not a cache")
    assert recordings(project, "lab0_rpc") == recordings(PROJECT, "lab0_rpc")


@pytest.mark.system
def test_a_stored_recording_is_read_only_where_the_solution_is_packed(project) -> None:
    first, second, *_ = questions("lab0_rpc")
    current = recordings(project, "lab0_rpc")
    (folder("lab0_rpc") / f"{first.name}.jsonl").write_bytes(current[second.name])
    expected = [read(current[run.name], "run")[0].events for run in (first, second)]
    assert run_of("lab0_rpc", first)[0].events == expected[0] != expected[1]
    shutil.rmtree(next(project.glob("*/lab0_rpc/reference")))
    assert run_of("lab0_rpc", first)[0].events == expected[1]


def test_a_release_contains_its_recordings() -> None:
    tree = release_through(0)
    for run in recorded("lab0_rpc"):
        assert read(tree[f"grading/lab0_rpc/warmup/{run.name}.jsonl"], run.name)[0].events
