"""The schedules of part 2E in which brokers shut down cleanly."""

from __future__ import annotations

from distlab.core import MS
from grading.lab2_log.controller.generate import shut_down
from grading.lab2_log.controller.schedules.building import FEW, dies, schedule
from grading.lab2_log.replication.cluster import append

SHUTDOWNS = (
    schedule(
        "the last in-sync replica shuts down cleanly",
        "It has lost nothing, so it can be elected when it returns.",
        *FEW,
        append(1_000, "alone", 1),
        shut_down(1_200, "b3"),
        faults=(dies(700, "b1"), dies(700, "b2")),
        able=("b3",),
        heal_at=1_500 * MS,
    ),
    schedule(
        "all brokers shut down, one after the other",
        "The last two brokers remain eligible, because nothing was committed without them.",
        *FEW,
        shut_down(800, "b1"),
        append(1_000, 4, timeout=150 * MS),
        shut_down(1_150, "b2"),
        shut_down(1_350, "b3"),
        able=("b2", "b3"),
        heal_at=1_700 * MS,
    ),
)

RESTART = schedule(
    "a broker shuts down cleanly, restarts and then crashes",
    "The crash must not look like a clean shutdown.",
    append(450, 1),
    shut_down(500, "b3"),
    faults=(dies(620, "b3", 20),),
    heal_at=660 * MS,
    restart_after=20,
    until=760,
)
"""It expects no particular result, so the grader can also cut the power while the marker is written or deleted."""
