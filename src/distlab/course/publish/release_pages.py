"""Documentation of a release: removes passages and links about files that students do not have.

Passages for the project only are marked, on pages and in the Makefile::

    <!-- BEGIN UNRELEASED -->
    <!-- END UNRELEASED -->

``BEGIN UNRELEASED before lab 2`` marks one that is removed from releases without lab 2. Also removed are table rows
that begin with a command for an absent lab, or with a link to a removed page, and list items that begin with such a
link. Other links to removed pages become plain text.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection
from pathlib import Path

from distlab.core.errors import DistlabError
from distlab.course.selection.pages import Narrowing
from distlab.grade.project.layout import draft_names, is_displaced
from distlab.grade.project.layout import lab_number as lab_number

Tree = dict[str, bytes]
"""File contents by path."""

UPGRADE_NOTES = "CHANGELOG.md"

_NOTES_FOR_STAFF = re.compile(
    r"(?ms)^\*\*(?:Instructors|Lab authors)\*\*$.*?(?=^\*\*Students|^#|\Z)"
)
"""Upgrade notes that a release omits, because some of them say where an earlier release reveals a solution."""
_NOT_FOR_STUDENTS = (
    "docs/instructors/",
    "docs/labs/kill-matrix.md",
    "docs/museum/lab",
    "docs/benchmarks/",
    "docs/map.svg",
)
_DEMO_LAB = 2
"""The lab that ``make demo`` runs."""
_LINK = re.compile(r"(?<!!)\[([^\[\]]*(?:\[[^\]]*\][^\[\]]*)*)\]\(([^()\s]+)\)")
_ENTRY = re.compile(r"(?:\| *|[-*] )\**" + _LINK.pattern)
"""A table row or list item that begins with a link."""
_UNRELEASED = re.compile(
    r"^(?:#|<!--) BEGIN UNRELEASED\b(?: before lab (\d+))?.*\n((?s:.*?))^(?:#|<!--) END UNRELEASED\b.*\n",
    re.MULTILINE,
)


def documentation(project: Path, through: int, narrowed: Narrowing | None = None) -> Tree:
    """Return the README, the upgrade notes and the docs, without later labs, drafts and text for instructors."""
    is_of_draft = draft_filter(project)
    tree = {
        path: content
        for path, content in files_below(project, project / "docs").items()
        if not path.startswith(_NOT_FOR_STUDENTS)
        and not is_of_draft(path)
        and _first_lab(path, content) <= through
    }
    labs = narrowed.labs if narrowed else range(through + 1)
    tree = narrowed.pages(tree) if narrowed else tree
    readme = (project / "README.md").read_text("utf-8")
    tree["README.md"] = re.sub(r"(?m)^make test\b.*\n", "", readme).encode()
    if (notes := project / UPGRADE_NOTES).is_file():
        tree[UPGRADE_NOTES] = _NOTES_FOR_STAFF.sub("", notes.read_text("utf-8")).encode()
    for path in [path for path in tree if path.endswith(".md")]:
        text = released(tree[path].decode(), labs, path)
        rows = (line for line in text.splitlines(keepends=True) if not _needs_other(line, labs))
        tree[path] = without_links(path, "".join(rows), lambda page: page not in tree).encode()
    tree["mkdocs.yml"] = _navigation((project / "mkdocs.yml").read_text("utf-8"), tree).encode()
    return tree


def _first_lab(path: str, content: bytes) -> int:
    """Return the number of the first lab with which a file of the docs is released."""
    if not path.startswith(("docs/labs/lab", "docs/drawings/lab", "docs/lectures/lab")):
        return -1
    stated = re.search(rb"(?m)^<!-- released with lab (\d+) -->", content)
    return int(stated[1]) if stated else lab_number(path.split("/")[2])


def files_below(project: Path, folder: Path) -> Tree:
    """Return all files below ``folder``, except compiled ones."""
    return {
        file.relative_to(project).as_posix(): file.read_bytes()
        for file in sorted(folder.rglob("*"))
        if file.is_file() and "__pycache__" not in file.parts and file.suffix not in (".pyc", ".so")
    }


def draft_filter(project: Path) -> Callable[[str], bool]:
    """Return a function that tests whether a path, such as ``docs/labs/lab9-redis.md``, belongs to a draft lab."""
    drafts = {
        str(lab_number(name)) for name in draft_names(project) if not is_displaced(name, project)
    }
    return lambda path: not drafts.isdisjoint(re.findall(r"(?:^|/)lab(\d+)", path))


def released(text: str, through: int | Collection[int], name: str) -> str:
    """Remove the marked passages, given the labs' numbers or the last one. A lone marker is a ``DistlabError``."""
    numbers = range(through + 1) if isinstance(through, int) else through

    def passage(found: re.Match[str]) -> str:
        return found[2] if found[1] and int(found[1]) in numbers else ""

    text = _UNRELEASED.sub(passage, text)
    if " UNRELEASED" in text:
        raise DistlabError(f"{name}: BEGIN UNRELEASED and END UNRELEASED must come in pairs")
    return text


def _needs_other(line: str, labs: Collection[int]) -> bool:
    """Return whether the line shows a command that needs an unreleased lab."""
    if re.match(r"(\| `)?make demo\b", line):
        return _DEMO_LAB not in labs
    command = re.match(r"\| `make [^`]*\bLAB=(\d+)", line)
    return command is not None and int(command[1]) not in labs


def without_links(path: str, text: str, is_removed: Callable[[str], bool]) -> str:
    """Return the page at ``path`` without its links to removed pages, and without the entries that begin with one."""

    def is_dead(target: str) -> bool:
        file = target.partition("#")[0]
        return file.endswith(".md") and "://" not in file and is_removed(_joined(path, file))

    kept: list[str] = []
    is_left_out = False
    for line in text.splitlines(keepends=True):
        entry = _ENTRY.match(line)
        is_left_out = is_dead(entry[2]) if entry else is_left_out and line.startswith("  ")
        if not is_left_out:
            kept.append(line)
    return _LINK.sub(lambda link: link[1] if is_dead(link[2]) else link[0], "".join(kept))


def _joined(page: str, target: str) -> str:
    parts = page.split("/")[:-1]
    for step in target.split("/"):
        if step == "..":
            parts = parts[:-1]
        elif step != ".":
            parts.append(step)
    return "/".join(parts)


def _navigation(text: str, tree: Tree) -> str:
    """Return mkdocs.yml without the removed pages and the headings that they leave empty."""
    lines = text.splitlines(keepends=True)
    begin = next(n for n, line in enumerate(lines) if line.startswith("nav:")) + 1
    end = next(
        n for n in range(begin, len(lines)) if lines[n].strip() and not lines[n].startswith(" ")
    )
    kept: list[str] = []
    for line in reversed(lines[begin:end]):
        page = re.search(r"([\w./-]+\.md)\s*$", line)
        indent = len(line) - len(line.lstrip())
        if page is not None and f"docs/{page[1]}" not in tree:
            continue
        is_heading = line.rstrip().endswith(":")
        below = len(kept[-1]) - len(kept[-1].lstrip()) if kept else 0
        if is_heading and below <= indent:
            continue
        kept.append(line)
    return "".join([*lines[:begin], *reversed(kept), *lines[end:]])
