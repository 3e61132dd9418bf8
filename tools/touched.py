"""Finds the modules and tests that import a changed file, directly or indirectly.

The library grimp reads the static imports. This module adds the dependencies that are resolved at run time:
solutions, commands, and the labs and pages that a test loads.
"""

import re
import subprocess
from collections.abc import Iterable
from functools import cache
from pathlib import Path

import grimp

from tools.cache import past_of

ROOT = Path(__file__).resolve().parent.parent
RECENT = 20
"""The number of commits that count as recent."""
_SOLUTION = re.compile(r"(?:grading|solutions)/(lab\w+)/(?:alternative|given|reference)/(.*)")


def changed_files(since: str = "") -> list[str]:
    """Return the files that changed since the commit ``since``, or since this branch left main if it is empty."""
    base = _git("rev-parse", since) if since else _git("merge-base", "HEAD", "main")
    new = _git("ls-files", "--others", "--exclude-standard")
    return sorted({*_git("diff", "--name-only", *base), *new})


def recent_changes() -> tuple[str, list[str]]:
    """Return the current commit, and the files that recent commits and uncommitted work have changed.

    A shallow clone has fewer commits. Outside a clone, both results are empty.
    """
    try:
        commits = _git("rev-list", "--first-parent", f"--max-count={RECENT + 1}", "HEAD")
    except (OSError, subprocess.CalledProcessError):
        return "", []
    return commits[0], changed_files(commits[-1])


def _git(*words: str) -> list[str]:
    done = subprocess.run(["git", *words], check=True, cwd=ROOT, stdout=subprocess.PIPE, text=True)
    return done.stdout.splitlines()


@cache
def _imports() -> grimp.ImportGraph:
    """Build the import graph, including the dependencies that are resolved at run time."""
    graph = grimp.build_graph("distlab", "grading", "labs", "tests", "tools", cache_dir=None)
    pages = {
        page.name: ".".join(page.relative_to(ROOT).with_suffix("").parts)
        for page in (ROOT / "docs").rglob("*.md")
    }
    for page in pages.values():
        graph.add_import(importer="docs", imported=page)
    labs = {m.partition(".")[2].partition("_")[0]: m for m in graph.find_children("grading")}
    by_name = {
        "distlab.cli": "distlab.cli",
        **{lab: f"labs.{lab.partition('.')[2]}" for lab in labs.values()},
    }
    for importer, package in by_name.items():
        for module in graph.find_descendants(package):
            graph.add_import(importer=importer, imported=module)
    # A lab finds its mutants and variants by the names of their files.
    for changed in [
        module for module in graph.modules if re.search(r"\.(mutants|variants)\b", module)
    ]:
        graph.add_import(importer=".".join(changed.split(".")[:2]), imported=changed)
    for module in (m for m in graph.modules if m.startswith("tests.")):
        file = ROOT / f"{module.replace('.', '/')}.py"
        text = f"{file.stem.replace('_', ' ')} {file.read_text()}" if file.exists() else ""
        named = {f"lab{a or b}" for a, b in re.findall(r'\blab(\d+)|load_lab\("(\d+)', text)}
        seen = []
        for lab, package in labs.items():
            if "lab_names" in text or (lab in named and "load_whole" in text):
                seen.append(package)
            elif lab in named and not module.startswith("tests.tools."):  # these use fake labs
                seen += _named_in(text, graph, package) or [package]
        seen += ["distlab.__main__"] * ('"-m", "distlab"' in text)
        if '"docs' in text:
            seen += [pages[name] for name in pages if name in text] or ["docs"]
        for other in seen:
            graph.add_import(importer=module, imported=other)
    return graph


def _named_in(text: str, graph: grimp.ImportGraph, package: str) -> list[str]:
    """Return the lab's subpackages and student modules that a test mentions by name or by part code."""
    words = set(re.findall(r"\w+", text))
    own = graph.find_children(f"labs.{package.partition('.')[2]}")
    found = [module for module in own if module.rpartition(".")[2] in words]
    for folder in graph.find_children(package):
        file = ROOT / folder.replace(".", "/") / "__init__.py"
        parts = re.findall(r'code="(\w+)"', file.read_text()) if file.exists() else []
        quoted = [f'"{part}"' for part in parts] + [f'"--part", "{part.lower()}"' for part in parts]
        if parts and (folder.rpartition(".")[2] in words or any(part in text for part in quoted)):
            found.append(folder)
    return found


def module_of(path: str) -> str:
    """Return a path's module: for example, ``distlab.sim.disk`` for ``src/distlab/sim/disk.py``.

    For other files, return the enclosing package or an empty string. Solutions and given files map to ``labs``.
    """
    file = Path(_SOLUTION.sub(r"labs/\1/\2", path).removeprefix("src/"))
    parts = file.with_suffix("").parts
    while parts and ".".join(parts) not in _imports().modules:
        parts = parts[:-1]
    return ".".join(parts)


def touched_by(paths: Iterable[str]) -> dict[str, int]:
    """Return each affected module's distance in imports from a changed module, closest first."""
    distance = {module: 0 for path in paths if (module := module_of(path))}
    unread = list(distance)
    for module in unread:  # breadth-first search: the loop appends to this list
        for other in sorted(_imports().find_modules_that_directly_import(module)):
            if other not in distance:
                distance[other] = distance[module] + 1
                unread.append(other)
    return distance


def tests_touched(paths: Iterable[str]) -> list[str]:
    """Return the test files that these changes can affect, starting with those most likely to fail.

    Tests named after a changed file or its directory come first. Ties are broken by the number of words shared
    with a changed path, then by import distance, and then by duration.
    """
    changed = [_words(path) for path in paths]

    def order(test: str) -> tuple[bool, int, int, float]:
        own, name = _words(test), _words(test.rpartition("/")[2])
        is_named, common = max((name <= words, len(own & words)) for words in changed)
        return not is_named, -common, tests[test], sum(took for took, _ in past_of(test).values())

    tests = {
        f"{module.replace('.', '/')}.py": far
        for module, far in touched_by(paths).items()
        if module.rpartition(".")[2].startswith("test_")
    }
    return sorted(tests, key=order)


def _words(path: str) -> set[str]:
    """Return the words in a path, without a lab's title: ``lab2_log/groups`` must not match ``test_log_groups``."""
    untitled = re.sub(r"(lab\d+)_\w+/", r"\1/", path)
    return {*re.split(r"\W|_", untitled)} - {"labs", "py", "test", "tests"}
