"""What the terminal shows before, during and after a live run."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from rich.live import Live as Alive
from rich.text import Text

from distlab.check import Verdict
from distlab.cli.terminal.screen import Screen, joined, styled, wrapped
from distlab.cli.views.values import from_the_difference
from distlab.grade.live import (
    Judged,
    LiveReport,
    Moment,
)
from distlab.grade.playground.status_page import StatusPage
from distlab.grade.project.commands import adapt_commands
from distlab.live.hosts.fleet import Fleet
from distlab.trace import Event, Kind
from distlab.trace.labels import cut, event_words

_EVERY = 5.0
"""Seconds between progress lines if standard output is not a terminal."""


# -- while it runs ----------------------------------------------------------------------------------------------------


class Head:
    """View before the run: workload and planned faults."""

    def __init__(self, title: str, solution: str, about: Sequence[str]) -> None:
        self.title, self.solution, self.about = title, solution, about

    def render(self, width: int) -> list[Text]:
        title = self.title + (f" - {self.solution}" if self.solution != "own" else "")
        lines = [styled(title, "head")]
        for text in map(adapt_commands, self.about):
            lines += [styled(line) for line in wrapped(text, width, "    ", "  ")]
        return lines


class Table:
    """View of the nodes: state, traffic, progress."""

    def __init__(self, moment: Moment) -> None:
        self.moment = moment

    def render(self, width: int) -> list[Text]:
        moment = self.moment
        head = f"  {'node':<12}{'state':<10}{'pid':>8}{'boot':>6}{'jobs':>6}{'messages/s':>12}{'MB/s':>8}"
        lines = [styled(head, "dim")]
        for row in moment.rows:
            style = "" if row.state == "up" else "fault"
            lines.append(
                joined(
                    f"  {row.address[:11]:<12}", (f"{row.state:<10}", style),
                    f"{row.pid or '-':>8}{row.incarnation + 1:>6}{row.figures.jobs:>6}"
                    f"{row.messages:>12,.0f}{row.bytes / 1e6:>8,.1f}",
                )
            )  # fmt: skip
        lines += [styled(f"  {text}") for text in moment.lines]
        lines.append(styled(f"  {moment.seconds:.0f} s  {moment.doing}".rstrip(), "dim"))
        return lines


class FaultLine:
    """View of one fault that was applied to a node."""

    def __init__(self, event: Event, with_report: bool = False) -> None:
        self.event = event
        self.with_report = with_report

    def render(self, width: int) -> list[Text]:
        style = "fault" if self.event.kind in (Kind.FAULT, Kind.CRASH) else "dim"
        first = f"  {self.event.time / 1e6:6.2f} s  {self.event.node:<10}  "
        words = wrapped(fault_words(self.event), width, " " * len(first), first)
        if self.with_report and self.event.kind == Kind.CRASH:
            words += [f"  {line}" for line in str(self.event.what).splitlines()[1:]]
        return [styled(line, style) for line in words]


def fault_words(event: Event) -> str:
    """Describe a fault, including the signal that caused it, such as ``kill -9``."""
    if event.kind == Kind.FAULT:
        name = type(event.what).__name__
        if name == "Pause":
            return f"stopped (SIGSTOP) for {event.what.duration / 1e6:.1f} s"
        if name == "Crash":
            after = event.what.restart_after
            return "killed (kill -9)" + (f", restarts after {after / 1e6:.1f} s" if after else "")
    if event.kind == Kind.CRASH:
        return f"its process ends: {str(event.what).splitlines()[0]}"
    return event_words(event)


@contextlib.contextmanager
def painter(screen: Screen) -> Iterator[_Painter]:
    """Yield the callback that shows a run's progress."""
    paint = _Painter(screen)
    if not screen.is_terminal:
        yield paint
        return
    with Alive(console=screen.console, auto_refresh=False, transient=False) as alive:
        paint.alive = alive
        yield paint


