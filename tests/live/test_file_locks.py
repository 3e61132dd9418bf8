"""Live runs work on a file system without locks."""

import errno
import fcntl
import os
import subprocess
import sys
from pathlib import Path

import pytest

from distlab.live.system.file_locks import exclusive, lockable_folder
from distlab.live.system.sockets import socket_folder, sweep


@pytest.fixture(autouse=True, params=[errno.ENOLCK, errno.ENOSYS, errno.EOPNOTSUPP])
def without_locks(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: object) -> None:
        raise OSError(request.param, os.strerror(request.param))

    monkeypatch.setattr(fcntl, "flock", refuse)
    monkeypatch.setattr(fcntl, "lockf", refuse)


def test_a_second_holder_is_refused_until_the_first_has_finished(tmp_path: Path) -> None:
    lock = tmp_path / "lock"
    with exclusive(lock), pytest.raises(BlockingIOError), exclusive(lock):
        pass
    with exclusive(lock):
        pass


@pytest.mark.system
def test_the_file_of_a_killed_holder_is_taken_over(tmp_path: Path) -> None:
    lock = tmp_path / "lock"
    lock.write_bytes(
        subprocess.check_output([sys.executable, "-c", "import os; print(os.getpid())"])
    )
    with exclusive(lock):
        assert lock.read_text() == str(os.getpid())


def test_databases_move_to_a_temporary_folder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert not lockable_folder(tmp_path).is_relative_to(tmp_path)
    monkeypatch.undo()
    assert lockable_folder(tmp_path) == tmp_path


def test_a_socket_folder_in_use_is_not_swept() -> None:
    with socket_folder() as folder:
        sweep()
        assert folder.is_dir()
    assert not folder.exists()
