"""Scenarios of part 0D: random ones, and schedules with concurrent sends, late messages and wrong clocks."""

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
    """Loss, repeats, reordering, cuts, and clocks that jump and drift."""
    clients, servers = random.choice([2, 3]), random.choice([1, 2])
    swarm = swarm_of(
        clients,
        servers,
        [draw.jump_clock, draw.jump_clock, draw.partition, draw.one_way_cut, draw.clog],
        most=5,
    )
    calls = draw_calls(random, clients, int(draw.logarithmic(random, 2, 10)))
    shape = {"clients": clients, "servers": servers}
    return Scenario(calls, draw.draw_plan(random, swarm), draw.draw_noise(random, swarm), shape)


SCHEDULES = (
    # Mutants of clocks fail without any fault. The schedule that all of them pass must ask for nothing.
    adding(
        "no trouble",
        "The nodes start, and nobody asks for anything.",
    ),
    adding("one request", "Client, front, server, and back.", add(10, "c0", "a", 1)),
    adding(
        "two clients",
        "What they send first is concurrent; what they send next need not be.",
        add(10, "c0", "a", 1),
        add(10, "c1", "a", 10),
        add(40, "c0", "a", 100),
        add(60, "c1", "b", 1000),
        clients=2,
    ),
    adding(
        "two sends in a row",
        "A client asks twice before anything comes back.",
        add(10, "c0", "a", 1),
        add(10, "c0", "a", 10),
    ),
    adding(
        "clocks on walls are wrong",
        "The front's is set back a minute, the server's runs fast.",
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
        "The front's, after it has heard from somebody whose clock runs ahead.",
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
        "Its stamp is far behind by then, and must not pull anybody back.",
        *(add(10 + 15 * n, "c0", "a", 10**n) for n in range(4)),
        add(12, "c1", "b", 1),
        faults=[(nth("c1", "front", "Stamped"), Delay(60 * MS))],
        heal_at=200 * MS,
        clients=2,
    ),
    exact(
        adding(
            "the only answer is overtaken",
            "Its stamp tells the client nothing new, and no retry gets through.",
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
            "eighteen clients",
            "The front hears of them all, and its vector must forget none.",
            *(add(10 + 5 * n, f"c{n}", "a", 1) for n in range(18)),
            clients=18,
        )
    ),
)
