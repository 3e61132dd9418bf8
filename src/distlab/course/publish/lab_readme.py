"""Generates the ``README.md`` in each directory of ``labs/``, which says which files belong to which part.

A README is built from the skeletons and the lab's definition, so it cannot reveal a solution. It is not part of
:func:`~distlab.course.publish.skeleton.derived_tree`, whose other callers need only code and import no graders.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from pathlib import Path

from distlab.course.publish.first_task import first_function
from distlab.course.selection.code import files_to_read
from distlab.course.teaching.route import handout_of, in_route_order
from distlab.grade.lab import Lab, Part
from distlab.grade.project.layout import TUTORIAL, lab_argument
from distlab.grade.solution import load_definition

README = "README.md"

_STUB_LABEL = re.compile(rb"""(?:raise NotImplementedError\(\s*["']|# TODO )\d*(\w+)""")
"""The start of a placeholder. Its group is the part's code, without the lab's number."""


def with_readmes(
    project: Path,
    tree: Mapping[str, bytes],
    assigned: Collection[str] = (),
    selection: Collection[str] | None = None,
) -> dict[str, bytes]:
    """Return the files of ``labs/`` with a README for each lab that does not provide its own in ``given/``.

    It begins with the ``assigned`` parts, and leaves out those that are not in the ``selection``.
    """
    completed = dict(tree)
    for name in dict.fromkeys(path.partition("/")[0] for path in tree):
        # Some file systems ignore case.
        if f"{name}/{README}".lower() not in map(str.lower, tree):
            text = _readme(project, name, tree, assigned, selection)
            completed[f"{name}/{README}"] = text.encode()
    return completed


def _readme(
    project: Path,
    name: str,
    tree: Mapping[str, bytes],
    assigned: Collection[str],
    selection: Collection[str] | None,
) -> str:
    try:
        lab = load_definition(name)
    except Exception:
        # One unfinished lab must not block the others' skeletons. Every command that uses it reports the error.
        return f"# {name}\n\nThis lab is unfinished.\n"
    title = lab.title if name == TUTORIAL else f"Lab {lab.number}: {lab.title}"
    parts = in_route_order(lab.parts, lab.name_of)
    if selection is not None and name != TUTORIAL:
        parts = [part for part in parts if lab.name_of(part) in selection]
    if not parts:
        return f"# {title}\n\nAnother lab imports these files. You need not edit them.\n"
    parts.sort(key=lambda part: lab.name_of(part) not in assigned)
    files = {path.partition("/")[2]: tree[path] for path in tree if path.startswith(f"{name}/")}
    lines = [f"# {title}", "", *_systems(project, lab, parts, tree, files), ""]
    lines += [
        "Read a part's handout, and then replace its stubs (`raise NotImplementedError` and `# TODO`)",
        "with your code. Put helpers that several parts share into a new module, such as `helpers.py`.",
        "Run the commands in the directory that contains `labs/`.",
        "",
    ]
    rest = set(files)
    for part in parts:
        edited = _files_to_edit(part, files)
        lines += _entry(lab, part, edited)
        rest -= set(edited)
    provided = {file for file in rest if (project / "grading" / name / "given" / file).is_file()}
    if provided:
        lines += ["", "## Provided files", ""]
        lines += [
            "The grader uses its own copies of these files, so editing them changes no grade.",
            "",
        ]
        lines.append(_listed(sorted(provided)))
    if others := sorted(rest - provided):
        lines += [
            "",
            "## Other files",
            "",
            "These files are complete, or belong to parts that are not listed above.",
            "",
        ]
        lines.append(_listed(others))
    return "\n".join(lines) + "\n"


def _systems(
    project: Path,
    lab: Lab,
    parts: Sequence[Part],
    tree: Mapping[str, bytes],
    files: Mapping[str, bytes],
) -> Iterator[str]:
    """Yield a table with a row for each handout."""
    handouts: dict[str, list[Part]] = {}
    for part in parts:
        handouts.setdefault(handout_of(lab.number, part), []).append(part)
    yield from ("| Handout | Parts | Edit | Read |", "|---|---|---|---|")
    for page, its_parts in handouts.items():
        title, file = its_parts[0].title, project / "docs" / page
        if file.is_file():
            heading = re.search(r"(?m)^# (?:[^:\n]*\d[^:\n]*: )?(.*)", file.read_text("utf-8"))
            title = f"[{heading[1] if heading else title}](../../docs/{page})"
        edit = dict.fromkeys(name for part in its_parts for name in _files_to_edit(part, files))
        read = {f"{module}.py" for part in its_parts for module in part.modules} - edit.keys()
        read.update(p.partition("/")[2] for p in files_to_read(project, lab, its_parts, tree))
        names = ", ".join(map(lab.name_of, its_parts))
        yield f"| {title} | {names} | {_listed(edit)} | {_listed(sorted(read))} |"


def _files_to_edit(part: Part, files: Mapping[str, bytes]) -> list[str]:
    """Return the part's files that have its stubs, or all its files if no stub names the part."""
    graded = [f"{module}.py" for module in part.modules]
    code = part.code.encode()
    with_stubs = [file for file in graded if code in _STUB_LABEL.findall(files.get(file, b""))]
    return with_stubs or graded


def _entry(lab: Lab, part: Part, edited: Iterable[str]) -> list[str]:
    lines = [f"- **{lab.name_of(part)}: {part.title}**", f"  - Edit {_listed(edited)}."]
    if first := first_function(lab.name, part.code):
        module, _, function = first.partition(".")
        lines.append(f"  - Begin with `{function}` in `{module}.py`.")
    return [*lines, f"  - Run `make grade LAB={lab_argument(lab.name)} PART={part.code.lower()}`."]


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
