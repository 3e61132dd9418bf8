"""Mutants for part D3, in which a crash loses persistent state or restores truncated entries."""

from __future__ import annotations

from distlab.grade.mutants import Mutants
from labs.lab2_log import persistence
from labs.lab2_log.persistence import FILE, Ballot, Placed, Record, Snapshot
from labs.lab2_log.quorum import Entry
from labs.lab2_log.raft import Raft
from labs.lab2_log.raft_log import RaftLog

mutant = Mutants("D3")

load = persistence.load
save_entries = persistence.save_entries
save_ballot = persistence.save_ballot
save_snapshot = persistence.save_snapshot


@mutant("RF-S6", replaces="persistence:save_ballot", code="m2", source="raft-java #57")
def ballots_not_synced(server: Raft) -> None:
    """The server writes its term and vote to disk but replies without syncing them."""
    server.ballot_records += 1
    server.disk.append(FILE, Ballot(server.current_term, server.voted_for))


@mutant("RF-S8", replaces="persistence:save_entries")
def entries_not_synced(server: Raft, first: int) -> None:
    """The follower writes entries to disk but acknowledges them without syncing."""
    log = server.raft_log
    server.disk.append(FILE, Placed(first, log.entries_after(first - 1, len(log.entries))))
    server.persisted_index = log.last_index


@mutant("RF-S8", replaces="persistence:make_durable")
def name_not_synced(server: Raft) -> None:
    """The server syncs its file but never the directory, so the file is missing after a power failure."""
    server.disk.sync(FILE)


@mutant("RF-S8", replaces="persistence:save_entries")
def saves_the_last(server: Raft, first: int) -> None:
    """The follower persists only the last entry of each AppendEntries."""
    log = server.raft_log
    server.disk.append(FILE, Placed(log.last_index, (log.entry_at(log.last_index),)))
    server.disk.sync(FILE, "/")
    server.persisted_index = log.last_index


@mutant("RF-S7", replaces="persistence:save_entries")
def saves_no_commands(server: Raft, first: int) -> None:
    """The server persists each entry's term but not its command, so writes are lost when all servers restart."""
    log = server.raft_log
    bare = tuple(Entry(log.entry_at(index).term) for index in range(first, log.last_index + 1))
    server.disk.append(FILE, Placed(first, bare))
    server.disk.sync(FILE, "/")
    server.persisted_index = log.last_index


@mutant("RF-S8", replaces="persistence:save_entries")
def saves_what_is_longer(server: Raft, first: int) -> None:
    """The server persists entries at new indices, but not entries that replace conflicting ones."""
    log = server.raft_log
    records = server.disk.recover(FILE, Record)
    saved = {r.index + n for r in records if isinstance(r, Placed) for n in range(len(r.entries))}
    for index in range(first, log.last_index + 1):
        if index not in saved:
            server.disk.append(FILE, Placed(index, (log.entry_at(index),)))
    server.disk.sync(FILE, "/")
    server.persisted_index = log.last_index


def _replay(server: Raft, *, cuts: bool = True, votes: bool = True, terms: bool = True) -> None:
    server.current_term, server.voted_for, server.raft_log, server.snapshot = (
        0,
        None,
        RaftLog(),
        None,
    )
    server.ballot_records, server.is_file_name_synced = 0, server.disk.exists(FILE)
    for record in server.disk.recover(FILE, Record):
        match record:
            case Ballot(term, voted_for):
                server.current_term = (
                    term if terms or voted_for is not None else server.current_term
                )
                server.voted_for = voted_for if votes else None
                server.ballot_records += 1
            case Placed(index, entries):
                log = server.raft_log
                if cuts or index > log.last_index:
                    log.truncate_from(index)
                    log.append(entries)
                else:
                    start = index - log.base_index - 1
                    log.entries[start : start + len(entries)] = entries
            case Snapshot(last_index, last_term, state, members):
                server.raft_log, server.snapshot = RaftLog(last_index, last_term, members), state
    server.persisted_index = server.raft_log.last_index
    server.kv = persistence.copy_state(server.snapshot)
    server.commit_index = server.last_applied = server.raft_log.base_index


@mutant("RF-S8", replaces="persistence:load")
def cut_comes_back(server: Raft) -> None:
    """Recovery does not truncate the log after a replaced entry, so truncated entries reappear."""
    _replay(server, cuts=False)


@mutant("RF-S6", replaces="persistence:load")
def vote_not_read(server: Raft) -> None:
    """Recovery restores the term but not the vote."""
    _replay(server, votes=False)


@mutant("RF-S5", replaces="persistence:load")
def executes_all(server: Raft) -> None:
    """After a restart, the server treats every entry on its disk as committed and applies it."""
    load(server)
    from labs.lab2_log import machine

    log = server.raft_log
    for index in range(server.last_applied + 1, log.last_index + 1):
        machine.apply(server.kv, log.entry_at(index).command)
    server.commit_index = server.last_applied = log.last_index


@mutant("RF-L1", replaces="persistence:load")
def refuses_torn_files(server: Raft) -> None:
    """The server stops when recovery finds a torn last write, so it never comes back from a power failure."""
    size = server.disk.size(FILE) if server.disk.exists(FILE) else 0
    load(server)
    if size and server.disk.size(FILE) < size:
        server.disk.append(FILE, b"damaged")
        server.stop("the file is damaged")


@mutant("RF-S8", source="fsyncgate, PostgreSQL 2018")
class NeverMindsTheDisk(Raft):
    """The server keeps running after a failed sync and assumes that the next sync covers the data (fsyncgate)."""

    def on_sync_failed(self, path: str, error: str) -> None:
        self.log.warning("disk", "a sync failed", path=path)


