"""Folders for Unix sockets: short paths, accessible to this user only, removed with the process that made them.

Theory of operation. The path of a Unix socket has about 100 bytes, so the folder is made directly in the system's
folder for temporary files, or in a usual one if ``TMPDIR`` is too long. A process that ends normally removes its
folder. One that is killed cannot; so each folder has a lock file, which its process keeps locked, and the next process
that makes a folder removes those whose lock is free. The lock file is locked first and then renamed to its name, and
folders without one are never touched: so no folder is removed that is just being made, or that is not distlab's.
"""

from __future__ import annotations

import contextlib
import errno
import os
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from distlab.live.system.file_locks import try_lock

_PREFIX: Final = "dl"
_LOCK: Final = "held"
_LONGEST: Final = 103
"""Longest path of a Unix socket, in bytes: the limit of macOS, the lowest one."""
_BELOW: Final = 24
"""Bytes of the path behind the folder for temporary files."""


@contextmanager
def socket_folder() -> Iterator[Path]:
    """A new folder that only this user may enter; removed at the end of the ``with`` statement. Raises ``OSError``."""
    sweep()
    folder = Path(tempfile.mkdtemp(prefix=_PREFIX, dir=_parent()))
    held = os.open(folder / f"{_LOCK}.new", os.O_CREAT | os.O_RDWR, 0o600)
    try:
        if try_lock(held):  # without a lock, the folder must never be swept
            (folder / f"{_LOCK}.new").rename(folder / _LOCK)
        yield folder
    finally:
        shutil.rmtree(folder, ignore_errors=True)
        os.close(held)


def _parent() -> Path:
    """The first folder for temporary files whose path is short enough."""
    usual = tempfile.gettempdir()
    for folder in (usual, "/tmp", "/var/tmp"):
        if len(os.fsencode(folder)) + _BELOW <= _LONGEST and os.access(folder, os.W_OK | os.X_OK):
            return Path(folder)
    raise OSError(errno.ENAMETOOLONG, os.strerror(errno.ENAMETOOLONG), usual)


def sweep() -> None:
    """Remove folders of this user whose processes have ended."""
    for folder in _parent().glob(f"{_PREFIX}*"):
        with contextlib.suppress(OSError):
            if folder.stat().st_uid == os.getuid() and not _is_held(folder / _LOCK):
                shutil.rmtree(folder, ignore_errors=True)


def _is_held(lock: Path) -> bool:
    """Whether a process has, or may have, locked this file. Raises ``OSError`` if it does not exist."""
    file = os.open(lock, os.O_RDWR | os.O_NOFOLLOW)
    try:
        return not try_lock(file)
    except BlockingIOError:
        return True
    finally:
        os.close(file)
