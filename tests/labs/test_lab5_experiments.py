"""Lab 5's handout shows the real output of its experiment."""

import pytest

from distlab.grade.solution import root
from tests.command_line import output_of


@pytest.mark.system
def test_the_handout_shows_the_printed_figures(tmp_path):
    output = output_of(root(), "plot", "--lab=5", "--solution=reference", f"--out={tmp_path}")
    figures = output.partition("\nWrote")[0]
    assert f"```text\n{figures}```" in (root() / "docs/labs/lab5.md").read_text()
