"""The log of part 9B, whose entries come from the scenario. It appoints no leader."""

from __future__ import annotations

from distlab.core import Address, Ok, Operation, Ticket
from grading.lab9_store.simulation.fakes import Log
from labs.lab9_store.entries import Discard, MajorMerge, Write
from labs.lab9_store.observed import Reload
from labs.lab9_store.protocol import Request
from labs.lab9_store.rows import new_row, partition_of

VERSION_STEP = 10
"""The version of a write is this multiple of its index."""


class Writes(Operation, frozen=True):
    """Commit one entry for each step: "put KEY VALUE", "append KEY VALUE" or "delete KEY". '' is the empty value."""

    steps: tuple[str, ...]


class RequestMajorMerge(Operation, frozen=True):
    """Commit a major merge, whose version excludes the last ``lag`` entries. The previous one becomes the horizon."""

    lag: int = 0


class DropPartition(Operation, frozen=True):
    """Commit an entry that removes all rows of this key's partition, as after a move."""

    key: str


class ReloadReplicas(Operation, frozen=True):
    """Make every replica call ``recover`` without a restart, as after a copy."""


class ScriptedLog(Log):
    merge_version: int

    def on_start(self) -> None:
        super().on_start()
        self.merge_version = 0

    def check_leader(self, replica: Address) -> None:
        """Appoint no leader."""

    def on_writes(self, writes: Writes, ticket: Ticket) -> None:
        entries = []
        for index, step in enumerate(writes.steps, len(self.entries) + 1):
            verb, key, *value = step.split()
            row = new_row(key.encode(), 0, value[0].strip("'").encode() if value else None)
            request = Request("log", index, verb, row)  # type: ignore[arg-type]
            entries.append(Write(request, self.address, index * VERSION_STEP))
        self.append(*entries)
        self.finish(ticket, Ok())

    def on_request_major_merge(self, request: RequestMajorMerge, ticket: Ticket) -> None:
        horizon = self.merge_version
        self.merge_version = max(horizon + 1, (len(self.entries) - request.lag) * VERSION_STEP)
        self.append(MajorMerge(self.merge_version, horizon))
        self.finish(ticket, Ok())

    def on_drop_partition(self, drop: DropPartition, ticket: Ticket) -> None:
        self.append(Discard(partition_of(drop.key.encode()), 0))
        self.finish(ticket, Ok())

    def on_reload_replicas(self, _: ReloadReplicas, ticket: Ticket) -> None:
        for replica in self.config.replicas:
            self.send(replica, Reload())
        self.finish(ticket, Ok())
