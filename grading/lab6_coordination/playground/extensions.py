"""Executes clients' operations on a server, with the ZooKeeper features that the lab leaves out.

The methods of :class:`Extensions` are not part of the server's class, so that their names cannot collide with the
student's.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from typing import Any, Final

from grading.lab6_coordination.playground import acl, watch_table
from grading.lab6_coordination.playground import extended as x
from grading.lab6_coordination.playground.watch_table import WatchTable
from grading.lab6_coordination.playground.znodes import Znodes
from labs.lab6_coordination import protocol as p
from labs.lab6_coordination.service import Service

_CONTAINERS_PER_ENTRY: Final = 500


class Extensions:
    """``read`` and ``write`` are the server's methods of the same names, without these extensions."""

    def __init__(
        self,
        server: Service,
        read: Callable[[int, p.ReadOperation], p.Result],
        write: Callable[[int, p.WriteOperation], p.Result],
    ) -> None:
        self._server, self._read, self._write = server, read, write
        self.znodes = Znodes(self._read_tree, self._write_and_notify)
        self.writer: int | None = None
        """The connection number of the client's write that is being applied, or None for any other log entry."""
        self._logins: dict[int, tuple[int, tuple[str, ...]]] = {}
        """For each session that has authenticated, the number of that connection and its identities."""
        self._watches: defaultdict[int, WatchTable] = defaultdict(WatchTable)
        self._persistent_watchers: set[int] = set()
        self._notified: set[p.Event] | None = None
        """The events that the current write has caused so far, or None if they need not be recorded."""
        self._empty_containers: dict[str, int] = {}

    def replicated_state(self) -> Any:
        """Return the state that depends only on the log."""
        return self.znodes.replicated_state(), self._logins

    def restore(self, state: Any) -> None:
        znodes, self._logins = state
        self.znodes.restore(znodes)

    def read(self, session: int, operation: p.ReadOperation) -> p.Result:
        if isinstance(operation, p.SetWatches):
            for path in (*operation.data, *operation.absent):
                self._watches[session].add(watch_table.DATA, path)
            for path in operation.children:
                self._watches[session].add(watch_table.CHILDREN, path)
            return self._read(session, operation)
        is_exists = isinstance(operation, p.Exists)
        if not is_exists and not self._may_read(session, operation.path):
            return p.Result(x.NO_AUTH)
        result = self._read(session, operation)
        if operation.watch and (is_exists or not result.error):
            is_listing = isinstance(operation, p.GetChildren)
            kind = watch_table.CHILDREN if is_listing else watch_table.DATA
            self._watches[session].add(kind, operation.path)
        return self.znodes.extend(operation.path, result)

    def write(self, session: int, operation: p.WriteOperation) -> p.Result:
        if isinstance(operation, p.Sync):
            return self._write(session, operation)
        if self.writer is None:
            return self.znodes.update_unchecked(session, operation)
        identities = self._identities(session, self.writer)
        if not (isinstance(operation, p.SetData) and operation.path == x.MARKER):
            return self.znodes.update(session, identities, operation)
        match extended := x.unwrap(operation):
            case x.Create() | x.SetData() | x.Delete() | x.Check():
                return self.znodes.step(session, identities, extended)
            case x.Multi(steps):
                return self.znodes.multi(session, identities, steps)
            case x.SetAcl():
                return self.znodes.set_acl(identities, extended)
            case x.Authenticate(identity) if identity not in identities:
                self._logins[session] = self.writer, (*identities, identity)
            case _ if session in self._server.connections:
                return self._execute_locally(session, identities, extended)
        return p.Result()

    def _read_tree(self, lookup: p.Lookup) -> p.Result:
        return self._server.tree.read(lookup)  # The server creates its tree after this object.

    def _execute_locally(
        self, session: int, identities: tuple[str, ...], operation: x.Operation
    ) -> p.Result:
        match operation:
            case x.GetAcl(path):
                return self.znodes.get_acl(identities, path)
            case x.CountDescendants(path):
                return self.znodes.count_descendants(identities, path)
            case x.GetEphemerals(prefix):
                owned = tuple(
                    o for o in self._server.tree.owned_by(session) if o.startswith(prefix)
                )
                return self.znodes.extend(p.ROOT, p.Result(children=owned))
            case x.AddWatch():
                self._add_watch(session, operation)
            case x.RestoreWatches(standard, persistent):
                for watch in persistent:
                    self._add_watch(session, watch)
                return self.read(session, standard)
            case x.RemoveWatches(path, kind, check_only):
                if not self._watches[session].remove(kind, path, check_only):
                    return p.Result(x.NO_WATCHER)
        return p.Result()

    # -- identities -------------------------------------------------------------------------------------

    def _identities(self, session: int, connection: int) -> tuple[str, ...]:
        login = self._logins.get(session)
        return login[1] if login and login[0] == connection else ()

    def _may_read(self, session: int, path: str) -> bool:
        connection = self._server.connections.get(session)
        identities = self._identities(session, connection.number) if connection else ()
        return self.znodes.permits(path, identities, acl.READ)

    def forget_stale_login(self, session: int) -> None:
        """Discard the session's identities if the session has ended or has moved to another connection."""
        if (login := self._logins.get(session)) and not self._server.is_current(session, login[0]):
            del self._logins[session]

    # -- watches ----------------------------------------------------------------------------------------

    def _add_watch(self, session: int, watch: x.AddWatch) -> None:
        kind = watch_table.RECURSIVE if watch.recursive else watch_table.PERSISTENT
        self._watches[session].add(kind, watch.path)
        self._persistent_watchers.add(session)

    def _write_and_notify(self, session: int, update: p.Update) -> p.Result:
        """Execute the write, and send each event of a persistent watch unless a one-time watch has just sent it."""
        if not self._persistent_watchers:
            return self._write(session, update)
        notified = self._notified = set()
        result = self._write(session, update)
        self._notified = None
        if result.error:
            return result
        path = result.path or update.path
        # A new znode has no ACL yet, so the right to list its parent decides who may learn its name.
        guard = p.split(path)[0] if isinstance(update, p.Create) else path
        for watcher in sorted(self._persistent_watchers):
            for kind, watched in self._watches[watcher].persistent_events(update, path):
                event = p.Event(watcher, kind, watched)
                may_read = self._may_read(watcher, watched if kind == p.CHILD else guard)
                if may_read and event not in notified:
                    self._server.tell(watcher, event)
        return result

    def filter_event(self, event: p.Event) -> bool:
        """Record that the server is about to send the event. Return False if the client has removed its watch."""
        if event.session in self._watches and not self._watches[event.session].fire(event):
            return False
        if self._notified is not None:
            self._notified.add(event)
        return True

    def forget_watches(self, session: int) -> None:
        self._watches.pop(session, None)
        self._persistent_watchers.discard(session)

    # -- containers -------------------------------------------------------------------------------------

    def check_containers(self) -> dict[str, int]:
        """Record which containers are empty, and return those that have been empty since the previous call."""
        before, self._empty_containers = self._empty_containers, self.znodes.empty_containers()
        return dict(sorted(before.items() & self._empty_containers.items())[:_CONTAINERS_PER_ENTRY])
