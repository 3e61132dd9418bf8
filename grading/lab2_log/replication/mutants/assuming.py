"""Mutants of parts 2B and 2C that assume what holds only in a new, healthy cluster."""

from __future__ import annotations

from msgspec import structs

from distlab.core import Address, Disk
from distlab.grade.mutants import Mutants
from labs.lab2_log import follower, roles
from labs.lab2_log.broker import Ask, Broker
from labs.lab2_log.brokers import BrokerConfig, Fetch, Fetched, PartitionState
from labs.lab2_log.replicas import Partition, Progress

mutant = Mutants("B")

_next_fetch = follower.next_fetch
_append_fetched = follower.append_fetched
_is_newer_state = roles.is_newer_state


@mutant("RL-S5", replaces="leader:compute_high_watermark")
def skips_the_first_replica(partition: Partition, min_insync: int) -> int:
    """The leader assumes that it is the first replica of the assignment, and does not wait for that replica."""
    if partition.state is None or len(partition.isr) < min_insync:
        return partition.high_watermark
    others = partition.maximal_isr - {partition.state.replicas[0], partition.address}
    ends = [partition.progress.get(member, Progress()).end for member in others]
    return max(partition.high_watermark, min([partition.log.end, *ends]))


@mutant("RL-L1", replaces="follower:next_fetch")
def fetches_in_epoch_zero(partition: Partition, number: int, config: BrokerConfig) -> Fetch:
    """The follower's fetches always carry leader epoch 0, so a leader of any later epoch rejects them."""
    return structs.replace(_next_fetch(partition, number, config), leader_epoch=0)


@mutant("RL-L1", replaces="follower:append_fetched")
def records_the_current_epoch(disk: Disk, partition: Partition, answer: Fetched) -> None:
    """The follower records the current leader epoch for every batch, even for one from an earlier epoch."""
    known, end = len(partition.epochs), partition.log.end
    _append_fetched(disk, partition, answer)
    if len(partition.epochs) > known:
        partition.epochs[known:] = [(partition.leader_epoch, end)]


@mutant("RL-L1")
class BacksOffWithoutLimit(Broker):
    """The follower waits longer after each unanswered request, so it returns too late after a long outage."""

    failures: int = 0

    def on_ask(self, timer: Ask) -> None:
        super().on_ask(timer)
        self.failures += 1
        self.set_timer(timer, self.config.retry + self.failures * self.config.retry // 2)

    def on_fetched(self, answer: Fetched, sender: Address) -> None:
        self.failures = 0
        super().on_fetched(answer, sender)


@mutant("RL-L1", part="C", replaces="roles:is_newer_state")
def obeys_only_the_first_controller(
    partition: Partition, controller_epoch: int, state: PartitionState
) -> bool:
    """The broker ignores a newer controller as well as a deposed one."""
    is_same = partition.controller_epoch in (-1, controller_epoch)
    return is_same and _is_newer_state(partition, controller_epoch, state)
