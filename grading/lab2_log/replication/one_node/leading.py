"""The rules for a leader among models. The parts share them, but charge them to different promises."""

from __future__ import annotations

from distlab.core import MS, Address
from distlab.grade.lab import Run
from distlab.grade.rules import Breach, Rules, note, rule
from distlab.grade.scenario import ONE_NODE
from distlab.grade.unit_tests import MOMENT
from distlab.grade.uptime import after, held_since
from distlab.trace import Event
from grading.lab2_log.replication.judges.waiting import PROMPT
from grading.lab2_log.replication.one_node.cluster import follows
from grading.lab2_log.replication.one_node.evidence import (
    Evidence,
    SeenFetch,
    perhaps_caught_up,
    surely_caught_up,
)
from grading.lab2_log.replication.one_node.peers import NODE
from labs.lab2_log.brokers import (
    REQUEST_TIMED_OUT,
    Alive,
    AlterPartition,
    BrokerConfig,
    Fetch,
    Fetched,
    Heard,
    LeaderAndIsr,
    PartitionAltered,
    PartitionState,
    Produce,
    Produced,
)

LEAVING = (
    "A leader must propose to remove a follower when, and only when, the follower has not been caught up "
    "for more than `config.lag_time`."
)
JOINING = (
    "The leader must propose a follower for the ISR when, and only when, that follower has fetched within "
    "`lag_time` and has reached both the high watermark and `epoch_start`."
)


