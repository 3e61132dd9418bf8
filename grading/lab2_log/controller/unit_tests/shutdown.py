"""Unit test of whether a restarted broker correctly reports how its previous incarnation ended."""

from __future__ import annotations

from itertools import product

from distlab.core.effects import Effect, Stopped
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, require, sent
from labs.lab2_log.brokers import Alive, BrokerConfig, ShutDown

_UNREPORTED = (
    "The broker shut down cleanly, but did not report that to the controller when it restarted after "
    "a power failure. Each run of a broker has an ID. The first heartbeat must carry the ID of the "
    "cleanly ended run in its `previous` field."
)
_CLAIMED = (
    "The broker shut down cleanly, restarted, crashed and restarted again. Its heartbeat (Alive) "
    "then claimed a clean shutdown, although it had just crashed. After a crash, the heartbeat's "
    "`previous` field must be 0."
)


def _first_word(effects: list[Effect], when: str) -> Alive:
    """Return the first heartbeat that the broker sent when it started, and fail the test if there is none."""
    said: list[Alive] = sent(effects, Alive)
    why = f"The broker did not send a heartbeat (an Alive message) to the controller when it started {when}."
    require(said, why, "an Alive message at startup", "no Alive message")
    return said[0]


def _shut_down(broker: Bench) -> None:
    _, effects = broker.call(ShutDown())
    if not isinstance(effects[-1], Stopped):
        raise Wrong(
            "The broker received a ShutDown request, but its handling of that request did not end with "
            "stopping. If it keeps running and then crashes, its next start could mistake the crash for "
            "a clean shutdown.",
            "stopping as the last action",
            f"a different last action ({type(effects[-1]).__name__})",
        )


def farewells(solution: Solution) -> None:
    """``Alive.previous`` must report a clean shutdown even after a power failure, and must be 0 after a crash.

    The test tries every sequence of four shutdowns and crashes that begins with a shutdown.
    """
    for later in product((False, True), repeat=3):
        broker = Bench(solution.module("broker").Broker, BrokerConfig(controllers=("k1",)), "b1")
        word = _first_word(broker.effects, "for the first time")
        steps = []
        for is_clean in (True, *later):
            if is_clean:
                _shut_down(broker)
            broker.crash()
            end = "a clean shutdown" if is_clean else "a crash"
            steps.append(f"the broker restarts after {end}")
            wanted = word.life if is_clean else 0
            word = _first_word(broker.start(), f"after {end}")
            why = _UNREPORTED if is_clean else _CLAIMED
            got = f"previous={word.previous}"
            require(word.previous == wanted, why, f"previous={wanted}", got, steps=steps)
