"""An in-memory model of a file system that can crash. It tracks which data is visible and which is durable.

The model has no clock, randomness or faults of its own. The simulator's disk adds latency and faults to it, and
:class:`~distlab.core.solo.Solo` uses it directly.

Each file has visible contents, durable contents, and a list of pending writes that are visible but not yet
durable. When a sync starts, it records its position in that list as a :class:`Mark`. When it completes, the
writes before the mark become durable. On a crash, a callback decides how many bytes of each pending write
survive. The mark of a sync in progress is a *fence*: later writes have not reached the device, so a crash loses
all of them::

    writes     w0  w1  w2  w3 | w4         w0, w1: durable because of earlier syncs
               durable pending             w2, w3: a crash may keep, lose or tear each
                              ^ fence      w4: lost if the crash occurs during the sync

Directory entries work the same way, with one difference. Real file systems journal directory changes, so a crash
keeps a *prefix* of the pending changes. Pillai et al. ("All File Systems Are Not Created Equal", OSDI 2014) found
this to hold for ext4 and btrfs, except for renames over existing files. This model treats those renames like any
other change.
"""

from __future__ import annotations

import copy
from collections.abc import Callable, Hashable
from typing import NamedTuple

from distlab.core.disk import RecordFiles, checked_path, folder_of
from distlab.core.errors import BadPath, DiskFull, NoSuchFile

Keep = Callable[[int, bool], int]
"""A function that returns how many bytes of an unsynced write survive a crash.

Its arguments are the size of the write and whether it is the last write to its file.
"""


_Write = tuple[int, int, bytes | None]
"""A write as (sequence number, offset, data), or a truncation as (sequence number, size, None)."""


__all__ = ["FilesDisk"]


class _File:
    __slots__ = ("durable", "pending", "settled", "unsafe_from", "visible")

    def __init__(self) -> None:
        self.visible = bytearray()
        self.durable = bytearray()
        self.pending: list[_Write] = []
        self.settled = 0
        """The number of writes removed from the front of ``pending`` since the file was created."""
        self.unsafe_from: int | None = None
        """The lowest offset that a pending write touches, or None if no write is pending."""

    def write(self, number: int, at: int, written: bytes | None) -> None:
        """Apply a write to the visible contents, and record it as pending."""
        self.pending.append((number, at, written))
        self.unsafe_from = at if self.unsafe_from is None else min(self.unsafe_from, at)
        if written is None:
            del self.visible[at:]
        else:
            self.visible += written

    def reach(self) -> int:
        """Return the number of writes since the file was created. A sync that starts now covers all of them."""
        return self.settled + len(self.pending)

    def take(self, reach: int) -> list[_Write]:
        """Remove the writes up to number ``reach`` from ``pending``, and return them."""
        count = max(0, reach - self.settled)
        if count == len(self.pending):
            taken, self.pending, self.unsafe_from = self.pending, [], None
        else:
            taken, self.pending = self.pending[:count], self.pending[count:]
            self.unsafe_from = min(at for _, at, _ in self.pending)
        self.settled += count
        return taken

    def settle(self, reach: int) -> None:
        for _, at, written in self.take(reach):
            _apply(self.durable, at, written)


def _apply(content: bytearray, at: int, written: bytes | None) -> None:
    if written is None:
        del content[at:]
        return
    if len(content) < at:  # an earlier write was lost, so fill the hole with zeros
        content.extend(bytes(at - len(content)))
    content[at : at + len(written)] = written


_NameChange = tuple[int, str, str | None, str | None, _File | None]
"""A directory change as (sequence number, directory, removed path, added path, file at the added path)."""


class Change(NamedTuple):
    """A change that is not durable yet."""

    verb: str
    """``append``, ``truncate``, ``create``, ``replace`` or ``delete``."""
    path: str
    size: int
    """The number of appended bytes, and at least 1."""


class Mark:
    """The scope of a sync: all changes made to the given files and directories before the sync started."""

    __slots__ = ("files", "folders", "number")

    def __init__(self, files: list[tuple[_File, int]], folders: list[str], number: int) -> None:
        self.files = files
        self.folders = folders
        self.number = number
        """The sequence number of the first file or directory change that the sync does not cover."""


