"""Correct implementations of part 6D1 that the grader must accept."""

from __future__ import annotations

from distlab.core import MS
from distlab.grade.mutants import Variants
from grading.lab6_coordination.recipes.variants.common import Later
from labs.lab6_coordination import protocol as p
from labs.lab6_coordination.client import CONNECTED
from labs.lab6_coordination.fence import Fence
from labs.lab6_coordination.lock import Lock
from labs.lab6_coordination.programs import Use

variant = Variants("D1")


@variant()
class TokenIsTheNewestZxid(Lock):
    """Uses the newest zxid that it has seen as the token, so a holder's token may increase while it keeps its znode."""

    def granted(self, token):
        super().granted(self.zxid)


@variant()
class WatchesTheFoldersData(Lock):
    """Watches the directory's data while it holds the lock. Releasing the lock does not fire such a watch."""

    def granted(self, token):
        super().granted(token)
        self.ask(p.GetData(self.config.path, watch=True))

    def answered(self, operation, result):
        if not isinstance(operation, p.GetData):
            super().answered(operation, result)


@variant()
class GoesToTheBackAfterDoubt(Lock):
    """Deletes its znode after each lost connection, and joins the queue again."""

    is_in_doubt: bool

    def on_start(self):
        self.is_in_doubt = False
        super().on_start()

    def status_changed(self):
        self.is_in_doubt |= self.status != CONNECTED
        super().status_changed()

    def _handle_listing(self, listing):
        mine = [name for name in listing.children if name.startswith(self._prefix())]
        if self.is_in_doubt and mine:
            self._leave_queue(mine[0])
        else:
            self.is_in_doubt = False
            super()._handle_listing(listing)


@variant()
class HesitatesBeforeItLooks(Lock):
    """Waits for 15 ms after an event before it lists the queue."""

    def notified(self, event):
        self.set_timer(Later(event.path), 15 * MS)

    def on_later(self, timer: Later):
        self._list_queue()


@variant()
class SavesEveryUse(Fence):
    """Writes and syncs the highest token on every accepted request, even if the token has not changed."""

    def on_use(self, use: Use, holder):
        if use.token == self.highest_token:
            self._save(use.token)
        super().on_use(use, holder)


@variant()
class WatchesTheChildrenOfTheNodeBefore(Lock):
    """Watches its predecessor with ``GetChildren`` instead of ``Exists``."""

    def ask(self, operation):
        is_waiting = isinstance(operation, p.Exists) and operation.watch
        super().ask(p.GetChildren(operation.path, True) if is_waiting else operation)

    def answered(self, operation, result):
        is_waiting = isinstance(operation, p.GetChildren) and operation.watch
        super().answered(p.Exists(operation.path, True) if is_waiting else operation, result)


@variant()
class ReleasesByGoodbye(Lock):
    """Releases a lock that it holds by ending its session."""

    def release(self):
        if self.goal == "hold":
            self.close()
        super().release()


@variant()
class KeepsTokensAsNames(Fence):
    """Stores each new token in the name of a file instead of in the file's contents."""

    def on_start(self) -> None:
        self.highest_token = max(
            (int(name.rpartition("-")[2]) for name in self.disk.files()), default=None
        )

    def _save(self, token: int) -> None:
        self.disk.append(f"token-{token}", b".")
        self.disk.sync(f"token-{token}", "/")


@variant()
class InterruptsAsLateAsAllowed(Lock):
    """Calls ``interrupted`` 20 ms after it loses the connection, or just before it grants the lock again."""

    is_due: bool = False

    def interrupted(self) -> None:
        self.is_due = True
        self.set_timer(Later(self.config.path), 20 * MS)

    def on_later(self, timer: Later) -> None:
        self._interrupt_if_due()

    def granted(self, token: int) -> None:
        self._interrupt_if_due()
        super().granted(token)

    def release(self) -> None:
        self.is_due = False
        super().release()

    def _interrupt_if_due(self) -> None:
        if self.is_due:
            self.is_due = False
            super().interrupted()
