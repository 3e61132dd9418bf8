"""Grade every part in the sandbox, as for a class. The program runs in another process, but its disk stays here.

An SQLite store keeps its databases in the memory of the sandboxed process.
"""

from __future__ import annotations

from contextlib import closing

import pytest

from distlab.check import Verdict
from distlab.core.errors import HarnessBug
from distlab.grade.costs import CostTest, count
from distlab.grade.lab import UnitTest
from distlab.grade.limits.cpu_limit import RUN_LIMIT
from distlab.grade.runs.perform import perform
from distlab.grade.solution import lab_names, load_lab, load_solution
from distlab.grader.sandbox.solution import UNIT_TEST_LIMIT, load_sandboxed

PARTS = [
    (lab.name, part.code)
    for lab in map(load_lab, lab_names(with_drafts=True))
    for part in lab.parts
]


def broken_unit_tests(
    whose: str, lab_name: str, code: str, promise: str = "", only: str = ""
) -> dict[str, Verdict]:
    """Run unit tests as the grader does, each with its own time limit, and return the failures."""
    lab = load_lab(lab_name)
    part = lab.part(code)
    promises = [known for known in part.promises if promise in ("", known.code)]
    unit_tests = [
        unit_test for known in promises for unit_test in known.unit_tests if only in unit_test.name
    ]
    assert unit_tests or not promise
    failed = {}
    with closing(load_sandboxed(lab, part, whose)) as solution:
        for unit_test in unit_tests:
            with solution.limited(solution.unit_test_limit(unit_test)):
                for module in part.importable:
                    solution.module(module)
                verdict = unit_test.check(solution)
            if not verdict.is_kept:
                failed[unit_test.name] = verdict
    return failed


@pytest.mark.system
@pytest.mark.parametrize(("lab_name", "code"), PARTS)
def test_the_reference_passes_every_unit_test_in_the_sandbox(lab_name: str, code: str) -> None:
    assert broken_unit_tests("reference", lab_name, code) == {}


@pytest.mark.system
@pytest.mark.parametrize(("lab_name", "code"), PARTS)
def test_runs_and_costs_are_the_same_in_the_sandbox(lab_name: str, code: str) -> None:
    lab = load_lab(lab_name)
    part = lab.part(code)
    loads = [
        unit_test
        for one in part.promises
        for unit_test in one.unit_tests
        if isinstance(unit_test, CostTest)
    ]
    found = []
    for load in (load_solution, load_sandboxed):
        with closing(load(lab, part, "reference")) as solution:
            digests = [perform(part, solution, one.scenario).digest for one in part.schedules[:3]]
            with solution.lives_apart():  # as in the grader's check for hidden state
                digests += [perform(part, solution, s.scenario).digest for s in part.schedules[:1]]
            with solution.limited(UNIT_TEST_LIMIT):
                counted = [
                    count(solution, unit_test.cluster, unit_test.load) for unit_test in loads[:1]
                ]
        # Only growth is judged. Data that two objects share counts once, but counts twice if one object has a copy.
        grown = [
            {k: large[k].total() - small[k].total() for k in large} for small, large in counted
        ]
        found.append((digests, grown))
    assert found[0] == found[1]


@pytest.mark.system
@pytest.mark.parametrize(
    ("lab_name", "code", "promise", "mutant", "unit_test"),
    [
        (
            "lab0",
            "C",
            "RPC-S6",
            "moved-timer-keeps-its-span",
            "a timer that is set again belongs to the later request",
        ),
        (
            "lab0",
            "C",
            "RPC-S6",
            "idle-timers-inherit",
            "a timer that is set outside a request belongs to none",
        ),
        (
            "lab0",
            "C",
            "RPC-L3",
            "keeps-who-set",
            "the layer keeps no state for completed operations",
        ),
        ("lab5", "A1", "CH-C1", "remembers-all-keys", "a very large number of distinct keys"),
        ("lab6", "B", "ZK-C2", "keeps-the-ended", "a fault-free workload at 1x and 4x size"),
    ],
)
def test_a_unit_test_that_runs_code_next_to_the_program_can_fail_in_the_sandbox(
    lab_name: str, code: str, promise: str, mutant: str, unit_test: str
) -> None:
    assert broken_unit_tests(f"mutant:{mutant}", lab_name, code, promise, unit_test)[
        unit_test
    ].is_broken


def test_a_timed_test_gives_a_sandboxed_program_little_extra_time() -> None:
    lab = load_lab("lab3")
    timed = UnitTest("an instructor's test of speed", print, is_timed=True)
    with closing(load_sandboxed(lab, lab.part("B"), "reference")) as solution:
        assert solution.unit_test_limit(timed) < 2 * RUN_LIMIT


@pytest.mark.system
def test_a_unit_test_cannot_silently_subclass_a_sandboxed_program() -> None:
    lab = load_lab("lab0")
    with closing(load_sandboxed(lab, lab.part("C"), "reference")) as solution:
        front = solution.module("traced").TracedFront
        with pytest.raises(HarnessBug, match=r"Solution\.extended"):
            type("Mine", (front,), {})


@pytest.mark.system
@pytest.mark.parametrize(
    "whose",
    ["reference", "alternative", "variant:through-a-cursor", "variant:keeps-its-connection"],
)
def test_a_correct_sqlite_store_passes_in_the_sandbox(whose: str) -> None:
    assert broken_unit_tests(whose, "lab4", "B", "DB-S1") == {}


@pytest.mark.system
@pytest.mark.parametrize(
    ("mutant", "unit_test"),
    [
        ("in-two-steps", "a kill before each SQL statement"),
        ("half-when-full", "a database error at each SQL statement"),
        ("forgets-the-way", "forced (heuristic) outcomes"),
        ("journal-in-memory", "SQLite's durability settings"),
    ],
)
def test_a_wrong_sqlite_store_fails_in_the_sandbox(mutant: str, unit_test: str) -> None:
    assert broken_unit_tests(f"mutant:{mutant}", "lab4", "B", "DB-S1", unit_test)[
        unit_test
    ].is_broken
