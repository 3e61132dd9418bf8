"""Known bugs of part 9D in the steps of the protocol."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab9_store.entries import Decide, Phase
from labs.lab9_store.protocol import (
    ABORTED,
    BUSY,
    EXPIRED,
    MOVED,
    Inquiry,
    Resolve,
    Result,
    Vote,
)
from labs.lab9_store.rows import LATEST, partition_of
from labs.lab9_store.transactions import Transactions

mutant = Mutants("D")


@mutant("OB-S8")
class TakesVersionBeforePrepare(Transactions):
    """The coordinator gets the commit version before the keys are locked, so a row appears below a snapshot that has
    read its key.
    """

    early_versions: dict[int, int]

    def leadership_changed(self):
        super().leadership_changed()
        self.early_versions = {}

    def _send_prepares(self, coordination):
        if coordination.commit.txn in self.early_versions:
            super()._send_prepares(coordination)
        else:
            super().request_version(coordination.commit.txn)

    def version_ready(self, txn, version):
        if txn in self.coordinations:
            self.early_versions.setdefault(txn, version)
            self._send_prepares(self.coordinations[txn])

    def request_version(self, txn):
        super().version_ready(txn, self.early_versions[txn])


@mutant("OB-S8")
class ReadLeavesClock(Transactions):
    """A snapshot read does not advance the clock, so a delayed write appears below the snapshot."""

    def apply_read_at(self, read):
        key, snapshot = read.row.key, read.row.version
        partition = self.partitions[number := partition_of(key)]
        if partition.phase is not Phase.SERVING:
            self.reply(read.client, read, MOVED)
        elif snapshot < partition.metadata.horizon:
            self.reply(read.client, read, EXPIRED)
        elif self.is_locked(number, key):
            self.reply(read.client, read, BUSY)
        else:
            self.reply(read.client, read, self.result_of_read(key, snapshot))


@mutant("OB-S8")
class ReadIgnoresLocks(Transactions):
    """A snapshot read does not wait for a prepared transaction that may commit below the snapshot."""

    def apply_read_at(self, read):
        key, snapshot = read.row.key, read.row.version
        partition = self.partitions[partition_of(key)]
        if partition.phase is not Phase.SERVING:
            self.reply(read.client, read, MOVED)
        elif snapshot < partition.metadata.horizon:
            self.reply(read.client, read, EXPIRED)
        else:
            partition.metadata.clock = max(partition.metadata.clock, snapshot)
            if self.is_leader:
                self.reply(read.client, read, self.result_of_read(key, snapshot))


@mutant("OB-S8")
class ReadIgnoresHorizon(Transactions):
    """A snapshot below the horizon is read, although a merge has removed its rows."""

    def apply_read_at(self, read):
        key, snapshot = read.row.key, read.row.version
        partition = self.partitions[number := partition_of(key)]
        if partition.phase is not Phase.SERVING:
            self.reply(read.client, read, MOVED)
        elif self.is_locked(number, key):
            self.reply(read.client, read, BUSY)
        else:
            partition.metadata.clock = max(partition.metadata.clock, snapshot)
            if self.is_leader:
                self.reply(read.client, read, self.result_of_read(key, snapshot))


@mutant("OB-S8")
class OldOwnerAnswersSnapshotRead(Transactions):
    """A group answers a snapshot read of a partition that it no longer serves."""

    def apply_read_at(self, read):
        key, snapshot = read.row.key, read.row.version
        partition = self.partitions[number := partition_of(key)]
        if snapshot < partition.metadata.horizon:
            self.reply(read.client, read, EXPIRED)
        elif self.is_locked(number, key):
            self.reply(read.client, read, BUSY)
        else:
            partition.metadata.clock = max(partition.metadata.clock, snapshot)
            if self.is_leader:
                self.reply(read.client, read, self.result_of_read(key, snapshot))


@mutant("OB-S8")
class PrepareIgnoresNewerRows(Transactions):
    """A transaction overwrites a row that was committed after its snapshot."""

    def _can_prepare(self, prepare):
        is_locked = any(self.is_locked(prepare.partition, row.key) for row in prepare.rows)
        return not is_locked and super()._can_prepare(replace(prepare, rows=()))


@mutant("OB-S8")
class PrepareIgnoresLocks(Transactions):
    """Two transactions are prepared for the same key, and both commit."""

    def _can_prepare(self, prepare):
        metadata = self.partitions[prepare.partition].metadata
        if prepare.txn in metadata.outcomes or prepare.txn < metadata.horizon:
            return False
        for row in prepare.rows:
            newest = self.read_row(prepare.partition, row.key, LATEST)
            if newest is not None and newest.version > prepare.txn:
                return False
        return True


@mutant("OB-S8")
class TombstoneIsNoConflict(Transactions):
    """A deletion after the snapshot does not count as a conflicting write."""

    def _can_prepare(self, prepare):
        metadata = self.partitions[prepare.partition].metadata
        if prepare.txn in metadata.outcomes or prepare.txn < metadata.horizon:
            return False
        for row in prepare.rows:
            newest = self.read_row(prepare.partition, row.key, LATEST)
            if self.is_locked(prepare.partition, row.key):
                return False
            if newest is not None and newest.value is not None and newest.version > prepare.txn:
                return False
        return True


@mutant("OB-S8")
class PrepareIgnoresHorizon(Transactions):
    """A transaction below the horizon is prepared, although a merge has removed the tombstone that conflicts with
    it.
    """

    def _can_prepare(self, prepare):
        metadata = self.partitions[prepare.partition].metadata
        if prepare.txn in metadata.outcomes:
            return False
        for row in prepare.rows:
            newest = self.read_row(prepare.partition, row.key, LATEST)
            if self.is_locked(prepare.partition, row.key):
                return False
            if newest is not None and newest.version > prepare.txn:
                return False
        return True


@mutant("OB-S8")
class CommitLeavesClock(Transactions):
    """A commit does not advance the clock, so a delayed write gets a version below the commit version."""

    def apply_resolve(self, resolve):
        metadata = self.partitions[resolve.partition].metadata
        prepare = metadata.prepared.pop(resolve.txn, None)
        if prepare is not None and resolve.version:
            for row in prepare.rows:
                self.store_row(resolve.partition, replace(row, version=resolve.version))


@mutant("OB-S8")
class CommitLowersClock(Transactions):
    """A commit sets the clock to its version, even if a read has already raised the clock further."""

    def apply_resolve(self, resolve):
        metadata = self.partitions[resolve.partition].metadata
        if resolve.version and resolve.txn in metadata.prepared:
            metadata.clock = resolve.version
        super().apply_resolve(resolve)


@mutant("OB-S8")
class ReadLowersClock(Transactions):
    """A read sets the clock to its snapshot, even if another read has already raised the clock further."""

    def apply_read_at(self, read):
        self.partitions[partition_of(read.row.key)].metadata.clock = read.row.version
        super().apply_read_at(read)


@mutant("OB-S9")
class MovesAwayFromPrepared(Transactions):
    """A partition is handed over while a transaction is prepared in it, so the outcome reaches only the old copy."""

    def may_hand_over(self, partition):
        return True


@mutant("OB-S9")
class PreparesInFrozenPartition(Transactions):
    """A transaction is prepared in a copy that has already been handed over."""

    def apply_prepare(self, prepare):
        partition = self.partitions[prepare.partition]
        prepared = partition.metadata.prepared
        if prepare.txn not in prepared and self._can_prepare(prepare):
            prepared[prepare.txn] = prepare
        if self.is_leader:
            vote = Vote(prepare.txn, prepare.partition, prepare.txn in prepared)
            self.send(prepare.coordinator, vote)


@mutant("OB-S9")
class CountsDuplicateVotes(Transactions):
    """The coordinator counts votes without checking their partitions, so a duplicate replaces a missing vote."""

    def on_vote(self, vote: Vote):
        coordination = self.coordinations.get(vote.txn)
        if coordination is None or not coordination.missing_votes:
            return
        if not vote.is_yes:
            self.propose(Decide(vote.txn, coordination.primary, 0))
            return
        missing = coordination.missing_votes
        missing.remove(vote.partition if vote.partition in missing else max(missing))
        if not coordination.missing_votes:
            self.request_version(vote.txn)
        elif vote.partition == coordination.primary:
            self._send_prepares(coordination)


@mutant("OB-S9")
class LastDecisionWins(Transactions):
    """A second Decide entry replaces the recorded outcome."""

    def apply_decide(self, decide):
        txn, partition = decide.txn, self.partitions[decide.partition]
        is_prepared = txn in partition.metadata.prepared
        if is_prepared or partition.phase is Phase.SERVING:
            version = partition.metadata.outcomes[txn] = decide.version
            self.apply_resolve(Resolve(txn, decide.partition, version))
        coordination = self.coordinations.pop(txn, None)
        result = self._result_of(txn, decide.partition)
        if coordination is not None and result is not None:
            self.reply(coordination.client, coordination.commit, result)
            for number in coordination.prepares:
                if number != decide.partition:
                    self.send_to_partition(number, Resolve(txn, number, result.version))


@mutant("OB-S9")
class RepliesBeforeDecisionCommits(Transactions):
    """The coordinator reports a commit when it proposes the decision, which a change of leader can lose."""

    def version_ready(self, txn, version):
        super().version_ready(txn, version)
        if coordination := self.coordinations.get(txn):
            self.reply(coordination.client, coordination.commit, Result(version))


@mutant("OB-S9")
class ParticipantAbortsOnTimeout(Transactions):
    """A partition that is not the primary aborts a transaction on its own, although it may have committed."""

    def leader_tick(self):
        super().leader_tick()
        for (txn, number), since in self.prepared_since.items():
            if self.monotonic() - since >= self.config.transaction_timeout:
                self.propose(Resolve(txn, number, 0))


@mutant("OB-S9")
class UndecidedMeansAborted(Transactions):
    """The primary answers an inquiry about an undecided transaction with an abort, without recording it."""

    def on_inquiry(self, inquiry: Inquiry, sender: Address):
        result = self._result_of(inquiry.txn, inquiry.primary)
        if self.is_leader:
            self.send(
                sender, Resolve(inquiry.txn, inquiry.partition, result.version if result else 0)
            )


@mutant("OB-S9")
class ForgottenMeansAborted(Transactions):
    """The primary reports an abort for a transaction whose outcome it has forgotten."""

    def _result_of(self, txn, primary):
        metadata = self.partitions[primary].metadata
        if (version := metadata.outcomes.get(txn)) is not None:
            return Result(version) if version else ABORTED
        return ABORTED if txn < metadata.horizon else None


@mutant("OB-S10")
class MergesPastPrepared(Transactions):
    """A major merge does not wait for a prepared transaction that commits below its version."""

    def may_merge(self, partition, version):
        return True


@mutant("OB-S10")
class OnlyPrimaryDelaysMerge(Transactions):
    """A major merge waits for a prepared transaction only in its primary partition, which learns the outcome first."""

    def may_merge(self, partition, version):
        prepared = self.partitions[partition].metadata.prepared
        return all(txn > version or each.primary != partition for txn, each in prepared.items())


@mutant("OB-S10")
class OnlyNewestDelaysMerge(Transactions):
    """A major merge is compared with the newest prepared transaction instead of the oldest."""

    def may_merge(self, partition, version):
        return max(self.partitions[partition].metadata.prepared, default=version) >= version


@mutant("OB-L3")
class NeverInquires(Transactions):
    """A partition that misses the outcome never asks for it, so its keys stay locked."""

    def send_to_partition(self, partition, message):
        if not isinstance(message, Inquiry):
            super().send_to_partition(partition, message)


@mutant("OB-L3")
class NeverTimesOut(Transactions):
    """The primary never aborts a transaction whose client and coordinator have crashed."""

    def leader_tick(self):
        self.prepared_since = {each: self.monotonic() - 1 for each in self.prepared_since}
        super().leader_tick()


@mutant("OB-L3")
class PreparesAllConcurrently(Transactions):
    """Another partition can be prepared before the primary, which then has no transaction to time out."""

    def _send_prepares(self, coordination):
        for number in sorted(coordination.missing_votes):
            self.send_to_partition(number, coordination.prepares[number])


@mutant("OB-L3")
class LocksWholePartition(Transactions):
    """A prepared transaction locks all keys of its partition, so transactions without a conflict abort."""

    def is_locked(self, partition, key):
        return bool(self.partitions[partition].metadata.prepared)


@mutant("OB-L3")
class AbortKeepsLocks(Transactions):
    """An aborted transaction stays prepared."""

    def apply_resolve(self, resolve):
        metadata = self.partitions[resolve.partition].metadata
        if resolve.version and (prepare := metadata.prepared.pop(resolve.txn, None)):
            for row in prepare.rows:
                self.store_row(resolve.partition, replace(row, version=resolve.version))
            metadata.clock = max(metadata.clock, resolve.version)
