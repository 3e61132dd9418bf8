"""Known bugs of part 9D that need a late or repeated input."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import MS, Address
from distlab.grade.mutants import Mutants
from labs.lab9_store.entries import Phase
from labs.lab9_store.protocol import EXPIRED, Commit, Inquiry, Vote
from labs.lab9_store.rows import partition_of
from labs.lab9_store.transactions import Transactions

mutant = Mutants("D")


@mutant("OB-S9")
class PreparesDecidedAgain(Transactions):
    """A late Prepare locks the keys of a transaction that the primary has already aborted."""

    def _can_prepare(self, prepare):
        metadata = self.partitions[prepare.partition].metadata
        outcomes, metadata.outcomes = metadata.outcomes, {}
        can_prepare = super()._can_prepare(prepare)
        metadata.outcomes = outcomes
        return can_prepare


@mutant("OB-S9")
class RefusesRepeatedPrepare(Transactions):
    """A participant votes "no" on a repeated Prepare, because of the transaction's own locks."""

    def apply_prepare(self, prepare):
        if prepare.txn not in self.partitions[prepare.partition].metadata.prepared:
            super().apply_prepare(prepare)
        elif self.is_leader:
            self.send(prepare.coordinator, Vote(prepare.txn, prepare.partition, False))


@mutant("OB-S9")
class CommitsUnprepared(Transactions):
    """The primary records a commit for a transaction that it has not prepared."""

    def apply_decide(self, decide):
        partition = self.partitions[decide.partition]
        is_undecided = self._result_of(decide.txn, decide.partition) is None
        if is_undecided and partition.phase is Phase.SERVING:
            partition.metadata.outcomes[decide.txn] = decide.version
        super().apply_decide(decide)


@mutant("OB-S9")
class FrozenCopyRecordsAborts(Transactions):
    """A leaving partition records an abort after its metadata may have been sent, so the new owner can commit."""

    def apply_decide(self, decide):
        partition = self.partitions[decide.partition]
        is_undecided = self._result_of(decide.txn, decide.partition) is None
        if is_undecided and partition.phase is Phase.LEAVING:
            partition.metadata.outcomes[decide.txn] = 0
        super().apply_decide(decide)


@mutant("OB-S9")
class DecidesBelowHorizon(Transactions):
    """A late Decide records an abort for a transaction whose outcome has been forgotten."""

    def apply_decide(self, decide):
        partition = self.partitions[decide.partition]
        is_expired = self._result_of(decide.txn, decide.partition) == EXPIRED
        if is_expired and partition.phase is Phase.SERVING:
            partition.metadata.outcomes[decide.txn] = 0
        super().apply_decide(decide)


@mutant("OB-L3")
class IgnoresExpiredInquiries(Transactions):
    """The primary does not answer an inquiry below its horizon, so the participant's keys stay locked."""

    def on_inquiry(self, inquiry: Inquiry, sender: Address):
        if self._result_of(inquiry.txn, inquiry.primary) != EXPIRED:
            super().on_inquiry(inquiry, sender)


@mutant("OB-S8")
class LateResolveLowersClock(Transactions):
    """A participant sets its clock to the commit version, although a later read has overtaken the Resolve."""

    def apply_resolve(self, resolve):
        metadata = self.partitions[resolve.partition].metadata
        prepare = metadata.prepared.get(resolve.txn)
        super().apply_resolve(resolve)
        if prepare and resolve.version and prepare.primary != resolve.partition:
            metadata.clock = resolve.version


@mutant("OB-L3")
class RetryRenewsTheTimeout(Transactions):
    """Each repeated Commit restarts the primary's timeout, so a patient client keeps the keys locked."""

    def on_commit(self, commit: Commit, client: Address):
        super().on_commit(commit, client)
        key = commit.txn, partition_of(commit.rows[0].key)
        if key in self.prepared_since:
            self.prepared_since[key] = self.monotonic()


@mutant("OB-L3")
class OneTimeoutForAll(Transactions):
    """Any Prepare restarts the timeouts of all transactions, so none expires while the group is busy."""

    def apply_prepare(self, prepare):
        super().apply_prepare(prepare)
        self.prepared_since = dict.fromkeys(self.prepared_since, self.monotonic())


@mutant("OB-L3")
class DefaultTransactionTimeout(Transactions):
    """The primary always waits for 300 ms, whatever its configuration says."""

    def on_start(self):
        self.config = replace(self.config, transaction_timeout=300 * MS)
        super().on_start()


@mutant("OB-L3")
class SilentWhileLeaving(Transactions):
    """A leaving participant sends no Inquiry, so a lost Resolve blocks the move forever."""

    def send_to_partition(self, partition, message):
        is_inquiry = isinstance(message, Inquiry)
        if not is_inquiry or self.partitions[message.partition].phase is Phase.SERVING:
            super().send_to_partition(partition, message)
