"""The outcome of an operation whose node was down. It never started, so a client may safely repeat it."""

from __future__ import annotations

from distlab.core.values import Fail, Outcome


def down(node: str) -> Fail:
    return Fail(f"{node} was down")


def was_down(outcome: Outcome, node: str) -> bool:
    return outcome == down(node)
