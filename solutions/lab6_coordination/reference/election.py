"""Leader election, as seen by those who are no candidates (part D2).

Candidates contend for a lock (``lock.py``), and its holder leads. Every other client wants to know who that is, and not
to be woken for each candidate that comes or goes.
"""

from __future__ import annotations

from labs.lab6_coordination.client import CONNECTED, Question
from labs.lab6_coordination.programs import Spectator
from labs.lab6_coordination.protocol import (
    CONNECTION_LOSS,
    SESSION_EXPIRED,
    Event,
    Exists,
    GetChildren,
    GetData,
    Result,
    join,
    sequence_of,
)


class Observer(Spectator):
    """Calls ``self.announce`` when it has started, and whenever the leader has changed."""

    # BEGIN SOLUTION 6D2: declare your state, if you need any, and assign it in on_start
    # List the folder, and read the first node with a watch: its data names the leader, and its end is the only change
    # that matters. The folder is watched only while there is no candidate.
    ENDS_THE_CHAIN = (CONNECTION_LOSS, SESSION_EXPIRED)
    """Errors after which the next connection begins anew."""
    # END SOLUTION

    def answered(self, operation: Question, result: Result) -> None:
        """The result of a request; its error may be CONNECTION_LOSS or SESSION_EXPIRED."""
        # BEGIN SOLUTION 6D2: handle a result
        if result.error in self.ENDS_THE_CHAIN:
            return
        match operation:
            case GetChildren() if result.children:
                self._read_first(result.children)
            case GetChildren():
                self.announce(None)
                self._await_candidate(operation, result)
            case GetData() if not result.error:
                self.announce(result.data)
            case GetData():  # the leader has gone since the listing
                self._list()
            case Exists() if not result.error:  # the folder has come since the listing
                self._list()
        # END SOLUTION

    def notified(self, event: Event) -> None:
        """A watch has fired."""
        # BEGIN SOLUTION 6D2: handle an event
        self._list()
        # END SOLUTION

    def status_changed(self) -> None:
        """``self.status`` has changed; at first to CONNECTED."""
        # BEGIN SOLUTION 6D2: handle a new status
        if self.status == CONNECTED:
            self._list()
        # END SOLUTION

    # BEGIN SOLUTION 6D2: your own helpers
    def _list(self) -> None:
        self.ask(GetChildren(self.config.path))

    def _read_first(self, names: tuple[str, ...]) -> None:
        self.ask(GetData(join(self.config.path, min(names, key=sequence_of)), watch=True))

    def _await_candidate(self, listing: GetChildren, result: Result) -> None:
        if result.error:
            self.ask(Exists(listing.path, watch=True))
        elif not listing.watch:
            self.ask(GetChildren(listing.path, watch=True))

    # END SOLUTION
