"""Warns that a job or a cluster runs code of the student's that the grader has not accepted."""

from __future__ import annotations

from collections.abc import Sequence

from distlab.cli.progress import has_passed
from distlab.grade.lab import Lab, Part
from distlab.grade.project.commands import adapt_commands


def doubts(lab: Lab, codes: Sequence[str], replaced: Sequence[Part]) -> list[str]:
    """Return a line that names those of these parts that are the student's and have not passed, if there are any."""
    own = [part for part in map(lab.part, codes) if part not in replaced]
    names = [lab.name_of(part) for part in own if not has_passed(lab, part)]
    if not names:
        return []
    verb, pronoun = ("have", "their") if names[1:] else ("has", "its")
    command = adapt_commands(f"make grade PART={','.join(names).lower()}")
    return [
        f"warning: your {', '.join(names)} {verb} not passed the grader in {pronoun} current form, "
        f"so the results may be wrong. Run {command}"
    ]
