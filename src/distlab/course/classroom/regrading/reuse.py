"""Grades only the parts of a resubmission whose inputs have changed.

The kernel reports which files are opened while a part is graded (inotify), so a submission cannot hide an input.
"""

from __future__ import annotations

import ctypes
import hashlib
import os
import struct
import sys
from collections.abc import Sequence
from contextlib import closing
from typing import Any

from msgspec.structs import replace

from distlab import __version__
from distlab.course.classroom.work import PartInputs, Work
from distlab.grade.lab import Lab
from distlab.grade.project.layout import lab_names, root
from distlab.grader.processes.cache_files import file_digest
from distlab.grader.processes.runner import Children, Request, grade, lint_warnings, parts_of
from distlab.grader.reports.result import LabResult, PartResult, Report, State

_FIRST_OPEN = 0x80000020  # IN_ONESHOT | IN_OPEN


class _WatchedChildren(Children):
    unopened: set[str]
    """The files that certainly no child or sandbox has opened. A file that cannot be watched counts as opened."""

    def ask(self, *arguments: Any, **options: Any) -> Any:
        libc, files, self.unopened = ctypes.CDLL(None), self.unopened, set()
        if (queue := libc.inotify_init1(os.O_NONBLOCK | os.O_CLOEXEC)) < 0:
            return super().ask(*arguments, **options)
        with os.fdopen(queue, "rb", buffering=0) as events:
            ids = {f: libc.inotify_add_watch(queue, bytes(root() / f), _FIRST_OPEN) for f in files}
            answer = super().ask(*arguments, **options)
            opened = {event[0] for event in struct.iter_unpack("iIII", events.read(1 << 20) or b"")}
        if -1 not in opened:  # -1 reports lost events
            self.unopened = {file for file in files if ids[file] >= 0 and ids[file] not in opened}
        return answer


def grade_changes(request: Request, work: Work) -> tuple[Report, dict[str, PartInputs]]:
    """Grade like :func:`grade`. Also return the inputs of each result that may be reused, by part name."""
    files = sorted(str(f.relative_to(root())) for f in root().glob("labs/**/*") if f.is_file())

    def inputs_of(lab: Lab, result: PartResult, opened: Sequence[str]) -> PartInputs:
        is_failing = not result.is_passed and not result.is_not_started
        warnings = lint_warnings(lab, lab.part(result.code), work.prior, result.modules, is_failing)
        digests = [file_digest(root() / file) for file in opened]
        everything = repr((work.settings_key, sys.version, files, digests, warnings))
        return tuple(opened), hashlib.sha256(everything.encode()).hexdigest()

    labs, reusable = [], {}
    with closing(_WatchedChildren()) as children:
        for lab in map(request.lab, request.labs or lab_names()):
            results = []
            for part in parts_of(lab, request.part):
                result, inputs = work.earlier.get(lab.name_of(part), (None, ((), "")))
                if result is None or inputs != inputs_of(lab, result, inputs[0]):
                    children.unopened = set(files)
                    only = replace(request, labs=(lab.name,), parts=(part.code,))
                    (result,) = grade(only, children=children).labs[0].parts
                    inputs = inputs_of(lab, result, sorted(set(files) - children.unopened))
                if not result.fault and all(p.state is not State.STUCK for p in result.promises):
                    reusable[lab.name_of(part)] = inputs
                results.append(result)
            labs.append(LabResult(lab.number, lab.name, lab.title, tuple(results)))
    spent = sum(part.seconds for lab in labs for part in lab.parts)
    return Report(tuple(labs), __version__, work.seed, "own", work.prior, seconds=spent), reusable
