"""Socket directories are removed, regardless of which process created them."""

import os
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from distlab.live.system.sockets import socket_folder, sweep


@pytest.fixture(autouse=True)
def temporary(monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """Use a private temporary directory, because other tests create socket directories too. Socket paths must be
    short.
    """
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        monkeypatch.setattr(tempfile, "tempdir", folder)
        yield Path(folder)


def held_by_another(temporary: Path) -> tuple[subprocess.Popen[str], Path]:
    """Start a process that holds a socket directory and waits."""
    program = (
        "import time; from distlab.live.system.sockets import socket_folder\n"
        "with socket_folder() as folder: print(folder, flush=True); time.sleep(60)"
    )
    process = subprocess.Popen(
        [sys.executable, "-c", program],
        env={**os.environ, "TMPDIR": str(temporary)},
        stdout=subprocess.PIPE,
        text=True,
    )
    assert process.stdout is not None
    return process, Path(process.stdout.readline().strip())


def test_the_socket_directory_is_private_and_is_removed(temporary: Path) -> None:
    with socket_folder() as folder:
        assert folder.parent == temporary
        assert folder.stat().st_mode & 0o777 == 0o700
    assert list(temporary.iterdir()) == []


@pytest.mark.system
def test_a_killed_processs_directory_is_removed_by_the_next_run(temporary: Path) -> None:
    process, left = held_by_another(temporary)
    with socket_folder():
        assert left.exists()  # it is held
    process.send_signal(signal.SIGKILL)
    process.communicate()
    assert left.exists()
    with socket_folder() as folder:
        assert list(temporary.iterdir()) == [folder]


@pytest.mark.system
@pytest.mark.parametrize("length", range(60, 110, 7))
def test_socket_paths_fit_with_any_temporary_directory(
    length: int, temporary: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    deep = Path(str(temporary / "long").ljust(length, "g"))
    deep.mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(deep))
    with socket_folder() as folder, socket.socket(socket.AF_UNIX) as bound:
        bound.bind(str(folder / "12345678901"))
        assert len(str(folder / "12345678901")) < 104  # macOS
    assert not folder.exists()


def test_foreign_directories_are_kept(temporary: Path) -> None:
    for name in ("dl-of-another-user", "dlmade-just-now"):
        (temporary / name).mkdir()
    (temporary / "dlmade-just-now" / "held.new").touch()
    (temporary / "dlfile").touch()
    sweep()
    assert len(list(temporary.iterdir())) == 3
