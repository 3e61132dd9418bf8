"""An ``fsync`` for files and directories whose effect survives a power loss.

On Linux, plain ``fsync`` is enough. On macOS, it leaves the data in the device's cache, so ``F_FULLFSYNC`` is
used (see fsync(2) there). File systems that do not support ``F_FULLFSYNC`` fall back to ``fsync``.
"""

from __future__ import annotations

import errno
import fcntl
import os
from pathlib import Path
from typing import Final

_UNKNOWN: Final = frozenset((errno.ENOTSUP, errno.EOPNOTSUPP, errno.EINVAL, errno.ENOTTY))
"""Errors of a file system that does not support the call."""


def sync(file: int) -> None:
    """Block until the file's data is on the device. Raises ``OSError``."""
    whole: int | None = getattr(fcntl, "F_FULLFSYNC", None)
    if whole is not None:
        try:
            fcntl.fcntl(file, whole)
            return
        except OSError as error:
            # Do not fall back to fsync, because a device reports an error only once.
            if error.errno not in _UNKNOWN:
                raise
    os.fsync(file)


def sync_path(path: Path | str) -> None:
    """Sync the file or directory with this name."""
    file = os.open(path, os.O_RDONLY)
    try:
        sync(file)
    finally:
        os.close(file)
