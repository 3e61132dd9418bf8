"""Finds files whose contents were synced but whose directory entries were not, so that a crash may lose them.

Syncing a new file does not make its directory entry durable (T. S. Pillai et al., "All file systems are not
created equal", OSDI 2014). If a crash loses the entry, the contents are lost too.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

from distlab.core.disk import folder_of
from distlab.trace.event import Event, Kind

LOST_FILE = "the file {!r} (its directory entry was not synced)"
LOST_REMOVAL = "the removal of {!r} (its directory was not synced)"
LOST_CHANGES = "unsynced changes to {!r}"
WORKING_DIRECTORY = "./"
"""How a program's trace shows the directory that a node calls ``/``."""


def lost_in_crash(before: Mapping[str, bytes], after: Mapping[str, bytes]) -> Iterator[str]:
    """Yield a description of each loss in a crash, given the file contents before and after it."""
    for path in sorted(before.keys() | after.keys()):
        old, new = before.get(path), after.get(path)
        if new is None:
            yield LOST_FILE.format(path)
        elif old is None:
            yield LOST_REMOVAL.format(path)
        elif old != new and old.startswith(new):
            yield f"the last {len(old) - len(new)} of the {len(old)} bytes of {path!r} (not synced)"
        elif old != new:
            yield LOST_CHANGES.format(path)


def nameless(events: Iterable[Event]) -> dict[int, list[str]]:
    """For each completed sync's event ID, return the files whose directory has not been synced since their creation.

    A crash may lose these files entirely. The result is empty unless the trace records writes.
    """
    unnamed: dict[str, set[str]] = {}
    known: dict[str, set[str]] = {}
    # For each sync's event ID, the files whose entries it makes durable: those that existed when it was requested.
    asked: dict[int, set[str]] = {}
    found: dict[int, list[str]] = {}
    moved: dict[
        str, tuple[str, ...]
    ] = {}  # a renamed directory's files have new paths, but are not new
    for event in events:
        fresh = unnamed.setdefault(event.node, set())
        files = known.setdefault(event.node, set())
        if event.kind == Kind.WRITE:
            verb, path, size = event.what
            if verb == "move":
                moved[event.node] = (*moved.get(event.node, ()), f"{path}/")
            is_old = verb == "change" or (size and path.startswith(moved.get(event.node, ())))
            if (path not in files and not is_old) or verb == "replace":
                fresh.add(path)
            files.add(path)
            if verb == "delete":
                fresh.discard(path)
                files.discard(path)
        elif event.kind == Kind.SYNC:
            folders = {"/" if path == WORKING_DIRECTORY else path for path in event.what}
            asked[event.id] = {path for path in fresh if folder_of(path) in folders}
        elif event.kind == Kind.SYNCED:
            fresh -= asked.get(event.cause, set())
            if missing := [path for path in event.what if path in fresh]:
                found[event.id] = missing
    return found
