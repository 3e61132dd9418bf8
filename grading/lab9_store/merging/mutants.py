"""Known bugs of part 9B."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import chain

from msgspec.structs import replace

from distlab.core import Failed
from distlab.grade.mutants import Mutants
from labs.lab9_store.merges import (
    Merges,
    _write_if_any,
    major_merge,
    minor_merge,
    rows_to_keep,
)
from labs.lab9_store.rows import LATEST, Row, checksum_of_rows
from labs.lab9_store.storage import (
    MANIFEST,
    TABLES,
    Baseline,
    Manifest,
    TabletFiles,
)
from labs.lab9_store.tables import Memtable, Tablet, open_table

mutant = Mutants("B")


@mutant("OB-S2", replaces="merges:minor_merge", source="LevelDB #184")
def minor_merge_drops_tombstones(disk, task, prefix, block_size):
    """A minor merge omits tombstones, so the deleted rows in older tables reappear."""
    paths = _write_if_any(
        disk, f"{prefix}minor", (row for row in task.rows if row.value is not None), block_size
    )
    return TabletFiles(task.files.partition, task.files.paths + paths, task.files.baseline)


@mutant("OB-S2", replaces="merges:rows_to_keep", source="RocksDB #2722")
def keeps_row_below_tombstone(rows, horizon):
    """A major merge removes a tombstone but keeps the row below it, so a deleted key reappears."""
    return rows_to_keep((r for r in rows if r.value is not None or r.version > horizon), horizon)


@mutant("OB-S2", replaces="merges:major_merge", source="LevelDB #320")
def orders_versions_by_table(disk, task, prefix, block_size):
    """A major merge orders a key's rows by table instead of by version, so an older row hides a newer one."""
    version, old = task.merge_version, [open_table(disk, path) for path in task.files.paths]

    def kept() -> Iterator[Row]:
        return rows_to_keep(
            sorted(chain(task.rows, *(t.rows(disk) for t in old)), key=lambda row: row.key),
            task.horizon,
        )

    older = (row for row in kept() if row.version <= version)
    newer = (row for row in kept() if row.version > version)
    baseline = _write_if_any(disk, f"{prefix}baseline", older, block_size)
    increments = _write_if_any(disk, f"{prefix}minor", newer, block_size)
    visible = Tablet([], [open_table(disk, path) for path in baseline]).scan(disk, version)
    checksum = checksum_of_rows(visible)
    return TabletFiles(task.files.partition, baseline + increments, Baseline(version, checksum))


@mutant("OB-S2", replaces="merges:rows_to_keep", source="SurrealKV PR 351")
def tombstone_removes_needed_rows(rows, horizon):
    """A tombstone above the horizon removes the older row that a read at the horizon still needs."""
    decided = None
    for row in rows:
        if row.version > horizon:
            if row.value is None:
                decided = row.key
            yield row
        elif row.key != decided:
            decided = row.key
            if row.value is not None:
                yield row


@mutant("OB-S2", replaces="merges:major_merge")
def collects_up_to_merge_version(disk, task, prefix, block_size):
    """A major merge removes old rows up to its own version, although reads may go back to the horizon."""
    return major_merge(disk, replace(task, horizon=task.merge_version), prefix, block_size)


@mutant("OB-S2", replaces="merges:major_merge")
def loses_rows_above_merge_version(disk, task, prefix, block_size):
    """A major merge writes only the baseline, and loses the newer rows."""
    files = major_merge(disk, task, prefix, block_size)
    return replace(files, paths=tuple(path for path in files.paths if path.endswith("baseline")))


@mutant("OB-S2")
class ClearsActiveMemtable(Merges):
    """The end of a merge also removes the rows that arrived during the merge."""

    def _switch_to_manifest(self):
        super()._switch_to_manifest()
        for tablet in self.tablets:
            tablet.memtables = [Memtable()]


@mutant("OB-S2")
class AbandonsFailedMerge(Merges):
    """A failed merge is not started again, so the next merge discards its frozen rows."""

    def finish_merge(self, job, outcome):
        if not isinstance(outcome, Failed):
            super().finish_merge(job, outcome)


