"""Known bugs of part 12B."""

from __future__ import annotations

from msgspec import msgpack
from msgspec.structs import replace

from distlab.grade.mutants import Mutants
from labs.lab12_pipeline.outputs import (
    Commit,
    Finished,
    Outcome,
    PreparedList,
    ProgressIs,
    Publish,
    Published,
    Rollback,
)
from labs.lab12_pipeline.sinks import TableSink, TopicSink

mutant = Mutants("B")


@mutant("EO-S3")
class RepublishesAfterARestart(TopicSink):
    """A restored sink publishes the totals of its checkpoint without asking whether the topic has them."""

    def open(self, state, checkpoint):
        super().open(state, checkpoint)
        self.take_commands()
        self.receive(ProgressIs(0))


@mutant("EO-S3")
class RetriesAnUnknownOutcome(TopicSink):
    """An unknown outcome is taken for a failure, so totals that were committed are published again."""

    def receive(self, reply):
        is_unknown = isinstance(reply, Published) and reply.outcome == Outcome.UNKNOWN
        super().receive(replace(reply, outcome=Outcome.ABORTED) if is_unknown else reply)


@mutant("EO-S3")
class CommitsEverythingPrepared(TableSink):
    """A restored sink commits all prepared transactions, including one whose checkpoint never completed."""

    def send(self, command):
        super().send(Commit(command.xid) if isinstance(command, Rollback) else command)


@mutant("EO-S4")
class PublishesEverySnapshot(TopicSink):
    """When a transaction ends, the next one takes all pending totals, even those of an incomplete checkpoint."""

    def receive(self, reply):
        self.completed = max([self.completed, *self.pending])
        super().receive(reply)


@mutant("EO-S4")
class CommitsAtTheNextSnapshot(TableSink):
    """A new snapshot is taken as proof that the previous checkpoint is complete, but that one may have failed."""

    def snapshot(self, checkpoint):
        self.complete(checkpoint - 1)
        return super().snapshot(checkpoint)

    def is_ready(self, checkpoint):
        return not self.preparing


@mutant("EO-L1", source="FLINK-7784")
class DropsATransactionThatTimedOut(TopicSink):
    """The sink forgets its totals when their transaction has ended, even if it was aborted by its timeout."""

    sent: int = 0

    def send(self, command):
        self.sent = command.progress if isinstance(command, Publish) else self.sent
        super().send(command)

    def receive(self, reply):
        is_final = isinstance(reply, ProgressIs) or reply.outcome == Outcome.ABORTED
        super().receive(ProgressIs(max(self.sent, reply.progress)) if is_final else reply)


@mutant("EO-L1")
class DoesNotWaitForPrepared(TableSink):
    """The checkpoint completes while its Prepare is still on the way, so a crash of the table loses the totals."""

    def is_ready(self, checkpoint):
        return True


@mutant("EO-L1")
class ForgetsACommitWhenItIsSent(TableSink):
    """A transaction leaves the state when its Commit is sent. If that is lost, the restored sink rolls it back."""

    def snapshot(self, checkpoint):
        super().snapshot(checkpoint)
        return msgpack.encode({x: n for x, n in self.pending.items() if x not in self.committing})


@mutant("EO-L2")
class NeverRollsBack(TableSink):
    """A restored sink commits the transactions of its checkpoint, and leaves the later ones prepared."""

    def receive(self, reply):
        if not isinstance(reply, PreparedList):
            super().receive(reply)


@mutant("EO-L2")
class CleansUpOnlyAfterARestore(TableSink):
    """A sink that starts without a checkpoint assumes that it is the first, although an earlier one has prepared."""

    def open(self, state, checkpoint):
        super().open(state, checkpoint)
        if state is None:
            self.take_commands()


@mutant("EO-C2")
class KeepsPublishedTotals(TopicSink):
    """The sink skips the totals below the topic's progress, but never removes them from its state."""

    published: tuple = ()

    def snapshot(self, checkpoint):
        self.published += ((checkpoint, self.totals),) if self.totals else ()
        super().snapshot(checkpoint)
        return msgpack.encode(dict(self.published) | self.pending)


@mutant("EO-C2")
class KeepsCommittedIds(TableSink):
    """The ID of a committed transaction stays in the state forever."""

    def receive(self, reply):
        if not isinstance(reply, Finished):
            super().receive(reply)


@mutant("EO-L1")
class OmitsTheAttemptFromItsIds(TableSink):
    """A transaction's ID is only its checkpoint's number, so the table keeps an older attempt's totals for it."""

    def open(self, state, checkpoint):
        self.attempt = 0
        super().open(state, checkpoint)


@mutant("EO-L1")
class RestoresOnlyTheLastTransaction(TableSink):
    """A restored sink commits only its last transaction, and rolls back those of earlier checkpoints."""

    def open(self, state, checkpoint):
        pending = msgpack.decode(state) if state else {}
        last = dict(list(pending.items())[-1:])
        super().open(msgpack.encode(last), checkpoint)


@mutant("EO-L1")
class PublishesWhileItWaits(TopicSink):
    """A complete checkpoint is published while an earlier one is undecided, and its progress hides that one's abort."""

    sent: int = 0

    def send(self, command):
        self.sent = command.progress if isinstance(command, Publish) else self.sent
        super().send(command)

    def complete(self, checkpoint):
        if self.is_waiting and self.sent and checkpoint in self.pending:
            self.send(Publish(checkpoint, tuple(self.pending.pop(checkpoint))))
        super().complete(checkpoint)


@mutant("EO-S3")
class PublishesBeforeItKnowsTheProgress(TopicSink):
    """A checkpoint that completes before the first reply publishes the restored totals, which the topic may have."""

    has_reply: bool = False

    def receive(self, reply):
        self.has_reply = True
        super().receive(reply)

    def complete(self, checkpoint):
        self.is_waiting = self.is_waiting and self.has_reply
        super().complete(checkpoint)


@mutant("EO-S4")
class CommitsAllThatIsPrepared(TableSink):
    """A complete checkpoint commits every prepared transaction, even that of a later snapshot."""

    def complete(self, checkpoint):
        prepared = [n for xid, n in self.pending.items() if xid not in self.preparing]
        super().complete(max([checkpoint, *prepared]))
