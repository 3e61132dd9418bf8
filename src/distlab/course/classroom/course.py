"""Defines what to grade for a class (the plan) and each student's results (the records).

Each part of a submission has a key, which is a hash of all inputs of its grade. If a student's earlier record has
results with these keys for all requested parts, the record is reused. Other submissions go to the executor, which
grades their changed parts (:mod:`.regrading.reuse`). A submission that could not be graded because a machine failed
has no key, so it is graded again next time. :mod:`.merging` merges new results into the records.
"""

from __future__ import annotations

import hashlib
import os
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from concurrent.futures import CancelledError, Executor, Future, as_completed
from functools import lru_cache
from pathlib import Path
from typing import Any

import msgspec
from msgspec import Struct
from msgspec.structs import replace

import distlab
from distlab import __version__
from distlab.core.ignored_files import is_litter
from distlab.course.assignments.loading import load_lab
from distlab.course.assignments.model import Assignment
from distlab.course.classroom.own_tests import Bonus
from distlab.course.classroom.regrading.terms import Identity, Terms
from distlab.course.classroom.seeds import Seeds
from distlab.course.classroom.submissions import Submission
from distlab.course.classroom.timestamps.model import Timestamp
from distlab.course.classroom.work import (
    Graded,
    GradingFailed,
    PartInputs,
    Work,
    carry_out,
    decoded,
)
from distlab.grade.project.layout import lab_names, root
from distlab.grader.failures.counterexample import Counterexample
from distlab.grader.processes import hypothesis_version
from distlab.grader.processes.cache_files import file_digest, snapshot
from distlab.grader.processes.external_files import are_unchanged
from distlab.grader.processes.runner import parts_of
from distlab.grader.pytest_tests.student_tests import is_own_test
from distlab.grader.reports.exports import parts_of_all
from distlab.grader.reports.result import PartResult, Report
from distlab.grader.sandbox.confine import level

FORMAT = 1
_SUBMISSION_FIELDS = "left_out", "remarks", "ids", "sources", "group"


class Plan(Struct, frozen=True):
    """Options of a class's grading."""

    seeds: Seeds
    labs: tuple[str, ...] = ()
    part: str = ""
    prior: str = "reference"
    runs: int | None = None
    """The number of random runs per part, or None for the default that students also use."""
    own_tests: bool = False
    """Whether students' own tests earn extra points."""
    time_limit: int = 0
    """Seconds for each submission; 0 for no limit."""
    memory_limit: int = 0
    """Megabytes for each submission; 0 for no limit."""
    assignment: Assignment | None = None
    """The assignment that contains the requested parts, if there is one."""
    tries_own_modules: bool = False
    """Whether parts that fail on our modules are graded again on the student's."""
    omitted: tuple[str, ...] = ()
    """The parts that were added to the selected labs after the class was first graded."""

    @property
    def counted(self) -> tuple[str, ...]:
        """The names of the parts that make up the grade. These are all parts of an assignment, even in a regrading."""
        return self.assignment.parts if self.assignment else tuple(self.parts)

    @property
    def parts(self) -> dict[str, set[str]]:
        """The files of each requested part, by the part's name: ``2D1`` -> ``lab2_log/votes.py``."""
        labs = [load_lab(name) for name in self.labs or lab_names()]
        return {
            f"{lab.number}{part.code}": {f"{lab.name}/{module}.py" for module in part.modules}
            for lab in labs
            for part in parts_of(lab, self.part)
            if f"{lab.number}{part.code}" not in self.omitted
        }

    def origin(self, **known: Any) -> Origin:
        """Return the :class:`Origin` of results that are graded with this plan."""
        budget = f"{self.runs} random schedules a part" if self.runs else "the normal budget"
        how = Origin(release(), str(self.seeds), level(), self.prior, budget)
        return replace(how, **known)

    def work(self, submission: Submission) -> Work:
        """Return the :class:`Work` that grades a submission with this plan."""
        return Work(
            name=submission.name,
            files=submission.files,
            seed=self.seeds.of(submission.group or submission.name),
            labs=self.labs,
            part=",".join(self.parts) if self.omitted else self.part,
            prior=self.prior,
            runs=self.runs,
            own_tests=self.own_tests
            and any(is_own_test(*file) for file in submission.files.items()),
            time_limit=self.time_limit,
            memory_limit=self.memory_limit,
            tries_own_modules=self.tries_own_modules,
        )


