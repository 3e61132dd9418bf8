"""Exams of how a broker ends: told to, or killed. What it says of that when it is back must be true."""

from __future__ import annotations

from distlab.core.effects import Effect, Stopped
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, require, sent
from labs.lab2_log.brokers import Alive, BrokerConfig, ShutDown


def _first_word(effects: list[Effect], when: str) -> Alive:
    """What it says of itself when it starts."""
    said: list[Alive] = sent(effects, Alive)
    why = f"{when}, a broker does not say that it lives"
    require(said, why, "Alive, at its start", "nothing")
    return said[0]


def farewells(solution: Solution) -> None:
    """It is told to end, loses power while it is down, and starts; then it loses power again, and starts again."""
    config = BrokerConfig(controllers=("k1",))
    broker = Bench(solution.module("broker").Broker, config, "b1")
    first = _first_word(broker.effects, "in its first life")
    _, effects = broker.call(ShutDown())
    if not isinstance(effects[-1], Stopped):
        raise Wrong(
            "a broker was told to end, and goes on: when it is killed, it will say that it ended cleanly",
            "it stops, and does nothing after that",
            effects[-1],
        )
    broker.crash()
    second = _first_word(broker.start(), "after a clean end")
    is_told = second.previous == first.life
    why = "a broker ended cleanly, the power failed, and it is back"
    require(is_told, why, f"previous={first.life}", second.previous)
    broker.crash()
    third = _first_word(broker.start(), "after a crash")
    if third.previous != 0:
        raise Wrong(
            "a broker ended cleanly, was back, and was killed: it still says that its end was clean",
            "previous=0",
            third.previous,
        )
