"""The patterns in the names of a script's input and output files, such as ``slurm-%A_%a.out``."""

from __future__ import annotations

import os
import pwd
import re
from collections.abc import Mapping
from typing import Final

_NO_INDEX: Final = 2**32 - 2
"""What Slurm writes for ``%a`` outside an array."""
_MAX_WIDTH: Final = 10


def expand(pattern: str, variables: Mapping[str, str]) -> str:
    """Return the file's name for the task or step that has these environment variables."""
    if pattern.lower() == "none":
        return os.devnull
    if "\\" in pattern:
        return pattern.replace("\\", "")
    job = variables.get("SLURM_JOB_ID", "")
    step = variables.get("SLURM_STEP_ID")
    index = variables.get("SLURM_ARRAY_TASK_ID", str(_NO_INDEX))
    numbers = {
        "A": variables.get("SLURM_ARRAY_JOB_ID", job),
        "a": index,
        "b": index[-1:],
        "J": job,
        "j": job,
        "n": "0",
        "t": "0",
    }
    texts = {
        "%": "%",
        "N": variables.get("SLURMD_NODENAME", ""),
        "u": user_name(),
        "x": variables.get("SLURM_JOB_NAME", ""),
    }
    if step is None:
        texts["s"] = "batch"
    else:
        numbers["s"] = step

    def replace(found: re.Match[str]) -> str:
        letter = found[2]
        if letter not in numbers:
            return texts.get(letter, found[0])
        text = numbers[letter].zfill(min(int(found[1] or 0), _MAX_WIDTH))
        return f"{text}.{step}" if letter == "J" and step is not None else text

    return re.sub("%([0-9]{0,9})(.)", replace, pattern)


def user_name() -> str:
    try:
        return pwd.getpwuid(os.getuid()).pw_name
    except KeyError:  # usual in containers
        return str(os.getuid())
