"""Runs distlab with unrelated modules on the path, and in a locale that is not UTF-8."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from distlab.cli.student.docs import _server
from tests.command_line import output_of

pytestmark = pytest.mark.system

ROOT = Path(__file__).resolve().parents[2]
FOREIGN = "raise SystemExit('imported an unrelated module')"


def test_unrelated_modules_do_not_hide_the_project_from_workers(tmp_path: Path) -> None:
    project = tmp_path / "project"
    (project / "labs").mkdir(parents=True)
    for name in ("grading", "solutions"):
        (project / name).symlink_to(ROOT / name)
    for name in ("grading", "labs", "solutions", "tools"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "__init__.py").write_text(FOREIGN)
        (project / f"{name}.py").write_text(FOREIGN)
    options = ("--part=0a", "--solution=reference", "--runs=1", "--jobs=1")
    output_of(project, "grade", *options, PYTHONPATH=f"{tmp_path}:{ROOT / 'src'}")


def test_an_unrelated_module_does_not_hide_the_site_builder(tmp_path: Path) -> None:
    (tmp_path / "tools.py").write_text(FOREIGN)
    subprocess.run([sys.executable, *_server(ROOT), "--help"], cwd=tmp_path, check=True)


def test_a_program_can_import_its_own_tools_module(tmp_path: Path) -> None:
    (tmp_path / "tools.py").write_text("OWN = 1")
    (tmp_path / "grading.py").write_text(FOREIGN)
    code = f"import sys, distlab; sys.path.append({str(ROOT)!r}); import grading, tools; tools.OWN"
    subprocess.run([sys.executable, "-c", code], cwd=tmp_path, check=True)


@pytest.mark.parametrize(("argument", "restarts"), [("café".encode(), True), (b"caf\xe9", False)])
def test_files_are_utf8_and_the_terminal_keeps_its_encoding(
    argument: bytes, restarts: bool
) -> None:
    # Few machines have a Latin-1 locale installed, so the program simulates one.
    code = (
        "import os, sys; from distlab.cli import main, program\n"
        "sys.getfilesystemencoding = lambda: 'iso8859-1'\n"
        "program.run = lambda: print(sys.flags.utf8_mode, sys.stdout.encoding)\n"
        "main()"
    )
    environment = {
        k: v for k, v in os.environ.items() if k not in ("PYTHONUTF8", "PYTHONIOENCODING")
    }
    output = subprocess.check_output([sys.executable, "-c", code, argument], env=environment)
    assert (output == b"1 iso8859-1\n") == restarts
    environment["PYTHONUTF8"] = "0"
    output = subprocess.check_output([sys.executable, "-c", code, argument], env=environment)
    assert (output == b"1 iso8859-1\n") == restarts
    environment.pop("DISTLAB_ROOT", None)
    outside = subprocess.check_output([sys.executable, "-c", code], env=environment, cwd="/")
    assert b"iso8859" not in outside
    init = subprocess.check_output([sys.executable, "-c", code, "init"], env=environment, cwd="/")
    assert init == b"1 iso8859-1\n"