class _Painter:
    """Shows progress: repaints a terminal; elsewhere prints a line every :data:`_EVERY` seconds."""

    def __init__(self, screen: Screen) -> None:
        self.alive: Alive | None = None
        self.page: StatusPage | None = None
        self.repeats = False
        """Whether to print unchanged progress too, so that a stalled run is not silent."""
        self.shows_reports = False
        """Whether to show where a node raised an exception. A judged run shows that at its end instead."""
        self.shows_pids = False
        """Whether to print new process IDs if there is no terminal for the table."""
        self._pids: dict[str, int | None] = {}
        self._screen = screen
        self._said_at = time.monotonic()
        self._said: Sequence[str] = ()

    def _print_new_pids(self, moment: Moment) -> None:
        rows = [row for row in moment.rows if row.pid and row.pid != self._pids.get(row.address)]
        self._pids |= {row.address: row.pid for row in rows}
        if rows:
            self._screen.say(
                f"  pids: {' '.join(f'{row.address}={row.pid}' for row in rows)}", "dim"
            )

    def __call__(self, moment: Moment) -> None:
        for event in moment.news:
            if not (event.kind == Kind.START and event.incarnation == 0) and not (
                event.kind == Kind.CRASH and str(event.what).startswith("fault: ")
            ):
                self._screen.show(FaultLine(event, self.shows_reports))
        if self.page:
            self.page.show(moment)
        if self.shows_pids and self.alive is None:
            self._print_new_pids(moment)
        table = Table(moment)
        if self.alive is not None:
            self.alive.update(Text("\n").join(table.render(self._screen.width)), refresh=True)
        elif moment.doing or (
            time.monotonic() - self._said_at > _EVERY
            and (self.repeats or moment.lines != self._said)
        ):
            self._said_at, self._said = time.monotonic(), moment.lines
            self._screen.lines(styled(f"  {moment.seconds:6.2f} s  {t}") for t in moment.lines)
            if moment.doing:
                self._screen.lines([styled(f"  {moment.seconds:6.2f} s  {moment.doing}", "dim")])


# -- at its end -------------------------------------------------------------------------------------------------------


class Ending:
    """View after the run: the verdicts, and the folder of its files if they are kept."""

    def __init__(self, report: LiveReport, folder: Path | None) -> None:
        self.report, self.folder = report, folder

    def render(self, width: int) -> list[Text]:
        report = self.report
        lines = [Text()]
        if report.failure is not None:
            lines += self._failure(width)
        elif report.given_up:
            lines += [styled(line, "bad") for line in wrapped(report.given_up, width, "  ")]
        for one in report.judged:
            lines += judged_lines(one, width)
        for fault in report.missed:
            text = f"{fault} was never triggered, so this run did not test that fault"
            lines += [styled(line, "odd") for line in wrapped(text, width, " " * 18, "  ?       ")]
        lines.append(Text())
        word, style = ("passed", "good") if report.is_passed else ("FAILED", "bad")
        if report.given_up:
            word, style = "not judged", "odd"
        if (
            report.judged
            and not report.is_passed
            and all(one.verdict.is_kept for one in report.judged)
        ):
            word, style = "no failure, but not fully tested", "odd"
        lines.append(joined("  ", (word, style), f" after {report.seconds:.1f} s"))
        lines += [styled(f"  output  {text}") for text in report.kept]
        if self.folder is not None:
            lines.append(styled(f"  files   {os.path.relpath(self.folder)}", "dim"))
        return lines

    def _failure(self, width: int) -> list[Text]:
        failure = self.report.failure
        assert failure is not None
        unfinished = failure.error == "NotImplementedError"
        head = (
            f"not finished: {failure.reason.partition(': ')[2] or failure.reason} ({failure.address})"
            if unfinished
            else f"{failure.address} raised an exception"
        )
        style = "odd" if unfinished else "bad"
        lines = [styled(line, style) for line in wrapped(head, width, "    ", "  ")]
        return [*lines, *(styled(f"    {line}") for line in failure.report.splitlines())]


def judged_lines(one: Judged, width: int) -> list[Text]:
    """Return the lines for one promise's result, including the expected and actual values if it is broken."""
    word, style = _word(one.verdict)
    lines = wrapped(one.promise.title, width, " " * 18, f"{'':10}{one.promise.code:<8}")
    first = joined("  ", (f"{word:<8}", style), lines[0][10:])
    found = [first, *(styled(line) for line in lines[1:])]
    if not one.verdict.is_kept:
        texts = [one.verdict.reason]
        if one.verdict.expected or one.verdict.got:
            expected, got = from_the_difference(one.verdict.expected, one.verdict.got, width)
            texts += [f"expected {cut(expected, 8 * width)}", f"got      {cut(got, 8 * width)}"]
        found += [styled(x, style) for text in texts for x in wrapped(text, width, " " * 18)]
    return found


def _word(verdict: Verdict) -> tuple[str, str]:
    if verdict.is_kept:
        return "ok", "good"
    return ("FAIL", "bad") if verdict.is_broken else ("?", "odd")


def stopped_text(fleet: Fleet | None) -> str:
    return f"stopped: {(fleet and fleet.unconfirmed()) or 'every process has ended'}"
