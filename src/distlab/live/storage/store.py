"""The shared store of a live run: a folder with one file per object. Updates are atomic, even under ``kill -9``.

A file's name is the object's URL-quoted key. ``put_if_absent`` writes and syncs a temporary file, and then
renames it without replacing an existing file (:mod:`distlab.live.system.rename`). Only one of two concurrent
callers succeeds, and no reader sees a partial object. The folder is then synced. Appended bytes immediately
survive a crash of their writer, but survive a power loss only after the object's ``rename``.

*Mounts* expose local files as read-only objects, so that a corpus need not be copied into the store. ``{"input/":
Path("corpus")}`` exposes every file in that folder, and ``{"input/a": Path("a.txt")}`` exposes one file.
"""

from __future__ import annotations

import os
from collections import OrderedDict
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from pathlib import Path
from typing import Final
from urllib.parse import quote, unquote

from distlab.core.errors import BadPath, NoSuchFile, StoreUnavailable
from distlab.core.objects import checked_key
from distlab.live.storage.inventory import Inventory
from distlab.live.system import durable
from distlab.live.system.rename import rename_if_absent

_HIDDEN: Final = "~"
"""The prefix of temporary files. No object's file name starts with it (see :data:`_FIRST`)."""
_FIRST: Final = {".": "%2E", "~": "%7E"}
"""How to quote a key's first character if it has a special meaning at the start of a file name."""
_KEPT_OPEN: Final = 32


class FolderStore:
    """Implements :class:`~distlab.core.Store`. ``before`` and ``after`` are called around each change."""

    def __init__(
        self,
        folder: Path,
        mounts: Mapping[str, Path] | None = None,
        before: Callable[[str], None] = lambda key: None,
        after: Callable[[str, str, bool], None] = lambda verb, key, result: None,
        inventory: Inventory | None = None,
    ) -> None:
        self._inventory = inventory
        self._folder = str(folder)
        self._mounts = dict(mounts or {})
        self._before = before
        self._after = after
        self._temporary = 0
        self._open: OrderedDict[str, int] = OrderedDict()
        os.makedirs(folder, exist_ok=True)

    # -- reading --------------------------------------------------------------------------------------------------

    def get(self, key: str, start: int = 0, length: int | None = None) -> bytes:
        with _translated(key):
            file = self._file(key)
            if length is None:
                length = max(0, os.fstat(file).st_size - start)
            parts = []
            while length > 0 and (part := os.pread(file, length, start)):
                parts.append(part)
                start, length = start + len(part), length - len(part)
            return parts[0] if len(parts) == 1 else b"".join(parts)

    def size(self, key: str) -> int:
        with _translated(key):
            return os.stat(self._readable(key)).st_size

    def exists(self, key: str) -> bool:
        return os.path.isfile(self._readable(key))

    def keys(self, prefix: str = "") -> list[str]:
        start = _file_name(prefix)  # unquoting every name would cost far more than the listing
        with _translated(prefix):
            files = [name for name in os.listdir(self._folder) if name.startswith(start)]
        names = [unquote(name) for name in files if name[0] != _HIDDEN]
        names += self._mounted()
        return sorted(name for name in names if name.startswith(prefix))

    # -- writing --------------------------------------------------------------------------------------------------

    def put_if_absent(self, key: str, data: bytes) -> bool:
        path = self._writable(key)
        self._before(key)
        with _translated(key):
            self._temporary += 1
            draft = f"{self._folder}/{_HIDDEN}{os.getpid()}.{self._temporary}"
            file = os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_CLOEXEC, 0o644)
            try:
                _write_whole(file, data)
                durable.sync(file)
            finally:
                os.close(file)
            made = rename_if_absent(draft, path)
            if made:
                self._sync_names()
                self._list(key)
            else:
                os.unlink(draft)
        self._after("put_if_absent", key, made)
        return made

    def append(self, key: str, data: bytes) -> None:
        path = self._writable(key)
        self._before(key)
        with _translated(key):
            file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_CLOEXEC, 0o644)
            try:
                _write_whole(file, data)
            finally:
                os.close(file)
        self._after("append", key, True)

    def rename(self, source: str, target: str) -> bool:
        old, new = self._writable(source), self._writable(target)
        self._before(target)
        with _translated(source):
            durable.sync_path(old)
            with self._deleting(source):
                done = rename_if_absent(old, new)
            if done:
                self._sync_names()
            self._list(target if done else source)
        self._after("rename", target, done)
        return done

    def delete(self, key: str) -> None:
        path = self._writable(key)
        self._before(key)
        with _translated(key), suppress(FileNotFoundError):
            with self._deleting(key):
                os.unlink(path)
            self._sync_names()
        self._after("delete", key, True)

    # -- internals ----------------------------------------------------------------------------------------------------

    def _path(self, key: str) -> str:
        if not key:
            raise BadPath("a key must be a non-empty string")
        name = _file_name(key)
        if len(name) > 255:
            raise BadPath(f"the key {key[:40]!r}... is too long for this store")
        return f"{self._folder}/{name}"

    def _writable(self, key: str) -> str:
        checked_key(key)
        if any(key == at or (at.endswith("/") and key.startswith(at)) for at in self._mounts):
            raise BadPath(f"{key!r} is on a read-only mount")
        return self._path(key)

    def _readable(self, key: str) -> str:
        for at, path in self._mounts.items():
            if key == at:
                return str(path)
            if at.endswith("/") and key.startswith(at):
                rest = key[len(at) :]
                if ".." in rest.split("/"):
                    raise BadPath(f"{key!r} leaves the folder it is mounted from")
                return str(path / rest)
        return self._path(key)

    def _mounted(self) -> Iterator[str]:
        for at, path in self._mounts.items():
            if at.endswith("/"):
                yield from (at + str(f.relative_to(path)) for f in path.rglob("*") if f.is_file())
            elif path.is_file():
                yield at

    def _file(self, key: str) -> int:
        """Return a descriptor for reading the object. It is reopened if the key now refers to another file."""
        path = self._readable(key)
        if (file := self._open.get(key)) is not None:
            self._open.move_to_end(key)
            there, here = os.stat(path), os.fstat(file)
            if there.st_ino == here.st_ino and there.st_dev == here.st_dev:
                return file
            os.close(self._open.pop(key))
        file = self._open[key] = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
        if len(self._open) > _KEPT_OPEN:
            os.close(self._open.popitem(last=False)[1])
        return file

    def _sync_names(self) -> None:
        durable.sync_path(self._folder)

    def _list(self, key: str) -> None:
        if self._inventory:
            self._inventory.add(_file_name(key))

    def _deleting(self, key: str) -> AbstractContextManager[None]:
        return self._inventory.deleting(_file_name(key)) if self._inventory else nullcontext()


def _file_name(key: str) -> str:
    name = quote(key, safe=" +,=@()")
    return _FIRST.get(name[:1], name[:1]) + name[1:]


def _write_whole(file: int, data: bytes) -> None:
    view = memoryview(data)
    while view:
        view = view[os.write(file, view) :]


@contextmanager
def _translated(key: str) -> Iterator[None]:
    """Translates errors of the system into those of ``distlab.core.errors``."""
    try:
        yield
    except FileNotFoundError:
        raise NoSuchFile(f"the store has no object {key!r}") from None
    except OSError as error:
        raise StoreUnavailable(f"{key}: {error.strerror}") from None
