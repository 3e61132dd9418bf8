"""A test's result does not depend on the labs and solutions that other tests have loaded."""

import pytest

from tests.interpreter import run_python

pytestmark = pytest.mark.system

PRELUDE = """
import importlib, sys
import pytest
from distlab.grade.solution import load_lab, load_solution

def load(name):
    lab = load_lab("2")
    return load_solution(lab, lab.part("D1"), name)

def solution_of(module):
    return sys.modules[module].__file__.split("/")[-2]
"""
FILES = {
    "at_import": """
load("alternative")
from labs.lab2_log import raft

def test_the_files_solution_is_loaded():
    assert sys.modules["labs.lab2_log.raft"] is raft
    assert solution_of("labs.lab2_log.raft") == "alternative"
""",
    "in_tests": """
from labs.lab3_scheduler import scheduling  # another lab, which nothing has loaded

@pytest.mark.parametrize("name", ["reference", "alternative"])
def test_a_grader_uses_the_tests_own_solution(name):
    solution = load(name)
    from grading.lab2_log.shared import record_log
    assert record_log.Raft is solution.module("raft").Raft
    assert solution_of("labs.lab2_log.raft") == name

def test_no_solution_is_left():
    with pytest.raises(ModuleNotFoundError):
        importlib.import_module("labs.lab2_log.raft")
    assert sys.modules["labs.lab3_scheduler.scheduling"] is scheduling
""",
    "in_a_capstone": """
@pytest.mark.parametrize("turn", range(2))
def test_a_module_that_loads_earlier_labs_does_so_again(turn):
    load_lab("12")
    importlib.import_module("grading.lab12_pipeline.system.fakes")
    importlib.import_module("labs.lab2_log.raft")
""",
    "in_a_fixture": """
@pytest.fixture(scope="module")
def raft():
    return load("reference").module("raft")

@pytest.mark.parametrize("turn", range(2))
def test_a_shared_fixtures_solution_returns(raft, turn):
    assert importlib.import_module("labs.lab2_log.raft") is raft
    load("alternative").module("raft")
""",
}


@pytest.mark.parametrize("step", [1, -1], ids=["forward", "backward"])
def test_files_pass_in_any_order(tmp_path, step):
    files = [tmp_path / f"test_{name}.py" for name in FILES]
    for file, source in zip(files, FILES.values(), strict=True):
        file.write_text(PRELUDE + source)
    done = run_python("-m", "pytest", "-p", "tools.lab_imports", *map(str, files[::step]))
    assert "8 passed" in done.stdout
