"""Prints a failure's story: the step-by-step account of the failing run.

A short report has room for half of a typical story. Nobody knows which step went wrong, so it shortens the steps before
it leaves any out.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence

from rich.text import Text

from distlab.cli.terminal.screen import clipped, joined, styled, wrapped
from distlab.trace.abbreviation import without_known_names, without_repeats
from distlab.trace.labels import cut
from distlab.trace.story import Story

SHORT_STEP, MARKED_STEP, LONG_STEP = 2, 4, 8
"""The lines that a shortened story gives to every step, to the marked one, and to any step if there is room."""
WAITING_LINES = 2
"""The lines for each sentence about a node that waits."""
MOST_WAITING = 2
_REPEATS = re.compile(r"( \[[\d,]+ similar steps)[^][]*]$")
_BAR = "\0\0"
"""Stands for a bar and a space while a step is wrapped, so that no line ends between them."""


def story_lines(
    story: Story, width: int, room: int | None = None, title: str = "", cause: int = 0
) -> list[Text]:
    """Return the steps, the nodes that are still waiting, and the table of node states.

    If these exceed ``room`` lines, the table goes first, then the ends of long steps, and then the least relevant
    steps. The others keep their numbers. The mark is on the step with the event ``cause``, or else on the decisive one.
    """
    steps = _Steps(story, width, title, cause)
    whole = [*steps.whole(), *_note(story.footnote(), width), *_waiting(story.waiting, width)]
    state = [styled(story.state_title), *state_lines(story.state, width)] if story.state else []
    if room is None or len(whole) + len(state) <= room:
        return [*whole, *state]
    if len(whole) <= room:
        return whole
    waiting = _waiting(story.waiting[: min(MOST_WAITING, room // 8)], width, WAITING_LINES)
    return [*steps.most_relevant(room - len(waiting)), *waiting]


class _Steps:
    def __init__(self, story: Story, width: int, title: str, cause: int) -> None:
        self._rows, self._width, self._title = story.rows, width, title
        self._causes = {n for n, row in enumerate(story.rows) if 0 < row.event == cause}
        self._decisive = {n for n, row in enumerate(story.rows) if row.is_decisive}
        times = story.times()
        numbers, across = max(2, len(str(len(times)))), max(map(len, ["ms", *times]))
        self._labels = [f"{n:>{numbers}}  {time:>{across}}" for n, time in enumerate(times, 1)]
        self._columns = f"  {'#':>{numbers}}  {'ms':>{across}}  "

    def _heading(self, shown: int) -> list[Text]:
        some = f" ({shown} of {len(self._rows)} steps)" * (shown < len(self._rows))
        lines = wrapped(self._title + some, self._width, " " * len(self._columns), self._columns)
        return [styled(line, "head") for line in lines]

    def whole(self) -> list[Text]:
        lines = self._heading(len(self._rows)) if self._rows else []
        for place, row in enumerate(self._rows):
            lines += self._step(place, row.caption, row.changes)
        return lines

    def most_relevant(self, room: int) -> list[Text]:
        """Return the marked steps, and as many others as fit. Then spend the remaining lines on them."""
        rows = self._rows
        marked = self._causes | self._decisive
        # Once the wrong step is known, the reader needs the faults that made it matter.
        faults = {n for n, row in enumerate(rows) if self._causes and row.is_fault}
        by_relevance = sorted(
            range(len(rows)), key=lambda n: (n not in marked, n not in faults, rows[n].rank, -n)
        )[:room]
        shares: dict[int, int] = {}
        for place in by_relevance:
            share = min(MARKED_STEP, max(room // 3, SHORT_STEP)) if place in marked else SHORT_STEP
            if len(self._shortened(shares | {place: share})) <= room:
                shares[place] = share
        for lines in range(SHORT_STEP + 1, LONG_STEP + 1):
            for place in (each for each in by_relevance if shares.get(each) == lines - 1):
                if len(self._shortened(shares | {place: lines})) <= room:
                    shares[place] = lines
        return self._shortened(shares) if shares else []

    def _shortened(self, shares: Mapping[int, int]) -> list[Text]:
        """Return the steps in these places, each with at most its share of lines."""
        events = {self._rows[place].event for place in shares}
        known: dict[str, list[str]] = {}
        lines = self._heading(len(shares))
        for place in sorted(shares):
            row = self._rows[place]
            caption = row.caption if row.sent_in in events else row.full_caption or row.caption
            text = without_repeats(f"{caption}\0{'; '.join(row.changes)}")
            caption, _, changes = without_known_names(text, known).partition("\0")
            lines += self._within(place, caption, changes, shares[place])
        return lines

    def _step(self, place: int, caption: str, changes: Sequence[str]) -> list[Text]:
        left, width = self._left(place), self._width
        indent = " " * len(left)
        style = self._style(place)
        lines = [styled(line, style) for line in wrapped(caption, width, indent, left)]
        for some in _packed(changes, width - len(indent) - 2):
            changed = wrapped(some, width, f"{indent}    ", f"{indent}  ")
            lines += (styled(line, "dim") for line in changed)
        return lines

    def _within(self, place: int, caption: str, changes: str, share: int) -> list[Text]:
        """Return a step in ``share`` lines. If necessary, its changes continue the caption, after a bar."""
        lines = self._step(place, caption, [changes] if changes else [])
        if len(lines) <= share:
            return lines
        left, style = self._left(place), self._style(place)
        characters = (self._width - len(left)) * share
        if changes:  # a long caption must leave them some room
            caption = _cut_caption(
                caption, max(characters * 3 // 5, characters - len(changes) - 15)
            )
            caption += f" {_BAR}{changes}"
        else:
            caption = _cut_caption(caption, characters - 15)
        lines = []
        for line in clipped(caption, self._width, share, " " * len(left), left):
            before, bar, after = line.partition(_BAR)
            lines.append(joined((before, style), (f"{bar and '| '}{after}", "dim")))
            style = "dim" if bar else style
        return lines

    def _is_marked(self, place: int) -> bool:
        return place in (self._causes or self._decisive)

    def _left(self, place: int) -> str:
        return f"{'>' if self._is_marked(place) else ' '} {self._labels[place]}  "

    def _style(self, place: int) -> str:
        return "decisive" if self._is_marked(place) else "fault" * self._rows[place].is_fault


def _cut_caption(caption: str, length: int) -> str:
    """Shorten a caption. A count of repetitions at its end is kept, because it may be the whole failure."""
    if len(caption) > length and (found := _REPEATS.search(caption)):
        remark = f"{found[1]}]"
        return cut(caption[: found.start()], max(length - len(remark), 1)) + remark
    return cut(caption, length)


def _waiting(sentences: Sequence[str], width: int, most: int | None = None) -> list[Text]:
    lines = (clipped(sentence, width, most, "    ", "  - ") for sentence in sentences)
    listed = [styled(line) for sentence in lines for line in sentence]
    return [styled("At the end of the run:"), *listed] if listed else []


def _note(text: str, width: int) -> list[Text]:
    return [styled(line) for line in wrapped(text, width, "  ", "  ")] if text else []


def _packed(changes: Sequence[str], width: int) -> list[str]:
    """Join the changes into lines, with as many on each line as fit."""
    lines: list[str] = []
    for change in changes:
        if lines and len(lines[-1]) + len(change) + 2 <= width:
            lines[-1] += f"; {change}"
        else:
            lines.append(change)
    return lines


def state_lines(table: Sequence[Sequence[str]], width: int) -> Iterator[Text]:
    """Yield the node states as a table if it fits, and otherwise as a list per node. No value is truncated."""
    widths = [max(map(len, column)) for column in zip(*table, strict=True)]
    if sum(widths) + 2 * len(widths) <= width:
        for number, cells in enumerate(table):
            line = "".join(
                f"  {cell:<{across}}" for cell, across in zip(cells, widths, strict=True)
            )
            yield styled(line.rstrip(), "" if number else "dim")
        return
    for node, *cells in table[1:]:
        values = [f"{name}: {cell}" for name, cell in zip(table[0][1:], cells, strict=True) if cell]
        first = f"  {node:<{widths[0]}}  "
        for line in _packed(values, width - len(first)):
            yield from map(styled, wrapped(line, width, " " * (len(first) + 2), first))
            first = " " * len(first)
