"""Models of the other servers, which lead one real server through many terms and logs in a short time.

The models exchange no messages with each other. They share their state, and an election or a commit among them is a
single step. They can do without the real server, because they are a majority. So they need no timeouts, no vote
counting across messages, no progress of followers and no disk, and are of no use as a solution.

To the real server, they look like correct peers that restart often and whose messages are often lost.
"""

from __future__ import annotations

from random import Random

from msgspec.structs import replace

from distlab.core import MS, Address, Message, Node, Timer
from distlab.grade.rules import luck
from grading.lab2_log.quorum.fakes.scripted_peers import STUDENT, Cue, Follower, append
from labs.lab2_log.quorum import (
    Append,
    AppendEntries,
    AppendReply,
    Command,
    Entry,
    PreVote,
    PreVoteReply,
    RequestVote,
    Role,
    ServerConfig,
    VoteReply,
)

PHASE = 400 * MS
"""In some phases, the models only reply. A phase outlasts an election timeout, so that the real server can lead."""
SILENCE = 2 * PHASE
"""How long a leader may be left without a majority. This spans two checks of its quorum."""


class AskAgain(Timer, frozen=True):
    """The timer with which a candidate repeats a RequestVote that was lost."""


class Model:
    """The state of one peer, and the steps that it may take."""

    def __init__(self, name: str, everyone: dict[str, Model], config: ServerConfig) -> None:
        self.name = name
        self.everyone = everyone
        self.config = config
        self.state = Follower()
        self.role: Role = "follower"
        self.candidates: dict[int, str] = {}
        """For each term, the only candidate that this peer replies to."""

    def see_term(self, term: int) -> None:
        if term > self.state.term:
            self.state.term = term
            self.role = "follower"

    def answer(self, request: PreVote | RequestVote | AppendEntries, sender: str) -> Message | None:
        if isinstance(request, PreVote):
            # A leader must not grant a pre-vote, so this one has just restarted.
            if self.role == "leader":
                self.role = "follower"
            return self.state(request)
        self.see_term(request.term)
        if isinstance(request, RequestVote):
            if self.candidates.setdefault(request.term, sender) != sender:
                return None
        elif request.term == self.state.term:
            self.role = "follower"
        return self.state(request)

    def step(self, random: Random) -> Message | None:
        """Take any step that the role allows, and return the message for the real server."""
        if self.role == "leader":
            return self._lead(random)
        if self.role == "candidate" and random.random() < 0.8:
            request = self.request_vote()
            if random.random() < 0.6 and self._convinces_majority(request, random):
                self.role = "leader"
                self.state.log.append(Entry(self.state.term))
            return request
        if random.random() < 1 / len(self.config.members):
            return self.time_out(random)
        return None

    def request_vote(self) -> RequestVote:
        log = self.state.log
        return RequestVote(self.state.term, len(log), log[-1].term if log else 0)

    def time_out(self, random: Random) -> PreVote:
        """Ask for pre-votes, and perhaps become a candidate."""
        own = self.request_vote()
        pre_vote = PreVote(own.term + 1, own.last_index, own.last_term)
        self.role = "follower"
        if random.random() < 0.7 and self._convinces_majority(pre_vote, random):
            self.see_term(pre_vote.term)
            self.candidates[pre_vote.term] = self.name
            self.role = "candidate"
        return pre_vote

    def _lead(self, random: Random) -> AppendEntries:
        state = self.state
        for _ in range(random.choice([0, 0, 1, 2])):
            # The operations are equal, so only their sessions tell the commands apart.
            command = Command(f"model/{state.term}.{len(state.log)}", 1, Append("k", "x"))
            state.log.append(Entry(state.term, command))
        log = tuple(state.log)
        start = random.choice([0, state.last_commit, random.randint(0, len(log))])
        end = start + min(self.config.batch, random.choice([0, 1, len(log), len(log)]))
        request = append(state.term, log, start, end, state.last_commit)
        if random.random() < 0.25 and self._convinces_majority(append(state.term, log, 0), random):
            state.last_commit = len(log)
        return request

    def _convinces_majority(
        self, request: PreVote | RequestVote | AppendEntries, random: Random
    ) -> bool:
        """Show the request to just enough other models, and return whether they all accept it."""
        others = [model for model in self.everyone.values() if model is not self]
        for other in random.sample(others, self.config.majority - 1):
            match other.answer(request, self.name):
                case (
                    PreVoteReply(granted=True) | VoteReply(granted=True) | AppendReply(success=True)
                ):
                    continue
            self.see_term(other.state.term)
            return False
        return True


def model_class(config: ServerConfig, seed: int) -> type[Node]:
    """Return a node class for all the models of one run."""
    models: dict[str, Model] = {}
    for name in config.members:
        if name != STUDENT:
            models[name] = Model(name, models, config)

    class Peer(Node):
        cut_off_at: int | None
        """When this model's messages began to be lost for the time ``SILENCE``, which happens at most once."""

        def on_start(self) -> None:
            self.cut_off_at = None
            self.set_timer(Cue(0), MS)

        def on_cue(self, cue: Cue) -> None:
            random = luck(seed, self.address, cue.number)
            pause = random.choice([3, 10, 30, 80]) * MS
            phase, elapsed = divmod(self.monotonic(), PHASE)
            if luck(seed, phase).random() < 0.4:
                pause += PHASE - elapsed
            else:
                self._tell(models[self.address].step(random))
            self.set_timer(Cue(cue.number + 1), pause)

        def on_pre_vote(self, request: PreVote) -> None:
            # Servers that have lost the same leader often time out together.
            random = luck(seed, self.address, request)
            if random.random() < 1 / len(config.members):
                models[self.address].time_out(random)
                self.set_timer(AskAgain(), random.randrange(50, 200) * MS)
            self._tell(models[self.address].answer(request, STUDENT))

        def on_ask_again(self, timer: AskAgain) -> None:
            if models[self.address].role == "candidate":
                self._tell(models[self.address].request_vote())

        def on_request_vote(self, request: RequestVote) -> None:
            self._tell(models[self.address].answer(request, STUDENT))

        def on_append_entries(self, request: AppendEntries) -> None:
            reply = models[self.address].answer(request, STUDENT)
            if isinstance(reply, AppendReply) and not reply.success and request.prev_index:
                # The handout allows any lower index.
                random = luck(seed, self.address, request.term, request.prev_index)
                reply = replace(reply, match=random.randrange(request.prev_index))
            self._tell(reply)
            if self.cut_off_at is None and luck(seed, "cut", request.term).random() < 0.25:
                self.cut_off_at = self.monotonic()

        def on_pre_vote_reply(self, reply: PreVoteReply) -> None:
            models[self.address].see_term(reply.term)

        def on_vote_reply(self, reply: VoteReply) -> None:
            models[self.address].see_term(reply.term)

        def on_append_reply(self, reply: AppendReply) -> None:
            models[self.address].see_term(reply.term)

        def _tell(self, message: Message | None) -> None:
            if self.cut_off_at is not None and self.monotonic() < self.cut_off_at + SILENCE:
                return
            if message is not None:
                self.send(Address(STUDENT), message)

    return Peer
