"""The terminal's width, colors and character set, and helpers for views.

A *view* is an object with one method, ``render(width)``, that returns lines of :class:`rich.text.Text` no wider
than ``width``. A view does not read the clock, the terminal or files, so that tests can compare its text. Color
never carries information that the text lacks.
"""

from __future__ import annotations

import os
import sys
import textwrap
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from typing import IO, TYPE_CHECKING, Protocol

from rich.console import Console, Group, RenderableType
from rich.text import Text

from distlab.course.messages import Message
from distlab.course.messages import plural as plural
from distlab.course.messages import seconds as seconds

if TYPE_CHECKING:
    from rich.live import Live

WIDEST = 120
NARROWEST = 60
LEAST = 20
"""The smallest value of ``COLUMNS`` or ``LINES`` that is accepted."""

STYLES = {
    "good": "green",
    "bad": "bold red",
    "odd": "yellow",
    "dim": "dim",
    "head": "bold",
    "fault": "magenta",
    "decisive": "bold red",
    "lost": "magenta",
    "gap": "dim",
    "link": "cyan",
}
"""The Rich style for each kind of text."""

_TO_ASCII = str.maketrans(
    "│┊─═├┤▶◀●○◔✗▲‖▪▫◇◆◦⋮…┼└–—■□█░✓·", "|:-=++><*ot" + "x^=sw" + "j$o:~+`--#.#.v."
)


class View(Protocol):
    """Lines of text for a screen of ``width`` columns."""

    def render(self, width: int) -> list[Text]: ...


class _Console(Console):
    def on_broken_pipe(self) -> None:
        """Raise the error. Rich would exit with code 1, which distlab uses for a broken promise."""
        raise BrokenPipeError


class Screen:
    """Prints views to standard output."""

    def __init__(
        self, file: IO[str] | None = None, width: int | None = None, ascii_only: bool | None = None
    ) -> None:
        stream = sys.stdout if file is None else file
        self.console = _Console(
            file=stream,
            width=width,
            highlight=False,
            soft_wrap=False,
            markup=False,
            emoji=False,
            _environ=_believable(os.environ),
        )
        self.is_terminal = self.console.is_terminal
        self.width = max(NARROWEST, min(WIDEST, self.console.width))
        self.ascii_only = _speaks_only_ascii(stream) if ascii_only is None else ascii_only
        self._moving: list[RenderableType] = []
        """The progress displays below the printed lines, outermost first."""
        self._live: Live | None = None

    @contextmanager
    def showing(self, display: RenderableType) -> Iterator[None]:
        """On a terminal, keep a progress display up to date below the printed lines. Calls may be nested."""
        with ExitStack() as stack:
            self._moving.append(display)
            stack.callback(self._moving.pop)
            if self._live is None and self.console.is_interactive:
                from rich.live import Live

                self._live = Live(
                    console=self.console,
                    transient=True,
                    redirect_stdout=False,
                    get_renderable=lambda: Group(*self._moving[::-1]),
                )
                stack.callback(setattr, self, "_live", None)
                stack.enter_context(self._live)
            elif self._live is not None:
                stack.callback(self._live.refresh)  # so that its final state is seen
            yield

    @contextmanager
    def working(self, activity: str) -> Iterator[None]:
        """On a terminal, show the activity with a spinner and a running clock."""
        if not self.is_terminal:
            yield
            return
        from rich.progress import Progress, SpinnerColumn, TextColumn, TimeElapsedColumn

        text = TextColumn("{task.description}", markup=False)
        line = Progress(SpinnerColumn("line"), text, TimeElapsedColumn(), console=self.console)
        line.add_task(activity, total=None)
        with self.showing(line):
            yield

    def show(self, *views: View) -> None:
        """Print views, one after the other."""
        for view in views:
            self.lines(view.render(self.width))

    def lines(self, lines: Iterable[Text]) -> None:
        for line in lines:
            if self.ascii_only:
                line.plain = line.plain.translate(_TO_ASCII).encode("ascii", "replace").decode()
            self.console.print(line, no_wrap=True, overflow="ignore", crop=False, soft_wrap=True)

    def say(self, text: str, style: str = "") -> None:
        """Print a sentence, wrapped."""
        self.lines([styled(line, style) for line in wrapped(text, self.width)])

    def warn(self, text: str) -> None:
        self.say(text, "odd")

    def say_all(self, messages: Iterable[Message]) -> None:
        for message in messages:
            self.say(*message)


def _believable(environment: Mapping[str, str]) -> dict[str, str]:
    """Return the environment without implausible values of ``COLUMNS`` and ``LINES``. With 0 columns, Rich prints
    nothing.
    """
    return {
        name: value
        for name, value in environment.items()
        if name not in ("COLUMNS", "LINES") or (value.isdecimal() and int(value) >= LEAST)
    }


def _speaks_only_ascii(stream: IO[str]) -> bool:
    encoding = (getattr(stream, "encoding", None) or "ascii").lower()
    return not encoding.replace("-", "").startswith("utf") or os.environ.get("TERM") == "dumb"


def styled(text: str, style: str = "") -> Text:
    """Return the text in one of the :data:`STYLES`."""
    return Text(_without_escapes(text), STYLES.get(style, ""), no_wrap=True)


def _without_escapes(text: str) -> str:
    """A student's exception or source line could otherwise clear the screen."""
    return text.replace("\x1b", "?").replace("\x9b", "?")


def joined(*pieces: tuple[str, str] | str) -> Text:
    """Join differently styled pieces into one line."""
    line = Text(no_wrap=True)
    for piece in pieces:
        text, style = (piece, "") if isinstance(piece, str) else piece
        line.append(_without_escapes(text), STYLES.get(style, ""))
    return line


def wrapped(text: str, width: int, indent: str = "", first: str | None = None) -> list[str]:
    """Wrap ``text`` into lines no wider than ``width``."""
    return textwrap.wrap(
        text,
        width,
        initial_indent=indent if first is None else first,
        subsequent_indent=indent,
        break_on_hyphens=False,
    ) or [indent if first is None else first]


def clipped(
    text: str, width: int, most: int | None, indent: str = "", first: str | None = None
) -> list[str]:
    """Wrap ``text`` into at most ``most`` lines. An ellipsis marks a cut."""
    lines = wrapped(text, width, indent, first)
    if most is None or len(lines) <= most:
        return lines
    # The next line fills the last one, because a single value may be longer than the rest of a line.
    last = f"{lines[most - 1]} {lines[most].strip()}"
    return [*lines[: most - 1], f"{last[: width - 1].rstrip()}…"]


def rule(left: str, right: str, width: int, style: str = "head") -> list[Text]:
    """Return a screen's header line: ``-- LEFT --------- RIGHT``."""
    space = width - len(left) - len(right) - 8
    if space < 2:
        return [styled(f"── {left} ──", style), styled(f"   {right}", "dim")]
    return [joined("── ", (left, style), f" ──{'─' * space} ", (right, "dim"))]
