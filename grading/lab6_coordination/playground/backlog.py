"""A node whose messages wait while their link's window is full, in place of ``SessionFull``.

Graded runs never fill a window. A real client does: one ``SetWatches`` may fire thousands of events.
"""

from __future__ import annotations

from collections import deque

from distlab.core import MS, Address, Message, Node, SessionFull, SessionMessage, Timer


class BacklogDue(Timer, frozen=True):
    """The peers may have made room."""


class Backlogged(Node):
    """Put it before the class that it extends."""

    link_backlogs: dict[Address, deque[Message]]
    """Peer -> messages that wait, oldest first; never empty."""

    def on_start(self) -> None:
        self.link_backlogs = {}
        super().on_start()

    def send(self, to: Address, message: Message) -> None:
        if to in self.link_backlogs and isinstance(message, SessionMessage):
            self.link_backlogs[to].append(message)
            return
        try:
            super().send(to, message)
        except SessionFull:
            self.link_backlogs[to] = deque([message])
            self.set_timer(BacklogDue(), 1 * MS)

    def on_backlog_due(self) -> None:
        backlogs, self.link_backlogs = self.link_backlogs, {}
        for peer, messages in backlogs.items():
            while messages and peer not in self.link_backlogs:
                self.send(peer, messages.popleft())
            if messages:
                messages.appendleft(self.link_backlogs[peer][0])
                self.link_backlogs[peer] = messages

    def on_disconnect(self, peer: Address) -> None:
        self.link_backlogs.pop(peer, None)
        super().on_disconnect(peer)
