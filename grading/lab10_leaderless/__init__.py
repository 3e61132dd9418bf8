"""Lab 10: Leaderless replication. This module assembles the lab from the parts that its subpackages define."""

from __future__ import annotations

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import KeptCluster, System
from grading.lab10_leaderless import crdts, dynamo, gossip, paxos, quorums, repair

LAB = Lab(
    number=10,
    name="lab10_leaderless",
    title="Leaderless replication",
    parts=(gossip.PART, crdts.PART, quorums.PART, dynamo.PART, repair.PART, paxos.PART),
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    live={"C": "live", "F": "paxos.live"},
    system=System(
        kept=KeptCluster(arguments=("data",), part="C"), runs_on_hosts=True, modules=("playground",)
    ),
)
