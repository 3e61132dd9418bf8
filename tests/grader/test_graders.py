"""Test the graders: correct solutions pass, every mutant is caught, and skeletons are reported as not started.

Both solutions and the mutants get the students' budget. The variants get no random runs, and those of the later
labs are in ``test_later_variants.py``.
"""

from collections import Counter
from functools import cache

import pytest

from distlab.grade.project.layout import lab_number
from distlab.grade.rules import own_invariants
from distlab.grade.solution import lab_names, load_lab, load_solution, root
from distlab.grader.planted.verify_mutant import Kill, is_shown_by
from distlab.grader.planted.verify_steps import StepsVerified
from distlab.grader.planted.witnesses import load_witness
from distlab.grader.processes.runner import Request, grade
from distlab.grader.reports.result import State
from distlab.grader.reports.sources import Source, read_label
from distlab.grader.selfcheck.verify import SolutionResult, correct_solutions, variants_of, verify
from distlab.grader.stages.adversary import attack_budget
from distlab.grader.stages.known_failures import listed

pytestmark = pytest.mark.system

LABS = lab_names(with_drafts=True)
LATER = [lab for lab in lab_names() if lab_number(lab) > 1]
"""The labs whose variants would make the gate too long."""


@cache
def results(lab: str) -> list[SolutionResult | Kill | StepsVerified]:
    """Verify a lab once for all its tests."""
    return list(verify([lab], runs=None, quick=True, most_variants=0 if lab in LATER else None))


@pytest.mark.parametrize("lab", LABS)
def test_the_solutions_and_the_variants_pass_every_part(lab: str) -> None:
    solutions = [result for result in results(lab) if isinstance(result, SolutionResult)]
    definition = load_lab(lab)
    load_solution(definition, definition.parts[0], "reference")
    programs = {(name, p.code) for name in correct_solutions(definition) for p in definition.parts}
    for part in () if lab in LATER else definition.parts:
        programs |= {(name, part.code) for name in variants_of(definition, part)}
    assert {(a.solution, a.part) for a in solutions} == programs
    assert {v.part for v in definition.variants()} <= {p.code for p in definition.parts}
    wrong = [
        (a.solution, a.part, p.code, p.state, p.unseen or p.broken)
        for a in solutions
        for p in a.accusations
    ]
    assert not wrong


@pytest.mark.parametrize("lab", LABS)
def test_every_step_accepts_the_correct_programs_and_rejects_the_skeleton(lab: str) -> None:
    found = {one.part: one.problems for one in results(lab) if isinstance(one, StepsVerified)}
    assert found == {part.code: () for part in load_lab(lab).parts if part.steps}


@pytest.mark.parametrize("lab", LABS)
def test_every_known_bug_is_caught_by_the_promise_it_breaks(lab: str) -> None:
    kills = [result for result in results(lab) if isinstance(result, Kill)]
    definition = load_lab(lab)
    load_solution(definition, definition.parts[0], "reference")
    assert sorted(kill.mutant for kill in kills) == sorted(bug.name for bug in definition.mutants())
    assert not [
        (kill.mutant, kill.expected, kill.caught_by, kill.accident)
        for kill in kills
        if not kill.is_as_expected
    ]


@pytest.mark.parametrize("lab", LABS)
def test_no_mutant_depends_on_the_seed_to_be_caught(lab: str) -> None:
    """If this test fails, delete the mutant's witness, and run `make regenerate`."""
    saved = {one.bug for one in listed(load_lab(lab)) if one.scenario}
    kills = [result for result in results(lab) if isinstance(result, Kill)]
    for kill in kills:
        source, number = read_label(kill.caught_by.get(kill.expected, ""))
        if source in (Source.RANDOM_RUN, Source.STRESS_RUN):
            assert kill.mutant in saved
        if source is Source.ADVERSARY:
            part = load_lab(lab).part(kill.part)
            assert int(number) <= attack_budget(part, part.runs)[0], kill.mutant


