"""Correct implementations of part 6C2 that the grader must accept."""

from __future__ import annotations

from distlab.core import MS
from distlab.grade.mutants import Variants
from grading.lab6_coordination.recipes.variants.common import Later
from labs.lab6_coordination import protocol as p
from labs.lab6_coordination.children_watch import ChildrenWatch
from labs.lab6_coordination.client import CONNECTED, AnyOperation

variant = Variants("C2")


@variant()
class WaitsForTheBurstToEnd(ChildrenWatch):
    """Waits for 15 ms after an event before it reads, in case more changes follow."""

    def notified(self, event):
        self.set_timer(Later(event.path), 15 * MS)

    def on_later(self, timer: Later):
        if timer.path in self.followed:
            self._list(timer.path)


@variant()
class SyncsBeforeItReads(ChildrenWatch):
    """Sends a Sync before each listing."""

    def _list(self, path):
        self.ask(p.Sync())
        super()._list(path)


@variant()
class RepeatsWhatIsLost(ChildrenWatch):
    """Retries a read whose reply was lost, and also reads again after each reconnection."""

    def answered(self, operation, result):
        if result.error == p.CONNECTION_LOSS and operation.path in self.followed:
            self._list(operation.path)
        super().answered(operation, result)


@variant()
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


@variant()
class BelievesDeleted(ChildrenWatch):
    """Reports an empty list as soon as ``DELETED`` arrives. That list was true, and no earlier reply is newer."""

    def notified(self, event: p.Event) -> None:
        if event.kind == p.DELETED and event.path in self.followed:
            self._handle_listing(event.path, p.Result())
        super().notified(event)


@variant()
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


@variant()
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
class ReportsAsLateAsAllowed(ChildrenWatch):
    """Reads 220 ms after an event. The change, the event and the read may take the rest of the allowed 300 ms."""

    def notified(self, event: p.Event) -> None:
        self.set_timer(Later(event.path), 220 * MS)

    def on_later(self, timer: Later) -> None:
        if timer.path in self.followed:
            self._list(timer.path)


@variant()
class ReadsAsOftenAsAllowed(ChildrenWatch):
    """Lists each directory four times after a reconnection, which is the limit for replies without news."""

    def status_changed(self) -> None:
        for _ in range(4):
            super().status_changed()
