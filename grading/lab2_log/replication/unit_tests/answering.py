"""Exams of parts 2B, 2C and 2E: who is answered, when, and what an answer may do that comes late, or says no."""

from __future__ import annotations

from distlab.core import MS
from distlab.grade.solution import Solution
from grading.lab2_log.replication.judges.waiting import PROMPT
from grading.lab2_log.replication.unit_tests.asking import NEVER, PARTITION, Broker
from grading.lab2_log.storage.fakes import codec
from labs.lab2_log.brokers import (
    ALL,
    NO_EPOCH,
    NONE,
    NOT_LEADER,
    OFFSET_OUT_OF_RANGE,
    REQUEST_TIMED_OUT,
    AlterPartition,
    EpochEnd,
    EpochOffset,
    Fetch,
    Fetched,
    ListedOffset,
    ListOffsets,
    OffsetForEpoch,
    PartitionAltered,
    PartitionState,
    Produce,
)

# -- part 2B -------------------------------------------------------------------------------------------------------


def each_in_its_time(solution: Solution) -> None:
    """Two consumers wait for what does not come, and neither is forgotten for the other one."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1")
    late, soon = broker.poll("late", 0, 600 * MS), broker.poll("soon", 0, 200 * MS)
    broker.wait(200 * MS + PROMPT)
    why = (
        "b1 did not time out two waiting fetches correctly. After 350 ms, it must have replied to the "
        "second (max_wait=200 ms) but not to the first (max_wait=600 ms)."
    )
    broker.require(broker.answer(soon) is not None, why, "a reply to the second fetch", "no reply")
    broker.require(broker.answer(late) is None, why, "no reply to the first fetch yet", "a reply")
    broker.wait(250 * MS + PROMPT)
    why = (
        "b1 did not reply to a fetch when its max_wait of 600 ms expired. Another fetch had timed out "
        "earlier, after 200 ms."
    )
    broker.require(broker.answer(late) is not None, why, "a reply after 600 ms", "none")


def nothing_is_enough(solution: Solution) -> None:
    """A consumer would wait for long, but only until there are no bytes at all."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1")
    request = Fetch(77, PARTITION, 0, min_bytes=0, max_wait=600 * MS)
    broker.hears("a consumer fetches with min_bytes=0 and max_wait=600 ms", request, "consumer")
    broker.wait(PROMPT)
    why = "b1 kept a fetch with min_bytes=0 waiting, although an empty reply satisfies it."
    broker.require(broker.answer(77) is not None, why, "an immediate, empty reply", "none")


def one_waits_twice(solution: Solution) -> None:
    """One consumer has two fetches open, and another consumer has one. A record comes."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1")
    waiting = [broker.poll(consumer, 0, 600 * MS) for consumer in ("one", "other", "one")]
    broker.produce(ALL)
    broker.wait(PROMPT)
    for number, request in enumerate(waiting, 1):
        answer = broker.answer(request)
        got = "no reply" if answer is None else answer.error or "no record"
        why = (
            f"b1 did not deliver a newly committed record to waiting fetch {number}. Three fetches were "
            "waiting, two of them from the same consumer."
        )
        broker.require(answer is not None and answer.records, why, "the record", got)


def each_has_its_own_time(solution: Solution) -> None:
    """Two producers wait, and b2 fetches nothing. The second one has less patience."""
    broker = Broker(solution, min_insync=2, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    patient, hasty = broker.produce(ALL, 800 * MS), broker.produce(ALL, 100 * MS)
    broker.wait(100 * MS + PROMPT)
    broker.ends(
        hasty, REQUEST_TIMED_OUT, "its timeout of 100 ms expired before b2 fetched the batch"
    )
    early = broker.answer(patient)
    broker.require(
        early is None,
        "b1 replied too early to a produce request when a different request timed out. It must wait "
        "until the batch is committed or its own 800 ms timeout expires.",
        "no reply yet",
        early,
    )
    broker.fetch("b2", 2, 0, 0)
    broker.wait(PROMPT)
    broker.ends(patient, NONE, "the whole ISR replicated the batch before the timeout")


def no_answer_is_wanted(solution: Solution) -> None:
    """Acks of 0, and the batch is damaged: nobody listens."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1")
    blob = codec.seal(codec.batch_of(["a"], [], 1))
    request = Produce(77, PARTITION, 0, blob[:-1] + bytes([blob[-1] ^ 1]), 400 * MS)
    broker.hears("Produce 77 with acks=0 and a corrupt batch", request, "client")
    broker.wait(PROMPT)
    answer = broker.answer(77)
    broker.require(
        answer is None,
        "b1 replied to a produce request with acks=0. Such a request must get no reply, even if its batch is "
        "corrupt.",
        "no reply",
        answer,
    )


