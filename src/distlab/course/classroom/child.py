"""The child process that grades one submission. It reads a task from stdin and writes the result to stdout.

The submission's files are written over the skeletons in a temporary project, so that missing files count as not
started. The submission never runs in this process: further child processes grade the parts and run the program in
a sandbox.
"""

from __future__ import annotations

import contextlib
import os
import resource
import signal
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from types import FrameType
from typing import NoReturn

import msgspec

from distlab.course.assignments.loading import course_points
from distlab.course.classroom.own_tests import Bonus, bonus
from distlab.course.classroom.points.own_modules import graded_again
from distlab.course.classroom.regrading.reuse import grade_changes
from distlab.course.classroom.time_limits import grade_within
from distlab.course.classroom.work import Graded, Task
from distlab.grade.project.layout import root
from distlab.grader.failures.counterexample import Counterexample
from distlab.grader.processes.external_files import external_files
from distlab.grader.processes.runner import Request
from distlab.grader.pytest_tests.student_tests import is_own_test
from distlab.grader.reports.result import PartResult, Report
from distlab.grader.sandbox.confine import die_with_parent, level
from distlab.live.system.rlimits import lower

LARGEST_TRACE = 1 << 20
"""The maximum size of a trace that is returned with the result, in bytes."""

MEMORY_LIMIT = 6 << 30
"""Address space of each grading process, in bytes, in case a submission's output makes it grow."""


@contextlib.contextmanager
def task_project() -> Iterator[tuple[Task, Path]]:
    """Read the task, limit this process, and make a temporary project with the submission the current one."""
    die_with_parent()
    signal.signal(signal.SIGTERM, _stop_once)
    lower(resource.RLIMIT_AS, MEMORY_LIMIT)
    task = msgspec.json.decode(sys.stdin.buffer.read(), type=Task)
    work = task.work
    # Descendants inherit the limit; half is reserved for the grader's other processes.
    if work.memory_limit:
        lower(resource.RLIMIT_DATA, (work.memory_limit << 20) // 2)
    project = root()
    with tempfile.TemporaryDirectory(prefix="distlab-", ignore_cleanup_errors=True) as folder:
        place = Path(folder)
        make_project(task, project, place)
        os.environ["DISTLAB_ROOT"] = folder
        yield task, place


def main() -> int:
    with task_project() as (task, place):
        work = task.work
        request = Request(
            labs=work.labs,
            part=work.part,
            seed=work.seed,
            prior=work.prior,
            runs=work.runs,
            isolation="sealed",
            jobs=1,
            points=course_points(work.labs),
        )
        limit = work.time_limit  # the parts share it, so their results depend on each other
        deadline = time.monotonic() + limit if limit else None
        report, used = (grade_within(request, limit), {}) if limit else grade_changes(request, work)
        again = graded_again(report, request, deadline) if work.tries_own_modules else {}
        found = [
            msgspec.json.decode(file.read_bytes(), type=Counterexample)
            for file in sorted(place.glob(".distlab/runs/*.json"))
        ]
        traces = {
            file.name.removesuffix(".trace.jsonl"): file.read_text(encoding="utf-8")
            for file in sorted(place.glob(".distlab/runs/*.trace.jsonl"))
            if file.stat().st_size <= LARGEST_TRACE
        }
        with_tests = {p.partition("/")[0] for p, text in work.files.items() if is_own_test(p, text)}
        tested = [lab.name for lab in report.labs if lab.name in with_tests]
        extra = {name: bonus(name) for name in tested if work.own_tests}
    extra = {name: Bonus(b.points, b.remark.translate(_HARMFUL)) for name, b in extra.items()}
    report = msgspec.structs.replace(clean(report), isolation=level())
    again = msgspec.convert(cleaned(msgspec.to_builtins(again)), dict[str, PartResult])
    answer = Graded(report, found, _burnt(), traces, extra, again, used, external_files())
    sys.stdout.buffer.write(msgspec.json.encode(answer))
    return 0


def _stop_once(number: int, frame: FrameType | None) -> NoReturn:
    """Stop as on Ctrl-C, and ignore further signals so that the temporary folder is removed completely."""
    signal.signal(number, signal.SIG_IGN)
    raise KeyboardInterrupt


def make_project(task: Task, project: Path, place: Path) -> None:
    """Make the project: skeletons, the submission's files over them, and links to the graders and solutions."""
    for name in ("grading", "solutions"):
        (place / name).symlink_to((project / name).resolve())
    if (project / "course.toml").is_file():  # a submission's files all go into labs/
        (place / "course.toml").write_bytes((project / "course.toml").read_bytes())
    for files in (task.skeletons, task.work.files):
        for path, content in files.items():
            file = place / "labs" / path
            if file.is_dir() or any(above.is_file() for above in file.parents):
                continue  # a file in place of a folder, or the reverse
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)


_HARMFUL = dict.fromkeys(
    [n for n in (*range(32), *range(127, 160), *range(0x202A, 0x202F), *range(0x2066, 0x206A)) if chr(n) not in "\t\n"],
    "\N{REPLACEMENT CHARACTER}",
)  # fmt: skip
"""A ``str.translate`` table that replaces control characters and text-direction characters with U+FFFD."""


def clean(report: Report) -> Report:
    """Replace harmful characters in the report's strings, some of which come from the submission."""
    return msgspec.convert(cleaned(msgspec.to_builtins(report)), Report)


def cleaned(value: object) -> object:
    match value:
        case str():
            return value.translate(_HARMFUL)
        case dict():
            return {cleaned(key): cleaned(one) for key, one in value.items()}
        case list() | tuple():
            return [cleaned(one) for one in value]
    return value


def _burnt() -> float:
    """Return the CPU seconds used by this process and its finished children."""
    spent = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.process_time() + spent.ru_utime + spent.ru_stime


if __name__ == "__main__":
    sys.exit(main())
