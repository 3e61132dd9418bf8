"""The schedules (scripted runs) of part 2E, in which controllers fail over and brokers crash or shut down."""

from __future__ import annotations

from distlab.core import MS
from distlab.faults import (
    At,
    Crash,
    Cut,
    Delay,
    Pause,
    SlowDisk,
    Survival,
)
from distlab.grade.schedules import nth
from grading.lab2_log.controller.cluster import CONTROLLERS
from grading.lab2_log.controller.generate import elsewhere, prefer
from grading.lab2_log.controller.schedules.building import (
    ALONE,
    BROKERS,
    CLIENTS,
    FEW,
    LATE,
    dies,
    divided,
    schedule,
)
from grading.lab2_log.controller.schedules.shutdowns import RESTART, SHUTDOWNS
from grading.lab2_log.replication.cluster import append, poll

SCHEDULES = (
    schedule(
        "a short run without faults",
        "The controller must elect a leader.",
        *FEW,
        calm=True,
        until=800,
    ),
    schedule(
        "a long run without faults", "The leader and the ISR must stay stable.", *FEW, calm=True
    ),
    schedule(
        "a burst of records",
        "A follower that keeps up must stay in the ISR, however many records it is behind (KIP-16).",
        *(
            append(at + n // 4, f"{at}.{n}", 1, values=[f"{at}.{n}" + "x" * 150])
            for at in (600, 1_000)
            for n in range(40)
        ),
        calm=True,
        rest=800,
    ),
    schedule(
        "the active controller fails three times",
        "Controller failovers must not affect healthy brokers.",
        *FEW,
        *LATE,
        faults=(
            dies(800, "@active", 300),
            (At(1_300 * MS), Pause("@active", 500 * MS)),
            dies(1_900, "@active", 200),
        ),
        heal_at=2_300 * MS,
        untouched=True,
    ),
    schedule(
        "the partition's leader crashes",
        "The next leader must come from the ISR.",
        *FEW,
        *LATE,
        faults=(dies(800, "b1", 600),),
        heal_at=1_500 * MS,
    ),
    schedule(
        "a broker with two partitions crashes and restarts quickly",
        "The unclean shutdown applies to both partitions.",
        *FEW,
        *(elsewhere(at, at, timeout=300 * MS) for at in (610, 630, 1_010, 1_310)),
        *LATE,
        faults=(dies(800, "b3", 80),),
        heal_at=900 * MS,
        partitions=2,
    ),
    schedule(
        "one of two partitions changes more often",
        "Each partition has its own version numbers.",
        *FEW,
        *(prefer(650, k, "orders-1") for k in CONTROLLERS),
        *(elsewhere(at, at, timeout=300 * MS) for at in (610, 1_710)),
        faults=(
            divided(700, 250, ("b1",), ("b3",)),
            divided(1_200, 250, ("b1",), ("b3",)),
            dies(1_700, "b2"),
        ),
        well_from=1_700,
        partitions=2,
        lag=150,
        rest=700,
    ),
    schedule(
        "the leader of two partitions crashes, then the controller",
        "Both partitions must get a new leader.",
        *FEW,
        *(elsewhere(at, at, timeout=300 * MS) for at in (610, 1_010)),
        faults=(dies(700, "b1", 300), dies(1_300, "b2"), dies(1_350, "@active", 300)),
        well_from=1_650,
        partitions=2,
        rest=700,
    ),
    schedule(
        "the leader crashes and stays down",
        "The other brokers must continue without it.",
        *FEW,
        *LATE,
        faults=(dies(800, "b1"),),
        well_from=800,
        rest=700,
    ),
    schedule(
        "the active controller and the leader both crash",
        "The next controller must recover the committed state and elect a leader.",
        *FEW,
        *LATE,
        faults=(dies(800, "@active"), dies(820, "b1")),
        well_from=820,
        rest=700,
    ),
    schedule(
        "all controllers lose power",
        "Committed decisions must survive on the controllers' disks.",
        *FEW,
        *LATE,
        faults=(dies(700, "b1", 500), *(dies(1_000, k, 100) for k in CONTROLLERS)),
        heal_at=1_500 * MS,
    ),
    schedule(
        "the active controller is paused",
        "It resumes after another controller has taken over.",
        *FEW,
        *LATE,
        faults=((At(800 * MS), Pause("@active", 700 * MS)), dies(900, "b1", 400)),
        heal_at=1_700 * MS,
    ),
    schedule(
        "the controller and the leader are partitioned from the rest",
        "The old controller and the old leader must not commit anything.",
        *FEW,
        *(append(1_000 + 30 * n, f"old {n}", to="b1", timeout=200 * MS) for n in range(4)),
        *LATE,
        faults=(
            divided(
                800,
                700,
                ("@active", "b1", "client"),
                ("@standby:0", "@standby:1", "b2", "b3", "consumer"),
            ),
        ),
        heal_at=1_600 * MS,
    ),
    *(
        schedule(
            f"the controller loses its quorum, and {who} crashes",
            "A controller must not announce a decision that the quorum has not committed.",
            *FEW,
            *LATE,
            faults=(divided(800, 800, *ALONE), dies(805, who, 900)),
            heal_at=1_800 * MS,
        )
        for who in ("b1", "b3")
    ),
    schedule(
        "the controller quorum is down while a follower is partitioned",
        "The leader must keep waiting for the follower until the ISR change is granted.",
        *FEW,
        *(append(900 + 60 * n, f"waits {n}", timeout=400 * MS) for n in range(6)),
        poll(1_250, min_bytes=0, max_wait=0),
        faults=(
            (At(800 * MS), Crash("@standby:0", 600 * MS, Survival.ALL)),
            (At(800 * MS), Crash("@standby:1", 600 * MS, Survival.ALL)),
            divided(810, 450, ("b3",), ("b1", "b2")),
        ),
        heal_at=1_600 * MS,
        lag=150,
    ),
    schedule(
        "the reply to AlterPartition is lost",
        "The proposed follower may be in the ISR, so commits must wait for it.",
        *FEW,
        *(append(1_000 + 40 * n, f"later {n}", timeout=300 * MS) for n in range(10)),
        faults=(
            divided(700, 350, ("b3",), ("b1", "b2")),
            (At(1_045 * MS), Cut("@active", "b1", 500 * MS)),
            divided(1_120, 400, ("b3",), ("b1", "b2")),
        ),
        heal_at=1_700 * MS,
        lag=150,
    ),
    *(
        schedule(
            f"the reply to AlterPartition is lost, and the joining follower crashes, delay {n} ms",
            "Nothing may be committed without that follower until it has been removed from the ISR.",
            *FEW,
            *(append(1_000 + 15 * k, f"meanwhile {k}", timeout=300 * MS) for k in range(14)),
            faults=(
                divided(700, 300, ("b3",), ("b1", "b2")),
                (At(1_000 * MS), Cut("@active", "b1", 400 * MS)),
                dies(1_020 + n, "b3", 700),
            ),
            heal_at=1_800 * MS,
            lag=150,
        )
        for n in (10, 60)
    ),
    schedule(
        "the reply to AlterPartition is delayed",
        "The leader must ignore a state with an older version.",
        *FEW,
        *(append(1_265 + 3 * n, f"late {n}", timeout=300 * MS) for n in range(16)),
        faults=(
            divided(700, 300, ("b3",), ("b1", "b2")),
            *((nth(k, "b1", "PartitionAltered"), Delay(420 * MS)) for k in CONTROLLERS),
            divided(1_262, 120, ("b3",), ("b1", "b2")),
        ),
        heal_at=1_700 * MS,
        lag=150,
    ),
    schedule(
        "an AlterPartition request is lost",
        "The leader must retry the request.",
        *FEW,
        append(1_300, 4, timeout=300 * MS),
        faults=(
            divided(700, 300, ("b3",), ("b1", "b2")),
            *((At(1_100 * MS), Cut("b1", k, 100 * MS)) for k in CONTROLLERS),
        ),
        heal_at=1_500 * MS,
        lag=150,
    ),
    schedule(
        "LeaderAndIsr to the new leader is lost",
        "The controller must resend it until the broker acknowledges it.",
        *FEW,
        append(1_400, 4, timeout=300 * MS),
        faults=(dies(800, "b1"), *((At(900 * MS), Cut(k, "b2", 300 * MS)) for k in CONTROLLERS)),
        well_from=1_250,
        rest=700,
    ),
    schedule(
        "a controller is deposed and becomes active again",
        "It must discard the write that was pending in its earlier term.",
        *FEW,
        faults=(
            dies(740, "b1"),
            divided(890, 650, *ALONE),
            dies(1_560, "b3", 40),
            (At(2_000 * MS), Crash("@active", None, Survival.ALL)),
            dies(2_100, "b2"),
        ),
        well_from=2_100,
        min_insync=1,
        rest=900,
    ),
    schedule(
        "the last in-sync replica crashes",
        "It may have lost records, so it must not be elected (KIP-966).",
        *FEW,
        append(1_000, "alone", 1),
        faults=(dies(700, "b1"), dies(700, "b2"), dies(1_200, "b3", 100)),
        well_from=1_300,
        rest=400,
    ),
    schedule(
        "the last in-sync replica crashes, and unclean elections are allowed",
        "The controller must elect a leader and mark the election as unclean.",
        *FEW,
        append(1_000, "alone", 1),
        faults=(dies(700, "b1"), dies(700, "b2"), dies(1_200, "b3", 100)),
        well_from=1_300,
        rest=700,
        unclean=True,
    ),
    schedule(
        "the last in-sync replica stays down",
        "The other replicas are running but lack committed records.",
        *FEW,
        append(1_000, 4, timeout=400 * MS),
        append(1_200, 5, timeout=200 * MS),
        faults=(
            divided(700, 600, ("b2",), ("b1", "b3")),
            divided(700, 600, ("b3",), ("b1", "b2")),
            dies(1_350, "b1"),
        ),
        well_from=1_350,
        min_insync=1,
        lag=150,
        rest=400,
    ),
    *SHUTDOWNS,
    *(
        schedule(
            f"all brokers lose power, and unclean elections are {'allowed' if unclean else 'disabled'}",
            "No replica is certain to have every committed record.",
            *FEW,
            faults=tuple(dies(900, b, 60) for b in BROKERS),
            heal_at=1_200 * MS,
            unclean=unclean,
        )
        for unclean in (False, True)
    ),
    schedule(
        "the brokers are partitioned from the controllers",
        "All brokers are fenced, but none has lost data.",
        *FEW,
        *(append(850 + 50 * n, f"meanwhile {n}", timeout=200 * MS) for n in range(8)),
        faults=(divided(800, 600, CONTROLLERS, (*BROKERS, *CLIENTS)),),
        able=BROKERS,
        heal_at=1_500 * MS,
    ),
    schedule(
        "the leader crashes just after a follower restarts",
        "The restarted follower has not caught up when the leader crashes.",
        *FEW,
        append(1_000, 4, timeout=400 * MS),
        faults=(dies(700, "b3"), dies(1_040, "b2", 5), dies(1_047, "b1")),
        well_from=1_060,
        rest=400,
    ),
    schedule(
        "the leader crashes and restarts immediately",
        "It has lost its volatile state, so a new epoch must begin.",
        *FEW,
        *LATE,
        faults=(dies(800, "b1", 4), dies(900, "b2", 4)),
        heal_at=1_200 * MS,
    ),
    schedule(
        "the operator requests the preferred leader",
        "The first replica must become the leader once it is back in the ISR.",
        *FEW,
        *(prefer(1_700, k) for k in CONTROLLERS),
        append(1_720, 4, timeout=300 * MS),
        faults=(dies(800, "b1", 200),),
        heal_at=1_800 * MS,
    ),
    schedule(
        "the controllers' disks are slow",
        "Decisions must take effect even if they commit slowly.",
        *FEW,
        *LATE,
        faults=(
            *((At(700 * MS), SlowDisk(k, 600 * MS, 15)) for k in CONTROLLERS),
            dies(800, "b1", 500),
        ),
        heal_at=1_400 * MS,
    ),
    schedule(
        "a controller returns after a long outage",
        "It must recover the committed state from a snapshot.",
        *FEW,
        faults=(
            (At(600 * MS), Crash("@standby:0", 900 * MS, Survival.ALL)),
            *(dies(at, "b3", 60) for at in (650, 850, 1_050, 1_250)),
            (At(1_560 * MS), Crash("@active", 200 * MS, Survival.ALL)),
        ),
        heal_at=1_700 * MS,
        snapshot_after=3,
    ),
    # A controller has 1 s for the first election, and only a fault after that is certain to cause one from the ELR.
    schedule(
        "all brokers are paused for longer than their sessions",
        "The next leader must come from the ELR.",
        *FEW,
        faults=tuple((At(1_100 * MS), Pause(b, 600 * MS)) for b in BROKERS),
        able=BROKERS,
        heal_at=1_700 * MS,
    ),
    RESTART,
)