def times_of_the_committed(solution: Solution) -> None:
    """A consumer asks from which record on to read. The only one is not committed."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    broker.produce(1)
    for story, offset in (
        ("is not committed, because b2 has not replicated it", -1),
        ("is committed, because b2 has replicated it", 0),
    ):
        if offset == 0:
            broker.fetch("b2", 1, 0, 0)
        broker.wait(PROMPT)
        broker.effects.clear()
        broker.hears("ListOffsets", ListOffsets(78, PARTITION, 0), "consumer")
        broker.wait(PROMPT)
        found = [m.offset for m in broker.said(ListedOffset)]
        why = (
            "A consumer asked b1 for the offset of the first committed record (ListOffsets), and b1 did "
            f"not reply with offset {offset}. The log's only record {story}. Offset -1 means that there "
            "is no such record."
        )
        broker.require(found == [offset], why, f"offset {offset}", found or "no reply")


# -- part 2C -------------------------------------------------------------------------------------------------------


def after_a_restart(solution: Solution) -> None:
    """b1 has a record that b2 has not, loses power, and leads again: that it is on its disk says little."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    broker.produce(1)
    broker.crash()
    broker.after("b1 restarts", broker.start())
    broker.leads("b1", 1, "b1", "b2")
    broker.wait(PROMPT)
    view = broker.view()
    broker.require(
        view.end != 1 or view.high_watermark == 0,
        "After restarting, b1 advanced its high watermark past a record that b2, an in-sync replica, "
        "never replicated.",
        "high watermark 0",
        view.high_watermark,
    )


def told_that_it_is_over(solution: Solution) -> None:
    """b1 leads no more. A producer and a consumer wait there, and their time comes."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    waits = broker.produce(ALL, 300 * MS), broker.poll("consumer", 0, 300 * MS)
    broker.leads("b2", 1, "b1", "b2")
    broker.wait(300 * MS + PROMPT)
    for request, who in zip(waits, ("a produce request", "a consumer's fetch"), strict=True):
        answer = broker.answer(request)
        got = "no reply" if answer is None else answer.error or "no error"
        broker.require(
            answer is not None and answer.error != NONE,
            f"b1 lost its leadership while {who} was waiting, but did not reply with an error within the "
            "request's 300 ms timeout.",
            "an error, no later than the timeout",
            got,
        )


def only_leaders_answer(solution: Solution) -> None:
    """b1 follows b2, and is asked for the place of a record."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    broker.produce(1)
    broker.leads("b2", 1, "b1", "b2")
    broker.hears("ListOffsets", ListOffsets(78, PARTITION, 0), "consumer")
    broker.wait(PROMPT)
    errors = [m.error for m in broker.said(ListedOffset)]
    why = "b1 is a follower, but it did not reject a consumer's ListOffsets request."
    got = ", ".join(error or "a successful reply" for error in errors)
    broker.require(errors == [NOT_LEADER], why, NOT_LEADER, got or "no reply")


