"""Random scenarios and fixed schedules for part 0D, with concurrent sends, delayed messages and wrong wall clocks."""

from __future__ import annotations

from random import Random

from distlab.core import MS, SECOND
from distlab.faults import At, Cut, Delay, JumpClock
from distlab.grade import draw
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import exact, nth
from grading.lab0_rpc.calls.generate import draw_calls, swarm_of
from grading.lab0_rpc.calls.schedules import add, adding


def generate(random: Random) -> Scenario:
    """Return a random scenario with an unreliable network, partitions, and wall clocks that jump and drift."""
    clients, servers = random.choice([2, 3]), random.choice([1, 2])
    swarm = swarm_of(
        clients,
        servers,
        [draw.jump_clock, draw.jump_clock, draw.pause, draw.partition, draw.one_way_cut, draw.clog],
        most=5,
    )
    calls = draw_calls(random, clients, int(draw.logarithmic(random, 2, 10)))
    shape = {"clients": clients, "servers": servers}
    return Scenario(calls, draw.draw_plan(random, swarm), draw.draw_noise(random, swarm), shape)


SCHEDULES = (
    # Every mutant must pass the first schedule. Clock mutants fail even without faults, so it contains no operations.
    adding(
        "no faults",
        "The nodes start, and no client makes a request.",
    ),
    adding(
        "one request",
        "One request goes from the client through the front to the server, and back.",
        add(10, "c0", "a", 1),
    ),
    adding(
        "two clients",
        "The clients' first calls are concurrent, but their later calls may be ordered.",
        add(10, "c0", "a", 1),
        add(10, "c1", "a", 10),
        add(40, "c0", "a", 100),
        add(60, "c1", "b", 1000),
        clients=2,
    ),
    adding(
        "two sends in a row",
        "A client sends two calls before it receives any reply.",
        add(10, "c0", "a", 1),
        add(10, "c0", "a", 10),
    ),
    adding(
        "wall clocks are wrong",
        "The front's clock is set back a minute, and the server's clock runs fast.",
        add(10, "c0", "a", 1),
        add(40, "c0", "a", 10),
        add(80, "c0", "a", 100),
        faults=[
            (At(5 * MS), JumpClock("s0", 10 * SECOND, 100_000)),
            (At(35 * MS), JumpClock("front", -60 * SECOND)),
            (At(60 * MS), JumpClock("c0", -5 * SECOND)),
        ],
        heal_at=100 * MS,
    ),
    adding(
        "a clock is set back between two messages",
        "The front's clock is set back after it receives a message from a client whose clock is ahead.",
        add(10, "c0", "a", 1),
        add(40, "c1", "a", 10),
        add(80, "c0", "a", 100),
        faults=[
            (At(5 * MS), JumpClock("c0", 10 * SECOND)),
            (At(5 * MS), JumpClock("front", 60 * SECOND)),
            (At(41 * MS), JumpClock("front", -120 * SECOND)),
        ],
        heal_at=100 * MS,
        clients=2,
    ),
    adding(
        "an old message arrives late",
        "The old timestamp must not move the receiver's clock backward.",
        *(add(10 + 15 * n, "c0", "a", 10**n) for n in range(4)),
        add(12, "c1", "b", 1),
        faults=[(nth("c1", "front", "Stamped"), Delay(60 * MS))],
        heal_at=200 * MS,
        clients=2,
    ),
    exact(
        adding(
            "the only reply arrives after a later one",
            "The reply's timestamp contains nothing new, but it must be delivered because all retries "
            "are lost.",
            add(10, "c0", "a", 1),
            add(12, "c0", "a", 10),
            faults=[
                (nth("front", "c0", "Stamped"), Delay(30 * MS)),
                (At(15 * MS), Cut("c0", "front", 2 * SECOND)),
            ],
            heal_at=2050 * MS,
        )
    ),
    exact(
        adding(
            "18 clients",
            "The front's vector must keep an entry for every client.",
            *(add(10 + 5 * n, f"c{n}", "a", 1) for n in range(18)),
            clients=18,
        )
    ),
)
