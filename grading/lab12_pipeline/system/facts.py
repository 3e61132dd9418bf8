"""The totals that a run's input must produce, and the totals that are in the topic and in the table at its end."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Any

from distlab.core import Address
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.trace import Event, Kind
from grading.lab12_pipeline.system.cluster import config_of
from grading.lab12_pipeline.system.model import PARTITIONS
from labs.lab12_pipeline import events
from labs.lab12_pipeline.deployment import Checkpoint
from labs.lab12_pipeline.events import Order, Rule, Total

Key = tuple[str, int]
"""A user and the start of a window."""


def true_totals(log: Iterable[events.Event], window: int) -> dict[Key, int]:
    """Apply the definition to each order separately, which is too slow for anything but a test."""
    log, totals = list(log), Counter[Key]()
    for order in log:
        if isinstance(order, Order):
            rules = [r for r in log if isinstance(r, Rule) and r.product == order.product]
            _, price = max(
                ((r.time, r.price) for r in rules if r.time <= order.time), default=(0, 0)
            )
            totals[order.user, order.time // window * window] += order.quantity * price
    return dict(totals)


def committed(view: Any) -> list[Total]:
    """Return the totals that a reader of committed data sees in the probe of part 4F's partition."""
    found, pending = list[Total](), dict[int, list[str]]()
    for batch in view.batches:
        if batch.offset >= view.last_stable_offset:
            break
        if not batch.control:
            pending.setdefault(batch.producer.id, []).extend(batch.values)
        elif (lines := pending.pop(batch.producer.id, [])) and batch.control == "COMMIT":
            found += map(Total.parse, lines)
    return found


def totals_in(message: Any) -> list[Total]:
    """Return the totals of a command, or of a batch that a task of the operator ``totals`` has sent."""
    if (records := getattr(message, "records", None)) is not None:
        return [
            Total(*row) for row in zip(records.keys, records.times, records.values, strict=True)
        ]
    return list(getattr(message, "totals", ()))


def is_a(event: Event, name: str) -> bool:
    """Return whether the event's message is of this class. Lab 5 is imported only when a cluster is built."""
    return type(event.what).__name__ == name


class Facts:
    def __init__(self, run: Run) -> None:
        self.config = config_of(run.scenario)
        log, latest = [], [0] * len(PARTITIONS)
        for entry in run.history:
            log.append(event := events.parse(entry.operation.value))
            latest[entry.operation.partition] = max(latest[entry.operation.partition], event.time)
        self.log = log
        self.watermark = min(latest) - self.config.disorder
        """The watermark when all the input has been read."""
        self.all_totals = true_totals(log, self.config.window)
        self.closed = {
            key: amount
            for key, amount in self.all_totals.items()
            if key[1] + self.config.window <= self.watermark
        }
        sends = (e for e in run.trace.of(Kind.SEND) if "totals-" in e.node and is_a(e, "Batch"))
        self.emitted = [(total, event) for event in sends for total in totals_in(event.what)]
        self.outputs: dict[str, list[Total]] = {}
        """The contents of each output whose node is running at the end."""
        if (partition := run.probes.get(Address("partition"))) is not None:
            self.outputs["topic"] = committed(partition)
        if (table := run.probes.get(Address("table"))) is not None:
            self.outputs["table"] = list(table.rows)
        self.completions = completions(run)
        """The event that stored each complete checkpoint's marker."""


def _completions(run: Run) -> Iterator[tuple[Checkpoint, Event]]:
    for event in run.trace.of(Kind.STORE):
        verb, key, result = event.what
        if verb == "put_if_absent" and result and "/complete/" in key:
            attempt, _, number = key.removeprefix("attempt-").split("/")
            yield Checkpoint(int(attempt), int(number)), event


@once_per_run
def completions(run: Run) -> dict[Checkpoint, Event]:
    return dict(_completions(run))


facts = once_per_run(Facts)


def name_of(key: Key) -> str:
    return f"the total of {key[0]} for the window at {key[1]}"
