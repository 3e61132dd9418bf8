"""Reads and writes ``settings/`` in a class's results, and completes a command's options from it.

The directory has a JSON file for each assignment, and copies of the tables. Of a secret, it has only the path and the
fingerprint. :mod:`distlab.course.classroom.regrading.settings` has the rules for reuse.
"""

from __future__ import annotations

import hashlib
import os
import shlex
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from distlab.course.classroom.course import Plan, Record
from distlab.course.classroom.regrading.earlier_settings import recovered
from distlab.course.classroom.regrading.settings import (
    LATE_RULES,
    OPTIONS,
    PERSONAL,
    RUNNING,
    TABLES,
    Settings,
    StoredFile,
    flag,
    kept_penalties,
    related,
    reused,
)
from distlab.course.classroom.seeds import Seeds, WeakSecret
from distlab.course.errors import UsageError
from distlab.course.files import shown, write
from distlab.course.gradebook.results import assignment_parts
from distlab.course.gradebook.tables import Table

FOLDER = "settings"


def forgotten_options(names: Collection[str]) -> set[str]:
    """Return the options that the values of ``--forget`` name."""
    found = {name.lower().lstrip("-").replace("-", "_") for name in names}
    if unknown := found - {*OPTIONS, "lab", "all"}:
        known = ", ".join(flag(name)[2:] for name in (*OPTIONS, "lab"))
        raise UsageError(
            f"there is no stored setting {min(unknown)!r}: --forget takes all, or some of {known}"
        )
    return {*OPTIONS, "lab"} if "all" in found else found


def stored_settings(out: Path | None, forgotten: Collection[str]) -> list[Settings]:
    """Return all settings in a results folder. A damaged file is an error, unless all options are forgotten."""
    return list(_by_file(out, forgotten).values())


def _by_file(out: Path | None, forgotten: Collection[str]) -> dict[Path, Settings]:
    found = {}
    for file in sorted(out.glob(f"{FOLDER}/*.json")) if out else ():
        try:
            found[file] = msgspec.json.decode(file.read_bytes(), type=Settings)
        except (msgspec.DecodeError, UnicodeError) as error:
            if not set(OPTIONS).issubset(forgotten):
                raise UsageError(
                    f"{shown(file)} is damaged ({error}): delete it, and repeat all options"
                ) from None
    return found


