"""The version of Hypothesis that grades are defined for. Others work, but draw other scenarios for a seed."""

from __future__ import annotations

from functools import cache

from distlab.grade.project.commands import install_command

LOCKED = "6.187.2"
"""The version in the lock files, which the dependency group ``grading`` in ``pyproject.toml`` selects."""


@cache
def installed() -> str:
    from importlib.metadata import version  # slow to import, but faster than Hypothesis

    return version("hypothesis")


def mismatch() -> str:
    """Return a one-line warning with its remedy, or "" if the locked version is installed."""
    if installed() == LOCKED:
        return ""
    return (
        f"Hypothesis {installed()} draws other scenarios for a seed than {LOCKED}, so grades may differ. "
        f"Run: {install_command(f'hypothesis=={LOCKED}')}"
    )
