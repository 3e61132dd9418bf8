"""An open file, and the calls that take its descriptor."""

from __future__ import annotations

import errno
import fcntl
import os
import posix
import select
import stat
from operator import index
from typing import Any

from distlab.core import MS, Timer
from distlab.hosted.current import current, refuse
from distlab.hosted.descriptors import os_error
from distlab.hosted.files.any_descriptor import Device, described, number_of
from distlab.hosted.files.inodes import File, Inode, status_of
from distlab.hosted.files.real import RealReader
from distlab.hosted.files.volume import volume
from distlab.hosted.messages import FsyncReturn, FsyncStart
from distlab.virtual_stdlib import Replacements

_SYNCING = os.O_SYNC | os.O_DSYNC
KEPT_FLAGS = os.O_ACCMODE | os.O_APPEND | _SYNCING


def count_poll() -> None:
    """Let time pass if a thread spins until another has changed a file."""
    if current().threads.has_several:
        current().work(5)


class OpenFile:
    def __init__(self, inode: Inode, flags: int) -> None:
        self.inode = inode
        self.flags = flags & KEPT_FLAGS
        self.is_blocking = not flags & os.O_NONBLOCK
        self._position = 0
        self._empty_reads = 0
        self.is_buffered = False
        self._is_huge = isinstance(inode, File) and inode.is_huge
        self._reader = RealReader(inode.real, 0) if self._is_huge else None

    def real_descriptor(self) -> int | None:
        """Return a read-only one that shares this position, if the file is real and unchanged."""
        if not self.inode.real:
            return None
        self._reader = self._reader or RealReader(self.inode.real, self._position)
        return self._reader.fd

    @property
    def position(self) -> int:
        return posix.lseek(self._reader.fd, 0, os.SEEK_CUR) if self._reader else self._position

    @position.setter
    def position(self, at: int) -> None:
        self._position = posix.lseek(self._reader.fd, at, os.SEEK_SET) if self._reader else at

    def _file(self, wrong_access: int, error: int = errno.EBADF) -> File:
        if self.flags & os.O_ACCMODE == wrong_access:
            raise os_error(error)
        if not isinstance(self.inode, File):
            raise os_error(errno.EISDIR)
        return self.inode

    def read(self, size: int) -> bytes:
        if self._empty_reads > 100:
            count_poll()
        data = self.read_at(size, self.position)
        self.position += len(data)
        self._empty_reads = 0 if data else self._empty_reads + 1
        return data

    def read_at(self, size: int, at: int) -> bytes:
        end = _natural(at) + _natural(size)
        if self._is_huge and self._reader:
            return posix.pread(self._reader.fd, size, at)
        return bytes(self._file(os.O_WRONLY).content[at:end])

    def write(self, data: bytes) -> int:
        self.position = self.write_at(data, self.position) + len(data)
        return len(data)

    def write_at(self, data: bytes, at: int) -> int:
        """Return where the data went."""
        file = self._file(os.O_RDONLY)
        if data:
            at = len(file.content) if self.flags & os.O_APPEND else at
            volume().write(file, at, data)
            if self.flags & _SYNCING:
                # A buffered stream holds a real lock, to which all of a program's threads look like one.
                volume().sync(file, blocks=not self.is_buffered)
        return at

    def seek(self, offset: int, whence: int) -> int:
        if whence in (os.SEEK_DATA, os.SEEK_HOLE):
            refuse("seeking data or holes")
        if whence not in (os.SEEK_SET, os.SEEK_CUR, os.SEEK_END):
            raise os_error(errno.EINVAL)
        if self._is_huge and self._reader:
            return posix.lseek(self._reader.fd, offset, whence)
        size = len(self.inode.content) if isinstance(self.inode, File) else 0
        self.position = _natural((0, self.position, size)[whence] + offset)
        return self.position

    def truncate(self, size: int) -> None:
        volume().write(self._file(os.O_RDONLY, errno.EINVAL), _natural(size), b"")

    def close(self) -> None:
        self.inode.locks.pop(self, None)
        self._reader = None

    def events(self) -> int:
        return select.POLLIN | select.POLLOUT


def _natural(number: int) -> int:
    if index(number) < 0:
        raise os_error(errno.EINVAL)
    return index(number)


def opened(fd: int, error: int = errno.EINVAL) -> OpenFile:
    if not isinstance(description := described(fd), OpenFile):
        raise os_error(error)
    return description


def fstat(fd: int) -> os.stat_result:
    description = described(fd)
    if isinstance(description, OpenFile):
        return description.inode.status()
    if isinstance(description, Device):
        return status_of(stat.S_IFCHR | 0o666)
    return status_of((stat.S_IFIFO if hasattr(description, "flags") else stat.S_IFSOCK) | 0o600)


def _fsync(fd: Any) -> None:
    inode = opened(number_of(fd)).inode
    _hold(1 * MS, FsyncStart())
    volume().sync(inode)
    if current().machine.is_earlier_model:  # there, the node holds back whatever follows a sync
        _hold(2 * MS, FsyncReturn())


def _hold(microseconds: int, timer: Timer) -> None:
    timers, due = volume().storage.timers, current().machine.now + microseconds
    timers.setdefault(due, timer)
    current().hold(microseconds)
    timers.pop(due, None)


def _pwrite(fd: int, buffer: Any, at: int, /) -> int:
    data = bytes(memoryview(buffer))
    opened(fd, errno.ESPIPE).write_at(data, _natural(at))
    return len(data)


def _flock(fd: Any, operation: int, /) -> None:
    file = opened(number_of(fd))
    locks, kind = file.inode.locks, operation & ~fcntl.LOCK_NB

    def is_free() -> bool:
        return all(held == kind == fcntl.LOCK_SH for held in locks.values())

    if kind not in (fcntl.LOCK_SH, fcntl.LOCK_EX, fcntl.LOCK_UN):
        raise os_error(errno.EINVAL)
    locks.pop(file, None)
    if kind != fcntl.LOCK_UN:
        if operation & fcntl.LOCK_NB and not is_free():
            count_poll()
            raise os_error(errno.EAGAIN)
        current().wait(is_free)
        locks[file] = kind


def _lockf(fd: Any, *arguments: int) -> None:
    """Such a lock excludes only other processes, and the member has none."""
    opened(number_of(fd))


def open_file_functions() -> Replacements:
    return {
        os: {
            "lseek": lambda fd, offset, whence: opened(fd, errno.ESPIPE).seek(offset, whence),
            "pread": lambda fd, size, at: opened(fd, errno.ESPIPE).read_at(size, at),
            "pwrite": _pwrite,
            "ftruncate": lambda fd, size: opened(fd).truncate(size),
            "fstat": fstat,
            "fsync": _fsync,
            "fdatasync": _fsync,
        },
        fcntl: {"flock": _flock, "lockf": _lockf},
    }
