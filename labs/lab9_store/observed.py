"""Additions to a server in graded runs, which record what it does for the judges. You do not need to read this file.

It is here because it must run in the same process as your server. The records are log lines of the subsystem "store".
"""

from __future__ import annotations

from inspect import get_annotations
from typing import Any

from msgspec import DecodeError, Raw, Struct, msgpack

from distlab.core import Address, DamagedFile, JobOutcome, Message, NoSuchFile
from labs.lab9_store.entries import Discard, Entry, Partition, Phase, Write
from labs.lab9_store.protocol import Chunk, Result
from labs.lab9_store.rows import Corruption, Row, partition_of
from labs.lab9_store.service import Service
from labs.lab9_store.storage import MANIFEST, Manifest, MergeJob

Contents = tuple[tuple[int, bytes, int, bytes | None], ...]
"""The partition, key, version and value of each row of a server."""
WATCHED_KEYS = (b"apple", b"cherry", b"grape")
"""The keys of a server that runs alone."""
WATCHED = {n: [key for key in WATCHED_KEYS if partition_of(key) == n] for n in (2, 6)}
_BOOKKEEPING = {
    "_entry",
    "_phases",
    "_peak_memory",
    "_results",
    "_stored",
    "_held",
    "_last_index",
    "incarnation",
} | {name for cls in Service.__mro__ for name in get_annotations(cls) if name.startswith("_")}


class ServerView(Struct, frozen=True):
    """A summary of a server's state."""

    applied: int
    released: int
    is_leader: bool
    is_suspended: bool
    is_merging: bool
    phases: tuple[tuple[str, int], ...]
    """The phase and the epoch of each partition."""
    prepared: tuple[tuple[int, int], ...]
    """Each prepared transaction and its partition."""
    baselines: tuple[int, ...]
    """The version of each partition's baseline."""
    contents: Contents
    disk_bytes: int
    """The size of all files except the manifest."""
    damage: str


class Observed(Service):
    _entry: Entry | None
    """The entry that is being applied."""
    _phases: list[tuple[Phase, int]]

    def observe(self, text: str, **fields: Any) -> None:
        self.log.info("store", text, index=self.applied, **fields)

    def probe(self) -> ServerView:
        try:
            contents, damage = () if self.is_suspended else self.contents(), ""
        except Corruption as error:
            contents, damage = (), str(error)
        baselines = {files.partition: files.baseline.version for files in self.manifest.tablets}
        return ServerView(
            self.applied,
            self.released,
            self.is_leader,
            self.is_suspended,
            self.merging is not None,
            tuple((str(each.phase), each.epoch) for each in self.partitions),
            tuple((t, n) for n, each in enumerate(self.partitions) for t in each.metadata.prepared),
            tuple(baselines.get(number, 0) for number in range(len(self.partitions))),
            contents,
            sum(self.disk.size(path) for path in self.disk.files() if path != MANIFEST),
            damage,
        )

    def _distlab_state(self) -> dict[str, Any]:
        """Omit the bookkeeping of the provided classes, which would only distract in a failure report."""
        fields = super()._distlab_state()
        return {name: value for name, value in fields.items() if name not in _BOOKKEEPING}

    def contents(self) -> Contents:
        numbers = range(len(self.partitions))
        return tuple(
            (n, row.key, row.version, row.value) for n in numbers for row in self.rows_of(n)
        )

    def restore(self, manifest: Manifest) -> None:
        super().restore(manifest)
        self._entry, self._phases = None, [(each.phase, each.epoch) for each in self.partitions]

    def apply(self, entry: Entry) -> None:
        self._observe_phases()
        self._entry = entry
        super().apply(entry)
        self._observe_phases()
        self._entry = None

    def _observe_phases(self) -> None:
        before, self._phases = self._phases, [(each.phase, each.epoch) for each in self.partitions]
        for number, (phase, epoch) in enumerate(self._phases) if before != self._phases else ():
            if before[number] != (phase, epoch):
                self.observe(
                    "changed a phase",
                    partition=number,
                    phase=str(phase),
                    epoch=epoch,
                    clock=self.partitions[number].metadata.clock,
                    is_applying=self._entry is not None,
                )

    def execute(self, write: Write) -> Result:
        request = write.request
        self.observe("executed a write", session=request.session, seq=request.seq)
        return super().execute(write)

    def store_row(self, partition: int, row: Row) -> None:
        self.observe(
            "stored a row",
            partition=partition,
            key=row.key,
            version=row.version,
            value=row.value,
            txn=getattr(self._entry, "txn", 0),
            phase=str(self.partitions[partition].phase),
            is_moved=isinstance(self._entry, Chunk),
            is_applying=self._entry is not None,
            is_intact=row.is_intact(),
        )
        super().store_row(partition, row)

    def drop_rows(self, partition: int) -> None:
        self.observe("dropped its rows", partition=partition, is_applying=self._entry is not None)
        super().drop_rows(partition)

    def end_merge(self, job: MergeJob, outcome: JobOutcome) -> None:
        before = {files.partition: files.baseline for files in self.manifest.tablets}
        super().end_merge(job, outcome)
        built = tuple(
            (files.partition, files.baseline.version, files.baseline.checksum)
            for files in self.manifest.tablets
            if files.baseline.version and files.baseline != before.get(files.partition)
        )
        if built:
            self.observe("built baselines", baselines=built)


