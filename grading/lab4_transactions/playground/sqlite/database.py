"""An SQLite database's files, the order of its sessions, and the recovery of a prepared transaction."""

from __future__ import annotations

import contextlib
import sqlite3
import threading
from pathlib import Path
from typing import Final

from distlab.live import FolderStore
from distlab.sql import Aborted
from distlab.sql.session import CHECK_SECONDS, Backend, Check
from grading.lab4_transactions.playground.database import Activity, PreparedName
from grading.lab4_transactions.playground.sqlite.connection import (
    MAX_BYTES,
    RESTORE,
    configure,
    pragma,
    translated,
)
from grading.lab4_transactions.playground.sqlite.last_commit import LastCommit
from grading.lab4_transactions.playground.sqlite.redo import Redo, changes, checksum, marker_in
from grading.lab4_transactions.playground.sqlite.session import SqliteSession

_JOURNAL_FORMAT: Final = slice(18, 20)


class Sqlite:
    client_options: dict[str, str] | None = None

    def __init__(self, folder: Path, name: str) -> None:
        self.file = folder / f"{name}.sqlite"
        self.gate = folder / name / "gate"
        self._if_committed = folder / name / "if-committed.sqlite"
        self._redo = folder / name / "redo"
        self._redo_files = FolderStore(self._redo)
        self.last_commit = LastCommit(self.file)
        self.turn = threading.Lock()
        """Sessions queue here, because SQLite's own lock would make them poll."""
        self._sessions: list[SqliteSession] = []
        """The sessions that have had the turn. The last one has it, or had it last."""

    def connect(self) -> sqlite3.Connection:
        self.last_commit.require_file()
        return sqlite3.connect(
            self.file,
            timeout=CHECK_SECONDS,
            isolation_level=None,
            check_same_thread=False,
            cached_statements=0,  # the authorizer does not see a cached statement
        )

    def close(self) -> None:
        for session in self._sessions:
            session.close()

    def check(self) -> str:
        with translated(), contextlib.closing(self.connect()) as connection:
            configure(connection)
            for draft in self._redo.glob("~*"):  # its writer was killed
                draft.unlink()
            self.last_commit.require(pragma(connection, "application_id"), self._redo.glob("*"))
            (verdict,) = connection.execute("PRAGMA quick_check(1)").fetchone()
        if verdict != "ok":
            raise Aborted(f"{self.file.name} is damaged{RESTORE}")
        if self.file.stat().st_size > MAX_BYTES:
            raise Aborted("an SQLite database may have 64 MiB: use PostgreSQL")
        return f"SQLite, {self.file.name} in the data directory"

    # -- sessions ---------------------------------------------------------------------------------------------------

    def open_session(self) -> SqliteSession:
        return SqliteSession(self)

    def activities(self) -> dict[Backend, Activity]:
        return {}

    def terminate(self, backend: Backend) -> None:
        """Do nothing, because there is no server."""

    def take_turn(self, session: SqliteSession, wait: Check) -> None:
        while not self.turn.acquire(timeout=CHECK_SECONDS):
            wait()
        if self._sessions[-1:] != [session]:
            others = [one for one in self._sessions if one is not session and not one.is_lost()]
            self._sessions = [*others, session]
            if others:  # only one session at a time keeps the database in memory
                others[-1].release_memory()

    def image(self) -> bytes:
        """Return the committed state."""
        with contextlib.closing(self.connect()) as reader:
            return reader.serialize()

    def save_redo(self, name: str, before: bytes, after: bytes) -> None:
        content = changes(before, after)
        self._redo_files.put_if_absent(f"{name}.{checksum(before)}", content)
        self.last_commit.note_prepared(marker_in(before), marker_in(after), content)

    # -- prepared transactions --------------------------------------------------------------------------------------

    @translated()
    def prepared(self) -> list[PreparedName]:
        names = (PreparedName.parse(key.rpartition(".")[0]) for key in self._redo_files.keys(""))
        return list(filter(None, names))

    @translated()
    def resolve(self, name: PreparedName, commit: bool) -> bool:
        if self._sessions and (session := self._sessions[-1]).prepared_name == str(name):
            try:
                self._settle(name, session.finish(commit))
            finally:
                self.turn.release()
            return True
        for file in self._files_of(name):
            with contextlib.closing(self.connect()) as reader:
                marker = pragma(reader, "application_id")
            self.last_commit.require(marker, [file])
            if commit and (redo := Redo(file)).marker != marker:
                self._restore(name, redo)
                marker = redo.marker
            self._if_committed.unlink(missing_ok=True)
            self._settle(name, marker)
        return True

    def _files_of(self, name: PreparedName) -> list[Path]:
        return [self._redo / key for key in self._redo_files.keys(f"{name}.")]

    def _settle(self, name: PreparedName, marker: int) -> None:
        for file in self._files_of(name):
            self.last_commit.note_settled(marker)
            self._redo_files.delete(file.name)

    def _restore(self, name: PreparedName, redo: Redo) -> None:
        for session in self._sessions:
            if session.is_connected:  # it is idle, but would keep us from locking the file
                session.close()
        with contextlib.closing(self.connect()) as target:
            # This mode keeps the lock from the comparison until the end of the copy.
            target.execute("PRAGMA locking_mode = EXCLUSIVE")
            try:
                target.executescript("PRAGMA synchronous = FULL; BEGIN EXCLUSIVE; ROLLBACK")
            except sqlite3.OperationalError as error:
                raise Aborted(f"{error}: close the programs that have opened {self.file}") from None
            current = target.serialize()
            if not redo.fits(current):
                raise Aborted(
                    f"another program has changed the database, and a commit would undo that. "
                    f"{self._steps(name, current)}"
                )
            image = redo.applied_to(current)
            image[_JOURNAL_FORMAT] = b"\1\1"  # a database in memory cannot be in WAL mode
            with contextlib.closing(sqlite3.connect(":memory:")) as source:
                source.deserialize(image)
                source.backup(target)

    def manual_steps(self, name: PreparedName) -> str:
        """Also write the database as the commit would leave it, while that is possible."""
        image = b""
        with contextlib.suppress(Aborted), translated():
            for file in self._files_of(name):
                redo, image = Redo(file), self.image()
                if redo.marker == marker_in(image):
                    return (
                        f"It has committed here. To end it by hand, delete the file in {self._redo}"
                    )
                if redo.fits(image) or (redo.is_whole and self._is_next(redo, image)):
                    draft = self._if_committed.with_suffix(".new")
                    draft.write_bytes(redo.applied_to(image))
                    draft.replace(self._if_committed)
        return self._steps(name, image)

    def _is_next(self, redo: Redo, image: bytes) -> bool:
        """Return whether no transaction has committed since this one was prepared.

        A redo file that was restored from a backup may be older, and committing it would erase the later ones.
        """
        return redo.fits(image) or self.last_commit.is_prepared(marker_in(image), redo.marker)

    def _steps(self, name: PreparedName, image: bytes) -> str:
        text = f"To roll back by hand, stop the cluster, and delete {self._redo} and {self.last_commit.file}"
        with contextlib.suppress(OSError, Aborted), self._if_committed.open("rb") as copy:
            pending = (one for one in map(Redo, self._files_of(name)) if self._is_next(one, image))
            if marker_in(copy.read(100)) in [redo.marker for redo in pending]:
                text += f". To commit by hand, also move {self._if_committed} over {self.file.name}"
        return text
