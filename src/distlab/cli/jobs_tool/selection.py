"""The arguments that name jobs and tasks."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any, NamedTuple

import click


class Selection(NamedTuple):
    job: int
    task: int | None = None


def _parse(text: str) -> Selection:
    found = re.fullmatch("([0-9]{1,9})(?:_([0-9]{1,9}))?", text)
    if not found:
        raise ValueError(f"{text!r} is neither a job's ID, such as 7, nor a task, such as 7_3")
    return Selection(int(found[1]), int(found[2]) if found[2] else None)


def selections(*, required: bool) -> Callable[[Callable[..., Any]], Callable[..., Any]]:
    metavar = "JOB..." if required else "[JOB]..."
    return click.argument("selected", nargs=-1, type=_parse, required=required, metavar=metavar)
