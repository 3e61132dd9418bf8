"""Results of long computations, kept in .cache/ until anything changes that went into them. `make clean` removes them.

Rule: only what is as it should be is stored here, so that a failure is computed, and seen, each time.
"""

import contextlib
import hashlib
import json
import platform
import re
import shutil
from collections import defaultdict
from collections.abc import Callable, Iterable
from importlib.metadata import distributions
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
FOLDERS = (
    "benchmarks",
    "docs",
    "grading",
    "labs",
    "solutions",
    "src",
    "tests",
    "tools",
    "workbench",
)
PAST = ROOT / ".cache" / "passed"
"""A file for each file of tests."""
DEBIAN = Path("/var/lib/dpkg/status")
"""Changes whenever a program is installed, such as the browser or the database that tests use."""
_WORD = re.compile(rb"\w+")
_LAB = re.compile(rb"\blab\d+")
_OF_LAB = re.compile(r"(?:grading|labs|solutions)/(lab\d+)_|tests/labs/test_(lab\d+)_")
_TESTS = re.compile(r"tests/.*\b(test_\w+)\.py")


def folder_for(name: str, inputs: str) -> Path:
    """The folder of the result of that name: empty, unless the last one was made from the same inputs."""
    folder = ROOT / ".cache" / name
    stamp = folder / "inputs"
    if not stamp.is_file() or stamp.read_text() != inputs:
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        stamp.write_text(inputs)
    return folder


def kept(name: str, inputs: str, make: Callable[[Path], None]) -> Path:
    """The folder that ``make`` fills, whole: one whose making was interrupted, or failed, is made anew."""
    folder = folder_for(name, inputs)
    whole, begun = folder / "whole", folder / "begun"
    if not whole.exists():
        shutil.rmtree(begun, ignore_errors=True)
        make(begun)
        begun.rename(whole)
    return whole


def past_of(test_file: str) -> dict[str, tuple[float, str]]:
    """Test -> seconds that it took last, and its inputs if it passed; see ``tools/passed.py``, which writes this."""
    with contextlib.suppress(OSError, ValueError):
        past: dict[str, tuple[float, str]] = json.loads((PAST / f"{test_file}.json").read_text())
        return past
    return {}


def inputs_of(lab: str) -> str:
    """What :meth:`Tree.inputs_of_lab` says at this moment."""
    return Tree(ROOT).inputs_of_lab(lab)


class Tree:
    """All that somebody wrote in the project, as it is at one moment."""

    def __init__(self, root: Path) -> None:
        found = [*root.glob("*"), *(f for name in FOLDERS for f in (root / name).rglob("*"))]
        files = {
            file.relative_to(root).as_posix(): file.read_bytes()
            for file in sorted(found)
            if file.is_file() and file.suffix != ".pyc"
        }
        self._installed = [
            f"{platform.python_version()} {platform.platform()}",
            str(DEBIAN.stat().st_mtime_ns if DEBIAN.exists() else ""),
            *sorted(f"{found.name}={found.version}" for found in distributions()),
        ]
        self._hashes = {path: hashlib.sha256(text).hexdigest() for path, text in files.items()}
        self._words: dict[str, set[str]] = defaultdict(set)
        """Folder of tests -> words in its files."""
        self._named: dict[str, set[str]] = defaultdict(set)
        """``lab3`` -> labs that its files and its tests name."""
        for path, text in files.items():
            if path.startswith("tests/"):
                self._words[path.rpartition("/")[0]] |= {w.decode() for w in _WORD.findall(text)}
            if lab := _lab_of(path):
                self._named[lab] |= {name.decode() for name in _LAB.findall(text)}

    def inputs_of_lab(self, lab: str) -> str:
        """A hash of everything that can change what grading this lab says.

        That is distlab without its commands, which nothing imports; the lab, and labs that it names; Python and all
        that is installed.
        """
        folders, commands = ("src/", "labs/", "grading/", "solutions/"), "src/distlab/cli/"
        seen = (p for p in self._hashes if p.startswith(folders) and not p.startswith(commands))
        return self._hash(self._without_other_labs(lab.partition("_")[0], seen))

    def inputs_of_tests(self, test: str) -> str:
        """A hash of everything that can change whether the tests in this file pass, if no clock can.

        That is distlab, what tests share, and folders that files beside this one name; where it tests a lab, no other
        lab than it names; Python and all that is installed.
        """
        words = self._words[test.rpartition("/")[0]]
        if "grading" in words:  # graders load the solutions
            words = words | {"solutions"}
        unseen = tuple(f"{name}/" for name in FOLDERS if name not in ("src", "tests", *words))
        seen = (
            path
            for path in self._hashes
            if not path.startswith(unseen)
            and (path == test or not (other := _TESTS.match(path)) or other[1] in words)
        )
        return self._hash(self._without_other_labs(_lab_of(test), seen))

    def _without_other_labs(self, lab: str, paths: Iterable[str]) -> Iterable[str]:
        """Those of no lab, of this one, and of labs that it names, directly or not; all where it is none."""
        seen, unread = set[str](), {lab}
        while unread:
            seen.add(one := unread.pop())
            unread |= self._named[one] - seen
        return (path for path in paths if not lab or not (of := _lab_of(path)) or of in seen)

    def _hash(self, paths: Iterable[str]) -> str:
        lines = [*self._installed, *(f"{self._hashes[path]} {path}" for path in paths)]
        return hashlib.sha256("\n".join(lines).encode()).hexdigest()


def _lab_of(path: str) -> str:
    """``lab3``, for its files and tests; or nothing."""
    found = _OF_LAB.match(path)
    return (found[1] or found[2]) if found else ""
