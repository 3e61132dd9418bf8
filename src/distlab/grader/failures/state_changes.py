"""Computes the node state for a failure's explanation: what each step changed, and the ``probe()`` results."""

from __future__ import annotations

import copy
import re
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Any

from msgspec import Struct

from distlab.core.errors import Halt, is_failure
from distlab.core.node import Node
from distlab.grade.lab import Part
from distlab.grade.narrator import Narrator
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.failures.recording import with_watched_handlers
from distlab.grader.failures.story_events import step_of
from distlab.trace import Kind
from distlab.trace.story import NodeView

LONG_VALUE = 70
"""The maximum length of an old or a new value in the description of a change, in characters."""


class Probes(Struct):
    """Copies of the results of ``probe()``."""

    around: dict[int, tuple[Any, Any]] = {}
    """For each step: the ``probe()`` result of its node before and after the step."""
    last: dict[str, Any] = {}
    """For each node: its ``probe()`` result after the last step that the explanation covers."""


def take_probes(
    part: Part,
    solution: Solution,
    scenario: Scenario,
    steps: Collection[int],
    end: int,
    digest: int,
) -> Probes:
    """Run the scenario again, and probe the nodes around these steps and at the event ``end``.

    Returns no probes if the run is not the one with this digest, as happens if a ``probe()`` has side effects.
    """
    probes = Probes()
    nodes: dict[str, Node] = {}

    def finish() -> None:
        probes.last = {address: _probe(node) for address, node in nodes.items()}
        nodes.clear()

    def watch(node: Node, event: int, handle: Callable[[], None]) -> None:
        earlier = nodes.get(node.address, node)  # at a restart, the previous incarnation
        if event <= end:
            nodes[node.address] = node
        elif nodes:
            finish()
        if event not in steps:
            return handle()
        before = _probe(earlier)
        try:
            return handle()
        finally:
            probes.around[event] = before, _probe(node)

    performance = perform(with_watched_handlers(part, watch), solution, scenario)
    if nodes:
        finish()
    return probes if performance.digest == digest else Probes()


def view_history(
    part: Part, solution: Solution, narrator: Narrator, digest: int
) -> Iterator[NodeView]:
    """Yield every change of a node's row in the state table, up to the event ``narrator.end``."""
    events = [event for event in narrator.run.trace.events if event.id <= narrator.end]
    last_events = {step_of(event): event.id for event in events}
    probes = take_probes(part, solution, narrator.run.scenario, last_events, narrator.end, digest)
    latest: dict[str, tuple[dict[str, str], bool]] = {}
    for event in events:
        if event.kind in (Kind.CRASH, Kind.STOP) and event.node in latest:
            line = latest[event.node][0], True
        elif event.id in probes.around:
            narrator.at = last_events[event.id]
            line = dict(narrator.view(event.node, probes.around[event.id][1])), False
        else:
            continue
        if latest.get(event.node) != line:
            latest[event.node] = line
            yield NodeView(event.time, event.id, event.node, *line)


def _probe(node: Node) -> Any:
    try:
        return copy.deepcopy(node.probe())
    except BaseException as error:
        # Before on_start, or after a crash, it may have no state.
        if not (isinstance(error, Halt) or is_failure(error)):
            raise
    return None


def changes(
    before: Mapping[str, str], after: Mapping[str, str], disputed: Collection[str] | None = None
) -> Iterator[tuple[str, str]]:
    """Yield the name of each changed value with a description of the change. Skip changes too large to show."""
    for name, new in after.items():
        old = before.get(name)
        if old is None:
            if len(new) <= LONG_VALUE:
                yield name, new
        elif old != new and (change := difference(old, new, disputed)):
            yield name, change


