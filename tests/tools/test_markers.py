"""The markers divide the tests by what they use, and CI allows no skipped test."""

import re

import pytest

from tests.interpreter import run_python
from tools import markers, skips
from tools.steps import ROOT

pytestmark = pytest.mark.system

USES = """
import os, socket, subprocess, threading
import pytest

@pytest.fixture
def server():
    with socket.create_server(("127.0.0.1", 0)):
        yield

def test_nothing(): pass
def test_program(): subprocess.run(["true"])
def test_shell(): os.system("true")
def test_fixture(server): pass
def test_thread():
    thread = threading.Thread(target=subprocess.run, args=[["true"]])
    thread.start()
    thread.join()

@pytest.mark.system
def test_marked(server): pass
@pytest.mark.system
def test_listed(server): pass
"""
SKIPS = {
    "in the test": "def test(): pytest.skip('no Node.js')",
    "by a mark": "@pytest.mark.skipif(True, reason='no Node.js')\ndef test(): pass",
    "in a fixture": "@pytest.fixture\ndef node(): pytest.skip('no Node.js')\ndef test(node): pass",
    "at import": "pytest.importorskip('no_node_js')",
    "expected failure": "@pytest.mark.xfail\ndef test(): assert False",
}


def pytest_on(project, file, source, *options, code=0, **variables):
    settings = "[pytest]\ntestpaths = tests/quick\nmarkers =\n system\n protects"
    listed = 'points = ["test_a.py::test_listed"]'
    for name, text in {"pytest.ini": settings, markers.PROTECTING: listed, file: source}.items():
        (project / name).parent.mkdir(parents=True, exist_ok=True)
        (project / name).write_text(text)
    plugins = ("-p", "tools.markers", "-p", "tools.skips")
    command = ("-m", "pytest", *plugins, *options, str(project))
    return run_python(*command, code=code, **variables).stdout


def names(outcome, output):
    return re.findall(rf"^{outcome} \S*::test_(\w+)", output, re.M)


def test_an_unmarked_test_may_not_start_a_program_or_open_a_socket(tmp_path):
    output = pytest_on(tmp_path, "tests/test_a.py", USES, "-rA", code=1)
    assert names("FAILED", output) == ["program", "shell", "fixture", "thread"]
    assert "This test opens a socket, so mark it with @pytest.mark.system." in output


def test_a_quick_test_needs_no_marker(tmp_path):
    assert "7 passed" in pytest_on(tmp_path, "tests/quick/test_a.py", USES)


def test_a_listed_test_is_in_the_gate(tmp_path):
    output = pytest_on(tmp_path, "tests/test_a.py", USES, "-rA", "-m", "system and protects")
    assert names("PASSED", output) == ["listed"]


def test_every_entry_of_the_list_matches_a_system_test():
    """Otherwise, renaming a test would silently take it out of the gate."""
    listed = markers.protecting(ROOT)
    files = {file for entry in listed for file in ROOT.glob(f"{entry.partition('::')[0]}*")}
    paths = [str(file) for file in sorted(files) if file.name.startswith("test_")]
    command = ("-m", "pytest", "--collect-only", "--quiet", "-m", "system and protects", *paths)
    tests = run_python(*command).stdout.splitlines()
    assert [entry for entry in listed if not any(one.startswith(entry) for one in tests)] == []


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
