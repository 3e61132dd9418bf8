"""Unit tests of parts 2B and 2C that check a single broker against one requirement at a time.

Each test acts as the controller, the clients and the other brokers. It sends messages to the broker, and checks
the contents and timing of the replies.
"""

from __future__ import annotations

from typing import Any

from distlab.core import MS, Message
from distlab.core.effects import Effect, Stopped
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import MOMENT, Bench, require, sent
from grading.lab2_log.replication.cluster import IN_TIME
from grading.lab2_log.replication.judges.elections import SPARE_ROUND_TRIPS
from grading.lab2_log.replication.judges.waiting import PROMPT
from grading.lab2_log.storage.fakes import codec
from labs.lab2_log.brokers import (
    ALL,
    FENCED_LEADER_EPOCH,
    NO_EPOCH,
    NONE,
    NOT_ENOUGH_REPLICAS,
    NOT_ENOUGH_REPLICAS_AFTER_APPEND,
    REQUEST_TIMED_OUT,
    UNKNOWN_LEADER_EPOCH,
    AlterPartition,
    BrokerConfig,
    EpochEnd,
    EpochOffset,
    Fetch,
    Fetched,
    LeaderAndIsr,
    OffsetForEpoch,
    PartitionState,
    Produce,
    Produced,
    Replica,
)

PARTITION = "orders-0"
NEVER = 10_000_000 * MS


def reply_text(reply: Any) -> str:
    """Describe a broker's reply for a failure message. ``reply`` is None if the broker did not reply."""
    if reply is None:
        return "no reply"
    return f"the error {reply.error}" if reply.error else "a successful reply"