def difference(old: str, new: str, disputed: Collection[str] | None = None) -> str:
    """Describe the change, or return an empty string if it is too large to show.

    For long collections and objects, only the items that differ are shown. If ``disputed`` is given, they may be
    abridged, and those with one of these values are preferred.

    >>> difference("[1, 2, 3, 4, 5, 6, 7, 8, 9, 10]", "[1, 2, 3, 4, 5, 6, 7, 8, 9, 10, (11, 12)]")
    'adds (11, 12)'
    """
    if len(old) + len(new) <= LONG_VALUE or old[-1:] not in ")]}" or old[-1:] != new[-1:]:
        return f"{old} -> {new}" if len(old) + len(new) <= 2 * LONG_VALUE else ""
    before, after = Counter(_items(old)), Counter(_items(new))
    lost, gained = [*(before - after).elements()], [*(after - before).elements()]
    is_long = max(len(", ".join(items)) for items in (lost, gained)) > LONG_VALUE
    if is_long and [*map(_key, lost)] == [*map(_key, gained)]:
        inner = [_within(*pair, disputed) for pair in zip(lost, gained, strict=True)]
        if text := _some([*filter(None, inner)], disputed):
            return text
    removed, added = _some(lost, disputed), _some(gained, disputed)
    if bool(lost) != bool(removed) or bool(gained) != bool(added):
        return ""
    if removed and added:
        return f"{removed} -> {added}"
    return f"adds {added}" if added else f"removes {removed}" if removed else ""


def _key(item: str) -> str:
    """Return the item's field name with ``=``, or its dictionary key with ``: ``, or else an empty string."""
    found = re.match(r"\w+=|(?:'[^']*'|[\w.-]+|\w*\([^()]*\)): ", item)
    return found[0] if found else ""


def _within(old: str, new: str, disputed: Collection[str] | None) -> str:
    """Describe the change of one item with its path, as in ``at ['a'].size, 1 -> 2``."""
    key = _key(old)
    change = difference(old.removeprefix(key), new.removeprefix(key), disputed)
    return _at(_path(key), change) if key and change else change


def _path(key: str) -> str:
    return f".{key[:-1]}" if key.endswith("=") else f"[{key[:-2]}]"


def _at(path: str, change: str) -> str:
    return f"at {path}{change[3:]}" if change.startswith("at ") else f"at {path}, {change}"


def narrowed(old: str, new: str, right: str) -> tuple[str, str, str, str]:
    """Return the path of the only item in which ``new`` differs from the ``right`` result, and its three values.

    >>> narrowed("Log(end=3, marks=[0, 2])", "Log(end=1, marks=[])", "Log(end=1, marks=[0])")
    ('.marks', '[0, 2]', '[]', '[0]')
    """
    path = ""
    while True:
        olds, news, rights = ({_key(i): i for i in _items(text)} for text in (old, new, right))
        keys = [key for key in news if news[key] != rights.get(key)]
        if len(keys) != 1 or not (key := keys[0]) or key not in olds or key not in rights:
            break
        old, new, right = (items[key].removeprefix(key) for items in (olds, news, rights))
        path += _path(key)
    return path, old, new, right


def abridged(text: str, disputed: Collection[str]) -> str:
    """Return a value or, if it is long, its disputed items and its newest one."""
    if len(text) <= 2 * LONG_VALUE:
        return text
    items = [*_items(text)]
    return _some(items, [*disputed, *items[-1:]]) or "(long)"


def _some(items: list[str], disputed: Collection[str] | None) -> str:
    """List as many whole items as fit, and count the others. Return an empty string if none fits."""
    if disputed is None:
        return text if len(text := ", ".join(items)) <= LONG_VALUE else ""
    shown: list[int] = []
    length = 0
    for is_other, place in sorted(
        (not any(value in item for value in disputed), place) for place, item in enumerate(items)
    ):
        length += len(items[place]) + 2
        if length > LONG_VALUE * (1 if is_other and shown else 2.5):
            break
        shown.append(place)
    text, more = ", ".join(items[place] for place in sorted(shown)), len(items) - len(shown)
    return f"{text} and {more} more" if text and more else text


def _items(text: str) -> Iterator[str]:
    """Yield the comma-separated items between the outermost brackets."""
    depth = start = 0
    for match in re.finditer(r"""'[^']*'|"[^"]*"|[][(){},]""", text):
        token = match[0]
        depth += (token in "([{") - (token in ")]}")
        if depth == 1 and token in "([{":
            start = match.end()
        elif (depth == 1 and token == ",") or (depth == 0 and token in ")]}"):
            if item := text[start : match.start()].strip():
                yield item
            start = match.end()
