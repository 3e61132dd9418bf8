"""The one-node runs of each part, with the judges of whole clusters that also suit a single leader."""

from __future__ import annotations

from functools import partial

from msgspec.structs import replace

from distlab.check import Verdict, kept
from distlab.core import MS
from distlab.grade.lab import Judge, OneNode, Run
from grading.lab2_log.replication.judges import commits, elections, waiting
from grading.lab2_log.replication.one_node.cluster import follows, stage
from grading.lab2_log.replication.one_node.generate import draw
from grading.lab2_log.replication.one_node.peers import NODE


def _as_leader(judge: Judge) -> Judge:
    def judged(run: Run) -> Verdict:
        return kept() if follows(run.scenario) else judge(run)

    return judged


BROKER_B = OneNode(
    node=NODE,
    cluster=stage,
    generate=partial(draw, elects=False, share_as_follower=0.25),
    runs=16,
    late=150 * MS,
    judges={
        "RL-S5": _as_leader(commits.high_watermark),
        "RL-S10": _as_leader(commits.acknowledged),
        "LOG-L1": _as_leader(waiting.nobody_waits_too_long),
    },
)
BROKER_C = replace(
    BROKER_B,
    generate=partial(draw, elects=True, share_as_follower=0.6),
    runs=24,
    judges={
        "RL-S7": _as_leader(elections.only_in_its_epoch),
        "RL-S8": _as_leader(commits.high_watermark),
    },
)
BROKER_E = replace(
    BROKER_B,
    generate=partial(draw, elects=True, share_as_follower=0),
    judges={
        "RL-S9": _as_leader(commits.high_watermark),
        "RL-S10": _as_leader(commits.acknowledged),
    },
)
