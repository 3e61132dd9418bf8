"""Matches submissions to the students of a class list, in linear time.

A student must never be graded on another student's work, so a matching number alone is not enough. Moodle numbers
groups and participants independently, and the ``id`` in a manually written list may not be the platform's. If the
evidence conflicts, or fits two students or two submissions equally well, there is no match and the reason is
reported.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Sequence
from enum import IntEnum

from msgspec import Struct
from msgspec.structs import replace

from distlab.course.classroom.names import agree, spellings, spelt, squeezed
from distlab.course.classroom.rosters import NOTHING, Listed, Roster
from distlab.course.classroom.submissions import Submission
from distlab.course.classroom.timestamps.moodle import worksheet_times
from distlab.grade.sheets import words

NOT_LISTED = "not in the class list"
UNMATCHED = "not matched"
CHECK = "check the match"
"""The prefixes of the notes about matching."""

_PERSONAL = {"email", "sid", "login", "github"}
"""Kinds of IDs that mean the same in every table."""


class Evidence(IntEnum):
    """The reason for matching a submission to a student, from weakest to strongest."""

    NONE = 0
    GROUP = 1
    SIMILAR_NAME = 2
    NAME = 3
    ID = 4


class Match(Struct, frozen=True):
    """The students to whom a submission belongs."""

    students: tuple[Listed, ...] = ()
    evidence: Evidence = Evidence.NONE
    conflict: str = ""
    """Why a student who seems to fit was not matched."""


class Matcher:
    """Looks up students in a class list. ``groups`` lists their groups, if the class list does not."""

    def __init__(self, roster: Roster, groups: Roster | None = None) -> None:
        self._roster = roster
        self._reliable = _PERSONAL | {roster.platform}
        self._by_value = roster.index(lambda s: {one.partition(" ")[2] for one in s.ids})
        self._groups: dict[str, dict[str, list[Listed]]] = defaultdict(lambda: defaultdict(list))
        """The members of each group, by its normalized name and then by its name as written."""
        self.unknown_members: list[Listed] = []
        """Rows of ``groups`` that match no student."""
        for member in (groups or roster).students:
            if squeezed(member.group):
                found = self.person(member.ids, member.name).students if groups else (member,)
                self._groups[squeezed(member.group)][spelt(member.group)] += found
                self.unknown_members += [] if found else [member]

    def all(self, owners: Sequence[tuple[Collection[str], str]]) -> list[Match]:
        """Match each (IDs, name) pair. A student gets the submission with the best evidence, or none if there is a
        tie.
        """
        matches = [self.person_or_group(ids, name) for ids, name in owners]
        claims: dict[int, list[tuple[Evidence, bool, int]]] = defaultdict(list)
        for n, match in enumerate(matches):
            for student in match.students:
                claims[student.row].append((match.evidence, owners[n][1] == student.name, n))
        winners = {}
        for row, rivals in claims.items():
            best, *others = sorted(rivals, reverse=True)
            winners[row] = None if others and others[0][:2] == best[:2] else best[2]
        for n, match in enumerate(matches):
            if lost := [one for one in match.students if winners[one.row] != n]:
                rival = next(owners[m][1] for *_, m in claims[lost[0].row] if m != n)
                conflict = f"{rival!r} also matches {rows_of(lost)}: remove one of the submissions"
                kept = tuple(one for one in match.students if winners[one.row] == n)
                matches[n] = Match(kept, match.evidence, conflict)
        return matches

    def person_or_group(self, ids: Collection[str], name: str) -> Match:
        """Find the group or student with these IDs and this name."""
        person, groups = self.person(ids, name), self._groups.get(squeezed(name))
        if not groups:
            return person
        is_participant = person.evidence is Evidence.ID and "moodle" in _kinds(ids)
        if is_participant and spelt(person.students[0].name) == spelt(name):
            return person
        if len(groups) > 1 and spelt(name) not in groups:  # Canvas names a member by number
            groups = {g: of for g, of in groups.items() if set(of) & set(person.students)}
            if len(groups) != 1:
                return Match(conflict="several groups have this name")
        members = groups.get(spelt(name)) or next(iter(groups.values()))
        if any(one not in members and agree(one.name, name) for one in person.students):
            return person  # a group is named after a student who is not in it
        return Match(tuple(dict.fromkeys(members)), Evidence.GROUP)

    def person(self, ids: Collection[str], name: str) -> Match:
        """Find the single student with these IDs and this name."""
        ids = {one.lower() for one in ids}
        numbered = self._roster.with_ids(ids)
        fitting = [one for one in numbered if self._confirms(one, ids, name)]
        if len(fitting) > 1:
            fitting = [one for one in fitting if agree(one.name, name)] or fitting
        named = self._roster.by_name.get(spelt(name)) or self._by_value.get(name.lower(), [])
        similar = {s for one in spellings(name) for s in self._roster.by_spelling.get(one, ())}
        for kind, _, value in (one.partition(" ") for one in ids):
            if kind in ("sid", "email"):  # a table may have these in its column of names
                similar.update(self._roster.by_name.get(spelt(value), ()))
        for evidence, found in (
            (Evidence.ID, fitting),
            (Evidence.NAME, named),
            (Evidence.SIMILAR_NAME, sorted(similar, key=lambda one: one.row)),
        ):
            possible = [one for one in found if not self._is_another(one, ids)]
            if len(possible) == 1:
                return Match((possible[0],), evidence)
            if possible:
                return Match(conflict=f"it fits {rows_of(possible)}: add an email address or ID")
            if found:
                return Match(conflict=f"{rows_of(found)} has this name, but another ID or address")
        if numbered and self._roster.platform:
            return Match(
                conflict=f"{rows_of(numbered)} has this number, but another name; "
                "for groups, add a column 'group' or use --groups"
            )
        return Match()

    def _confirms(self, student: Listed, ids: set[str], name: str) -> bool:
        """Return whether an ID that the student shares with a submission proves that it is theirs."""
        kinds = _kinds(student.ids & ids)
        if kinds & (self._reliable - {"moodle"}) or agree(student.name, name):
            return True
        label = words(self._roster.cell(student.row, "number"))
        return "moodle" in kinds and bool(label) and agree(" ".join(label), name)  # blind marking

    def _is_another(self, student: Listed, ids: set[str]) -> bool:
        """Return whether the IDs show that the student is a different person with the same name."""
        comparable = _kinds(student.ids) & _kinds(ids) & self._reliable
        return bool(comparable) and student.ids.isdisjoint(ids)


def _kinds(ids: Iterable[str]) -> set[str]:
    return {one.partition(" ")[0] for one in ids}


def rows_of(students: Sequence[Listed]) -> str:
    """Describe the students' rows, numbered as in a spreadsheet: ``row 2 (Ada) and row 3 (Ada)``."""
    more = f" and {len(students) - 5} more" if len(students) > 5 else ""
    return " and ".join(f"row {one.row + 1} ({one.name})" for one in students[:5]) + more