class Broker(Bench):
    """A test harness for one broker, which records each step so that failure messages can list them."""

    def __init__(self, solution: Solution, name: str = "b1", **config: Any) -> None:
        self.steps: list[str] = []
        self.version = self.requests = 0
        super().__init__(solution.module("broker").Broker, BrokerConfig(**config), name)

    def require(self, holds: object, why: str, wanted: object = "", got: object = "") -> None:
        require(holds, why, wanted, got, steps=self.steps)

    def receives(self, step: str, message: Message, sender: str) -> None:
        self.after(step, self.deliver(message, sender))

    def after(self, step: str, effects: list[Effect]) -> None:
        """Record a step, and fail the test if the broker stopped during it."""
        self.steps.append(step)
        for effect in effects:
            if isinstance(effect, Stopped):
                self.require(
                    False,
                    f"Broker {self.address} stopped itself, although it must keep running. It gave this "
                    f"reason: {effect.reason}.",
                )

    def leads(self, leader: str, epoch: int, *isr: str) -> None:
        """Deliver a LeaderAndIsr from the controller with this leader, epoch and ISR."""
        self.version += 1
        state = PartitionState(PARTITION, ("b1", "b2", "b3"), leader, epoch, isr, self.version)
        step = f"the controller announces leader {leader} (epoch {epoch}) with {', '.join(isr)} in sync"
        self.receives(step, LeaderAndIsr(1, state), "controller")

    def produce(self, acks: int, timeout: int = 400 * MS) -> int:
        """Deliver a produce request with one record, and return the request's ID."""
        self.requests += 1
        blob = codec.seal(codec.batch_of([f"value {self.requests}"], [], self.requests))
        request = Produce(self.requests, PARTITION, acks, blob, timeout)
        step = (
            f"a producer sends request {self.requests} with acks={'all' if acks == ALL else acks}"
        )
        self.receives(step, request, "client")
        return self.requests

    def fetch(self, follower: str, offset: int, epoch: int, last_epoch: int = NO_EPOCH) -> int:
        """Deliver a fetch from a follower whose log ends at ``offset`` with a batch of ``last_epoch``, and return
        the request's ID.
        """
        self.requests += 1
        request = Fetch(
            self.requests,
            PARTITION,
            offset,
            max_bytes=10_000,
            replica=follower,
            leader_epoch=epoch,
            last_epoch=last_epoch,
        )
        step = f"follower {follower} fetches at offset {offset}"
        if last_epoch != NO_EPOCH:
            step += f" (its last record is from epoch {last_epoch})"
        self.receives(step, request, follower)
        return self.requests

    def poll(self, consumer: str, offset: int, max_wait: int) -> int:
        """Deliver a consumer's fetch that waits up to ``max_wait`` for a record, and return the request's ID."""
        self.requests += 1
        request = Fetch(self.requests, PARTITION, offset, min_bytes=1, max_wait=max_wait)
        step = f"a consumer fetches at offset {offset} and will wait up to {max_wait // MS} ms"
        self.receives(step, request, consumer)
        return self.requests

    def ask(self, follower: str, epoch: int, about: int) -> int:
        """Deliver an OffsetForEpoch for the epoch ``about`` from a follower in ``epoch``, and return the request's
        ID.
        """
        self.requests += 1
        request = OffsetForEpoch(self.requests, PARTITION, epoch, about)
        step = f"follower {follower}, in epoch {epoch}, asks where epoch {about} ends"
        self.receives(step, request, follower)
        return self.requests

    def wait(self, duration: int) -> None:
        self.after(f"{duration // MS} ms pass", self.advance(duration))

    def await_request(self, since: int = 0) -> Fetch | OffsetForEpoch | None:
        """Return the follower's latest request in ``effects[since:]``, and wait for one as long as RL-L1 allows."""
        deadline = self.time + IN_TIME
        while True:
            requests = sent(self.effects[since:], Fetch, OffsetForEpoch)
            if requests or self.time >= deadline:
                return requests[-1] if requests else None
            self.advance(MOMENT)

    def await_fetch(self, end: EpochEnd, since: int = 0) -> Fetch | None:
        """Like :meth:`await_request`, but let leader b1 reply to each OffsetForEpoch with ``end``."""
        for _ in range(SPARE_ROUND_TRIPS + 1):
            request = self.await_request(since)
            if not isinstance(request, OffsetForEpoch):
                return request
            since = len(self.effects)
            reply = EpochOffset(request.id, PARTITION, NONE, end.epoch, end.end_offset)
            self.receives("b1 replies to an OffsetForEpoch request", reply, "b1")
        return None

    def first_fetch(self) -> Fetch:
        """Return the fetch of a follower whose log is empty, and fail the test if it sends none."""
        fetch = self.await_fetch(EpochEnd(NO_EPOCH, -1))
        why = f"Broker {self.address} became a follower with an empty log, but sent no fetch to its leader, b1."
        self.require(fetch is not None, why, "a Fetch request", "no Fetch request")
        assert fetch is not None
        return fetch

    def fetch_until_proposed(
        self, follower: str, offset: int, epoch: int, last_epoch: int = NO_EPOCH
    ) -> AlterPartition | None:
        """Repeat a fetch as long as RL-L1 allows, and return the proposal that adds the follower to the ISR, if any."""
        began, steps = self.time, len(self.steps)
        proposals: list[AlterPartition] = []
        while not proposals and self.time < began + IN_TIME:
            del self.steps[steps:]  # The report lists the repetitions as one step.
            self.fetch(follower, offset, epoch, last_epoch)
            self.wait(BrokerConfig().fetch_wait)
            proposals = [m for m in self.said(AlterPartition) if follower in m.isr]
        self.steps[-1] = f"{follower} keeps fetching there for {(self.time - began) // MS} ms"
        return proposals[-1] if proposals else None

    def answer(self, request: int) -> Any:
        """Return the broker's reply to the request with this ID, or None if it has not replied yet."""
        answers = self.said(Produced, Fetched, EpochOffset)
        return next((m for m in answers if m.id == request), None)

    def view(self) -> Replica:
        found = self.node.probe().of(PARTITION)
        return Replica(PARTITION) if found is None else found

    def ends(self, request: int, error: str, why: str) -> None:
        """Fail the test unless the broker has replied to this produce request with the error code ``error``."""
        given = self.answer(request)
        wanted, got = f"the error {error}" if error else "a successful reply", reply_text(given)
        is_so = given is not None and given.error == error
        self.require(
            is_so,
            f"Leader {self.address} sent {got} for the producer's request {request}, but it had to send "
            f"{wanted}. {why}.",
            wanted,
            got,
        )


