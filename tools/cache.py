"""Caches the results of long computations in .cache/ until their inputs change. `make clean` removes them.

Only successful results are cached, so a failure is reproduced and reported every time.
"""

import contextlib
import hashlib
import json
import platform
import re
import shutil
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from importlib.metadata import distributions
from pathlib import Path

from distlab.atomic_files import write_atomically
from distlab.grade.solution import lab_names, load_definition

ROOT = Path(__file__).resolve().parent.parent
FOLDERS = (
    "benchmarks",
    "docs",
    "exams",
    "grading",
    "labs",
    "solutions",
    "src",
    "tests",
    "tools",
    "workbench",
)
PAST = ROOT / ".cache" / "passed"
"""The directory of cached test results, with one file per test file."""
DEBIAN = Path("/var/lib/dpkg/status")
"""Debian's package database. It changes whenever a program that tests may use, such as a browser, is installed."""
_WORD = re.compile(rb"\w+")
_LAB = re.compile(rb"\blab\d+")
_OF_LAB = re.compile(r"(?:grading|labs|solutions)/(lab\d+)_|tests/labs/test_(lab\d+)_")
_TESTS = re.compile(r"tests/.*\b(test_\w+)\.py")


def folder_for(name: str, inputs: str) -> Path:
    """Return the cache directory for ``name``, after emptying it if its inputs have changed."""
    folder = ROOT / ".cache" / name
    stamp = folder / "inputs"
    if not stamp.is_file() or stamp.read_text() != inputs:
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        stamp.write_text(inputs)
    return folder


def kept(name: str, inputs: str, make: Callable[[Path], None]) -> Path:
    """Return a cached directory, calling ``make`` to fill it unless a complete one exists for these inputs."""
    folder = folder_for(name, inputs)
    whole, begun = folder / "whole", folder / "begun"
    if not whole.exists():
        shutil.rmtree(begun, ignore_errors=True)
        make(begun)
        begun.rename(whole)
    return whole


def past_of(test_file: str) -> dict[str, tuple[float, str]]:
    """Return each test's last duration and the input hash with which it passed, as stored by ``tools/passed.py``."""
    with contextlib.suppress(OSError, ValueError):
        past: dict[str, tuple[float, str]] = json.loads((PAST / f"{test_file}.json").read_text())
        return past
    return {}


def add_to_past(test: str, seconds: float, passed_with: str) -> None:
    """Store a test's duration, and the input hash with which it has last passed."""
    test_file = test.partition("::")[0]
    past = past_of(test_file) | {test: (round(seconds, 2), passed_with)}
    write_atomically(PAST / f"{test_file}.json", json.dumps(past).encode())


def forget(test_files: Iterable[str]) -> None:
    """Drop the stored results of these files."""
    for test_file in test_files:
        (PAST / f"{test_file}.json").unlink(missing_ok=True)


def with_changed_inputs(inputs: Mapping[str, str]) -> list[str]:
    """Return the test files whose inputs no longer have these hashes. Their tests may have seen either state."""
    now = Tree(ROOT)
    return [file for file, before in inputs.items() if now.inputs_of_tests(file) != before]


def inputs_of(lab: str) -> str:
    """Return :meth:`Tree.inputs_of_lab` for the current state of the project."""
    return Tree(ROOT).inputs_of_lab(lab, ungraded_paths())


def ungraded_paths() -> tuple[str, ...]:
    """Return the prefixes of the paths that only the labs' running systems use."""
    paths: list[str] = []
    for name in lab_names():
        paths += load_definition(name).ungraded_paths
    return tuple(paths)


class Tree:
    """A snapshot of the hashes of the project's source files."""

    def __init__(self, root: Path) -> None:
        # The output of the running check may go to a file here, such as nohup.out.
        top = (file for file in root.glob("*") if file.suffix not in (".log", ".out", ".tsv"))
        found = [*top, *(f for name in FOLDERS for f in (root / name).rglob("*"))]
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
        """The words that occur in each test directory's files."""
        self._named: dict[str, set[str]] = defaultdict(set)
        """For each lab, such as ``lab3``, the labs that its files and tests mention."""
        for path, text in files.items():
            if path.startswith("tests/"):
                self._words[path.rpartition("/")[0]] |= {w.decode() for w in _WORD.findall(text)}
            if lab := _lab_of(path):
                self._named[lab] |= {name.decode() for name in _LAB.findall(text)}

    def inputs_of_lab(self, lab: str, ungraded: tuple[str, ...] = ()) -> str:
        """Return a hash of everything that can affect this lab's grading results.

        The hash covers distlab except for its command-line interface, the lab, the labs that it mentions, the
        Python version and the installed packages.
        """
        folders = ("src/", "labs/", "grading/", "solutions/")
        unused = ("src/distlab/cli/", *ungraded)
        seen = (p for p in self._hashes if p.startswith(folders) and not p.startswith(unused))
        return self._hash(self._without_other_labs(lab.partition("_")[0], seen))

    def inputs_of_tests(self, test: str) -> str:
        """Return a hash of everything, apart from timing, that can affect the tests in this file.

        The hash covers distlab, shared test code, the directories that neighboring tests mention, the Python
        version and the installed packages. For a lab's tests, it excludes the labs that this lab does not
        mention.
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
        """Drop the paths of labs that ``lab`` does not mention, directly or indirectly. Keep all if ``lab`` is
        empty.
        """
        seen, unread = set[str](), {lab}
        while unread:
            seen.add(one := unread.pop())
            unread |= self._named[one] - seen
        return (path for path in paths if not lab or not (of := _lab_of(path)) or of in seen)

    def _hash(self, paths: Iterable[str]) -> str:
        lines = [*self._installed, *(f"{self._hashes[path]} {path}" for path in paths)]
        return hashlib.sha256("\n".join(lines).encode()).hexdigest()


def _lab_of(path: str) -> str:
    """Return the lab to which a file or test belongs, such as ``lab3``, or an empty string."""
    found = _OF_LAB.match(path)
    return (found[1] or found[2]) if found else ""
