"""Decides how late each student was, from the instructor's table or the platform's timestamps, and what that costs."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from copy import copy
from datetime import datetime
from pathlib import Path

from distlab.course.assignments import model
from distlab.course.assignments.deadlines import describe_due, describe_late_policy
from distlab.course.classroom.course import Record
from distlab.course.classroom.file_names import readable
from distlab.course.classroom.lateness import Lateness, lateness, states, unread_columns
from distlab.course.classroom.matching import Evidence, Match, Matcher
from distlab.course.classroom.regrading.settings import Penalty
from distlab.course.classroom.regrading.terms import LateRow, Terms
from distlab.course.classroom.rosters import Listed
from distlab.course.classroom.timestamps.model import CANVAS, Timestamp, days_after, in_zone_of
from distlab.course.classroom.timestamps.moodle import SOURCE as MOODLE
from distlab.course.errors import UsageError
from distlab.course.files import shown
from distlab.course.gradebook.tables import Table
from distlab.course.messages import plural
from distlab.grade.project.commands import adapt_commands
from distlab.grade.sheets import NoTable

EARLIER = "the earlier calculation"
"""The source of lateness that an earlier release calculated."""

_SUPPLY = "pass LATE=late.csv, a table with the columns name and days late"


def _described(time: datetime | None) -> str:
    return describe_due(time) if time else ""


class LateTable:
    """The instructor's table of late days and extensions."""

    def __init__(self, table: Table, *, due: datetime | None) -> None:
        self.table, self._matcher = table, Matcher(table.roster)
        self._best: dict[Listed, Evidence] = {}
        """For each row, the strength of the best match with any student."""
        try:
            self.rows = lateness(table.roster, due=due)
        except NoTable as error:
            raise UsageError(f"{shown(table.file)}: {error}") from None

    def assign(self, records: Sequence[Record]) -> None:
        """Assign each row to the student who matches it best, so that students with similar names do not get it."""
        self._best = {}
        for match in (self._matcher.person(one.ids, one.name) for one in records):
            for row in match.students:
                self._best[row] = max(match.evidence, self._best.get(row, match.evidence))

    def matches(self, student: Record) -> list[Match]:
        """Return the student's row and then the row of the student's group. A conflict ends the list."""
        own = self._matcher.person(student.ids, student.name)
        if any(own.evidence < self._best.get(row, own.evidence) for row in own.students):
            own = Match()
        group = self._matcher.person((), student.group) if student.group else Match()
        return [own] if own.conflict else [m for m in (own, group) if m.students or m.conflict]


