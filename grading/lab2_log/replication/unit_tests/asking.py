"""Exams of parts 2B and 2C: one broker and our questions, one rule of the handout at a time.

The other brokers and the controller are ourselves: we say who leads, who is in sync and how far a follower has come,
and look at what the broker answers, and when.
"""

from __future__ import annotations

from typing import Any

from distlab.core import MS, Message
from distlab.core.effects import Effect, Stopped
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, require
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


class Broker(Bench):
    """A broker, and what was done before, for who must find out what is wrong."""

    def __init__(self, solution: Solution, name: str = "b1", **config: Any) -> None:
        self.steps: list[str] = []
        self.version = self.requests = 0
        super().__init__(solution.module("broker").Broker, BrokerConfig(**config), name)

    def require(self, holds: object, why: str, wanted: object = "", got: object = "") -> None:
        require(holds, why, wanted, got, steps=self.steps)

    def hears(self, step: str, message: Message, sender: str) -> None:
        self.after(step, self.deliver(message, sender))

    def after(self, step: str, effects: list[Effect]) -> None:
        """That was done, and the broker goes on."""
        self.steps.append(step)
        for effect in effects:
            if isinstance(effect, Stopped):
                self.require(False, f"{self.address} stopped itself: {effect.reason}.")

    def leads(self, leader: str, epoch: int, *isr: str) -> None:
        """The controller has decided."""
        self.version += 1
        state = PartitionState(PARTITION, ("b1", "b2", "b3"), leader, epoch, isr, self.version)
        step = f"{leader} is the leader in epoch {epoch} with ISR {', '.join(isr)}"
        self.hears(step, LeaderAndIsr(1, state), "controller")

    def produce(self, acks: int, timeout: int = 400 * MS) -> int:
        """A batch of one record; returns the id of the request."""
        self.requests += 1
        blob = codec.seal(codec.batch_of([f"value {self.requests}"], [], self.requests))
        request = Produce(self.requests, PARTITION, acks, blob, timeout)
        step = f"Produce {self.requests} with acks={'all' if acks == ALL else acks}"
        self.hears(step, request, "client")
        return self.requests

    def fetch(self, follower: str, offset: int, epoch: int, last_epoch: int = NO_EPOCH) -> int:
        """The follower's log ends at ``offset``, with a batch of ``last_epoch``."""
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
        step = f"{follower} fetches at offset {offset} with last_epoch={last_epoch}"
        self.hears(step, request, follower)
        return self.requests

    def poll(self, consumer: str, offset: int, max_wait: int) -> int:
        """A consumer waits for so long until there is something."""
        self.requests += 1
        request = Fetch(self.requests, PARTITION, offset, min_bytes=1, max_wait=max_wait)
        step = f"a consumer ({consumer!r}) fetches at offset {offset} with max_wait={max_wait // MS} ms"
        self.hears(step, request, consumer)
        return self.requests

    def ask(self, follower: str, epoch: int, about: int) -> int:
        """The follower is in ``epoch``, and wants to know where the epoch ``about`` ends."""
        self.requests += 1
        request = OffsetForEpoch(self.requests, PARTITION, epoch, about)
        step = f"{follower}, in epoch {epoch}, asks where epoch {about} ends"
        self.hears(step, request, follower)
        return self.requests

    def wait(self, duration: int) -> None:
        self.after(f"{duration // MS} ms pass", self.advance(duration))

    def answer(self, request: int) -> Any:
        """What was answered to it so far; None: nothing."""
        answers = self.said(Produced, Fetched, EpochOffset)
        return next((m for m in answers if m.id == request), None)

    def view(self) -> Replica:
        found = self.node.probe().of(PARTITION)
        return Replica(PARTITION) if found is None else found

    def ends(self, request: int, error: str, why: str) -> None:
        """That produce has been answered so."""
        given = self.answer(request)
        got = "no reply" if given is None else given.error or "no error"
        is_so = given is not None and given.error == error
        self.require(
            is_so,
            f"Produce request {request} did not get {error or 'a successful reply'}, although {why}.",
            error or "no error",
            got,
        )


