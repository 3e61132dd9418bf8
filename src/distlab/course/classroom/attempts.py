"""Parses the names in the downloads of Blackboard, Brightspace and Autolab, which contain all of a student's attempts.

Autolab's names come from ``download_filename`` in its ``submissions_controller.rb``. The other two layouts are those
that public grading scripts read. Their times only order the attempts, because they have no time zone.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from msgspec import Struct

from distlab.course.classroom.downloads import Item
from distlab.course.classroom.file_names import decoded, readably
from distlab.course.classroom.timestamps.dates import parse_time
from distlab.course.errors import NotReady

BLACKBOARD = re.compile(
    r"(?P<owner>.+?_.+?)_attempt_(?P<time>\d{4}(?:-\d\d){5})(?:_(?P<file>.+)|\.txt)"
)
BRIGHTSPACE = re.compile(
    r"(?P<id>\d+)-\d+ - (?P<name>.+?) ?- (?P<day>[^-]+ \d{4},?) (?P<hour>\d\d?)[:_]?(?P<minute>\d\d)"
    r"(?P<half>(?:\s[AP]M)?)(?: - (?P<file>.+))?"
)
AUTOLAB = re.compile(
    r"(?:(?P<first>\d+)_)??(?P<id>[^@\s]+@[^@\s_]+)_(?(first)|(?P<version>\d+)_)(?P<file>.+)"
)
"""The version comes first if the name of the handed-in file has an underscore."""

_SIMILAR = {
    "Blackboard": re.compile(r"_attempt_\d{4}-\d\d-\d\d-\d\d"),
    "Brightspace": re.compile(r"^\d+-\d+ - .+- .*\d{4}"),
}
_RECEIPT = re.compile(r"[^:]+: *(?P<name>.+) \((?P<login>[^()]+)\)")
"""The first line of the text file that Blackboard adds to an attempt: ``Name: Ada Lovelace (ada)``."""


class Attempt(Struct, frozen=True):
    """Says which attempt of which student an item belongs to."""

    id: str
    name: str
    order: tuple[int, ...]
    """A key that is greater for later attempts."""
    file: str | None
    """The name that the student gave the file. It is empty for a folder, and None for Blackboard's receipt."""


def is_attempt(name: str) -> bool:
    """Return whether an item's name looks like an attempt, even if it cannot be parsed."""
    return bool(AUTOLAB.fullmatch(name)) or any(one.search(name) for one in _SIMILAR.values())


def attempts_in(items: Sequence[Item]) -> dict[str, Attempt]:
    """Return the attempts by item name. Raises :class:`NotReady` if an attempt's student or order is unclear."""
    found = _of_blackboard(items)
    for item in items:
        if item.name not in found and (attempt := _of_brightspace(item) or _of_autolab(item)):
            found[item.name] = attempt
        for platform, pattern in _SIMILAR.items():
            if item.name not in found and pattern.search(item.name):
                raise _refusal(platform, f"the name '{item.name}' has an unknown form")
    return found


def _refusal(platform: str, why: str) -> NotReady:
    return NotReady(
        f"this looks like a download from {platform}, but {readably(why)}. "
        "Put the attempt that counts into a folder with the student's name, and grade those folders"
    )


def _of_blackboard(items: Sequence[Item]) -> dict[str, Attempt]:
    matches = [(item, m) for item in items if (m := BLACKBOARD.fullmatch(item.name))]
    # Titles and usernames may both contain underscores, so only a receipt shows where the title ends.
    people = {m["owner"]: (m["owner"].rpartition("_")[2],) * 2 for _, m in matches}
    for item, match in matches:
        if not match["file"] and not item.is_folder:
            with item.open() as file:
                receipt = _RECEIPT.fullmatch(decoded(file.readline(500)).strip())
            if receipt and match["owner"].endswith(f"_{receipt['login']}"):
                people[match["owner"]] = receipt["login"], receipt["name"]
    titles = sorted({owner[: -len(login) - 1] for owner, (login, _) in people.items()})
    if len(titles) > 1:
        raise _refusal("Blackboard", f"it has files of both '{titles[0]}' and '{titles[1]}'")
    return {
        item.name: Attempt(f"login {login.lower()}", name, order, match["file"])
        for item, match in matches
        for login, name in [people[match["owner"]]]
        for order in [tuple(map(int, match["time"].split("-")))]
    }


def _of_brightspace(item: Item) -> Attempt | None:
    match = BRIGHTSPACE.fullmatch(item.name)
    time = match and parse_time(f"{match['day']} {match['hour']}:{match['minute']}{match['half']}")
    if not (match and time):
        return None
    order = tuple(time.timetuple()[:5])
    return Attempt(f"brightspace {match['id']}", match["name"], order, match["file"] or "")


def _of_autolab(item: Item) -> Attempt | None:
    if item.is_folder or not (match := AUTOLAB.fullmatch(item.name)):
        return None
    version = int(match["first"] or match["version"])
    return Attempt(f"email {match['id'].lower()}", match["id"], (version,), match["file"])