def listed(
    found: Iterable[Submission], roster: Roster, groups: Roster | None = None
) -> list[Submission]:
    """Return a submission for each student under their name in the class list, including students who submitted
    nothing.
    """
    found, names = list(found), _unique_names(roster)
    matches = Matcher(roster, groups).all([(one.ids, one.name) for one in found])
    taken, times = set(names.values()), worksheet_times(roster)
    result: list[Submission] = []
    for submission, match in zip(found, matches, strict=True):
        for student in match.students:
            timed = replace(submission, timestamp=times.get(student, submission.timestamp))
            result.append(_of_student(timed, student, names[student.row], match))
        if not match.students:
            remark = f"{UNMATCHED}: {match.conflict}" if match.conflict else NOT_LISTED
            name = submission.name + f" ({UNMATCHED})" * (submission.name in taken)
            # After a conflict, the plain IDs could identify another student's record.
            ids = tuple(f"unmatched {one}" if match.conflict else one for one in submission.ids)
            result.append(
                replace(submission, name=name, ids=ids, remarks=(*submission.remarks, remark))
            )
    seen = {student.row for match in matches for student in match.students}
    result += [
        Submission(names[student.row], {}, refused=NOTHING, ids=tuple(sorted(student.ids)))
        for student in roster.students
        if student.row not in seen
    ]
    return sorted(result, key=lambda submission: submission.name)


def _of_student(submission: Submission, student: Listed, name: str, match: Match) -> Submission:
    ids, remarks = tuple(sorted(student.ids)), submission.remarks
    if match.evidence is Evidence.GROUP:
        remarks += (f"handed in by {submission.name}",)
        remarks += (f"{CHECK}: {match.conflict}",) if match.conflict else ()
        return replace(submission, name=name, ids=ids, group=submission.name, remarks=remarks)
    if match.evidence is Evidence.SIMILAR_NAME:
        remarks += (f"{CHECK}: submitted under the similar name {submission.name!r}",)
    elif "canvas" in _kinds(submission.ids) and not agree(student.name, submission.name):
        remarks += (f"{CHECK}: submitted as {submission.name!r}; if that is a group, use --groups",)
    ids = tuple(dict.fromkeys((*submission.ids, *ids)))
    return replace(submission, name=name, ids=ids, remarks=remarks)


def _unique_names(roster: Roster) -> dict[int, str]:
    """Return the student's name for each row, with an ID or email address added if the name is not unique."""
    names = {
        one.row: one.name if len(roster.by_name.get(spelt(one.name), ())) < 2 else _numbered(one)
        for one in roster.students
    }
    count = Counter(names.values())
    return {
        row: name if count[name] == 1 else f"{name} (row {row + 1})" for row, name in names.items()
    }


def _numbered(student: Listed) -> str:
    known = dict(one.split(" ", 1) for one in sorted(student.ids))
    numbers = (known[kind] for kind in ("moodle", "canvas", "sid") if kind in known)
    return f"{student.name} {next(numbers, '') or min(known.values(), default='')}".strip()
