"""Chooses the tests of `make check` by the paths of the changed files.

It follows no imports, because an edit of the framework would then select a third of all tests.
"""

import re
import subprocess
from collections.abc import Iterable

from tools.steps import ROOT


def changed_files(since: str = "") -> list[str]:
    """Return the files that changed since the commit ``since``, or since this branch left main if it is empty."""
    base = since or git("merge-base", "HEAD", "main").strip()
    changed = git("diff", "--name-only", "-z", base, "--")
    new = git("ls-files", "-z", "--others", "--exclude-standard")
    return sorted(set((changed + new).split("\0")) - {""})


def git(*words: str) -> str:
    """Return the output of a Git command, or exit with its error."""
    done = subprocess.run(
        ["git", *words], cwd=ROOT, capture_output=True, errors="surrogateescape", check=False
    )
    if done.returncode:
        raise SystemExit(f"git {' '.join(words)} failed: {done.stderr.strip()}")
    return done.stdout


def labs(changed: Iterable[str]) -> list[str]:
    """Return the labs that these files belong to, such as ``lab2``."""
    found = (re.match(r"(?:grading|solutions|labs)/(lab\d+)_", path) for path in changed)
    return sorted({each[1] for each in found if each})


def test_paths(changed: Iterable[str], excluded: Iterable[str]) -> list[str]:
    """Return the changed test files, and the directories of ``tests/`` that mirror the other files."""
    found = set()
    for path in changed:
        if re.fullmatch(r"tests/(\w+/)?test_\w+\.py", path):
            found.add(path)
        elif mirrored := re.match(r"(?:src/distlab|tests)/(\w+)/|(docs|tools)/", path):
            found.add(f"tests/{mirrored[1] or mirrored[2]}")
    found -= set(excluded)
    covered = {*found, *excluded}
    paths = (path for path in found if path.rpartition("/")[0] not in covered)
    return sorted(path for path in paths if path in _with_tests())


def _with_tests() -> set[str]:
    files = [file.relative_to(ROOT) for file in ROOT.glob("tests/**/test_*.py")]
    return {str(path) for file in files for path in (file, file.parent)}
