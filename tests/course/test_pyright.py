"""pyright, the type checker of VS Code, reports nothing in the files that a student has not edited yet.

Install it with ``pip install -r requirements-ci.lock``. It needs Node.js.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from distlab.course.publish.skeleton import Style, derived_tree

pytest.importorskip("pyright")

PROJECT = Path(__file__).resolve().parents[2]


@pytest.mark.system
@pytest.mark.parametrize("style", Style)
def test_skeletons_have_no_errors_or_warnings(tmp_path, style):
    tree = derived_tree(PROJECT / "grading", style)
    for path, content in tree.items():
        file = tmp_path / "labs" / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
    settings = {"include": ["labs"], "typeCheckingMode": "standard"}
    (tmp_path / "pyrightconfig.json").write_text(json.dumps(settings))
    command = [sys.executable, "-m", "pyright", "--outputjson", "--pythonpath", sys.executable]
    env = os.environ | {"PYRIGHT_PYTHON_IGNORE_WARNINGS": "1"}  # do not look for a newer version
    done = subprocess.run(
        command, cwd=tmp_path, env=env, capture_output=True, text=True, check=False
    )
    report = json.loads(done.stdout)
    assert report["generalDiagnostics"] == []
    assert report["summary"]["filesAnalyzed"] == sum(path.endswith(".py") for path in tree)
