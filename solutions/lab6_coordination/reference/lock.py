"""A lock without a herd (part D1).

Theory of operation. Each contender has an ephemeral, sequential node in the lock's folder. The lowest number holds the
lock. Every other contender watches the node before its own, so a release wakes one of them::

    /lock/c2-7-0000000004    holds the lock
    /lock/c1-5-0000000005    watches ...4
    /lock/c3-9-0000000007    watches ...5

A holder may be paused while its session expires, and cannot know it. So the resource decides (``fence.py``), by a token
that rises from holder to holder: the zxid of the node's creation.
"""

from __future__ import annotations

from labs.lab6_coordination.client import CONNECTED, Question
from labs.lab6_coordination.programs import Contender
from labs.lab6_coordination.protocol import (
    NO_NODE,
    Create,
    Delete,
    Event,
    Exists,
    GetChildren,
    Result,
    join,
    sequence_of,
)


class Lock(Contender):
    """Takes and releases the lock in ``config.path`` for its program."""

    # BEGIN SOLUTION 6D1: declare your state
    # Any answer can be lost with the connection, that of Create too: then the node may exist, and its number is
    # unknown. So nothing is remembered but what the program wants. Whatever happens, the folder is listed again, and
    # the list says what to do next. A contender finds its node by the name, which has its session in it.
    goal: str
    """One of "idle", "acquire", "hold" and "release"."""
    is_asking: bool
    """Whether a request is open; there is one at most."""
    # END SOLUTION

    def on_start(self) -> None:
        # BEGIN SOLUTION 6D1: assign your state
        self.goal, self.is_asking = "idle", False
        # END SOLUTION
        super().on_start()

    def acquire(self) -> None:
        """Queue up, with this client's address as the node's data; call ``self.granted`` when the node is first."""
        # BEGIN SOLUTION 6D1: queue up for the lock
        self.goal = "acquire"
        self._look()
        # END SOLUTION

    def release(self) -> None:
        """Give up the lock, or the place in its queue; call ``self.released`` when the node is gone."""
        # BEGIN SOLUTION 6D1: leave the lock's folder
        self.goal = "release"
        self._look()
        # END SOLUTION

    def answered(self, operation: Question, result: Result) -> None:
        """The result of a request; its error may be CONNECTION_LOSS or SESSION_EXPIRED."""
        # BEGIN SOLUTION 6D1: handle a result
        self.is_asking = False
        if isinstance(operation, GetChildren) and result.error in ("", NO_NODE):
            self._listed(result)
        elif isinstance(operation, Exists) and result.stat is not None and self.goal == "acquire":
            if not operation.watch:  # our own node, and it was first
                self.goal = "hold"
                self.granted(result.stat.czxid)
        else:
            self._look()
        # END SOLUTION

    def notified(self, event: Event) -> None:
        """A watch has fired."""
        # BEGIN SOLUTION 6D1: handle an event
        self._look()
        # END SOLUTION

    def status_changed(self) -> None:
        """``self.status`` has changed. Unless it is CONNECTED, the lock may be another client's."""
        # BEGIN SOLUTION 6D1: handle a new status
        if self.status == CONNECTED:
            self._look()
        elif self.goal == "hold":
            self.goal = "acquire"
            self.interrupted()
        # END SOLUTION

    # BEGIN SOLUTION 6D1: your own helpers
    def _look(self) -> None:
        """List the folder, unless an answer will come that leads on."""
        if self.goal in ("acquire", "release") and not self.is_asking:
            self._request(GetChildren(self.config.path))

    def _listed(self, listing: Result) -> None:
        folder, queue = self.config.path, self._queue(listing.children)
        mine = next((name for name in queue if name.startswith(self._prefix())), None)
        if self.goal == "release":
            self._leave(mine)
        elif listing.error:
            self._request(Create(folder))
        elif mine is None:
            self._join_queue()
        elif mine == queue[0]:
            self._request(Exists(join(folder, mine)))
        else:
            self._wait_behind(queue[: queue.index(mine)])

    def _queue(self, names: tuple[str, ...]) -> list[str]:
        return sorted(names, key=sequence_of)

    def _prefix(self) -> str:
        return f"{self.address}-{self.session}-"

    def _join_queue(self) -> None:
        path = join(self.config.path, self._prefix())
        self._request(Create(path, self.address, ephemeral=True, sequential=True))

    def _wait_behind(self, ahead: list[str]) -> None:
        self._request(Exists(join(self.config.path, ahead[-1]), watch=True))

    def _leave(self, mine: str | None) -> None:
        if mine is None:
            self.goal = "idle"
            self.released()
        else:
            self._request(Delete(join(self.config.path, mine)))

    def _request(self, operation: Question) -> None:
        self.is_asking = True
        self.ask(operation)

    # END SOLUTION
