"""The operations and the configuration of part F. The replicas may use the messages in ``paxos_messages.py``.

Each key is a separate register, whose value is None until it is written. An operation that does not succeed finishes
with ``Fail`` if it can never change the register, and otherwise with ``Info``.
"""

from __future__ import annotations

from distlab.core import SECOND, Address, Config, Operation


class Read(Operation, frozen=True):
    """Read a register. Finish with ``Ok(value)``."""

    key: str


class Write(Operation, frozen=True):
    """Set a register, whatever its value is. Finish with ``Ok()``."""

    key: str
    value: str


class Cas(Operation, frozen=True):
    """Set a register to ``new`` if its value is ``old``. In both cases, finish with ``Ok(the previous value)``."""

    key: str
    old: str | None
    new: str


class PaxosConfig(Config, frozen=True):
    """The configuration of every replica."""

    nodes: tuple[Address, ...]
    """All nodes, including the one that has this configuration. Each is an acceptor for every key."""
    timeout: int = 2 * SECOND
    """The time after which a proposer aborts an operation, in microseconds."""
