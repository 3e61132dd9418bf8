"""Decides which files of a submission belong where in ``labs/``.

A *home* is a folder that may hold a lab's files. It is either named after the lab, or contains files with the
lab's file names. The second case covers renamed folders and loose files. If a lab has several homes, an unpacked
one is preferred, and otherwise the newest archive. The other homes are reported. Loose files next to an archive
override the archive's files. Copy markers, as in ``framing (1).py``, are removed unless the lab has a file of
that name.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping

from msgspec import Struct

from distlab.course.classroom.entries import Entry
from distlab.course.classroom.file_names import readably, shown, without_copy_marks

Labs = Mapping[str, frozenset[str]]
"""The names of the files that students write, by lab."""

LONGEST = 1000
"""The maximum length of a path, in characters."""

_PLAIN = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_. +-]{0,99}")
_LAB = re.compile(r"lab\d+_\w+", re.ASCII)


class Placed(Struct, frozen=True):
    """What was found in a submission."""

    files: dict[str, bytes]
    """File contents by path relative to ``labs/``, such as ``lab0_rpc/framing.py``."""
    left_out: tuple[str, ...]
    """The lab files that were left out, with the reasons."""
    remarks: tuple[str, ...]
    """Notes about guesses that the instructor may want to check."""


class _Home(Struct):
    """A folder that may contain a lab's files."""

    lab: str
    path: str
    entries: dict[str, Entry]
    """The folder's entries, by relative path."""
    is_named: bool
    """Whether the folder is named after the lab."""

    @property
    def packed(self) -> float:
        """The timestamp of the archive that contains the folder, or infinity if it is not in an archive."""
        return max(entry.packed for entry in self.entries.values())

    @property
    def rank(self) -> tuple[float, ...]:
        """A sort key. If a lab has several candidate folders, the one with the highest rank is graded."""
        above = self.path.split("/")[:-1]
        copy = sum(without_copy_marks(part)[1] for part in above)
        is_below_labs = above[-1:] == ["labs"]
        return (self.packed, self.is_named, copy, is_below_labs, len(self.entries), -len(above))


def place(entries: Iterable[Entry], labs: Labs) -> Placed:
    """Find the lab files among a submission's entries. If ``labs`` is empty, only folders named after a lab count."""
    named: dict[tuple[str, str], dict[str, Entry]] = defaultdict(dict)
    loose: dict[str, dict[str, Entry]] = defaultdict(dict)
    left_out: list[str] = []
    for entry in entries:
        if len(entry.path) > LONGEST:
            left_out.append(f"{shown(entry.path)}: its name is too long")
            continue
        parts = entry.path.split("/")
        if parts[0] == "" or ".." in parts or "" in parts[1:-1] or "\0" in entry.path:
            left_out.append(f"{shown(entry.path)}: its name leads out of its folder")
            continue
        parts = [part for part in parts if part != "."]
        at = next((n for n, part in enumerate(parts[:-1]) if _is_lab(part, labs)), None)
        path = "/".join(parts[:at])
        if at is None:
            path, at = "/".join(parts[:-1]), len(parts) - 2
            files = loose[path]
        else:
            files = named[path, parts[at]]
        inner = "/".join(parts[at + 1 :])
        if inner in files:
            left_out.append(f"{shown(entry.path)}: its name occurs twice; the first file is used")
        else:
            files[inner] = entry
    homes = [
        _Home(lab, f"{path}/{lab}".lstrip("/"), files, True) for (path, lab), files in named.items()
    ]
    # If some folders are named after labs, consider other folders only if they are next to these.
    siblings = {(home.packed, home.path.rpartition("/")[0]) for home in homes}
    packed = {home.packed for home in homes}
    for path, files in loose.items():
        homes += [
            home
            for home in _with_names_of(labs, path, files)
            if not path
            or home.packed not in packed
            or (home.packed, path.rpartition("/")[0]) in siblings
        ]
    found, remarks = dict[str, bytes](), list[str]()
    for lab in sorted({home.lab for home in homes}):
        best = sorted((h for h in homes if h.lab == lab), key=lambda h: h.rank, reverse=True)
        taken = _of_one_lab(best, labs.get(lab, frozenset()), left_out, remarks)
        found |= {f"{lab}/{inner}": content for inner, content in taken.items()}
    return Placed(found, tuple(left_out), tuple(remarks))


def _is_lab(name: str, labs: Labs) -> bool:
    return name in labs if labs else _LAB.fullmatch(name) is not None


def _with_names_of(labs: Labs, path: str, files: dict[str, Entry]) -> Iterator[_Home]:
    """Yield a home for each lab that has files with these names, starting with the lab that matches the most files."""
    waiting = {name: entry for name, entry in files.items() if name.lower().endswith(".py")}
    number = "".join(re.findall(r"\d+", path.rpartition("/")[2])[:1])
    while waiting:
        known = {lab: {name for name in waiting if _meant(name, of)} for lab, of in labs.items()}
        lab = max(
            known, key=lambda one: (len(known[one]), one.startswith(f"lab{number}_")), default=""
        )
        if not lab or not known[lab]:
            return
        others = set().union(*known.values()) - known[lab]
        taken = {name: waiting.pop(name) for name in list(waiting) if name not in others}
        yield _Home(lab, path, taken, is_named=False)


def _meant(name: str, known: Iterable[str]) -> str:
    """Return the lab's file that a name refers to, or an empty string."""
    spelt = {one.lower(): one for one in known}
    return spelt.get(name.lower()) or spelt.get(without_copy_marks(name)[0].lower(), "")


def _of_one_lab(
    homes: list[_Home], known: frozenset[str], left_out: list[str], remarks: list[str]
) -> dict[str, bytes]:
    """Return the files of one lab, given its candidate folders with the best one first."""
    first, *others = homes
    over = None
    # Loose files next to an archive.
    if not first.path and others and others[0].packed < first.packed:
        over, first, *others = homes
    taken = _files(first, known, left_out, remarks)
    if over is not None:
        above = _files(over, known, left_out, remarks)
        remarks.append(f"{', '.join(sorted(above))} laid over {readably(first.path)}")
        taken |= above
    elif first.path and not first.is_named:
        remarks.append(f"{readably(first.path)} taken for {first.lab}")
    remarks += [
        f"{readably(home.path or 'loose files')}: another {home.lab}, not graded"
        for home in others
        if _files(home, known, [], []).items() - taken.items()
    ]
    return taken


def _files(
    home: _Home, known: frozenset[str], left_out: list[str], remarks: list[str]
) -> dict[str, bytes]:
    """Return the contents of the folder's usable files, by path relative to the lab's folder."""
    taken, renamed = {}, []
    for name, entry in sorted(home.entries.items(), key=lambda one: -without_copy_marks(one[0])[1]):
        meant, wrong = name, entry.wrong
        if name not in known and _meant(name, known):
            meant = _meant(name, known)
            if meant in home.entries or meant in taken:
                wrong = f"there is another {meant}"
            else:
                renamed.append(f"{readably(name)} for {meant}")
        if not wrong and not all(_PLAIN.fullmatch(part) for part in meant.split("/")):
            wrong = "its name is not plain"
        if wrong or entry.content is None:
            left_out.append(f"{shown(entry.path)}: {wrong}")
        else:
            taken[meant] = entry.content
    remarks += [f"taken: {', '.join(sorted(renamed))}"] if renamed else []
    return taken
