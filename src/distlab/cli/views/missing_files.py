"""Names the starter files that a student has deleted, and the command that restores them."""

from __future__ import annotations

from collections.abc import Sequence

from rich.text import Text

from distlab.cli.terminal.screen import styled, wrapped
from distlab.cli.views.commands import command_lines
from distlab.course.pages.states import is_done
from distlab.grade.project.layout import root
from distlab.grader.reports.result import Report


def missing_files(report: Report) -> list[str]:
    """Return the missing files of the student's unfinished parts. A finished part may have another structure."""
    if report.solution != "own":
        return []
    unfinished = (part for lab in report.labs for part in lab.parts if not is_done(part))
    files = dict.fromkeys(file for part in unfinished for file in part.modules)
    return [file for file in files if not (root() / file).exists()]


class MissingFiles:
    """View: the missing files, and how to get their starter versions."""

    def __init__(self, files: Sequence[str]) -> None:
        self.files = files

    def render(self, width: int) -> list[Text]:
        lines = wrapped(", ".join(self.files), width, " " * 10, "  missing ")
        command = f"make restore FILE={','.join(self.files)}"
        return [*(styled(line, "odd") for line in lines), *command_lines([("run", command)], width)]