def _follows(solution: Solution) -> tuple[Broker, OffsetForEpoch | Fetch]:
    """b1 has led, with two records, and follows b2; what it asks."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    broker.produce(1)
    broker.produce(1)
    broker.leads("b2", 1, "b1", "b2")
    asked = broker.said(OffsetForEpoch, Fetch)
    broker.require(
        asked,
        "b1 became a follower of b2, but sent it no request.",
        "OffsetForEpoch or Fetch",
        "none",
    )
    return broker, asked[-1]


def a_refusal_cuts_nothing(solution: Solution) -> None:
    """b2 has not heard yet that it leads, and says so."""
    broker, asked = _follows(solution)
    refusal = (
        EpochOffset(asked.id, PARTITION, NOT_LEADER, NO_EPOCH, -1)
        if isinstance(asked, OffsetForEpoch)
        else Fetched(asked.id, PARTITION, NOT_LEADER)
    )
    broker.hears("b2 replies NOT_LEADER_OR_FOLLOWER", refusal, "b2")
    end = broker.view().end
    why = "b1 truncated its log after an error reply, which contains no truncation offset."
    broker.require(end == 2, why, "log end offset 2", f"log end offset {end}")


def an_old_place_to_cut(solution: Solution) -> None:
    """b1 has asked b2 where to cut, and leads itself when the answer comes."""
    broker, asked = _follows(solution)
    if not isinstance(asked, OffsetForEpoch):
        return  # it fetches at once: another exam's story
    broker.leads("b1", 2, "b1", "b2")
    answer = EpochOffset(asked.id, PARTITION, NONE, 0, 1)
    broker.hears("b2 replies that epoch 0 ends at offset 1", answer, "b2")
    end = broker.view().end
    why = (
        "b1 had become the leader, but it truncated its log when a late reply from the previous leader "
        "arrived."
    )
    broker.require(end == 2, why, "log end offset 2", f"log end offset {end}")


def an_answer_to_another_life(solution: Solution) -> None:
    """b1 has asked b2 where to cut, and restarts. b3 leads now, is asked, and b2's answer of yesterday comes first."""
    broker, asked = _follows(solution)
    broker.crash()
    broker.after("b1 restarts", broker.start())
    broker.leads("b3", 2, "b1", "b3")
    answer = (
        EpochOffset(asked.id, PARTITION, NONE, 0, 1)
        if isinstance(asked, OffsetForEpoch)
        else Fetched(asked.id, PARTITION, leader_epoch=1, diverging=EpochEnd(0, 1))
    )
    broker.hears(
        "b2's reply to a request from before the restart arrives: epoch 0 ends at offset 1",
        answer,
        "b2",
    )
    end = broker.view().end
    why = "b1 truncated its log in response to a late reply to a request that it had sent before it restarted."
    broker.require(end == 2, why, "log end offset 2", f"log end offset {end}")


