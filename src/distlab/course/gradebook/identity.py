"""Decides which record a submission belongs to, so that two students with one name never share a record."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from pathlib import Path

import msgspec
from msgspec.structs import replace

from distlab.course.classroom.course import Plan, Record
from distlab.course.classroom.matching import CHECK
from distlab.course.classroom.names import agree
from distlab.course.classroom.regrading.terms import Identity
from distlab.course.classroom.submissions import ARCHIVES, Submission
from distlab.grade.project.layout import lab_of

_LASTING = {"canvas", "sid", "email", "login", "github", "brightspace", "unmatched"}
"""The kinds of IDs of which a student has one. Moodle gives a student another number in each assignment."""


class _Student(msgspec.Struct):
    """The fields of a record that identify the student."""

    name: str
    ids: tuple[str, ...] = ()
    identities: dict[str, Identity] = {}
    origins: dict[str, msgspec.Raw] = {}
    absent: tuple[str, ...] = ()


def identities(old: Record | None, new: Record, plan: Plan) -> dict[str, Identity]:
    """Return the source of each ID of a student, after the submission that ``new`` is the result of."""
    found = _identities(old) if old else {}
    parts = _handed_in(plan, plan.parts.keys() - set(new.absent))
    for one in new.ids:
        first = found.get(one) or Identity(", ".join(new.sources) or "the class list", ())
        found[one] = replace(first, parts=tuple(sorted({*first.parts, *parts})))
    return found


def _identities(student: Record | _Student) -> dict[str, Identity]:
    unknown = Identity("an earlier release", tuple(sorted(student.origins.keys() - student.absent)))
    return {one: student.identities.get(one, unknown) for one in student.ids}


def _handed_in(plan: Plan, present: Iterable[str]) -> set[str]:
    """Return the parts that a submission is for: its assignment, or else the labs of the ``present`` parts."""
    labs = set(map(lab_of, present))
    return {p for p in plan.counted if plan.assignment or not labs or lab_of(p) in labs}


class KnownStudents:
    """The students who have a record in ``folder``. Earlier releases stored no IDs, and named each after a file."""

    def __init__(self, folder: Path, plan: Plan) -> None:
        self._plan, self._files = plan, plan.parts
        self._names: dict[str, str] = {}
        self._ids: dict[str, dict[str, Identity]] = {}
        self._shared: set[str] = set()
        """The names to which a record appends an ID, because several students have them."""
        for file in sorted(folder.glob("*/record.json")):
            with suppress(OSError, msgspec.DecodeError):
                student = msgspec.json.decode(file.read_bytes(), type=_Student)
                # Earlier releases kept the sign that Brightspace puts before an ID.
                ids = {k.replace(" #", " "): v for k, v in _identities(student).items()}
                self._names |= dict.fromkeys(ids or (f"file {student.name}",), student.name)
                self._ids[student.name] = ids
                name, _, number = student.name.rpartition(" ")
                self._shared |= {name for one in ids if one.partition(" ")[2] == number}

    def named(self, found: Sequence[Submission]) -> list[Submission]:
        """Return the submissions under the names of their records."""
        renamed = [self._named(submission) for submission in found]
        count = Counter(one.name for one in renamed)
        return [
            new if count[new.name] == 1 else old for old, new in zip(found, renamed, strict=True)
        ]

    def _named(self, submission: Submission) -> Submission:
        names = self._matches(submission)
        if len(names) == 1:
            known = replace(submission, name=min(names))
            numbers = [one for one in known.ids if one.startswith("moodle ")]
            is_new = self._ids[known.name].keys().isdisjoint(numbers)
            # A class list with only one of two namesakes gives both the same email address.
            if known.files and is_new and _kinds(numbers) and self._has_number(known):
                remark = f"{CHECK}: it replaces work that had another Moodle number; is this the same student?"
                return replace(known, remarks=(*known.remarks, remark))
            return known
        if submission.name in names or not (other := self._distinction(submission)):
            return submission
        remark = (
            f"{CHECK}: the record {submission.name!r} may be another student's, so this submission ({other}) has "
            "its own. If both are one student, delete the directory in students/ that should not count"
        )
        name = f"{submission.name} {other.rpartition(' ')[2]}"
        return replace(submission, name=name, remarks=(*submission.remarks, remark))

    def _matches(self, submission: Submission) -> set[str]:
        """Return the names of the records that have one of the submission's IDs or files."""
        known, sources = self._names, () if submission.group else submission.sources
        files = (next((f[: -len(e)] for e in ARCHIVES if f.endswith(e)), f) for f in sources)
        names = {known[f"file {f}"] for f in files if f"file {f}" in known}
        # Moodle's groups and participants share numbers, and Canvas lists a group under a member's number.
        of_groups = ("moodle ", "canvas ") if submission.group else ("moodle ",)
        for one in known.keys() & submission.ids:
            if not one.startswith(of_groups) or agree(known[one], submission.name):
                names.add(known[one])
        return names

    def _distinction(self, submission: Submission) -> str:
        """Return an ID that sets a submission apart from the record with its name, or an empty string."""
        kinds = _kinds(self._ids.get(submission.name, {})) & _LASTING
        kinds |= {"moodle"} if self._has_number(submission) else set()
        if submission.name in self._ids and submission.name in self._shared:
            kinds = _kinds(submission.ids)
        return next((one for one in submission.ids if _kinds([one]) & kinds), "")

    def _has_number(self, submission: Submission) -> bool:
        """Return whether the record with the submission's name has a Moodle number for the same parts."""
        ids = self._ids.get(submission.name, {})
        present = (p for p, files in self._files.items() if not files.isdisjoint(submission.files))
        parts = _handed_in(self._plan, present)
        return "moodle" in _kinds([one for one in ids if parts.intersection(ids[one].parts)])


def _kinds(ids: Collection[str]) -> set[str]:
    """Return the kinds of these IDs. A name that stands in for a missing Moodle number is not an ID."""
    pairs = (one.partition(" ") for one in ids)
    return {kind for kind, _, value in pairs if kind != "moodle" or value.isdigit()}
