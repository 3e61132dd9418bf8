"""The first two tiers divide the tests between them by fixed rules, and allow no skipped test."""

import re

import pytest

from tests.interpreter import run_python
from tools import skips
from tools.selection import SECOND_TIER
from tools.steps import ROOT

CASES = """
import pytest

@pytest.mark.repetitive
@pytest.mark.parametrize("n", range(9))
def test_repetitive(n): pass

@pytest.mark.parametrize("solution", ["reference", "alternative"])
def test_both(solution): pass

@pytest.mark.parametrize("solution", ["alternative"])
def test_one(solution): pass

@pytest.mark.nightly
def test_slow(): pass

def test_loop(share): print("<", *share(range(9)), ">")
"""
SKIPS = {
    "in the test": "def test(): pytest.skip('no Node.js')",
    "by a mark": "@pytest.mark.skipif(True, reason='no Node.js')\ndef test(): pass",
    "in a fixture": "@pytest.fixture\ndef node(): pytest.skip('no Node.js')\ndef test(node): pass",
    "at import": "pytest.importorskip('no_node_js')",
    "expected failure": "@pytest.mark.xfail\ndef test(): assert False",
}


def pytest_on(project, file, source, *options, code=0, **variables):
    (project / "pytest.ini").write_text("[pytest]\nmarkers =\n nightly\n repetitive\n protects")
    (project / file).parent.mkdir(parents=True, exist_ok=True)
    (project / file).write_text(source)
    plugins = ("-p", "tools.selection", "-p", "tools.skips")
    command = ("-m", "pytest", *plugins, *options, str(project))
    return run_python(*command, code=code, **variables).stdout


def test_each_case_runs_in_one_of_two_tiers(tmp_path):
    def run(marker):
        output = pytest_on(tmp_path, "test_a.py", CASES, "-rA", "-m", marker)
        return re.findall(r"^PASSED .*::test_(.*)", output, re.M), re.findall("< (.*) >", output)

    assert run("not nightly") == (
        ["repetitive[0]", "repetitive[7]", "both[reference]", "one[alternative]", "loop[sample]"],
        ["0 7"],
    )
    others = [f"repetitive[{n}]" for n in (1, 2, 3, 4, 5, 6, 8)]
    assert run("nightly") == (
        [*others, "both[alternative]", "slow", "loop[rest]"],
        ["1 2 3 4 5 6 8"],
    )


def test_a_listed_file_is_in_the_second_tier_except_for_its_protecting_tests(tmp_path):
    source = f"{CASES}@pytest.mark.protects\ndef test_points(): assert False"
    output = pytest_on(tmp_path, "tests/cli/test_play_a.py", source, "-m", "nightly")
    assert "15 passed, 1 deselected" in output


def test_every_listed_pattern_matches_a_file():
    for directory, patterns in SECOND_TIER.items():
        for pattern in patterns.split():
            assert list(ROOT.glob(f"tests/{directory}/test_{pattern}.py")), pattern


PROTECTING = {
    "cli/test_live_data": ["lab_9_keeps_every_write", "lab_2_keeps_its_records"],
    "cli/test_lost_disks": ["no_acknowledged_write_is_lost_silently[2-broker-removed-kill]"],
    "cli/test_reuse": ["an_edit_regrades", "a_file_that_would_now", "options_graders"],
    "cli/test_stored_jobs": [""],
    "cli/test_wheel": ["a_course_has_no_source", "neither_a_course", "the_solutions_are_not"],
    "course/test_class": ["only_what_changed", "a_corrected_data_file", "a_part_is_reused"],
    "course/test_leak_check": [""],
    "grader/test_graders": [
        "the_solutions_and_the_last_variant_pass_every_part[lab2_log]",
        "every_known_bug_is_caught_by_the_promise_it_breaks[lab2_log]",
    ],
    "labs/test_false_alarms": [""],
}
"""For each file, how the names of the tests begin that must never move to the second tier."""


def test_the_first_tier_protects_points_data_and_withheld_files():
    files = [str(ROOT / f"tests/{file}.py") for file in PROTECTING]
    command = ("-m", "pytest", "--collect-only", "--quiet", *files, "-m")
    first, second = (run_python(*command, mark).stdout for mark in ("not nightly", "nightly"))
    for file, names in PROTECTING.items():
        for name in names:
            assert f"{file}.py::test_{name}" in first
            assert f"{file}.py::test_{name}" not in second


@pytest.mark.parametrize("how", SKIPS)
def test_a_skipped_test_fails_in_ci(tmp_path, how):
    source = f"import pytest\n{SKIPS[how]}"
    code = 2 if how == "at import" else 1
    output = pytest_on(tmp_path, "test_a.py", source, code=code, DISTLAB_NO_SKIPS="1")
    assert "CI allows no skipped test" in output


@pytest.mark.parametrize(("file", "is_ci"), [("test_a.py", ""), (next(iter(skips.ALLOWED)), "1")])
def test_a_test_may_be_skipped_outside_ci_or_if_it_is_listed(tmp_path, file, is_ci):
    source = f"import pytest\n{SKIPS['in the test']}"
    assert "1 skipped" in pytest_on(tmp_path, file, source, DISTLAB_NO_SKIPS=is_ci)
