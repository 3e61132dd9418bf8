"""Works out which files of a learning platform's download belong to which student.

:data:`FORMS` lists the supported naming schemes, and one folder may mix several of them. The sources are Moodle's
``mod/assign/classes/downloader.php``, Canvas's ``lib/content_zipper.rb``, GitHub's ``gh classroom clone
student-repos`` and Gradescope's *Export Submissions*, whose ``submission_metadata.yml`` names the students.
:mod:`.attempts` parses the names of the other platforms.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import takewhile

from msgspec import Struct

from distlab.course.classroom.attempts import (
    AUTOLAB,
    BLACKBOARD,
    BRIGHTSPACE,
    attempts_in,
    is_attempt,
)
from distlab.course.classroom.downloads import Item
from distlab.course.classroom.entries import ARCHIVE
from distlab.course.classroom.file_names import without_copy_marks
from distlab.course.classroom.gradescope_metadata import FILE, Submitter, read_metadata
from distlab.course.classroom.timestamps.gradescope import (
    AUTOGRADER_FILE,
    autograder_time,
    export_times,
)
from distlab.course.classroom.timestamps.model import CANVAS, Timestamp


class Form(Struct, frozen=True):
    """How a platform names what a student handed in."""

    platform: str
    example: str
    names: re.Pattern[str]
    """The pattern of a name. Its groups are the student's ``name`` and ``id``, ``late``, ``upload`` (a number) and
    ``file``.
    """


def _form(platform: str, example: str, names: str) -> Form:
    return Form(platform, example, re.compile(names, re.IGNORECASE))


FORMS = (
    _form(
        "Moodle",
        "Ada Lovelace_12345_assignsubmission_file/submission.tar.gz",
        r"(?P<name>.+?)(?:_(?P<id>\d+))?_assignsubmission_[a-z0-9]+(?:_(?P<file>.*))?",
    ),
    _form(
        "Canvas",
        "lovelaceada_LATE_12345_67890_framing-1.py",
        # Canvas keeps the vowel signs of Hindi, Thai and other scripts, which ``\w`` does not match.
        r"(?:(?P<name>[\w\x80-\U0010ffff]+?)_)??(?:(?P<late>late)_)?(?P<id>\d+|anon_[a-z0-9]+)_"
        r"(?:(?P<upload>\d+)_(?P<file>.+)|(?:text|link)\.html)",
    ),
    _form("Gradescope", "submission_12345/framing.py", r"submission_(?P<id>\d+)"),
    Form("Blackboard", "Lab 0_ada_attempt_2027-02-05-21-30-00_submission.tar.gz", BLACKBOARD),
    Form("Brightspace", "12345-67890 - Ada Lovelace - Feb 5, 2027 930 PM/framing.py", BRIGHTSPACE),
    Form("Autolab", "ada@example.org_3_handin.tar", AUTOLAB),
    _form("GitHub Classroom", "lab0-submissions/lab0-ada/.git", r"(?P<name>.+)"),
    _form("folders and archives", "ada/labs/lab0_rpc/framing.py, ada.zip", r"(?P<name>.+)"),
)
"""The supported naming schemes, with the most distinctive first."""

_MOODLE, _CANVAS, *_ = FORMS
_ENDING = re.compile(r"(?:\.tar)?(?P<mark>(?: ?\(\d+\))?)\.\w+$")


class Upload(Struct, frozen=True):
    """A file or folder that a student handed in."""

    item: Item
    name: str
    """The name that the student gave it; empty for the student's own folder."""
    number: float = 0
    """A number that increases with each upload, or 0 if the platform does not count uploads."""


class Student(Struct):
    """A student of a download."""

    name: str
    ids: tuple[str, ...]
    """The student's IDs on the platform, such as ``moodle 12345`` or ``email ada@example.org``."""
    attempts: list[list[Upload]]
    """The uploads of each attempt, newest first."""
    remarks: tuple[str, ...] = ()
    group: str = ""
    """The name of the student's group, for a group submission."""
    timestamp: Timestamp | None = None


