"""Messages for part F. You may use them, or design your own.

If your replica handles these five messages and no others, the grader also checks each step that it takes.
"""

from __future__ import annotations

from distlab.core import Message
from labs.lab10_leaderless.acceptor_storage import Ballot


class Prepare(Message, frozen=True):
    """Asks an acceptor to promise a ballot. The reply is ``Promise`` or ``Rejected``."""

    key: str
    ballot: Ballot


class Promise(Message, frozen=True):
    """The sender will reject every ballot below ``ballot``."""

    key: str
    ballot: Ballot
    accepted: Ballot
    """The highest ballot that the sender has accepted, or ``Ballot()`` if there is none."""
    value: str | None
    """The value of that ballot, or None if there is none."""


class Accept(Message, frozen=True):
    """Asks an acceptor to store the register's value. The reply is ``Accepted`` or ``Rejected``."""

    key: str
    ballot: Ballot
    value: str | None


class Accepted(Message, frozen=True):
    """The sender has durably stored the value of ``ballot``."""

    key: str
    ballot: Ballot


class Rejected(Message, frozen=True):
    """The sender refuses ``ballot``, because it has promised the higher ballot ``promised``."""

    key: str
    ballot: Ballot
    promised: Ballot
