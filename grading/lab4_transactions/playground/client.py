"""What a participant knows about one client connection. A JSON client has a new one for each branch."""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

from distlab.sql.link import Notices, Peer
from distlab.sql.session import Backend, History, Session, require_no_lost_settings
from grading.lab4_transactions.playground.database import Database


class Client:
    def __init__(
        self,
        pid: int = 0,
        peer: Peer | None = None,
        backend: Backend | None = None,
        lost: History = History.UNUSED,
    ) -> None:
        self._pid = pid if _exists(pid) else 0  # one in another container is invisible
        self.peer = peer
        """The link, while it is open. Without one, the session ends with its branch."""
        self.backend = backend
        self.session: Session | None = None
        self.branch = ""
        """The branch that uses the session. A prepared one no longer does."""
        self._lost = lost

    @property
    def has_exited(self) -> bool:
        return bool(self._pid) and (not _exists(self._pid) or _is_zombie(self._pid))

    def live_session(self, database: Database) -> Session:
        """Return the session, or open one. This blocks, and raises ``Aborted``."""
        if self.session and self.session.is_lost():
            self.close_session()
        if self.session is None:
            session = database.open_session()
            require_no_lost_settings(self._lost, session)
            self.session = session
            self.backend = session.backend
        return self.session

    def close_session(self) -> None:
        if session := self.session:
            self.session = None
            self._lost = session.history
            session.close()

    def pass_on_notices(self) -> None:
        if self.peer and self.session and self.session.notices:
            self.peer.send(Notices(self.session.take_notices()))


def _exists(pid: int) -> bool:
    try:
        os.getpgid(pid)
    except OSError:
        return False
    return True


def _is_zombie(pid: int) -> bool:
    with contextlib.suppress(OSError):
        return b"State:\tZ" in Path(f"/proc/{pid}/status").read_bytes()
    return False