def students_of(items: Sequence[Item], above: str = "") -> tuple[list[Student], list[str]]:
    """Return the students who submitted these items, and the names of the items that belong to no student.

    ``above`` is the name of the folder that holds the items.
    """
    while (
        len(items) == 1 and items[0].is_folder and _is_download(items[0], below := items[0].below())
    ):
        items, above = below, items[0].name
    handed, times = next((_metadata(item) for item in items if item.name == FILE), ({}, {}))
    found: dict[str, Student] = {}
    plain: list[Item] = []
    others: list[str] = []
    repeaters, items = _with_attempts(items)
    canvas = _of_canvas(items)
    for item in items:
        if (match := _MOODLE.names.fullmatch(item.name)) is not None:
            _add(found, "moodle", match, Upload(item, match["file"] or ""))
        elif item.name in canvas:
            match = canvas[item.name]
            _add(
                found,
                "canvas",
                match,
                Upload(item, match["file"] or "", float(match["upload"] or 0)),
            )
        elif item.name in handed:
            _add_handed(found, handed[item.name], item, times.get(item.name))
        elif item.is_folder or ARCHIVE.fullmatch(item.name):
            plain.append(item)
        elif item.name not in (FILE, AUTOGRADER_FILE):
            others.append(item.name)
    for student in found.values():
        student.attempts = [_as_given(student.attempts[0])]
    students = [*found.values(), *repeaters, *_plain(plain, above)]
    for item in items if len(students) == 1 else ():
        if item.name == AUTOGRADER_FILE and not item.is_folder:
            with item.open() as file:
                students[0].timestamp = autograder_time(file.read())
    _tell_apart(students)
    return sorted(students, key=lambda student: student.name), others


def _is_download(folder: Item, items: Sequence[Item]) -> bool:
    """Return whether a download's only folder was created by the platform rather than by a student."""
    if _MOODLE.names.fullmatch(folder.name):
        return False
    return (
        any(item.name == FILE or _MOODLE.names.fullmatch(item.name) for item in items)
        or (not is_attempt(folder.name) and any(is_attempt(item.name) for item in items))
        or len({match["id"] for match in _of_canvas(items).values()}) > 1
        or (folder.name.endswith("-submissions") and all(item.is_clone for item in items))
    )


def _with_attempts(items: Sequence[Item]) -> tuple[list[Student], list[Item]]:
    """Return the students of the platforms that keep every attempt, and the remaining items."""
    attempts = attempts_in([item for item in items if not _MOODLE.names.fullmatch(item.name)])
    names: dict[str, str] = {}
    uploads: dict[str, dict[tuple[int, ...], list[Upload]]] = defaultdict(dict)
    for item in items:
        if attempt := attempts.get(item.name):
            names[attempt.id] = attempt.name
            files = uploads[attempt.id].setdefault(attempt.order, [])
            files += [] if attempt.file is None else [Upload(item, attempt.file)]
    students = [
        Student(names[key], (key,), [of[n] for n in sorted(of, reverse=True) if of[n]] or [[]])
        for key, of in uploads.items()
    ]
    return students, [item for item in items if item.name not in attempts]


def _of_canvas(items: Sequence[Item]) -> dict[str, re.Match[str]]:
    """Parse the items' names as Canvas file names. Return nothing if one ID appears with several student names."""
    found = {
        item.name: match
        for item in items
        if not item.is_folder and (match := _CANVAS.names.fullmatch(item.name)) is not None
    }
    names = defaultdict(set)
    for match in found.values():
        names[match["id"]].add(match["name"])
    return found if all(len(of_one) == 1 for of_one in names.values()) else {}


def _add(found: dict[str, Student], platform: str, match: re.Match[str], upload: Upload) -> None:
    number = match["id"] or match["name"]
    key = f"{platform} {number}"
    student = found.setdefault(key, Student(match["name"] or number, (key,), [[]]))
    student.attempts[0].append(upload)
    if match.groupdict().get("late"):
        student.remarks = ("handed in late",)
    if platform == "canvas":
        student.timestamp = Timestamp(CANVAS, is_marked_late=bool(student.remarks))