class _Leading(Rules):
    nodes = NODE

    def __init__(self, run: Run, node: str) -> None:
        super().__init__(run, node)
        config = run.cluster.members[Address(node)].config
        assert isinstance(config, BrokerConfig)
        self.lag_time = config.lag_time
        self.grace = max(PROMPT, self.lag_time // 2) + MOMENT
        """The time that a leader has to propose a removal. It may check twice in each lag_time."""
        self.seen = Evidence()

    @classmethod
    def apply_to(cls, run: Run) -> bool:
        return ONE_NODE in run.scenario.shape and not follows(run.scenario)

    @note(restarts=True)
    def forgets(self, _: None) -> None:
        self.seen = Evidence()

    @note(receives=(Produce, Fetch), sends=(Produced, Fetched, AlterPartition))
    def gathers(self, message: object) -> None:
        match message:
            case Produce():
                self.seen.add_produce(self.event)
            case Produced():
                self.seen.add_produced(message)
            case Fetch():
                self.seen.add_fetch(self.event)
            case Fetched():
                self.seen.add_fetched(message, self.event.peer)
            case AlterPartition():
                self.seen.proposals.setdefault(message.version, self.event)

    @note(receives=(LeaderAndIsr, PartitionAltered))
    def learns(self, news: LeaderAndIsr | PartitionAltered) -> None:
        state = news.state
        self.seen.states[state.version] = state
        self.seen.epochs.setdefault(state.leader_epoch, (self.event, self.seen.least))

    @note(sends=Heard)
    def adopts(self, reply: Heard) -> None:
        adopted = self.seen.adopted
        state = self.seen.states.get(reply.version)
        if state and (not adopted or adopted[-1][1].version < state.version):
            adopted.append((self.event, state))

    def basis(self, proposal: AlterPartition) -> PartitionState | None:
        """Return the state that a new proposal would change. A resent one need not be justified any longer."""
        if self.seen.proposals[proposal.version] is not self.event:
            return None
        return self.seen.states.get(proposal.version)

    def early_removal(self, proposal: AlterPartition) -> Breach | None:
        if (state := self.basis(proposal)) is None:
            return None
        for follower in sorted(set(state.isr) - {self.node, *proposal.isr}):
            news = self.seen.epochs[state.leader_epoch][0]
            fetches = self.seen.fetches_in(state.leader_epoch, follower)
            # The follower may have caught up between the leader's decision and its proposal.
            earliest = held_since(self.run, self.node, self.event.time - self.grace)
            moments = [seen.event for seen in fetches if seen.event.time >= earliest]
            proofs = [self.proof_of_sync(news, fetches, at) for at in (*moments, self.event)]
            if all(proofs):
                proof = proofs[-1]
                waited = self.event.time - proof[0].time
                since = f"{follower} was caught up" if fetches else "the epoch began"
                return Breach(
                    f"proposed to remove {follower} from the ISR only {waited // MS} ms after {since}",
                    *proof,
                    expected=f"no such proposal for {self.lag_time // MS} ms (lag_time)",
                    got=f"a proposal after {waited // MS} ms",
                )
        return None

    def proof_of_sync(self, news: Event, fetches: list[SeenFetch], at: Event) -> list[Event]:
        """Return the events, if any, that forbid a follower's removal just before ``at``. ``news`` began the epoch."""
        earlier = [seen for seen in fetches if seen.event.id < at.id]
        proof = surely_caught_up(earlier) if earlier else [news]
        return proof if proof and at.time - proof[0].time < self.lag_time - MOMENT else []

    def late_removal(self) -> Breach | None:
        if not self.seen.adopted:
            return None
        adoption, state = self.seen.adopted[-1]
        if state.version in self.seen.proposals or state.version < max(self.seen.states):
            return None
        if self.event.time <= after(self.run, self.node, adoption.time, self.grace):
            return None
        for follower in sorted(set(state.isr) - {self.node}):
            since = self.member_since(follower)
            fetches = self.seen.fetches_in(state.leader_epoch, follower)
            if last := perhaps_caught_up(fetches):
                # A follower may count as caught up for as long as its fetch is held.
                since = max(since, last.time + last.what.max_wait)
            if self.event.time > after(self.run, self.node, since, self.lag_time + self.grace):
                return Breach(
                    f"did not propose to remove {follower} from the ISR, although {follower} had not "
                    f"been caught up for at least {(self.event.time - since) // MS} ms",
                    last or adoption,
                    *(seen.event for seen in fetches[-2:]),
                    expected=f"AlterPartition after {self.lag_time // MS} ms (lag_time)",
                    got="no proposal",
                )
        return None

    def member_since(self, follower: str) -> int:
        """Return the time since which the follower has certainly been in the ISR of the current epoch."""
        since, later = self.seen.adopted[-1]
        for adoption, state in reversed(self.seen.adopted[:-1]):
            is_previous = state.version + 1 == later.version
            if (
                not is_previous
                or state.leader_epoch != later.leader_epoch
                or follower not in state.isr
            ):
                break
            since = adoption
            later = state
        return since.time

    def early_admission(self, proposal: AlterPartition) -> Breach | None:
        if (state := self.basis(proposal)) is None:
            return None
        news, epoch_start = self.seen.epochs[state.leader_epoch]
        needed = max(epoch_start, self.seen.high_watermark)
        for follower in sorted(set(proposal.isr) - set(state.isr)):
            did = f"proposed {follower} for the ISR, although {follower}"
            fetches = self.seen.fetches[follower]
            if not fetches:
                return Breach(f"{did} had not fetched", news)
            last = fetches[-1].event
            reached = max(seen.offset for seen in fetches)
            if reached < needed:
                return Breach(
                    f"{did} lacked records that may be committed",
                    news,
                    last,
                    expected=f"a fetch at offset {needed} or higher",
                    got=f"a fetch at offset {reached}",
                )
            silence = held_since(self.run, self.node, self.event.time) - last.time
            if silence > self.lag_time + last.what.max_wait + PROMPT:
                return Breach(f"{did} had not fetched for {silence // MS} ms", last)
        return None


class _KeepingTheIsr(_Leading):
    @rule("RL-L1", LEAVING, sends=AlterPartition)
    def waits_for_lag_time(self, proposal: AlterPartition) -> Breach | None:
        return self.early_removal(proposal)

    @rule("RL-L1", LEAVING, sends=Alive)
    def removes_in_time(self, _: Alive) -> Breach | None:
        return self.late_removal()


class LeaderRulesB(_KeepingTheIsr):
    @rule("RL-S10", "The request's `timeout` expires first", sends=Produced)
    def waits_for_the_timeout(self, reply: Produced) -> Breach | None:
        # The end of an epoch may cause the same error.
        if reply.error != REQUEST_TIMED_OUT or len(self.seen.epochs) > 1:
            return None
        request, _ = self.seen.produces.get(reply.id, (None, 0))
        if request and (waited := self.event.time - request.time) < request.what.timeout - MOMENT:
            return Breach(
                "replied with REQUEST_TIMED_OUT before the request's timeout had expired",
                request,
                expected=f"a wait of {request.what.timeout // MS} ms",
                got=f"a wait of {waited // MS} ms",
            )
        return None


class LeaderRulesC(_KeepingTheIsr):
    @rule(
        "RL-S1",
        "The leader saves its log end offset in `epoch_start`, and a follower has to reach that offset "
        "before it can join the ISR.",
        sends=AlterPartition,
    )
    def admits_only_complete_logs(self, proposal: AlterPartition) -> Breach | None:
        return self.early_admission(proposal)


class LeaderRulesE(_Leading):
    @rule("RL-L2", LEAVING, sends=AlterPartition)
    def waits_for_lag_time(self, proposal: AlterPartition) -> Breach | None:
        return self.early_removal(proposal)

    @rule("RL-L2", LEAVING, sends=Alive)
    def removes_in_time(self, _: Alive) -> Breach | None:
        return self.late_removal()

    @rule("RL-S9", JOINING, sends=AlterPartition)
    def admits_only_complete_logs(self, proposal: AlterPartition) -> Breach | None:
        return self.early_admission(proposal)
