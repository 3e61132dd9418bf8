"""Extracts votes, decisions, reported balances and disk state from a run of part 4A or 4B.

The sources are messages, disk syncs and the participants' final probes. Each reported balance names the
transaction that wrote it (``Seen.by``), and a transaction reads an account before writing it. The reported
balances of an account therefore form a chain that starts at the opening balance. A transaction has been applied
to the account if and only if it is in this chain.
"""

from __future__ import annotations

from collections.abc import Iterator

from msgspec import Struct

from distlab.core import MS, Address
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.grade.simulated import folder_of
from distlab.grade.stability import has_settled
from distlab.trace import Event, Kind
from grading.lab4_transactions.twophase.cluster import CLEAN_IN
from labs.lab4_transactions import twophase as m


class Said(Struct, frozen=True):
    """An Outcome or a Decision that a coordinator sent."""

    event: int
    commit: bool
    to: str


class TxnFacts(Struct):
    """The messages of one transaction. All integers are event IDs."""

    txn: m.Txn
    steps: tuple[m.Step, ...] = ()
    """The transaction's steps, taken from the first Execute that reached the coordinator."""
    asked: int = 0
    """The event in which the first Execute was delivered."""
    said: list[Said] = []
    yes: dict[str, int] = {}
    """The event in which each participant first sent a yes vote."""
    no: dict[str, int] = {}
    """The event in which each participant last sent a no vote."""
    votes: dict[str, int] = {}
    """The event in which each participant's first yes or read vote was delivered."""
    agreed: dict[str, int] = {}
    """The event in which the coordinator could first know of each yes or read vote, from a Vote or an Inquiry."""
    asked_to_vote: dict[str, int] = {}
    """The event in which each participant first received a Prepare."""
    told: dict[str, int] = {}
    """The event in which each participant first received a Decision."""
    worked_on: dict[str, int] = {}
    """The event in which each participant first received Work."""

    def first(self, commit: bool) -> Said | None:
        return next((said for said in self.said if said.commit is commit), None)

    @property
    def is_committed(self) -> bool:
        return self.first(commit=True) is not None

    @property
    def holders(self) -> list[Address]:
        return sorted({step.holder for step in self.steps})

    @property
    def writers(self) -> set[Address]:
        return {step.holder for step in self.steps if step.amount}

    def amount(self, account: str) -> int:
        return next((step.amount for step in self.steps if step.account == account), 0)


class Look(Struct, frozen=True):
    """The state of an account as a participant reported it, in a Worked message or in its final probe."""

    event: int
    """The event ID of the message, or 0 for a probe."""
    node: str
    seen: m.Seen
    on_behalf_of: m.Txn | None = None
    """The transaction that the Worked message belongs to."""
    is_first: bool = True
    """Whether this incarnation of the participant sent that Worked message for the first time."""


