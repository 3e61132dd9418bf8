"""``fsync`` that survives a loss of power, for files and for the names in a folder.

On Linux ``fsync`` does. On macOS it leaves the bytes in the device's cache; ``F_FULLFSYNC`` waits for the device (see
fsync(2) there). File systems without it get ``fsync``.
"""

from __future__ import annotations

import errno
import fcntl
import os
from typing import Final

_UNKNOWN: Final = frozenset((errno.ENOTSUP, errno.EOPNOTSUPP, errno.EINVAL, errno.ENOTTY))
"""Errors of a file system that does not support the call."""


def sync(file: int) -> None:
    """Return when the device has all of it. Raises ``OSError``."""
    whole: int | None = getattr(fcntl, "F_FULLFSYNC", None)
    if whole is not None:
        try:
            fcntl.fcntl(file, whole)
            return
        except OSError as error:
            if (
                error.errno not in _UNKNOWN
            ):  # do not fall back to fsync: a device reports an error once only
                raise
    os.fsync(file)
