"""Correct implementations of part 6D2 that the grader must accept."""

from __future__ import annotations

from distlab.core import MS
from distlab.grade.mutants import Variants
from grading.lab6_coordination.recipes.variants.common import Later
from labs.lab6_coordination import protocol as p
from labs.lab6_coordination.client import AnyOperation
from labs.lab6_coordination.election import Observer

variant = Variants("D2")


@variant()
class WatchesTheFolderAfterALeader(Observer):
    """Sets a watch when it lists the directory after a leader is deleted. That trades one request for one event."""

    def notified(self, event):
        self.ask(p.GetChildren(self.config.path, watch=event.kind == p.DELETED))


@variant()
class MakesTheFolder(Observer):
    """Creates the directory if it is missing, instead of waiting for it to appear."""

    def _await_candidate(self, listing, result):
        if result.error:
            self.ask(p.Create(listing.path))
            self._list()
        else:
            super()._await_candidate(listing, result)


@variant()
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


@variant()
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


@variant()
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


@variant()
class LetsTheDustSettle(Observer):
    """Lists the directory 40 ms after an event, and so skips leaders that are deleted in the meantime."""

    def notified(self, event: p.Event) -> None:
        self.set_timer(Later(event.path), 40 * MS)

    def on_later(self, timer: Later) -> None:
        self._list()


@variant()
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


@variant()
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


@variant()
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
