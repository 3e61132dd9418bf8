"""Shows what happened in a failed test: the steps of a run, or the inputs and outputs of a unit test."""

from __future__ import annotations

from collections.abc import Sequence

from rich.text import Text

from distlab.cli.terminal.screen import clipped, styled, wrapped
from distlab.cli.views.story import story_lines
from distlab.grader.reports.charts import chart_as_text
from distlab.grader.reports.result import Break, last_steps
from distlab.trace import Trace
from distlab.trace.files import Head
from distlab.trace.labels import cut
from distlab.trace.story import story_of
from distlab.trace.text import diagram

LEAST_ROWS = 6
DIAGRAM_LINES = 24
ITEM_LINES = 3


def failed_test(
    broken: Break, trace: Trace | None, head: Head, width: int, room: int | None
) -> list[Text]:
    """Return the account of the failed test, in at most ``room`` lines if that is given."""
    printed = [cut(f"  {line}", width) for line in broken.printed]
    # The student has asked for the prints, so they come last, where they stay on the screen.
    below = _section("The last lines that your code printed:", printed, room and room // 2)
    if room is not None:
        room -= len(below)
    if (story := story_of(head)) is not None:
        cause = broken.cause.event if broken.cause else 0
        return [*story_lines(story, width, room, _title(broken), cause), *below]
    above: list[Text] = []
    for title, lines in _lists(broken, width):
        above += _section(title, lines, None if room is None else room - len(above))
    space = (DIAGRAM_LINES if room is None else min(room, DIAGRAM_LINES)) - len(above) - 1
    if trace is not None and len(trace) and space >= LEAST_ROWS:
        heading = styled(cut(f"{_title(broken)}:", width), "head")
        above = [heading, *drawn(trace, head, width, space), *above]
    return [*above, *below]


def _title(broken: Break) -> str:
    run = "A failing run" if broken.may_shrink else "Smallest failing run"
    return f"{run}: {broken.size}" if broken.size else run


def _lists(broken: Break, width: int) -> list[tuple[str, list[str]]]:
    chart = [line.replace("#", "█") for line in chart_as_text(broken.plot, width)]
    title, steps = last_steps(broken.steps)
    across = len(str(len(broken.steps)))
    numbered = [
        line
        for number, step in steps
        for line in wrapped(step, width, " " * (across + 4), f"  {number:>{across}}. ")
    ]
    standing = [cut(f"  {line}", width) for line in broken.standing]
    called = broken.decisive[-1].function if broken.decisive else "your code"
    return [
        (chart[0] if chart else "", chart[1:]),
        (f"{title}:", numbered),
        ("The last inputs and outputs of the node:", _listed(broken.story, width)),
        (f"The test's last call was to {called}:", _listed(broken.asked, width)),
        ("The last action of each node that was not a repetition:", standing),
    ]


def _section(title: str, lines: Sequence[str], room: int | None) -> list[Text]:
    """Return the title, and the last lines that fit below it."""
    if not lines or (room is not None and room < 3):
        return []
    if room is not None and len(lines) >= room:
        lines = ["  …", *lines[2 - room :]]
    return [styled(title, "head"), *map(styled, lines)]


def _listed(items: Sequence[str], width: int) -> list[str]:
    """Return the items as a list. Each keeps its own indentation."""
    lines = []
    for item in items:
        first = " " * (2 + len(item) - len(item.lstrip()))
        lines += clipped(item.lstrip(), width, ITEM_LINES, " " * 8, first)
    return lines


def drawn(trace: Trace, head: Head, width: int, room: int) -> list[Text]:
    """Return the run as a diagram of at most ``room`` lines."""
    rows = room
    while True:
        lines = diagram(trace, nodes=head.nodes, evidence=head.evidence, rows=rows, width=width)
        if len(lines) <= room or rows <= 2:
            return [styled(line.text, line.style) for line in lines]
        rows -= max(1, (len(lines) - room) // 2)
