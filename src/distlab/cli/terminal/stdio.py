"""Repairs standard input, output and error: closed descriptors, encodings without all characters."""

from __future__ import annotations

import io
import os
import sys


def mend() -> None:
    """Make all three usable.

    A closed one (``>&-``, a job without a terminal) is opened on ``/dev/null``, before another file gets its number and
    with it what is printed. A character that the encoding lacks is written as ``\\xe9``; Python would raise.
    """
    for descriptor, name, mode in ((0, "stdin", "r"), (1, "stdout", "w"), (2, "stderr", "w")):
        try:
            os.fstat(descriptor)
        except OSError:
            os.open(os.devnull, os.O_RDWR)  # takes the lowest free number, which is this one
        if getattr(sys, name) is None:
            setattr(sys, name, open(descriptor, mode, closefd=False))  # noqa: SIM115 - for as long as we run
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")
