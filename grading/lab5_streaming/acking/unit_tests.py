"""Unit tests of the acker's ledger and the spout: message orders, timeouts and replays (part 5A2)."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import permutations
from typing import Any

from distlab.core import MS, Address
from distlab.core.effects import Effect
from distlab.grade.narrator import counted, listed
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, sent
from grading.lab5_streaming.acking.cluster import ROUNDS
from labs.lab5_streaming.tuples import Emit, Failed, Init, TopologyConfig, Tuple

ROOT = 7
TREE = (0b0110, 0b0110 ^ 0b1010 ^ 0b0011, 0b1010, 0b0011)
"""The values that the ledger XORs for one tree: first that of the Init, then that of each Ack.

The spout emits tuple 0110, and a bolt derives tuples 1010 and 0011 from it. The XOR of all four values is 0.
"""


def told(ledger: Any, number: int) -> str:
    """Pass message ``number`` of ``TREE`` to the ledger. Return the spout's name if the tree is now done, or else
    ''.
    """
    if number == 0:
        return "spout" if ledger.init(ROOT, TREE[0], "spout") else ""
    return str(ledger.ack(ROOT, TREE[number]))


def _outcome(spout: str) -> str:
    return f"done, for the spout named {spout!r}" if spout else "not done"


def _trees(pairs: Sequence[tuple[Any, ...]]) -> str:
    named = [f"tree {p[0]} of the spout named {p[1]!r}" if len(p) == 2 else str(p) for p in pairs]
    return listed(named) or "no tree"


def _timeouts(calls: Sequence[Sequence[tuple[Any, ...]]]) -> str:
    named = [f"{_trees(pairs)} at call {n}" for n, pairs in enumerate(calls, 1) if pairs]
    return listed(named) or "no tree at any call"


def every_order(solution: Solution) -> None:
    """Check that, in every message order, the ledger completes a tree with its last message and then forgets it."""
    for order in permutations(range(len(TREE))):
        ledger = solution.module("acker").Ledger(3)
        for number, message in enumerate(order, 1):
            got = told(ledger, message)
            expected = "spout" if number == len(TREE) else ""
            if got != expected:
                raise Wrong(
                    "The Ledger, which tracks acknowledgements, reported an input as "
                    f"{'done' if got else 'not done'} after {number} of the 4 messages about it (one Init "
                    "to start tracking, and three Acks). It must report the input as done exactly when "
                    "the last of the four arrives, in any order. Order of arrival: "
                    f"{', '.join(f'Ack {n}' if n else 'Init' for n in order[:number])}.",
                    _outcome(expected),
                    _outcome(got),
                )
        if ledger.pending():
            raise Wrong(
                "Ledger.pending() still counts a tuple tree after all of the tree's tuples were "
                "acknowledged. The acker must forget a completed tree.",
                "0 pending trees",
                counted(ledger.pending(), "pending tree"),
            )


def its_time(solution: Solution) -> None:
    """Check that, with three buckets, a tree times out at the third rotation. A tree without an Init is dropped
    silently.
    """
    for before in range(3):
        ledger = solution.module("acker").Ledger(3)
        for _ in range(before):
            ledger.rotate()
        ledger.init(ROOT, 5, "spout")
        ledger.ack(8, 5)
        if (calls := [[tuple(pair) for pair in ledger.rotate()] for _ in range(4)]) != [
            [],
            [],
            [(ROOT, "spout")],
            [],
        ]:
            raise Wrong(
                f"Four calls of Ledger.rotate() reported the wrong timeouts. Tree {ROOT} has an Init, and the "
                "timeout is 3 calls. Tree 8 has only an Ack, so its spout is unknown.",
                _timeouts([[], [], [(ROOT, "spout")], []]),
                _timeouts(calls),
            )
        if ledger.pending():
            raise Wrong(
                "Ledger.pending() still counts tuple trees after four calls of rotate(). The timeout is "
                "3 calls, so the acker must have forgotten them.",
                "0 pending trees",
                counted(ledger.pending(), "pending tree"),
            )
    ledger = solution.module("acker").Ledger(3)
    ledger.init(ROOT, 5, "spout")
    ledger.rotate()
    ledger.rotate()
    ledger.ack(ROOT, 6)
    if (found := [tuple(pair) for pair in ledger.rotate()]) != [(ROOT, "spout")]:
        raise Wrong(
            f"The third call of Ledger.rotate() did not report exactly the unfinished tuple tree {ROOT} "
            "as timed out. An Ack that arrived just before must not extend the timeout.",
            _trees([(ROOT, "spout")]),
            _trees(found),
        )


def begins_twice(solution: Solution) -> None:
    """Check that a duplicate Init does not complete a tree, regardless of the tree's age."""
    for age in range(3):
        ledger = solution.module("acker").Ledger(3)
        told(ledger, 0)
        for _ in range(age):
            ledger.rotate()
        if told(ledger, 0):
            reason = (
                "The Ledger, which tracks acknowledgements, reported a tuple tree (the records derived "
                "from one message) as done without any acknowledgement. It had only received the Init "
                f"message that starts the tree twice, with {('no call', 'one call', 'two calls')[age]} of "
                "rotate() in between. A duplicate Init must not complete a tree."
            )
            raise Wrong(reason)


