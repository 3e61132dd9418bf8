"""A broker's role in a partition, as the controller decides it.

The leader epoch orders everything. A broker that hears of a newer epoch forgets what it knew as a leader or follower of
an older one; a message with an older epoch is late, and is ignored.
"""

from __future__ import annotations

from labs.lab2_log.brokers import PartitionState
from labs.lab2_log.replicas import Partition, Progress


def is_news(partition: Partition, controller_epoch: int, state: PartitionState) -> bool:
    """Whether ``state`` is newer than the one that we know."""
    # BEGIN SOLUTION 2C: an older controller's word counts for nothing; else it is the version that tells
    if controller_epoch < partition.controller_epoch:
        return False
    return state.version > partition.version
    # END SOLUTION


def begin_epoch(partition: Partition, state: PartitionState, now: int) -> None:
    """A new leader epoch: begin as its leader, or as one of its followers."""
    # BEGIN SOLUTION 2C: nothing is known of any follower, and nothing of the leader's log
    partition.state = state
    partition.proposal = None
    partition.progress = {
        broker: Progress(caught_up=now) for broker in state.replicas if broker != partition.address
    }
    partition.epoch_start = partition.log.end
    partition.is_reconciled = False
    partition.asked = -1
    # END SOLUTION
