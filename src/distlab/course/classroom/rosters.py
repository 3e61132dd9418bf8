"""A class list: reads its students, and writes points into a copy of it.

Moodle's grading worksheet, Canvas's and Gradescope's gradebooks, GitHub Classroom's roster and lists that people wrote
differ only in their headings (:mod:`.headings`). Sources: Moodle, ``mod/assign/gradingtable.php`` and
``feedback/offline/importgradeslib.php``; Canvas, ``lib/gradebook_exporter.rb``; ``gh classroom assignment-grades``.
:mod:`.matching` decides which submission belongs to which student.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping
from functools import cached_property

from msgspec import Struct

from distlab.course.classroom.headings import columns_of, maximum_in, named_column, points_column
from distlab.course.classroom.names import spellings, spelt, squeezed
from distlab.grade.sheets import SEPARATORS, NoTable, Sheet, number, visible, words, written

NOTHING = "nothing was handed in"
"""The reason that is shown for a listed student who has no submission."""

BLANK = ("", "-", "–", "—")
"""Cells that hold no value."""

_IDENTIFYING = {"name", "first", "last", "email", "number", "sid", "login", "github"}
_NO_STUDENTS = {"pointspossible", "maxpoints", "maximum", "total", "totals", "sum", "average"}
_TEST_STUDENTS = ("Student, Test", "Test Student")
"""Canvas's account for the student view."""


class Listed(Struct, frozen=True):
    """A student of the class list."""

    row: int
    name: str
    ids: frozenset[str]
    group: str = ""