class Origin(Struct, frozen=True):
    """The options and the release with which a part was graded."""

    release: str
    seeds: str
    isolation: str
    prior: str
    budget: str = ""
    """A description of the number of runs, or an empty string if it is unknown."""
    key: str = ""
    """Key of the grading: equal keys mean equal results. Empty for results of the first release."""
    work: str = ""
    """Digest of the submission."""
    processor_seconds: float = 0.0
    other: PartResult | None = None
    """If the part was graded both on our modules and on the student's, the result that does not count."""
    on_own_modules: bool = False
    """Whether the result that counts is that of the second grading."""
    inputs: PartInputs | None = None
    external: dict[str, str] = {}
    """The digests of the files that the graders read outside the course's directories, which ``key`` omits."""

    @property
    def is_hidden(self) -> bool:
        """Whether the seeds are secret."""
        return "hidden" in self.seeds


class Adjustment(Struct, frozen=True):
    """The extra points and the late penalty that turn the points for some parts into a grade."""

    title: str
    """The assignment's ID, or else the names of the parts."""
    parts: tuple[str, ...]
    extra: int
    days_late: int
    percent: float

    def applied_to(self, points: int) -> float:
        """Return the grade for these points."""
        return adjusted(points + self.extra, self.percent)


def adjusted(points: int, percent: float) -> float:
    """Return the points that remain after a penalty."""
    return round(points * (100 - percent) / 100, 2)


class Record(Struct, frozen=True):
    """A student's results, and the state of the newest submission."""

    name: str
    slug: str
    key: str
    """The grading key of the newest submission."""
    report: Report | None = None
    """The last result of each part."""
    counterexamples: list[Counterexample] = []
    left_out: tuple[str, ...] = ()
    refused: str = ""
    """Why the newest submission was refused. If this is set, ``report`` comes from earlier submissions."""
    failed: str = ""
    """The distlab error that prevented grading. If this is set, ``report`` comes from earlier submissions."""
    processor_seconds: float = 0.0
    format: int = FORMAT
    work: str = ""
    """Digest of the newest submission."""
    absent: tuple[str, ...] = ()
    """The parts that have no file in the newest submission, which may contain only one lab."""
    origins: dict[str, Origin] = {}
    """The origin of each part's result."""
    earlier: tuple[int, ...] = ()
    """Points of replaced reports, oldest first."""
    written: dict[str, str] = {}
    """The SHA-256 of each derived file when it was written, which is used to detect edits."""
    remarks: tuple[str, ...] = ()
    """Notes for the instructor about the newest submission."""
    ids: tuple[str, ...] = ()
    """The student's IDs on learning platforms, such as ``moodle 12345``."""
    sources: tuple[str, ...] = ()
    """Names of the files or folders that the newest submission was read from."""
    traces: dict[str, str] = {}
    """The trace of each counterexample, by ID. Traces are stored in separate files, not in the record."""
    bonus: dict[str, Bonus] = {}
    """For each lab, the extra points from the latest scoring of the student's own tests."""
    group: str = ""
    """The name of the group that handed in the newest submission, if any."""
    timestamps: dict[str, Timestamp] = {}
    """For each part, the platform's record of the submission that its result comes from."""
    adjustments: tuple[Adjustment, ...] = ()
    """An entry for each grade that had late days or extra points when it was last calculated."""
    terms: tuple[Terms, ...] = ()
    """The lateness and the penalty of each grade, from which ``adjustments`` are derived."""
    identities: dict[str, Identity] = {}
    """Where each of ``ids`` came from."""

    def terms_of(self, parts: Collection[str]) -> Terms | None:
        """Return the terms of the grade for exactly these parts, or None."""
        return next((one for one in self.terms if set(one.parts) == set(parts)), None)

    @property
    def earned(self) -> int:
        return self.report.earned if self.report else 0

    @property
    def parts(self) -> dict[str, PartResult]:
        return parts_of_all([self.report] if self.report else [])

    @property
    def begun(self) -> set[str]:
        """The parts that the student has begun."""
        return {name for name, part in self.parts.items() if not part.is_not_started}

    @property
    def newest(self) -> Origin | None:
        """The origin of the newest result."""
        found = sorted(self.origins.values(), key=lambda one: one.key != self.key)
        return found[0] if found else None


