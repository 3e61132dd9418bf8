"""Lets a partition recover after all of its brokers were killed, and keeps an emptied broker out of the ISR.

Part 2E distrusts a broker that did not shut down cleanly, so such a partition would stay without a leader. Here, the
controller asks the replicas where their logs end, and elects the one that ends last: in the latest epoch, and then at
the highest offset. Brokers sync what they append, so that log has every committed record that any of them has.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Final

from msgspec import Struct, structs

from distlab.core import Message
from labs.lab2_log.brokers import PartitionState
from labs.lab2_log.metadata import Cluster, Command, Register, Rules

Apply = Callable[[Cluster, Command, Rules], Cluster]
LOST_FILES: Final = -1
"""The ``previous`` incarnation in the heartbeats of a broker that has started without some of its logs."""


class TrustLastReplica(Rules, frozen=True):
    """Rules under which the controller elects the replica whose log ends last."""


class QueryLogEnds(Message, frozen=True):
    partitions: tuple[str, ...]


class LogEnd(Struct, frozen=True):
    version: int
    """The broker's latest partition state. Once it knows that there is no leader, its log cannot change."""
    epoch: int
    offset: int
    is_complete: bool
    """False from the loss of this log until the broker is in sync again."""


class LogEnds(Message, frozen=True):
    life: int
    ends: dict[str, LogEnd]


class Recovery(Struct, frozen=True, tag=True):
    """A change that makes a broker the only in-sync replica, unless it or the partition has changed meanwhile."""

    partition: str
    version: int
    broker: str
    life: int


def has_no_candidate(state: PartitionState) -> bool:
    return not (state.isr or state.elr)


def recovery_of(
    state: PartitionState, cluster: Cluster, replies: Mapping[str, LogEnds], rules: Rules
) -> Recovery | None:
    """Choose the new leader, or return None while a replica that has not replied may have more."""
    ends = {}
    for broker in state.replicas:
        known, reply = cluster.brokers.get(broker), replies.get(broker)
        if known is None or known.is_fenced:
            continue
        end = reply.ends.get(state.partition) if reply and reply.life == known.life else None
        if end is None or end.version != state.version:
            return None
        ends[broker] = end
    # Each committed record is in min_insync logs, so it is in at least one of any this many complete logs.
    enough = max(1, len(state.replicas) - rules.min_insync + 1)
    if len(ends) < len(state.replicas) and sum(end.is_complete for end in ends.values()) < enough:
        return None
    best = max(ends, key=lambda b: (ends[b].epoch, ends[b].offset, ends[b].is_complete))
    return Recovery(state.partition, state.version, best, cluster.brokers[best].life)


def recovered(cluster: Cluster, change: Recovery) -> dict[str, PartitionState]:
    """Return the partition with its new ISR, or nothing if the change is outdated."""
    state, broker = cluster.partitions.get(change.partition), cluster.brokers[change.broker]
    if not state or state.version != change.version:
        return {}
    if broker.is_fenced or broker.life != change.life:
        return {}
    return {change.partition: structs.replace(state, isr=(change.broker,))}


def with_last_replica(apply: Apply) -> Apply:
    """Wrap ``apply`` so that a new leader epoch begins wherever a replica returns without its files.

    Otherwise, the leader would remember how far that follower had come, and could put it back into the ISR empty.
    """

    def applied(before: Cluster, command: Command, rules: Rules) -> Cluster:
        cluster = apply(before, command, rules)
        if not (isinstance(command, Register) and command.previous == LOST_FILES):
            return cluster
        known = before.brokers.get(command.broker)
        if known is None or known.life == cluster.brokers[command.broker].life:
            return cluster
        partitions = dict(cluster.partitions)
        for name, old in before.partitions.items():
            state = partitions[name]
            if state.leader and command.broker in state.replicas:
                partitions[name] = structs.replace(
                    state, leader_epoch=old.leader_epoch + 1, version=old.version + 1
                )
        return structs.replace(cluster, partitions=partitions)

    return applied
