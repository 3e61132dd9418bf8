"""Lab 2's consumer groups as processes: kills, a zombie, and the judges of the simulator."""

from pathlib import Path

import pytest

from tests.live.helpers import said_by_live


@pytest.mark.system
@pytest.mark.parametrize("solution", ["reference", "alternative"])
def test_a_real_group_keeps_its_promises(tmp_path: Path, solution: str) -> None:
    said = said_by_live(tmp_path, "--lab", "2", "--part", "g", "--solution", solution)
    for promise in ("CG-S1", "CG-S2", "CG-S3", "CG-S4", "CG-L1"):
        assert f"ok      {promise}" in said
    assert said.count("killed (kill -9)") == 2
    assert said.count("stopped (SIGSTOP)") >= 1