def the_table_of_acks(solution: Solution) -> None:
    """Each line of the handout's table, with two of three brokers in sync, and with one."""
    broker = Broker(solution, min_insync=2, lag_time=NEVER)
    broker.leads("b1", 0, "b1")
    refused = broker.produce(ALL)
    broker.wait(PROMPT)
    broker.ends(refused, NOT_ENOUGH_REPLICAS, "the ISR was smaller than min_insync when it arrived")
    broker.require(
        broker.view().end == 0,
        "b1 rejected a batch with NOT_ENOUGH_REPLICAS, but appended it anyway.",
        "log end offset 0",
        broker.view().end,
    )
    one = broker.produce(1)
    broker.wait(PROMPT)
    broker.ends(one, NONE, "acks=1 requires only that the leader append the batch")
    none = broker.produce(0)
    broker.wait(PROMPT)
    broker.require(
        broker.answer(none) is None,
        "b1 replied to a produce request with acks=0, which must get no reply.",
        "no reply",
        broker.answer(none),
    )
    end = broker.view().end
    broker.require(
        end == 2,
        "b1's log ends at the wrong offset. It must append batches with acks=1 or acks=0 even if the ISR "
        "is too small.",
        "log end offset 2",
        f"log end offset {end}",
    )
    broker.leads("b1", 0, "b1", "b2")
    waits = broker.produce(ALL)
    broker.require(
        broker.answer(waits) is None,
        "b1 replied to a produce request with acks=all before b2, an in-sync replica, had replicated the "
        "batch.",
        "no reply yet",
    )
    broker.leads("b1", 0, "b1")
    broker.wait(PROMPT)
    broker.ends(
        waits,
        NOT_ENOUGH_REPLICAS_AFTER_APPEND,
        "the ISR shrank below min_insync while it was waiting",
    )
    broker.leads("b1", 0, "b1", "b2")
    late = broker.produce(ALL, 100 * MS)
    broker.wait(100 * MS + PROMPT)
    broker.ends(
        late, REQUEST_TIMED_OUT, "its timeout of 100 ms expired before b2 fetched the batch"
    )
    good = broker.produce(ALL)
    broker.fetch("b2", broker.view().end, 0, 0)
    broker.wait(PROMPT)
    broker.ends(good, NONE, "both in-sync replicas have the batch and min_insync is 2")


def asked_for_is_not_in(solution: Solution) -> None:
    """b1 has asked for b2, and has no answer: b2 may be in the ISR, and two are not certain."""
    broker = Broker(solution, min_insync=2, lag_time=NEVER)
    broker.leads("b1", 0, "b1")
    broker.fetch("b2", 0, 0)
    broker.wait(100 * MS)
    if not any("b2" in m.isr for m in broker.said(AlterPartition)):
        return  # it has not asked yet
    refused = broker.produce(ALL)
    broker.wait(PROMPT)
    broker.ends(
        refused,
        NOT_ENOUGH_REPLICAS,
        "b2 has only been proposed for the ISR and does not yet count toward min_insync",
    )
    broker.require(
        broker.view().end == 0,
        "b1 rejected a batch with NOT_ENOUGH_REPLICAS, but appended it anyway.",
        "log end offset 0",
    )


def has_time(solution: Solution) -> None:
    """A new leader has heard of no follower yet. They have ``lag_time`` to come, from when it began to lead."""
    broker = Broker(solution, min_insync=1)
    broker.wait(2_000 * MS)
    broker.leads("b1", 1, "b1", "b2", "b3")
    broker.wait(200 * MS)
    asked = [m.isr for m in broker.said(AlterPartition)]
    broker.require(
        all(len(isr) == 3 for isr in asked),
        "b1 tried to remove followers from the ISR less than lag_time after it became the leader. Each "
        "follower must get lag_time to send its first fetch.",
        "an ISR of three",
        asked,
    )