class PartitionView(Struct, frozen=True, array_like=True):
    """A partition's replicated state, and what the server's methods say about it."""

    state: Partition
    rows: list[Row]
    locked: list[bytes]
    may_hand_over: bool
    passed: list[int]
    """The prepared transactions for which ``may_merge`` allows a version just above their snapshot."""


class Stepwise(Observed):
    """The server of parts C and D when it runs alone. It records the effect of each entry."""

    _results: list[Result]
    _stored: list[Row]
    _held: list[tuple[Address, Message]] | None = None
    """The messages of the current entry. They follow its record, so that no crash can leave them without it."""

    def reload(self) -> None:
        super().reload()
        self._results, self._stored = [], []
        self._observe_step(None, self._views())

    def leadership_changed(self) -> None:
        super().leadership_changed()
        self.observe("changed its role", is_leader=self.is_leader)

    def apply(self, entry: Entry) -> None:
        before, self._results, self._stored = self._views(), [], []
        held = self._held = []
        super(Observed, self).apply(entry)
        self._held = None
        self._observe_step(entry, before)
        for to, message in held:
            super().send(to, message)

    def send(self, to: Address, message: Message) -> None:
        if self._held is None:
            super().send(to, message)
        else:
            self._held.append((to, message))

    def execute(self, write: Write) -> Result:
        self._results.append(super(Observed, self).execute(write))
        return self._results[-1]

    def store_row(self, partition: int, row: Row) -> None:
        self._stored.append(row)
        super(Observed, self).store_row(partition, row)

    def _observe_step(self, entry: Entry | None, before: Raw) -> None:
        step = entry, before, self._views(), self._results, self._stored
        self.observe("applied an entry", step=msgpack.encode(step))

    def _views(self) -> Raw:
        views = {
            n: PartitionView(
                state := self.partitions[n],
                list(self.rows_of(n)),
                [key for key in keys if self.is_locked(n, key)],
                bool(self.may_hand_over(n)),
                [txn for txn in state.metadata.prepared if self.may_merge(n, txn + 1)],
            )
            for n, keys in WATCHED.items()
        }
        return Raw(msgpack.encode(views))


class SlowToHandOver(Stepwise):
    """Delays hand-overs in part C, as the transactions of part D would."""

    _last_index: int = 0

    def apply(self, entry: Entry) -> None:
        self._last_index = self.applied
        super().apply(entry)

    def may_hand_over(self, partition: int) -> bool:
        return self._last_index >= 4 * self.partitions[partition].epoch


class Reload(Message, frozen=True):
    """Makes a running server recover, as it does when it has copied a replica with the same files."""


class Unsharded(Observed):
    """The server of part B. It serves every partition, and executes each write without any check."""

    _peak_memory: int

    def restore(self, manifest: Manifest) -> None:
        super().restore(manifest)
        for partition in self.partitions:
            partition.phase = Phase.SERVING
        self._peak_memory, self._phases = 0, [(Phase.SERVING, 0)] * len(self.partitions)

    def reload(self) -> None:
        if not self.disk.exists(MANIFEST):
            self.recover()
            return
        try:
            self.recover()
            self._observe_contents("recovery")
        except (Corruption, DamagedFile, NoSuchFile) as error:
            self.observe("failed to recover", error=str(error))
            self.stop(f"recovery failed: {error}")

    def on_reload(self, _: Reload) -> None:
        if not self.is_suspended:
            if self.merging is not None:
                self.cancel_job(self.merging)
                self.merging = None
            self.reload()
            self.fetch()

    def apply_write(self, write: Write) -> None:
        super(Observed, self).execute(write)
        if (memory := self._memory()) > self._peak_memory:
            self._peak_memory = memory
            self.observe("used more memory", memory=memory)

    def apply(self, entry: Entry) -> None:
        if isinstance(entry, Discard):
            self.drop_rows(entry.partition)
            self.partitions[entry.partition] = Partition(Phase.SERVING)
            self._observe_contents("drop_rows")
        else:
            super().apply(entry)

    def is_full(self) -> bool:
        if is_full := super().is_full():
            tasks = () if self.merging is None else self.merging.tasks
            frozen = {row for task in tasks for row in task.rows}
            active = sum(row.size for row in self.memtable_rows() if row not in frozen)
            self.observe("waited", active=active)
        return is_full

    def check_for_merge(self) -> None:
        was_merging = self.merging is not None
        super().check_for_merge()
        if not was_merging and self.merging is not None:
            self._observe_contents("merge_if_needed")

    def finish_merge(self, job: MergeJob, outcome: JobOutcome) -> None:
        super().finish_merge(job, outcome)
        self._observe_contents("finish_merge")
        if self.manifest.index:
            self._observe_manifest()

    def _observe_manifest(self) -> None:
        try:
            partitions = msgpack.decode(self.manifest.state, type=list[Partition])
        except DecodeError:
            partitions = []
        metadata = [each.metadata for each in partitions]
        self.observe(
            "has a manifest",
            manifest_index=self.manifest.index,
            versions=tuple((each.clock, each.merge_version, each.horizon) for each in metadata),
            baselines=tuple((t.partition, t.baseline.version) for t in self.manifest.tablets),
        )

    def _memory(self) -> int:
        return sum(row.size for row in self.memtable_rows())

    def _observe_contents(self, after: str) -> None:
        self.observe("read all rows", after=after, contents=self.contents())
