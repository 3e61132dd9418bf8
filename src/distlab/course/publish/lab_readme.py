"""Generates the ``README.md`` in each directory of ``labs/``, which says which files belong to which part.

A README is built from the skeletons and the lab's definition, so it cannot reveal a solution. It is not part of
:func:`~distlab.course.publish.skeleton.derived_tree`, whose other callers need only code and import no graders.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from itertools import groupby
from pathlib import Path

from distlab.course.publish.first_task import first_function
from distlab.course.teaching.route import in_route_order
from distlab.grade.lab import Lab, Part
from distlab.grade.project.layout import TUTORIAL, lab_argument
from distlab.grade.solution import load_definition

README = "README.md"

_STUB_LABEL = re.compile(rb"""(?:raise NotImplementedError\(\s*["']|# TODO )\d*(\w+)""")
"""The start of a placeholder. Its group is the part's code, without the lab's number."""


def with_readmes(project: Path, tree: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the files of ``labs/`` with a README for each lab that does not provide its own in ``given/``."""
    labs: dict[str, dict[str, bytes]] = {}
    for path, content in tree.items():
        name, _, file = path.partition("/")
        labs.setdefault(name, {})[file] = content
    completed = dict(tree)
    for name, files in labs.items():
        # Some file systems ignore case.
        if README.lower() not in map(str.lower, files):
            completed[f"{name}/{README}"] = _readme(project, name, files).encode()
    return completed


def _readme(project: Path, name: str, files: Mapping[str, bytes]) -> str:
    try:
        lab = load_definition(name)
    except Exception:
        # One unfinished lab must not block the others' skeletons. Every command that uses it reports the error.
        return f"# {name}\n\nThis lab is unfinished.\n"
    title = lab.title if name == TUTORIAL else f"Lab {lab.number}: {lab.title}"
    lines = [
        f"# {title}",
        "",
        "Read a part's handout, and then replace its stubs (`raise NotImplementedError` and `# TODO`)",
        "with your code. Run the commands in the directory that contains `labs/`.",
        "Put helpers that several parts share into a new module, such as `helpers.py`.",
        "",
    ]
    rest = set(files)
    for part in in_route_order(lab.parts, lab.name_of):
        edited = _files_to_edit(part, files)
        lines += _entry(project, lab, part, edited)
        rest -= set(edited)
    provided = {file for file in rest if (project / "grading" / name / "given" / file).is_file()}
    if provided:
        lines += ["", "## Provided files", ""]
        lines += ["Read these files, but do not edit them: the grader uses its own copies.", ""]
        lines.append(_listed(sorted(provided)))
    if others := sorted(rest - provided):
        lines += ["", "## Other files", "", "No part has a stub in these files.", ""]
        lines.append(_listed(others))
    return "\n".join(lines) + "\n"


def _files_to_edit(part: Part, files: Mapping[str, bytes]) -> list[str]:
    """Return the part's files that have its stubs, or all its files if no stub names the part."""
    graded = [f"{module}.py" for module in part.modules]
    code = part.code.encode()
    with_stubs = [file for file in graded if code in _STUB_LABEL.findall(files.get(file, b""))]
    return with_stubs or graded


def _entry(project: Path, lab: Lab, part: Part, edited: Iterable[str]) -> list[str]:
    title = part.title
    if (project / "docs" / part.page.partition("#")[0]).is_file():
        title = f"[{title}](../../docs/{part.page})"
    lines = [f"- **{lab.name_of(part)}: {title}**", f"  - Edit {_listed(edited)}."]
    if part.steps:
        lines += ["  - Follow the handout's steps:", *_steps(part)]
    elif first := first_function(lab.name, part.code):
        module, _, function = first.partition(".")
        lines.append(f"  - Begin with `{function}` in `{module}.py`.")
    return [*lines, f"  - Run `make grade LAB={lab_argument(lab.name)} PART={part.code.lower()}`."]


def _steps(part: Part) -> Iterator[str]:
    for number, step in enumerate(part.steps, 1):
        functions = named_functions([*step.writes, *step.extends])
        yield f"    {number}. {step.title}" + (f": {functions}." if functions else ".")


def named_functions(names: Iterable[str]) -> str:
    """List functions with their files, in Markdown. ``names`` are full names, such as ``wal.Wal.append``."""
    groups = []
    for module, group in groupby(names, lambda name: name.partition(".")[0]):
        *others, last = (f"`{name.rpartition('.')[2]}`" for name in group)
        functions = f"{', '.join(others)} and {last}" if others else last
        groups.append(f"{functions} in `{module}.py`")
    return (", and " if len(groups) == 2 else "; ").join(groups)


def _listed(files: Iterable[str]) -> str:
    return ", ".join(f"`{file}`" for file in files)