class Files:
    """The files of one node. They persist across the node's restarts."""

    def __init__(self, capacity: int | None = None) -> None:
        self.capacity = capacity
        """The capacity in bytes, or None for no limit."""
        self._names: dict[str, _File] = {}
        self._durable_names: dict[str, _File] = {}
        self._name_changes: list[_NameChange] = []
        """The directory changes that are not yet durable, oldest first."""
        self._number = 0
        """The sequence number of the next file or directory change."""
        self._fences: list[Mark] = []
        """The marks of the syncs in progress."""

    # -- File operations ----------------------------------------------------------------------------------------

    def append(self, path: str, data: bytes) -> None:
        if self.capacity is not None and self.used() + len(data) > self.capacity:
            raise DiskFull(f"no room for {len(data):,} bytes in {path}")
        file = self._names.get(path)
        if file is None:
            file = self._names[checked_path(path)] = _File()
            self._rename(folder_of(path), None, path, file)
        file.write(self._next(), len(file.visible), data)

    def read(self, path: str, start: int = 0, length: int | None = None) -> bytes:
        content = self._file(path).visible
        return bytes(content[start:] if length is None else content[start : start + length])

    def truncate(self, path: str, size: int) -> None:
        file = self._file(path)
        if size < len(file.visible):
            file.write(self._next(), size, None)

    def replace(self, source: str, target: str) -> None:
        file = self._file(source)
        if checked_path(target) == source:
            return
        del self._names[source]
        self._names[target] = file
        self._rename(folder_of(target), source, target, file)

    def delete(self, path: str) -> None:
        if path in self._names:
            del self._names[path]
            self._rename(folder_of(path), path, None, None)

    def files(self, folder: str = "/") -> list[str]:
        below = "" if folder == "/" else folder.rstrip("/") + "/"
        return sorted(path for path in self._names if path.startswith(below))

    def size(self, path: str) -> int:
        return len(self._file(path).visible)

    def exists(self, path: str) -> bool:
        return path in self._names

    def durable_size(self, path: str) -> int:
        """Return how many bytes at the start of the file survive any crash, provided its directory entry does."""
        file = self._names.get(path)
        if file is None:
            return 0
        safe = len(file.durable)
        return safe if file.unsafe_from is None else min(file.unsafe_from, safe)

    def has_durable(self, data: bytes) -> bool:
        """Return whether a file would contain these bytes after a power failure."""
        return any(data in file.durable for file in self._durable_names.values())

    def used(self) -> int:
        """Return the total size of all files in bytes."""
        return sum(len(file.visible) for file in self._names.values())

    # -- syncing ------------------------------------------------------------------------------------------------

    def mark(self, *paths: str) -> Mark:
        """Start a sync of ``paths`` and return its mark. Raise ``NoSuchFile`` for a missing file."""
        if not paths:
            raise BadPath("sync needs the name of at least one file or directory to make durable")
        files, folders = [], []
        for path in paths:
            if path == "/" or (path.endswith("/") and checked_path(path[:-1])):
                folders.append(path)
            else:
                file = self._file(path)
                files.append((file, file.reach()))
        mark = Mark(files, folders, self._number)
        self._fences.append(mark)
        return mark

    def settle(self, mark: Mark) -> None:
        """Complete a sync, making the changes that ``mark`` covers durable."""
        self._drop_fence(mark)
        if mark.folders and self._fences:
            self._settle_overtaken(mark)
        for file, reach in mark.files:
            file.settle(reach)
        if mark.folders and self._name_changes:
            self._settle_names(mark.folders, mark.number)

    def _settle_overtaken(self, mark: Mark) -> None:
        """Complete the syncs that began before a deletion or rename that ``mark`` covers.

        A job's sync can overtake its node's. It must not persist the deletion of a file before the node's sync has
        persisted the file's replacement.
        """
        removals = [
            number
            for number, folder, removed, _, _ in self._name_changes
            if removed is not None and folder in mark.folders and number < mark.number
        ]
        for earlier in [
            fence for fence in self._fences if removals and fence.number <= removals[-1]
        ]:
            self.settle(earlier)

    def _settle_names(self, folders: list[str], before: int) -> None:
        """Make the changes in these directories durable, along with any earlier changes on which they depend.

        A rename between directories must not become durable before the creation of the renamed file. Otherwise a
        crash could leave the file under two names.
        """
        settling: list[_NameChange] = []
        waiting: list[_NameChange] = []
        touched: set[str | None] = set()
        for change in reversed(self._name_changes):
            number, folder, go, come, _ = change
            if number < before and (folder in folders or go in touched or come in touched):
                settling.append(change)
                touched |= {go, come} - {None}
            else:
                waiting.append(change)
        for change in reversed(settling):
            self._change_durable_name(change)
        self._name_changes = waiting[::-1]

    def forsake(self, mark: Mark) -> None:
        """Fail a sync. The writes that ``mark`` covers stay visible, but no later sync will make them durable.

        Linux behaves this way because it marks pages as clean after a failed write (Rebello et al., "Can
        Applications Recover from fsync Failures?", USENIX ATC 2020). Pending directory changes are unaffected.
        """
        self._drop_fence(mark)
        for file, reach in mark.files:
            file.take(reach)

    def unsynced(self) -> list[str]:
        """Return the paths of the files with unsynced data or unsynced directory entries, for use in error messages."""
        bytes_at_risk = [path for path, file in self._names.items() if file.pending]
        names_at_risk = [come or go or "" for _, _, go, come, _ in self._name_changes]
        return sorted({*bytes_at_risk, *names_at_risk})

    def changes_at_risk(self) -> list[Change]:
        """Return the changes that a power failure may keep or lose. Those behind a fence are always lost."""
        fence, changes = self._fence(), []
        for path, file in self._names.items():
            for number, _, data in file.pending:
                if number < fence:
                    verb = "truncate" if data is None else "append"
                    changes.append(Change(verb, path, len(data or b".")))
        for number, _, go, come, _ in self._name_changes:
            if number < fence:
                verb = "replace" if go and come else "create" if come else "delete"
                changes.append(Change(verb, come or go or "", 1))
        return changes

    def essence(self) -> Hashable:
        """Return a hashable value that is equal for file systems with the same contents and the same crash behavior."""
        known = [*self._names.values(), *self._durable_names.values()]
        known += [file for *_, file in self._name_changes if file is not None]
        place = {id(file): n for n, file in enumerate({id(file): file for file in known}.values())}
        files = {id(file): file for file in known}.values()
        return (
            tuple((name, place[id(file)]) for name, file in self._names.items()),
            tuple((name, place[id(file)]) for name, file in self._durable_names.items()),
            tuple((*change[1:4], place.get(id(change[4]))) for change in self._name_changes),
            tuple((bytes(f.visible), bytes(f.durable), *(w[1:] for w in f.pending)) for f in files),
        )

    def rewritten(self, change: Callable[[bytes], bytes]) -> Files:
        """Return a copy with ``change`` applied to all file contents and pending writes. It must preserve lengths."""
        twin = copy.deepcopy(self)
        known = [*twin._names.values(), *twin._durable_names.values()]
        known += [file for *_, file in twin._name_changes if file is not None]
        for file in {id(file): file for file in known}.values():
            file.visible = bytearray(change(bytes(file.visible)))
            file.durable = bytearray(change(bytes(file.durable)))
            file.pending = [
                (number, at, None if written is None else change(written))
                for number, at, written in file.pending
            ]
        return twin

    # -- faults -------------------------------------------------------------------------------------------------

    def crash(
        self, keep_write: Keep, keep_names: Callable[[int], int], *, fenced: bool = True
    ) -> int:
        """Simulate a crash, and return the number of lost bytes plus the number of lost directory changes.

        ``keep_write`` decides how much of each unsynced write survives, and ``keep_names`` how many directory
        changes survive. Changes made after a sync that is still in progress are always lost, unless ``fenced`` is
        False. Pass False to model a process crash on a machine that stays up.
        """
        fence = self._fence() if fenced else self._number
        self._fences.clear()
        before_fence = sum(change[0] < fence for change in self._name_changes)
        survivors = keep_names(before_fence)
        for change in self._name_changes[:survivors]:
            self._change_durable_name(change)
        lost = len(self._name_changes) - survivors
        self._name_changes.clear()
        for file in {
            id(f): f for f in [*self._names.values(), *self._durable_names.values()]
        }.values():
            writes = file.take(file.reach())
            for index, (number, at, written) in enumerate(writes, start=1):
                size = 1 if written is None else len(written)
                kept = keep_write(size, index == len(writes)) if number < fence else 0
                lost += size - kept
                if kept:
                    _apply(file.durable, at, None if written is None else written[:kept])
            file.visible = bytearray(file.durable)
        self._names = dict(self._durable_names)
        return lost

    def flip(self, path: str, bit: int) -> None:
        """Flip one bit of the stored file. An empty file is left unchanged."""
        file = self._file(path)
        for content in (file.visible, file.durable):
            if bit // 8 < len(content):
                content[bit // 8] ^= 1 << bit % 8

    # -- Helpers ------------------------------------------------------------------------------------------------

    def _file(self, path: str) -> _File:
        file = self._names.get(path)
        if file is None:
            raise NoSuchFile(f"there is no file {checked_path(path)!r}")
        return file

    def _rename(self, folder: str, go: str | None, come: str | None, file: _File | None) -> None:
        self._name_changes.append((self._next(), folder, go, come, file))

    def _next(self) -> int:
        self._number += 1
        return self._number - 1

    def _fence(self) -> int:
        """Return the sequence number of the first change that cannot have reached the device."""
        return min((mark.number for mark in self._fences), default=self._number)

    def _drop_fence(self, mark: Mark) -> None:
        if mark in self._fences:
            self._fences.remove(mark)

    def _change_durable_name(self, change: _NameChange) -> None:
        _, _, go, come, file = change
        if go is not None:
            self._durable_names.pop(go, None)
        if come is not None and file is not None:
            self._durable_names[come] = file


class FilesDisk(RecordFiles):
    """The read-only methods of a disk backed by :class:`Files`. Each runtime adds the methods that modify files."""

    def __init__(self, files: Files) -> None:
        self._files = files

    def read(self, path: str, start: int = 0, length: int | None = None) -> bytes:
        return self._files.read(path, start, length)

    def files(self, folder: str = "/") -> list[str]:
        return self._files.files(folder)

    def size(self, path: str) -> int:
        return self._files.size(path)

    def exists(self, path: str) -> bool:
        return self._files.exists(path)

    def durable_size(self, path: str) -> int:
        return self._files.durable_size(path)
