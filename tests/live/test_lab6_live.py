"""Lab 6 as processes, judged by the judges of the simulator."""

from pathlib import Path

import pytest

from tests.live.helpers import said_by_live

pytestmark = pytest.mark.system


def test_recipes_keep_their_promises_on_an_ensemble_whose_processes_die(tmp_path: Path) -> None:
    said = said_by_live(tmp_path, "--lab", "6", "--solution", "reference")
    assert all(f"ok      {code}" in said for code in ("ZK-S1", "ZK-S3", "ZK-S7", "ZK-S17"))
    assert said.count("killed (kill -9)") == 2
    assert "stopped (SIGSTOP)" in said


def test_the_work_queue_keeps_its_promises_when_workers_die(tmp_path: Path) -> None:
    said = said_by_live(tmp_path, "--lab", "6", "--part", "e2", "--solution", "alternative")
    assert "ok      PT-S5" in said
    assert "killed (kill -9)" in said
