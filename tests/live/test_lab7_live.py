"""Lab 7 as processes, checked by the judges of the simulator."""

import pytest

from tests.live.helpers import said_by_live


@pytest.mark.system
def test_objects_and_an_actor_are_recovered_after_their_node_is_killed(tmp_path):
    said = said_by_live(tmp_path, "--lab", "7", "--solution", "reference")
    assert all(f"ok      {code}" in said for code in ("RY-S10", "RY-C4", "RY-S14"))
    assert "killed (kill -9)" in said
