"""The controllers' state in part 2E: cluster metadata, commands on it, configs, and the probe. Given.

Brokers and controllers exchange the messages of ``brokers.py``, controllers among themselves those of ``quorum.py``.
The cluster metadata is what the quorum replicates.
"""

from __future__ import annotations

import msgspec
from msgspec import Struct

from distlab.core import MS, SECOND, Operation
from labs.lab2_log.brokers import AlterPartition, PartitionState
from labs.lab2_log.quorum import ServerConfig

MAX_DELAY = 10 * SECOND
"""Longest assumed delay of a heartbeat. One that seems older comes from a broker whose clock was set back."""

# -- what is remembered -----------------------------------------------------------------------------------------------


class BrokerState(Struct, frozen=True):
    """The controller's state of one broker."""

    life: int
    """Its incarnation, as in :class:`~labs.lab2_log.brokers.Alive`."""
    is_fenced: bool = False
    """Whether it was silent for too long: then it leads nothing, and is in no ISR."""
    former: tuple[int, ...] = ()
    """Earlier incarnations, the latest last. Messages from them are old, and are ignored."""
    since: int = 0
    """``sent_at`` of the heartbeat that registered this incarnation; 0 if unknown."""

    def supersedes(self, life: int, sent_at: int) -> bool:
        """Whether a heartbeat is from an earlier incarnation, by its time: ``former`` lacks those never registered."""
        return life != self.life and sent_at != 0 and 0 < self.since - sent_at <= MAX_DELAY


class Cluster(Struct, frozen=True):
    """The cluster metadata."""

    brokers: dict[str, BrokerState] = {}
    """Address -> state, of every broker that ever registered."""
    partitions: dict[str, PartitionState] = {}


# -- what is decided --------------------------------------------------------------------------------------------------


class Register(Struct, frozen=True, tag=True):
    """A broker has started, or is back. ``previous``: its incarnation before this one, if that ended cleanly."""

    broker: str
    life: int
    previous: int = 0
    sent_at: int = 0
    """As in :class:`~labs.lab2_log.brokers.Alive`."""


class Fence(Struct, frozen=True, tag=True):
    """A broker was silent for too long, in this incarnation."""

    broker: str
    life: int


class Alter(Struct, frozen=True, tag=True):
    """A leader asks for another ISR."""

    broker: str
    request: AlterPartition


class Prefer(Struct, frozen=True, tag=True):
    """Elect the preferred leader: the first replica that may lead, though another one leads now."""

    partition: str


Command = Register | Fence | Alter | Prefer


class Rules(Struct, frozen=True):
    """The operator's settings."""

    min_insync: int = 2
    """As in the brokers' config."""
    unclean: bool = False
    """Whether to elect a leader that may lack committed records, if no other is left (unclean election)."""


def encoded(cluster: Cluster) -> str:
    """The cluster as text: a value in the quorum's key-value store."""
    return msgspec.json.encode(cluster).decode()


def decoded(text: str) -> Cluster:
    """The cluster from that text."""
    return msgspec.json.decode(text, type=Cluster)


# -- configs, operations, probe ---------------------------------------------------------------------------------------


class ControllerConfig(ServerConfig, frozen=True):
    """Config of a controller, which is also a server of the quorum."""

    replicas: dict[str, tuple[str, ...]] = msgspec.field(default_factory=dict)
    """Partition -> the brokers that have a copy, the preferred leader first."""
    rules: Rules = Rules()
    session: int = 200 * MS
    """Silence after which a broker is fenced."""
    tend_every: int = 40 * MS
    """Time between two checks for silent brokers, and for brokers that lack the latest state."""


class ElectPreferred(Operation, frozen=True):
    """Asked of a controller: :class:`Prefer`. Ok(leader), once that is decided; Fail if it is not active."""

    partition: str


class ControllerProbe(Struct, frozen=True):
    """What ``probe`` returns."""

    is_active: bool
    """Whether it is the active controller: it leads the quorum, and has executed all earlier commands."""
    epoch: int
    """The term in which it is active, or last was; -1: never."""
    cluster: Cluster
    """The cluster metadata, as far as it knows."""
