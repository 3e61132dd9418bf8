"""Lab 3 as processes: real kills, and the judges of the simulator."""

import re
from pathlib import Path

import pytest

from tests.live.helpers import said_by_live

pytestmark = pytest.mark.system


def test_lab_1_jobs_complete_although_node_manager_and_master_are_killed(tmp_path: Path) -> None:
    corpus = tmp_path / "corpus"
    corpus.mkdir()
    for name in "ab":
        lines = [f"{name}{n % 7} word{n % 31} {n % 3}" for n in range(2000)]
        (corpus / f"{name}.txt").write_text("\n".join(lines))
    said = said_by_live(tmp_path, "--lab", "3", "--solution", "reference", "--input", str(corpus))
    assert said.count("killed (kill -9)") == 3
    assert "a job on node-3 is killed" in said
    assert re.search(r"words: map (\d+)/\1, reduce 6/6", said)
    for promise in ("SC-L1", "SC-S1", "SC-S7", "SC-L2", "MR-S1"):
        assert f"ok      {promise}" in said


def test_containers_go_where_their_labels_say_though_a_machine_dies(tmp_path: Path) -> None:
    said = said_by_live(tmp_path, "--lab", "3", "--part", "a", "--solution", "alternative")
    assert "ok      SC-S4" in said
    assert said.count("killed (kill -9)") == 1
    assert said.count("a job on node-3 is killed") == 2
