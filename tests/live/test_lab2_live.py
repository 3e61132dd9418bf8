"""Lab 2 as processes: kills and a stop, and the judges of the simulator."""

from pathlib import Path

import pytest

from tests.live.helpers import said_by_live

pytestmark = pytest.mark.system


@pytest.mark.parametrize("solution", ["reference", "alternative"])
def test_the_whole_log_survives_real_kills(tmp_path: Path, solution: str) -> None:
    said = said_by_live(tmp_path, "--lab", "2", "--solution", solution)
    assert "ok      RL-S8   The consumer group must read every" in said
    assert said.count("killed (kill -9)") == 2
    assert "group g: generation" in said


@pytest.mark.parametrize("solution", ["reference", "alternative"])
def test_real_servers_survive_real_kills(tmp_path: Path, solution: str) -> None:
    said = said_by_live(tmp_path, "--lab", "2", "--solution", solution, "--part", "d")
    assert "ok      RF-S7" in said
    assert said.count("killed (kill -9)") == 2


def test_real_brokers_survive_a_real_kill(tmp_path: Path) -> None:
    said = said_by_live(tmp_path, "--lab", "2", "--solution", "reference", "--part", "c")
    assert "ok      RL-S1" in said
    assert said.count("killed (kill -9)") == 1
