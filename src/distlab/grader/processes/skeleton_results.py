"""The results of a lab's untouched skeletons, which ``distlab grade`` reports without starting a child.

``distlab skeleton`` grades the skeletons and writes ``grading/LAB/skeleton_results.jsonl``. Its first line is a hash of
distlab's version and of the lab's skeletons, graders and reference solution. Every other line is the result of one
part. The file is ignored if that hash has changed or the file is damaged. In a stored result, ``substituted`` lists
every module that came from the reference solution, because a packed reference differs from more of the skeletons.

The hash omits the framework's code, so that most changes to it need no new files. A test compares the stored results
with a real grading instead.
"""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterable, Mapping
from pathlib import Path

import msgspec

from distlab import __version__
from distlab.grade.project.layout import solutions_folder
from distlab.grade.solution import load_definition
from distlab.grader.processes.cache_files import snapshot
from distlab.grader.reports.result import PartResult

FILE = "skeleton_results.jsonl"

_NEVER_RUN = frozenset({"mutants", "variants", "alternative", "script"})
"""The modules and directories that the grading of a skeleton does not use."""


def file_of(project: Path, lab: str) -> Path:
    return project / "grading" / lab / FILE


def read_results(project: Path, lab: str) -> dict[str, PartResult]:
    """Return the stored results by part code, or nothing if they do not apply to the lab's current files."""
    try:
        stored, _, body = file_of(project, lab).read_bytes().partition(b"\n")
        if stored != _header(lab, _files(project, lab), body):
            return {}
        return {part.code: part for part in msgspec.json.Decoder(PartResult).decode_lines(body)}
    except (OSError, msgspec.DecodeError):
        return {}


def write_results(project: Path, lab: str, results: Iterable[PartResult]) -> None:
    """Store these results for the lab's current files."""
    file_of(project, lab).write_bytes(_encoded(lab, _files(project, lab), results))


def with_skeleton_results(
    project: Path, labs: Iterable[str], tree: Mapping[str, bytes]
) -> dict[str, bytes]:
    """Return a release with the stored results of those ``labs`` that have the same skeletons as the project.

    The results get a new hash, because a release has other files in ``grading/``.
    """
    release = {path: content for path, content in tree.items() if not path.endswith(f"/{FILE}")}
    for lab in labs:
        results = read_results(project, lab)
        if results and _skeletons(lab, tree) == _skeletons(lab, _files(project, lab)):
            release[f"grading/{lab}/{FILE}"] = _encoded(lab, tree, results.values())
    return release


def _skeletons(lab: str, files: Mapping[str, bytes]) -> dict[str, bytes]:
    paths = [path for path in files if path.startswith("labs/") and _is_input(lab, path)]
    return {path: files[path] for path in paths}


def _encoded(lab: str, files: Mapping[str, bytes], results: Iterable[PartResult]) -> bytes:
    body = msgspec.json.Encoder().encode_lines(list(results))
    return _header(lab, files, body) + b"\n" + body


def _header(lab: str, files: Mapping[str, bytes], body: bytes) -> bytes:
    """Return the first line of the file: a hash of the results and of what they depend on."""
    digest = hashlib.sha256(__version__.encode() + body)
    ungraded = load_definition(lab).ungraded_paths
    for path in sorted(files):
        if _is_input(lab, path) and not path.startswith(ungraded):
            digest.update(os.fsencode(path) + hashlib.sha256(files[path]).digest())
    return msgspec.json.encode(digest.hexdigest())


def _files(project: Path, lab: str) -> dict[str, bytes]:
    """Return the contents of the files that the lab's results depend on, by path in the project."""
    folders = {
        f"solutions/{lab}": solutions_folder(lab, project),
        f"grading/{lab}": project / "grading" / lab,
        f"labs/{lab}": project / "labs" / lab,
    }
    if folders[f"solutions/{lab}"] == folders[f"grading/{lab}"]:
        del folders[f"solutions/{lab}"]
    return {
        path: Path(file).read_bytes()
        for name, folder in folders.items()
        for file in snapshot([folder])
        if _is_input(lab, path := name + file.removeprefix(str(folder)))
    }


def _is_input(lab: str, path: str) -> bool:
    top, *below = path.split("/")
    if below[:1] != [lab] or any(name.startswith(".") for name in below):
        return False
    if top == "labs":
        # No grading reads the README, and `distlab init` rewrites its commands.
        return below[1:] != ["README.md"]
    is_code = path.endswith((".py", ".pack"))
    return is_code and _NEVER_RUN.isdisjoint(name.partition(".")[0] for name in below)
