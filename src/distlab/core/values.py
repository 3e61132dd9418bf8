"""The values that travel: messages, timers, operations and their outcomes.

Everything a node reacts to is a frozen value of a class that the lab names, and the handler is named after that
class: ``class Put(Message)`` is handled by ``on_put``. They are :mod:`msgspec` Structs, so that every one of them can
cross a process boundary, be hashed, compared, written to a trace and read back. (Jobs, too: :mod:`distlab.core.job`.)

Field types should be immutable (``tuple`` rather than ``list``): the explorer hashes messages, and a value that cannot
change cannot be shared by accident.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NewType

from msgspec import Struct, field

if TYPE_CHECKING:
    from typing import dataclass_transform

    @dataclass_transform(frozen_default=True, field_specifiers=(field,))
    class Value(Struct, frozen=True):
        """For type checkers: a Struct whose subclasses are frozen without saying so."""

else:
    Value = Struct

Address = NewType("Address", str)
"""The name of a node, for instance ``"worker-2"``. Stable over crashes and restarts."""

Ticket = NewType("Ticket", int)
"""Names one client operation in the history. Handed out when it begins, handed back when it finishes."""

MS = 1_000
"""One millisecond. All times and durations are whole microseconds: exact, ordered, equal on every machine."""

SECOND = 1_000_000
"""One second, in microseconds."""


class Message(Value, frozen=True, tag=True):
    """What one node sends another as a datagram: it may be lost, repeated or overtaken."""


class SessionMessage(Message, frozen=True, tag=True):
    """A message that travels inside a session: in order, without silent loss, until ``on_disconnect``.

    The medium belongs to the protocol, so the class says it, not the call: ``send`` looks the same for both. Sending
    one without an open session raises :class:`~distlab.core.errors.NotConnected`.
    """


class Timer(Value, frozen=True, tag=True):
    """An alarm, named by its value: two equal timers are one timer.

    ``Election()`` needs no fields; ``Retry(request=7)`` and ``Retry(request=8)`` run side by side.
    """


class Config(Value, frozen=True, tag=True):
    """What a node is told when it is started: peers, sizes, time-outs. Read it as ``self.config``."""


class Operation(Value, frozen=True, tag=True):
    """What a client is asked to do, for instance ``Deposit(account="a", amount=5)``; an entry of the history."""


class Ok(Value, frozen=True, tag=True):
    """The operation took effect, and this is its answer."""

    value: Any = None


class Fail(Value, frozen=True, tag=True):
    """The operation did certainly not take effect, and never will."""

    reason: str = ""


class Info(Value, frozen=True, tag=True):
    """Nobody knows whether the operation took effect; it may still do so later. Never the same as :class:`Fail`."""

    reason: str = ""


Outcome = Ok | Fail | Info
