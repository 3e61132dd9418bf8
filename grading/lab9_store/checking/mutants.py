"""Known bugs of part 9E."""

from __future__ import annotations

from distlab.core import Address, Finished, JobOutcome
from distlab.grade.mutants import Mutants
from labs.lab9_store.blocks import read_block
from labs.lab9_store.entries import rows_in
from labs.lab9_store.integrity import (
    CheckedClient,
    Integrity,
    Scrub,
    ScrubDue,
    _are_intact,
    find_damage,
)
from labs.lab9_store.protocol import DAMAGED, Commit, Request
from labs.lab9_store.rows import Corruption
from labs.lab9_store.tables import open_table

mutant = Mutants("E")


@mutant("OP-S4")
class ClientTrustsReplies(CheckedClient):
    """The client does not verify the checksum of a result."""

    def accepts_result(self, key, result):
        return True


@mutant("OP-S4")
class ReadsAreNotVerified(Integrity):
    """An append reads a damaged row, and stores the result with a valid checksum."""

    def read_row(self, partition, key, version):
        return super(Integrity, self).read_row(partition, key, version)


@mutant("OP-S5")
class ProposesDamagedEntries(Integrity):
    """The leader verifies requests, but not the rows that other servers send."""

    def propose(self, *entries):
        super(Integrity, self).propose(*entries)


@mutant("OP-S5")
class AppliesDamagedEntries(Integrity):
    """A replica does not verify the entries that it receives from the log."""

    def apply(self, entry):
        super(Integrity, self).apply(entry)


@mutant("OP-S5")
class MergesDamagedRows(Integrity):
    """A merge puts a damaged memtable row into a block with a valid checksum."""

    def start_merge(self, job):
        super(Integrity, self).start_merge(job)


@mutant("OP-S5")
class InstallsUnverifiedCopy(Integrity):
    """A repair installs the tables of a replica that has not noticed its own damage yet."""

    def accepts_copy(self, manifest):
        return True


@mutant("OP-S5")
class VerifiesOneCopiedTable(Integrity):
    """A repair verifies only the first table of each partition."""

    def accepts_copy(self, manifest):
        return not any(find_damage(self.disk, p) for t in manifest.tablets for p in t.paths[:1])


@mutant("OP-S5")
class ProposesAfterOneIntactRow(Integrity):
    """The leader verifies only the last row of an entry."""

    def propose(self, *entries):
        super(Integrity, self).propose(*(e for e in entries if _are_intact(rows_in(e)[-1:])))


@mutant("OP-S5")
class AppliesAfterOneIntactRow(Integrity):
    """A replica verifies only the first row of an entry."""

    def apply(self, entry):
        if not _are_intact(rows_in(entry)[:1]):
            raise Corruption("an entry has a damaged row")
        super(Integrity, self).apply(entry)


@mutant("OP-L1")
class VerifiesOneRowOfCommit(Integrity):
    """A commit is refused only if its first row is damaged."""

    def on_commit(self, commit: Commit, client: Address):
        if commit.rows[0].is_intact():
            super(Integrity, self).on_commit(commit, client)
        else:
            self.reply(client, commit, DAMAGED)


@mutant("OP-L1", replaces="integrity:find_damage")
def scrub_reads_one_block(disk, path):
    """A scrub reads only the footer and the first block of each table."""
    try:
        for block in open_table(disk, path).footer.index[:1]:
            read_block(disk, path, block)
    except Corruption as error:
        return str(error)
    return None


@mutant("OP-L1")
class IgnoresDamagedRequest(Integrity):
    """The server drops a damaged write without a reply, so a client with a damaged copy retries forever."""

    def on_request(self, request: Request, client: Address):
        if request.row.is_intact():
            super(Integrity, self).on_request(request, client)


@mutant("OP-L1")
class CommitsAreNotVerified(Integrity):
    """A damaged commit is never refused, so its client retries forever."""

    def on_commit(self, commit: Commit, client: Address):
        super(Integrity, self).on_commit(commit, client)


@mutant("OP-L1")
class ScrubsOnlyOnce(Integrity):
    """The scrub timer is not set again."""

    def on_scrub_due(self):
        if self.is_suspended:
            return
        if not _are_intact(self.memtable_rows()):
            self.repair("a memtable has a damaged row")
        elif not self.is_scrubbing:
            self.is_scrubbing = True
            self.run_job(Scrub(tuple(self.manifest.paths())))


