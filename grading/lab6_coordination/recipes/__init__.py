"""The promises, points and required situations of the client recipes (parts 6C2, 6D1 and 6D2)."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import ALL_FAULTS, FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation, all_of
from distlab.grade.unit_tests import unit_test
from grading.lab6_coordination import failure_models
from grading.lab6_coordination.recipes import cluster, generate, unit_tests
from grading.lab6_coordination.recipes.facts import stories_of
from grading.lab6_coordination.recipes.judges import lock, views
from grading.lab6_coordination.recipes.schedules.children_watch import FOLDERS, changes
from grading.lab6_coordination.recipes.schedules.election import ELECTIONS, terms
from grading.lab6_coordination.recipes.schedules.lock import LOCKS, turns
from labs.lab6_coordination.client import SUSPENDED, Became
from labs.lab6_coordination.programs import Granted, Leads, Saw

PAGE = "labs/lab6-recipes.md"
FAULT_KINDS = frozenset((FaultKind.MESSAGES, FaultKind.PAUSE, FaultKind.CLOCK))
"""The kinds of faults to inject. A delayed reply is lost when its connection ends, so these faults also test the
loss of each request in a schedule.
"""


def _suspended_after(name: str, prefix: str, kind: type) -> Situation:
    return Situation(
        name,
        lambda run: any(
            note.status == SUSPENDED and note.event.id > word.event.id
            for story in stories_of(run, prefix)
            for word in story.of(kind)[:1]
            for note in story.of(Became)
        ),
    )


LISTENER_SUSPENDED = _suspended_after(
    "a client lost its connection after reporting a list", "c", Saw
)
HOLDER_SUSPENDED = _suspended_after(
    "a client lost its connection after acquiring the lock", "c", Granted
)
OBSERVER_SUSPENDED = _suspended_after("an observer lost its connection", "o", Leads)

CHILDREN_WATCH = Part(
    code="C2",
    title="ChildrenWatch",
    page=PAGE,
    modules=("children_watch",),
    cluster=cluster.listeners,
    failure_model=failure_models.CHILDREN,
    generate=generate.folders,
    schedules=FOLDERS,
    faults=FAULT_KINDS,
    runs=56,
    stress_runs=30,
    smaller=generate.SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "ZK-S14",
            "A client that monitors a directory (a znode) must report only lists of children that the "
            "directory really had, and never an older list after a newer one.",
            5,
            "true-lists",
            judge=all_of(views.true_words(views.lists), views.only_wanted),
            needs=(LISTENER_SUSPENDED,),
        ),
        Promise(
            "ZK-S4",
            "A client that monitors a directory (a znode) must report the new list of children to its "
            "application within 300 ms of each change.",
            7,
            "no-lost-wake-up",
            judge=views.no_lost_change(views.lists),
        ),
        Promise(
            "ZK-C4",
            "A client that monitors a directory (a znode) must wait for change notifications, and "
            "must not poll the server while nothing changes.",
            3,
            "no-polling",
            judge=views.no_polling("c"),
            unit_tests=(under_load("C2", cluster.listeners, changes),),
        ),
    ),
)

LOCK = Part(
    code="D1",
    title="Lock and fence",
    page=PAGE,
    modules=("lock", "fence"),
    cluster=cluster.contenders,
    failure_model=failure_models.LOCK,
    generate=generate.works,
    schedules=LOCKS,
    faults=ALL_FAULTS,
    runs=56,
    stress_runs=50,
    smaller=generate.SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "ZK-S7",
            "Mutual exclusion: only the client that is first in the lock's queue may hold the lock.",
            6,
            "one-holder",
            judge=lock.one_holder,
            unit_tests=(
                unit_test(
                    "the lock uses config.path", unit_tests.lock_uses_configured_path, "lock"
                ),
            ),
            needs=(HOLDER_SUSPENDED,),
        ),
        Promise(
            "ZK-S15",
            "A lock holder that loses its connection must notify its program immediately.",
            3,
            "in-doubt",
            judge=lock.interrupted_in_doubt,
            needs=(HOLDER_SUSPENDED,),
        ),
        Promise(
            "ZK-S17",
            "Each lock holder gets a greater number (fencing token) than the last. The protected "
            "resource must reject a token if it has already accepted a greater one.",
            4,
            "the-fence",
            judge=lock.fenced,
            unit_tests=(
                unit_test(
                    "the resource rejects stale tokens, even after a crash",
                    unit_tests.answers_each_use,
                    "fence",
                ),
            ),
        ),
        Promise(
            "ZK-L6",
            "Every client that waits for the lock must eventually get it. When it releases the lock, "
            "it must remove its entries (znodes) from the lock's queue.",
            6,
            "everybodys-turn",
            judge=lock.gets_on,
        ),
        Promise(
            "ZK-L1",
            "Releasing the lock must wake only one waiting client, not all of them (the herd effect).",
            3,
            "no-herd",
            judge=all_of(lock.no_herd, views.no_polling("c")),
            unit_tests=(under_load("D1", cluster.contenders, turns),),
        ),
    ),
)

ELECTION = Part(
    code="D2",
    title="Election",
    page=PAGE,
    modules=("election",),
    cluster=cluster.contenders,
    failure_model=failure_models.ELECTION,
    generate=generate.elections,
    schedules=ELECTIONS,
    faults=FAULT_KINDS,
    runs=46,
    stress_runs=20,
    smaller=generate.SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "ZK-S16",
            "A client that observes a leader election must report only leaders that were really "
            "elected, in the order in which they were elected.",
            3,
            "true-leaders",
            judge=views.true_words(views.leaders),
            unit_tests=(
                unit_test(
                    "the observer uses config.path",
                    unit_tests.observer_uses_configured_path,
                    "election",
                ),
            ),
            needs=(OBSERVER_SUSPENDED,),
        ),
        Promise(
            "ZK-L7",
            "A client that observes a leader election must report the new leader to its application "
            "within 300 ms of each change of leader.",
            3,
            "the-new-leader",
            judge=views.no_lost_change(views.leaders),
        ),
        Promise(
            "ZK-C5",
            "A client that observes a leader election must receive notifications only when the leader "
            "changes, not when other candidates join or leave.",
            2,
            "quiet-observers",
            judge=all_of(views.woken_by_leaders_only, views.no_polling("o")),
            unit_tests=(under_load("D2", cluster.contenders, terms),),
        ),
    ),
)

PARTS = (CHILDREN_WATCH, LOCK, ELECTION)
