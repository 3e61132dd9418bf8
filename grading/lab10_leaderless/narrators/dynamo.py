"""The narrator of part 10D, which explains failures in terms of what each writer had read."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from distlab.check import Entry
from distlab.grade.narrator import listed
from distlab.trace import Event
from grading.lab10_leaderless.dynamo.cluster import config_of
from grading.lab10_leaderless.dynamo.facts import facts
from grading.lab10_leaderless.narrators.common import LeaderlessNarrator
from labs.lab10_leaderless.version_protocol import Siblings, Write


class Dynamo(LeaderlessNarrator):
    def operation(self, operation: Any) -> str:
        if not isinstance(operation, Write):
            return f"begins {operation.client}'s read of {operation.key!r} (R={operation.r})"
        known = facts(self.run)
        calls = (write.call for write in known.writes if write.operation == operation)
        read = known.read_before.get(next(calls, 0))
        seen = listed([repr(value) for value in read.value.values]) if read else ""
        return (
            f"begins {operation.client}'s write of {operation.value!r} to {operation.key!r} "
            f"(W={operation.w}), which has seen {seen or 'no value'}"
        )

    def result(self, operation: Any, value: Any) -> str:
        if isinstance(value, Siblings):
            return f"the values {value.values!r} and the context {value.context!r:.60}"
        return repr(value)

    def _entries(self) -> list[Entry]:
        cited = {event.id for event in self.evidence}
        return [entry for entry in self.run.history if cited & {entry.call, entry.ret}]

    def proof(self) -> Iterable[Event]:
        """Return the cited operations, and the last writes of their keys, which may have displaced a value."""
        keys = {entry.operation.key for entry in self._entries()}
        writes = [e for e in facts(self.run).writes if e.operation.key in keys]
        entries = [*self._entries(), *writes[-3:]]
        return [self.events[n] for e in entries for n in (e.call, e.ret) if n in self.events]

    def why(self) -> str:
        config = config_of(self.run.scenario.shape)
        keys = sorted({entry.operation.key for entry in self._entries()})
        if self.promise != "LL-L4" or not keys:
            return ""
        return (
            f"The home replicas of {keys[0]!r} are {listed(sorted(config.home_replicas(keys[0])))}."
        )

    def view(self, node: str, probe: Any) -> Mapping[str, str]:
        held = {"stores": str(probe or "nothing")} if isinstance(probe, dict) else {}
        return {**held, **super().view(node, probe)}
