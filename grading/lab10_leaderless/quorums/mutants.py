"""Known bugs of part 10C."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import MS, Address, Fail, Info
from distlab.grade.mutants import Mutants
from labs.lab10_leaderless.quorum_protocol import Get, Put
from labs.lab10_leaderless.quorums import (
    QueryReply,
    Replica,
    RequestId,
    ResendTimer,
    Store,
    StoreReply,
    Version,
)

mutant = Mutants("C")


@mutant("LL-S4")
class AcknowledgesUnsyncedWrite(Replica):
    """A replica acknowledges a write without syncing it, so a power failure loses it."""

    def _persist(self, cell):
        self.disk.append("cells", cell)


@mutant("LL-S4")
class CountsDuplicateAcknowledgements(Replica):
    """The coordinator counts acknowledgements instead of replicas, so a duplicate completes the quorum."""

    def on_store_reply(self, reply: StoreReply, sender: Address) -> None:
        pending = self.pending.get(reply.id)
        is_duplicate = pending is not None and sender in pending.stored_on
        super().on_store_reply(reply, Address(f"{sender} again") if is_duplicate else sender)


@mutant("LL-S4")
class VersionsFromTheClock(Replica):
    """A write's version is the coordinator's wall-clock time, so a node whose clock is ahead hides later writes."""

    def _choose(self, request, pending):
        cell = super()._choose(request, pending)
        is_write = isinstance(pending.operation, Put)
        return replace(cell, version=Version(self.now(), request)) if is_write else cell


@mutant("LL-S4")
class ReusesRequestIds(Replica):
    """Request IDs start again after a restart, so a late reply to an old request completes a new one."""

    def _next_incarnation(self):
        return 1


@mutant("LL-S5")
class ReadsWithoutRepair(Replica):
    """A read returns the newest value without storing it on its quorum, so a later read can return an older one."""

    def _copies_needed(self, operation):
        return operation.w if isinstance(operation, Put) else 1


@mutant("LL-S5")
class TiesBrokenByAddress(Replica):
    """Versions consist of a counter and an address, so concurrent writes at one coordinator get the same version."""

    def _choose(self, request, pending):
        cell = super()._choose(request, pending)
        version = Version(cell.version.counter, RequestId(self.address, 0, 0))
        return replace(cell, version=version) if isinstance(pending.operation, Put) else cell


@mutant("LL-S5")
class TimeoutMeansFailure(Replica):
    """A write that timed out is reported as failed, although a replica has stored it and a read can return it."""

    def finish(self, ticket, outcome):
        super().finish(ticket, Fail(outcome.reason) if isinstance(outcome, Info) else outcome)


@mutant("LL-L3")
class NeverResends(Replica):
    """The coordinator sends each request once, so a brief partition makes the operation time out."""

    def on_resend_timer(self, timer: ResendTimer) -> None:
        pass


@mutant("LL-L3")
class WaitsForAllReplicas(Replica):
    """A write waits for all home replicas instead of W, so one crashed replica stops all writes."""

    def _copies_needed(self, operation):
        return self.config.n if isinstance(operation, Put) else operation.r


@mutant("LL-L3")
class AsksOnlyAQuorum(Replica):
    """The coordinator sends requests only to the first replicas of a quorum, and never tries the others."""

    def send(self, to, message):
        pending = self.pending.get(message.id)
        if pending is not None and not type(message).__name__.endswith("Reply"):
            needed = max(pending.operation.r, self._copies_needed(pending.operation))
            if to not in self.config.home_replicas(pending.operation.key)[:needed]:
                return
        super().send(to, message)


@mutant("LL-S4")
class IgnoresAnEqualValue(Replica):
    """A replica keeps its old version if the new one has the same value, so a write in between can win."""

    def on_store(self, store: Store, sender: Address) -> None:
        stored = self._cell(store.cell.key)
        is_equal = stored.value == store.cell.value
        super().on_store(Store(store.id, stored) if is_equal else store, sender)


@mutant("LL-L3")
class ResendsTooRarely(Replica):
    """The coordinator resends only every 120 ms, so it misses a brief connection."""

    def set_timer(self, timer, after):
        super().set_timer(timer, 120 * MS if isinstance(timer, ResendTimer) else after)


@mutant("LL-S5")
class WritesBackByValue(Replica):
    """A read counts a replica that has an older write of an equal value as if it had the newest write."""

    def _finish_if_stored(self, request):
        pending = self.pending[request]
        if isinstance(pending.operation, Get) and pending.chosen is not None:
            value = pending.chosen.value
            pending.stored_on |= {n for n, cell in pending.replies.items() if cell.value == value}
        return super()._finish_if_stored(request)


@mutant("LL-S5")
class LateReplyChangesTheRead(Replica):
    """A late reply makes a read choose again, and acknowledgements of the older value count for the newer one."""

    def on_query_reply(self, reply: QueryReply, sender: Address) -> None:
        pending = self.pending.get(reply.id)
        if pending is not None and isinstance(pending.operation, Get):
            pending.chosen = None
        super().on_query_reply(reply, sender)
