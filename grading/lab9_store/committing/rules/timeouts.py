"""The rule for the primary's timeout."""

from __future__ import annotations

from collections.abc import Iterator

from distlab.grade.facts import ms
from distlab.grade.rules import Breach, rule
from distlab.trace import Event, Kind
from grading.lab9_store.sharding.facts import is_served
from grading.lab9_store.sharding.one_node import SERVER
from grading.lab9_store.sharding.rules import ServerRules
from grading.lab9_store.simulation.facts import observed
from labs.lab9_store.entries import Decide
from labs.lab9_store.observed import PartitionView
from labs.lab9_store.protocol import StoreConfig
from labs.lab9_store.replica import Propose

SPARE_TICKS = 3
"""A leader may need one tick to see the transaction, and another to see that it is overdue."""


def _to_decide(number: int, view: PartitionView) -> set[int]:
    if not is_served(view) and view.may_hand_over:  # the new owner decides them
        return set()
    return {txn for txn, each in view.state.metadata.prepared.items() if each.primary == number}


class TimeoutRules(ServerRules):
    @rule(
        "OB-L3",
        "The primary's leader must therefore propose to abort a transaction that has stayed prepared for "
        "`config.transaction_timeout`",
        at_end=True,
    )
    def aborts_in_time(self, _: None) -> Breach | None:
        config = self.run.cluster.members[SERVER].config
        assert isinstance(config, StoreConfig)
        limit = config.transaction_timeout + SPARE_TICKS * config.tick
        for elected, deposed in self._terms():
            for txn, prepared, resolved in self._undecided():
                deadline = max(elected, prepared.time) + limit
                if deadline < min(deposed, resolved) and not self._has_proposed(
                    txn, elected, deadline
                ):
                    did = f"led for {ms(limit)} while {txn} was prepared, but proposed no Decide for it"
                    return Breach(
                        did,
                        prepared,
                        expected=f"a Decide after {ms(config.transaction_timeout)}",
                        got="none",
                    )
        return None

    def _terms(self) -> Iterator[tuple[int, int]]:
        """Yield the start and the end of each period in which the server ran as the leader."""
        roles = observed(self.run, "changed its role")
        ends = [(each.id, each.time) for each in roles]
        ends += [(each.id, each.time) for each in self.run.trace.of(Kind.CRASH, Kind.STOP)]
        ends += [(e.id, e.time) for e in self.run.trace.of(Kind.FAULT) if hasattr(e.what, "node")]
        for role in roles:
            if role.fields["is_leader"]:
                yield (
                    role.time,
                    min((time for at, time in ends if at > role.id), default=self.run.time),
                )

    def _undecided(self) -> Iterator[tuple[int, Event, int]]:
        """Yield each transaction that this group had to decide, with its first step and its end."""
        for number, steps in self.of_partition.items():
            since: dict[int, Event] = {}
            for step in steps:
                current = _to_decide(number, step.after)
                for txn in sorted(since.keys() - current):
                    yield txn, since.pop(txn), step.event.time
                since = dict.fromkeys(sorted(current), step.event) | since
            for txn, event in since.items():
                yield txn, event, self.run.time

    def _has_proposed(self, txn: int, start: int, end: int) -> bool:
        for event in self.sent(Propose, about=None):
            decided = (entry.txn for entry in event.what.entries if isinstance(entry, Decide))
            if start <= event.time <= end and txn in decided:
                return True
        return False
