"""Slurm's notation for arrays, memory and time. Each parser raises ``ValueError`` with advice."""

from __future__ import annotations

import math
import re
from typing import NamedTuple

from distlab.batch.protocol import MAX_NUMBER, MAX_TASKS

_NUMBER = "([0-9]{1,9})"
_MEBIBYTES = {"K": 1 / 1024, "": 1, "M": 1, "G": 1024, "T": 1024**2}
_SECONDS = {"d": 86_400, "h": 3600, "m": 60, "s": 1}
_TIME_FORMATS = ("m", "m:s", "h:m:s", "d-h", "d-h:m", "d-h:m:s")


class Array(NamedTuple):
    indexes: tuple[int, ...] = ()
    max_running: int = 0


def parse_array(text: str) -> Array:
    advice = "write an array as 1-100, 1,5,9, 0-90:10 (in steps) or 1-100%4 (four at a time)"
    ranges, has_limit, limit = text.partition("%")
    if has_limit and not re.fullmatch(_NUMBER, limit):
        raise ValueError(advice)
    indexes: list[int] = []
    for part in ranges.split(","):
        found = re.fullmatch(f"{_NUMBER}(?:-{_NUMBER}(?::{_NUMBER})?)?", part.strip())
        if not found:
            raise ValueError(advice)
        first = int(found[1])
        last = int(found[2] or first)
        step = int(found[3] or 1)
        if last < first or not step:
            raise ValueError(advice)
        more = range(first, last + 1, step)
        if len(indexes) + len(more) > MAX_TASKS:
            raise ValueError(f"an array has at most {MAX_TASKS:,} tasks: submit several jobs")
        indexes += more
    return Array(tuple(sorted(set(indexes))), int(limit or 0))


def parse_memory(text: str) -> int:
    """Return the amount in MiB."""
    found = re.fullmatch(r"([0-9]{1,9}(?:\.[0-9]{1,9})?) ?(?:([KMGT])(?:I?B)?)?", text.upper())
    if not found:
        raise ValueError("write an amount of memory as 500M or 2G")
    return min(MAX_NUMBER, math.ceil(float(found[1]) * _MEBIBYTES[found[2] or ""]))


def memory_text(mebibytes: int) -> str:
    if mebibytes and mebibytes % 1024 == 0:
        return f"{mebibytes // 1024}G"
    return f"{mebibytes}M"


def parse_time(text: str) -> int:
    """Return the duration in seconds."""
    if found := re.fullmatch(f"{_NUMBER}([dhms])", text):
        return min(MAX_NUMBER, int(found[1]) * _SECONDS[found[2]])
    for form in _TIME_FORMATS:
        if found := re.fullmatch(re.sub("[dhms]", _NUMBER, form), text):
            amounts = zip(found.groups(), form[::2], strict=True)
            return min(MAX_NUMBER, sum(int(amount) * _SECONDS[unit] for amount, unit in amounts))
    raise ValueError("write a time as 30s, 5m, 2h, minutes, MM:SS, HH:MM:SS or DAYS-HH:MM:SS")
