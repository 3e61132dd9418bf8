"""Defines lab 2, the replicated log, by combining its parts. Each subpackage holds the checks of one or more parts."""

from __future__ import annotations

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import KeptCluster, System
from grading.lab2_log import controller, groups, producer, quorum, replication, storage

LAB = Lab(
    number=2,
    name="lab2_log",
    title="Replicated log",
    parts=(
        *storage.PARTS,
        *replication.PARTS,
        *quorum.PARTS,
        *controller.PARTS,
        *producer.PARTS,
        *groups.PARTS,
    ),
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    live={
        "C": "replication.live",
        "D": "quorum.live",
        "E": "controller.live",
        "F": "producer.live",
        "G": "groups.live",
    },
    system=System(
        kept=KeptCluster(arguments=("data", "is_remote")),
        runs_on_hosts=True,
        modules=(
            "playground",
            "shared.cleaning",
            "shared.client",
            "shared.compression",
            "shared.controllers",
            "shared.decompressors",
            "shared.kafka",
            "shared.last_replica",
            "shared.lost_votes",
            "shared.offsets_topic",
            "shared.planned_failover",
            "shared.record_log",
            "shared.requests",
            "shared.status_table",
            "shared.topic_broker",
            "shared.topic_configs",
            "shared.topics",
        ),
    ),
)
