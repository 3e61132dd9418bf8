"""Creates directories that only their owner can access, also in a project on a drive without permissions.

On a Windows drive in WSL, such as ``/mnt/c``, every file has the same mode, and ``chmod`` has no effect. A private
directory there is a link to one in the user's home directory.
"""

from __future__ import annotations

import hashlib
import os
import tempfile
from pathlib import Path

_OTHERS = 0o077


def keeps_permissions(folder: Path) -> bool:
    with tempfile.TemporaryDirectory(prefix=".", dir=folder) as probe:
        return not Path(probe).stat().st_mode & _OTHERS


def stand_in_for(folder: Path) -> Path:
    """Return a private directory that is always the same for this folder. Raises ``OSError``."""
    digest = hashlib.sha256(os.fsencode(folder.resolve())).hexdigest()
    stand_in = _home() / f"{folder.name}-{digest[:12]}"
    stand_in.mkdir(mode=0o700, exist_ok=True)
    return stand_in


def make_private_folder(path: Path) -> bool:
    """Create the directory unless it exists, and return whether only this user can access it. Raises ``OSError``."""
    if not os.path.lexists(path):
        if keeps_permissions(path.parent):
            path.mkdir(mode=0o700)
        else:
            # A new name, so that a user who deletes the link starts empty, and one who moves it keeps the contents.
            path.symlink_to(tempfile.mkdtemp(prefix=f"{path.name}-", dir=_home()))
    found = path.stat(follow_symlinks=path.resolve().parent == _home_path().resolve())
    return found.st_uid == os.getuid() and not found.st_mode & _OTHERS


def _home_path() -> Path:
    state = os.environ.get("XDG_STATE_HOME", "")
    return (Path(state) if state.startswith("/") else Path.home() / ".local/state") / "distlab"


def _home() -> Path:
    _home_path().mkdir(mode=0o700, parents=True, exist_ok=True)
    return _home_path()
