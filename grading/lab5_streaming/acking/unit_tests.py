"""Exams of the acker's ledger and of the spout: a known tree in every order of its messages, and when a tree fails."""

from __future__ import annotations

from itertools import permutations
from typing import Any

from distlab.core import Address
from distlab.core.effects import Effect
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, expect, sent
from labs.lab5_streaming.tuples import Emit, Failed, Init, TopologyConfig, Tuple

ROOT = 7
TREE = (0b0110, 0b0110 ^ 0b1010 ^ 0b0011, 0b1010, 0b0011)
"""Numbers that the ledger XORs for one tree: of the Init, then of each Ack.

The spout emits tuple 0110; a bolt makes 1010 and 0011 of it; both are worked off. Together they give 0.
"""


def told(ledger: Any, number: int) -> str:
    """Tell the ledger the Init (0) or an Ack of ``TREE``; the spout that is to hear that the tree is done, or ''."""
    if number == 0:
        return "spout" if ledger.init(ROOT, TREE[0], "spout") else ""
    return str(ledger.ack(ROOT, TREE[number]))


def every_order(solution: Solution) -> None:
    """A tree is done with its last message and not before, whatever the order; and then forgotten."""
    for order in permutations(range(len(TREE))):
        ledger = solution.module("acker").Ledger(3)
        for number, message in enumerate(order, 1):
            got = told(ledger, message)
            expected = "spout" if number == len(TREE) else ""
            if got != expected:
                raise Wrong(
                    f"The Ledger reported a tuple tree as {'done' if got else 'not done'} after {number} "
                    "of the tree's 4 messages. Only the last message must complete the tree, and the "
                    f"result must then name the tree's spout. The messages came in the order {order}, "
                    "where 0 is the Init and 1 to 3 are the Acks.",
                    expected or "not done",
                    got or "not done",
                )
        if ledger.pending():
            raise Wrong(
                "pending() still counts a tuple tree after the tree has completed.",
                got=ledger.pending(),
            )


def its_time(solution: Solution) -> None:
    """With three buckets a tree fails at the third rotation after it began; without an Init it is only forgotten."""
    for before in range(3):
        ledger = solution.module("acker").Ledger(3)
        for _ in range(before):
            ledger.rotate()
        ledger.init(ROOT, 5, "spout")
        ledger.ack(8, 5)
        expect(
            [[tuple(pair) for pair in ledger.rotate()] for _ in range(4)],
            [[], [], [(ROOT, "spout")], []],
            "Ledger.rotate() reported the wrong tuple trees as timed out. With 3 buckets, a tree must "
            "time out at the third rotation after its Init. A tree without an Init must not be reported.",
        )
        if ledger.pending():
            raise Wrong(
                "pending() still counts roots that rotate() should have expired.",
                got=ledger.pending(),
            )
    ledger = solution.module("acker").Ledger(3)
    ledger.init(ROOT, 5, "spout")
    ledger.rotate()
    ledger.rotate()
    ledger.ack(ROOT, 6)
    expect(
        [tuple(pair) for pair in ledger.rotate()],
        [(ROOT, "spout")],
        "In a Ledger with 3 buckets, an incomplete tuple tree must time out at the third call of "
        "rotate() after its Init, but that call did not return exactly this tree's root ID and spout. An "
        "Ack arrived just before the call, and must not extend the timeout.",
    )


def begins_twice(solution: Solution) -> None:
    """An Init that comes again ends no tree, however old that is by then."""
    for age in range(3):
        ledger = solution.module("acker").Ledger(3)
        told(ledger, 0)
        for _ in range(age):
            ledger.rotate()
        if told(ledger, 0):
            reason = (
                "The Ledger reported a tuple tree as done after a duplicate Init, although no Ack had "
                "arrived. Between the two Inits, the test called rotate() "
                f"{('zero times', 'once', 'twice')[age]}."
            )
            raise Wrong(reason, "not done", "done")


def apart(solution: Solution) -> None:
    """Two trees do not mix, and of a tree that has failed nothing is left."""
    ledger = solution.module("acker").Ledger(2)
    ledger.init(1, 5, "a")
    ledger.init(2, 9, "b")
    if (got := str(ledger.ack(2, 9))) != "b":
        raise Wrong(
            "With two tuple trees pending, ack() completed the second tree but did not return its spout, 'b'.",
            "b",
            got or "not done",
        )
    for _ in range(2):
        ledger.rotate()
    ledger.ack(1, 5)
    if ledger.init(1, 6, "a"):
        raise Wrong(
            "The Ledger reported an incomplete tuple tree as done. The tree had timed out, and then a "
            "late Ack and a new Init arrived whose values do not XOR to zero."
        )


def counts_its_roots(solution: Solution) -> None:
    """``pending`` counts what is remembered, else its 0 at the end says nothing."""
    for number, what in enumerate(("an Init", "an Ack that arrived before its Init")):
        ledger = solution.module("acker").Ledger(3)
        told(ledger, number)
        if not (got := ledger.pending()):
            raise Wrong(
                f"pending() did not count a tuple tree after {what}.",
                "1 pending root",
                str(got),
            )


def again(solution: Solution) -> None:
    """When a tree has failed, its message is emitted again as a new tree, within the spout's patience."""
    config = TopologyConfig(bolts=(Address("bolt"),), ackers=(Address("acker"),))
    solo = Bench(solution.module("spout").Spout, config, "spout")
    _, effects = solo.call(Emit(1, (2,)))
    roots = [_told(effects, Init)]
    if not roots[0]:
        raise Wrong("The spout emitted a message but sent no Init to the acker.")
    effects = solo.deliver(Failed(roots[0][0]), "acker") + solo.advance(config.patience)
    roots += [_told(effects, Init), _told(effects, Tuple)]
    if not roots[1] or not roots[2]:
        raise Wrong(
            "The spout received Failed for a tuple tree, but did not replay the message within "
            "config.patience.",
            "a new Init and a new Tuple",
            "no complete replay",
        )
    if {*roots[1], *roots[2]} & {*roots[0]}:
        raise Wrong(
            "The spout replayed a message with the root ID of the failed tuple tree. A replay must start a "
            "new tree.",
            "a new root ID",
            roots[1],
        )


def _told(effects: list[Effect], kind: type[Init | Tuple]) -> list[int]:
    """Roots of all messages of that kind."""
    return [message.root for message in sent(effects, kind)]
