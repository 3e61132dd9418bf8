"""Part 6A1, the data tree: promises and points. It has exams only."""

from __future__ import annotations

from distlab.grade.lab import Part, Promise
from grading.lab6_coordination.tree import unit_tests

TREE = Part(
    code="A1",
    title="The tree",
    page="labs/lab6.md",
    modules=("tree",),
    promises=(
        Promise(
            "ZK-S9",
            "nodes form a tree, and a write that is refused changes nothing",
            5,
            "nodes",
            unit_tests=unit_tests.NODES,
        ),
        Promise(
            "ZK-S10",
            "a node's numbers count its changes, and a write with an old version is refused",
            4,
            "versions",
            unit_tests=unit_tests.VERSIONS,
        ),
        Promise(
            "ZK-S6",
            "a sequential node gets a number that no child of its parent has had",
            3,
            "sequential-nodes",
            unit_tests=unit_tests.SEQUENTIAL,
        ),
    ),
)

PARTS = (TREE,)
