"""Test the graders: correct solutions pass, every mutant is caught, and skeletons are reported as not started.

The references and the mutants get the students' budget. The variants and the alternative
solutions get no random runs; tests/labs/test_alternatives.py grades the alternatives in full.
"""

from collections import Counter
from functools import cache

import msgspec
import pytest

from distlab.course.teaching.route import tracks
from distlab.grade.project.layout import SHIPPED, lab_number
from distlab.grade.rules import own_invariants
from distlab.grade.solution import lab_names, load_definition, load_lab, load_solution, root
from distlab.grader.planted.verify_mutant import Kill, is_shown_by
from distlab.grader.planted.witnesses import load_witness
from distlab.grader.processes.children import answers
from distlab.grader.processes.request import GradePart
from distlab.grader.processes.runner import Request, grade
from distlab.grader.reports.result import State
from distlab.grader.reports.sources import Source, read_label
from distlab.grader.selfcheck.verify import SolutionResult, correct_solutions, variants_of, verify
from distlab.grader.stages.adversary import attack_budget
from distlab.grader.stages.known_failures import listed
from tools.cache import folder_for, inputs_of

LABS = lab_names(with_drafts=True)
LATER = [lab for lab in LABS if lab in SHIPPED and lab_number(lab) > 5]
"""Our labs after the core path. The first tier has only the sample of tests/labs/test_sample.py for them."""
VERIFIED = [pytest.param(lab, marks=[pytest.mark.nightly] * (lab in LATER)) for lab in LABS]


@cache
def results(lab: str) -> list[SolutionResult | Kill]:
    """Verify a lab once for all its tests. A successful result is cached until its inputs change."""
    inputs = inputs_of(lab)
    file = folder_for(f"graders/{lab}", inputs) / "results.json"
    if file.exists():
        solutions, kills = msgspec.json.decode(
            file.read_bytes(), type=tuple[list[SolutionResult], list[Kill]]
        )
        return [*solutions, *kills]
    found = list(verify([lab], runs=None, quick=True, brief=["alternative"], most_variants=1))
    solutions = [result for result in found if isinstance(result, SolutionResult)]
    kills = [result for result in found if isinstance(result, Kill)]
    is_good = all(a.is_clean for a in solutions) and all(kill.is_as_expected for kill in kills)
    if is_good and inputs_of(lab) == inputs:  # the inputs did not change during the run
        file.write_bytes(msgspec.json.encode((solutions, kills)))
    return found


@pytest.mark.parametrize("lab", VERIFIED)
def test_the_solutions_and_the_last_variant_pass_every_part(lab: str) -> None:
    solutions = [result for result in results(lab) if isinstance(result, SolutionResult)]
    definition = load_lab(lab)
    load_solution(definition, definition.parts[0], "reference")
    programs = {(name, p.code) for name in correct_solutions(definition) for p in definition.parts}
    for part in definition.parts:
        programs |= {(name, part.code) for name in variants_of(definition, part)[-1:]}
    assert {(a.solution, a.part) for a in solutions} == programs
    wrong = [
        (a.solution, a.part, p.code, p.state, p.unseen or p.broken)
        for a in solutions
        for p in a.accusations
    ]
    assert not wrong


def parts_by_tier():
    """The first tier has the variants of the core parts and of an instructor's own labs."""
    afternoon, core, *_ = tracks()
    for lab in map(load_definition, LABS):
        first, second = [], []
        for part in lab.parts:
            is_first = lab.name not in SHIPPED or lab.name_of(part) in afternoon.parts + core.parts
            (first if is_first else second).append(part.code)
        if first:
            yield pytest.param(lab.name, first, id=f"{lab.name}-core")
        if second:
            yield pytest.param(lab.name, second, id=f"{lab.name}-others", marks=pytest.mark.nightly)


@pytest.mark.timeout(0)
@pytest.mark.parametrize(("name", "codes"), list(parts_by_tier()))
def test_the_other_variants_break_no_promise(name, codes):
    lab = load_definition(name)
    load_solution(lab, lab.parts[0], "reference")
    asks = []
    for code in codes:
        others = variants_of(lab, lab.part(code))[:-1]
        asks += [GradePart(name, code, each, runs=0) for each in others]
    assert asks or lab.is_capstone or name not in SHIPPED
    assert {variant.part for variant in lab.variants()} <= {part.code for part in lab.parts}
    wrong = []
    for ask, answer in answers(asks):
        result = SolutionResult(name, ask.part, ask.solution, answer.result)
        wrong += [(ask.solution, ask.part, p.code, p.broken) for p in result.accusations]
    assert not wrong


@pytest.mark.parametrize("lab", VERIFIED)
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


@pytest.mark.parametrize("lab", VERIFIED)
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


@pytest.mark.nightly
def test_every_skeleton_is_not_started_and_earns_nothing() -> None:
    report = grade(Request(labs=tuple(LABS)))
    states = {p.code: p.state for lab in report.labs for part in lab.parts for p in part.promises}
    assert set(states.values()) == {State.NOT_STARTED}, states
    assert report.earned == 0


@pytest.mark.parametrize("lab", VERIFIED)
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
        if p.title != own_invariants.TITLE
    }
    assert promises == {(mutant.part, mutant.breaks) for mutant in lab.mutants()}
