"""A live run's files stay private on a drive without permissions."""

import click
import pytest

from distlab.cli.clusters.data_directory import locked_data
from distlab.cli.clusters.preparation import forget_earlier, locked_folder
from distlab.live import make_private_folder
from tests.live.emulated_systems import emulate_windows_drive


@pytest.fixture
def drive(tmp_path, monkeypatch):
    emulate_windows_drive(monkeypatch, tmp_path / "drive", tmp_path / "home")
    return tmp_path / "drive"


def run(runs, text):
    with locked_folder(runs, "lab") as folder:
        forget_earlier(folder)
        assert not list(folder.iterdir())
        (folder / "log").write_text(text)


def test_a_run_keeps_its_usual_paths_and_replaces_the_earlier_run(drive, tmp_path):
    (drive / "live/lab").mkdir(parents=True)
    (drive / "live/lab/old").touch()
    (drive / "live/lab.data").write_text("kept")
    run(drive / "live", "first")
    run(drive / "live", "second")
    (log,) = (tmp_path / "home").rglob("log")
    assert log.read_text() == (drive / "live/lab/log").read_text() == "second"
    assert not log.parents[1].stat().st_mode & 0o077
    assert (drive / "live/lab.data").read_text() == "kept"


def test_a_run_that_never_starts_restores_the_earlier_files(drive):
    (drive / "live/lab").mkdir(parents=True)
    (drive / "live/lab/log").write_text("first")
    for _ in range(2):
        with locked_folder(drive / "live", "lab"):
            pass
        assert (drive / "live/lab/log").read_text() == "first"


def test_data_is_refused_in_the_directory_of_a_run(drive):
    run(drive / "live", "first")
    data = locked_data(drive / "live/lab/mine", "other", "own", drive / "live")
    with pytest.raises(click.UsageError, match="live runs replace"), data:
        pass


@pytest.mark.parametrize("place", ["drive/moved", "elsewhere"])
def test_a_moved_project_shares_no_files_with_one_in_its_old_place(drive, tmp_path, place):
    run(drive / "live", "first")
    moved = (drive / "live").rename(tmp_path / place)
    run(drive / "live", "new")
    run(moved, "moved")
    assert (drive / "live/lab/log").read_text() == "new"


def test_a_private_directory_follows_its_link(drive):
    assert make_private_folder(drive / "jobs")
    (drive / "jobs/1.json").touch()
    moved = (drive / "jobs").rename(drive / "moved")
    assert make_private_folder(moved)
    assert make_private_folder(drive / "jobs")
    assert [file.parent for file in drive.glob("*/1.json")] == [moved]


def test_a_link_to_a_directory_of_another_kind_is_not_private(drive, tmp_path):
    (tmp_path / "other").mkdir(0o700)
    (drive / "jobs").symlink_to(tmp_path / "other")
    assert not make_private_folder(drive / "jobs")
