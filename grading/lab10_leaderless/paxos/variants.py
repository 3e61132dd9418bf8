"""Correct replicas that differ from the reference. The grader must accept them all."""

from __future__ import annotations

from distlab.core import MS, Fail, Info, Ok
from distlab.grade.mutants import Variants
from labs.lab10_leaderless.acceptor_storage import Ballot
from labs.lab10_leaderless.paxos import BackoffTimer, DeadlineTimer, Replica, ResendTimer
from labs.lab10_leaderless.paxos_messages import Accept, Prepare, Rejected
from labs.lab10_leaderless.paxos_protocol import Write

variant = Variants("F")


@variant()
class SlowestProposer(Replica):
    """Resends only every 50 ms, always backs off for 100 ms, and reports every timeout as unknown."""

    def set_timer(self, timer, after):
        if isinstance(timer, ResendTimer | BackoffTimer):
            after = 50 * MS if isinstance(timer, ResendTimer) else 100 * MS
        super().set_timer(timer, after)

    def finish(self, ticket, outcome):
        super().finish(ticket, Info(outcome.reason) if isinstance(outcome, Fail) else outcome)


@variant()
class OutlastsRejections(Replica):
    """Skips a random number of rounds, and keeps offering a rejected new value to the acceptors until the timeout."""

    def _prepare(self, proposal, above):
        highest = max(self._state(proposal.operation.key).promised, above)
        super()._prepare(proposal, Ballot(highest.round + self.random.randrange(100)))

    def on_rejected(self, rejected: Rejected) -> None:
        proposal = self._proposal_for(rejected)
        if proposal is None:
            return
        if not isinstance(proposal.request, Accept) or proposal.request.value == proposal.found:
            super().on_rejected(rejected)


@variant()
class ProposerGivesUpLate(Replica):
    """Gives up 40 ms after the timeout. The syncs of competing proposals may take the rest of the allowed 100 ms."""

    def set_timer(self, timer, after):
        super().set_timer(timer, after + 40 * MS if isinstance(timer, DeadlineTimer) else after)


@variant()
class CallsItsOwnAcceptor(Replica):
    """Sends no message to itself, takes its ballots from tickets, and skips the accept phase where it may."""

    def _prepare(self, proposal, above):
        key = proposal.operation.key
        ballot = Ballot(max(self._state(key).promised, above).round + 1, str(proposal.ticket))
        self._start_phase(proposal, Prepare(key, ballot))

    def _start_phase(self, proposal, request):
        is_unchanged = isinstance(request, Accept) and request.value == proposal.found
        if is_unchanged and len({reply.accepted for reply in proposal.replies.values()}) == 1:
            self._end(
                proposal, Ok(None if isinstance(proposal.operation, Write) else proposal.found)
            )
            return
        proposal.request, proposal.replies = request, {}
        self._handle(request)
        if proposal.request is request and proposal.ticket in self.proposals:
            self._send_request(proposal)

    def send(self, to, message):
        if to != self.address:
            super().send(to, message)
        elif not isinstance(message, Prepare | Accept):
            self._handle(message)

    def _handle(self, message):
        name, count = self.handlers[type(message)]
        getattr(self, name)(*(message, self.address)[:count])