def _metadata(item: Item) -> tuple[dict[str, list[Submitter]], dict[str, Timestamp]]:
    with item.open() as first, item.open() as second:
        return read_metadata(_lines(first)), export_times(_lines(second))


def _lines(file: Iterable[bytes]) -> Iterator[bytes]:
    """Yield the lines of a file whose lines may end with a carriage return alone."""
    return (line for chunk in file for line in chunk.splitlines(keepends=True))


def _add_handed(
    found: dict[str, Student], submitters: Sequence[Submitter], item: Item, time: Timestamp | None
) -> None:
    group = ", ".join(person.name for person in submitters) if len(submitters) > 1 else ""
    for person in submitters:
        remarks = (f"handed in together: {group}",) if group else ()
        found[f"{item.name} {person}"] = Student(
            person.name, person.ids, [[Upload(item, "")]], remarks, group, time
        )


def _as_given(uploads: list[Upload]) -> list[Upload]:
    """Remove the numbers that Canvas appends to resubmitted modules, and keep the newest upload of each name."""
    named: dict[str, Upload] = {}
    for upload in sorted(uploads, key=lambda one: one.number):
        name = re.sub(r"-\d+(?=\.py$)", "", upload.name) if upload.number else upload.name
        named[name or upload.item.name] = Upload(upload.item, name, upload.number)
    return list(named.values())


def feedback_name(source: str) -> str:
    """Return the file name under which Moodle or Canvas imports a student's feedback, or "" for other platforms."""
    if (match := _MOODLE.names.fullmatch(source)) is not None:
        return (
            f"{source[: match.start('file')]}feedback.html"
            if match["file"]
            else f"{source}/feedback.html"
        )
    match = _CANVAS.names.fullmatch(source)
    return f"{source[: match.start('file')]}feedback.html" if match and match["file"] else ""


def canvas_upload(source: str) -> str:
    """Return the name of the student's upload if ``source`` is from a Canvas download, or else an empty string."""
    match = None if _MOODLE.names.fullmatch(source) else _CANVAS.names.fullmatch(source)
    return (match["file"] or "") if match else ""


# -- folders and archives that people have named ----------------------------------------------------------------------


def _plain(items: Sequence[Item], above: str) -> Iterator[Student]:
    """Yield one student per name. ``ada.zip``, ``ada (1).zip`` and the folder ``ada`` belong to the same student."""
    before = _assignment(items, above)
    names = {_stem(item, item.name) for item in items}
    found: dict[str, list[tuple[int, float, Item]]] = defaultdict(list)
    for item in items:
        name, (original, number) = _stem(item, item.name), without_copy_marks(item.name)
        if (plain := _stem(item, original)) != name and plain in names:
            name = plain
        found[name].append((number, item.time // 2, item))
    for name, attempts in found.items():
        attempts.sort(key=lambda one: one[:2], reverse=True)
        github = (f"github {name.removeprefix(before)}",) if before else ()
        uploads = [[Upload(item, "" if item.is_folder else item.name)] for *_, item in attempts]
        yield Student(name.removeprefix(before), github, uploads)


def _stem(item: Item, name: str) -> str:
    return name if item.is_folder else _ENDING.sub(r"\g<mark>", name)


def _assignment(items: Sequence[Item], above: str) -> str:
    """Return the common prefix of cloned repositories, such as ``lab0-`` for ``lab0-ada`` and ``lab0-bob``, or ""."""
    clones = [item.name for item in items if item.is_clone]
    if not clones or len(clones) < len(items):
        return ""
    words = zip(*(name.split("-") for name in (*clones, above)), strict=False)
    return "".join(f"{one[0]}-" for one in takewhile(lambda one: len(set(one)) == 1, words))


def _tell_apart(students: list[Student]) -> None:
    """Append their IDs to the names of students who share a name."""
    same = defaultdict(list)
    for student in students:
        same[student.name].append(student)
    for name, of_one_name in same.items():
        for student in of_one_name if len(of_one_name) > 1 else ():
            student.name = f"{name} {student.ids[0].partition(' ')[2]}" if student.ids else name
