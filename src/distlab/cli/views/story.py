"""Prints a failure's story: the step-by-step account of the failing run."""

from __future__ import annotations

from collections.abc import Collection, Container, Iterator, Sequence

from msgspec.structs import replace
from rich.text import Text

from distlab.cli.terminal.screen import styled, wrapped
from distlab.grade.project.commands import adapt_commands
from distlab.trace.abbreviation import without_known_names, without_repeats
from distlab.trace.phrases import counted
from distlab.trace.story import Row, Story

SCREEN = 50
"""The number of lines within which a story must fit."""
LONG_STEP, LONG_ENDING = 8, 20
"""In a story that does not fit, the lines that one step may take, and those for everything after the steps."""


def story_lines(story: Story, width: int, *, is_whole: bool = False) -> Iterator[Text]:
    """Yield the steps, the nodes that are still waiting, and the table of node states, each followed by an empty
    line.

    Unless ``is_whole`` is set, a story that exceeds a screen is abbreviated, and loses its least relevant steps. The
    others keep their numbers.
    """
    times = story.times()
    across = max(map(len, ["ms", *times]))
    labels = [f"{number:>4}  {time:>{across}}" for number, time in enumerate(times, 1)]
    steps = [
        line for pair in zip(story.rows, labels, strict=True) for line in _step_lines(*pair, width)
    ]
    steps += _note(story.footnote(), width)
    ending = [*_ending(story, width)]
    room = SCREEN - 2  # for the heading and the empty line
    if not is_whole and len(steps) + len(ending) > room:
        ending = [*_clipped(ending[:-1], max(LONG_ENDING, room - len(steps) - 3)), *ending[-1:]]
        steps = _most_relevant(story, labels, width, room - len(ending))
    if story.rows:
        yield styled(f"  step  {'ms':>{across}}  event, and the state that it changed", "dim")
    yield from (*steps, Text(), *ending)


def _most_relevant(story: Story, labels: Sequence[str], width: int, room: int) -> list[Text]:
    """Return the marked step, and as many others as fit into ``room`` lines."""
    rows = story.rows
    shown = {place for place, row in enumerate(rows) if row.is_decisive}
    for place in sorted(range(len(rows)), key=lambda place: (rows[place].rank, -place))[:SCREEN]:
        if len(_abbreviated(story, {*shown, place}, labels, width)) <= room:
            shown.add(place)
    return _abbreviated(story, shown, labels, width)


def _abbreviated(
    story: Story, shown: Collection[int], labels: Sequence[str], width: int
) -> list[Text]:
    events = {story.rows[place].event for place in shown}
    known: dict[str, list[str]] = {}
    lines = []
    for place in sorted(shown):
        row = story.rows[place]
        caption = row.caption if row.sent_in in events else row.full_caption or row.caption
        text = without_repeats(f"{caption}\0{'; '.join(row.changes)}")
        caption, _, changes = without_known_names(text, known).partition("\0")
        row = replace(row, caption=caption, changes=(changes,) if changes else ())
        whole = [*_step_lines(row, labels[place], width)]
        length = len([*_step_lines(replace(row, changes=()), labels[place], width)])
        # A long caption must leave room for the changes.
        head = _clipped(whole[:length], max(LONG_STEP // 2, LONG_STEP - len(whole[length:])))
        lines += [*head, *_clipped(whole[length:], LONG_STEP - len(head))]
    return [*lines, *_note(_left_out(story, shown), width)]


def _step_lines(row: Row, label: str, width: int) -> Iterator[Text]:
    left = f"{'>' if row.is_decisive else ' '} {label}  "
    indent = " " * len(left)
    style = "decisive" if row.is_decisive else "fault" if row.is_fault else ""
    yield from (styled(line, style) for line in wrapped(row.caption, width, indent, left))
    for changes in _packed(row.changes, width - len(indent) - 2):
        for line in wrapped(changes, width, f"{indent}    ", f"{indent}  "):
            yield styled(line, "dim")


def _ending(story: Story, width: int) -> Iterator[Text]:
    if story.waiting:
        yield styled("At the end of the run:")
        for sentence in story.waiting:
            yield from map(styled, wrapped(sentence, width, "    ", "  - "))
        yield Text()
    if story.state:
        yield styled(story.state_title)
        yield from state_lines(story.state, width)
        yield Text()


def _clipped(lines: list[Text], most: int) -> list[Text]:
    if len(lines) <= most:
        return lines
    return [*lines[: most - 1], styled(f"        ({len(lines) - most + 1} more lines)", "dim")]


def _left_out(story: Story, shown: Container[int]) -> str:
    rows = [row for place, row in enumerate(story.rows) if place not in shown]
    faults = sum(row.is_fault for row in rows)
    text = f"Left out: {counted(len(rows), 'step')}" if rows else "Shortened"
    if faults:
        text += f", including {faults} with faults"
    return f"{text}; {adapt_commands('make replay')} shows all. {story.footnote()}".rstrip()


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