def key_of(work: Work) -> str:
    """Return a hash of all inputs that determine the work's grade."""
    asked = replace(work, files={}, name="", labs=(), part="")
    inputs = asked, Submission(work.name, work.files).digest, release(), level()
    return hashlib.sha256(msgspec.json.encode(inputs)).hexdigest()


def _with_earlier(work: Work, record: Record | None, origins: dict[str, Origin]) -> Work:
    """Add the results that may be reused. A second grading overwrites the counterexamples of the first."""
    results = record.parts if record else {}
    earlier = {
        name: (results[name], origin.inputs)
        for name, origin in origins.items()
        if origin.inputs and not origin.other
        if not (work.tries_own_modules and any(counterexample_ids([results[name]])))
    }
    return replace(work, settings_key=key_of(replace(work, files={})), earlier=earlier)


@lru_cache(maxsize=1)
def release() -> str:
    """Return distlab's version, with a hash of its source, the graders, the solutions and Hypothesis's version."""
    total = hashlib.sha256(hypothesis_version.installed().encode())
    for folder in (Path(distlab.__file__).parent, root() / "grading", root() / "solutions"):
        for file in sorted(map(Path, snapshot([folder]))):
            name = file.relative_to(folder).as_posix()
            if not is_litter(name):
                total.update(os.fsencode(f"{name}\0{file_digest(file)}"))
    return f"{__version__}+{total.hexdigest()[:12]}"


def grade_class(
    submissions: Sequence[Submission],
    plan: Plan,
    executor: Executor,
    known: Callable[[Submission], Record | None] = lambda submission: None,
) -> Iterator[Record]:
    """Grade submissions; yields each record as it is ready. ``known`` returns a student's earlier record."""
    waiting: dict[Future[bytes], list[Record]] = {}
    in_flight: dict[bytes, Future[bytes]] = {}  # equal work, such as a group's, is done only once
    parts = plan.parts
    for submission in submissions:
        if submission.refused:
            yield _record(submission, "", refused=submission.refused)
            continue
        work = plan.work(submission)
        key = key_of(work)
        absent = tuple(p for p, files in parts.items() if files.isdisjoint(submission.files))
        times = dict.fromkeys(parts, submission.timestamp) if submission.timestamp else {}
        newest = replace(_record(submission, key), absent=absent, timestamps=times)
        if record := known(submission):
            current = {n: one for n, one in record.origins.items() if are_unchanged(one.external)}
            newest = replace(newest, origins=current)
        work = _with_earlier(work, record, newest.origins)
        if record is not None and work.own_tests and record.key != key:
            record = None  # only the student's own tests may have changed
        if record is not None and parts.keys() <= record.begun.intersection(absent) | {
            part for part, origin in newest.origins.items() if origin.key == key
        }:
            fields = *_SUBMISSION_FIELDS, "key", "work", "absent", "timestamps", "refused", "failed"
            yield replace(record, **{name: getattr(newest, name) for name in fields})
            continue
        if (task := msgspec.json.encode((key, work.earlier))) not in in_flight:
            in_flight[task] = executor.submit(carry_out, msgspec.json.encode(work))
        waiting.setdefault(in_flight[task], []).append(newest)
    in_flight.clear()
    for future in as_completed(waiting):
        for newest in waiting.pop(future):
            yield _outcome(newest, future, plan)