@mutant("RF-S6", replaces="persistence:load")
def starts_afresh(server: Raft) -> None:
    """On startup, the server deletes its file if it contains no entries, which discards the term and vote."""
    load(server)
    if not server.raft_log.entries and server.current_term:
        server.disk.delete(FILE)
        load(server)


@mutant("RF-L1", replaces="persistence:save_entries")
def never_says_that_it_is_saved(server: Raft, first: int) -> None:
    """The server persists entries but does not record that, so as leader it never counts its own log toward a
    majority.
    """
    save_entries(server, first)
    server.persisted_index = first - 1


@mutant("RF-S8", replaces="persistence:save_snapshot")
def writes_behind_the_remains(server: Raft) -> None:
    """The server appends a snapshot to the leftovers of an interrupted one, so recovery never reaches the new
    snapshot.
    """
    log, new = server.raft_log, FILE + ".new"
    if server.snapshot is not None:
        server.disk.append(
            new, Snapshot(log.base_index, log.base_term, server.snapshot, log.base_members)
        )
    server.disk.append(new, Ballot(server.current_term, server.voted_for))
    server.disk.append(new, Placed(log.base_index + 1, tuple(log.entries)))
    server.disk.sync(new)
    server.disk.replace(new, FILE)
    server.disk.sync("/")
    server.ballot_records, server.is_file_name_synced, server.persisted_index = (
        1,
        True,
        log.last_index,
    )


@mutant("RF-S8", replaces="persistence:save_entries")
def drops_no_ops(server: Raft, first: int) -> None:
    """The server persists only entries with a client command and skips no-ops."""
    log = server.raft_log
    for index in range(first, log.last_index + 1):
        if log.entry_at(index).command is not None:
            server.disk.append(FILE, Placed(index, (log.entry_at(index),)))
    server.disk.sync(FILE, "/")
    server.persisted_index = log.last_index


@mutant("RF-S6", replaces="persistence:save_ballot")
def room_for_a_hundred_ballots(server: Raft) -> None:
    """The server limits its file size by no longer persisting its term and vote after 100 updates."""
    if server.ballot_records < persistence.MAX_BALLOT_RECORDS:
        save_ballot(server)


@mutant("RF-S8", replaces="persistence:save_snapshot")
def saved_as_before_the_snapshot(server: Raft) -> None:
    """The server does not reset its last persisted index when a snapshot replaces its log, so as leader it treats
    new entries as already persisted.
    """
    saved = server.persisted_index
    save_snapshot(server)
    server.persisted_index = max(saved, server.persisted_index)


@mutant("RF-S8", replaces="persistence:save_snapshot")
def keeps_one_batch_after_a_snapshot(server: Raft) -> None:
    """The new file gets only the first ``config.batch`` entries that follow the snapshot."""
    log = server.raft_log
    entries, log.entries = log.entries, log.entries[: server.config.batch]
    save_snapshot(server)
    log.entries, server.persisted_index = entries, log.base_index + len(entries)


@mutant("RF-S6", replaces="persistence:save_snapshot")
def own_snapshot_drops_the_vote(server: Raft) -> None:
    """The file that a snapshot rewrites has the term but not the vote, if entries follow the snapshot."""
    vote = server.voted_for
    if server.raft_log.entries:
        server.voted_for = None
    save_snapshot(server)
    server.voted_for = vote


@mutant("RF-S6", replaces="persistence:save_ballot")
def saves_the_vote_before_the_term(server: Raft) -> None:
    """The server syncs its new vote before its new term, so a crash between the two erases the old term's vote."""
    terms = [r.term for r in server.disk.recover(FILE, Record) if isinstance(r, Ballot)]
    if terms and terms[-1] < server.current_term:
        server.disk.append(FILE, Ballot(terms[-1], server.voted_for))
        server.disk.sync(FILE)
    save_ballot(server)


def _replace_file(server: Raft, late: type[Ballot | Placed]) -> None:
    """Rewrite the file, but append the record of the class ``late`` only after the rename."""
    log, new = server.raft_log, FILE + ".new"
    ballot = Ballot(server.current_term, server.voted_for)
    entries = Placed(log.base_index + 1, tuple(log.entries))
    server.disk.delete(new)
    if server.snapshot is not None:
        snapshot = Snapshot(log.base_index, log.base_term, server.snapshot, log.base_members)
        server.disk.append(new, snapshot)
    server.disk.append(new, entries if late is Ballot else ballot)
    server.disk.sync(new)
    server.disk.replace(new, FILE)
    server.disk.append(FILE, ballot if late is Ballot else entries)
    server.disk.sync(FILE, "/")
    server.ballot_records, server.is_file_name_synced = 1, True
    server.persisted_index = log.last_index


@mutant("RF-S6", replaces="persistence:save_snapshot")
def ballot_after_the_rename(server: Raft) -> None:
    """The term and the vote are written only after the rename, so a crash during a snapshot may lose them."""
    _replace_file(server, late=Ballot)


@mutant("RF-S8", replaces="persistence:save_snapshot")
def entries_after_the_rename(server: Raft) -> None:
    """The entries that follow a snapshot are written only after the rename, so a crash may lose them."""
    _replace_file(server, late=Placed)


@mutant("RF-S5", replaces="persistence:load")
def restores_no_data(server: Raft) -> None:
    """The server restores its snapshot, but starts its state machine without the snapshot's keys."""
    load(server)
    server.kv.items.clear()