@mutant("OB-S2")
class MergeRestoresDroppedRows(Merges):
    """A merge that was running when a partition was dropped brings its rows back."""

    def drop_rows(self, partition):
        self.tablets[partition] = Tablet([Memtable()], [])
        self.tablet_files[partition] = TabletFiles(partition)


@mutant("OB-S2")
class DropKeepsBaseline(Merges):
    """A dropped partition loses its tables, but keeps the version and the checksum of its baseline."""

    def drop_rows(self, partition):
        files = self.tablet_files[partition]
        super().drop_rows(partition)
        self.tablet_files[partition] = replace(files, paths=())


@mutant("OB-S3")
class RetryTakesCurrentState(Merges):
    """A failed merge is repeated with its old index and rows, but with the current state."""

    def finish_merge(self, job, outcome):
        if isinstance(outcome, Failed):
            job = replace(job, state=self.encode_state())
        super().finish_merge(job, outcome)


@mutant("OB-S3", source="etcd #13766")
class ManifestHasCurrentIndex(Merges):
    """The manifest records the index at the end of the merge, although its tables hold only the frozen rows."""

    def finish_merge(self, job, outcome):
        if isinstance(outcome, Failed):
            self.start_merge(job)
            return
        self.manifest = Manifest(self.applied, outcome.value.state, outcome.value.tablets)
        self.save_manifest(self.manifest)
        self._switch_to_manifest()
        self.release(job.index)


def _run_merge(job, disk, to_sync):
    """Run a merge that syncs the paths that ``to_sync`` selects from each partition's list of new tables."""
    tablets, written = [], []
    for task in job.tasks:
        is_major = task.merge_version > task.files.baseline.version
        prefix = f"{job.prefix}p{task.files.partition}-"
        files = (major_merge if is_major else minor_merge)(disk, task, prefix, job.block_size)
        tablets.append(files)
        if new := [path for path in files.paths if path not in task.files.paths]:
            written.append(new)
            yield None
    if paths := to_sync(written):
        disk.sync(*paths)
    return Manifest(job.index, job.state, tuple(tablets))


@mutant("OB-S3", replaces="merges:run_merge")
def tables_are_not_synced(job, disk):
    """The manifest can become durable before the contents of its tables."""
    return (yield from _run_merge(job, disk, lambda written: [TABLES]))


@mutant("OB-S3", replaces="merges:run_merge")
def table_directory_is_not_synced(job, disk):
    """A crash can lose the directory entry of a table that the manifest lists."""
    return (yield from _run_merge(job, disk, lambda written: [*chain(*written)]))


@mutant("OB-S3", replaces="merges:run_merge")
def syncs_one_table_of_each_partition(job, disk):
    """A major merge writes two tables for a partition, but only the first is synced."""
    return (yield from _run_merge(job, disk, lambda written: [*(n[0] for n in written), TABLES]))


@mutant("OB-S3")
class ManifestIsNotSynced(Merges):
    """The new manifest is renamed before its contents are durable."""

    def save_manifest(self, manifest):
        temporary = f"{MANIFEST}.new"
        self.disk.delete(temporary)
        self.disk.append(temporary, manifest)
        self.disk.replace(temporary, MANIFEST)
        self.disk.sync("/")


@mutant("OB-S3")
class AppendsToOldTemporaryFile(Merges):
    """The temporary file that a crash left behind becomes the start of the next manifest."""

    def save_manifest(self, manifest):
        temporary = f"{MANIFEST}.new"
        self.disk.append(temporary, manifest)
        self.disk.sync(temporary)
        self.disk.replace(temporary, MANIFEST)
        self.disk.sync("/")


@mutant("OB-S3")
class RenameIsNotSynced(Merges):
    """The replica releases entries while a crash can still bring the old manifest back."""

    def save_manifest(self, manifest):
        temporary = f"{MANIFEST}.new"
        self.disk.delete(temporary)
        self.disk.append(temporary, manifest)
        self.disk.sync(temporary)
        self.disk.replace(temporary, MANIFEST)


@mutant("OB-S3")
class OverwritesManifestInPlace(Merges):
    """A crash during the write leaves neither the old nor the new manifest."""

    def save_manifest(self, manifest):
        self.disk.delete(MANIFEST)
        self.disk.append(MANIFEST, manifest)
        self.disk.sync(MANIFEST, "/")


