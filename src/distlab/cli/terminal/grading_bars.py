"""The progress bars of a grading."""

from __future__ import annotations

import sys
from contextlib import ExitStack
from typing import TYPE_CHECKING

from distlab.cli.terminal.screen import Screen
from distlab.course.pages.states import BROKEN, points_of
from distlab.grader.processes.runner import Step

if TYPE_CHECKING:
    from rich.progress import Progress as Bar
    from rich.progress import TaskID


class Progress:
    """A progress bar for each part, with its results so far. It is shown only if standard output is a terminal."""

    def __init__(self, screen: Screen, *, keeps_finished: bool = False) -> None:
        self._screen = screen
        self._keeps_finished = keeps_finished
        """Whether finished parts stay visible. The parts of all labs together would not fit on the screen."""
        self._bar: Bar | None = None
        self._displays = ExitStack()
        self._tasks: dict[tuple[str, str], TaskID] = {}

    def __enter__(self) -> Progress:
        if self._screen.is_terminal:
            from rich.progress import BarColumn, MofNCompleteColumn, TextColumn, TimeElapsedColumn
            from rich.progress import Progress as Bar

            columns = (
                TextColumn("  {task.description}"),
                BarColumn(16),
                MofNCompleteColumn(),
                TimeElapsedColumn(),
                TextColumn("{task.fields[verdict]}", markup=False),
            )
            self._bar = Bar(*columns, console=self._screen.console)
            self._displays.enter_context(self._screen.working("running the tests"))
            self._displays.enter_context(self._screen.showing(self._bar))
        return self

    def __exit__(self, *_: object) -> None:
        self._displays.close()

    def __call__(self, step: Step) -> None:
        if self._bar is None:
            return
        key = step.lab, step.part
        if key not in self._tasks:
            name = step.lab.split("_")[0].removeprefix("lab")
            self._tasks[key] = self._bar.add_task(
                f"{name}{step.part} {step.lab.partition('_')[2]}", total=step.of, verdict=""
            )
        runs = 0 if step.finished is None else step.finished.runs
        self._bar.update(
            self._tasks[key],
            completed=runs or step.done,
            total=runs or step.of,
            visible=step.finished is None or self._keeps_finished,
            verdict=verdict_so_far(step),
        )


def show_suspicion(sentence: str) -> None:
    """Print a line immediately. While a progress display is shown, Rich prints standard error above it."""
    sys.stderr.write(f"{sentence}\n")
    sys.stderr.flush()


def verdict_so_far(step: Step) -> str:
    """Return a part's result so far, such as ``7/12 points, broken: RF-S1 +2``."""
    part = step.finished
    lost = step.lost if part is None else [p.code for p in part.promises if p.state in BROKEN]
    said = [] if part is None else [points_of(part)]
    if lost:
        said.append(f"broken: {lost[0]}{f' +{len(lost) - 1}' if lost[1:] else ''}")
    return ", ".join(said)
