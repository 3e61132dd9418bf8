"""Watches (part C1).

Theory of operation. A watch is set by a read, in the same step, so no change can fall between the two. It is known only
to the client's server, and fires once. The event leaves while the change is applied: so it is in the connection before
every answer that shows the new state.

===============  =========================================  =====================
a change of /a   fires the watches on                       with the event
===============  =========================================  =====================
``Create``       the node /a (set by ``Exists``)            CREATED /a
``SetData``      the node /a (``Exists``, ``GetData``)      CHANGED /a
``Delete``       the node /a, and the children of /a        DELETED /a, once
Create, Delete   the children of / (``GetChildren``)        CHILD /
===============  =========================================  =====================

Watches end with their connection. A client may bring them to its next server, which compares the nodes' zxids with the
newest one that the client has seen.
"""

from __future__ import annotations

from labs.lab6_coordination.protocol import (
    CHANGED,
    CHILD,
    CREATED,
    DELETED,
    Create,
    Event,
    Exists,
    GetChildren,
    Lookup,
    Result,
    SetData,
    SetWatches,
    Update,
    split,
)
from labs.lab6_coordination.service import Service

# BEGIN SOLUTION 6C1: what you keep of a watch
NODE, CHILDREN = "node", "children"

Watch = tuple[str, str]
"""NODE or CHILDREN, and the path."""
# END SOLUTION


class Watches(Service):
    """The part of a server that keeps watches."""

    # BEGIN SOLUTION 6C1: declare your state
    watchers: dict[Watch, set[int]]
    """Watch -> the sessions that have set it."""
    watched: dict[int, set[Watch]]
    """The same by session, so that the end of a connection does not search all watches."""
    # END SOLUTION

    def on_start(self) -> None:
        super().on_start()
        # BEGIN SOLUTION 6C1: assign your state
        self.watchers, self.watched = {}, {}
        # END SOLUTION

    def watch(self, session: int, operation: Lookup, result: Result) -> None:
        """A read with ``watch=True`` has had this result."""
        # BEGIN SOLUTION 6C1: set a watch
        if isinstance(operation, Exists) or not result.error:
            of = CHILDREN if isinstance(operation, GetChildren) else NODE
            self._arm(session, (of, operation.path))
        # END SOLUTION

    def notify(self, operation: Update, path: str) -> None:
        """The operation has changed the node at ``path``: the true one, with a sequential node's number."""
        # BEGIN SOLUTION 6C1: fire the watches of a change
        if isinstance(operation, SetData):
            self._fire(CHANGED, path, NODE)
            return
        if isinstance(operation, Create):
            self._fire(CREATED, path, NODE)
        else:
            self._fire(DELETED, path, NODE, CHILDREN)
        self._fire(CHILD, split(path)[0], CHILDREN)
        # END SOLUTION

    def restore_watches(self, session: int, operation: SetWatches) -> None:
        """A client brings the watches of an earlier connection: each fires now, or is set again."""
        # BEGIN SOLUTION 6C1: fire what has missed a change, and set the rest
        events: dict[Event, None] = {}
        for of, paths, was_there in (
            (NODE, operation.data, True),
            (NODE, operation.absent, False),
            (CHILDREN, operation.children, True),
        ):
            for path in paths:
                if kind := self._missed((of, path), was_there, operation.zxid):
                    events[Event(session, kind, path)] = None
                else:
                    self._arm(session, (of, path))
        for event in events:
            self.tell(session, event)
        # END SOLUTION

    def forget_watches(self, session: int) -> None:
        """The session's connection is over, and so are its watches."""
        # BEGIN SOLUTION 6C1: forget a connection
        for watch in self.watched.pop(session, ()):
            self.watchers[watch].remove(session)
            if not self.watchers[watch]:
                del self.watchers[watch]
        # END SOLUTION

    # BEGIN SOLUTION 6C1: your own helpers
    def _arm(self, session: int, watch: Watch) -> None:
        self.watchers.setdefault(watch, set()).add(session)
        self.watched.setdefault(session, set()).add(watch)

    def _disarm(self, watch: Watch) -> set[int]:
        """Remove the watch; the sessions that had it."""
        sessions = self.watchers.pop(watch, set())
        for session in sessions:
            self.watched[session].remove(watch)
        return sessions

    def _fire(self, kind: str, path: str, *of: str) -> None:
        sessions = {session for each in of for session in self._disarm((each, path))}
        for session in sorted(sessions):
            self.tell(session, Event(session, kind, path))

    def _missed(self, watch: Watch, was_there: bool, seen: int) -> str:
        """The kind of event that a watch has missed since zxid ``seen``; empty if the tree shows none."""
        of, path = watch
        stat = self.tree.read(Exists(path)).stat
        if stat is None:
            return DELETED if was_there else ""
        if not was_there:
            return CREATED
        if of == NODE:
            return CHANGED if stat.mzxid > seen else ""
        return CHILD if stat.pzxid > seen else ""

    # END SOLUTION