def further_than_the_new_leader_knows(solution: Solution) -> None:
    """A consumer has read what was committed. The new leader has all of it, and has not heard that it is committed."""
    broker = Broker(solution, min_insync=2, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    for _ in range(3):
        broker.produce(1)
    broker.leads("b1", 1, "b1", "b2")
    asked = broker.poll("consumer", 2, 200 * MS)
    broker.wait(200 * MS + PROMPT)
    answer = broker.answer(asked)
    got = "no reply" if answer is None else answer.error or "no error"
    broker.require(
        got != OFFSET_OUT_OF_RANGE,
        "The new leader rejected a consumer's fetch at offset 2 as out of range, so the consumer would "
        "lose its position. The offset is above the leader's high watermark but within its log.",
        "an empty reply without an error",
        got,
    )


def still_committed(solution: Solution) -> None:
    """What a leader knew to be committed stays committed when it leads again: it can be read, though b2 is silent."""
    broker = Broker(solution, min_insync=2, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    broker.produce(1)
    broker.fetch("b2", 1, 0)
    broker.wait(PROMPT)
    why = (
        "A consumer's fetch at offset 0 did not return a record that the whole ISR has replicated."
    )
    for epoch in (0, 1):
        broker.leads("b1", epoch, "b1", "b2")
        asked = broker.poll("consumer", 0, 100 * MS)
        broker.wait(PROMPT)
        answer = broker.answer(asked)
        got = "no reply" if answer is None else answer.error or f"{len(answer.records)} bytes"
        is_read = answer is not None and answer.records
        broker.require(is_read, why, "the record", got)
        why += (
            " b1 had just been elected leader again, in a new epoch. Records that it had already "
            "committed must stay readable."
        )


# -- part 2E -------------------------------------------------------------------------------------------------------


def news_of_another_epoch(solution: Solution) -> None:
    """b1 has asked for b2, and the answer is that b2 leads. Then it is told so once more, and should follow."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1")
    broker.fetch("b2", 0, 0)
    broker.wait(100 * MS)
    asked = [m.id for m in broker.said(AlterPartition)]
    why = "b1 did not ask the controller to add b2 to the ISR, although b2 has caught up."
    broker.require(asked, why, "AlterPartition", "nothing")
    broker.effects.clear()
    state = PartitionState(PARTITION, ("b1", "b2", "b3"), "b2", 1, ("b1", "b2"), broker.version + 1)
    answer = PartitionAltered(asked[-1], state)
    broker.hears("PartitionAltered arrives: b2 is the leader in epoch 1", answer, "controller")
    broker.leads("b2", 1, "b1", "b2")
    broker.wait(200 * MS)
    broker.require(
        broker.said(Fetch, OffsetForEpoch),
        "b1 did not start following b2 after both a PartitionAltered and a LeaderAndIsr had named b2 as "
        "the leader.",
        "a Fetch or OffsetForEpoch to b2",
        "none in 200 ms",
    )


def an_answer_to_a_former_life(solution: Solution) -> None:
    """b1 has just started, and knows no partition. The answer to a question of its last life comes first."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    state = PartitionState(PARTITION, ("b1", "b2", "b3"), "b1", 0, ("b1",), broker.version)
    broker.hears(
        "a PartitionAltered for a request from before b1's restart arrives",
        PartitionAltered(77, state),
        "controller",
    )
    broker.leads("b2", 1, "b1", "b2")
    broker.wait(200 * MS)
    why = (
        "b1 did not start following b2 after a LeaderAndIsr had named b2 as the leader. A stale "
        "PartitionAltered had arrived first."
    )
    broker.require(
        broker.said(Fetch, OffsetForEpoch), why, "a Fetch or OffsetForEpoch to b2", "none in 200 ms"
    )


def the_last_follower_leaves(solution: Solution) -> None:
    """A record waits for b2, which leaves the ISR. Nobody fetches, and nothing more is produced."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    broker.produce(1)
    broker.leads("b1", 0, "b1")
    broker.wait(1_500 * MS)
    mark = broker.view().high_watermark
    why = "b1 did not commit its record after the ISR shrank to b1 alone, although min_insync is 1."
    broker.require(mark == 1, why, "high watermark 1", mark)


def an_answer_that_says_nothing(solution: Solution) -> None:
    """b1 has asked for b2, and a deposed controller answers with the state that b1 knows. Then a record comes."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1")
    broker.fetch("b2", 0, 0)
    broker.wait(100 * MS)
    asked = [m.id for m in broker.said(AlterPartition) if "b2" in m.isr]
    if not asked:
        return  # another exam's story
    state = PartitionState(PARTITION, ("b1", "b2", "b3"), "b1", 0, ("b1",), broker.version)
    answer = PartitionAltered(asked[-1], state)
    broker.hears(
        "PartitionAltered arrives with the state that b1 already has", answer, "controller"
    )
    broker.produce(ALL)
    broker.wait(PROMPT)
    mark = broker.view().high_watermark
    why = (
        "b1 committed a record that b2 has not replicated. b1 had asked to add b2 to the ISR, so it must "
        "wait for b2 while that request is pending."
    )
    broker.require(mark == 0, why, "high watermark 0", mark)
