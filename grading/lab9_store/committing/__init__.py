"""The promises and points of part 9D, transactions."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import Part, Promise, all_of
from distlab.grade.rules import with_rules
from grading.lab9_store import failure_models
from grading.lab9_store.committing import judges
from grading.lab9_store.committing.cluster import cluster
from grading.lab9_store.committing.generate import generate
from grading.lab9_store.committing.one_node import TRANSACTIONS
from grading.lab9_store.committing.rules.messages import TransactionRules
from grading.lab9_store.committing.schedules import SCHEDULES
from grading.lab9_store.simulation import judges as common
from grading.lab9_store.simulation.facts import RECORD

_PART = Part(
    code="D",
    title="Transactions",
    page="labs/lab9-sharding.md",
    modules=("transactions",),
    cluster=cluster,
    failure_model=failure_models.STORE,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.POWER)),
    runs=14,
    stress_runs=3,
    smaller={"roots": 1, "Transact.steps": 1},
    record=RECORD,
    promises=(
        Promise(
            "OB-S8",
            "Strong snapshot isolation: a transaction must see everything that committed before it "
            "began, and of two concurrent writers of a key, at most one may commit.",
            13,
            "snapshot-isolation",
            judge=all_of(
                judges.first_committer_wins,
                judges.reads_see_their_snapshot,
                judges.later_operations_see_commits,
            ),
            needs=(judges.COMMITTED_ACROSS,),
        ),
        Promise(
            "OB-S9",
            "A transaction must commit in all of its partitions or in none, also across moves, and a "
            "reported outcome must be final.",
            13,
            "atomicity",
            judge=all_of(
                judges.commits_are_atomic,
                judges.outcomes_are_final,
                judges.commits_survive_moves,
                common.replicas_agree,
            ),
            needs=(judges.COMMITTED_ACROSS,),
        ),
        Promise(
            "OB-S10",
            "A baseline must contain exactly the transactions that committed at or below its version.",
            5,
            "consistent-baselines",
            judge=judges.baselines_are_exact,
            needs=(judges.BUILT_BASELINE, judges.COMMITTED_ACROSS),
        ),
        Promise(
            "OB-L3",
            "Once the system is stable, every prepared transaction must be resolved, even if its client "
            "has crashed. A transaction that meets no conflict, move or fault must commit.",
            9,
            "resolution",
            judge=all_of(
                judges.prepared_transactions_end,
                common.moves_complete,
                common.operations_complete,
                judges.major_merges_complete,
                judges.only_conflicts_abort,
            ),
        ),
    ),
)
PART = with_rules(_PART, TransactionRules, one_node=TRANSACTIONS)
