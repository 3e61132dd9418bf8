"""Random scenarios of part 12B: faults hit the job and the nodes of both outputs."""

from __future__ import annotations

from random import Random

from distlab.grade.scenario import Scenario
from grading.lab12_pipeline.system.generate import JOB_NODES, OUTPUT_NODES, scenario_with


def generate(random: Random) -> Scenario:
    sinks = ["to-topic-0", "to-table-0"]
    nodes = [*JOB_NODES, *sinks, *OUTPUT_NODES]
    links = [
        ("totals-0", "coordinator"),
        ("topic", "partition"),
        ("topic", "transactions"),
        (sinks[1], "table"),
    ] * 2
    links += [(sinks[0], "topic"), *((sink, "coordinator") for sink in sinks)]
    return scenario_with(
        random, nodes, ["coordinator", "totals-0", "b1", *sinks, *OUTPUT_NODES], links
    )
