"""Any job gives the plain answer on any correct solution, whatever its parallelism and its crashes."""

from collections import Counter

import pytest

from distlab.grade.solution import load_definition, load_solution
from tests.labs.random_jobs import check_random_job
from tests.sizes import size

LAB = load_definition("lab5_streaming")


@pytest.mark.parametrize("name", ["reference", "alternative"])
def test_random_jobs_give_the_plain_answer(name):
    solution = load_solution(LAB, LAB.parts[0], name)
    covered = sum(
        (check_random_job(solution, seed) for seed in range(0, 420, size(7, 1))), Counter()
    )
    for situation in ("window", "process", "results", "late", "crashes", "resumed"):
        assert covered[situation] >= 5, covered
    for step in ("second", "union", "connect", "join", "interval_join", "timers", "on_end", "sum"):
        assert covered[step], covered


def test_late_records_that_an_operator_holds_survive_a_restart():
    solution = load_solution(LAB, LAB.part("B2"), "variant:puts-aside-in-bulk")
    assert check_random_job(solution, 5)["late"]


def test_every_correct_variant_runs_random_jobs_and_passes_the_system_test():
    from grading.lab5_streaming.own_job import WHOLE_JOB

    load_solution(LAB, LAB.parts[0], "reference")
    variants = [(each.part, each.name) for each in LAB.variants()]
    failures = []
    for number, (part, name) in list(enumerate(variants))[:: size(3, 1)]:
        solution = load_solution(LAB, LAB.part(part), f"variant:{name}")
        try:
            assert WHOLE_JOB.test.check(solution).is_kept
            for seed in range(12 * number, 12 * number + size(1, 12)):
                check_random_job(solution, seed)
        except Exception as error:
            failures.append(f"{part} {name}: {str(error)[:150]}")
    print(len(variants), "variants", *failures, sep="\n")
    assert variants
    assert not failures
