"""Every solved file of an earlier release is updated to today's labs, and still defines each name that it uses.

``tests/stored/solved-labs.tar.xz`` has the modules in ``labs/`` and ``solutions/`` of each commit. The names are
checked by Ruff and by importing the modules, so the result does not depend on the update's own analysis.
"""

import subprocess
import sys
from functools import cache

import pytest

from distlab.course.publish.backups import UPDATES
from distlab.course.publish.names import names_in
from distlab.course.publish.release_pages import files_below
from distlab.course.publish.skeleton import without_markers
from distlab.course.updates.delivery import deliver
from distlab.grade.solution import root
from tests.stored import files_of

pytestmark = pytest.mark.parametrize("commit", ["18049dd1", "c48411b7", "000ae998", "1356c527"])

IMPORT_ALL = """
import importlib, pathlib, sys
for path in sys.argv[1:]:
    module = importlib.import_module(path.removesuffix(".py").replace("/", "."))
    assert pathlib.Path(path).samefile(module.__file__)
"""


@cache
def stored(commit):
    return files_of("solved-labs", f"{commit}/")


def skeletons(commit):
    return {path: text for path, text in stored(commit).items() if path.startswith("labs/")}


@pytest.mark.system
@pytest.mark.parametrize("solution", ["reference", "alternative"])
def test_every_solved_file_still_defines_the_names_that_it_uses(tmp_path, commit, solution):
    deliver(skeletons(commit), tmp_path)
    deliver(skeletons(commit), tmp_path / UPDATES)  # a real release has the originals in its packs
    solved = []
    for path, text in stored(commit).items():
        if f"/{solution}/" in path:
            solved.append(path.replace("solutions/", "labs/").replace(f"/{solution}/", "/"))
            (tmp_path / solved[-1]).write_text(without_markers(text.decode()))
    assert len(solved) > 100

    done = deliver(files_below(root(), root() / "labs"), tmp_path)

    ruff = ["-m", "ruff", "check", "--isolated", "--target-version=py311", "--select=F821,F822"]
    for check in (ruff, ["-B", "-c", IMPORT_ALL]):
        result = subprocess.run(
            [sys.executable, *check, *solved], cwd=tmp_path, capture_output=True, text=True
        )
        assert result.returncode == 0, result.stdout + result.stderr
    kept = {file.path: file.conflict for file in done.changed_by_both if file.merged is None}
    # The alternative solutions rewrite the skeletons' own lines, so their files may be kept as they are.
    may_be_kept = solved if solution == "alternative" else ()
    assert {path: reason for path, reason in kept.items() if path not in may_be_kept} == {}


def test_the_skeletons_keep_their_names_for_updaters_that_do_not_check_them(commit):
    for path, old in skeletons(commit).items():
        if (new := (root() / path).read_bytes()) != old:
            removed = names_in(old.decode()).defined.keys() - names_in(new.decode()).defined.keys()
            assert not removed, path
