"""Correct ways to find damage that differ from the reference."""

from __future__ import annotations

from distlab.core import MS, Failed, JobOutcome
from distlab.grade.mutants import Variants
from labs.lab9_store.entries import rows_in
from labs.lab9_store.integrity import Integrity, Scrub, ScrubDue, find_damage
from labs.lab9_store.rows import Corruption

variant = Variants("E")


@variant()
class ScrubsWithoutAJob(Integrity):
    """Verifies all tables in the timer's handler."""

    def run_job(self, job):
        if not isinstance(job, Scrub):
            super().run_job(job)
            return
        self.is_scrubbing = False
        if damage := next(filter(None, (find_damage(self.disk, p) for p in job.paths)), None):
            self.repair(damage)


@variant()
class ScrubsMoreOften(Integrity):
    """Scrubs three times in each period."""

    def set_timer(self, timer, delay):
        super().set_timer(timer, delay // 3 if isinstance(timer, ScrubDue) else delay)


@variant()
class VerifiesAfterFailedMerge(Integrity):
    """Verifies its tables as soon as a merge fails, instead of waiting for the next scrub."""

    def finish_merge(self, job, outcome):
        if isinstance(outcome, Failed) and not self.accepts_copy(self.manifest):
            self.repair("a merge has read a damaged table")
        else:
            super().finish_merge(job, outcome)


@variant(replaces="integrity:scrub_tables")
def scrubs_newest_first(disk, paths):
    """Verifies the tables in reverse order, and stops at the first damaged one."""
    for path in reversed(paths):
        if disk.exists(path) and (damage := find_damage(disk, path)):
            return {path: damage}
        yield None
    return {}


@variant()
class ScrubsAtStart(Integrity):
    """Starts its first scrub immediately after each start."""

    def on_start(self):
        super().on_start()
        self.set_timer(ScrubDue(), 0)


@variant()
class PausesScrubsDuringRepair(Integrity):
    """Cancels the scrub timer when a repair begins, and sets it again when the copy is installed."""

    def on_scrub_due(self):
        if not self.is_suspended:
            super().on_scrub_due()

    def repair(self, reason):
        self.cancel_timer(ScrubDue())
        super().repair(reason)

    def install_copy(self, manifest):
        super().install_copy(manifest)
        self.set_timer(ScrubDue(), self.config.scrub_period)


@variant()
class ConfirmsDamage(Integrity):
    """Reads a table again when a scrub reports it, and starts a repair only if it is still damaged."""

    def on_scrub(self, job: Scrub, outcome: JobOutcome):
        self.is_scrubbing = False
        reported = () if isinstance(outcome, Failed) else outcome.value
        for path in filter(self.disk.exists, reported):
            if path in self.manifest.paths() and (damage := find_damage(self.disk, path)):
                self.repair(damage)
                return


@variant()
class DropsWholeProposal(Integrity):
    """Proposes none of the entries of a call if one of them is damaged."""

    def propose(self, *entries):
        if all(row.is_intact() for entry in entries for row in rows_in(entry)):
            super().propose(*entries)


@variant()
class VerifiesMemtablesOnEveryEntry(Integrity):
    """Verifies all rows in memory before it applies an entry, instead of waiting for the next scrub."""

    def apply(self, entry):
        if not all(row.is_intact() for row in self.memtable_rows()):
            raise Corruption("a memtable has a damaged row")
        super().apply(entry)


@variant(replaces="integrity:Integrity")
class ScrubsRarely(ScrubsWithoutAJob):
    """Scrubs only every 600 ms, which is the limit for finding damage. It uses no job, which would add a delay."""

    def set_timer(self, timer, delay):
        super().set_timer(timer, 600 * MS if isinstance(timer, ScrubDue) else delay)