def the_table_of_acks(solution: Solution) -> None:
    """The leader must reply as the handout's table of ``acks`` values specifies, with an ISR of one and of two
    replicas.
    """
    broker = Broker(solution, min_insync=2, lag_time=NEVER)
    broker.leads("b1", 0, "b1")
    refused = broker.produce(ALL)
    broker.wait(PROMPT)
    broker.ends(
        refused,
        NOT_ENOUGH_REPLICAS,
        "When the request arrived, only one replica was in sync, and the required minimum (min_insync) is 2",
    )
    broker.require(
        broker.view().end == 0,
        "Leader b1 rejected a batch with the error NOT_ENOUGH_REPLICAS, but appended it anyway. That "
        "error tells the producer that nothing was appended.",
        "an empty log",
        f"a log that ends at offset {broker.view().end}",
    )
    one = broker.produce(1)
    broker.wait(PROMPT)
    broker.ends(
        one,
        NONE,
        "With acks=1, the leader only has to append the batch, however few replicas are in sync",
    )
    none = broker.produce(0)
    broker.wait(PROMPT)
    broker.require(
        broker.answer(none) is None,
        "Leader b1 replied to a produce request with acks=0. Such a request asks for no acknowledgement "
        "and must get no reply.",
        "no reply",
        reply_text(broker.answer(none)),
    )
    end = broker.view().end
    broker.require(
        end == 2,
        "Leader b1 received one record with acks=1 and one with acks=0, but its log does not hold "
        "exactly those two records. It must append both, however few replicas are in sync.",
        "log end offset 2",
        f"log end offset {end}",
    )
    broker.leads("b1", 0, "b1", "b2")
    waits = broker.produce(ALL)
    broker.require(
        broker.answer(waits) is None,
        "Leader b1 replied to a produce request with acks=all before the in-sync follower b2 had "
        "replicated the batch.",
        "no reply yet",
        reply_text(broker.answer(waits)),
    )
    broker.leads("b1", 0, "b1")
    broker.wait(PROMPT)
    broker.ends(
        waits,
        NOT_ENOUGH_REPLICAS_AFTER_APPEND,
        "While the appended batch was waiting to be replicated, the number of in-sync replicas fell "
        "below the minimum of 2 (min_insync)",
    )
    broker.leads("b1", 0, "b1", "b2")
    late = broker.produce(ALL, 100 * MS)
    broker.wait(100 * MS + PROMPT)
    broker.ends(
        late,
        REQUEST_TIMED_OUT,
        "The request's timeout of 100 ms expired before follower b2 had fetched the batch",
    )
    good = broker.produce(ALL)
    broker.fetch("b2", broker.view().end, 0, 0)
    broker.wait(PROMPT)
    broker.ends(
        good,
        NONE,
        "Both in-sync replicas have the batch, and the required minimum (min_insync) is 2",
    )


def asked_for_is_not_in(solution: Solution) -> None:
    """A follower that the leader has only proposed for the ISR must not count toward ``min_insync``."""
    broker = Broker(solution, min_insync=2, lag_time=NEVER)
    broker.leads("b1", 0, "b1")
    if broker.fetch_until_proposed("b2", 0, 0) is None:
        return  # The leader has not proposed b2, so there is nothing to test.
    refused = broker.produce(ALL)
    broker.wait(PROMPT)
    broker.ends(
        refused,
        NOT_ENOUGH_REPLICAS,
        "With fewer than 2 in-sync replicas (min_insync), the leader must reject a batch before "
        "appending it. Follower b2 counts only once the controller lists it as in sync",
    )
    broker.require(
        broker.view().end == 0,
        "Leader b1 rejected a batch with the error NOT_ENOUGH_REPLICAS, but appended it anyway. That "
        "error tells the producer that nothing was appended.",
        "an empty log",
        f"a log that ends at offset {broker.view().end}",
    )


def waits_for_proposed_member(solution: Solution) -> None:
    """The high watermark must not pass a follower that the leader has proposed for the ISR.

    In a cluster, the followers' timing decides whether a record arrives while a proposal is pending. This test waits
    for the proposal, and never replies to it.
    """
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    broker.fetch("b2", 0, 0)
    if broker.fetch_until_proposed("b3", 0, 0) is None:
        return  # RL-L1 covers a leader that never proposes a follower.
    broker.steps.append("b1 has asked the controller to list b3 as in sync, and gets no reply")
    broker.produce(1)
    broker.wait(PROMPT)
    broker.fetch("b2", 1, 0, 0)
    broker.wait(PROMPT)
    mark = broker.view().high_watermark
    broker.require(
        mark <= 0,
        "Leader b1 committed a record that follower b3 has not replicated. The leader must wait for "
        "every in-sync replica, including those that it has asked the controller to list as in sync.",
        "high watermark 0",
        f"high watermark {mark}",
    )


