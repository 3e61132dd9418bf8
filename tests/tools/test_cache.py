"""A result is cached exactly as long as its inputs are unchanged."""

import importlib.metadata
import platform
import types
from collections.abc import Callable
from pathlib import Path

import pytest

from distlab.course import museum
from tools import cache, site_pages, workbench

FILES = {
    "src/distlab/sim/network.py": "",
    "src/distlab/cli/student/show.py": "",
    "src/distlab/trace/page/draw.js": "",
    "grading/lab3_jobs/promises.py": "from labs.lab1_words import protocol",
    "grading/lab3_jobs/witnesses/forgetful.json": "{}",
    "grading/lab1_words/given/protocol.py": "",
    "grading/lab2_log/promises.py": "",
    "labs/lab3_jobs/master.py": "",
    "labs/lab1_words/master.py": "",
    "docs/labs/lab3.md": "",
}
MATTERS = [
    path for path in FILES if "/cli/" not in path and "lab2" not in path and "docs" not in path
]


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(cache, "ROOT", tmp_path)
    for path, text in FILES.items():
        file = tmp_path / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
    return tmp_path


@pytest.mark.system
@pytest.mark.parametrize("path", FILES)
def test_only_changes_visible_to_grading_invalidate_the_cache(project: Path, path: str) -> None:
    before = cache.inputs_of("lab3_jobs")
    assert cache.inputs_of("lab3_jobs") == before
    (project / path).write_text("# changed")
    assert (cache.inputs_of("lab3_jobs") != before) == (path in MATTERS)


@pytest.mark.parametrize("path", MATTERS)
def test_a_deleted_or_renamed_file_invalidates_the_cache(project: Path, path: str) -> None:
    before = cache.inputs_of("lab3_jobs")
    (project / path).rename(project / path.replace(".", "_2."))
    assert cache.inputs_of("lab3_jobs") != before


def test_another_python_or_library_version_invalidates_the_cache(
    project: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    before = cache.inputs_of("lab3_jobs")
    with monkeypatch.context() as patched:
        patched.setattr(platform, "python_version", lambda: "3.99.0")
        assert cache.inputs_of("lab3_jobs") != before
    library = types.SimpleNamespace(name="msgspec", version="99")
    found = [*importlib.metadata.distributions(), library]
    monkeypatch.setattr(cache, "distributions", lambda: found)
    assert cache.inputs_of("lab3_jobs") != before


@pytest.fixture
def change(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[[], None]:
    """Provide a function that changes an input of every result. The cache is redirected to a temporary directory."""
    versions = [0]
    monkeypatch.setattr(cache, "ROOT", tmp_path)
    monkeypatch.setattr(cache, "inputs_of", lambda lab: f"{lab} {versions[0]}")
    return lambda: versions.__setitem__(0, versions[0] + 1)


def test_the_museum_is_made_again_when_something_changes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, change: Callable[[], None]
) -> None:
    made = []

    def build(folder: Path, labs: list[str], on_progress) -> None:
        made.append(labs)
        for name in ("lab0_rpc/bug.html", "run/run.js"):
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(f"{len(made)}")
        if len(made) == 2:
            raise KeyboardInterrupt

    monkeypatch.setattr(museum, "build", build)
    page = tmp_path / "site" / "lab0_rpc" / "bug.html"
    for _ in range(2):
        site_pages._add_exhibits(tmp_path / "site", "lab0_rpc", print)
        assert page.read_text() == "1"
    change()
    with pytest.raises(KeyboardInterrupt):
        site_pages._add_exhibits(tmp_path / "site", "lab0_rpc", print)
    site_pages._add_exhibits(tmp_path / "site", "lab0_rpc", print)
    assert page.read_text() == "3"


def test_an_incomplete_result_is_rebuilt(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cache, "ROOT", tmp_path)

    def fails(folder: Path) -> None:
        folder.mkdir()
        (folder / "half").touch()
        raise RuntimeError("interrupted")

    def works(folder: Path) -> None:
        folder.mkdir()
        (folder / "all").touch()

    with pytest.raises(RuntimeError, match="interrupted"):
        cache.kept("pages", "1", fails)
    assert [file.name for file in cache.kept("pages", "1", works).iterdir()] == ["all"]
    assert cache.kept("pages", "1", fails).is_dir()  # a cache hit
    with pytest.raises(RuntimeError, match="interrupted"):
        cache.kept("pages", "2", fails)


@pytest.mark.system
def test_pages_do_without_the_workbench_where_npm_fails(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    assert workbench.HERE.is_dir()
    npm = tmp_path / "npm"
    npm.write_text("#!/bin/sh\necho there is no network >&2\nexit 1\n")
    npm.chmod(0o755)
    monkeypatch.setattr(cache, "ROOT", tmp_path)
    monkeypatch.setenv("DISTLAB_WORKBENCH", "1")
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    assert site_pages._workbench() == []
    assert "there is no network" in capsys.readouterr().err
