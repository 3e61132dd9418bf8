"""Correct variants for part D3, with different file formats and extra syncs."""

from __future__ import annotations

from msgspec import Struct

from distlab.core import Address
from distlab.grade.mutants import Variants
from labs.lab2_log import persistence, replication
from labs.lab2_log.persistence import FILE, Placed
from labs.lab2_log.quorum import (
    AppendEntries,
)
from labs.lab2_log.raft import Raft
from labs.lab2_log.raft_state import Server

variant = Variants("D3")

_make_durable = persistence.make_durable
_save_entries = persistence.save_entries
_load = persistence.load
_save_snapshot = persistence.save_snapshot


@variant(replaces="persistence:make_durable")
def syncs_twice(server: Server) -> None:
    """Performs every sync twice."""
    _make_durable(server)
    _make_durable(server)


@variant(replaces="persistence:save_ballot")
def a_new_file_for_each_vote(server: Server) -> None:
    """Rewrites the whole file whenever the term or the vote changes."""
    _save_snapshot(server)


@variant(replaces="persistence:save_entries")
def saves_more_than_it_must(server: Server, first: int) -> None:
    """Writes the three preceding entries again together with the new ones."""
    _save_entries(server, max(server.raft_log.base_index + 1, first - 3))


@variant(replaces="persistence:load")
def a_new_file_at_each_start(server: Server) -> None:
    """Rewrites the whole file after loading it at startup."""
    _load(server)
    _save_snapshot(server)


@variant(replaces="persistence:save_entries")
def a_record_for_each_entry(server: Server, first: int) -> None:
    """Writes one record per entry before a single sync, so a crash may keep only a prefix of the unacknowledged
    entries.
    """
    log = server.raft_log
    for index in range(first, log.last_index + 1):
        server.disk.append(FILE, Placed(index, (log.entry_at(index),)))
    _make_durable(server)
    server.persisted_index = log.last_index


@variant(replaces="persistence:save_entries")
def cuts_before_it_writes(server: Server, first: int) -> None:
    """Syncs a truncation before it writes the new entries, so a crash may leave neither the old entries nor the new
    ones.
    """
    if first <= server.persisted_index:
        server.disk.append(FILE, Placed(first, ()))
        _make_durable(server)
    _save_entries(server, first)


@variant(replaces="persistence:save_snapshot")
def keeps_the_file_before(server: Server) -> None:
    """Keeps a backup copy of the file that it replaces. The copy is never read or synced."""
    if server.disk.exists(FILE):
        server.disk.delete("raft.old")
        server.disk.append("raft.old", server.disk.read(FILE))
    _save_snapshot(server)


class Committed(Struct, frozen=True):
    """A file record that holds a commit index."""

    index: int


@variant()
class RemembersWhatIsCommitted(Raft):
    """Persists a follower's commit index, and applies the entries up to it at startup, before any leader makes
    contact.
    """

    def on_start(self) -> None:
        super().on_start()
        for known in self.disk.recover("commit", Committed):
            replication.commit_to(self, known.index)

    def on_append_entries(self, request: AppendEntries, sender: Address) -> None:
        before = self.commit_index
        super().on_append_entries(request, sender)
        if self.commit_index > before and not request.entries:
            self.disk.delete("commit")
            self.disk.append("commit", Committed(self.commit_index))
            self.disk.sync("commit", "/")


@variant(replaces="persistence:make_durable")
def rewrites_everything(server: Server) -> None:
    """Atomically replaces the whole file at each save, and syncs the directory both before and after the rename."""
    server.disk.sync("/")
    _save_snapshot(server)


@variant(replaces="persistence:save_entries")
def syncs_each_entry(server: Server, first: int) -> None:
    """Writes and syncs one entry at a time, so a long request delays its reply by many syncs."""
    log = server.raft_log
    for index in range(first, log.last_index + 1):
        server.disk.append(FILE, Placed(index, (log.entry_at(index),)))
        server.disk.sync(FILE)
        server.disk.sync("/")
    server.persisted_index = log.last_index


@variant()
class RewritesAfterAFailedSync(Raft):
    """Writes its whole state to a new file after a failed sync, instead of stopping."""

    def on_sync_failed(self, path: str, error: str) -> None:
        _save_snapshot(self)
