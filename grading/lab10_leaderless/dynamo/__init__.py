"""The promises, points and required situations of part 10D, Dynamo."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.situations import MESSAGE_LOST
from grading.lab10_leaderless import failure_models
from grading.lab10_leaderless.dynamo import judges, unit_tests
from grading.lab10_leaderless.dynamo.cluster import cluster
from grading.lab10_leaderless.dynamo.generate import generate
from grading.lab10_leaderless.dynamo.schedules import SCHEDULES
from grading.lab10_leaderless.network.judges import resends

PART = Part(
    code="D",
    title="Dynamo",
    page="labs/lab10-dynamo.md",
    modules=("versions",),
    cluster=cluster,
    failure_model=failure_models.DYNAMO,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.POWER, FaultKind.PAUSE, FaultKind.CLOCK)),
    runs=60,
    stress_runs=12,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "LL-S6",
            "An acknowledged value must disappear when, and only when, a write that has seen it "
            "replaces it.",
            12,
            "siblings",
            judge=all_of(
                judges.returns_current_values,
                judges.reads_overlap,
                judges.waits_for_quorum,
                judges.loses_nothing,
            ),
            needs=(judges.CONCURRENT_WRITES,),
            unit_tests=unit_tests.OLD_CONTEXTS,
        ),
        Promise(
            "LL-L4",
            "An operation must succeed if any W or R nodes are reachable, and a write must "
            "eventually reach its home replicas.",
            9,
            "hinted-handoff",
            judge=all_of(judges.is_available, judges.reaches_home_replicas, resends),
            needs=(MESSAGE_LOST,),
            unit_tests=unit_tests.OLD_MESSAGES,
        ),
        Promise(
            "LL-C2",
            "Version metadata must grow with the number of servers, not with the number of clients, "
            "writes or restarts.",
            4,
            "small-vectors",
            judge=all_of(judges.contexts_stay_small, judges.messages_stay_small),
            needs=(judges.MANY_CLIENTS,),
        ),
    ),
)
