"""The command line: one module for each command, and what the terminal shows. Only ``distlab.testing`` imports it."""

from __future__ import annotations

import gc
import sys


def main() -> int:
    """Run the ``distlab`` program and return its exit code."""
    # Importing a command creates no garbage, but with the default threshold it triggers dozens of collections.
    gc.set_threshold(20_000)
    try:
        from distlab.cli.program import run
    except ModuleNotFoundError as error:
        if (error.name or "").startswith("distlab"):
            raise
        sys.stderr.write(
            f"distlab: the command needs {error.name}: install distlab with its dependencies\n"
        )
        return 3  # distlab.cli.program.SETUP, which cannot be imported

    code = run()
    gc.freeze()  # at exit, Python would otherwise search all modules for garbage several times
    return code
