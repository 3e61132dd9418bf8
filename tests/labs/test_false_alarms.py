"""Gradings with rare scenarios, in which a judge or a generator can ask more than the handout allows.

The search with new seeds adds each grading that fails to the list (tools/new_seeds.py).
"""

from pathlib import Path

import pytest

from distlab.cli.program import PASSED, run

GRADINGS = Path(__file__).with_name("false_alarms.txt").read_text().splitlines()


@pytest.mark.system
@pytest.mark.parametrize("options", GRADINGS)
def test_an_unusual_scenario_costs_a_correct_program_no_points(options):
    assert run(["grade", *options.split()]) == PASSED