@mutant("OB-S3")
class DeletesTablesBeforeManifest(Merges):
    """The replaced tables are deleted while the manifest on disk still lists them."""

    def finish_merge(self, job, outcome):
        if isinstance(outcome, Failed):
            self.start_merge(job)
            return
        self.manifest = outcome.value
        self._switch_to_manifest()
        self.save_manifest(outcome.value)
        self.release(job.index)


@mutant("OB-S3")
class ReleasesAppliedEntries(Merges):
    """The replica also releases the entries that arrived during the merge, whose rows are only in memory."""

    def release(self, index):
        super().release(self.applied)


@mutant("OB-S3")
class DropDeletesFilesImmediately(Merges):
    """The tables of a dropped partition are deleted while the manifest on disk still lists them."""

    def drop_rows(self, partition):
        for path in self.tablet_files[partition].paths if self.merging is None else ():
            self.disk.delete(path)
        self.tablets[partition] = Tablet([Memtable()], [])
        self.tablet_files[partition] = TabletFiles(partition)
        self.dropped.add(partition)


@mutant("OB-S4", replaces="merges:major_merge")
def checksum_includes_newer_rows(disk, task, prefix, block_size):
    """The checksum covers rows above the merge version, so it depends on when a replica merges."""
    files = major_merge(disk, task, prefix, block_size)
    rows = Tablet([], [open_table(disk, path) for path in files.paths]).scan(disk, LATEST)
    return replace(files, baseline=Baseline(task.merge_version, checksum_of_rows(rows)))


@mutant("OB-S4")
class MajorMergeWaitsForWrites(Merges):
    """A requested major merge starts only when a merge is due for another reason."""

    def _is_merge_due(self):
        is_log_long = self.manifest.index < self.release_wanted <= self.applied
        return self._are_memtables_full() or is_log_long or bool(self.dropped)


@mutant("OB-L1")
class HasNoBackpressure(Merges):
    """The memtables grow without limit while a merge runs."""

    def is_full(self):
        return False


@mutant("OB-L1")
class CountsFrozenMemtables(Merges):
    """The frozen memtables count toward the limit, so writes stop for the whole merge."""

    def is_full(self):
        size = sum(row.size for row in self.memtable_rows())
        return self.merging is not None and size >= self.config.memtable_limit


@mutant("OB-C2", replaces="merges:rows_to_keep")
def keeps_tombstones_forever(rows, horizon):
    """A major merge keeps the tombstones below the horizon, which hide nothing."""
    decided = None
    for row in rows:
        if row.version > horizon:
            yield row
        elif row.key != decided:
            decided = row.key
            yield row


@mutant("OB-C2")
class KeepsReplacedTables(Merges):
    """Tables that the manifest no longer lists are never deleted."""

    def _switch_to_manifest(self):
        for files in self.manifest.tablets:
            if files.partition not in self.dropped:
                tablet = self.tablets[files.partition]
                is_open = {table.path: table for table in tablet.tables}
                tablet.tables = [is_open.get(p) or open_table(self.disk, p) for p in files.paths]
                del tablet.memtables[1:]
                self.tablet_files[files.partition] = files


@mutant("OB-C2")
class DropStartsNoMerge(Merges):
    """A drop is no reason for a merge, so the dropped partition's tables stay on the disk."""

    def _is_merge_due(self):
        dropped, self.dropped = self.dropped, set()
        is_due = super()._is_merge_due()
        self.dropped = dropped
        return is_due


@mutant("OB-C2")
class IgnoresReleaseRequest(Merges):
    """The replica does not merge when the log asks for a release, so the log keeps growing."""

    def _is_merge_due(self):
        if self._are_memtables_full() or self.dropped:
            return True
        return any(
            partition.metadata.merge_version > files.baseline.version
            for partition, files in zip(self.partitions, self.tablet_files, strict=True)
        )


@mutant("OB-S3")
class RecoveryKeepsDrops(Merges):
    """A running server that recovers still remembers a drop, and ignores that partition's tables."""

    def recover(self):
        dropped = getattr(self, "dropped", ())
        super().recover()
        for partition in dropped:
            self.drop_rows(partition)
