"""What the adversary attacks in each part of 2D: the clusters' shapes, the calls, and the mix of attacks."""

from __future__ import annotations

from itertools import product
from random import Random
from typing import Any

from msgspec.structs import replace

from distlab.core import MS, Address
from distlab.grade.lab import Target
from distlab.grade.scenario import Call, Scenario
from grading.lab2_log.quorum.cluster import servers
from grading.lab2_log.quorum.judges.liveness import CAUGHT_UP, IN_TIME
from grading.lab2_log.quorum.schedules.calls import add, append, get, remove


def _client_of(server: str) -> str:
    return f"c{server[1:]}"


def _change(at: int, leader: Address, start: Scenario, random: Random) -> Call | None:
    """Return a request to add or remove a server, which may have no effect, or None if the members are fixed."""
    if "members" not in start.shape:
        return None
    everyone = servers(start.shape)
    if random.random() < 0.5:
        return add(
            at,
            random.choice([*everyone, *everyone[start.shape["members"] :] * 3]),
            _client_of(leader),
        )
    return remove(at, random.choice([*everyone, leader, leader]), _client_of(leader))


def _shapes(sizes: tuple[int, ...], **options: tuple[Any, ...]) -> list[dict[str, Any]]:
    """Return every combination of a cluster size with one value of each option. None leaves an option out."""
    return [
        {"servers": size, "clients": size, "pinned": True}
        | {key: value for key, value in zip(options, values, strict=True) if value is not None}
        for size, *values in product(sizes, *options.values())
    ]


def _target(reigns: int, shuffles: int, shapes: list[dict[str, Any]], rounds: int = 3) -> Target:
    mix = {"reigns": reigns, "shuffle": shuffles, "lockstep": 1, "outage": 1, "one-way outage": 1}
    return Target(
        role="server",
        shapes=shapes,
        update=lambda at, server, number: append(at, "l1", f"a{number}", _client_of(server)),
        read=lambda at, server, _: get(at, "l1", _client_of(server)),
        others=_change,
        ending_at=lambda scenario, time: replace(scenario, shape=scenario.shape | {"until": time}),
        patience=IN_TIME + CAUGHT_UP + 100 * MS,
        mix=mix,
        attacks=rounds * sum(mix.values()),
    )


_SIZES = 3, 3, 4, 5, 5
_CHANGING = _shapes((4,), members=(3, 4), snapshot_after=(1, 3), optional_changes=(True,))

TARGET_D1 = _target(8, 16, _shapes(_SIZES), rounds=2)
TARGET_D2 = _target(
    14, 4, _shapes(_SIZES, batch=(None, 1, 2), snapshot_after=(None, None, None, 2)), rounds=2
)
TARGET_D3 = _target(
    10, 10, _shapes(_SIZES, snapshot_after=(None, None, 1, 3)) + _CHANGING * 2, rounds=2
)
TARGET_D4 = _target(16, 2, _shapes(_SIZES, batch=(None, 1), snapshot_after=(1, 3)) + _CHANGING * 2)
TARGET_D5 = _target(15, 2, _shapes((4, 5), members=(3, 4), snapshot_after=(None, 1, 3)))