def _outcome(newest: Record, future: Future[bytes], plan: Plan) -> Record:
    try:
        graded = decoded(future.result())
    except (GradingFailed, CancelledError, msgspec.DecodeError) as error:
        return replace(newest, failed=str(error) or type(error).__name__)
    except Exception as error:  # a worker has died; each executor raises another class
        return replace(newest, failed=f"{type(error).__name__}: {error}"[:300])
    return _done(newest, graded, plan)


def _record(submission: Submission, key: str, refused: str = "") -> Record:
    facts = {name: getattr(submission, name) for name in _SUBMISSION_FIELDS}
    work = submission.digest
    return Record(submission.name, submission.slug, key, refused=refused, work=work, **facts)


def counterexample_ids(parts: Iterable[PartResult]) -> set[str]:
    """Return the IDs of the counterexamples that these results refer to."""
    return {p.broken.counterexample for part in parts for p in part.promises if p.broken}


def _done(newest: Record, graded: Graded, plan: Plan) -> Record:
    """Create the record of a graded submission, removing the seed if it is secret."""
    report, found = graded.report, graded.counterexamples
    parts, again = parts_of_all([report]), graded.on_own_modules
    if plan.tries_own_modules:  # a second grading that was no better has left counterexamples too
        used = counterexample_ids([*parts.values(), *again.values()])
        found = [one for one in found if one.id in used]
    if plan.seeds.is_hidden:
        report = replace(report, seed=0)
        found = [replace(one, seed=0) for one in found]
    origin = plan.origin(
        isolation=report.isolation,
        key=newest.key,
        work=newest.work,
        processor_seconds=graded.processor_seconds / max(1, len(parts)),
    )
    faults = {name: part.fault for name, part in (parts | again).items() if part.fault}
    origins = {}
    for name in parts:
        # If the part's result was reused, this grading has not read its files.
        external = newest.origins.get(name, origin).external | graded.external
        origins[name] = replace(
            origin, other=again.get(name), inputs=graded.inputs.get(name), external=external
        )
    for name in faults:  # without a key, the part is graded again
        origins[name] = replace(origin, key="")
    fault = next((f"part {name}: {text}" for name, text in faults.items()), "")
    return replace(
        newest,
        failed=fault.partition("\n")[0],
        report=report,
        counterexamples=found,
        traces=graded.traces,
        bonus=graded.bonus,
        processor_seconds=graded.processor_seconds,
        origins=origins,
    )


# -- the class as a whole ---------------------------------------------------------------------------------------------


class Summary(Struct, frozen=True):
    """Summary of a class's grading, for its page and ``class.json``."""

    release: str
    seeds: str
    isolation: str
    prior: str
    budget: dict[str, int]
    """For each part, the largest number of runs (random and scripted) of any submission."""
    submissions: int
    graded: int
    processor_seconds: float
    """The CPU seconds used for all graded submissions, including those of earlier runs."""

    @property
    def rate(self) -> float:
        """Submissions graded per CPU hour."""
        return 3600 * self.graded / self.processor_seconds if self.processor_seconds else 0.0


def summary(records: Sequence[Record], plan: Plan) -> Summary:
    """Summarize these records."""
    budget: dict[str, int] = {}
    for record in records:
        for name, part in record.parts.items():
            budget[name] = max(budget.get(name, 0), part.runs)
    graded = [record for record in records if record.report is not None]
    return Summary(
        release=release(),
        seeds=str(plan.seeds),
        isolation=level(),
        prior=plan.prior,
        budget=budget,
        submissions=len(records),
        graded=len(graded),
        processor_seconds=sum(record.processor_seconds for record in graded),
    )
