"""A program's resource use may grow with the load like the reference's, within a margin."""

from collections import deque
from pathlib import Path

import pytest

from distlab.grade.limits.meters import entries
from distlab.grader.reports.result import State
from tests.grade.toygrader import grade, promise, reference, tree


class Node:
    def __init__(self) -> None:
        self.empty: dict[str, int] = {}
        self.names = {"a": [1, 2], "b": []}
        self.waiting = deque([(1, "x")])
        self.text = b"x" * 640


def test_node_state_is_measured_deeply_and_without_double_counting() -> None:
    node = Node()
    assert entries(node) == 2 + 2 + 1 + 2 + 10
    node.empty = node.names  # type: ignore[assignment]
    assert entries(node) == 2 + 2 + 1 + 2 + 10


def with_more(name: str, value: str) -> str:
    """The reference with one more attribute."""
    source = reference().replace("    kept: list[int]", f"    kept: list[int]\n    {name}: list")
    return source.replace(
        "        self.kept = [", f"        self.{name} = {value}\n        self.kept = ["
    )


@pytest.mark.system
@pytest.mark.parametrize(
    ("line", "resource"),
    [
        ("self.seen.append((put, sender))", "entries in memory"),
        ("[put for _ in range(20 * len(self.kept))]", "lines executed"),
        ("self.disk.exists('wal') and self.disk.read('wal')", "bytes read"),
        ("[self.send(sender, Stored(put.id)) for _ in range(4)]", "messages sent"),
        ("[self.disk.sync('/') for _ in range(5)]", "syncs"),
        ("self.disk.append_bytes(f'note-{put.id}', b'x' * 500)", "bytes written"),
    ],
)
def test_a_cost_that_grows_faster_than_the_references_is_reported(
    tmp_path: Path, line: str, resource: str
) -> None:
    before = "        if put.id not in self.kept:\n"
    source = with_more("seen", "[]").replace(before, f"        {line}\n{before}")
    result = promise(grade(tree(tmp_path, source)))
    assert result.state is State.FAILED
    assert result.broken is not None
    assert result.broken.found == "exam: a fault-free workload at 1x and 4x size"
    assert result.broken.found_in == "unit test"
    assert resource in result.broken.reason
    details = {
        "entries in memory": ", in self.seen",
        "messages sent": ", in Stored messages",
    }
    assert (
        f"on node server{details.get(resource, '.')}" in result.broken.reason
        or resource == "lines executed"
    )
    assert "in our solutions" in result.broken.expected


@pytest.mark.system
def test_a_constant_cost_is_accepted(tmp_path: Path) -> None:
    source = with_more("table", "[0] * 100_000")
    assert promise(grade(tree(tmp_path, source))).state is State.PASSED