class Roster:
    """A class list, read from a table. ``encoding`` applies if the table is not Unicode. Raises :class:`NoTable`."""

    def __init__(self, content: bytes, encoding: str = "") -> None:
        self.sheet, self._head = _with_headings(content, encoding)
        self.headings = [visible(one) for one in self.sheet.rows[self._head]]
        self.columns = columns_of(self.headings)
        """The columns of each kind in :data:`~distlab.course.classroom.headings.HEADINGS`. Only the first is read."""
        self.students: list[Listed] = []
        self.repeated: dict[Listed, Listed] = {}
        """Maps each duplicate row to the earlier row with the same name and IDs. Duplicates are not in
        :attr:`students`.
        """
        self.nameless: list[int] = []
        """Rows below the first student that have text, but neither a name nor an ID."""
        first: dict[tuple[str, frozenset[str]], Listed] = {}
        for row in range(self._head + 1, len(self.sheet.rows)):
            if (student := self._student(row)) is None:
                continue
            earlier = first.setdefault((spelt(student.name), student.ids), student)
            if student.ids and earlier is not student:
                self.repeated[student] = earlier
            else:
                self.students.append(student)
        if not self.students:
            raise NoTable("it names no student")

    def has(self, kind: str) -> bool:
        return kind in self.columns

    def cell(self, row: int, kind: str) -> str:
        """Return the row's text in the column of this kind, or an empty string if there is no such column."""
        return self.text(row, self.columns[kind][0]) if kind in self.columns else ""

    def text(self, row: int, column: int) -> str:
        """Return the text of a cell, or an empty string if the row is too short."""
        cells = self.sheet.rows[row]
        if len(self.headings) == 1:  # a list of names needs no quotes around "Lovelace, Ada"
            return visible(self.sheet.separator.join(cells)).rstrip(self.sheet.separator)
        return visible(cells[column]) if column < len(cells) else ""

    @cached_property
    def platform(self) -> str:
        """``moodle`` or ``canvas`` if that platform exported the table, in which case its IDs are reliable."""
        canvas = {"sisuserid", "sisloginid", "canvasuserid"}
        if canvas & set(map(squeezed, self.headings)) or self.headings[:2] == ["Student", "ID"]:
            return "canvas"
        return "moodle" if self.has("most") else ""

    @cached_property
    def _has_profile_names(self) -> bool:
        """Whether this is GitHub Classroom's roster, in which the instructor chose ``identifier``, and the students
        chose ``name``.
        """
        return {"identifier", "githubid"} <= set(map(squeezed, self.headings))

    def _student(self, row: int) -> Listed | None:
        """Return the student in a row, or None for empty rows, separator lines, comments, totals and repeated
        headings.
        """
        cells = [visible(one) for one in self.sheet.rows[row]]
        ids, name = self._ids(row), self._name(row)
        is_rule = not any(cell.strip("-=_`|: ") for cell in cells)
        if is_rule or cells == self.headings or name in _TEST_STUDENTS:
            return None
        is_above = (
            self.platform == "canvas" and not self.students and self.sheet.rows[row][0][:2] == "  "
        )
        if cells[0].startswith("# ") or (not ids and (is_above or squeezed(name) in _NO_STUDENTS)):
            return None
        if not name and (key := min(ids, default="").partition(" ")[2]):
            name = next((cell for cell in cells if cell.lower() == key), key)
        if not name:
            self.nameless += [row] if self.students or self.platform != "canvas" else []
            return None
        return Listed(row, name, ids, self.cell(row, "group"))

    def _ids(self, row: int) -> frozenset[str]:
        ids = set()
        for kind in ("email", "sid", "login", "github", "number"):
            # Spreadsheets and pandas may turn the ID 12 into 12.0, and Brightspace writes #12.
            value = re.sub(r"^(\d+)[.,]0+$", r"\1", self.cell(row, kind).lower().removeprefix("#"))
            if value in (*BLANK, "n/a"):
                continue
            if kind != "number" or "@" in value:
                ids.add(f"{'email' if '@' in value else kind} {value}")
            elif self.has("github"):
                ids |= {f"canvas {value}", f"sid {value}", f"email {value}"}
            elif moodle := re.fullmatch(r"\D*[^\W\d]\D*(\d+)", value[:100]):
                ids.add(f"moodle {moodle[1]}")
                if not self.platform and moodle.start(1) < 5:  # s1234 rather than Participant 1234
                    ids.add(f"id {value}")
            else:
                ids.add(f"canvas {value}")
        return frozenset(ids)

    def _name(self, row: int) -> str:
        """Return the full name. If there is a surname column, ``name`` may hold the first name, and vice versa."""
        name, first, last = (self.cell(row, kind) for kind in ("name", "first", "last"))
        if self._has_profile_names:
            return self.cell(row, "number") or name
        if self.columns.keys().isdisjoint(_IDENTIFYING):
            return self.cell(row, "group")
        if name and ((first and last) or set(words(first or last)) < set(words(name))):
            return name
        return " ".join(filter(None, (first, name, last))) or name

    def index(self, keys: Callable[[Listed], Iterable[str]]) -> dict[str, list[Listed]]:
        """Group the students by each key that ``keys`` returns for them."""
        found = defaultdict(list)
        for student in self.students:
            for key in filter(None, keys(student)):
                found[key].append(student)
        return dict(found)

    @cached_property
    def by_id(self) -> dict[str, list[Listed]]:
        return self.index(lambda student: student.ids)

    @cached_property
    def by_name(self) -> dict[str, list[Listed]]:
        return self.index(lambda student: [spelt(student.name)])

    @cached_property
    def by_spelling(self) -> dict[str, list[Listed]]:
        kind = "name" if self._has_profile_names else ""
        return self.index(lambda one: spellings(one.name) | spellings(self.cell(one.row, kind)))

    @cached_property
    def by_group(self) -> dict[str, list[Listed]]:
        return self.index(lambda student: [squeezed(student.group)])

    def with_ids(self, ids: Iterable[str]) -> list[Listed]:
        """Return the students who have one of these IDs."""
        found = {student for one in ids for student in self.by_id.get(one.lower(), ())}
        return sorted(found, key=lambda student: student.row)

    def find(self, ids: Collection[str], name: str) -> list[Listed]:
        """Return the students with one of these IDs, or else the student or group with this name. Conflicts are not
        checked.
        """
        named = self.by_name.get(spelt(name), [])
        return self.with_ids(ids) or (
            named if len(named) == 1 else self.by_group.get(squeezed(name), [])
        )

    # -- writing points -----------------------------------------------------------------------------------------------

    def grade_column(self, asked: str, labs: Iterable[int], part: str = "") -> int | None:
        """Return the column for the points, or None if the list has only names. Raises :class:`NoTable` if it is
        ambiguous.
        """
        if asked:
            column = named_column(self.headings, asked)
            if any(self.columns[kind][0] == column for kind in _IDENTIFYING & self.columns.keys()):
                raise NoTable(f"the column {asked!r} identifies the students: name one for points")
            return column
        if self.has("most"):
            return self.columns.get("grade", [self.columns["most"][0] - 1])[0]
        empty = [
            column
            for column in range(len(self.headings))
            if all(self.text(student.row, column) in BLANK for student in self.students)
        ]
        return points_column(self.headings, set(labs), part, empty)

    def heading(self, column: int) -> str:
        return self.headings[column]

    def is_writable(self, row: int, column: int) -> bool:
        """Return whether the cell is blank or a number. Other text is kept, such as Canvas's ``EX`` for an excused
        student.
        """
        text = self.text(row, column)
        return text in BLANK or number(text) is not None

    def fill(self, column: int, points: Mapping[int, float], of: int) -> float:
        """Write each row's points, which are out of ``of``, into the column's writable cells. Return the maximum
        grade.

        If the table states its own maximum grade, in a column, above the students or in the heading, the points are
        scaled to it.
        """
        first = self.students[0].row
        above = [self.text(row, column) for row in range(self._head + 1, first)]
        example = self.cell(first, "most") or next(filter(number, reversed(above)), "")
        best = number(example) or maximum_in(self.heading(column)) or of
        for row, earned in points.items():
            if self.is_writable(row, column):
                grade = earned * best / of if of else earned
                # Moodle rejects grades above the maximum.
                grade = min(grade, best) if self.has("most") else grade
                self.sheet.put(row, column, written(grade, example, self.sheet.separator))
        return best


def _with_headings(content: bytes, encoding: str) -> tuple[Sheet, int]:
    """Return the table, split at the separator that yields the most known headings, and the index of the heading
    row.
    """
    best: tuple[int, Sheet, int] | None = None
    for separator in ("", *SEPARATORS):
        sheet = Sheet(content, encoding, separator)
        for row, cells in enumerate(sheet.rows[:20]):
            kinds = columns_of(cells).keys()
            has_names = kinds & _IDENTIFYING or ("group" in kinds and kinds & {"late", "extension"})
            if has_names and (best is None or len(kinds) > best[0]):
                best = len(kinds), sheet, row
        if best is not None and best[0] > 1:
            break
    if best is None:
        raise NoTable("it has no column of names: call one of them name, or email")
    return best[1:]