def test_a_bug_that_only_a_random_run_shows_is_caught_with_another_seed() -> None:
    asked = Request(labs=("1",), part="A", seed=27, runs=1, solution="mutant:sizes-of-memory")
    found = {p.broken.found for p in grade(asked).labs[0].parts[0].promises if p.broken}
    assert "run 18 of seed 1" in found


def test_every_skeleton_is_not_started_and_earns_nothing() -> None:
    report = grade(Request(labs=tuple(LABS)))
    states = {p.code: p.state for lab in report.labs for part in lab.parts for p in part.promises}
    assert set(states.values()) == {State.NOT_STARTED}, states
    assert report.earned == 0


@pytest.mark.parametrize("lab", LABS)
def test_every_witness_exposes_its_mutant(lab: str) -> None:
    kills = [result for result in results(lab) if isinstance(result, Kill)]
    assert not [kill.mutant for kill in kills if kill.is_witnessed is False]
    # A mutant without a witness is caught by a unit test or by a dedicated schedule. Both are stored with the lab.
    found = {k.mutant: k.caught_by[k.expected] for k in kills if k.is_witnessed is None}
    assert not {bug: how for bug, how in found.items() if not how.startswith(("exam", "directed"))}


@pytest.mark.parametrize("name", LABS)
def test_the_reference_passes_every_witness(name: str) -> None:
    lab = load_lab(name)
    solution = load_solution(lab, lab.parts[0], "reference")
    witnesses = {mutant.name: load_witness(lab, mutant) for mutant in lab.mutants()}
    solution = load_solution(lab, lab.parts[0], "reference")  # the mutants may have touched it
    assert not [
        name
        for name, witness in witnesses.items()
        if witness and is_shown_by(lab, witness, solution)
    ]


@pytest.mark.parametrize("name", LABS)
def test_mutants_and_schedules_have_unique_names(name: str) -> None:
    """The command line and the results identify mutants and schedules by name."""
    lab = load_lab(name)
    load_solution(lab, lab.parts[0], "reference")
    for names in (
        [bug.name for bug in lab.mutants()],
        # One variant may be listed for two parts.
        [name for name, _ in {(variant.name, id(variant.by)) for variant in lab.variants()}],
        *([directed.name for directed in part.schedules] for part in lab.parts),
    ):
        assert not [name for name, times in Counter(names).items() if times > 1]


@pytest.mark.parametrize("name", LABS)
def test_no_mutant_replaces_provided_code(name: str) -> None:
    """Provided modules are never reloaded, so the change would leak into the next mutant in the same process."""
    lab = load_lab(name)
    load_solution(lab, lab.parts[0], "reference")
    given = {file.stem for file in (root() / "grading" / name / "given").glob("*.py")}
    assert not [bug.name for bug in lab.mutants() if bug.replaces.partition(":")[0] in given]


@pytest.mark.parametrize("name", LABS)
def test_bugs_and_variants_change_a_module_that_their_part_grades(name: str) -> None:
    """The reference replaces all other modules, so a student with such a bug would keep full points."""
    lab = load_lab(name)
    load_solution(lab, lab.parts[0], "reference")
    assert not [
        (one.name, one.part, one.replaces)
        for one in (*lab.mutants(), *lab.variants())
        if one.replaces.partition(":")[0] not in lab.part(one.part).modules
    ]


@pytest.mark.parametrize("name", LABS)
def test_each_promise_of_each_part_has_a_bug_that_breaks_it(name: str) -> None:
    """Without a mutant, there is no evidence that the promise can fail. Own invariants have their own tests."""
    lab = load_lab(name)
    load_solution(lab, lab.parts[0], "reference")
    promises = {
        (part.code, p.code)
        for part in lab.parts
        for p in part.promises
        if p is not own_invariants.invariants_promise(part.promises)
    }
    assert promises == {(mutant.part, mutant.breaks) for mutant in lab.mutants()}
