"""Exams of part 0C: the layer of a client, without a cluster."""

from __future__ import annotations

from typing import Any

from distlab.core import MS, Address
from distlab.grade.exams import Bench, exam, require, sent
from distlab.grade.solution import Solution
from labs.lab0_rpc import protocol


def _nothing_is_kept(solution: Solution) -> None:
    """A traced client whose operations are all answered does not remember ever more."""
    traced = solution.module("traced")
    node = Bench(traced.TracedClient, protocol.ClientConfig(Address("front")), "c0")
    sizes = []
    for n in range(60):
        _, effects = node.call(protocol.Add("a", 1))
        for said in sent(effects):
            call: Any = getattr(said, "message", said)
            request = said.span.request if hasattr(said, "span") else "nobody's"
            span = protocol.Span(request, f"s0.{n}")
            node.deliver(protocol.Traced(span, protocol.Answer(call.id, n + 1)), "front")
        sizes.append(protocol.entries_in(node.node.state()))
    require(
        sizes[-1] <= sizes[19] + 20,
        "a traced client remembers more after 60 operations, all of them answered, than after 20",
        f"about {sizes[19]} things",
        sizes[-1],
    )


def _nothing_is_kept_of_the_unanswered(solution: Solution) -> None:
    """Nor does one whose operations all meet their deadlines: their timers fire, where others' are cancelled."""
    config = protocol.ClientConfig(Address("front"), deadline=200 * MS)
    node = Bench(solution.module("traced").TracedClient, config, "c0")
    sizes = []
    for _ in range(40):
        node.call(protocol.Add("a", 1))
        node.advance(2 * config.deadline)
        sizes.append(protocol.entries_in(node.node.state()))
    require(
        min(sizes[30:]) <= max(sizes[:10]) + 20,
        "a traced client remembers more after 40 operations, all past their deadlines, than after 10",
        f"about {sizes[9]} things",
        sizes[-1],
    )


EXAMS = (
    exam("the layer keeps nothing of what is over", _nothing_is_kept),
    exam("the layer keeps nothing of what was given up", _nothing_is_kept_of_the_unanswered),
)
