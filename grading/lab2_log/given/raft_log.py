"""The in-memory log of a Raft server. This provided class translates log indexes, from 1, into list positions.

The rules for accepting, truncating and committing entries belong in replication.py.

Until the last steps of part D2, ``base_index`` is 0. A snapshot can then replace the first entries::

    index   1  2  3  4 | 5  6  7       base_index is 4 and last_index is 7
            snapshot   | entries       entry_at(6) returns entries[1]
"""

from __future__ import annotations

from collections.abc import Iterable

from msgspec import Struct, field

from distlab.core import Address
from labs.lab2_log.quorum import Entry


class RaftLog(Struct):
    """The entries from ``base_index + 1`` to ``last_index``. This class never reads or writes the disk."""

    base_index: int = 0
    """The index of the last entry that the snapshot covers, or 0 if there is no snapshot."""
    base_term: int = 0
    """The term of the entry at ``base_index``."""
    base_members: tuple[Address, ...] | None = None
    """The members as of ``base_index``, or None if no entry up to that index changed them (part D5)."""
    entries: list[Entry] = field(default_factory=list)
    changes: list[int] = field(default_factory=list)
    """The indexes of the entries in memory that change the membership, in ascending order."""

    @property
    def last_index(self) -> int:
        return self.base_index + len(self.entries)

    @property
    def last_term(self) -> int:
        return self.entries[-1].term if self.entries else self.base_term

    def has(self, index: int) -> bool:
        """Return whether ``index`` belongs to an entry in memory or to the last entry that the snapshot covers."""
        return self.base_index <= index <= self.last_index

    def term_at(self, index: int) -> int:
        """Return the term of the entry at ``index``. Raise ``IndexError`` unless ``has(index)`` is true."""
        return self.base_term if index == self.base_index else self.entry_at(index).term

    def entry_at(self, index: int) -> Entry:
        """Return the entry at ``index``. Raise ``IndexError`` if that entry is not in memory."""
        if not self.base_index < index <= self.last_index:
            raise IndexError(f"entry {index}: here are {self.base_index + 1} to {self.last_index}")
        return self.entries[index - self.base_index - 1]

    def entries_after(self, index: int, most: int) -> tuple[Entry, ...]:
        """Return up to ``most`` entries, starting at ``index + 1``. The caller must ensure that ``has(index)`` is
        true.
        """
        start = index - self.base_index
        return tuple(self.entries[start : start + most])

    def members_at(self, index: int) -> tuple[Address, ...] | None:
        """Return the members as of ``index``, or None if no entry up to that index changed them."""
        for change in reversed(self.changes):
            if change <= index:
                return self.entry_at(change).members
        return self.base_members

    def append(self, entries: Iterable[Entry]) -> None:
        """Add ``entries`` to the end of the log."""
        for entry in entries:
            self.entries.append(entry)
            if entry.members is not None:
                self.changes.append(self.last_index)

    def truncate_from(self, index: int) -> None:
        """Remove the entry at ``index`` and all later entries."""
        del self.entries[max(0, index - self.base_index - 1) :]
        while self.changes and self.changes[-1] >= index:
            self.changes.pop()

    def compact_to(self, index: int, term: int) -> None:
        """Discard the entries covered by a snapshot whose last entry has the given index and term.

        If the log contains that entry, the later entries are kept. Otherwise, the log becomes empty (§7).
        """
        agrees = self.has(index) and self.term_at(index) == term
        self.base_members = self.members_at(index) if agrees else None
        self.changes = [change for change in self.changes if agrees and change > index]
        self.entries = self.entries[index - self.base_index :] if agrees else []
        self.base_index, self.base_term = index, term
