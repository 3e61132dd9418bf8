"""The rules of part 10F, for replicas that use the provided messages.

A node may act as its own acceptor without a message, and may serve several operations with one ballot.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from typing import Any

from distlab.core import MS, Fail, Message, Node, Ok
from distlab.grade.lab import Run
from distlab.grade.rules import Breach, Rules, note, rule
from distlab.grade.scenario import ONE_NODE
from distlab.trace import Event
from labs.lab10_leaderless.acceptor_storage import Ballot
from labs.lab10_leaderless.paxos_messages import Accept, Accepted, Prepare, Promise, Rejected
from labs.lab10_leaderless.paxos_protocol import Cas, Read, Write

Operation = Read | Write | Cas
Value = str | None

MESSAGES = frozenset((Prepare, Promise, Accept, Accepted, Rejected))
REPLY_TIME = 100 * MS
"""A request that arrives later than this before the end of a run needs no reply."""

DURABLE = "Its promise and its accepted value must be durable before it replies."
NEW_VALUE = (
    "Once a proposer has sent a new value to any acceptor, the operation must not finish with `Fail`, "
    "and must not be applied a second time."
)


def uses_given_messages(program: type[Node]) -> bool:
    return {taken for taken in program.handlers if issubclass(taken, Message)} == MESSAGES


def _named(message: Any) -> str:
    return f"the ballot {tuple(message.ballot)} of {message.key!r}"


def _after(operation: Operation, value: Value) -> Value:
    match operation:
        case Write(_, new):
            return new
        case Cas(_, old, new) if old == value:
            return new
    return value


def _reachable(values: Iterable[Value], operations: list[Operation]) -> set[Value]:
    """Return the values that a register can have after any of the operations, in any order."""
    found = set(values)
    while more := {_after(each, value) for each in operations for value in found} - found:
        found |= more
    return found


class AcceptorRules(Rules):
    nodes = "r*"

    def __init__(self, run: Run, node: str) -> None:
        super().__init__(run, node)
        self.promised: dict[str, Event] = {}
        """For each key, the step that showed the highest promise."""
        self.accepted: dict[str, Event] = {}
        self.unanswered: dict[tuple[str, str, Ballot], Event] = {}

    @classmethod
    def apply_to(cls, run: Run) -> bool:
        return uses_given_messages(next(iter(run.cluster.members.values())).program)

    def subject(self, message: Any) -> object:
        return getattr(message, "key", None), getattr(message, "ballot", None)

    def keep_highest(self, steps: dict[str, Event]) -> None:
        message = self.event.what
        if message.key not in steps or steps[message.key].what.ballot < message.ballot:
            steps[message.key] = self.event

    @rule(
        "LL-S8",
        "An acceptor must reject ballots below its promise in both phases.",
        sends=(Promise, Accepted),
    )
    def keeps_its_promise(self, grant: Promise | Accepted) -> Breach | None:
        highest = self.promised.get(grant.key)
        if highest and highest.what.ballot > grant.ballot and self.knew([highest]):
            did = f"granted {_named(grant)}, although it had promised {tuple(highest.what.ballot)}"
            if isinstance(highest.what, Accept) or highest.peer == self.node:
                did += " to itself"
            if highest.incarnation != self.event.incarnation:
                did += " before it restarted"
            return Breach(did, highest, expected="Rejected", got=type(grant).__name__)
        self.keep_highest(self.promised)
        if isinstance(grant, Accepted):
            self.keep_highest(self.accepted)
        return None

    @rule("LL-S8", DURABLE, sends=Promise)
    def reports_its_value(self, promise: Promise) -> Breach | None:
        last = self.accepted.get(promise.key)
        if last and promise.accepted < last.what.ballot < promise.ballot and self.knew([last]):
            did = f"had accepted {_named(last.what)}, but reported a lower one"
            return Breach(did, last, expected=tuple(last.what.ballot), got=tuple(promise.accepted))
        about = promise.key, promise.accepted
        for accept in self.received(Accept, about=about)[:1]:
            if accept.what.value != promise.value:
                did = f"reported the wrong value for {_named(accept.what)}"
                return Breach(
                    did, accept, expected=repr(accept.what.value), got=repr(promise.value)
                )
            return None
        if promise.accepted != Ballot() and not self.sent(Prepare, about=about):
            return Breach(f"reported the ballot {tuple(promise.accepted)}, which it never accepted")
        return None

    @rule("LL-L6", "An acceptor must reject only ballots below its promise.", sends=Rejected)
    def rejects_only_lower_ballots(self, rejected: Rejected) -> Breach | None:
        if rejected.promised <= rejected.ballot:
            return Breach(f"rejected {_named(rejected)} in favor of {tuple(rejected.promised)}")
        return None

    @note(receives=(Prepare, Accept))
    def owes_a_reply(self, request: Prepare | Accept) -> None:
        if self.event.peer != self.node:
            self.unanswered.setdefault((self.event.peer, request.key, request.ballot), self.event)

    @note(sends=(Promise, Accepted, Rejected))
    def has_replied(self, reply: Promise | Accepted | Rejected) -> None:
        self.unanswered.pop((self.event.peer, reply.key, reply.ballot), None)

    @note(restarts=True)
    def owes_nothing(self, _: None) -> None:
        self.unanswered.clear()

    @rule("LL-L6", "an acceptor must reply to them again.", at_end=True)
    def replies(self, _: None) -> Breach | None:
        if ONE_NODE in self.run.scenario.shape and self.node in self.run.probes:
            for request in self.unanswered.values():
                if request.time < self.run.time - REPLY_TIME:
                    did = f"did not reply to {request.peer}'s request for {_named(request.what)}"
                    return Breach(did, request)
        return None


class ReplicaRules(AcceptorRules):
    """Adds the rules of the proposer, whose ballots may rely on the node's own promise."""

    def __init__(self, run: Run, node: str) -> None:
        super().__init__(run, node)
        self.majority = len(run.cluster.members) // 2 + 1
        self.prepares = defaultdict[str, dict[Ballot, Event]](dict)
        """The first `Prepare` of each ballot, by key."""
        self.proposals: dict[tuple[str, Ballot], tuple[Event, set[Value] | None]] = {}
        """The first `Accept` of each ballot, with the values that it may build on, unless those are unknown."""
        self.offered = defaultdict[str, dict[Ballot, Value]](dict)
        """The values that this node may have accepted, by key."""
        self.changes: dict[int, Event] = {}
        """The first `Accept` with a value that only one operation explains, by the ID of that operation's call."""
        self.returned: dict[int, int] = {}

    def pending(self, key: str, since: int) -> list[Event]:
        """Return this incarnation's calls on the key that had not returned before the event ``since``."""
        return [
            call
            for ticket, call in self.calls.items()
            if call.what[1].key == key and call.incarnation == self.event.incarnation
            if self.returned.get(ticket, since) >= since
        ]

    def replies_to(self, kind: type, request: Prepare | Accept) -> dict[str, Any]:
        about = request.key, request.ballot
        return {e.peer: e.what for e in reversed(self.knew(self.received(kind, about=about)))}

    def is_majority(self, acceptors: Iterable[str]) -> bool:
        return len({self.node, *acceptors}) >= self.majority

    def bases(self, accept: Accept) -> dict[Ballot, Value]:
        """Return each accepted ballot, with its value, that may be the highest in a majority's promises."""
        promises = self.knew(self.received(Promise))
        reports = {event.what.accepted: event.what.value for event in promises}
        own = {Ballot(): None} | self.offered[accept.key]
        if any(event.peer == self.node for event in promises):
            own = {}
        return {
            ballot: value
            for ballot, value in (own | reports).items()
            if self.is_majority(e.peer for e in promises if e.what.accepted <= ballot)
        }

    def may_have_unsent_value(self, key: str) -> bool:
        """Return whether the node may have accepted its own proposal, and crashed before it sent it."""
        return self.node not in self.replies_to(Promise, self.event.what) and any(
            prepare.incarnation != self.event.incarnation and (key, ballot) not in self.proposals
            for ballot, prepare in self.prepares[key].items()
        )

    @note(receives=Accept)
    def may_accept(self, accept: Accept) -> None:
        self.offered[accept.key][accept.ballot] = accept.value

    @rule("LL-S8", "A proposer must not use a ballot again after a restart.", sends=Prepare)
    def new_ballot(self, prepare: Prepare) -> Breach | None:
        first = self.prepares[prepare.key].setdefault(prepare.ballot, self.event)
        if first.incarnation != self.event.incarnation:
            return Breach(f"used {_named(prepare)} before and after a restart", first)
        return None

    @rule("LL-L6", "with a ballot above the one that beat it.", sends=Prepare)
    def overtakes(self, prepare: Prepare) -> Breach | None:
        *earlier, latest = self.prepares[prepare.key].values()
        if latest is not self.event or not earlier:
            return None
        calls = self.pending(prepare.key, earlier[-1].id)
        if len(calls) != 1 or calls[0].id > earlier[-1].id:
            return None
        refusals = self.knew(self.received(Rejected, about=self.subject(earlier[-1].what)))
        if refusals and all(prepare.ballot <= event.what.promised for event in refusals):
            beaten_by = tuple(refusals[0].what.promised)
            return Breach(f"tried {_named(prepare)}, which is not above {beaten_by}", refusals[0])
        return None

    @rule("LL-S8", "A ballot must never carry two different values for a key", sends=Accept)
    def one_value(self, accept: Accept) -> Breach | None:
        first, _ = self.proposals.get((accept.key, accept.ballot), (self.event, None))
        if first.what.value != accept.value:
            did = f"proposed two values in {_named(accept)}"
            return Breach(did, first, expected=repr(first.what.value), got=repr(accept.value))
        return None

    @rule(
        "LL-S8",
        "A proposer must count only replies to its current ballot and phase, and each acceptor only once.",
        sends=Accept,
    )
    def has_promises(self, accept: Accept) -> Breach | None:
        if (accept.key, accept.ballot) in self.proposals:
            return None
        promises = self.replies_to(Promise, accept)
        if accept.ballot not in self.prepares[accept.key] or not self.is_majority(promises):
            did = f"proposed a value in {_named(accept)}, which no majority had promised"
            return Breach(did, *self.sent(Prepare)[:1], *self.received(Promise))
        if len(promises) < self.majority:  # the node has counted its own promise
            self.keep_highest(self.promised)
        return None

    @rule("LL-S8", NEW_VALUE, sends=Accept)
    def applies_once(self, accept: Accept) -> Breach | None:
        if (accept.key, accept.ballot) in self.proposals or self.may_have_unsent_value(accept.key):
            return None
        bases = self.bases(accept)
        calls = self.pending(accept.key, self.prepares[accept.key][accept.ballot].id)
        authors = [call for call in calls if _proposes(call.what[1], accept.value)]
        if accept.value in bases.values() or len(authors) != 1:
            return None
        first = self.changes.setdefault(authors[0].id, self.event)
        if first is not self.event and all(first.what.ballot < ballot for ballot in bases):
            did = f"proposed {accept.value!r} again, on top of a value that may have replaced it"
            return Breach(did, authors[0], first)
        return None

    @rule(
        "LL-S8",
        "take the value with the highest ballot, and apply the operation to it",
        sends=Accept,
    )
    def builds_on_the_highest(self, accept: Accept) -> Breach | None:
        if (about := (accept.key, accept.ballot)) in self.proposals:
            return None
        found = None if self.may_have_unsent_value(accept.key) else {*self.bases(accept).values()}
        self.proposals[about] = self.event, found
        self.offered[accept.key][accept.ballot] = accept.value
        calls = self.pending(accept.key, self.prepares[accept.key][accept.ballot].id)
        if found is None or accept.value in (allowed := _reachable(found, _operations(calls))):
            return None
        did = f"proposed a value in {_named(accept)} that does not follow from the promises"
        expected = " or ".join(sorted(map(repr, allowed)))
        return Breach(did, *self.received(Promise), expected=expected, got=repr(accept.value))

    @rule("LL-S8", NEW_VALUE, returns=(Write, Cas))
    def does_not_fail(self, operation: Write | Cas) -> Breach | None:
        change = self.changes.get(self.calls[self.event.what[0]].id)
        if change and isinstance(self.outcome, Fail):
            did = f"finished with Fail after it had proposed {change.what.value!r}"
            return Breach(did, change, expected="Info", got="Fail")
        return None

    @rule(
        "LL-S8",
        "An operation may succeed only when a majority has accepted its result in one ballot.",
        returns=(Read, Write, Cas),
    )
    def is_chosen(self, operation: Operation) -> Breach | None:
        ticket = self.event.what[0]
        call, self.returned[ticket] = self.calls[ticket], self.event.id
        if not isinstance(self.outcome, Ok) or self.majority == 1:
            return None
        result = operation.value if isinstance(operation, Write) else self.outcome.value
        if isinstance(result, str | None) and any(
            self.was_accepted(call, prepare, result) or self.was_reported(call, prepare, result)
            for prepare in reversed(self.prepares[operation.key].values())
        ):
            return None
        did = f"finished {operation} with {self.outcome}, but no majority's replies support that"
        return Breach(did, call)

    def was_accepted(self, call: Event, prepare: Event, result: Value) -> bool:
        """Return whether the ballot's accept phase has completed, and may have included the operation."""
        operation = call.what[1]
        accept, found = self.proposals.get((operation.key, prepare.what.ballot), (None, None))
        if accept is None or accept.id < call.id:
            return False
        others = _operations(e for e in self.pending(operation.key, prepare.id) if e is not call)
        is_free = found is None or isinstance(operation, Write)
        return (
            self.is_majority(self.replies_to(Accepted, accept.what))
            and (is_free or result in _reachable(found or (), others))
            and accept.what.value in _reachable([_after(operation, result)], others)
        )

    def was_reported(self, call: Event, prepare: Event, result: Value) -> bool:
        """Return whether a majority's promises report one ballot, whose value the operation leaves unchanged."""
        if prepare.id < call.id or _after(call.what[1], result) != result:
            return False
        promises = self.knew(self.received(Promise, about=self.subject(prepare.what), value=result))
        return any(
            self.is_majority(e.peer for e in promises if e.what.accepted == one.what.accepted)
            for one in promises
        )


def _operations(calls: Iterable[Event]) -> list[Operation]:
    return [call.what[1] for call in calls]


def _proposes(operation: Operation, value: Value) -> bool:
    if isinstance(operation, Cas):
        return operation.new == value
    return isinstance(operation, Write) and operation.value == value