def apart(solution: Solution) -> None:
    """Check that the ledger tracks two trees independently, and keeps no state for a tree that has timed out."""
    ledger = solution.module("acker").Ledger(2)
    ledger.init(1, 5, "a")
    ledger.init(2, 9, "b")
    if (got := str(ledger.ack(2, 9))) != "b":
        raise Wrong(
            "Ledger.ack() did not return the name of the right spout (source) for the last Ack of the "
            "second of two pending tuple trees.",
            _outcome("b"),
            _outcome(got),
        )
    for _ in range(2):
        ledger.rotate()
    ledger.ack(1, 5)
    if ledger.init(1, 6, "a"):
        raise Wrong(
            "The acker's Ledger reported an incomplete tuple tree as done. The tree had timed out, and "
            "then a late Ack and a new Init message arrived whose values do not XOR to zero."
        )


def counts_its_roots(solution: Solution) -> None:
    """Check that ``pending`` counts every stored tree, because the memory leak check relies on that count."""
    for number, what in enumerate(
        ("the tree's Init message", "an Ack for the tree, ahead of the tree's Init message")
    ):
        ledger = solution.module("acker").Ledger(3)
        told(ledger, number)
        if not (got := ledger.pending()):
            raise Wrong(
                "Ledger.pending() did not count a tuple tree (the records derived from one message) "
                f"after the Ledger had received {what}. It must count every tree about which the Ledger "
                "stores anything.",
                "1 pending tree",
                f"{got} pending trees",
            )


def again(solution: Solution) -> None:
    """Check that the spout replays a failed message under a new root ID within ``config.patience``."""
    config = TopologyConfig(bolts=(Address("bolt"),), ackers=(Address("acker"),))
    solo = Bench(solution.module("spout").Spout, config, "spout")
    _, effects = solo.call(Emit(1, (2,)))
    roots = [_told(effects, Init)]
    if not roots[0]:
        raise Wrong(
            "The spout (source) emitted a message but did not register it by sending an Init message to the "
            "acker. The acker needs the Init to report the message as done."
        )
    effects = solo.deliver(Failed(roots[0][0]), "acker") + solo.advance(config.patience)
    roots += [_told(effects, Init), _told(effects, Tuple)]
    if not roots[1] or not roots[2]:
        raise Wrong(
            "The acker reported a message as failed, but the spout (source) did not replay it within the "
            "timeout config.patience. A replay consists of a new Init message to the acker and a new "
            "Tuple message to a bolt.",
            "an Init and a Tuple",
            f"{'an' if roots[1] else 'no'} Init and {'a' if roots[2] else 'no'} Tuple",
        )
    if {*roots[1], *roots[2]} & {*roots[0]}:
        raise Wrong(
            "The spout (source) replayed a failed message under the same tracking ID (root ID) as the "
            "failed attempt. A replay must use a new ID, or the acknowledgements of the two attempts get "
            "mixed up."
        )


def uses_configured_buckets(solution: Solution) -> None:
    """Check that a tree times out after ``buckets`` rotations when ``buckets`` is not the default."""
    for buckets in (2, 5):
        ledger = solution.module("acker").Ledger(buckets)
        ledger.init(ROOT, 5, "spout")
        calls = [[tuple(pair) for pair in ledger.rotate()] for _ in range(6)]
        expected = [[(ROOT, "spout")] if call == buckets else [] for call in range(1, 7)]
        if calls != expected:
            raise Wrong(
                f"A Ledger with {buckets} buckets did not time out an unfinished tuple tree after "
                f"{buckets} calls of rotate(). The timeout must depend on the Ledger's buckets field.",
                _timeouts(expected),
                _timeouts(calls),
            )


def _spout_with_one_message(solution: Solution, rotation: int) -> tuple[Bench, TopologyConfig]:
    """Return a spout that has emitted a message to an acker that never replies, and its configuration."""
    config = TopologyConfig((Address("bolt"),), (Address("acker"),), rotation=rotation)
    spout = Bench(solution.module("spout").Spout, config, "spout")
    spout.call(Emit(1))
    return spout, config


def _attempts(spout: Bench) -> int:
    """Return the number of tuple trees that the spout has started."""
    return len({message.root for message in spout.said(Tuple)})


def replays_after_a_short_timeout(solution: Solution) -> None:
    """Check that the spout replays in time when ``config.patience`` is much shorter than the default."""
    spout, config = _spout_with_one_message(solution, 20 * MS)
    limit = ROUNDS * config.patience
    spout.advance(limit)
    if _attempts(spout) < 2:
        raise Wrong(
            f"The spout (source) received no reply from the acker for {limit // MS} ms, but did not replay "
            f"its message. It must use the timeout config.patience, which is {config.patience // MS} ms "
            "in this test.",
            f"a replay within {limit // MS} ms",
            "no replay",
        )


def waits_for_a_long_timeout(solution: Solution) -> None:
    """Check that the spout does not replay early when ``config.patience`` is much longer than the default."""
    spout, config = _spout_with_one_message(solution, 1000 * MS)
    earliest = config.rotation * (config.buckets - 1)
    spout.advance(earliest - 100 * MS)
    if _attempts(spout) > 1:
        raise Wrong(
            "The spout (source) replayed a message before the first attempt could have timed out. It "
            f"must use the timeout config.patience, which is {config.patience // MS} ms in this test.",
            f"no replay for at least {earliest // MS} ms",
            "an earlier replay",
        )


def _told(effects: list[Effect], kind: type[Init | Tuple]) -> list[int]:
    """Return the root IDs of all sent messages of the given type."""
    return [message.root for message in sent(effects, kind)]
