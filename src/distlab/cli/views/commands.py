"""The commands with which a screen ends."""

from __future__ import annotations

from collections.abc import Sequence

from rich.text import Text

from distlab.cli.terminal.screen import joined
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import prior_name
from distlab.grader.reports.result import LabResult, Report

SECOND_COLUMN = 38


def command_lines(commands: Sequence[tuple[str, str]], width: int) -> list[Text]:
    """Return each command after its word. Two short ones share a line."""
    lines: list[Text] = []
    has_room = False
    for word, command in commands:
        command = adapt_commands(command)
        start = max(len(lines[-1]) + 2, SECOND_COLUMN) if has_room else width
        has_room = start + len(word) + 2 + len(command) > width
        if has_room:
            lines.append(joined(f"  {word:<8}", (command, "link")))
        else:
            lines[-1] += joined(" " * (start - len(lines[-1])), f"{word}  ", (command, "link"))
    return lines


def grade_command(report: Report, lab: LabResult, selection: str) -> str:
    """Return the command that repeats this report's grading for a selection such as ``PART=b``."""
    return f"make grade LAB={lab.argument} {selection}{as_asked(report)}"


def as_asked(report: Report) -> str:
    """Return the ``make grade`` options that repeat this report's grading. Without them, the failure may not recur."""
    asked = (
        ("SEED", report.seed, 1),
        ("SOLUTION", report.solution, "own"),
        ("PRIOR", prior_name(report.prior), "reference"),
    )
    said = "".join(f" {name}={value}" for name, value, usual in asked if value != usual)
    return said if report.isolation == "plain" else f"{said} SANDBOX=1"
