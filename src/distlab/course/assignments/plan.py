"""The course plans of the documentation, which are ready course files in ``plans/``."""

from __future__ import annotations

import re
from datetime import date, datetime
from pathlib import Path
from zoneinfo import ZoneInfo

PLANS = (
    "classic",
    "capstone",
    "replication",
    "data",
    "mapreduce-raft",
    "empty-files",
    "raft",
    "tasks",
    "tail",
    "store",
    "leaderless",
)

_FIRST_DAY = date(2027, 1, 11)
"""The first day of week 1 in the files."""


def plan_text(name: str, start: date, zone: ZoneInfo) -> str:
    """Return the course file of a plan whose first week begins on ``start``."""

    def moved(found: re.Match[str]) -> str:
        due = datetime.fromisoformat(found[1]) + (start - _FIRST_DAY)
        first, second = (due.replace(tzinfo=zone, fold=fold) for fold in (0, 1))
        # A few zones change their clocks at midnight, so 23:59 can need an offset.
        exact = (
            due
            if first.utcoffset() == second.utcoffset()
            else max(first, second, key=datetime.timestamp)
        )
        return f"due = {exact.isoformat()}"

    text = (Path(__file__).parent / "plans" / f"{name}.toml").read_text(encoding="utf-8")
    text = text.replace('timezone = "UTC"', f'timezone = "{zone.key}"')
    return re.sub(r"^due = (\S+)", moved, text, flags=re.MULTILINE)
