"""The schedules and steps of part 14E. Faults are aimed at the application's calls and the store's requests."""

from distlab.core import MS, SECOND
from distlab.faults import AnyAction, Crash, Delay, Doing, Drop, FailStop, Nth, Pause
from distlab.grade.lab import Step
from distlab.grade.schedules import Planned, from_steps, named
from grading.lab14_sockets.mapreduce.cluster import WORKERS, job
from grading.lab14_sockets.mapreduce.judges import MAPPED

schedule = named(from_steps)

EVEN = ("fox bee cat dog", "eel fox ant ant", "cat dog eel bee")
"""With three reducers, each worker gets a map and then a reduce of two calls, all of one second."""


def after_call(number: int, worker: str, action: AnyAction) -> Planned:
    """Strike just before this call of the application returns."""
    return Doing(worker, "send", "Datagram", 2 * number), action


FAULT_FREE = (
    schedule("no faults", "Three workers share three maps, and then three reduces.", job(EVEN, 3)),
    schedule(
        "an uneven job",
        "The job comes late, one map is slow, one input is empty, and one output has no key.",
        job(["dog ant dog bee", "", "ant", "bee"], 5, at=1500),
    ),
    schedule(
        "many small tasks",
        "One task's number begins like another's.",
        job(["ant", "bee", "", "cat", "", "", "dog", "", "", "", "bee", "ant"], 2),
    ),
    schedule("many outputs", "Their numbers have two digits.", job(["bee cat koi lark"], 12)),
)

DEAD_OR_LATE = (
    *(
        schedule(
            f"a worker dies in its {phase}",
            "Another worker must repeat its task.",
            job(EVEN, 3),
            after_call(number, "worker1", FailStop("worker1")),
            heal_at=3 * SECOND,
        )
        for number, phase in ((1, "map"), (3, "reduce"))
    ),
    schedule(
        "every worker crashes",
        "They return without their memory, and the job must go on.",
        job(EVEN, 3),
        *(after_call(1, worker, Crash(worker, 500 * MS)) for worker in WORKERS),
        heal_at=3 * SECOND,
    ),
    *(
        schedule(
            f"a worker returns from its {phase} after the job",
            "What it then writes must not spoil an output.",
            job(EVEN, 3),
            after_call(number, "worker1", Pause("worker1", 8 * SECOND)),
            heal_at=11 * SECOND,
        )
        for number, phase in ((1, "map"), (2, "reduce"))
    ),
    *(
        schedule(
            f"a worker returns after {ms} ms in its {phase}, and another has died",
            "Its late report concerns only its own task, which the third worker may be repeating.",
            job(EVEN, 3),
            after_call(number, "worker1", Pause("worker1", ms * MS)),
            after_call(number, "worker2", FailStop("worker2")),
            heal_at=9 * SECOND,
        )
        for number, phase, ms in ((1, "map", 3500), (1, "map", 5000), (2, "reduce", 3500))
    ),
    schedule(
        "a map's write is held back",
        "Its task is repeated, and the write arrives while the others reduce.",
        job(EVEN, 3),
        (Nth("worker1", "store", 2, "Frames"), Delay(4 * SECOND)),
        heal_at=6 * SECOND,
    ),
)

LOSSES = tuple(
    schedule(
        f"{'the coordinator loses' if is_outward else 'each worker loses'} message {number}",
        "The connection breaks, and neither side is notified. There are more tasks than workers.",
        job([*EVEN, "ant", "gnu bee"], 4),
        *(
            (
                Nth(*(("coordinator", w) if is_outward else (w, "coordinator")), number, "Frames"),
                Drop(),
            )
            for w in WORKERS
        ),
        heal_at=4 * SECOND,
    )
    for is_outward, number in ((False, 1), (False, 2), (False, 3), (True, 1), (True, 2))
)

HELD = tuple(
    schedule(
        f"request {number} to the store is held back",
        "This stops a worker at one exact point of its tasks, until the others have ended the job.",
        job(EVEN, 3),
        (Nth("worker1", "store", number, "Frames"), Delay(7 * SECOND)),
        heal_at=10 * SECOND,
    )
    for number in range(1, 17)
)

SCHEDULES = (
    schedule("an empty job", "It has no tasks.", job([], 0)),
    *FAULT_FREE,
    *DEAD_OR_LATE,
    *LOSSES,
    *HELD,
)

STEPS = (
    Step(
        "An empty job gets a reply",
        "step-reply",
        ["mr_coordinator.coordinate"],
        [schedule("an empty job, without workers", "It needs none.", job([], 0), workers=0)],
        not_yet=["SK-S8", "SK-S9", "SK-C4"],
    ),
    Step(
        "Workers map",
        "step-map",
        ["mr_worker.work"],
        # Without words, a mistake in the handling of pairs cannot fail this earlier step.
        [schedule("three empty inputs", "Each needs its call of map.", job(["", "", ""], 1))],
        needs=[MAPPED],
        not_yet=["SK-S8", "SK-S9", "SK-C4", "SK-L5"],
    ),
    Step("A whole job runs in parallel", "step-reduce", checks=FAULT_FREE, not_yet=["SK-S9"]),
    Step("A file appears whole", "step-rename", checks=FAULT_FREE),
    Step("Dead and late workers", "step-timeout", checks=DEAD_OR_LATE),
    Step("Lost messages", "step-retry", checks=LOSSES),
)