def has_time(solution: Solution) -> None:
    """A new leader must give each follower the full ``lag_time``, counted from the start of the epoch, to send its
    first fetch.
    """
    broker = Broker(solution, min_insync=1)
    broker.wait(2_000 * MS)
    broker.leads("b1", 1, "b1", "b2", "b3")
    broker.wait(200 * MS)
    asked = [m.isr for m in broker.said(AlterPartition)]
    broker.require(
        all(len(isr) == 3 for isr in asked),
        "Broker b1 asked the controller to remove followers from the in-sync replicas within 200 ms of "
        "becoming the leader. A new leader must give each follower the full allowed lag (lag_time) to "
        "send its first fetch.",
        "all three replicas kept in sync",
        f"a request to keep only {' and '.join(next((isr for isr in asked if len(isr) != 3), ()))} in sync",
    )


def where_the_epoch_began(solution: Solution) -> None:
    """A new leader must propose a follower for the ISR once it reaches the offset at which the epoch started, and no
    earlier.
    """
    broker = Broker(solution, min_insync=2)  # The ISR is too small, so the high watermark stays 0.
    broker.leads("b1", 0, "b1")
    for _ in range(3):
        broker.produce(1)
    broker.leads("b1", 1, "b1")
    for offset, may_come in ((2, False), (3, True)):
        asked = broker.fetch_until_proposed("b3", offset, 1, 0) is not None
        broker.require(
            asked == may_come,
            f"Leader b1 {'did not ask' if may_come else 'asked'} the controller to add follower b3 to the "
            f"in-sync replicas when b3's log ended at offset {offset}. The leader's own log ended at "
            "offset 3 when it was elected. It must ask once b3 reaches that offset, and no earlier.",
            "a request (AlterPartition) to add b3" if may_come else "no request to add b3",
            "a request (AlterPartition) to add b3" if asked else "no request to add b3",
        )


def answer_of_yesterday(solution: Solution) -> None:
    """A broker that has become the leader must ignore a late reply to a fetch that it sent as a follower."""
    broker = Broker(solution, "b2", min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    asked = broker.first_fetch()
    broker.leads("b2", 1, "b1", "b2")
    blob = codec.place(codec.seal(codec.batch_of(["a"], [], 1)), 0, 0)
    answer = Fetched(asked.id, PARTITION, high_watermark=0, leader_epoch=0, records=blob)
    broker.receives(
        "b1's late reply to an earlier fetch by b2 arrives with one record", answer, "b1"
    )
    end = broker.view().end
    broker.require(
        end == 0,
        "Broker b2 had become the leader, but it appended a record from a late reply of the previous "
        "leader, b1. A leader must ignore replies to fetches that it sent as a follower.",
        "an empty log",
        f"a log that ends at offset {end}",
    )


def behind_and_ahead(solution: Solution) -> None:
    """The leader must reject an older epoch with FENCED_LEADER_EPOCH and a newer one with UNKNOWN_LEADER_EPOCH."""
    for epoch, error in ((1, FENCED_LEADER_EPOCH), (3, UNKNOWN_LEADER_EPOCH)):
        for is_fetch in (True, False):
            # Each request gets its own leader, because a newer epoch proves to a leader that its own has ended.
            broker = Broker(solution, min_insync=1, lag_time=NEVER)
            broker.leads("b1", 2, "b1", "b2", "b3")
            asked = broker.fetch("b2", 0, epoch) if is_fetch else broker.ask("b2", epoch, 0)
            broker.wait(PROMPT)
            answer = broker.answer(asked)
            got = "no reply" if answer is None else answer.error or "no error"
            why = (
                "Broker b1, the leader in epoch 2, did not reply with the right error to a follower's "
                f"request that carried the {'older' if epoch < 2 else 'newer'} epoch {epoch}."
            )
            broker.require(got == error, why, f"the error {error}", reply_text(answer))
