"""Which writes of part 10D replace which. This follows from the clients' reads, and not from the student's vectors."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import Any

from distlab.check import Entry
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from labs.lab10_leaderless.version_protocol import Siblings, Write


def are_values(values: Any) -> bool:
    return isinstance(values, tuple | list) and all(isinstance(value, str) for value in values)


def has_siblings(entry: Entry) -> bool:
    """Return whether the operation is a read with a well-formed result."""
    found = entry.value
    is_result = isinstance(found, Siblings) and not isinstance(entry.operation, Write)
    return is_result and are_values(found.values) and isinstance(found.context, str)


def latest_read(entries: Iterable[Entry], write: Write) -> Entry | None:
    """Return the read among ``entries`` that gives the write its context."""
    own = (e for e in entries if (e.operation.client, e.operation.key) == (write.client, write.key))
    return max(filter(has_siblings, own), key=lambda entry: entry.ret, default=None)


def described(entry: Entry) -> str:
    """Return a phrase such as "the write of 'a' to 'x' at r1"."""
    operation = entry.operation
    what = f"write of {operation.value!r} to" if isinstance(operation, Write) else "read of"
    return f"the {what} {operation.key!r} at {entry.client}"


class Facts:
    """The writes of a run, each identified by its call. A value stands for any of the writes that carry it."""

    def __init__(self, run: Run) -> None:
        self.writes = sorted(run.history.of_type(Write), key=lambda entry: entry.call)
        self.read_before: dict[int, Entry] = {}
        """The read that gave each write its context."""
        self.has_seen: dict[int, set[int]] = {}
        """The writes that each write had seen, whichever writes the values of its read came from."""
        self._may_have_seen: dict[int, set[int]] = {}
        for entry in self.writes:
            key, seen = entry.operation.key, set[int]()
            read = latest_read((e for e in run.history if e.ret < entry.call), entry.operation)
            if read:
                values = read.value.values
                self.read_before[entry.call] = read
                self._may_have_seen[entry.call] = self.accounted_for(key, values, read.ret)
                for value in values:
                    seen |= self._implied(self.sources(key, value, read.ret), values.count(value))
            self.has_seen[entry.call] = seen

    def sources(self, key: str, value: str, before: int | None = None) -> list[Entry]:
        """Return the writes of this value that began before the event ``before``."""
        return [
            entry
            for entry in self.writes
            if (entry.operation.key, entry.operation.value) == (key, value)
            if before is None or entry.call < before
        ]

    def accounted_for(
        self, key: str, values: Collection[str], before: int | None = None
    ) -> set[int]:
        """Return the calls of the writes that may be among these values, or may have been replaced by one of them."""
        return {
            call
            for value in values
            for entry in self.sources(key, value, before)
            for call in (entry.call, *self._may_have_seen.get(entry.call, ()))
        }

    def are_concurrent(self, one: Entry, other: Entry) -> bool:
        """Return whether these are two writes, and it is possible that neither had seen the other."""
        earlier, later = sorted((one.call, other.call))
        return earlier != later and earlier not in self.has_seen[later]

    def _implied(self, sources: list[Entry], copies: int) -> set[int]:
        """Return the writes that a reader has certainly seen, if it has read ``copies`` of these writes."""
        pasts = [{e.call, *self.has_seen[e.call]} for e in sources if not e.is_failed]
        calls = {call for past in pasts for call in past}
        return {call for call in calls if sum(call not in past for past in pasts) < copies}


facts = once_per_run(Facts)


def stored(run: Run, node: str, key: str) -> list[str]:
    """Return the values of the key that a node reports at the end of the run."""
    probe = next((probe for address, probe in run.probes.items() if address == node), None)
    values = probe.get(key, ()) if isinstance(probe, dict) else ()
    return sorted(values) if are_values(values) else []