class RunSettings:
    """The options of one run: those that were ``given``, completed from the earlier runs in ``out``.

    If a ``student`` is named, the options that turn points into a grade are given or forgotten for that student only.
    """

    def __init__(
        self,
        out: Path | None,
        records: Sequence[Record],
        selection: Plan,
        given: Mapping[str, Any],
        forgotten: Collection[str],
        student: str = "",
    ) -> None:
        self.given, self.forgotten, self.student = given, forgotten, student
        self._inputs = out, records, selection
        self._contents: dict[str, bytes] = {}
        self.warnings: list[str] = []
        wanted = Settings.of(selection)
        self._files = _by_file(out, forgotten)
        sources = related(list(self._files.values()), wanted, assignment_parts())
        self._is_recovered = False
        if out and not sources and (earlier := recovered(out, records, selection)):
            sources, self._is_recovered = [earlier], True
            if "roster" not in given:
                self.warnings.append(
                    "these results had no stored settings: if you used --roster, repeat it to update the list"
                )
        self._sources = sources
        self.scope = _scope(sources, wanted, given)
        """The selection whose grades the run calculates, with the options that it had before."""
        self.is_mixture = not wanted.assignment and any(one.assignment for one in sources)
        """Whether the parts belong to several assignments, whose deadlines and class lists do not apply."""
        dropped = {*forgotten, *(set(OPTIONS) - set(RUNNING) if self.is_mixture else ())}
        personal = set(PERSONAL) if student and not self.is_mixture else set()
        self._reused = reused(sources, given, dropped - personal)
        has_lateness = not {"late", "due"}.isdisjoint({*given, *self._reused})
        if not (wanted.assignment or has_lateness or student):
            self._reused = {k: v for k, v in self._reused.items() if k not in LATE_RULES}
        self.earlier_penalties = {k: v for one in sources for k, v in one.penalties.items()}
        self.penalties = kept_penalties(self.earlier_penalties, given, dropped)
        """The penalties of an earlier release that still apply."""
        if self.penalties:
            self.warnings.append(
                f"the earlier late days of {', '.join(self.penalties)} were kept, because their source was not "
                "stored. To calculate them again, pass --late FILE or --forget late"
            )
        self.values: dict[str, Any] = dict(given)
        for name, value in self._reused.items():
            assert out is not None
            self.values[name] = (
                self._file(out, name, value) if isinstance(value, StoredFile) else value
            )
        of_class = reused(sources, {}, set(OPTIONS) - personal) if student else self.values
        self.class_options: dict[str, Any] = {k: v for k, v in of_class.items() if k in PERSONAL}
        """The options that turn points into a grade, for students who have none of their own."""

    def without_changes(self) -> RunSettings:
        """Return the settings of grades as the earlier runs left them. Raises ``UsageError``."""
        return RunSettings(*self._inputs, {}, (*RUNNING, "roster"))

    def seeds(self) -> Seeds:
        """Return the rule for the seeds."""
        get = self.values.get
        return Seeds(get("seed", 1), self.content("secret").strip(), get("per_student", False))

    def table(self, name: str, names: Collection[str]) -> Table | None:
        """Open an option's table, if there is one. ``names`` help to guess its encoding."""
        if name not in self.values:
            return None
        return Table(self.values[name], self.values.get("encoding", ""), names, self.content(name))

    def content(self, name: str) -> bytes:
        """Return the content of an option's file. It is read only once, because it may be a pipe."""
        if name not in self._contents:
            self._contents[name] = self.values[name].read_bytes() if name in self.values else b""
        return self._contents[name]

    def _file(self, out: Path, name: str, stored: StoredFile) -> Path:
        """Return a file with the content that the earlier run read."""
        path, copy = Path(stored.path), _copy(out, stored)
        if _has(name, path, stored):
            return path
        fix = f"pass {flag(name)} FILE, or add --forget {name}"
        if not stored.path:
            raise UsageError(f"these results were graded with a secret seed: {fix}")
        problem = f"{shown(path)} {'has changed' if path.is_file() else 'is missing'}"
        if name not in TABLES or not _has(name, copy, stored):
            raise UsageError(f"these results were graded with {flag(name)}, but {problem}: {fix}")
        self.warnings.append(
            f"{problem}, so the stored copy {shown(copy)} was used. To use another version, pass {flag(name)} FILE"
        )
        return copy

    def describe(self) -> str:
        """Return the reused options as they would be typed, or an empty string."""
        words = []
        for name in self._reused:
            value = self.values[name]
            text = shlex.quote(shown(value) if isinstance(value, Path) else str(value))
            if value is not False:
                words.append(flag(name) if value is True else f"{flag(name)} {text}")
        return " ".join(words)

    def save(self, out: Path, *, is_for_one_student: bool) -> None:
        """Store the settings. Options for one student do not replace those of the class."""
        options = dict(self._reused)
        for name, value in self.given.items():
            options[name] = self._remember(out, name) if isinstance(value, Path) else value
        before = self.scope.options
        is_known = not self._is_recovered or "secret" not in before
        if is_for_one_student and self._sources and is_known:
            options = {k: v for k, v in options.items() if k not in RUNNING}
            options |= {k: v for k, v in before.items() if k in RUNNING}
        penalties = self.penalties
        if self.student:
            options = {k: v for k, v in options.items() if k not in PERSONAL} | self.class_options
            penalties = penalties | {
                k: v for k, v in self.earlier_penalties.items() if k != self.student
            }
        settings = replace(self.scope, options=options, penalties=penalties)
        file = out / FOLDER / f"{settings.name}.json"
        if settings.assignment:
            self._follow_renaming(file)
        write(file, msgspec.json.format(msgspec.json.encode(settings)) + b"\n")

    def _follow_renaming(self, file: Path) -> None:
        """Move the settings from the assignment's former ID to ``file``. Keep those of the ID's former owner."""
        other = self._files.get(file)
        if other and other.parts and other not in self._sources:
            file.replace(file.with_stem(f"{file.stem}.{other.parts[0]}"))
        for path, old in self._files.items():
            is_replaced = old in self._sources and set(old.parts) <= set(self.scope.parts)
            if old.assignment and is_replaced:
                path.replace(file)

    def _remember(self, out: Path, name: str) -> StoredFile:
        path = os.fsencode(self.values[name].absolute()).decode(errors="replace")
        stored = StoredFile(path, _fingerprint(name, self.content(name)))
        if name in TABLES:
            write(_copy(out, stored), self.content(name))
        return stored


def _scope(sources: Sequence[Settings], wanted: Settings, given: Collection[str]) -> Settings:
    """Return the selection that a run belongs to. A regraded part belongs to its lab, unless it gets its own list."""
    if len(sources) != 1:
        return wanted
    (source,) = sources
    is_within = set(wanted.parts) < set(source.parts) and {"roster", "column"}.isdisjoint(given)
    is_same = set(wanted.parts) == set(source.parts)
    if not (wanted.assignment or source.assignment) and (is_within or is_same):
        return source
    return replace(wanted, options=source.options)


def _copy(out: Path, table: StoredFile) -> Path:
    return out / FOLDER / table.fingerprint / Path(table.path).name


def _has(name: str, file: Path, stored: StoredFile) -> bool:
    with suppress(OSError, WeakSecret):
        return file.is_file() and _fingerprint(name, file.read_bytes()) == stored.fingerprint
    return False


def _fingerprint(name: str, content: bytes) -> str:
    if name == "secret":
        return str(Seeds(secret=content.strip()))
    return hashlib.sha256(content).hexdigest()[:16]
