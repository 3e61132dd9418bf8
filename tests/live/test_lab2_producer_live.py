"""Lab 2's producers as processes: a kill and a stop, and the judges of the simulator."""

from pathlib import Path

import pytest

from tests.live.helpers import said_by_live


@pytest.mark.system
@pytest.mark.parametrize("solution", ["reference", "alternative"])
def test_real_producers_keep_their_promises(tmp_path: Path, solution: str) -> None:
    said = said_by_live(tmp_path, "--lab", "2", "--part", "f", "--solution", solution)
    assert "ok      PR-S1" in said
    assert said.count("killed (kill -9)") == 1