def where_the_epoch_began(solution: Solution) -> None:
    """b1 leads again, and has heard of nothing committed. b3 has less than b1 began with: more may be committed."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    for _ in range(3):
        broker.produce(1)
    broker.leads("b1", 1, "b1", "b2")
    for offset, may_come in ((2, False), (3, True)):
        broker.fetch("b3", offset, 1, 0)
        broker.wait(100 * MS)
        asked = any("b3" in m.isr for m in broker.said(AlterPartition))
        broker.require(
            asked == may_come,
            f"b1 {'did not ask' if may_come else 'asked'} the controller to add b3 to the in-sync "
            f"replicas (ISR) when b3 had replicated up to offset {offset}. b3 must be added as soon as it "
            "reaches offset 3, where b1's current epoch began, and no sooner.",
            "an AlterPartition that adds b3" if may_come else "no AlterPartition that adds b3",
            "an AlterPartition that adds b3" if asked else "none",
        )


def answer_of_yesterday(solution: Solution) -> None:
    """b2 has asked its leader, and leads itself when the answer comes: it takes nothing from anybody now."""
    broker = Broker(solution, "b2", min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    asked = broker.said(Fetch)
    why = "b2 became a follower with an empty log, but sent no fetch to its leader."
    broker.require(asked, why, "Fetch", "nothing")
    broker.leads("b2", 1, "b1", "b2")
    blob = codec.place(codec.seal(codec.batch_of(["a"], [], 1)), 0, 0)
    answer = Fetched(asked[0].id, PARTITION, high_watermark=0, leader_epoch=0, records=blob)
    broker.hears("b1's reply to b2's earlier fetch arrives", answer, "b1")
    end = broker.view().end
    broker.require(
        end == 0,
        "b2 had become the leader, but it appended records from a late fetch reply of the previous leader.",
        "log end offset 0",
        end,
    )


def behind_and_ahead(solution: Solution) -> None:
    """Who is refused for its epoch hears why: one must hear of the new epoch first, the other one must wait for us."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 2, "b1", "b2", "b3")
    for epoch, error in ((1, FENCED_LEADER_EPOCH), (3, UNKNOWN_LEADER_EPOCH)):
        for asked in (broker.fetch("b2", 0, epoch), broker.ask("b2", epoch, 0)):
            broker.wait(PROMPT)
            answer = broker.answer(asked)
            got = "no reply" if answer is None else answer.error or "no error"
            why = (
                f"b1, the leader in epoch 2, received a follower's request from epoch {epoch}. It had to "
                f"reject the request with {error}, but did not."
            )
            broker.require(got == error, why, error, got)


def keeps_up(solution: Solution) -> None:
    """KIP-16: a follower that always lacks what came a moment ago keeps up, and stays in the ISR."""
    broker = Broker(solution, min_insync=1)
    broker.leads("b1", 0, "b1", "b2")
    had = 0
    for _ in range(40):
        end = broker.view().end
        broker.produce(1)
        broker.fetch("b2", had, 0, 0 if had else NO_EPOCH)
        had = end + 1  # all that there was at this fetch
        broker.wait(20 * MS)
        for message in broker.said(AlterPartition):
            broker.require(
                "b2" in message.isr,
                "b1 tried to remove b2 from the in-sync replicas (ISR), although b2 was keeping up. b2 "
                "fetched every 20 ms and was never more than one fetch behind b1.",
                "an ISR with b2",
                ", ".join(message.isr),
            )


