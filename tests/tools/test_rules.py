"""Each rule in pyproject.toml detects a deliberate violation."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.system

ROOT = Path(__file__).resolve().parents[2]
BIN = Path(sys.executable).parent


def banned(path: str, code: str) -> list[str]:
    """The messages with which ruff refuses this code in a file of that name."""
    options = ["--select=TID251", "--output-format=concise", "--no-cache"]
    result = subprocess.run(
        [str(BIN / "ruff"), "check", *options, "--stdin-filename", path, "-"],
        check=False,
        capture_output=True,
        cwd=ROOT,
        input=code,
        text=True,
    )
    assert result.returncode in (0, 1), result.stderr
    return [line for line in result.stdout.splitlines() if "TID251" in line]


@pytest.mark.parametrize(
    "code",
    [
        "import time\n",
        "from time import monotonic\n",
        "import random\n",
        "import threading\n",
        "import asyncio\n",
        "import os.path\n",
        "import zmq\n",
        "import distlab.sim\n",
        "from distlab.grade import promise\n",
    ],
)
def test_node_code_may_not_bypass_the_node_api(code: str) -> None:
    assert len(banned("labs/lab0_rpc/client.py", code)) == 1
    assert len(banned("solutions/lab0_rpc/reference/client.py", code)) == 1
    assert len(banned("solutions/lab0_rpc/alternative/client.py", code)) == 1
    assert banned("grading/lab0_rpc/promises.py", code) == []
    assert banned("src/distlab/live/supervision/run.py", code) == []


def test_a_ban_says_what_to_use_instead() -> None:
    (message,) = banned("labs/lab0_rpc/client.py", "import time\n")
    assert "self.now" in message


def test_node_code_may_use_the_core_and_pure_modules() -> None:
    code = "import collections\nimport math\nfrom distlab.core import Node\n"
    assert banned("labs/lab0_rpc/client.py", code) == []


def broken_contracts(tree: Path) -> set[str]:
    """The names of the contracts that import-linter finds broken in a copy of the project."""
    program = "import sys; from importlinter.cli import lint_imports_command as main; main()"
    result = subprocess.run(
        [sys.executable, "-c", program, "--no-cache"],
        check=False,
        capture_output=True,
        cwd=tree,
        env={"PYTHONPATH": str(tree / "src"), "COLUMNS": "200"},
        text=True,
    )
    assert "Contracts: " in result.stdout, result.stdout + result.stderr
    return {line.removesuffix(" BROKEN") for line in result.stdout.splitlines() if "BROKEN" in line}


@pytest.fixture
def tree(tmp_path: Path) -> Path:
    """Create a copy of the package that has every layer."""
    shutil.copy(ROOT / "pyproject.toml", tmp_path)
    package = tmp_path / "src" / "distlab"
    shutil.copytree(ROOT / "src" / "distlab", package)
    for layer in ("core", "faults", "trace", "sim", "explore", "live", "check", "grade", "cli"):
        (package / layer).mkdir(exist_ok=True)
        (package / layer / "__init__.py").touch()
    return tmp_path


def test_the_layer_contracts_hold(tree: Path) -> None:
    assert broken_contracts(tree) == set()


@pytest.mark.parametrize(
    ("module", "imported", "contract"),
    [
        ("core", "distlab.trace", "arrows point one way"),
        ("faults", "distlab.trace", "arrows point one way"),
        ("sim", "distlab.live", "arrows point one way"),
        ("explore", "distlab.sim", "arrows point one way"),
        ("check", "distlab.sim", "arrows point one way"),
        ("grade/runs", "distlab.cli", "arrows point one way"),
        ("grade/runs", "distlab.grader", "arrows point one way"),
        ("grader/engine", "distlab.course", "arrows point one way"),
        ("grader/reports", "distlab.grader.engine", "the layers of the grader"),
        ("grade/project", "distlab.grade.lab", "the layers of the kit"),
        ("course/publish", "distlab.course.classroom", "the layers of the course"),
        ("core", "networkx", "core needs the standard library"),
        ("grade/runs", "labs.lab0_rpc", "nothing in distlab imports labs"),
        ("grade/runs", "grading", "nothing in distlab imports labs"),
    ],
)
def test_an_import_against_the_layer_order_is_detected(
    tree: Path, module: str, imported: str, contract: str
) -> None:
    (tree / "src" / "distlab" / module / "__init__.py").write_text(f"import {imported}\n")
    (broken,) = broken_contracts(tree)
    assert broken.startswith(contract)


def test_a_package_outside_the_layers_is_found(tree: Path) -> None:
    (tree / "src" / "distlab" / "utils").mkdir()
    (tree / "src" / "distlab" / "utils" / "__init__.py").touch()
    (broken,) = broken_contracts(tree)
    assert broken.startswith("arrows point one way")
