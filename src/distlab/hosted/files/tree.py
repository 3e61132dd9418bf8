"""Resolves paths, and maps them to names on the simulated disk, which has no directories of its own.

============================  ==========================================================================
``wal``                       a file in the working directory
``@program/wal``, ``@/tmp/x`` a file next to the program, and one with any other absolute path
``data@dir=data@3``           a new directory, whose entries are ``data@3/NAME``, so that a rename is atomic
``wal@log=wal@4``             a file that was overwritten, whose later changes are in ``wal@4@edits``
``config@gone``               hides a real file
``...@old``                   is about to be replaced, and counts only until then
``...@copy``                  is an incomplete copy of a real file
============================  ==========================================================================
"""

from __future__ import annotations

import errno
import itertools
import os
import posix
import re
import stat
from pathlib import PurePath
from typing import NamedTuple
from urllib.parse import quote, unquote_to_bytes

from distlab.hosted.descriptors import os_error
from distlab.hosted.files import edits
from distlab.hosted.files.inodes import Directory, File, Inode
from distlab.hosted.files.storage import Storage

_MOST_LINKS = 40
_LONGEST_NAME = 255


class Place(NamedTuple):
    folder: Directory
    name: str
    inode: Inode | None
    is_relative: bool
    has_slash: bool

    def existing(self) -> Inode:
        if self.inode is None:
            raise os_error(errno.ENOENT)
        return as_directory(self.inode) if self.has_slash else self.inode


def as_directory(inode: Inode | None) -> Directory:
    if not isinstance(inode, Directory):
        raise os_error(errno.ENOENT if inode is None else errno.ENOTDIR)
    return inode


def escaped(path: str) -> str:
    return "/".join(
        "%2E." if part == ".." else quote(os.fsencode(part), ":, ") for part in path.split("/")
    )


def _unescaped(text: str) -> str:
    return os.fsdecode(unquote_to_bytes(text))


class Tree:
    def __init__(self, program: str) -> None:
        self.root = Directory(stat.S_IFDIR | 0o755, "/")
        self.numbers = itertools.count(1)
        self.from_cwd: set[str] = set()
        """The absolute paths that the program has derived from the working directory."""
        self._program = program

    def find(
        self, path: str, start: Directory | None = None, *, follow: bool = True, links: int = 0
    ) -> Place:
        if "\0" in path:
            raise ValueError("embedded null byte")
        if not path or links > _MOST_LINKS:
            raise os_error(errno.ELOOP if path else errno.ENOENT)
        is_relative, has_slash = not path.startswith("/"), path.endswith("/")
        if is_relative and start is None:
            path = f"{posix.getcwd()}/{path}"
        inode: Inode | None = start if is_relative and start else self.root
        parts = [part for part in path.split("/") if part] or ["."]
        for count, part in enumerate(parts, start=1):
            folder, name = as_directory(inode), part
            if len(os.fsencode(name)) > _LONGEST_NAME:
                raise os_error(errno.ENAMETOOLONG)
            inode = folder.get(name)
            if inode and stat.S_ISLNK(inode.mode) and (follow or has_slash or count < len(parts)):
                target = posix.readlink(inode.real)
                folder, name, inode, *_ = self.find(target, folder, links=links + 1)
        return Place(folder, name, inode, is_relative, has_slash)

    def stored_name(self, place: Place, inode: Inode | None = None) -> str:
        """The name is in the trace, so it must not depend on the working directory."""
        suffix = ""
        if inode and inode.tag:
            suffix = f"@{'log' if isinstance(inode, File) else 'dir'}={inode.tag}"
        if place.folder.is_removed:
            raise os_error(errno.ENOENT)
        if not place.folder.real:
            return f"{place.folder.tag}/{escaped(place.name)}{suffix}"
        path, cwd = PurePath(place.folder.real, place.name), posix.getcwd()
        starts = map(str, (path, *path.parents))
        start = next((one for one in starts if one in self.from_cwd or one == self._program), "")
        if place.is_relative or start in self.from_cwd:
            return escaped(os.path.relpath(path, cwd)) + suffix
        if start:
            return f"@program/{escaped(str(path.relative_to(self._program)))}{suffix}"
        return f"@{escaped(str(path))}{suffix}"

    def load(self, found: dict[str, bytes], storage: Storage, directory: str) -> int:
        """Add the member's own ``directory``, if any, and what earlier incarnations have left. Return its size."""
        numbers = (int(number) for name in found for number in re.findall(r"@(\d+)", name))
        self.numbers = itertools.count(max(numbers, default=0) + 1)
        folders: dict[str, Directory] = {}
        if directory:
            folders[directory] = Directory(stat.S_IFDIR | 0o755, stored=directory, tag=directory)
            as_directory(self.find(".").inode).put(directory, folders[directory])
        hidden, used = [], 0
        for stored in sorted(found, key=lambda name: name.endswith("@old")):
            prefix, _, last = stored.removesuffix("@old").rpartition("/")
            name, _, suffix = last.partition("@")
            kind, _, tag = suffix.partition("=")
            if kind not in ("", "dir", "log", "gone"):
                continue
            folder, name = self._folder(prefix, folders), _unescaped(name)
            if kind == "gone":
                hidden.append((folder, name))
            elif name in folder.entries and folder.entries[name].stored:
                storage.delete(stored)
            else:
                inode = self._folder(tag, folders) if kind == "dir" else File(stat.S_IFREG | 0o644)
                inode.stored, inode.tag, inode.number = stored, tag, next(self.numbers)
                folder.put(name, inode)
                if isinstance(inode, File):
                    used += _fill(inode, found)
        for folder, name in hidden:
            folder.hidden.add(name)
            if name in folder.entries and folder.entries[name].real:
                del folder.entries[name]
        return used

    def _folder(self, prefix: str, folders: dict[str, Directory]) -> Directory:
        if prefix not in folders:
            folders[prefix] = Directory(stat.S_IFDIR | 0o755)
            if "@" not in prefix[1:]:
                top, _, rest = prefix.partition("/")
                start = {"@": "/", "@program": self._program}.get(top, f"./{_unescaped(top)}")
                try:
                    inode = self.find(f"{start}/{_unescaped(rest)}").inode
                except OSError:  # the program has removed the directory
                    inode = None
                if isinstance(inode, Directory):
                    folders[prefix] = inode
        return folders[prefix]


def _fill(file: File, found: dict[str, bytes]) -> int:
    log = found.get(f"{file.tag}@edits", b"")
    file.content += found[file.stored]
    edits.replay(file.content, log)
    file.used = max(len(file.content), len(found[file.stored]) + len(log))
    return file.used
