"""Correct recipes that behave differently from the reference. The grader must accept them all."""

from __future__ import annotations

from distlab.core import MS, Timer
from distlab.grade.mutants import Variants
from labs.lab6_coordination import protocol as p
from labs.lab6_coordination.children_watch import ChildrenWatch
from labs.lab6_coordination.client import CONNECTED, AnyOperation
from labs.lab6_coordination.election import Observer
from labs.lab6_coordination.fence import Fence
from labs.lab6_coordination.lock import Lock
from labs.lab6_coordination.programs import Use

variant = Variants("D1")


class Later(Timer, frozen=True):
    path: str


@variant(part="C2")
class WaitsForTheBurstToEnd(ChildrenWatch):
    """Waits for 15 ms after an event before it reads, in case more changes follow."""

    def notified(self, event):
        self.set_timer(Later(event.path), 15 * MS)

    def on_later(self, timer: Later):
        if timer.path in self.followed:
            self._list(timer.path)


@variant(part="C2")
class SyncsBeforeItReads(ChildrenWatch):
    """Sends a Sync before each listing."""

    def _list(self, path):
        self.ask(p.Sync())
        super()._list(path)


@variant(part="C2")
class RepeatsWhatIsLost(ChildrenWatch):
    """Retries a read whose reply was lost, and also reads again after each reconnection."""

    def answered(self, operation, result):
        if result.error == p.CONNECTION_LOSS and operation.path in self.followed:
            self._list(operation.path)
        super().answered(operation, result)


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


@variant(part="D2")
class WatchesTheFolderAfterALeader(Observer):
    """Sets a watch when it lists the directory after a leader is deleted. That trades one request for one event."""

    def notified(self, event):
        self.ask(p.GetChildren(self.config.path, watch=event.kind == p.DELETED))


@variant(part="D2")
class MakesTheFolder(Observer):
    """Creates the directory if it is missing, instead of waiting for it to appear."""

    def _await_candidate(self, listing, result):
        if result.error:
            self.ask(p.Create(listing.path))
            self._list()
        else:
            super()._await_candidate(listing, result)


@variant(part="C2")
class TellsItsLastListAgain(ChildrenWatch):
    """Reports its last list again after each reconnection, before it reads the current list."""

    last: dict[str, tuple[str, ...]]

    def on_start(self):
        self.last = {}
        super().on_start()

    def _handle_listing(self, path, result):
        self.last[path] = result.children
        super()._handle_listing(path, result)

    def status_changed(self):
        for path in [one for one in self.followed if one in self.last and self.status == CONNECTED]:
            self._handle_listing(path, p.Result(children=self.last[path]))
        super().status_changed()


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


@variant(part="D2")
class SyncsAndWatchesTwice(Observer):
    """Sends a Sync before each listing, and sets two watches on the leader's znode."""

    def _list(self):
        self.ask(p.Sync())
        super()._list()

    def _read_first(self, names):
        super()._read_first(names)
        self.ask(p.Exists(p.join(self.config.path, min(names, key=p.sequence_of)), watch=True))

    def answered(self, operation, result):
        if not isinstance(operation, p.Exists) or operation.path == self.config.path:
            super().answered(operation, result)


@variant(part="C2")
class AlwaysWatchesTheNodeToo(ChildrenWatch):
    """Sends ``Exists`` with every listing, not only after ``NO_NODE``, so at least one of two watches is always set."""

    def _list(self, path: str) -> None:
        self.ask(p.Exists(path, watch=True))
        super()._list(path)

    def answered(self, operation: AnyOperation, result: p.Result) -> None:
        if not isinstance(operation, p.GetChildren) or result.error not in ("", p.NO_NODE):
            return
        if operation.path in self.followed and not self.report(operation.path, result.children):
            self.followed.remove(operation.path)


@variant(part="C2")
class BelievesDeleted(ChildrenWatch):
    """Reports an empty list as soon as ``DELETED`` arrives. That list was true, and no earlier reply is newer."""

    def notified(self, event: p.Event) -> None:
        if event.kind == p.DELETED and event.path in self.followed:
            self._handle_listing(event.path, p.Result())
        super().notified(event)


@variant(part="C2")
class TellsOnlyNews(ChildrenWatch):
    """Does not report a list that equals the previous one since ``follow``."""

    told: dict[str, tuple[str, ...]]

    def on_start(self) -> None:
        self.told = {}
        super().on_start()

    def follow(self, path: str) -> None:
        self.told.pop(path, None)
        super().follow(path)

    def report(self, path: str, children: tuple[str, ...]) -> bool:
        if self.told.get(path) == children:
            return True
        self.told[path] = children
        return super().report(path, children)


