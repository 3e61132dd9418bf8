"""A sample of every part for `make test`: the reference on a few schedules, and a few mutants' witnesses."""

import pytest

from distlab.grade.runs.perform import judge, perform
from distlab.grade.solution import NoSuchThing, lab_names, load_lab, load_solution
from distlab.grader.planted.verify_mutant import is_shown_by
from distlab.grader.planted.witnesses import load_witness

SCHEDULES, MUTANTS = 3, 2


@pytest.mark.parametrize("name", lab_names(with_drafts=True))
def test_the_reference_keeps_every_promise_in_the_first_schedules(name):
    lab = load_lab(name)
    for part in lab.parts:
        solution = load_solution(lab, part, "reference")
        for schedule in part.schedules[:SCHEDULES]:
            performance = perform(part, solution, schedule.scenario)
            assert performance.problem is None, (part.code, schedule.name)
            broken = [p.code for p in part.promises if p.judge and judge(p, performance).is_broken]
            assert broken == [], (part.code, schedule.name)


@pytest.mark.parametrize("name", lab_names(with_drafts=True))
def test_the_first_witnesses_of_each_part_expose_their_mutants(name):
    lab = load_lab(name)
    load_solution(lab, lab.parts[0], "reference")
    witnesses = [w for mutant in lab.mutants() if (w := load_witness(lab, mutant)) is not None]
    by_name = {mutant.name: mutant for mutant in lab.mutants()}
    assert witnesses or not any(part.cluster for part in lab.parts)
    for part in lab.parts:
        for witness in [w for w in witnesses if w.part == part.code][:MUTANTS]:
            solution = load_solution(lab, part, witness.solution)
            mutant = by_name[witness.solution.removeprefix("mutant:")]
            assert is_shown_by(lab, witness, solution, mutant), witness.solution


def test_a_mutant_without_a_name_is_refused():
    lab = load_lab("0")
    with pytest.raises(NoSuchThing):
        load_solution(lab, lab.parts[0], "mutant:")