class LatePolicy:
    """A late policy, and the evidence for each student's lateness.

    The table in ``file`` overrides the timestamps. These count only if there is a ``due`` time, and only for ``parts``.
    ``earlier`` has the late days that an earlier release calculated, by student. With ``keeps_percent``, they cost what
    they cost then.
    """

    def __init__(
        self,
        file: Path | Table | None,
        penalty: float,
        free: int,
        encoding: str = "",
        names: Collection[str] = (),
        *,
        max_days: int | None = None,
        due: datetime | None = None,
        parts: Collection[str] = (),
        earlier: Mapping[str, Penalty] = {},
        keeps_percent: bool = False,
    ) -> None:
        self._rules, self.due, self._parts = model.LatePolicy(penalty, free, max_days), due, parts
        self._earlier, self._keeps_percent = earlier, keeps_percent
        table = Table(file, encoding, names) if isinstance(file, Path) else file
        self._table = LateTable(table, due=due) if table else None

    def of(self, student: Record) -> tuple[Lateness, float]:
        """Return how late the student was, and the penalty in percent."""
        terms = self._terms(student)
        return terms.late, terms.percent

    def _terms(self, student: Record) -> Terms:
        """Return the student's stored terms. They are calculated only if the record has none."""
        return student.terms_of(self._parts) or self.calculated(student, self.row(student))

    def under(self, due: datetime | None, rules: model.LatePolicy) -> LatePolicy:
        """Return a policy with the same evidence, but another deadline and other rules."""
        other = copy(self)
        other.due, other._rules = due, rules
        other._keeps_percent &= rules == self._rules
        return other

    def calculated(self, student: Record, listed: LateRow | None) -> Terms:
        """Return the terms that follow from the student's timestamp and a row, which overrides it."""
        stamp, rules = self._timestamp(student), self._rules
        row, recorded = listed or LateRow(""), self._recorded(stamp)
        late = Lateness(
            recorded.days if row.days is None else row.days,
            recorded.extension if row.extension is None else row.extension,
        )
        time = in_zone_of(stamp.time, self.due) if stamp and stamp.time and self.due else None
        source = row.table if row.days is not None else stamp.source if stamp else "no timestamp"
        if row.days is None and stamp and stamp.is_marked_late and not time:
            source += ": late by an unknown time"
        if row.days is None and row.extension is not None:
            source += f"; extension from {row.table}"
        if earlier := self._earlier.get(student.name):
            late, source = earlier.late, EARLIER
        percent = min(100, rules.percent_per_day * late.counted(rules.free_days))
        if earlier and self._keeps_percent:
            percent = earlier.percent
        elif rules.max_days is not None and late.counted(0) > rules.max_days:
            percent = 100
        times = _described(time), _described(self.due)
        return Terms(tuple(self._parts), late, percent, source, *times, rules, listed)

    def row(self, student: Record) -> LateRow | None:
        """Return the days in the student's or the group's row of the table, or None if there is no table."""
        if self._table is None:
            return None
        table = self._table.table
        rows = [row for match in self._table.matches(student) for row in match.students]
        listed = {
            kind: days
            for row in reversed(rows if self.due else rows[:1])
            for late in [self._table.rows[row]]
            for kind, days in (("late", late.days), ("extension", late.extension))
            if states(table.roster, row, kind)
        }
        days = listed.get("late"), listed.get("extension")
        return LateRow(readable(table.file.name), table.fingerprint, *days, _described(self.due))

    def _timestamp(self, student: Record) -> Timestamp | None:
        """Return the record of the latest submission that the grade is based on."""
        stamps = [s for part, s in student.timestamps.items() if self.due and part in self._parts]
        return max(
            stamps, key=lambda s: (self._recorded(s).days, bool(s.is_marked_late)), default=None
        )

    def _recorded(self, stamp: Timestamp | None) -> Lateness:
        if stamp is None or stamp.time is None or self.due is None:
            return Lateness()
        extension = days_after(stamp.due, self.due) if stamp.due else 0
        return Lateness(days_after(stamp.time, self.due), extension)

    # -- explanations -------------------------------------------------------------------------------------------------

    def evidence(self, student: Record) -> tuple[str, str, str]:
        """Return the time of the submission, the deadline, and the source of the late days."""
        terms = self._terms(student)
        return terms.submitted, terms.due, terms.source

    def describe(self, student: Record) -> str:
        """Return a phrase such as ``submitted Sat 2027-02-06 09:00 CST (...); 1 day late; 10% off``."""
        (late, off), (time, _, source) = self.of(student), self.evidence(student)
        days, exact = late.counted(0), late.days - late.extension
        shown_days = round(exact, 2) or round(exact, 4)
        rounding = "" if shown_days == days else f" ({shown_days:g} rounded up)"
        facts = [
            f"submitted {time} ({source})" if time else source,
            f"extension of {round(late.extension, 2):g} d" if late.extension else "",
            f"{plural(days, 'day')} late{rounding}" if days else "not late",
            f"{off:g}% off" if off else "no penalty",
        ]
        return "; ".join(filter(None, facts))

    def summary(self, students: Sequence[Record]) -> Iterator[str]:
        """Yield a line for each late student, and advice about the students whose lateness is in doubt."""
        if any(self.of(one)[1] and self._is_from_moodle(one) for one in students):
            yield "turn off Moodle's own grade penalties before the import, or it deducts points again"
        if self.due is None:
            return
        yield f"due {describe_due(self.due)}; late work: {describe_late_policy(self._rules)}"
        doubts = defaultdict(list)
        for student in students:
            if self.of(student)[0].days:
                yield f"{student.name}: {self.describe(student)}"
            doubts[self._doubt(student)].append(student)
        doubts.pop("", None)
        for doubt, some in doubts.items():
            is_all = len(some) == len(students) > 3
            yield f"{'all students' if is_all else ', '.join(s.name for s in some)}: {adapt_commands(doubt)}"

    def _is_from_moodle(self, student: Record) -> bool:
        stamp = self._timestamp(student)
        return (
            stamp.source.startswith(MOODLE)
            if stamp
            else any(one.startswith("moodle ") for one in student.ids)
        )

    def _doubt(self, student: Record) -> str:
        stamp, kinds = self._timestamp(student), {one.partition(" ")[0] for one in student.ids}
        terms = self._terms(student)
        if (terms.row and terms.row.days is not None) or terms.source == EARLIER:
            if stamp and stamp.source == CANVAS and stamp.is_marked_late and self.of(student)[1]:
                return "turn off Canvas's own late policy before the import, or it deducts points again"
            return ""
        if stamp is None:
            if "moodle" in kinds:
                advice = "Moodle's download has no times: add ROSTER=worksheet.csv, its grading worksheet"
            elif "github" in kinds:
                advice = f"Commit times are not used, because students can set them: {_SUPPLY}"
            else:
                advice = f"For late students, {_SUPPLY}"
            is_covered = self._table is not None and self._table.table.roster.has("late")
            return (
                ""
                if is_covered and "moodle" not in kinds
                else f"no submission time, so no penalty. {advice}"
            )
        if stamp.source == CANVAS:
            return (
                "Canvas marks the submission as late but not by how much, so nothing was deducted. If Canvas "
                f"has a late policy, it applies it to imported grades. Otherwise, {_SUPPLY}"
            ) * bool(stamp.is_marked_late)
        if stamp.time is None:
            return (
                f"no penalty, because the source is {stamp.source}. If the work was late, {_SUPPLY}"
            )
        return (
            "Moodle's status gives another lateness. Check the due time, and that "
            "your Moodle profile has the course's time zone"
        ) * self._disagrees(stamp)

    def _disagrees(self, stamp: Timestamp) -> bool:
        """Return whether the platform states another lateness. Moodle states only its two largest units."""
        if stamp.marked_days is None:
            return False
        late = self._recorded(stamp)
        minutes = (max(0, late.days - late.extension) - stamp.marked_days) * 1440
        return not -2 < minutes < (61 if stamp.marked_days >= 1 else 2)

    def warnings(self) -> Iterator[str]:
        """Yield warnings about guesses, and about rows and columns that were not read."""
        if self._table is None:
            return
        table = self._table.table
        yield from table.warnings()
        if unread := unread_columns(table.roster):
            yield (
                f"{shown(table.file)}: columns that were not read: {', '.join(unread)}. "
                "Only 'days late', 'extension' and 'new due date' count"
            )

    def assign(self, records: Sequence[Record]) -> None:
        """Assign the table's rows to these students."""
        if self._table is not None:
            self._table.assign(records)

    def conflicts(self, records: Sequence[Record]) -> list[str]:
        """Return an explanation for each student who seems to have a row but was not assigned one."""
        return [
            f"{one.name}: {match.conflict}"
            for one in records
            for match in (self._table.matches(one)[:1] if self._table else ())
            if match.conflict
        ]

    def strangers(self, records: Sequence[Record]) -> list[str]:
        """Return the names in rows that record late days or an extension but match no student."""
        if (table := self._table) is None:
            return []
        known = {row for one in records for match in table.matches(one) for row in match.students}
        return [
            row.name for row, late in table.rows.items() if row not in known and late != Lateness()
        ]
