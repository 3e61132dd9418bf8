"""The playground's nodes. ``make live LAB=12 KEEP=1`` runs them until Ctrl-C."""

from __future__ import annotations

import os
from pathlib import Path

from distlab.core.cluster import Cluster
from distlab.grade.playground import HOST, Playground, free_ports
from distlab.grade.solution import Solution, root
from distlab.live import Pacing
from grading.lab12_pipeline.playground.model import DATABASE
from grading.lab12_pipeline.playground.status_table import table

PLAIN = "the sinks are plain: they write at once, so a crash repeats output"


def run_folder() -> Path:
    return root() / ".distlab" / "live" / "lab12_pipeline"


def wants_plain_sinks() -> bool:
    return os.environ.get("DISTLAB_PLAIN_SINKS", "") not in ("", "0")


def playground(solution: Solution) -> Playground:
    from grading.lab12_pipeline.playground import members  # this loads labs 1 to 5

    ports = free_ports(members.BROKERS, "DISTLAB_KAFKA_PORT", 9092)
    kcat, is_plain = f"kcat -b {HOST}:{ports[members.BROKERS[0]]} -P", wants_plain_sinks()
    nodes = members.log_members() | members.job_members(solution, is_plain)
    return Playground(
        about=[
            "the pipeline runs until Ctrl-C; see docs/labs/lab12-live.md",
            *([PLAIN] if is_plain else []),
            "in another terminal:",
            f"  printf 'price 0 tea 30\\ntick 9000\\n' | {kcat} -t prices",
            f"  echo 'order 1200 ann tea 2' | {kcat} -t orders",
            *(f"  echo 'tick 9000' | {kcat} -t orders -p {n}" for n in range(3)),
            f"  .venv/bin/python -m {__package__} totals",
            "instead of totals, try audit or crash NODE",
            f"the table is in {os.path.relpath(run_folder() / DATABASE)}",
        ],
        cluster=Cluster(nodes | members.output_members(run_folder())),
        gateways=members.client_members(ports),
        table=table,
        pacing=Pacing(heartbeats=("Alive",)),
        has_status_page=True,
    )
