"""Lab 11's experiment agrees with the model that counts the writes of the accounts service."""

import pytest

from distlab.grade.solution import load_lab, load_solution


def test_the_peak_matches_the_model_within_a_tenth_with_and_without_deferral():
    lab = load_lab("11")
    solution = load_solution(lab, lab.part("C"), "reference")
    from grading.lab11_payments.experiments.deferral import measure

    result = measure(solution)
    for figure in result.figures.values():
        assert figure["your dispatcher"] == pytest.approx(figure["model with deferral"], rel=0.1)
        assert figure["no deferral"] == pytest.approx(figure["model without"], rel=0.1)
    latency = result.panels[0].curves
    assert max(latency["your dispatcher"]) < 100
    assert max(latency["no deferral"]) > 7_000
