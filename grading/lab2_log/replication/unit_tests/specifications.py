"""Unit tests of parts 2B and 2C that compare a leader's replies with the handout's rule, for all small inputs."""

from __future__ import annotations

from itertools import product

from distlab.core import MS, SECOND
from distlab.grade.solution import Solution
from grading.lab2_log.replication.judges.waiting import PROMPT
from grading.lab2_log.replication.unit_tests.asking import NEVER, PARTITION, Broker, reply_text
from grading.lab2_log.storage.fakes import codec
from labs.lab2_log.brokers import NO_EPOCH, EpochEnd, Fetch, Fetched, Produce

EPOCHS = (1, 1, 3, 3, 3, 5)
"""The epoch of each record in the leader's log."""


def min_bytes(solution: Solution) -> None:
    """A consumer's fetch must get its reply once ``min_bytes`` bytes are committed, and no earlier."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    blob = codec.seal(codec.batch_of(["a"], [], 1))
    size = len(blob)
    for number in (101, 102):
        request = Produce(number, PARTITION, 1, blob, 400 * MS)
        broker.receives(f"a producer sends a batch of {size} bytes", request, "client")
    limits = dict(enumerate((0, 1, size - 1, size, size + 1, 2 * size, 2 * size + 1), 103))
    for number, least in limits.items():
        fetch = Fetch(number, PARTITION, 0, min_bytes=least, max_wait=10 * SECOND)
        step = f"a consumer fetches at offset 0 with min_bytes={least} and will wait up to 10 s"
        broker.receives(step, fetch, f"consumer-{number}")
    for committed in range(3):
        broker.fetch("b2", committed, 0, 0 if committed else NO_EPOCH)
        broker.wait(PROMPT)
        for number, least in limits.items():
            answer, is_enough = broker.answer(number), committed * size >= least
            broker.require(
                (answer is not None) == is_enough,
                f"Leader b1 {'did not reply' if is_enough else 'replied'} to a consumer's fetch with "
                f"min_bytes={least} when {committed * size} bytes were committed. It must reply once at "
                "least min_bytes bytes are committed, and otherwise wait until max_wait has passed.",
                "a reply" if is_enough else "no reply yet",
                reply_text(answer),
            )


def overtaken_fetch(solution: Solution) -> None:
    """The high watermark must not decrease when a follower's fetches arrive out of order."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    broker.leads("b1", 0, "b1", "b2")
    for _ in range(2):
        broker.produce(1)
    for offset in (2, 1):
        before = broker.view().high_watermark
        fetch = Fetch(100 + offset, PARTITION, offset, replica="b2", leader_epoch=0, last_epoch=0)
        broker.receives(f"follower b2's fetch at offset {offset} arrives", fetch, "b2")
        broker.wait(PROMPT)
        mark = broker.view().high_watermark
        broker.require(
            mark >= before,
            f"Leader b1 moved its high watermark back from {before} to {mark} when a delayed fetch "
            "arrived. Records that were committed must stay committed.",
            f"high watermark {before}",
            f"high watermark {mark}",
        )


def _end_of(epoch: int) -> EpochEnd:
    """Return the largest epoch in the leader's log that does not exceed ``epoch``, with its end offset."""
    older = [each for each in EPOCHS if each <= epoch]
    return EpochEnd(max(older, default=NO_EPOCH), len(older))


def _text(end: EpochEnd | None) -> str:
    if end is None:
        return "no divergence"
    if end.epoch == NO_EPOCH:
        return "NO_EPOCH"
    return f"epoch {end.epoch} with end offset {end.end_offset}"


def reconciliation(solution: Solution) -> None:
    """The leader must answer both OffsetForEpoch and a fetch's ``last_epoch`` (KIP-595), for any follower's log."""
    broker = Broker(solution, min_insync=1, lag_time=NEVER)
    current = EPOCHS[-1]
    for epoch in range(current + 1):
        broker.leads("b1" if epoch in EPOCHS else "b2", epoch, "b1", "b2", "b3")
        for _ in range(EPOCHS.count(epoch)):
            broker.produce(1)
    prepared, log = len(broker.steps), f"The epochs of the leader's records are {list(EPOCHS)}."

    def check(request: int, wanted: EpochEnd | None, question: str) -> None:
        broker.wait(PROMPT)
        answer = broker.answer(request)
        got = reply_text(answer)
        if answer is not None and not answer.error:
            if not isinstance(answer, Fetched):
                got = _text(EpochEnd(answer.epoch, answer.end_offset))
            elif bool(answer.records) == (answer.diverging is None):
                got = _text(answer.diverging)
            else:
                got = f"{_text(answer.diverging)}, {'and' if answer.records else 'but no'} records"
        why = f"Leader b1 sent the wrong reply when follower b3 {question}. {log}"
        broker.require(got == _text(wanted), why, _text(wanted), got)
        del broker.steps[prepared:]

    for epoch in range(current + 1):
        check(broker.ask("b3", current, epoch), _end_of(epoch), f"asked where epoch {epoch} ends")
    for last, offset in product(range(current), range(1, len(EPOCHS) + 2)):
        if last in EPOCHS and offset <= EPOCHS.index(last):
            continue  # No log has a record of this epoch at such a low offset.
        is_prefix = EPOCHS[offset - 1 : offset] == (last,)
        check(
            broker.fetch("b3", offset, current, last),
            None if is_prefix else _end_of(last),
            f"fetched at offset {offset} with last_epoch={last}",
        )
