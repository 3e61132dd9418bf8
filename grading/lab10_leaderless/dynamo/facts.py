"""Which writes of part 10D replace which. This follows from the clients' reads, and not from the student's vectors."""

from __future__ import annotations

from collections import Counter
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
    """The writes of a run, by value. A value that is written several times does not identify its write."""

    def __init__(self, run: Run) -> None:
        self.writes: dict[str, Entry] = {}
        self.read_before: dict[str, Entry] = {}
        self.replaces: dict[str, set[str]] = {}
        """The values that each write had seen, directly or through the values that its client had read."""
        self._all = sorted(run.history.of_type(Write), key=lambda entry: entry.call)
        self._may_have_seen: dict[int, set[int]] = {}
        times = Counter(entry.operation.value for entry in self._all)
        self.repeated = {value for value in times if times[value] > 1}
        for entry in self._all:
            write = entry.operation
            read = latest_read((e for e in run.history if e.ret < entry.call), write)
            self.writes[write.value] = entry
            self.replaces[write.value] = set()
            if read:
                seen = self.accounted_for(write.key, read.value.values, read.ret)
                self._may_have_seen[entry.call] = seen
            if read and write.value not in self.repeated:
                self.replaces[write.value] = self.covered(read.value.values) - self.repeated
                self.read_before[write.value] = read

    def accounted_for(
        self, key: str, values: Collection[str], before: int | None = None
    ) -> set[int]:
        """Return the calls of the writes that may be among these values, or may have been replaced by one of them."""
        return {
            call
            for entry in self._all
            if entry.operation.key == key and entry.operation.value in values
            if before is None or entry.call < before
            for call in (entry.call, *self._may_have_seen.get(entry.call, ()))
        }

    def covered(self, values: Iterable[str]) -> set[str]:
        """Return these values and all those that they replace."""
        return {old for value in values for old in (value, *self.replaces.get(value, ()))}


facts = once_per_run(Facts)


def stored(run: Run, node: str, key: str) -> list[str]:
    """Return the values of the key that a node reports at the end of the run."""
    probe = next((probe for address, probe in run.probes.items() if address == node), None)
    values = probe.get(key, ()) if isinstance(probe, dict) else ()
    return sorted(values) if are_values(values) else []
