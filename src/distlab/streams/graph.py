"""A job's steps as a graph, and the functions that push a value through its stateless steps."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any, Protocol

from distlab.jobs import JobFailed, failure_in_job, shown
from distlab.streams.encoding import copied, several
from distlab.streams.plan import Source, Transform

_IMMUTABLE = (int, float, str, bool, Decimal)
Push = Callable[[Any, Any], None]
"""Takes a key and a value."""


class Fail(Protocol):
    def __call__(
        self,
        error: BaseException,
        step: Transform | None,
        key: Any,
        value: tuple[Any, ...],
        *facts: str,
    ) -> JobFailed: ...


def failure(
    error: BaseException, step: Transform | None, key: Any, value: tuple[Any, ...], *facts: str
) -> JobFailed:
    """Return the error that ends the run, unless a later step has already described it. ``value`` may be empty."""
    if isinstance(error, JobFailed):
        return error
    lines = [f"record: {shown(each)}" for each in value]
    if key is not None:
        lines.append(f"key: {shown(key)}")
    return failure_in_job(error, step.place if step else None, [*lines, *facts])


@dataclass(eq=False)
class Node:
    """A source or a step. The last node has no consumers, and its values are the job's results."""

    step: Transform | None
    consumers: list[Node] = field(default_factory=list)
    is_fresh: bool = False
    """Whether this is a source whose records share no object that could be modified."""


class Graph:
    def __init__(self, source: Source, steps: Sequence[Transform]) -> None:
        self.sources: list[Source] = []
        self.roots: list[Node] = []
        """The node of each source. Sources with equal options share one."""
        self.stateful: list[Node] = []
        """The steps with state, each of which comes after all those that feed it."""
        self._nodes: dict[int, Node] = {}
        self._add(source, steps)

    @property
    def max_delay(self) -> int:
        """All inputs share one watermark. They are merged by time, so the largest delay is safe for each."""
        return max(source.max_delay for source in self.sources)

    def _add(self, source: Source, steps: Sequence[Transform]) -> Node:
        if source not in self.sources:
            self.sources.append(source)
            is_fresh = all(convert in _IMMUTABLE for convert in source.types.values())
            self.roots.append(Node(None, is_fresh=is_fresh))
        node = self.roots[self.sources.index(source)]
        for step in steps:
            if id(step) not in self._nodes:
                self._nodes[id(step)] = new = Node(step)
                node.consumers.append(new)
                for other in step.others:
                    self._add(*other).consumers.append(new)
                if step.has_state:
                    self.stateful.append(new)
            node = self._nodes[id(step)]
        return node


def stateful_consumers(start: Node) -> Iterator[tuple[Node, bool]]:
    """Yield each step with state that only stateless steps separate from ``start``, and whether one is ``key_by``."""
    waiting = [(node, False) for node in start.consumers]
    seen = set(waiting)
    for node, has_new_key in waiting:  # the list grows
        assert node.step is not None
        if node.step.has_state:
            yield node, has_new_key
            continue
        for consumer in node.consumers:
            entry = consumer, has_new_key or node.step.kind == "key_by"
            if entry not in seen:
                seen.add(entry)
                waiting.append(entry)


class Ends(Protocol):
    """What a runtime does with a value after its stateless steps."""

    def to_output(self, step: Transform | None) -> Push:
        """``step`` is the job's last one, which gets the blame for a value that JSON cannot hold."""
        ...

    def to_state(self, node: Node, is_fresh: bool) -> Push:
        """A *fresh* value comes straight from a source, so no other code can modify it later."""
        ...


def linked(start: Node, ends: Ends, fail: Fail) -> Push:
    """Return the function that takes the values of a source, or of a step with state.

    Where a stream has several consumers, each gets the value in turn, in the order of the graph.
    """
    known: dict[tuple[Node, bool, bool], Push] = {}

    def after(node: Node, is_shared: bool, is_fresh: bool) -> Push:
        if not node.consumers:
            return ends.to_output(node.step)
        if len(node.consumers) == 1:
            return into(node.consumers[0], is_shared, is_fresh)
        return _forked([into(consumer, True, False) for consumer in node.consumers])

    def into(node: Node, is_shared: bool, is_fresh: bool) -> Push:
        step = node.step
        assert step is not None
        if step.has_state:
            return ends.to_state(node, is_fresh)
        if (node, is_shared, is_fresh) not in known:
            # Copying for each filter would make it expensive to split a stream.
            copies = is_shared and step.kind not in ("filter", "union")
            stays_fresh = is_fresh and step.kind not in ("map", "flat_map")
            push = after(node, is_shared and not copies, stays_fresh)
            known[node, is_shared, is_fresh] = _applied(step, push, fail, copies)
        return known[node, is_shared, is_fresh]

    return after(start, False, start.is_fresh)


def _forked(branches: Sequence[Push]) -> Push:
    def fork(key: Any, value: Any) -> None:
        for push in branches:
            push(key, value)

    return fork


def _applied(step: Transform, push: Push, fail: Fail, copies: bool) -> Push:
    """With ``copies``, the function gets a copy, because it may modify a value that another branch also reads."""
    kind, function = step.kind, step.function
    if kind == "union":
        return push

    def apply(key: Any, value: Any) -> None:
        try:
            if copies:
                value = copied(value)
            result = function(value)
            if kind == "key_by":
                push(result, value)
            elif kind == "map":
                push(key, result)
            elif kind == "filter":
                if result:
                    push(key, value)
            else:
                for item in several(result):
                    push(key, item)
        except (Exception, SystemExit) as error:
            raise fail(error, step, key, (value,)) from None

    return apply
