"""The command line: one module for each command, and what the terminal shows. Only ``distlab.testing`` imports it."""

from __future__ import annotations

import gc
import os
import sys
from pathlib import Path


def main() -> int:
    """Run the ``distlab`` program and return its exit code."""
    _restart_in_utf8_mode()
    # Importing a command creates no garbage, but with the default threshold it triggers dozens of collections.
    gc.set_threshold(20_000)
    try:
        from distlab.cli.program import keep_interrupts, run
    except ModuleNotFoundError as error:
        if (error.name or "").startswith("distlab"):
            raise
        sys.stderr.write(
            f"distlab: the command needs {error.name}: install distlab with its dependencies\n"
        )
        return 3  # distlab.cli.program.SETUP, which cannot be imported

    keep_interrupts()
    code = run()
    gc.freeze()  # at exit, Python would otherwise search all modules for garbage several times
    return code


def _restart_in_utf8_mode() -> None:
    """In a locale such as ASCII or GBK, replace this process with one in UTF-8 mode, despite ``PYTHONUTF8=0``.

    The project's files are in UTF-8, and our processes exchange paths as text, so they must all use one encoding.
    Python cannot change it after it has started.
    """
    encoding = sys.getfilesystemencoding()
    if encoding == "utf-8" or os.environ.get("PYTHONUTF8") == "1":
        return
    from distlab.grade.project.layout import enclosing_project

    try:
        if enclosing_project() is None and sys.argv[1:2] != ["init"]:
            return  # a user's own test must be replayed in the encoding in which it ran
        for text in (str(Path.cwd()), __file__, *sys.argv):
            os.fsencode(text).decode("utf-8")
    except OSError, UnicodeError:
        return  # a path or an argument is readable only in the locale's encoding
    # The terminal still expects the locale's encoding.
    environment = {"PYTHONIOENCODING": encoding, **os.environ, "PYTHONUTF8": "1"}
    os.execve(sys.executable, [sys.executable, *sys.orig_argv[1:]], environment)
