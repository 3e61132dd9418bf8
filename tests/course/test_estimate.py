"""The estimate of a class's grading time."""

import json

import pytest

from distlab.course.classroom.estimate import RESULTS, estimate


def project_with(folder, text):
    (folder / RESULTS).parent.mkdir(parents=True)
    (folder / RESULTS).write_text(text)
    return folder


def test_the_parts_are_added_and_the_submissions_share_the_processors(tmp_path):
    rows = {"0A": {"CPU time": [2.5]}, "0B": {"CPU time": [7.5]}, "1A": {"CPU time": [99]}}
    results = {"submission": {"measurements": {"tables": {"parts": {"rows": rows}}}}}
    cost = estimate(project_with(tmp_path, json.dumps(results)), ["0A", "0B", "42A"])
    assert (cost.seconds, cost.unmeasured) == (10, ("42A",))
    assert [cost.elapsed(count, 4) for count in (1, 4, 300)] == [10, 10, 750]


@pytest.mark.parametrize("text", ["", "{}", "[]", '{"submission": 1}', "<<<<<<<"])
def test_damaged_results_give_no_estimate(tmp_path, text):
    assert estimate(project_with(tmp_path, text), ["0A"]).unmeasured == ("0A",)
