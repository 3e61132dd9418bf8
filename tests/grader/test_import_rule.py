"""An import gets the same points with and without the sandbox; a refused one is reported with the rule and a fix."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

from distlab.grade.loading.import_rule import PACKAGES, RULE, ImportRule
from distlab.grade.solution import lab_names, root
from distlab.grader.lints.import_lint import refused_imports, submission_warnings
from tests.grade.toygrader import HANDLER, grade, promise, reference, tree

LINE = reference().splitlines(keepends=True).index(HANDLER) + 1
FILES = {
    "at_root.py": "",
    "labs/shared.py": "",
    "labs/lab8_other/mine.py": "",
    "labs/lab9_toy/helper.py": "",
    "labs/lab9_toy/größe.py": "",
    "labs/lab9_toy/site/page.py": "",
    "labs/lab9_toy/tools/__init__.py": "from . import inner\n",
    "labs/lab9_toy/tools/inner.py": "from .. import helper\n",
    "labs/lab9_toy/indirect.py": "import mypy_extensions\n",
    "labs/lab9_toy/plot.py": "import matplotlib\n",
}


def project(folder: Path, code: str) -> Path:
    """A correct solution that runs ``code`` in its handler."""
    lines = "".join(f"        {line}\n" for line in code.splitlines())
    tree(folder, reference().replace(HANDLER, lines + HANDLER))
    for name, text in FILES.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text)
    return folder


REFUSED = [
    ("import mypy_extensions", "replace it with your own code"),  # installed for developers only
    ("import importlib; importlib.import_module('at_root')", "Copy the code"),
    ("from .. import shared", "Copy the code"),
    ("from labs.lab9_toy import indirect", "replace it with your own code"),
    ("from labs.shared import VALUE", "Copy the code"),
    ("from labs.lab8_other import mine", "Copy the code"),
    ("import helper", "Import it as labs.lab9_toy.helper"),
    ("__import__('grading.lab9_toy')", "Remove the import"),
    ("from . import größe", "ASCII"),
    ("from .site import page", "Rename 'site'"),
]


@pytest.mark.system
@pytest.mark.parametrize(("code", "fix"), REFUSED[:4])
@pytest.mark.parametrize("isolation", ["plain", "sealed"])
def test_a_refused_import_crashes_with_the_rule(tmp_path, code, fix, isolation):
    result = promise(grade(project(tmp_path, code), isolation=isolation))
    assert result.earned == 0
    assert RULE in result.broken.reason
    assert fix in result.broken.reason


@pytest.mark.parametrize(("code", "fix"), REFUSED)
def test_a_refused_import_is_found_without_running_it(tmp_path, monkeypatch, code, fix):
    monkeypatch.setenv("DISTLAB_ROOT", str(project(tmp_path, code)))
    (found,) = refused_imports("lab9_toy", ["keeper"])
    assert (Path(found.file).stem, found.line) in (("keeper", LINE), ("indirect", 1))
    assert fix in found.text


@pytest.mark.system
def test_the_search_path_at_home_does_not_matter(tmp_path, monkeypatch):
    monkeypatch.setenv("PYTHONPATH", str(project(tmp_path, "import helper") / "labs/lab9_toy"))
    assert RULE in promise(grade(tmp_path)).broken.reason


ALLOWED = f"""
import csv, {", ".join(sorted(PACKAGES))}
from . import helper
from labs import lab9_toy
from labs.lab9_toy.tools import inner
from typing import TYPE_CHECKING
if TYPE_CHECKING:
    import numpy
try:
    import mypy_extensions
except ImportError:
    mypy_extensions = None
assert mypy_extensions is None
import os, sys
if "helper" not in sys.modules:
    sys.path.append(os.path.dirname(__file__))
import helper
"""


@pytest.mark.system
@pytest.mark.parametrize("isolation", ["plain", "sealed"])
def test_allowed_and_optional_imports_work(tmp_path, isolation):
    (project(tmp_path, "") / "labs/lab9_toy/keeper.py").write_text(reference() + ALLOWED)
    report = grade(tmp_path, isolation=isolation)
    assert report.earned == 10, promise(report).broken
    assert not [text for text in report.labs[0].parts[0].warnings if RULE in text]


@pytest.mark.system
@pytest.mark.parametrize("isolation", ["plain", "sealed"])
def test_a_course_can_allow_a_package(tmp_path, isolation):
    project(tmp_path, "import mypy_extensions")
    (tmp_path / "grading/packages.txt").write_text("mypy_extensions  # for the course\n")
    assert grade(tmp_path, isolation=isolation).earned == 10


def distlab(folder: Path, command: str) -> str:
    arguments = [sys.executable, "-m", "distlab", command, "--lab", "9"]
    done = subprocess.run(arguments, cwd=folder, capture_output=True, text=True, check=False)
    return " ".join(done.stdout.split())


@pytest.mark.system
def test_submit_names_refused_imports_and_omitted_modules(tmp_path):
    output = distlab(project(tmp_path, "from labs import shared"), "submit")
    assert f"keeper.py:{LINE}: cannot import 'labs.shared': {RULE}" in output
    assert "labs/shared.py is not submitted" in output
    assert "matplotlib" not in output


@pytest.mark.system
def test_the_rule_applies_to_own_tests(tmp_path):
    (project(tmp_path, "") / "labs/lab9_toy/own_test.py").write_text(
        "import grading.lab9_toy, at_root"
    )
    assert f"cannot import 'at_root': {RULE}" in distlab(tmp_path, "own")


def test_the_skeletons_follow_the_rule():
    assert submission_warnings(root() / "labs" / name for name in lab_names()) == []


def test_every_package_that_all_students_have_is_allowed():
    lock = (root() / "requirements.lock").read_text()
    everywhere = set(re.findall(r"^([\w-]+)==\S+ \\$", lock, re.MULTILINE)) - {"flit-core"}
    renamed = {"pyzmq": "zmq", "markdown-it-py": "markdown_it"}
    rule = ImportRule(root() / "labs/lab0_rpc")
    assert "msgspec" in everywhere
    forbidden = [name for name in everywhere if rule.violation(renamed.get(name, name))]
    assert forbidden == ["crc32c"]  # students must implement this checksum
