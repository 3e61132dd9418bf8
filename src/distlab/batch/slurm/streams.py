"""Opens the input and output files of a script or a step."""

from __future__ import annotations

import os
from pathlib import Path

# Without O_NONBLOCK, opening a named pipe could block before anything enforces the time limit.
_READ = os.O_RDONLY | os.O_NONBLOCK
# The tasks of an array may share a file, so even a truncated one is appended to.
_APPEND = os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_NONBLOCK


def open_input(file: Path) -> int:
    return _open(file, _READ)


def open_output(file: Path, *, appends: bool) -> int:
    if not file.parent.exists():
        file.parent.mkdir(parents=True, exist_ok=True)
    return _open(file, _APPEND if appends else _APPEND | os.O_TRUNC)


def _open(file: Path, flags: int) -> int:
    descriptor = os.open(file, flags, 0o666)
    os.set_blocking(descriptor, True)
    return descriptor
