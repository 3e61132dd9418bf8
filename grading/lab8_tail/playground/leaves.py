"""The leaves of the search service: ten of the student's leaves in two racks, and their devices."""

from __future__ import annotations

from typing import Final

from distlab.core import MS, SECOND, Address, Config
from distlab.core.cluster import Member
from distlab.grade.solution import Solution
from grading.lab8_tail.playground.switches import SHARDS, Switched, Switches
from grading.lab8_tail.queues.fakes import SliceEnded
from grading.lab8_tail.workload.fakes import result_of, series_of
from labs.lab8_tail.leaf_base import RunSlice, SliceDone
from labs.lab8_tail.protocol import LeafConfig, Replica, RootConfig

RACKS: Final = (Address("rack-a"), Address("rack-b"))
LEAVES: Final = {Address(f"leaf{number}"): number for number in range(1, SHARDS + 1)}
_REPLICAS: Final = [Replica(leaf, RACKS[index % 2]) for index, leaf in enumerate(LEAVES)]
ROOT_CONFIG: Final = RootConfig(
    tuple((_REPLICAS[shard], _REPLICAS[(shard + 1) % SHARDS]) for shard in range(SHARDS)),
    hedge_burst=50,
    window=5 * SECOND,
)
"""Each leaf is the primary of one shard, and the backup of the previous one. One slow query delays all the queries
behind it, so the burst and the window are larger than in part B, whose leaves have no queues.
"""


class DevicesConfig(Config, frozen=True):
    initial: Switches


class Devices(Switched):
    """The devices of one rack. Each leaf has its own, so the slices of different leaves run concurrently."""

    config: DevicesConfig

    def on_start(self) -> None:
        super().on_start()
        self.switches = self.config.initial

    def on_run_slice(self, work: RunSlice, leaf: Address) -> None:
        query = work.query
        done = SliceDone(work.token, result_of(query.text, query.shard))
        if ms := self.switches.query_ms(series_of(query.search)[1], query.shard, LEAVES[leaf]):
            self.set_timer(SliceEnded(leaf, done), ms * MS)
        else:
            self.send(leaf, done)

    def on_slice_ended(self, timer: SliceEnded) -> None:
        self.send(timer.leaf, timer.done)


def leaf_members(solution: Solution, initial: Switches) -> dict[str, Member]:
    """Return the leaves and their devices. Each rack is one process."""
    program = solution.module("leaf").Leaf
    members: dict[str, Member] = {
        leaf.leaf: Member(program, LeafConfig(Address(leaf.domain)), "leaf", process=leaf.domain)
        for leaf in _REPLICAS
    }
    return members | {rack: Member(Devices, DevicesConfig(initial), process=rack) for rack in RACKS}
