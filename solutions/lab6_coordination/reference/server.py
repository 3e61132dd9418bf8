"""A server of the coordination service: its three parts, and a tree. Complete.

================  ===========================================================================
``tree.py``       A1: the nodes, their versions, compare-and-set
``requests.py``   A2: answers each session's requests in order; writes go through the log
``sessions.py``   B: begins, moves and ends sessions; ephemeral nodes end with them
``watches.py``    C1: tells a client once that what it has read is no longer so
================  ===========================================================================

``service.py`` (given) says how they call each other.
"""

from __future__ import annotations

from labs.lab6_coordination.requests import Requests
from labs.lab6_coordination.sessions import Sessions
from labs.lab6_coordination.tree import Tree
from labs.lab6_coordination.watches import Watches


class Server(Requests, Sessions, Watches):
    """One of the servers of an ensemble."""

    def on_start(self) -> None:
        self.tree = Tree()
        super().on_start()
