"""Known bugs of part 10F."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import Address, Fail, Info, Ok
from distlab.grade.mutants import Mutants
from labs.lab10_leaderless.acceptor_storage import AcceptorState, Ballot
from labs.lab10_leaderless.paxos import Replica, ResendTimer
from labs.lab10_leaderless.paxos_messages import Accept, Accepted, Prepare, Promise, Rejected
from labs.lab10_leaderless.paxos_protocol import Cas

mutant = Mutants("F")


@mutant("LL-S8")
class AcceptsBelowItsPromise(Replica):
    """An acceptor checks its promise only in the prepare phase, so two proposers both succeed."""

    def on_accept(self, accept: Accept, sender: Address) -> None:
        promised = max(self._state(accept.key).promised, accept.ballot)
        self._save(AcceptorState(accept.key, promised, accept.ballot, accept.value))
        self.send(sender, Accepted(accept.key, accept.ballot))


@mutant("LL-S8")
class ForgetsItsPromise(Replica):
    """An acceptor recovers its accepted value but not its promise, so after a restart it accepts a lower ballot."""

    def on_start(self) -> None:
        super().on_start()
        self.states = {key: replace(s, promised=s.accepted) for key, s in self.states.items()}


@mutant("LL-S8")
class SavesOnlyWhenItAccepts(Replica):
    """An acceptor keeps a promise only in memory until it accepts a value, so a restart erases the promise."""

    def _save(self, state):
        if state.promised == state.accepted:
            super()._save(state)
        else:
            self.states[state.key] = state

    def _prepare(self, proposal, above):
        # This is correct: the ballot is unique, and the earlier operation wins a tie.
        state = self._state(proposal.operation.key)
        ballot = Ballot(max(state.promised, above).round + 1, str(999_999 - proposal.ticket))
        self._start_phase(proposal, Prepare(state.key, ballot))


@mutant("LL-S8")
class BuildsOnTheFirstPromise(Replica):
    """A proposer uses the value in the first promise instead of the one with the highest accepted ballot."""

    def _latest_value(self, proposal):
        return next(iter(proposal.replies.values())).value


@mutant("LL-S8")
class FailedComparisonSkipsAccept(Replica):
    """A comparison that fails returns after the prepare phase, although only a minority may have the value."""

    def _start_phase(self, proposal, request):
        is_cas = isinstance(request, Accept) and isinstance(proposal.operation, Cas)
        if is_cas and proposal.found != proposal.operation.old:
            self._end(proposal, Ok(proposal.found))
        else:
            super()._start_phase(proposal, request)


@mutant("LL-S8")
class UnfinishedAcceptFails(Replica):
    """An unfinished accept phase is reported as a failure, although another proposer can adopt its value."""

    def _end(self, proposal, outcome):
        super()._end(proposal, Fail(outcome.reason) if isinstance(outcome, Info) else outcome)


@mutant("LL-S8")
class RetriesAfterAccept(Replica):
    """A proposer starts again after its new value was rejected, so it can apply the operation twice."""

    def on_rejected(self, rejected: Rejected) -> None:
        if (proposal := self._proposal_for(rejected)) is not None:
            self._back_off(proposal, rejected.promised)


@mutant("LL-L6")
class ProposerNeverResends(Replica):
    """A proposer sends each request once, so a brief partition makes the operation time out."""

    def on_resend_timer(self, timer: ResendTimer) -> None:
        pass


@mutant("LL-L6")
class WaitsForAllAcceptors(Replica):
    """A proposer waits for all acceptors instead of a majority, so one crashed node stops all operations."""

    def _has_majority(self, proposal):
        return len(proposal.replies) == len(self.config.nodes)


@mutant("LL-L6")
class GivesUpWhenRejected(Replica):
    """A proposer fails when its prepare is rejected, although the higher ballot belongs to a finished operation."""

    def _back_off(self, proposal, beaten_by):
        self._end(proposal, Fail("rejected"))


@mutant("LL-S8")
class OwnPromiseInMemory(Replica):
    """A proposer keeps its promise to itself only in memory, so it uses the ballot again after a restart."""

    def _prepare(self, proposal, above):
        state = self._state(proposal.operation.key)
        ballot = Ballot(max(state.promised, above).round + 1, self.address)
        self.states[state.key] = replace(state, promised=ballot)
        self._start_phase(proposal, Prepare(state.key, ballot))


@mutant("LL-S8")
class ForgetsItsPromiseToItself(Replica):
    """Ballots are unique, but a node's promise to itself is not durable, so it later grants a lower ballot."""

    def _prepare(self, proposal, above):
        state = self._state(proposal.operation.key)
        ballot = Ballot(max(state.promised, above).round + 1, f"{self.address}.{proposal.ticket}")
        self.states[state.key] = replace(state, promised=ballot)
        self._start_phase(proposal, Prepare(state.key, ballot))


@mutant("LL-S8")
class CountsLatePromisesAsAccepted(Replica):
    """A proposer counts a promise that arrives in the accept phase, so it succeeds without a majority."""

    def on_promise(self, promise: Promise, sender: Address) -> None:
        proposal = self._proposal_for(promise)
        if proposal and isinstance(proposal.request, Accept) and len(proposal.replies) == 1:
            self.on_accepted(Accepted(promise.key, promise.ballot), sender)
        else:
            super().on_promise(promise, sender)


@mutant("LL-L6")
class IgnoresRepeatedAccepts(Replica):
    """An acceptor does not reply to a ballot that it has already accepted, so a lost reply is never replaced."""

    def on_accept(self, accept: Accept, sender: Address) -> None:
        if accept.ballot != self._state(accept.key).accepted:
            super().on_accept(accept, sender)


@mutant("LL-L6")
class IgnoresTheBallotThatBeatIt(Replica):
    """A rejected proposer tries only its next round, so it needs many attempts to overtake the others."""

    def _back_off(self, proposal, beaten_by):
        super()._back_off(proposal, Ballot())