def falls_behind(solution: Solution) -> None:
    """A follower that asks again and again for the same is not caught up; nor is one that creeps on, far behind."""
    for offsets, had in (([0] * 60, "none"), ([n // 4 for n in range(60)], "only some")):
        broker = Broker(solution, min_insync=1)
        broker.leads("b1", 0, "b1", "b2")
        for _ in range(offsets[-1] + 1):
            broker.produce(1)
        for offset in offsets:
            broker.fetch("b2", offset, 0, 0 if offset else NO_EPOCH)
            broker.wait(20 * MS)
        asked = [m.isr for m in broker.said(AlterPartition)]
        broker.require(
            any("b2" not in isr for isr in asked),
            "b1 did not try to remove b2 from the ISR, although b2 lagged behind for 1.2 s. b2 kept "
            f"fetching, but had {had} of b1's records.",
            "AlterPartition without b2, after lag_time",
            "none",
        )


def no_further_than_its_end(solution: Solution) -> None:
    """A follower hears that more is committed than it has."""
    broker = Broker(solution, "b2")
    broker.leads("b1", 0, "b1", "b2")
    asked = broker.said(Fetch)
    why = "b2 became a follower with an empty log, but sent no fetch to its leader."
    broker.require(asked, why, "Fetch", "nothing")
    blob = codec.place(codec.seal(codec.batch_of(["a"], [], 1)), 0, 0)
    answer = Fetched(asked[0].id, PARTITION, high_watermark=5, leader_epoch=0, records=blob)
    broker.hears("b1 replies with offset 0 and high watermark 5", answer, "b1")
    view = broker.view()
    broker.require(
        view.high_watermark <= view.end,
        "Follower b2 set its high watermark beyond its own log end offset.",
        f"at most {view.end}",
        view.high_watermark,
    )


def no_further_than_it_heard(solution: Solution) -> None:
    """A follower has more than is committed: its leader says how much that is."""
    broker = Broker(solution, "b2")
    broker.leads("b1", 0, "b1", "b2")
    asked = broker.said(Fetch)
    why = "b2 became a follower with an empty log, but sent no fetch to its leader."
    broker.require(asked, why, "Fetch", "nothing")
    blobs = [codec.place(codec.seal(codec.batch_of([v], [], 1)), n, 0) for n, v in enumerate("ab")]
    answer = Fetched(
        asked[0].id, PARTITION, high_watermark=1, leader_epoch=0, records=b"".join(blobs)
    )
    broker.hears("b1 replies with offsets 0 and 1 and high watermark 1", answer, "b1")
    mark = broker.view().high_watermark
    broker.require(
        mark <= 1,
        "Follower b2 set its high watermark above the one in the leader's reply.",
        "at most 1",
        mark,
    )


def has_what_it_says(solution: Solution) -> None:
    """A follower gets three batches at once, and fetches behind them. At that moment the power fails."""
    broker = Broker(solution, "b2")
    broker.leads("b1", 0, "b1", "b2")
    asked = broker.said(Fetch)
    why = "b2 became a follower with an empty log, but sent no fetch to its leader."
    broker.require(asked, why, "Fetch", "nothing")
    blobs = [codec.place(codec.seal(codec.batch_of([v], [], 1)), n, 0) for n, v in enumerate("abc")]
    answer = Fetched(
        asked[0].id, PARTITION, high_watermark=0, leader_epoch=0, records=b"".join(blobs)
    )
    broker.hears("b1 replies with offsets 0 to 2", answer, "b1")
    for question in broker.said(OffsetForEpoch):
        broker.hears(
            "b1 replies that epoch 0 ends at offset 3",
            EpochOffset(question.id, PARTITION, NONE, 0, 3),
            "b1",
        )
    said = max(fetch.offset for fetch in broker.said(Fetch))
    broker.crash()
    broker.after("the power fails, and b2 restarts", broker.start())
    broker.leads("b1", 0, "b1", "b2")
    broker.wait(PROMPT)
    end = broker.view().end
    why = (
        f"b2 fetched at offset {said}, but lost records below that offset in a power failure. A follower must "
        "sync records before it fetches past them."
    )
    broker.require(end >= said, why, f"log end offset {said}", f"log end offset {end}")


def only_fetches(solution: Solution) -> None:
    """KIP-595: a follower that never asks where an epoch ends, and says with each fetch what its log ends with."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2", "b3")
    for _ in range(3):
        broker.produce(1)
    broker.leads("b2", 1, "b1", "b2", "b3")
    broker.leads("b1", 2, "b1", "b2", "b3")
    for _ in range(2):
        broker.produce(1)
    for offset, last, parting in (
        (4, 1, True),
        (5, 0, True),
        (4, 0, True),
        (3, 0, False),
        (2, 0, False),
    ):
        asked = broker.fetch("b3", offset, 2, last)
        broker.wait(PROMPT)
        answer = broker.answer(asked)
        got = "no reply" if answer is None else answer.error or answer.diverging or "records"
        if parting:
            broker.require(
                answer is not None and answer.diverging == EpochEnd(0, 3) and not answer.records,
                f"b3 fetched at offset {offset}, saying that its last record is from epoch {last}. b1's "
                "log has only epoch 0, which ends at offset 3, and epoch 2, so the two logs diverge. b1 "
                "had to reply that epoch 0 ends at offset 3 and send no records, but it did not.",
                "diverging=EpochEnd(0, 3) and no records",
                got,
            )
        else:
            broker.require(
                answer is not None and answer.diverging is None and bool(answer.records),
                f"b1 did not return records for b3's fetch at offset {offset}, although b3's log is a "
                "prefix of b1's.",
                "records",
                got,
            )
