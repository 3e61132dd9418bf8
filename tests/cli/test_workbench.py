"""The workbench runs where there are no processes: it imports only what Python has in a browser."""

import base64

import pytest

from distlab.cli.workbench import opened
from tests.interpreter import run_python

WITHOUT = """
import subprocess  # pdb needs it, and in a browser it does without _posixsubprocess
import sys
for name in ("resource", "fcntl", "termios", "_multiprocessing", "_posixsubprocess", "zmq"):
    sys.modules[name] = None
import distlab.cli.workbench
"""


@pytest.mark.system
def test_the_workbench_imports_only_modules_available_in_a_browser() -> None:
    run_python("-c", WITHOUT)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
def test_a_module_is_opened_as_editors_save_it(encoding: str) -> None:
    content = base64.b64encode("# Größe\r\nx = 1\r\n".encode(encoding)).decode()
    assert opened("lab0_rpc", "echo.py", content).files == {"lab0_rpc/echo.py": "# Größe\nx = 1\n"}
