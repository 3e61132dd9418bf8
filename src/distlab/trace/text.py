"""Renders a space-time diagram as text, 80 characters wide by default. Columns are nodes, and time runs downward.

Times are in milliseconds. A message is drawn at its arrival, and its send time is noted if it was delayed. ``>``
marks the row that reveals the violation. Every symbol has a caption, so the diagram does not depend on color or
graphics. Names are never abbreviated: a message name that does not fit on its arrow is printed next to it, and
long node names are spread over several heading lines. Nodes without events have no column and are listed below
the diagram.

This module emits no terminal codes. Each :class:`Line` has a ``style``, which the caller maps to a color.
"""

from __future__ import annotations

import textwrap
from collections.abc import Iterable, Sequence
from functools import partial

from msgspec import Struct

from distlab.trace.event import Trace
from distlab.trace.labels import cut, milliseconds
from distlab.trace.layout import Life, Mark, Scene, Shape, compose
from distlab.trace.story import Story

WIDEST, NARROWEST = 13, 7
"""The maximum and minimum number of characters between two lifelines."""
LEAST_NOTE = 22
"""The minimum width of the captions on the right, in characters."""
EVIDENCE_LINES = 6
"""The maximum number of caption lines for an event that shows the violation. Other events get one or two."""

SYMBOLS = {
    "call": "●",
    "return": "○",
    "timer": "◔",
    "crash": "✗",
    "start": "▲",
    "pause": "‖",
    "sync": "▪",
    "write": "▫",
    "job": "◇",
    "store": "◆",
    "session": "◦",
    "fault": "✗",
}
_LIFE = {Life.UP: "│", Life.DOWN: " ", Life.PAUSED: "┊"}
_ASCII = str.maketrans("│┊─═├┤▶◀▷◁●○◔✗▲‖▪▫◇◆◦⋮…┼└", "|:-=++><><*ot" + "x^=sw" + "j$o:~+`")


class Line(Struct, frozen=True):
    """One line of the diagram."""

    text: str
    style: str = ""
    """The line's style: ``head``, ``fault``, ``decisive``, ``gap``, ``lost`` or empty."""


def diagram(
    trace: Trace,
    *,
    nodes: Sequence[str] = (),
    evidence: Iterable[int] = (),
    rows: int = 0,
    width: int = 80,
    ascii_only: bool = False,
    writes: bool = False,
    story: Story | None = None,
) -> list[Line]:
    """Return the lines of the diagram. ``rows`` limits the number of events shown, and 0 means no limit."""
    scene = compose(trace, nodes=nodes, evidence=evidence, rows=rows, writes=writes, story=story)
    lines = _Drawing(scene, width).lines()
    if ascii_only:
        lines = [Line(line.text.translate(_ASCII), line.style) for line in lines]
    return lines


