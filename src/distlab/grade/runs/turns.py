"""Chooses the inputs and outputs that the report of a unit test shows.

A *turn* is one handler of a node under test. Many tests check their results only at the end, so the turn that went
wrong may be followed by many others, on the same node or on other nodes.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import astuple

from distlab.check import Verdict
from distlab.core import Message
from distlab.core.errors import plain

STORY = 10
"""The number of lines of the node's inputs and outputs that a report shows."""
BEFORE = 2
"""The number of the node's earlier turns that are shown before the one with the wrong output."""


class Turn(NamedTuple):
    """One input of a node, and the outputs that it caused."""

    node: str
    lines: tuple[str, ...]
    """The input, followed by the outputs."""
    outputs: tuple[str, ...]
    """The messages that the node sent, and the outcomes of the operations that it finished."""
    messages: tuple[Message, ...]
    is_timer: bool


def decoded(
    lines: Iterable[str], messages: Iterable[Message], decode: Callable[[bytes], str]
) -> tuple[str, ...]:
    """Return the lines with the bytes in these messages described by ``decode``."""
    for message in messages:
        for data in astuple(message):
            if isinstance(data, bytes):
                lines = [line.replace(repr(data), decode(data)) for line in lines]
    return tuple(lines)


def on_node(turn: Turn) -> tuple[str, ...]:
    """Return the turn's lines, with its node named after the time."""
    first, *others = turn.lines
    return first.replace(" ms: ", f" ms, {turn.node}: ", 1), *others


def telling_story(
    turns: Sequence[Turn], last: Sequence[str], verdict: Verdict, decode: Callable[[bytes], str]
) -> tuple[str, ...]:
    """Return a story that has the call that failed. That is ``last``, the end of the test, if it has that call.

    The call that failed is the last one with an output that the verdict objects to. If the verdict quotes no output,
    it is the test's last input, other than a timer, to the node that the verdict names.
    """
    wrong = _last_with(turns, f"{verdict.got} {verdict.reason}", but=verdict.expected)
    place = _last_input(turns, verdict.reason) if wrong is None else wrong
    if place is None or _is_within(turns, place, last, decode):
        return tuple(last)
    own = [n for n, turn in enumerate(turns) if turn.node == turns[place].node]
    at = own.index(place)
    if wrong is None:
        after = own[at + 1 :]
        chosen = {*own[max(at - BEFORE, 0) : at + 1], *after[:1], *after[-1:]}
    else:
        right = _last_with(turns[:place], verdict.expected)
        chosen = {*own[max(at - BEFORE, 0) : at + 1], place if right is None else right}
    return tuple(_excerpt(turns, sorted(chosen), wrong, decode))


def _last_with(turns: Sequence[Turn], text: str, but: str = "") -> int | None:
    """Return the place of the last turn with an output that ``text`` quotes and ``but`` does not."""
    for place in reversed(range(len(turns))):
        if any(_quotes(text, each) and not _quotes(but, each) for each in turns[place].outputs):
            return place
    return None


def _quotes(text: str, output: str) -> bool:
    output = plain(output)
    return output in text and bool(re.search(rf"(?<!\w){re.escape(output)}", text))


def _last_input(turns: Sequence[Turn], reason: str) -> int | None:
    """Return the place of the last turn without a timer, on the only node that ``reason`` names or the latest one."""
    named = {turn.node for turn in turns}.intersection(re.findall(r"[\w-]+", reason))
    nodes = named if len(named) == 1 else {turn.node for turn in turns[-1:]}
    inputs = (n for n, turn in enumerate(turns) if turn.node in nodes and not turn.is_timer)
    return max(inputs, default=None)


def _is_within(
    turns: Sequence[Turn], place: int, last: Sequence[str], decode: Callable[[bytes], str]
) -> bool:
    turn = turns[place]
    return turn.node == turns[-1].node and {*decoded(turn.lines, turn.messages, decode)} <= {*last}


def _excerpt(
    turns: Sequence[Turn], places: Sequence[int], wrong: int | None, decode: Callable[[bytes], str]
) -> Iterator[str]:
    has_several_nodes = len({turn.node for turn in turns}) > 1
    for place, following in zip(places, [*places[1:], len(turns)], strict=True):
        turn = turns[place]
        lines = on_node(turn) if has_several_nodes else turn.lines
        first, *outputs = decoded(lines, turn.messages, decode)
        yield f"> {first}" if place == wrong else first
        yield from outputs[:STORY]
        if skipped := sum(turns[n].node == turn.node for n in range(place + 1, following)):
            yield f"({skipped} more input{'s' * (skipped > 1)})"
