"""The promises and points of part 9E, checksums and repair."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import Part, Promise, all_of
from grading.lab9_store import failure_models
from grading.lab9_store.checking import judges, unit_tests
from grading.lab9_store.checking.cluster import cluster
from grading.lab9_store.checking.generate import generate
from grading.lab9_store.checking.schedules import SCHEDULES
from grading.lab9_store.simulation import judges as common
from grading.lab9_store.simulation.facts import RECORD

PART = Part(
    code="E",
    title="Checksums",
    page="labs/lab9-integrity.md",
    modules=("integrity",),
    cluster=cluster,
    failure_model=failure_models.STORE,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.REDELIVERY,)),
    runs=20,
    smaller={"roots": 1, "Transact.steps": 1},
    record=RECORD,
    promises=(
        Promise(
            "OP-S4",
            "A client must receive the bytes that were written, or an error, wherever a bit of a key "
            "or a value was flipped.",
            6,
            "end-to-end-checksums",
            judge=judges.clients_get_intact_values,
            needs=(judges.FLIPPED,),
            unit_tests=unit_tests.END_TO_END,
        ),
        Promise(
            "OP-S5",
            "A damaged row must never be proposed, stored, merged, or installed as part of a copy.",
            7,
            "damage-must-not-spread",
            judge=judges.damage_does_not_spread,
            unit_tests=unit_tests.SPREADING,
            needs=(judges.DAMAGED_AT_REST,),
        ),
        Promise(
            "OP-L1",
            "Damage must be found within two scrubbing periods, and must be repaired if a good copy "
            "exists. An intact replica must not be repaired.",
            7,
            "scrubbing-and-repair",
            judge=all_of(
                judges.damage_is_found,
                judges.damage_is_repaired,
                judges.intact_replicas_are_not_repaired,
                common.moves_complete,
                common.operations_complete,
            ),
            unit_tests=unit_tests.SCRUBBING,
            needs=(judges.DAMAGED_AT_REST,),
        ),
    ),
)
