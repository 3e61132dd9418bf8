"""Known bugs of part 10D."""

from __future__ import annotations

import json

from distlab.core import MS, SECOND, Address, Message
from distlab.grade.mutants import Mutants
from labs.lab10_leaderless.versions import (
    DynamoNode,
    Record,
    ResendTimer,
    Sibling,
    Update,
    Versions,
)

mutant = Mutants("D")

EPOCH = 10_000 * SECOND
"""Keeps timestamps positive when a clock jumps back."""


@mutant("LL-S6", source="Jepsen's analysis of Riak (2013)")
class LastWriteWins(DynamoNode):
    """Keeps only the value with the latest timestamp, so one of two concurrent writes is lost."""

    def _with_write(self, stored, write):
        time = (EPOCH + self.now()) * 1_000 + self.random.randrange(1_000)
        return stored.merge(Versions({"time": time}, (Sibling("time", time, write.value),)))


@mutant("LL-S6")
class VectorsWithoutDots(DynamoNode):
    """A write replaces nothing unless its context covers the key's whole vector, so siblings pile up."""

    def _with_write(self, stored, write):
        seen = json.loads(write.context or "{}")
        new = super()._with_write(stored, write)
        if all(seen.get(server, 0) >= counter for server, counter in stored.vector.items()):
            return new
        return Versions(new.vector, tuple(sorted({*stored.siblings, *new.siblings})))


@mutant("LL-S6")
class ForgetsKeyAfterHandoff(DynamoNode):
    """A fallback node deletes a key with its counter after the handoff, so its next write reuses a dot."""

    def _append(self, record):
        is_needed = record.hints or self.address in self.config.home_replicas(record.key)
        super()._append(record if is_needed else Record(record.key))


@mutant("LL-L4")
class StrictQuorums(DynamoNode):
    """Asks only the home replicas, so a write fails although enough other nodes are reachable."""

    def on_resend_timer(self, timer: ResendTimer) -> None:
        key = self.pending[timer.ticket].operation.key
        self._ask(timer.ticket, self.config.home_replicas(key))


@mutant("LL-L4")
class HintsInMemory(DynamoNode):
    """Recovers its values but not its hints, so after a restart it never delivers them."""

    def on_start(self) -> None:
        super().on_start()
        self.records = {key: Record(key, record.versions) for key, record in self.records.items()}


@mutant("LL-L4")
class AnyReplyDropsTheHint(DynamoNode):
    """Drops a hint on any message from the home replica, even one about an older value."""

    def _drop_hint(self, key, node, theirs):
        super()._drop_hint(key, node, self._record(key).versions)


@mutant("LL-C2")
class OneEntryPerClient(DynamoNode):
    """Counts writes for each client at each server, so a vector grows with every new client."""

    def _writer(self, write):
        return f"{write.client}@{self.address}"


@mutant("LL-C2")
class OneEntryPerIncarnation(DynamoNode):
    """Takes a new name at every start, so a vector grows with every restart."""

    started_at: int = 0

    def on_start(self) -> None:
        super().on_start()
        self.started_at = self.random.getrandbits(20)

    def _writer(self, write):
        return f"{self.address}.{self.started_at}"


class UpdateWithHistory(Message, frozen=True):
    update: Update
    seen: tuple[tuple[str, int], ...]


@mutant("LL-C2")
class ListsEveryDot(DynamoNode):
    """Returns short contexts, but its messages list every dot that the key has ever had."""

    def send(self, to, message):
        if isinstance(message, Update):
            vector = message.versions.vector
            seen = tuple((server, n + 1) for server in vector for n in range(vector[server]))
            message = UpdateWithHistory(message, seen)
        super().send(to, message)

    def on_update_with_history(self, message: UpdateWithHistory, sender: Address) -> None:
        self.on_update(message.update, sender)


@mutant("LL-S6")
class SkipsWritingAnEqualValue(DynamoNode):
    """A write of a stored value gets no new dot, so a write that has seen only the earlier one replaces both."""

    def _with_write(self, stored, write):
        kept = stored.merge(Versions(json.loads(write.context or "{}")))
        is_stored = any(sibling.value == write.value for sibling in kept.siblings)
        return kept if is_stored else super()._with_write(stored, write)


@mutant("LL-S6")
class KeepsReplacedEqualValue(DynamoNode):
    """A write does not replace a sibling with its own value, so reads return both."""

    def _with_write(self, stored, write):
        new = super()._with_write(stored, write)
        equal = (sibling for sibling in stored.siblings if sibling.value == write.value)
        return Versions(new.vector, tuple(sorted({*new.siblings, *equal})))


@mutant("LL-S6")
class MergesEqualSiblings(DynamoNode):
    """Keeps one of two siblings with equal values, so a write that has seen only that one replaces both."""

    def _store(self, key, versions):
        one = {s.value: s for s in versions.siblings}
        super()._store(key, Versions(versions.vector, tuple(sorted(one.values()))))


@mutant("LL-L4")
class HomesKeepNoHints(DynamoNode):
    """A home replica keeps no hint for a write that it receives, so the delivery ends with the coordinator."""

    def on_update(self, update: Update, sender: Address) -> None:
        had = self._record(update.key).hints
        super().on_update(update, sender)
        if not had and self.address in self.config.home_replicas(update.key):
            self._append(Record(update.key, self._record(update.key).versions))


@mutant("LL-S6")
class FallbackDoesNotSync(DynamoNode):
    """A fallback node acknowledges a write without syncing it, so fewer than W copies are durable."""

    def _store(self, key, versions):
        homes = self.config.home_replicas(key)
        if self.address in homes or self.address in versions.vector:
            super()._store(key, versions)
        elif versions != self._record(key).versions:
            self._append(Record(key, versions, tuple(homes)))


@mutant("LL-S6")
class FallsBackTooEarly(DynamoNode):
    """Counts fallback nodes after 15 ms, so a slow home replica is left out of the quorum."""

    def set_timer(self, timer, after):
        super().set_timer(timer, 15 * MS if isinstance(timer, ResendTimer) else after)


@mutant("LL-L4")
class OrdersVectorsAsLists(DynamoNode):
    """Compares vectors as sorted lists, so an old reply with a concurrent vector drops the hint of a newer write."""

    def _drop_hint(self, key, node, theirs):
        ours = self._record(key).versions
        if sorted(theirs.vector.items()) >= sorted(ours.vector.items()):
            super()._drop_hint(key, node, ours)


@mutant("LL-S6")
class ContextLowersTheVector(DynamoNode):
    """An old context overwrites the higher counters of other nodes, so a replaced value can return."""

    def _with_write(self, stored, write):
        new, seen = super()._with_write(stored, write), json.loads(write.context or "{}")
        seen.pop(self.address, None)
        return Versions(new.vector | seen, new.siblings)


@mutant("LL-S6")
class SavesOnlyNewValues(DynamoNode):
    """Skips the disk if the values stay the same, so a crash undoes the rewrite of an equal value."""

    def _append(self, record):
        old, new = (
            [sibling.value for sibling in each.versions.siblings]
            for each in (self._record(record.key), record)
        )
        if old == new:
            self.records[record.key] = record
        else:
            super()._append(record)
