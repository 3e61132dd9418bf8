"""Known bugs of part 13A, in Multi-Paxos."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab13_design.kv import (
    Accept,
    Accepted,
    Ballot,
    Command,
    ElectionTimer,
    HeartbeatTimer,
    Promise,
    Record,
    Server,
)
from labs.lab13_design.protocol import Request

mutant = Mutants("A")


@mutant("DP-S1")
class ForgetsItsPromise(Server):
    """An acceptor writes to its disk only when it accepts, so after a restart it accepts below its promise."""

    def _write(self, record):
        if record.accepted is not None:
            super()._write(record)


@mutant("DP-S1")
class ForgetsAcceptedValues(Server):
    """An acceptor writes only its promise to its disk, so a restart erases what it has accepted."""

    def _write(self, record):
        super()._write(Record(record.promised))


@mutant("DP-S1")
class RepliesBeforeItSyncs(Server):
    """An acceptor sends its vote and only then syncs the proposal, so a power failure loses a chosen command."""

    def on_accept(self, accept: Accept, sender: Address) -> None:
        if self._admits(accept.ballot, sender):
            self.send(sender, Accepted(accept.ballot, accept.slot))
            self._save(Record(accept.ballot, accept))


@mutant("DP-S1")
class AcceptsBelowItsPromise(Server):
    """An acceptor checks its promise only in the first phase, so an old leader can still choose commands."""

    def on_accept(self, accept: Accept, sender: Address) -> None:
        if accept.ballot >= self.promised:
            super().on_accept(accept, sender)
            return
        self._save(Record(self.promised, accept))
        self.send(sender, Accepted(accept.ballot, accept.slot))


@mutant("DP-S1")
class IgnoresAcceptedValues(Server):
    """A new leader ignores the proposals in the promises, and reuses slots whose commands were chosen."""

    def _inherited(self, accepted):
        return {}


@mutant("DP-S1")
class TakesTheLowestBallot(Server):
    """A new leader takes each slot's command from the lowest ballot instead of the highest."""

    def _inherited(self, accepted):
        ordered = sorted(accepted, key=lambda one: one.ballot, reverse=True)
        return {one.slot: one.command for one in ordered}


@mutant("DP-S1")
class CountsDuplicateVotes(Server):
    """The leader counts votes instead of voters, so a repeated message completes a majority."""

    def _count(self, slot, voter):
        self.votes[slot].append(voter)


@mutant("DP-S1")
class SharesBallots(Server):
    """A ballot is only a round number, so two servers can lead with the same one."""

    def _next_ballot(self):
        return Ballot(self.promised.round + 1)


@mutant("DP-S1")
class CountsOldReplies(Server):
    """A proposer does not check the ballot of a reply, so promises and votes for its earlier attempts count."""

    def on_promise(self, promise: Promise, sender: Address) -> None:
        super().on_promise(replace(promise, ballot=self.ballot or promise.ballot), sender)

    def on_accepted(self, accepted: Accepted, sender: Address) -> None:
        super().on_accepted(replace(accepted, ballot=self.ballot or accepted.ballot), sender)


@mutant("DP-S1")
class ReadsLocally(Server):
    """The leader answers reads from its own state, although another leader may have replaced it."""

    def on_request(self, request: Request, sender: Address) -> None:
        if request.value is None and self.is_leader and not self.proposals:
            self._reply(Command(sender, request))
        else:
            super().on_request(request, sender)


@mutant("DP-S1")
class AppliesRetries(Server):
    """A server does not remember which requests it has applied, so a retry appends its value again."""

    def _apply(self, command):
        super()._apply(command)
        self.applied_ids.clear()


@mutant("DP-S1")
class AcceptsHalfAsAMajority(Server):
    """A quorum is half of the servers, rounded down, so two quorums need not overlap."""

    def _is_majority(self, count):
        return count >= len(self.config.servers) // 2


@mutant("DP-L1")
class LeavesGaps(Server):
    """A new leader proposes nothing for a slot that no promise mentions, so no later slot can be applied."""

    def _propose(self, slot, command):
        if command is not None:
            super()._propose(slot, command)


@mutant("DP-L1")
class NeverResendsProposals(Server):
    """The leader sends each proposal once, so a lost one blocks the log for as long as it leads."""

    def on_heartbeat_timer(self, timer: HeartbeatTimer) -> None:
        proposals, self.proposals = self.proposals, {}
        super().on_heartbeat_timer(timer)
        self.proposals = proposals


@mutant("DP-L2")
class WaitsForAllServers(Server):
    """A quorum is all of the servers, so one crash stops the store."""

    def _is_majority(self, count):
        return count == len(self.config.servers)


@mutant("DP-L2")
class HasAFixedLeader(Server):
    """Only the first server ever campaigns, so the store stops while it is down."""

    def on_election_timer(self, timer: ElectionTimer) -> None:
        if self.address == self.config.servers[0]:
            super().on_election_timer(timer)


@mutant("DP-C1", fails_with="stuck")
class BroadcastsEveryVote(Server):
    """The leader answers each vote for an open slot by sending all open proposals to all servers again, so messages
    multiply until the run ends as a livelock.
    """

    def on_accepted(self, accepted: Accepted, sender: Address) -> None:
        super().on_accepted(accepted, sender)
        for proposal in self.proposals.values():
            self._broadcast(proposal)
