"""The rules for a server's messages and proposals."""

from __future__ import annotations

from typing import Any

from distlab.grade.rules import Breach, rule
from distlab.trace import Event, Kind
from grading.lab9_store.committing.one_node import prepares_of
from grading.lab9_store.committing.rules.state import StateRules, holders, is_expired
from grading.lab9_store.committing.rules.timeouts import TimeoutRules
from grading.lab9_store.sharding.facts import is_served, read
from grading.lab9_store.sharding.one_node import QUIET
from grading.lab9_store.simulation.facts import observed
from labs.lab9_store.entries import Decide
from labs.lab9_store.observed import WATCHED, PartitionView
from labs.lab9_store.protocol import (
    ABORTED,
    EXPIRED,
    MOVED,
    Commit,
    Inquiry,
    NewVersion,
    Prepare,
    ReadAt,
    Reply,
    Resolve,
    Vote,
)
from labs.lab9_store.replica import Propose
from labs.lab9_store.rows import partition_of

RECORDED = "Replies and `Resolve` messages must carry the *recorded* outcome"


def _proposed(message: Any, cls: type) -> list[Any]:
    entries = message.entries if isinstance(message, Propose) else (message,)
    return [entry for entry in entries if isinstance(entry, cls)]


class TransactionRules(TimeoutRules, StateRules):
    """Adds the rules for messages and proposals."""

    def _prepares(self, txn: int) -> dict[int, Prepare]:
        """Return the transaction's correct ``Prepare`` for each partition, if its ``Commit`` has been sent."""
        commits = (e.what for e in self.run.trace.sent(Commit) if e.what.txn == txn)
        return {p.partition: p for commit in [*commits][:1] for p in prepares_of(commit)}

    def _first_yes(self, txn: int, number: int) -> int | None:
        """Return the ID of the event from which the server could know that a partition had prepared."""
        if number in WATCHED:
            events = (s.event for s in self.past(number) if txn in s.after.state.metadata.prepared)
            return next((event.cause for event in events), None)
        votes = self.received(Vote, about=None, txn=txn, partition=number, is_yes=True)
        return votes[0].id if votes else None

    @rule(
        "OB-S8",
        "A `ReadAt` must return the key's newest row at or below the snapshot",
        sends=Reply,
    )
    def snapshot_reads(self, reply: Reply) -> Breach | None:
        request, result = self.request(ReadAt), reply.result
        if request is None or (result.error and result != EXPIRED):
            return None
        key, snapshot, wanted = request.what.row.key, request.what.row.version, list[object]()
        for view in self.views(partition_of(key)):
            if snapshot < view.state.metadata.horizon:
                wanted.append(EXPIRED)
            elif not is_served(view):
                wanted.append(MOVED)
            elif any(txn < snapshot for txn in holders(view, key)):
                wanted.append("BUSY")
            else:
                wanted.append(read(view, key, snapshot))
        if (result if result.error else (result.version, result.value)) not in wanted:
            return Breach(f"answered {request.what}", request, expected=wanted[-1], got=result)
        return None

    @rule("OB-S9", "Each written partition is a **participant**", sends=(Prepare, Propose))
    def splits_the_rows(self, message: Prepare | Propose) -> Breach | None:
        for got in _proposed(message, Prepare):
            wanted = self._prepares(got.txn).get(got.partition)
            if wanted and (set(got.rows), got.primary) != (set(wanted.rows), wanted.primary):
                return Breach(
                    "sent a Prepare with the wrong rows or primary", expected=wanted, got=got
                )
        return None

    @rule("OB-S9", "A participant checks for conflicts, **locks** the keys", sends=Vote)
    def yes_after_locking(self, vote: Vote) -> Breach | None:
        if vote.is_yes and self._first_yes(vote.txn, vote.partition) is None:
            return Breach(f"sent {vote}, although it had not prepared that transaction")
        return None

    @rule(
        "OB-S9",
        "A repeated `Prepare` of a prepared transaction must not be refused because of its own locks.",
        sends=Vote,
    )
    def no_after_locking(self, vote: Vote) -> Breach | None:
        views = self.views(vote.partition)
        if not vote.is_yes and all(vote.txn in view.state.metadata.prepared for view in views):
            return Breach(f"sent {vote}, although it had prepared that transaction")
        return None

    @rule("OB-S9", 'A commit requires a "yes" from every participant.', sends=Propose)
    def unanimous(self, propose: Propose) -> Breach | None:
        for decide in (each for each in _proposed(propose, Decide) if each.version):
            for number in self._prepares(decide.txn):
                if self._first_yes(decide.txn, number) is None:
                    return Breach(f"proposed {decide} without a yes from partition {number}")
        return None

    @rule(
        "OB-S8",
        'the coordinator must request the commit version only after all participants have voted "yes"',
        sends=Propose,
    )
    def version_after_the_votes(self, propose: Propose) -> Breach | None:
        for decide in (each for each in _proposed(propose, Decide) if each.version):
            last = max(
                (self._first_yes(decide.txn, n) or 0 for n in self._prepares(decide.txn)), default=0
            )
            for reply in (event.what for event in self.run.trace.delivered(Reply)):
                asked = self.sent(NewVersion, about=(reply.session, reply.seq))
                if asked and reply.result.version == decide.version and asked[0].id < last:
                    return Breach(
                        f"proposed {decide} with a version from before the last vote", asked[0]
                    )
        return None

    @rule("OB-S9", "Another participant must never abort on its own.", sends=Propose)
    def only_the_primary_decides(self, propose: Propose) -> Breach | None:
        for entry in (*_proposed(propose, Decide), *_proposed(propose, Resolve)):
            prepares = (s.entry for s in self.past(entry.partition) if isinstance(s.entry, Prepare))
            primary = next((each.primary for each in prepares if each.txn == entry.txn), None)
            if primary is None or (isinstance(entry, Decide) and primary == entry.partition):
                continue
            is_told = any(e.what == entry for e in self.received(Resolve, about=None))
            views = [step.after for step in self.past(primary)]
            if isinstance(entry, Decide) or not (is_told or self._is_recorded(entry, views)):
                return Breach(f"proposed {entry} without that outcome from the primary {primary}")
        return None

    def _is_recorded(self, resolve: Resolve, views: list[PartitionView]) -> bool:
        return any(
            view.state.metadata.outcomes.get(resolve.txn) == resolve.version
            or (is_expired(view, resolve.txn) and not resolve.version)
            for view in views
        )

    @rule("OB-S9", RECORDED, sends=Resolve)
    def recorded_resolves(self, resolve: Resolve) -> Breach | None:
        for primary in [*self._prepares(resolve.txn)][:1]:
            if not self._is_recorded(resolve, views := self.views(primary)):
                wanted = views[-1].state.metadata.outcomes.get(resolve.txn, "no message yet")
                return Breach(f"sent {resolve}", expected=wanted, got=resolve.version)
        return None

    @rule("OB-S9", RECORDED, sends=Reply)
    def recorded_replies(self, reply: Reply) -> Breach | None:
        request, result = self.request(Commit), reply.result
        if request is None or (result.error and result not in (ABORTED, EXPIRED)):
            return None
        txn, views = request.what.txn, self.views(partition_of(request.what.rows[0].key))
        outcomes = [view.state.metadata.outcomes.get(txn) for view in views]
        if result == EXPIRED:
            is_right = any(is_expired(view, txn) for view in views)
        else:
            is_right = result.version in outcomes and bool(result.version or result.error)
        did = f"answered the Commit of {txn} with {result}, although its recorded outcome was {outcomes[-1]}"
        return None if is_right else Breach(did, request)

    @rule(
        "OB-L3",
        "The primary must answer an `Inquiry` if it has the outcome. If it has none and the snapshot is below its "
        "horizon, it must answer that the transaction has aborted.",
        at_end=True,
    )
    def answers_inquiries(self, _: None) -> Breach | None:
        for event in self.received(Inquiry, about=None):
            txn, number = event.what.txn, event.what.partition
            answers = self.sent(Resolve, about=None, txn=txn, partition=number)
            is_answered = number in WATCHED or any(each.id > event.id for each in answers)
            if not is_answered and self._must_answer(event, event.what.primary):
                return Breach(f"did not answer {event.what}", event)
        return None

    @rule("OB-L3", "A repeated `Commit` must be answered from the recorded outcome", at_end=True)
    def answers_commits(self, _: None) -> Breach | None:
        for event in self.run.trace.delivered(Commit):
            answers = self.sent(Reply, about=self.subject(event.what))
            is_answered = any(e.id > event.id and e.what.result != MOVED for e in answers)
            if not is_answered and self._must_answer(event, partition_of(event.what.rows[0].key)):
                return Breach(f"did not answer the Commit of {event.what.txn}", event)
        return None

    def _must_answer(self, request: Event, primary: int) -> bool:
        """Return whether a leader knew the answer to a request, and then had some time without a fault."""
        roles, end = observed(self.run, "changed its role"), request.time + QUIET
        is_leader = [each for each in roles if each.id < request.id][-1].fields["is_leader"]
        troubles = [e.time for e in roles] + [e.time for e in self.run.trace.of(Kind.CRASH)]
        if (
            not is_leader
            or end > self.run.time
            or any(request.time <= time <= end for time in troubles)
        ):
            return False
        view = [s.after for s in self.of_partition[primary] if s.event.id < request.id][-1]
        is_known = request.what.txn in view.state.metadata.outcomes
        return is_served(view) and (is_known or is_expired(view, request.what.txn))
