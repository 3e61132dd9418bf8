"""The narrator of part 9B."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import cached_property
from typing import Any

from distlab.core import Failed
from distlab.grade.narrator import counted
from distlab.trace import Event, Kind
from grading.lab9_store.narrators import captions
from grading.lab9_store.narrators.store import StoreNarrator
from grading.lab9_store.simulation import facts
from labs.lab9_store.entries import Discard, MajorMerge, Write
from labs.lab9_store.observed import ServerView
from labs.lab9_store.replica import Committed, Fetch
from labs.lab9_store.storage import MANIFEST, TABLES, MergeJob


def _is_major(job: MergeJob) -> bool:
    return any(task.merge_version > task.files.baseline.version for task in job.tasks)


def _merge(job: MergeJob) -> str:
    return f"{'major' if _is_major(job) else 'minor'} merge for index {job.index}"


class Merging(StoreNarrator):
    @cached_property
    def server(self) -> str:
        """Return the replica that violated the promise."""
        return next(
            (
                e.node
                for e in reversed(self.evidence)
                if e.node in self.run.probes and "log" not in e.node
            ),
            "g1a",
        )

    def _matters(self, entry: Any, index: int) -> bool:
        return True

    def _starts(self) -> list[Event]:
        return self.find(Kind.JOB, MergeJob, node=self.server)

    def _ends(self) -> list[Event]:
        return [
            e for e in self.find(Kind.JOB_END, node=self.server) if isinstance(e.what[0], MergeJob)
        ]

    def name(self, message: Any) -> str:
        match message:
            case Write(request, _, version):
                row = request.row
                what = captions.pair(row.key, row.value)
                if request.verb == "append":
                    what = f"an append of {facts.quoted(row.value)} to {facts.quoted(row.key)}"
                return f"{what} at version {version}"
            case Discard(partition):
                return f"a drop of partition {partition}"
        return super().name(message)

    def phrase(self, event: Event) -> str:
        what = event.what
        match event.kind:
            case Kind.JOB if isinstance(what, MergeJob):
                rows = counted(sum(len(task.rows) for task in what.tasks), "frozen row")
                return f"starts a {_merge(what)} with {rows}"
            case Kind.JOB_END if isinstance(what[0], MergeJob):
                is_failure = isinstance(what[1], Failed)
                return f"learns that the {_merge(what[0])} has {'failed' if is_failure else 'finished'}"
            case Kind.SEND if isinstance(what, Committed):
                entries = captions.some(map(self.name, what.entries))
                return f"commits {captions.indexes(what)}: {entries}"
            case Kind.SEND if isinstance(what, Fetch):
                if event is self.evidence[-1]:
                    return f"requests the entries after {what.after}"
                return f"releases the entries up to {what.released}"
        return super().phrase(event)

    def proof(self) -> Iterable[Event]:
        commits = [*dict.fromkeys(event.id for event, _ in self.entries)][-5:]
        merges = [*self._starts()[-2:], *self._ends()[-2:]]
        return [
            *(self.events[n] for n in commits),
            *merges,
            *self._disk_steps(),
            *self.evidence[-1:],
        ]

    def _disk_steps(self) -> list[Event]:
        """Return the last changes to the manifest and deletions of tables before a crash, and their syncs."""
        crashes = self.find(Kind.CRASH, node=self.server)
        if self.promise != "OB-S3" or not crashes:
            return []
        writes = self.find(Kind.WRITE, node=self.server, until=crashes[-1].id)
        writes = [e for e in writes if not e.what[1].startswith(TABLES) or self._is_removal(e)]
        syncs = self.find(Kind.SYNC, node=self.server, until=crashes[-1].id)
        syncs = [sync for sync in syncs if not sync.what[0].startswith(TABLES)]
        return [*self._lost_table()[-1:], *writes[-4:], *syncs[-2:]]

    def _error(self) -> str:
        """Return the error with which the recovery failed, if it did."""
        return "".join(each.fields["error"] for each in self.cited("failed to recover"))

    def _lost_table(self) -> list[Event]:
        """Return the deletions of the table that the recovery could not find."""
        writes = self.find(Kind.WRITE, node=self.server)
        return [e for e in writes if repr(e.what[1]) in self._error() and self._is_removal(e)]

    def _is_removal(self, write: Event) -> bool:
        """Return whether the event deletes a file that existed."""
        earlier = self.find(Kind.WRITE, node=self.server, until=write.id - 1)
        return write.what[0] == "delete" and any(e.what[1] == write.what[1] for e in earlier)

    def view(self, node: str, probe: Any) -> Mapping[str, str]:
        if not isinstance(probe, ServerView):
            return {}
        return {
            "applied": str(probe.applied),
            "released": str(probe.released),
            "rows": str(len(probe.contents)),
            "merging": "yes" if probe.is_merging else "no",
        }

    def _has_failed_merge(self) -> bool:
        return any(isinstance(end.what[1], Failed) for end in self._ends())

    def _is_table_synced(self) -> bool:
        """Return whether the merges synced every table that they wrote, and the tables' directory."""
        synced = {path for e in self.find(Kind.SYNC, node=self.server) for path in e.what}
        finished = (end.what[1] for end in self._ends() if not isinstance(end.what[1], Failed))
        paths = {path for outcome in finished for path in outcome.value.paths()}
        return not paths or (
            paths <= synced and TABLES.rstrip("/") in {p.rstrip("/") for p in synced}
        )

    def _overtook_its_merge(self) -> bool:
        """Return whether the replica released or recovered an index beyond those of its finished merges."""
        merged = max((end.what[0].index for end in self._ends()), default=0)
        claimed = [e.what.released for e in self.evidence if isinstance(e.what, Fetch)]
        return any(n > merged for n in [*claimed, *(o.fields["index"] for o in self.cited())])

    def _unmerged_drop(self) -> int:
        """Return the index of the last ``Discard`` if the replica started no merge that includes it, or else 0."""
        starts = self.find(Kind.JOB, MergeJob, node=self.server, until=self.run.trace.events[-1].id)
        frozen = max((start.what.index for start in starts), default=0)
        commits = facts.commits(self.run).items()
        drops = (index for (_, index), (_, entry) in commits if isinstance(entry, Discard))
        return max((index for index in drops if index > frozen), default=0)

    def why(self) -> str:
        if self.promise == "OB-C2" and not self.verdict.is_absence and self._unmerged_drop():
            return (
                f"{self.server} started no merge after the drop in entry {self._unmerged_drop()}."
            )
        if self.promise != "OB-S3":
            return ""
        if not self._is_table_synced():
            return f"The merge did not sync both its new tables and the directory {TABLES!r}."
        if self._lost_table():
            return f"{self.server} deleted that table before a manifest without it was durable."
        if self._error().startswith(MANIFEST):
            return "The file holds other bytes besides the manifest, such as those of an earlier, incomplete write."
        if self._overtook_its_merge():
            return (
                "That index is above the one at which the last finished merge froze the memtables."
            )
        return ""

    def suspected_methods(self) -> Iterable[str]:
        if self.promise == "OB-S3":
            return self._recovery_suspects()
        if self.promise == "OB-L1":
            return ["is_full", *["merge_if_needed"] * self.verdict.is_absence]
        if self.verdict.is_absence:
            return ["merge_if_needed"]
        if self.promise == "OB-S4":
            return ["major_merge"]
        if self.promise == "OB-C2" and self._unmerged_drop():
            return ["merge_if_needed", "drop_rows"]
        if self.promise == "OB-C2":
            needed = sum(len(view.contents) for view in facts.views(self.run).values())
            return ["finish_merge", *["rows_to_keep"] * bool(needed)]
        after = [each.fields["after"] for each in self.cited("read all rows")]
        if after and after[0] != "finish_merge":
            return after
        if self.committed(Discard):
            return ["drop_rows", "finish_merge"]
        if (
            self._has_failed_merge()
            or not after
            or self.cited()[-1].fields["index"] > self._ends()[-1].what[0].index
        ):
            return ["finish_merge"]
        return [
            "major_merge"
            if self.committed(MajorMerge) and _is_major(self._ends()[-1].what[0])
            else "minor_merge"
        ]

    def _unsynced_merges(self) -> list[str]:
        """Return the functions that wrote a table which was never synced. They or their caller must sync it."""
        synced = {path for e in self.find(Kind.SYNC, node=self.server) for path in e.what}
        return [
            "major_merge" if _is_major(job) else "minor_merge"
            for job, outcome in (end.what for end in self._ends())
            if not isinstance(outcome, Failed) and set(outcome.value.paths()) - synced
        ]

    def _recovery_suspects(self) -> list[str]:
        if not self._is_table_synced():
            return ["run_merge", *self._unsynced_merges()[:1]]
        if self._overtook_its_merge():
            return ["finish_merge"]
        if self._error().startswith(MANIFEST):
            return ["save_manifest"]
        if self._error():
            return ["drop_rows" if self.committed(Discard) else "finish_merge"]
        return ["save_manifest", *["recover"] * bool(self.cited())]

    def waiting(self) -> Iterable[str]:
        return [
            f"{node} has applied {view.applied} entries, and {'a' if view.is_merging else 'no'} merge is running."
            for node, view in facts.views(self.run).items()
        ]
