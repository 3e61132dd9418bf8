"""ChildrenWatch: a watch that tells the whole list, again and again (part C2; kazoo's recipe of this name).

A watch fires once, does not say what has changed, and ends with its connection. A folder may not exist. The program
must notice none of this.
"""

from __future__ import annotations

from labs.lab6_coordination.client import CONNECTED, Question
from labs.lab6_coordination.programs import Listener
from labs.lab6_coordination.protocol import NO_NODE, Event, Exists, GetChildren, Result


class ChildrenWatch(Listener):
    """Follows the children of folders for its program."""

    # BEGIN SOLUTION 6C2: declare your state
    # Each event and each new connection is answered by a read that sets the watch again. The list and the watch come
    # from one request, so no change can fall between them. Only Exists can watch a folder that is missing:
    #
    #     GetChildren ──a list──> report it ──CHILD or DELETED──> GetChildren
    #          └──NO_NODE──> report () ──> Exists ──CREATED, or it is there already──> GetChildren
    followed: list[str]
    # END SOLUTION

    def on_start(self) -> None:
        # BEGIN SOLUTION 6C2: assign your state
        self.followed = []
        # END SOLUTION
        super().on_start()

    def follow(self, path: str) -> None:
        """Call ``self.report`` with the children of ``path``, now and after changes, until it returns False."""
        # BEGIN SOLUTION 6C2: begin to follow a folder
        self.followed.append(path)
        if self.status == CONNECTED:
            self._list(path)
        # END SOLUTION

    def answered(self, operation: Question, result: Result) -> None:
        """The result of a request; its error may be CONNECTION_LOSS or SESSION_EXPIRED."""
        # BEGIN SOLUTION 6C2: handle a result
        if not isinstance(operation, GetChildren | Exists) or operation.path not in self.followed:
            return
        if isinstance(operation, Exists):
            if not result.error:  # created since the listing: no CREATED will come
                self._list(operation.path)
        elif result.error in ("", NO_NODE):
            self._listed(operation.path, result)
        # END SOLUTION

    def notified(self, event: Event) -> None:
        """A watch has fired."""
        # BEGIN SOLUTION 6C2: handle an event
        if event.path in self.followed:
            self._list(event.path)
        # END SOLUTION

    def status_changed(self) -> None:
        """``self.status`` has changed."""
        # BEGIN SOLUTION 6C2: handle a new status
        if self.status == CONNECTED:
            for path in self.followed:
                self._list(path)
        # END SOLUTION

    # BEGIN SOLUTION 6C2: your own helpers
    def _list(self, path: str) -> None:
        self.ask(GetChildren(path, watch=True))

    def _listed(self, path: str, result: Result) -> None:
        if not self.report(path, result.children):
            self.followed.remove(path)
        elif result.error:
            self.ask(Exists(path, watch=True))

    # END SOLUTION
