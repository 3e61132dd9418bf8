"""Changes a process's files, both in its memory and on its member's disk."""

from __future__ import annotations

import errno
import stat
import time

from distlab.hosted.current import Ended, current, refuse
from distlab.hosted.descriptors import os_error
from distlab.hosted.files import edits
from distlab.hosted.files.inodes import Directory, File, Inode
from distlab.hosted.files.storage import Storage, check_size
from distlab.hosted.files.tree import Place, Tree, as_directory, escaped

_UMASK = 0o022


def volume() -> Volume:
    process = current()
    if process.is_dead:
        raise Ended
    found: Volume = process.singletons[Volume]
    return found


class Volume:
    def __init__(
        self, storage: Storage, found: dict[str, bytes], program: str, directory: str = ""
    ) -> None:
        self.storage = storage
        self.tree = Tree(program)
        self._used = self.tree.load(found, storage, directory)

    # -- contents -------------------------------------------------------------------------------------------------

    def write(self, file: File, at: int, data: bytes) -> None:
        """Write the data. Without any, set the file's size to ``at``."""
        size = len(file.content)
        gap = max(0, at - size)
        if file.stored and (file.tag or (data and at < size)):
            self.storage.check_room()
            check_size(at)
            records = edits.encoded(at, data)
            self._use(file, gap + len(records))
            self.storage.append(self._log_of(file), records)
        elif data or gap:
            self.storage.check_room()
            self._use(file, max(0, at + len(data) - size))
            if file.stored:
                self.storage.append(file.stored, bytes(gap) + data)
        elif at < size:
            self._use(file, at - size)
            if file.stored:
                self.storage.truncate(file.stored, at)
        edits.apply(file.content, at, data)
        file.modified = _now()

    def _use(self, file: File, size: int) -> None:
        file.used += size
        if file.stored:
            self._used += size
        check_size(max(self._used, file.used))

    def _log_of(self, file: File) -> str:
        if not file.tag:
            plain = file.stored.removesuffix("@old")
            file.tag = f"{plain.rpartition('/')[2]}@{file.number}"
            file.named_at = self.storage.name_syncs
            self.storage.create(f"{file.tag}@edits")
            self._move(file, f"{plain}@log={file.tag}")
        return f"{file.tag}@edits"

    def sync(self, inode: Inode, *, blocks: bool = True) -> None:
        """Block this thread until the disk has finished. Otherwise, the process's later messages wait for that."""
        if not isinstance(inode, File):
            self.storage.sync(with_names=True, is_awaited=blocks)
        elif inode.stored:
            names = [inode.stored, self._log_of(inode)] if inode.tag else [inode.stored]
            is_new = inode.named_at == self.storage.name_syncs
            self.storage.sync(*names, with_names=is_new, is_awaited=blocks)
        if blocks:
            process, number = current(), self.storage.awaited_syncs
            with process.threads.interruption():
                process.wait(lambda: self.storage.finished_syncs >= number)

    def own(self, place: Place) -> None:
        """Copy a real file to the disk. No crash may damage what it held before."""
        file = place.existing()
        if not file.real:
            return
        if not isinstance(file, File):
            refuse("changing a real directory, link or device")
        content, name = bytes(file.content), self.tree.stored_name(place)
        file.number = next(self.tree.numbers)
        copy = f"{name}@{file.number}@copy"
        self.storage.create(copy)
        file.real, file.stored, file.named_at = "", copy, self.storage.name_syncs
        self._use(file, len(content))
        self.storage.append(copy, content)
        self.storage.sync(copy, with_names=False, is_awaited=False)
        self._move(file, name)

    # -- names ----------------------------------------------------------------------------------------------------

    def create(self, place: Place, mode: int) -> Inode:
        if place.inode is not None:
            raise os_error(errno.EEXIST)
        kind = Directory if stat.S_ISDIR(mode) else File
        inode = kind(mode & ~_UMASK, number=next(self.tree.numbers), modified=_now())
        if isinstance(inode, File):
            inode.named_at = self.storage.name_syncs
        else:
            inode.tag = f"{escaped(place.name)}@{inode.number}"
        inode.stored = self.tree.stored_name(place, inode)
        self.storage.create(inode.stored)
        place.folder.put(place.name, inode)
        place.folder.modified = inode.modified
        return inode

    def remove(self, place: Place) -> None:
        inode = place.existing()
        if isinstance(inode, Directory) and inode.names():
            raise os_error(errno.ENOTEMPTY)
        self._vacate(place)
        if inode.stored:
            self.storage.delete(inode.stored)
        self._forget(inode)

    def rename(self, source: Place, target: Place) -> None:
        _check_rename(source, target)
        inode, old = source.existing(), target.inode
        if inode is old:
            return
        name = self.tree.stored_name(target, inode)
        self.own(source)
        self._vacate(source)
        if old and old.stored not in ("", name):
            self._move(old, old.stored.removesuffix("@old") + "@old")
        self._move(inode, name)
        if old:
            if old.stored not in ("", name):
                self.storage.delete(old.stored)
            self._forget(old)
        target.folder.put(target.name, inode)
        target.folder.modified = _now()

    def _vacate(self, place: Place) -> None:
        if place.folder.real_entry(place.name):
            self.storage.create(f"{self.tree.stored_name(place)}@gone")
            place.folder.hidden.add(place.name)
        del place.folder.entries[place.name]
        place.folder.modified = _now()

    def _move(self, inode: Inode, name: str) -> None:
        self.storage.replace(inode.stored, name)
        inode.stored = name

    def _forget(self, inode: Inode) -> None:
        if isinstance(inode, File):
            self._used -= inode.used
            if inode.tag:
                self.storage.delete(self._log_of(inode))
        inode.real = inode.stored = ""


def _check_rename(source: Place, target: Place) -> None:
    if {source.name, target.name} & {".", ".."}:
        raise os_error(errno.EBUSY)
    inode, old = source.existing(), target.inode
    if target.has_slash:
        as_directory(inode)
    if target.folder.is_inside(inode):
        raise os_error(errno.EINVAL)
    if source.folder.is_inside(old):
        raise os_error(errno.ENOTEMPTY)
    if old is None or old is inode:
        return
    if isinstance(inode, Directory):
        if as_directory(old).names():
            raise os_error(errno.ENOTEMPTY)
    elif isinstance(old, Directory):
        raise os_error(errno.EISDIR)


def _now() -> int:
    """Reading the clock counts as work, but no other thread may run in the middle of a change."""
    thread = current().threads.current
    work, thread.work = thread.work, 0
    now = time.time_ns()
    thread.work = work
    return now
