"""What a run of the service says, indexed once: ``facts(run)``.

The log is the witness. Its entries are in the trace, and ``log.py`` works out what each must do. ``connections.py``
sorts what servers heard and said by connection. A judge compares the two, and needs no search.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from functools import cached_property

from distlab.core import MS
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.grade.stability import stable_from
from distlab.grade.uptime import Life
from distlab.trace import Event
from grading.lab6_coordination.service.facts.connections import Stay, stays_in
from grading.lab6_coordination.service.facts.log import Step, steps_in
from labs.lab6_coordination.replica import Change, Committed, Propose

RECOVERY = 300 * MS
"""From the end of the last fault until every server has caught up with the log."""


class Facts:
    def __init__(self, run: Run) -> None:
        self.run = run
        self.log: list[Step] = steps_in(run.trace)
        """Zxid -> its entry and the state after it; at 0 the empty state."""
        self._commits = [step.commit for step in self.log]
        self.stable_from = stable_from(run, recovery=RECOVERY)
        """Time from which bounds of time hold."""

    def committed_before(self, event: int) -> int:
        """The last zxid that the log had published before that event."""
        return bisect_left(self._commits, event) - 1

    @cached_property
    def stays(self) -> list[Stay]:
        """All connections, in the order of their ``Welcome``."""
        return stays_in(self.run.trace, self.log)

    @cached_property
    def fetched(self) -> dict[Life, list[tuple[int, Event]]]:
        """For each server's life: every ``Committed`` that it got, with the zxid that it had applied after it."""
        found = defaultdict[Life, list[tuple[int, Event]]](list)
        for event in self.run.trace.delivered(Committed):
            earlier = found[event.node, event.incarnation]
            zxid = earlier[-1][0] if earlier else 0
            if event.what.after <= zxid:
                zxid = max(zxid, event.what.after + len(event.what.entries))
            earlier.append((zxid, event))
        return found

    def applied(self, life: Life, zxid: int) -> Event | None:
        """The event in which a server applied an entry; None if it never did."""
        fetched = self.fetched[life]
        index = bisect_left(fetched, zxid, key=lambda one: one[0])
        return fetched[index][1] if index < len(fetched) else None

    def fetched_before(self, event: Event) -> tuple[int, Event | None]:
        """The zxid that a server had applied at one of its events, and its last word from the log."""
        fetched = self.fetched[event.node, event.incarnation]
        index = bisect_right(fetched, event.id, key=lambda one: one[1].id)
        return fetched[index - 1] if index else (0, None)

    @cached_property
    def proposals(self) -> list[tuple[Change, Event]]:
        """Every change that a server has proposed, with the event that sent it first."""
        found: dict[tuple[str, int, int], tuple[Change, Event]] = {}
        for event in self.run.trace.sent(Propose):
            for number, change in enumerate(event.what.changes, event.what.first):
                found.setdefault((event.node, event.what.life, number), (change, event))
        return list(found.values())


facts = once_per_run(Facts)


def ms(time: int) -> str:
    return f"{time / MS:g} ms"
