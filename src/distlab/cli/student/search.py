"""The option ``distlab grade --search``: its duration, its progress and its outcome."""

from __future__ import annotations

import contextlib
import re
import time
from collections.abc import Callable, Iterator

import msgspec

from distlab.cli.program import usage
from distlab.cli.progress import evidence_for, note_failure
from distlab.cli.terminal.screen import Screen, plural, seconds
from distlab.cli.views.failure import FailureScreen
from distlab.grade.project.commands import adapt_commands
from distlab.grader.processes.runner import Request
from distlab.grader.processes.search_runner import Search
from distlab.grader.reports.result import Report

_UNITS = {"s": 1, "m": 60, "h": 3600}

_LOG_EVERY = 30
"""Seconds between two lines of progress if the output is not a terminal."""


def parse_duration(text: str, option: str = "--search") -> float:
    """Return the number of seconds in ``30s``, ``10m`` or ``1.5h``, or raise a usage error."""
    match = re.fullmatch(r"(\d{1,9}(?:\.\d+)?) ?([smh])", text.strip().lower())
    if match is None or not float(match[1]):
        usage(
            f"{option} needs a positive duration with a unit, such as 30s, 10m or 1h, not {text!r}"
        )
    return float(match[1]) * _UNITS[match[2]]


def search_for_bugs(
    screen: Screen, request: Request, report: Report, budget: float, *, is_whole: bool = False
) -> bool:
    """Search the parts that have full points, and show the outcome. Returns whether there is a finding."""
    search = Search(request, report)
    screen.say("")
    if not search.parts:
        screen.say(
            "Nothing to search: the search needs a part with full points and simulated runs."
        )
        return False
    parts = plural(len(search.parts), "part")
    screen.say(
        f"Searching {parts} with full points for {seconds(budget)}. Ctrl-C stops the search."
    )
    began = time.monotonic()
    try:
        with _progress(screen, search, budget) as on_progress:
            search.run(budget, on_progress)
    except KeyboardInterrupt:
        if search.finding is None:
            screen.say(f"The search found no failure in {_effort(search, began)}.")
            raise
    if (lab := search.finding) is None:
        screen.say(f"The search found no failure in {_effort(search, began)}.", "good")
        if missed := len(search.parts) - search.parts_searched:
            screen.say(f"The time was too short to search {plural(missed, 'part')}.", "odd")
        screen.say(adapt_commands(f"To try other runs, use SEED={request.seed + 1}"), "dim")
        return False
    (part,) = lab.parts
    (promise,) = part.promises
    found = msgspec.structs.replace(report, labs=(lab,))
    note_failure(found, lab, part, promise)
    screen.say("")
    evidence = evidence_for(lab, part, promise)
    screen.show(FailureScreen(found, lab, part, promise, evidence, is_whole=is_whole))
    screen.say("")
    where = f"part {lab.name_of(part)}"
    screen.say(f"The search found this failure in {where} after {_effort(search, began)}.", "bad")
    screen.say(f"Your points are unchanged: {report.earned}/{report.points}.")
    return True


def _effort(search: Search, began: float) -> str:
    return f"{plural(search.runs, 'run')} ({seconds(time.monotonic() - began)})"


@contextlib.contextmanager
def _progress(screen: Screen, search: Search, budget: float) -> Iterator[Callable[[], None]]:
    """Yield a function that updates a progress bar, or prints an occasional line if there is no terminal."""
    from rich.progress import BarColumn, Progress, TextColumn

    began = logged = time.monotonic()
    columns = TextColumn("  searching"), BarColumn(16), TextColumn("{task.description}")
    bar = Progress(*columns, console=screen.console, transient=True)
    task = bar.add_task("", total=budget)

    def update() -> None:
        nonlocal logged
        now = time.monotonic()
        text = f"{plural(search.runs, 'run')}, {seconds(now - began)} of {seconds(budget)}"
        bar.update(task, completed=now - began, description=text)
        if not screen.is_terminal and now - logged >= _LOG_EVERY:
            logged = now
            screen.say(f"  {text}", "dim")

    with bar if screen.is_terminal else contextlib.nullcontext():
        yield update