@mutant("OP-L1")
class LongRepairEndsScrubs(Integrity):
    """The scrub timer is not set again if it fires during a repair."""

    def on_scrub_due(self):
        if not self.is_suspended:
            super().on_scrub_due()


@mutant("OP-L1")
class DamagedMemtableEndsScrubs(Integrity):
    """The scrub timer is not set again if the scrub finds a damaged row in a memtable."""

    def on_scrub_due(self):
        if self.is_suspended or _are_intact(self.memtable_rows()):
            super().on_scrub_due()
        else:
            self.repair("a memtable has a damaged row")


@mutant("OP-L1")
class LongScrubEndsScrubs(Integrity):
    """The scrub timer is not set again if it fires while the previous job is running."""

    def on_scrub_due(self):
        if not self.is_scrubbing:
            super().on_scrub_due()


@mutant("OP-L1")
class FailedJobEndsScrubs(Integrity):
    """After a scrub job has failed, the server believes that it is still running, and starts no other."""

    def on_scrub(self, job: Scrub, outcome: JobOutcome):
        if isinstance(outcome, Finished):
            super().on_scrub(job, outcome)


@mutant("OP-L1")
class OverlappingRepairEndsScrubs(Integrity):
    """If a scrub job ends during a repair, the server believes that it is still running, and starts no other."""

    def on_scrub(self, job: Scrub, outcome: JobOutcome):
        if not self.is_suspended:
            super().on_scrub(job, outcome)


@mutant("OP-L1")
class FailedRecoveryEndsScrubs(Integrity):
    """The scrub timer is never set if the server starts with a repair."""

    def on_start(self):
        super().on_start()
        if self.is_suspended:
            self.cancel_timer(ScrubDue())


@mutant("OP-L1")
class FailedJobStartsRepair(Integrity):
    """A server repairs itself when a scrub job is killed, although its data is intact."""

    def on_scrub(self, job: Scrub, outcome: JobOutcome):
        super().on_scrub(job, outcome)
        if not isinstance(outcome, Finished):
            self.repair("a scrub has failed")


@mutant("OP-L1")
class ScrubSkipsMemtables(Integrity):
    """A scrub verifies only the tables."""

    def on_scrub_due(self):
        self.set_timer(ScrubDue(), self.config.scrub_period)
        if self.is_suspended:
            return
        if not self.is_scrubbing:
            self.is_scrubbing = True
            self.run_job(Scrub(tuple(self.manifest.paths())))


@mutant("OP-L1", replaces="integrity:find_damage")
def scrub_reads_only_footers(disk, path):
    """A scrub opens each table, but does not read its blocks."""
    try:
        open_table(disk, path)
    except Corruption as error:
        return str(error)
    return None


@mutant("OP-L1")
class DamagedRequestStartsRepair(Integrity):
    """A server repairs itself when it receives a damaged request, although its own data is intact."""

    def on_request(self, request: Request, client: Address):
        if request.row.is_intact():
            super(Integrity, self).on_request(request, client)
        else:
            self.reply(client, request, DAMAGED)
            self.repair("a request is damaged")


@mutant("OP-L1", source="RisingWave #24673")
class RetriesDamagedMergeForever(Integrity):
    """Damage in a table is only logged, so a major merge fails on the same block again and again."""

    def on_scrub(self, job: Scrub, outcome: JobOutcome):
        self.is_scrubbing = False
        if isinstance(outcome, Finished):
            for path in self.manifest.paths():
                if path in outcome.value:
                    self.log.warning("integrity", outcome.value[path])


@mutant("OP-S4")
class TrustsMissingValues(CheckedClient):
    """The client accepts every result without a value, even one that belongs to a damaged key."""

    def accepts_result(self, key, result):
        return result.value is None or super().accepts_result(key, result)


@mutant("OP-S4")
class TrustsTombstones(Integrity):
    """A read does not verify a tombstone, although its key may be damaged."""

    def read_row(self, partition, key, version):
        row = super(Integrity, self).read_row(partition, key, version)
        return row if row and row.value is None else super().read_row(partition, key, version)


@mutant("OP-L1", replaces="integrity:find_damage")
def verifies_only_blocks(disk, path):
    """A scrub verifies the checksums of a table's blocks, but not those of its rows."""
    try:
        list(open_table(disk, path).rows(disk))
    except Corruption as error:
        return str(error)
    return None
