"""Defines lab 4 (transactions) as a list of parts. Each part's grader is in a subpackage."""

from __future__ import annotations

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import KeptCluster, System
from grading.lab4_transactions import gateways, logtx, messages, outbox, saga, tcc, twophase, xts

LAB = Lab(
    number=4,
    name="lab4_transactions",
    title="Transactions",
    parts=(
        *twophase.PARTS,
        *gateways.PARTS,
        *tcc.PARTS,
        *saga.PARTS,
        *outbox.PARTS,
        *messages.PARTS,
        *xts.PARTS,
        *logtx.PARTS,
    ),
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    live={
        "A": "twophase.live",
        "B": "live",
        "C": "tcc.live",
        "D": "saga.live",
        "E": "messages.live",
        "F": "logtx.live",
    },
    system=System(
        # Losing the coordinator's log could leave a transaction half committed, so the data is always kept.
        kept=KeptCluster(arguments=("data",), settings="Settings", default_data="sql-data"),
        runs_on_hosts=True,
        replaced_on_hosts={"live": "twophase.live"},
        modules=("playground",),
    ),
)