class Facts:
    """The transactions, reported balances and acknowledgements of one run."""

    def __init__(self, run: Run) -> None:
        self.txns: dict[m.Txn, TxnFacts] = {}
        self.looks: list[Look] = []
        self.acks: list[tuple[int, str, m.Txn]] = []
        self.txn_of: dict[int, m.Txn] = {}
        """The transaction of each client operation, by ticket."""
        self._requests = {
            (entry.client, entry.ticket)
            for entry in run.history
            if isinstance(entry.operation, m.Transact)
        }
        repeated: set[tuple[str, m.Txn, int]] = set()
        for event in run.trace.of(Kind.SEND, Kind.DELIVER):
            if event.kind == Kind.DELIVER:
                self._record_delivery(event)
                continue
            match event.what:
                case m.Outcome(txn, committed):
                    self.of(txn).said.append(Said(event.id, committed, event.peer))
                case m.Decision(txn, commit):
                    self.of(txn).said.append(Said(event.id, commit, event.peer))
                case m.Vote(txn, "yes"):
                    self.of(txn).yes.setdefault(event.node, event.id)
                case m.Vote(txn, "no"):
                    self.of(txn).no[event.node] = event.id
                case m.Worked(txn, life, seen):
                    is_first = (event.node, txn, life) not in repeated
                    repeated.add((event.node, txn, life))
                    self.looks += [Look(event.id, event.node, s, txn, is_first) for s in seen]
                case m.Ack(txn):
                    self.acks.append((event.id, event.node, txn))
        for address, holdings in run.probes.items():
            if isinstance(holdings, m.Holdings):
                self.looks += [Look(0, address, seen) for seen in holdings.accounts]

    def of(self, txn: m.Txn) -> TxnFacts:
        if txn not in self.txns:
            self.txns[txn] = TxnFacts(txn)
        return self.txns[txn]

    def _record_delivery(self, event: Event) -> None:
        match event.what:
            case m.Began(request, txn) if (event.node, request) in self._requests:
                self.txn_of.setdefault(request, txn)
            case m.Execute(txn, steps):
                known = self.of(txn)
                if not known.asked:
                    known.asked, known.steps = event.id, steps
            case m.Work(txn):
                self.of(txn).worked_on.setdefault(event.node, event.id)
            case m.Vote(txn, "yes" | "read"):
                self.of(txn).votes.setdefault(event.peer, event.id)
                self.of(txn).agreed.setdefault(event.peer, event.id)
            case m.Prepare(txn):
                self.of(txn).asked_to_vote.setdefault(event.node, event.id)
            case m.Inquiry(txn):
                # No Vote need have been sent, because a participant may crash just after it has prepared.
                known = self.of(txn)
                is_sent_after_prepare = known.asked_to_vote.get(event.peer, event.id) < event.cause
                if is_sent_after_prepare and event.peer not in known.no:
                    known.agreed.setdefault(event.peer, event.id)
            case m.Decision(txn):
                self.of(txn).told.setdefault(event.node, event.id)

    def before(self, account: str, txn: m.Txn) -> Look | None:
        """Return the balance on which the transaction's write is based, which is the last one it read before the yes
        vote.

        After a restart, a participant may reply to a duplicate Work again, but it cannot prepare that work.
        """
        voted = self.txns[txn].yes if txn in self.txns else {}
        looks = [
            look
            for look in self.looks
            if look.on_behalf_of == txn
            and look.seen.account == account
            and look.event <= voted.get(look.node, look.event)
        ]
        return looks[-1] if looks else None

    def effects(self) -> Iterator[tuple[str, m.Txn, Look]]:
        """Yield the account, the transaction and the first reported balance of every write that has been applied."""
        shown: dict[tuple[str, m.Txn], Look] = {}
        for look in self.looks:
            if look.seen.by is not None:
                shown.setdefault((look.seen.account, look.seen.by), look)
        for (account, txn), look in shown.items():
            yield account, txn, look


facts = once_per_run(Facts)


class Disks:
    """Tracks which writes and file names of each node are durable. Pass the run's events to ``see`` in order."""

    def __init__(self) -> None:
        self._written: dict[tuple[str, str], list[int]] = {}
        """The event IDs of the writes to each (node, file)."""
        self._safe: dict[tuple[str, str], int] = {}
        """For each (node, file), the event ID before which all writes are durable."""
        self._made: dict[tuple[str, str], int] = {}
        """The event ID of the first write to each (node, file)."""

    def see(self, event: Event) -> None:
        match event.kind:
            case Kind.WRITE:
                _, path, _ = event.what
                self._made.setdefault((event.node, path), event.id)
                self._written.setdefault((event.node, path), []).append(event.id)
            case Kind.SYNCED:
                for path in event.what:
                    self._safe[event.node, path] = max(
                        event.cause, self._safe.get((event.node, path), 0)
                    )
            case Kind.START:  # everything that a restarted node finds is durable
                for node, path in list(self._written):
                    if node == event.node:
                        self._safe[node, path] = event.id
                        self._safe[node, folder_of(path)] = event.id

    def has_noted(self, node: str, since: int) -> bool:
        """Return whether some data that ``node`` wrote after event ``since`` is durable, along with its file's name."""
        for (writer, path), writes in self._written.items():
            if writer != node:
                continue
            safe = self._safe.get((node, path), 0)
            named = self._safe.get((node, folder_of(path)), 0) > self._made[node, path]
            if named and any(since < write < safe for write in writes):
                return True
        return False


def opening(run: Run) -> dict[str, int]:
    """Return the opening balance of each account."""
    configs = [member.config for member in run.cluster.members.values()]
    return dict(item for config in configs for item in getattr(config, "accounts", ()))


def must_be_clean(run: Run) -> bool:
    """Return whether the nodes have had ``CLEAN_IN`` to clean up, or the shape declares so with ``is_over``."""
    return bool(run.scenario.shape.get("is_over")) or has_settled(run, CLEAN_IN - MS)
