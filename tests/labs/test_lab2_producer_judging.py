"""The judges of part 2F accept unusual but correct producers and brokers."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from distlab.core import Fail, Info
from distlab.grade.lab import Lab
from grading.lab2_log.producer.judges import hashing
from tests.labs.lab2 import Modules
from tests.labs.solutions import modules
from tests.labs.variants import graded, missed

Variant = Callable[[Any, Modules], Any]


def two_at_a_time(base: Any, m: Modules) -> Any:
    """Keep at most two batches in flight."""
    return lambda config: min(2, base(config))


def knows_nothing(base: Any, m: Modules) -> Any:
    """Never claims that a record is not in the log."""

    class Producer(base):  # type: ignore[misc]
        def report_outcome(self, record: Any, outcome: Any) -> None:
            super().report_outcome(record, Info("?") if isinstance(outcome, Fail) else outcome)

    return Producer


def hears_the_last_only(base: Any, m: Modules) -> Any:
    """Ignore replies to earlier attempts."""
    from labs.lab2_log.brokers import Produced

    class Producer(base):  # type: ignore[misc]
        def on_produced(self, answer: Produced) -> None:
            under_way = {draft.request for queue in self.queues for draft in queue.batches}
            if answer.id in under_way:
                super().on_produced(answer)

    return Producer


def oldest_first(base: Any, m: Modules) -> Any:
    """Retry only the oldest batch, and send no new batch before it succeeds, as Kafka's client does."""

    def next_to_send(queue: Any, now: int, config: Any) -> Any:
        draft = base(queue, now, config)
        was_refused = any(d.attempts and not d.request for d in queue.batches)
        if draft is not None and was_refused and draft is not queue.batches[0]:
            return None
        return draft

    return next_to_send


def asks_everybody(base: Any, m: Modules) -> Any:
    """Query all brokers for the leader each time."""
    from labs.lab2_log.producer import Look  # type: ignore[attr-defined]

    class Producer(base):  # type: ignore[misc]
        def on_look(self, _: Look) -> None:
            if self.needs_metadata:
                for broker in self.config.brokers:
                    self.send(broker, m.producing.Metadata(self.next_id()))
                self.set_timer(Look(), self.config.metadata_retry)

    return Producer


def forgets_late(base: Any, m: Modules) -> Any:
    """Schedule each check for expired producers shortly after the previous one."""
    return lambda producers, horizon: base(producers, horizon - 50_000)


def dealt_by_hash(base: Any, m: Modules) -> Any:
    """Choose a partition separately for each record without a key."""

    class Sticky(base):  # type: ignore[misc]
        def choose(self, available: Any, count: int, size: int, draw: int) -> int:
            choices = available or range(count)
            return int(choices[hashing.partition_of(draw.to_bytes(4, "big"), len(choices))])

    return Sticky


@pytest.mark.parametrize(
    ("replaces", "variant"),
    [
        ("accumulator:window", two_at_a_time),
        ("producer:Producer", knows_nothing),
        ("producer:Producer", hears_the_last_only),
        ("accumulator:next_to_send", oldest_first),
        ("producer:Producer", asks_everybody),
        ("producers:expire", forgets_late),
        ("partitioner:Sticky", dealt_by_hash),
    ],
    ids=lambda value: getattr(value, "__name__", ""),
)
def test_unusual_correct_implementations_pass(lab: Lab, replaces: str, variant: Variant) -> None:
    m = modules("2", "reference")
    assert not missed(graded(lab, "F", replaces, lambda base: variant(base, m), runs=12))
