"""The cluster metadata, the commands that change it, and the controller's configuration (part 2E). This file is
provided.

The controllers replicate the cluster metadata with Raft, using the messages in ``quorum.py``. They communicate
with the brokers through the messages in ``brokers.py``.
"""

from __future__ import annotations

import msgspec
from msgspec import Struct

from distlab.core import MS, SECOND, Operation
from labs.lab2_log.brokers import AlterPartition, PartitionState
from labs.lab2_log.quorum import ServerConfig

MAX_DELAY = 10 * SECOND
"""The longest network delay that we assume for a heartbeat. If a heartbeat's timestamp suggests a longer delay, the
controller concludes that the broker's clock was set back.
"""

# -- Replicated state -------------------------------------------------------------------------------------------------


class BrokerState(Struct, frozen=True):
    """The controller's record of one broker."""

    life: int
    """The ID of the broker's current incarnation, as reported in :class:`~labs.lab2_log.brokers.Alive`."""
    is_fenced: bool = False
    """Whether the broker's heartbeats have timed out. A fenced broker cannot be a leader or an in-sync replica."""
    former: tuple[int, ...] = ()
    """The IDs of the broker's earlier incarnations, oldest first. The controller ignores delayed messages from them."""
    since: int = 0
    """The ``sent_at`` time of the heartbeat that registered the current incarnation, or 0 if unknown."""

    def supersedes(self, life: int, sent_at: int) -> bool:
        """Return whether a heartbeat's timestamp shows that it comes from an incarnation older than the current one.

        Checking ``former`` is not enough, because an incarnation can crash before the controller has registered
        it.
        """
        return life != self.life and 0 < self.since - sent_at <= MAX_DELAY


class Cluster(Struct, frozen=True):
    """The cluster metadata: the state of all brokers and partitions."""

    brokers: dict[str, BrokerState] = {}
    """The state of every broker that has ever registered, by address."""
    partitions: dict[str, PartitionState] = {}


# -- Commands that change the replicated state ------------------------------------------------------------------------


class Register(Struct, frozen=True, tag=True):
    """Register a broker that has started, restarted or resumed sending heartbeats after it was fenced.

    ``previous`` is the ID of the broker's previous incarnation if that incarnation shut down cleanly, and 0
    otherwise.
    """

    broker: str
    life: int
    previous: int = 0
    sent_at: int = 0
    """The timestamp of the broker's heartbeat (see :class:`~labs.lab2_log.brokers.Alive`)."""


class Fence(Struct, frozen=True, tag=True):
    """Fence a broker because the heartbeats of its incarnation ``life`` have timed out."""

    broker: str
    life: int


class Alter(Struct, frozen=True, tag=True):
    """Change a partition's ISR, as requested by the leader ``broker``."""

    broker: str
    request: AlterPartition


class Prefer(Struct, frozen=True, tag=True):
    """Elect the preferred leader, which is the first live in-sync replica, even if the partition already has a
    leader.
    """

    partition: str


Command = Register | Fence | Alter | Prefer


class Rules(Struct, frozen=True):
    """The settings that govern the controller's decisions."""

    min_insync: int = 2
    """The minimum ISR size at which leaders commit records. It equals ``BrokerConfig.min_insync``."""
    unclean: bool = False
    """Whether to allow unclean elections: electing a replica that may lack committed records when no other is
    available.
    """


def encoded(cluster: Cluster) -> str:
    """Encode the cluster metadata as a string that can be stored in Raft's key-value store."""
    return msgspec.json.encode(cluster).decode()


def decoded(text: str) -> Cluster:
    """Decode cluster metadata from a string that :func:`encoded` returned."""
    return msgspec.json.decode(text, type=Cluster)


# -- Configuration, operations and probe ------------------------------------------------------------------------------


class ControllerConfig(ServerConfig, frozen=True):
    """The configuration of a controller, which extends that of a Raft server."""

    replicas: dict[str, tuple[str, ...]] = msgspec.field(default_factory=dict)
    """The assignment of each partition: the brokers that store it, in order of preference for leadership."""
    rules: Rules = Rules()
    session: int = 200 * MS
    """The session timeout in microseconds. The controller fences a broker that sends no heartbeat for longer than
    this.
    """
    tend_every: int = 40 * MS
    """The interval, in microseconds, at which the controller checks for expired sessions and unacknowledged
    announcements.
    """


class ElectPreferred(Operation, frozen=True):
    """An operator's request that a controller execute :class:`Prefer`.

    The active controller returns ``Ok(leader)`` once the result is committed. Any other controller returns
    ``Fail``.
    """

    partition: str


class ControllerProbe(Struct, frozen=True):
    """The result of a controller's ``probe`` method, which the grader inspects."""

    is_active: bool
    """Whether this is the active controller: the Raft leader, once it has applied all entries from earlier terms."""
    epoch: int
    """The controller epoch, which is the Raft term in which this controller is or last was active. -1 means none."""
    cluster: Cluster
    """The latest committed cluster metadata that this controller knows."""
