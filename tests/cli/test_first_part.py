"""The report and the hints of an untouched lab 0 begin with the part about messages."""

import shutil
from pathlib import Path

import pytest

from tests.command_line import output_of

ROOT = Path(__file__).parents[2]


@pytest.mark.system
def test_lab_0_begins_with_part_b(tmp_path):
    for folder in ("labs", "grading", "solutions"):
        shutil.copytree(ROOT / folder / "lab0_rpc", tmp_path / folder / "lab0_rpc")
    assert "0B, step 1" in output_of(tmp_path, "hint", "--lab=0")
    assert "labs/lab0_rpc/client.py" in output_of(tmp_path, "grade", "--lab=0", code=1)
    assert "0B, step 1" in output_of(tmp_path, "hint", "--lab=0")