@variant(part="C2")
class TellsTheNewestOfABurst(ChildrenWatch):
    """Reads immediately after an event, and 60 ms later reports the newest list that it has read."""

    newest: dict[str, tuple[str, ...]]

    def on_start(self) -> None:
        self.newest = {}
        super().on_start()

    def report(self, path: str, children: tuple[str, ...]) -> bool:
        if path not in self.newest:
            self.set_timer(Later(path), 60 * MS)
        self.newest[path] = children
        return True

    def on_later(self, timer: Later) -> None:
        children = self.newest.pop(timer.path)
        if self.status == CONNECTED and not super().report(timer.path, children):
            self.followed.remove(timer.path)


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


@variant(part="D2")
class TriesTheNextOfItsList(Observer):
    """Tries the next znode in its last listing when the leader is deleted. No new znode can precede that one."""

    names: tuple[str, ...]

    def _read_first(self, names: tuple[str, ...]) -> None:
        self.names = names
        super()._read_first(names)

    def notified(self, event: p.Event) -> None:
        known = () if event.path == self.config.path or event.kind != p.DELETED else self.names
        later = tuple(name for name in known if p.sequence_of(name) > p.sequence_of(event.path))
        self._read_first(later) if later else self._list()


@variant(part="D2")
class AnnouncesOnlyNews(Observer):
    """Never announces the same leader twice in a row, even if that leader has a new znode."""

    named: list[str | None]

    def on_start(self) -> None:
        self.named = []
        super().on_start()

    def announce(self, leader: str | None) -> None:
        if self.named != [leader]:
            self.named = [leader]
            super().announce(leader)


@variant(part="D2")
class LetsTheDustSettle(Observer):
    """Lists the directory 40 ms after an event, and so skips leaders that are deleted in the meantime."""

    def notified(self, event: p.Event) -> None:
        self.set_timer(Later(event.path), 40 * MS)

    def on_later(self, timer: Later) -> None:
        self._list()


@variant(part="D2")
class ReadsAndThenWatches(Observer):
    """Reads the leader's znode without a watch, and then watches its children. ``NO_NODE`` reveals a deletion."""

    def _read_first(self, names: tuple[str, ...]) -> None:
        self.ask(p.GetData(p.join(self.config.path, min(names, key=p.sequence_of))))

    def answered(self, operation: AnyOperation, result: p.Result) -> None:
        if isinstance(operation, p.GetChildren) and operation.path != self.config.path:
            if result.error == p.NO_NODE:
                self._list()
            return
        super().answered(operation, result)
        if isinstance(operation, p.GetData) and not result.error:
            self.ask(p.GetChildren(operation.path, watch=True))


@variant(part="D2")
class LooksTwiceBeforeItSaysNone(Observer):
    """Announces None only if the read that sets its watch also finds no candidate."""

    def answered(self, operation: AnyOperation, result: p.Result) -> None:
        is_empty = result.error in ("", p.NO_NODE) and not result.children
        if isinstance(operation, p.GetChildren) and is_empty and not operation.watch:
            self._await_candidate(operation, result)
        elif isinstance(operation, p.Exists) and result.error == p.NO_NODE:
            self.announce(None)
        else:
            super().answered(operation, result)


@variant(part="C2")
class ReportsAsLateAsAllowed(ChildrenWatch):
    """Reads 220 ms after an event. The change, the event and the read may take the rest of the allowed 300 ms."""

    def notified(self, event: p.Event) -> None:
        self.set_timer(Later(event.path), 220 * MS)

    def on_later(self, timer: Later) -> None:
        if timer.path in self.followed:
            self._list(timer.path)


@variant(part="D2")
class AnnouncesAsLateAsAllowed(Observer):
    """Reads 200 ms after an event. The change, the event and two reads may take the rest of the allowed 300 ms."""

    is_due: bool = False

    def notified(self, event: p.Event) -> None:
        if not self.is_due:
            self.is_due = True
            self.set_timer(Later(self.config.path), 200 * MS)

    def on_later(self, timer: Later) -> None:
        self.is_due = False
        self._list()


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


@variant(part="C2")
class ReadsAsOftenAsAllowed(ChildrenWatch):
    """Lists each directory four times after a reconnection, which is the limit for replies without news."""

    def status_changed(self) -> None:
        for _ in range(4):
            super().status_changed()
