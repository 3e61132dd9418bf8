"""Shows a program's files by the paths that it uses.

The disk, the trace and the triggers of faults have the stored names of :mod:`distlab.hosted.files.tree`. A run's digest
depends on them, so they are translated only for display. The writes that merely maintain them are left out.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from urllib.parse import unquote

from msgspec.structs import replace

from distlab.core.cluster import Cluster
from distlab.faults import Doing, Fault
from distlab.grade.runs.perform import Performance
from distlab.hosted.members import programs_of
from distlab.trace import Event, Kind, Trace
from distlab.trace.durability import LOST_CHANGES, LOST_FILE, LOST_REMOVAL, WORKING_DIRECTORY
from distlab.trace.labels import printable

Losses = Mapping[int, tuple[str, ...]]

_DEEPEST = 100
_NAME = re.compile(r"(?s)(.*?)(?:(?:@\d+(?=@copy))?@(dir|log|edits|gone|copy)(?:=(.*?))?)?(@old)?")
_DISK_ERROR = re.compile(r"(?:(?<=cannot read )|(?<= bytes in )).*|(?<=sync of ).*(?= failed: )")
_WITH_NAMES = (Kind.WRITE, Kind.SYNC, Kind.SYNCED, Kind.SYNC_FAILED, Kind.STOP)


def _parts(stored: str) -> tuple[str, str, str]:
    """Return the name without its suffixes, its kind, and its tag."""
    match = _NAME.fullmatch(stored)
    assert match is not None
    return match[1], match[2] or "", match[3] or ""


class _Files:
    """The names on one member's disk, as its events change them."""

    def __init__(self, program: str) -> None:
        self._starts = {"@": "", "@program": program}
        self._named: dict[str, str] = {}
        """The present name of each directory and each overwritten file, by its tag."""
        self._copied: set[str] = set()
        self._is_converting = False
        """Whether the next rename only completes a copy, or gives a file its log."""

    def path(self, stored: str, depth: int = 0) -> str:
        if stored == "/":
            return WORKING_DIRECTORY
        name, kind, _ = _parts(stored)
        top, slash, rest = name.partition("/")
        if slash and top in self._starts:
            start = self._starts[top]
        elif (slash or kind == "edits") and top in self._named and depth < _DEEPEST:
            start = self.path(self._named[top], depth + 1)
        else:
            start = _unescaped(top.partition("@")[0])
        return start + slash + _unescaped(rest)

    def _note(self, stored: str) -> None:
        name, _, tag = _parts(stored)
        if tag:
            self._named[tag] = name

    def shown(self, event: Event) -> object:
        """Return the event's ``what`` for display, or None if the program has done no such thing."""
        match event.kind:
            case Kind.WRITE:
                return self._write(*event.what)
            case Kind.SYNC | Kind.SYNCED | Kind.SYNC_FAILED:
                is_copy = event.kind != Kind.SYNC_FAILED and "".join(event.what).endswith("@copy")
                return None if is_copy else tuple(dict.fromkeys(map(self.path, event.what)))
        return _DISK_ERROR.sub(lambda found: self._listed(found[0]), event.what)

    def _listed(self, names: str) -> str:
        return ", ".join(dict.fromkeys(map(self.path, names.split(", "))))

    def _write(self, verb: str, stored: str, size: int) -> tuple[str, str, int | None] | None:
        self._note(stored)
        kind, path = _parts(stored)[1], self.path(stored)
        was_converting = self._is_converting
        self._is_converting = verb == "append" and (kind == "copy" or (kind, size) == ("edits", 0))
        match verb, kind:
            case _ if stored.endswith("@old") or (verb == "replace" and was_converting):
                return None
            case _, "copy":
                self._copied.add(path)
                return None
            case _, "edits":
                return ("change", path, None) if size else None
            case _, "gone":
                return "delete", path, 0
            case "append", "dir":
                return "mkdir", path, None
            case "replace", "dir":
                return "move", path, None
        return verb, path, size

    def after_crash(self, losses: Sequence[str]) -> Iterator[str]:
        """Yield one loss for each path. A rename that is undone gives its old name back to a directory or file."""
        of_name = {loss.split("'")[1]: loss for loss in losses}  # a stored name has no quotes
        paths = {stored: self.path(stored) for stored in of_name}
        restored = [name for name, loss in of_name.items() if loss == LOST_REMOVAL.format(name)]
        for stored in restored:
            self._note(stored)
        paths |= {stored: self.path(stored) for stored in restored}
        of_path: dict[str, set[str]] = {}
        for stored, loss in of_name.items():
            kind, path = _parts(stored)[1], paths[stored]
            is_lost = loss == LOST_FILE.format(stored)
            if kind == "copy":
                continue
            texts = of_path.setdefault(path, set())
            if kind == "gone":
                texts.add(LOST_REMOVAL.format(path))
            elif kind == "dir" and is_lost:
                texts.add(f"the directory {path!r} (its entry was not synced)")
            elif kind == "edits" or (is_lost and path in self._copied):
                continue
            elif kind != "log" or is_lost or stored in restored:
                texts.add(loss.replace(repr(stored), repr(path)))
        for path, texts in of_path.items():
            yield texts.pop() if len(texts) == 1 else LOST_CHANGES.format(path)


def _unescaped(text: str) -> str:
    return printable(unquote(text, errors="backslashreplace"))


class ProgramPaths:
    """The ``trace`` and the ``losses`` of a run, with the programs' own paths. The run must record its writes."""

    def __init__(self, cluster: Cluster, trace: Trace, losses: Losses | None = None) -> None:
        self._files = {name: _Files(config.path) for name, config in programs_of(cluster).items()}
        self.losses = dict(losses or {})
        self.trace = Trace(self._events(trace)) if self._files else trace

    def _events(self, trace: Trace) -> Iterator[Event]:
        causes = {event.cause for event in trace.events if event.kind != Kind.SYNCED}
        for event in trace.events:
            files = self._files.get(event.node)
            if files is not None and event.id in self.losses:
                self.losses[event.id] = tuple(files.after_crash(self.losses[event.id]))
            if files is None or event.kind not in _WITH_NAMES:
                yield event
            elif (what := files.shown(event)) is not None:
                yield event._replace(what=what)
            elif event.kind == Kind.SYNC and event.id in causes:  # the sync of a copy has failed
                yield event._replace(what=tuple(map(files.path, event.what)))

    def of(self, node: str, stored: str) -> str:
        """Return the path that a stored name has at the end of the trace."""
        return self._files[node].path(stored) if node in self._files else stored

    def in_trigger(self, fault: Fault) -> Fault:
        when = fault.when
        if isinstance(when, Doing) and when.verb == "sync":
            return replace(fault, when=replace(when, what=self.of(when.node, when.what)))
        return fault


def shown_performance(performance: Performance) -> Performance:
    """Return the performance with the programs' own paths. It is for display, and not for judges."""
    if (run := performance.run) is None or not programs_of(run.cluster):
        return performance
    paths = ProgramPaths(run.cluster, run.trace, performance.losses)
    return replace(performance, run=replace(run, trace=paths.trace), losses=paths.losses)
