"""A node reuses the lab that its fork server has imported, but reads the student's files itself."""

import pickle
import shutil
import subprocess
import sys

import pytest

from distlab.grade.project.layout import lab_names, root

pytestmark = pytest.mark.system

LAB = "lab0_rpc"

SUPERVISOR = f"""
import pickle, sys
from distlab.grade.solution import load_definition, load_whole
from distlab.live.supervision.launch_spec import program_of
load_whole(load_definition("{LAB}"), "own", is_prior=True)
sys.stdout.buffer.write(pickle.dumps(program_of(int)))
"""

NODE = f"""
import importlib, pathlib, pickle, sys
from distlab.cli.clusters.preloading import prepare
from distlab.live.process.node import set_up_imports
prepare("{LAB}")
before = {{name: module for name, module in sys.modules.items() if "{LAB}." in name}}
assert {{name.partition(".")[0] for name in before}} == {{"grading", "labs"}}
program = pickle.load(sys.stdin.buffer)
helper = pathlib.Path(program.cwd, "labs", "{LAB}", "helper.py")
helper.write_text("SAVED = 'after the start'")
set_up_imports(program)
kept = {{sys.modules.get(name) is module for name, module in before.items()}}
sys.stdout.buffer.write(pickle.dumps((kept, importlib.import_module("labs.{LAB}.helper").SAVED)))
"""


def python(script, folder, given=b""):
    command = ["env", f"DISTLAB_ROOT={folder}", sys.executable, "-P", "-c", script]
    return subprocess.run(
        command, cwd=folder, input=given, stdout=subprocess.PIPE, check=True
    ).stdout


@pytest.fixture
def project(tmp_path):
    for top in ("labs", "grading", "solutions"):
        shutil.copytree(root() / top / LAB, tmp_path / top / LAB)
    return tmp_path


def test_a_node_keeps_the_definition_and_sees_a_file_that_was_saved_later(project):
    answer = python(NODE, project, python(SUPERVISOR, project))
    assert pickle.loads(answer) == ({True}, "after the start")


def test_a_node_discards_the_definition_of_another_project(project):
    answer = python(NODE, root(), python(SUPERVISOR, project))
    assert pickle.loads(answer) == ({False}, "after the start")


@pytest.mark.parametrize("lab", lab_names())
def test_the_fork_server_has_one_thread_and_none_of_the_students_modules(lab):
    script = f"""
import os, sys, threading
from distlab.cli.clusters.preloading import prepare
prepare("{lab}")
assert "grading.{lab}" in sys.modules
files = [getattr(module, "__file__", None) or "" for module in list(sys.modules.values())]
folders = tuple(os.path.abspath(top) + os.sep for top in ("labs", "solutions"))
print(threading.active_count(), [file for file in files if file.startswith(folders)])
"""
    assert python(script, root()) == b"1 []\n"
