"""The values of the options that ``sbatch`` and ``srun`` have, where ``notation`` does not cover them."""

from __future__ import annotations

import math
import re
from typing import Final

from distlab.batch.notation import parse_time
from distlab.batch.protocol import MAX_NUMBER, After, Condition, Dependency

_DEPENDENCY_ADVICE: Final = (
    f"write TYPE:JOB, such as afterok:7 or afterany:7:8_1, where TYPE is one of {', '.join(After)}"
)


def parse_count(text: str) -> int:
    if not re.fullmatch("[0-9]{1,6}", text) or not int(text):
        raise ValueError("write a number from 1 to 999999")
    return int(text)


def parse_nodes(text: str) -> int:
    """Accept a number or a range that allows a single node."""
    least, is_range, most = text.partition("-")
    if is_range:
        parse_count(most)
    if parse_count(least) > 1:
        raise ValueError("a job cannot have several nodes. Use one, or an array of separate tasks")
    return 1


def parse_limit(text: str) -> int:
    """Return a time limit in seconds, or 0 for none. Slurm rounds it up to whole minutes."""
    if text.lower() in ("infinite", "unlimited", "-1"):
        return 0
    try:
        if re.fullmatch("[0-9:-]+", text):
            return min(MAX_NUMBER, math.ceil(parse_time(text) / 60) * 60)
    except ValueError:
        pass  # its advice includes forms that only `submit` accepts
    raise ValueError("write a time as minutes, MM:SS, HH:MM:SS, DAYS-HH or DAYS-HH:MM[:SS]")


def parse_open_mode(text: str) -> bool:
    """Return whether output is appended."""
    if not text or not ("append".startswith(text.lower()) or "truncate".startswith(text.lower())):
        raise ValueError("write append or truncate")
    return text[0] in "aA"


def parse_dependency(text: str) -> Dependency:
    if text in ("", "0"):
        return Dependency()
    if "," in text and "?" in text:
        raise ValueError("use either , (all conditions) or ? (any condition), but not both")
    conditions = []
    for part in re.split("[,?]", text.lower()):
        if part == After.SINGLETON:
            conditions.append(Condition(After.SINGLETON))
            continue
        kind, *jobs = f"{After.ANY}:{part}".split(":") if part[:1].isdigit() else part.split(":")
        if kind not in set(After) - {After.SINGLETON} or not jobs:
            raise ValueError(_DEPENDENCY_ADVICE)
        conditions += [_condition(After(kind), job) for job in jobs]
    return Dependency(tuple(conditions), is_any_enough="?" in text)


def _condition(kind: After, job: str) -> Condition:
    if "+" in job:
        raise ValueError("a delay (+minutes) is not supported: put sleep into the script")
    found = re.fullmatch(r"([0-9]{1,9})(?:_(?:([0-9]{1,9})|\*))?", job)
    if not found:
        raise ValueError(f"{_DEPENDENCY_ADVICE}. sbatch --parsable prints only the ID")
    return Condition(kind, int(found[1]), int(found[2]) if found[2] else None)
