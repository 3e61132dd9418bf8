"""Matches submissions to the class list, and writes the grades into a copy that the learning platform can import."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path

from msgspec.structs import replace

from distlab.course.assignments.loading import load_course, load_lab
from distlab.course.classroom.course import Plan, Record
from distlab.course.classroom.file_names import readably
from distlab.course.classroom.headings import assignment_columns, maximum_in
from distlab.course.classroom.matching import UNMATCHED, Matcher, listed, rows_of
from distlab.course.classroom.rosters import Listed
from distlab.course.classroom.submissions import Submission
from distlab.course.errors import UsageError
from distlab.course.files import shown, write
from distlab.course.gradebook.grades import covers_whole_labs, grades
from distlab.course.gradebook.late_policy import LatePolicy
from distlab.course.gradebook.tables import Table
from distlab.course.messages import Message, plural
from distlab.grade.project.layout import lab_names
from distlab.grade.sheets import NoTable, number
from distlab.grader.reports.exports import parts_of_all


class ClassList:
    """The instructor's class list, and its column for grades."""

    def __init__(
        self,
        file: Path | Table,
        column: str,
        plan: Plan,
        *,
        groups: Table | None = None,
        encoding: str = "",
        names: Collection[str] = (),
    ) -> None:
        self._table = file if isinstance(file, Table) else Table(file, encoding, names)
        self._file, self._plan, self._groups = self._table.file, plan, groups
        self.roster = self._table.roster
        if groups and not groups.roster.has("group"):
            raise UsageError(
                f"{shown(groups.file)}: it has no column of groups: call one of them group"
            )
        self._matcher = Matcher(self.roster, groups.roster if groups else None)
        try:
            self._column = self._grade_column(column)
            if self._column is not None:
                maximum_in(self.roster.heading(self._column))  # fail before the grading, not after
        except NoTable as error:
            raise UsageError(f"{shown(self._file)}: {error}") from None

    def _grade_column(self, asked: str) -> int | None:
        """Return the column for the grades, or None if there is none. Raises :class:`NoTable`."""
        plan, roster, course = self._plan, self.roster, load_course()
        labs = {load_lab(lab).number for lab in plan.labs or lab_names()}
        if asked or course is None:
            return roster.grade_column(asked, labs, plan.part)
        if plan.assignment is None:
            raise NoTable(
                "the selected parts are not those of one assignment. Add ASSIGNMENT=ID, one of "
                f"{', '.join(each.id for each in course.assignments)}, or name a column with COLUMN=NAME"
            )
        named = {
            e.id: assignment_columns(roster.headings, e.id, e.title) for e in course.assignments
        }
        own = named.pop(plan.assignment.id)
        if len(own) == 1 and not roster.has("most"):
            return own[0]
        column = roster.grade_column("", labs if covers_whole_labs(plan) else ())
        if (own and not roster.has("most")) or any(column in each for each in named.values()):
            raise NoTable(
                f"which column is for {plan.assignment.id}? Name it with --column, or add a column "
                f"{plan.assignment.id}; the list has {', '.join(filter(None, roster.headings))}"
            )
        return column

    def listed(self, found: Sequence[Submission]) -> list[Submission]:
        """Return a submission for each student in the list, and the submissions that match no student."""
        return listed(found, self.roster, self._groups.roster if self._groups else None)

    def warnings(self) -> Iterator[str]:
        """Yield warnings about guesses, unread rows and a missing grade column."""
        yield from self._table.warnings()
        if self._groups:
            yield from self._groups.warnings()
            if unknown := self._matcher.unknown_members:
                yield f"{shown(self._groups.file)}: not in the class list: {rows_of(unknown)}"
        if self._column is None:
            yield (
                f"{shown(self._file)} has no column for grades, so none are written: add a column 'points', "
                f"or use --column with one of {', '.join(filter(None, self.roster.headings))}"
            )

    def write_grades(
        self, records: Sequence[Record], out: Path, late: LatePolicy | None = None
    ) -> list[Message]:
        """Write a copy of the table with the points of the parts that were asked for."""
        if (column := self._column) is None:
            return []
        parts = parts_of_all(record.report for record in records if record.report)
        asked, assignment = parts.keys() & self._plan.counted, self._plan.assignment
        of = sum(parts[name].points for name in asked)
        points, unplaced = self._points(records, late)
        before = {student: self.roster.text(student.row, column) for student in points}
        kept = [student for student in points if not self.roster.is_writable(student.row, column)]
        best = self.roster.fill(column, {student.row: n for student, n in points.items()}, of)
        name = f"{assignment.id}-{self._file.name}" if assignment else self._file.name
        file = write(out / "grades" / name, bytes(self.roster.sheet))
        count = len(points) - len(kept)
        converted = f", with {best:g} for all {of} points" if count and best != of else ""
        heading = readably(self.roster.heading(column))
        headline = f"{shown(file)}: {plural(count, 'grade')} to import as {heading}{converted}"
        warnings = []
        if not assignment and (parts.keys() - asked) & replace(self._plan, part="").parts.keys():
            only = ", ".join(sorted(asked))
            warnings.append(
                f"  these grades cover only {only}; for the whole lab, run the command without a part"
            )
        for what, which in (
            ("replaced an earlier grade", self._replaced(before, column)),
            (
                "not written, because the cell holds text",
                [f"{s.name} ({before[s]!r})" for s in kept],
            ),
            ("not written, because no row matches", unplaced),
        ):
            if which:
                warnings.append(f"  {what}: {', '.join(map(readably, which))}")
        if others := len(self.roster.students) - len(points):
            warnings.append(f"  not graded, so left unchanged: {plural(others, 'student')}")
        return [Message(headline), *(Message(text, "odd") for text in warnings)]

    def _points(
        self, records: Sequence[Record], late: LatePolicy | None
    ) -> tuple[dict[Listed, float], list[str]]:
        """Return each student's points, and the names of graded submissions that match no row."""
        found = grades(records, self._plan, late)
        usable = [g for g in found if not any(r.startswith(UNMATCHED) for r in g.student.remarks)]
        matches = self._matcher.all([(one.student.ids, one.student.name) for one in usable])
        pairs = [(s, grade) for grade, m in zip(usable, matches, strict=True) for s in m.students]
        placed = {grade.student.name for _, grade in pairs}
        unplaced = [grade.student.name for grade in found if grade.student.name not in placed]
        return {student: grade.total for student, grade in pairs}, unplaced

    def _replaced(self, before: Mapping[Listed, str], column: int) -> list[str]:
        return [
            f"{student.name} ({old} -> {new})"
            for student, old in before.items()
            if number(old) not in (None, number(new := self.roster.text(student.row, column)))
        ]
