"""The promises and points of part 9B, merges and recovery."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import Part, Promise, all_of
from grading.lab9_store import failure_models
from grading.lab9_store.merging import judges
from grading.lab9_store.merging.cluster import cluster
from grading.lab9_store.merging.generate import generate
from grading.lab9_store.merging.schedules import SCHEDULES
from grading.lab9_store.simulation.facts import RECORD

PART = Part(
    code="B",
    title="Merges",
    page="labs/lab9.md",
    modules=("merges",),
    cluster=cluster,
    failure_model=failure_models.MERGING,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.REDELIVERY, FaultKind.POWER)),
    runs=70,
    stress_runs=10,
    smaller={"replicas": 1, "Writes.steps": 1},
    record=RECORD,
    promises=(
        Promise(
            "OB-S2",
            "A merge must not change the result of a read at or above the horizon.",
            10,
            "merges-keep-results",
            judge=all_of(judges.merges_keep_answers, judges.drops_remove_baselines),
            needs=(judges.MERGED,),
        ),
        Promise(
            "OB-S3",
            "After a crash, a replica must recover exactly the rows of the entries up to its "
            "manifest's index, and must not need an entry that it has released.",
            10,
            "recovery",
            judge=all_of(
                judges.recovers_its_rows,
                judges.releases_only_durable_entries,
                judges.manifests_have_the_frozen_state,
            ),
            needs=(judges.RECOVERED,),
        ),
        Promise(
            "OB-S4",
            "Every replica must perform a requested major merge, and must report the checksum of the "
            "rows at its version.",
            5,
            "baseline-checksums",
            judge=judges.baselines_match,
            needs=(judges.BUILT_BASELINE,),
        ),
        Promise(
            "OB-L1",
            "Writes must continue during a merge until the memtables reach their limit, and must "
            "then wait until the merge has finished.",
            5,
            "backpressure",
            judge=judges.writes_continue,
            needs=(judges.MERGED,),
        ),
        Promise(
            "OB-C2",
            "After a major merge, disk use must be proportional to the rows that reads can need, and "
            "log entries must be released on request.",
            5,
            "reclaiming-space",
            judge=judges.reclaims_space,
            needs=(judges.BUILT_BASELINE,),
        ),
    ),
)