class _Drawing:
    """Renders a scene as lines of text."""

    def __init__(self, scene: Scene, width: int) -> None:
        self.width = width
        self.whole = all(mark.time % 1000 == 0 for mark in scene.marks)
        times = [self._time(mark) for mark in scene.marks]
        self.left = max(5, *(len(time) + 2 for time in times)) if times else 5
        columns, self.dropped = _columns_that_fit(scene, width - self.left - LEAST_NOTE)
        self.left_out = [*scene.left_out, *self.dropped]
        self.marks = [
            mark for mark in scene.marks if not {mark.node, mark.source} & set(self.dropped)
        ]
        self.kept = [scene.columns.index(column) for column in columns]
        longest = max((len(note_of(mark)) for mark in self.marks), default=0)
        room = width - self.left - max(LEAST_NOTE, min(longest + 2, 34))
        self.step = max(NARROWEST, min(WIDEST, room // max(1, len(columns))))
        self.columns = columns
        self.at = {column: self.left + 1 + i * self.step for i, column in enumerate(columns)}
        self.notes_at = self.left + 1 + len(columns) * self.step

    def lines(self) -> list[Line]:
        if not self.marks:
            return [Line("  nothing happened", "gap")]
        lines = self._heading()
        for mark in self.marks:
            lines += self._row(mark)
        if self.left_out:
            names = ", ".join(self.left_out)
            gaps = any(mark.shape is Shape.GAP for mark in self.marks)
            why = (
                "no room"
                if self.dropped
                else "only in omitted rows"
                if gaps
                else "nothing happens there"
            )
            text = f"{'':{self.left}} not shown: {names} ({why})"
            lines.append(Line(cut(text, self.width), "gap"))
        return lines

    def _heading(self) -> list[Line]:
        """Return the heading, with each node's name on the lowest line that has room for it."""
        rows: list[str] = []
        for column in reversed(self.columns):
            start = max(0, min(self.at[column], self.width - len(column)))
            end = start + len(column)
            line = next((n for n, row in enumerate(rows) if not row[: end + 1].strip()), len(rows))
            if line == len(rows):
                rows.append("")
            rows[line] = f"{'':{start}}{column}{rows[line][end:]}"
            for below in range(line):
                rows[below] = f"{'':{start}}│{rows[below][start + 1 :]}"
        rows = rows or [""]
        rows[0] = f"{'ms':>{self.left - 1}}{rows[0][self.left - 1 :]}"
        return [Line(row, "head") for row in reversed(rows)]

    def _time(self, mark: Mark) -> str:
        return milliseconds(mark.time) if self.whole else f"{mark.time / 1000:.1f}"

    def _row(self, mark: Mark) -> list[Line]:
        row = self._lifelines(mark)
        if mark.shape is Shape.GAP:
            for column in self.columns:
                _put(row, self.at[column], "⋮")
            _put(
                row,
                self.notes_at,
                cut(f"({mark.hidden} more not shown)", self.width - self.notes_at),
            )
            return [Line("".join(row).rstrip(), "gap")]
        _put(row, 0, ">" if mark.decisive else " ")
        _put(row, 0, f"{'>' if mark.decisive else ' '}{self._time(mark):>{self.left - 2}}")
        if mark.shape is Shape.BAR and mark.said:
            _put(row, self.left + 1, "═" * (self.notes_at - self.left - 2))
            return self._with_note(row, mark, mark.said)
        if mark.shape is Shape.BAR:
            self._bar(row, mark)
            return [Line("".join(row).rstrip(), "fault")]
        note = note_of(mark)
        if mark.shape is Shape.POINT or mark.node == mark.source:
            symbol = "!" if mark.decisive else SYMBOLS.get(mark.symbol, "●")
            _put(row, self.at[mark.node], symbol)
        else:
            note = note_of(mark, with_name=not self._arrow(row, mark))
        return self._with_note(row, mark, note)

    def _lifelines(self, mark: Mark) -> list[str]:
        row = [" "] * self.width
        for column, index in zip(self.columns, self.kept, strict=True):
            row[self.at[column]] = _LIFE[mark.lives[index]]
        return row

    def _arrow(self, row: list[str], mark: Mark) -> bool:
        """Draw a message's arrow, and return whether the message's name fits on it."""
        start, end = self.at[mark.source], self.at[mark.node]
        rightwards = start < end
        stops_short = mark.shape is not Shape.ARROW
        if stops_short and not mark.words.endswith("is down"):
            end = start + (end - start) * 3 // 4 if abs(end - start) > 5 else end
        low, high = min(start, end), max(start, end)
        for place in range(low + 1, high):
            row[place] = "┼" if row[place] in "│┊" else "─"
        row[start] = "├" if rightwards else "┤"
        tips = {Shape.LOST: "✗✗", Shape.UNDER_WAY: "▷◁"}.get(mark.shape, "▶◀")
        head = tips[0] if rightwards else tips[1]
        tip = (
            end if stops_short and end != self.at[mark.node] else end - 1 if rightwards else end + 1
        )
        row[tip] = head
        first, last = (start + 1, tip - 1) if rightwards else (tip + 1, start - 1)
        room = last - first + 1
        if len(mark.name) >= room:
            return False
        label = f" {mark.name} " if len(mark.name) + 3 <= room else mark.name
        begin = first + (last - first + 1 - len(label)) // 2
        _put(row, begin, label)
        return True

    def _bar(self, row: list[str], mark: Mark) -> None:
        right = self.notes_at - 1
        text = _numbered(mark.words, mark.faults).replace("\xa0", " ")
        for place in range(self.left + 1, max(right, min(self.width, self.left + 7 + len(text)))):
            row[place] = "═"
        _put(row, self.left + 3, cut(f" {text} ", self.width - self.left - 4))

    def _with_note(self, row: list[str], mark: Mark, note: str) -> list[Line]:
        style = (
            "decisive"
            if mark.decisive
            else "fault"
            if mark.faults
            else "lost"
            if mark.shape is Shape.LOST
            else ""
        )
        room = self.width - self.notes_at
        wrapped = self._wrapped(mark, note) or [""]
        if len(wrapped[0]) > room:  # a caption this wide would cover the arrow
            wrapped.insert(0, "")
        _put(row, self.notes_at, wrapped[0])
        lines = [Line("".join(row).rstrip(), style)]
        for more in wrapped[1:]:
            rest = self._lifelines(mark)
            _put(rest, min(self.notes_at, self.width - len(more)) - 1, f" {more}")
            lines.append(Line("".join(rest).rstrip(), style))
        return lines

    def _wrapped(self, mark: Mark, note: str) -> list[str]:
        """Wrap a caption into lines. If there are too many, drop whole fields from the end, but never a name."""
        room, widest = self.width - self.notes_at, self.width - self.left - 2
        wrap = partial(textwrap.wrap, break_on_hyphens=False)
        lines = [
            piece
            for line in wrap(note, room, break_long_words=False)
            for piece in (wrap(line, widest) if len(line) > widest else [line])
        ]
        named = note.removesuffix(mark.fields) if mark.name else " ".join(note.split(" ")[:2])
        is_important = mark.faults or mark.symbol in ("return", "crash", "start")
        most = EVIDENCE_LINES if mark.is_evidence else 2 if is_important else 1
        most = max(most, len(wrap(named, room, break_long_words=False)))
        if len(lines) > most and not mark.said:
            last = lines[most - 1]
            lines[most - 1 :] = [f"{last} …" if len(last) + 2 <= room else f"{last}…"]
        return [line.replace("\xa0", " ") for line in lines]


def _columns_that_fit(scene: Scene, room: int) -> tuple[list[str], list[str]]:
    """Return the columns to draw and those that do not fit. The columns with the least relevant events are dropped."""
    columns = list(scene.columns)
    weight = dict.fromkeys(columns, 0.0)
    for mark in scene.marks:
        for node in {mark.node, mark.source} & weight.keys():
            weight[node] = max(weight[node], 100 - mark.rank) + 0.001
    most = max(1, room // NARROWEST)
    kept = sorted(columns, key=lambda column: -weight[column])[:most]
    return [c for c in columns if c in kept], [c for c in columns if c not in kept]


def note_of(mark: Mark, with_name: bool = False) -> str:
    """Return the caption that appears to the right of a row."""
    if mark.said:
        return mark.said
    if mark.shape not in (Shape.ARROW, Shape.LOST, Shape.UNDER_WAY):
        return _numbered(mark.words, mark.faults)
    late = f"sent at {milliseconds(mark.sent)}" if mark.time - mark.sent > 2500 else ""
    name = mark.name if with_name or mark.node == mark.source else ""
    parts = [_numbered(mark.words, mark.faults), late, f"{name} {mark.fields}".strip()]
    return "; ".join(part for part in parts if part)


def _numbered(words: str, faults: tuple[int, ...]) -> str:
    # A no-break space keeps the number on the same line as the word "fault".
    return f"{words} (fault\xa0{', '.join(map(str, faults))})" if faults else words


def _put(row: list[str], place: int, text: str) -> None:
    for offset, letter in enumerate(text):
        if 0 <= place + offset < len(row):
            row[place + offset] = letter
