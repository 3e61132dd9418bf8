"""The lab 5 judges accept unusual but correct implementations, and reject programs that do no useful work."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from msgspec import structs

from distlab.grade.lab import Lab
from distlab.grader.reports.result import State
from tests.labs.late import LATE, Say, late
from tests.labs.variants import graded, missed
from tests.sizes import size

Variant = Callable[[Any], Any]
"""A function that builds a variant from a class or function of the reference."""
RIGHT: dict[str, tuple[str, str, Variant]] = {}
"""Maps each name to (part, replaced definition, variant)."""
WRONG: dict[str, tuple[str, str, Variant, str]] = {}
"""Like ``RIGHT``, but also with the promise that the variant must violate."""


def right(code: str, replaces: str) -> Callable[[Variant], None]:
    return lambda variant: RIGHT.update({variant.__name__: (code, replaces, variant)})


def wrong(code: str, replaces: str, breaks: str) -> Callable[[Variant], None]:
    return lambda variant: WRONG.update({variant.__name__: (code, replaces, variant, breaks)})


# -- unusual, and right -------------------------------------------------------------------------------


@right("A1", "task:Task")
def backwards(base: Any) -> Any:
    """Poll the inputs from last to first."""

    class Task(base):  # type: ignore[misc]
        def next_input(self) -> Any:
            filled = [channel for channel in self.readable() if self.inputs[channel].queue]
            earlier = [
                c for c in filled if self.last_read_channel is None or c < self.last_read_channel
            ]
            return max(earlier or filled, default=None)

    return Task


@right("A2", "spout:Spout")
def patient(base: Any) -> Any:
    """Ignore ``Failed`` messages and rely on the timeout."""
    from labs.lab5_streaming.tuples import Failed

    class Spout(base):  # type: ignore[misc]
        def on_failed(self, failed: Failed) -> None:
            pass

    return Spout


@right("B1", "watermarks:Valve")
def awake_to_the_end(base: Any) -> Any:
    """Do not report idle status when one input has ended and the others are idle."""

    class Valve(base):  # type: ignore[misc]
        def is_idle(self) -> bool:
            return len(self.idle) == self.inputs

        def advance_watermark(self) -> Any:
            is_waiting = self.ended and len(self.idle | self.ended) == self.inputs
            return [] if is_waiting else super().advance_watermark()

    return Valve


@right("B1", "watermarks:Valve")
def forgets_the_ended(base: Any) -> Any:
    """When all other inputs are idle, advance to their highest watermark and ignore inputs that have ended."""

    class Valve(base):  # type: ignore[misc]
        def advance_watermark(self) -> Any:
            marks, self.input_watermarks = self.input_watermarks, [*self.input_watermarks]
            for ended in self.ended:
                self.input_watermarks[ended] = min(marks)
            said = super().advance_watermark()
            self.input_watermarks = marks
            return said

    return Valve


@right("B2", "windows:WindowOperator")
def in_any_order(base: Any) -> Any:
    """Emit a window's elements in ID order."""

    class WindowOperator(base):  # type: ignore[misc]
        def result(self, key: Any, window: Any, ids: Any) -> Any:
            return super().result(key, window, sorted(ids, reverse=True))

    return WindowOperator


@right("D2", "coordinator:Coordinator")
def from_beginning_to_beginning(base: Any) -> Any:
    """Counts the interval from the beginning of a checkpoint, not from its end."""
    from labs.lab5_streaming.checkpoints import Interval

    class Coordinator(base):  # type: ignore[misc]
        begun: int

        def on_interval(self, timer: Interval) -> None:
            self.begun = self.monotonic()
            super().on_interval(timer)

        def complete(self) -> None:
            super().complete()
            if not self.all_finished:
                due = self.begun + self.config.interval
                self.set_timer(Interval(), max(0, due - self.monotonic()))

    return Coordinator


@right("D2", "coordinator:Coordinator")
def keeps_the_last_two(base: Any) -> Any:
    """Keep the last two complete checkpoints."""
    from labs.lab5_streaming.checkpoints import complete_prefix, job_prefix, number_of

    class Coordinator(base):  # type: ignore[misc]
        def complete(self) -> None:
            job = self.config.job
            done = [number_of(key) for key in self.store.keys(complete_prefix(job))]
            kept = {k: self.store.get(k) for k in self.store.keys(job_prefix(job))}
            super().complete()
            for key, blob in kept.items():
                if number_of(key) == max(done, default=0):
                    self.store.put_if_absent(key, blob)

    return Coordinator


@right("D3", "unaligned:UnalignedTask")
def stores_batch_by_batch(base: Any) -> Any:
    """Store in-flight records in batches of one record each."""
    from labs.lab5_streaming.checkpoints import Snapshot
    from labs.lab5_streaming.stream import Batch

    class UnalignedTask(base):  # type: ignore[misc]
        def store_task_snapshot(self, checkpoint: int, snapshot: Snapshot) -> None:
            inputs = []
            for channel, element in snapshot.inputs:
                if isinstance(element, Batch):
                    records = element.records
                    parts = [records.pick([place]) for place in range(len(records))]
                    inputs += [(channel, Batch(part, element.edge)) for part in parts]
                else:
                    inputs.append((channel, element))
            super().store_task_snapshot(checkpoint, structs.replace(snapshot, inputs=tuple(inputs)))

    return UnalignedTask


@right("C1", "state:StateStore")
def copies(base: Any) -> Any:
    """Gives elements a copy of the broadcast state, in which they may write what they like."""

    class StateStore(base):  # type: ignore[misc]
        def shared(self, name: str, may_write: bool) -> Any:
            entries = super().shared(name, may_write)
            return entries if may_write else dict(entries)

    return StateStore


@right("C1", "state:redistribute")
def deals_in_blocks(base: Any) -> Any:
    """Cuts split lists into blocks that are as long as each other, or one longer."""

    def redistribute(saved: Any, parallelism: int) -> Any:
        shares = base(saved, parallelism)
        for name in sorted({name for one in saved for name in one.split}):
            items = [item for one in saved for item in one.split.get(name, ())]
            edges = [len(items) * n // parallelism for n in range(parallelism + 1)]
            shares = [
                structs.replace(share, split={**share.split, name: items[edges[n] : edges[n + 1]]})
                for n, share in enumerate(shares)
            ]
        return shares

    return redistribute


@right("C2", "joins:Serving")
def waits_by_model(base: Any) -> Any:
    """Queue all requests for one model as one item, and answer the newest first."""

    class Serving(base):  # type: ignore[misc]
        def on_element(self, here: Any, value: Any) -> None:
            if value[1] in here.shared("models"):
                super().on_element(here, value)
                return
            waiting = here.split("waiting")
            mine = next((item for item in waiting if item[0] == value[1]), None)
            if mine is None:
                waiting.append([value[1], [value]])
            else:
                mine[1].append(value)

        def on_broadcast(self, here: Any, value: Any) -> None:
            waiting = here.split("waiting")
            held = [item for item in waiting if item[0] == value[0]]
            waiting[:] = [item for item in waiting if item[0] != value[0]]
            super().on_broadcast(here, value)
            for _, requests in held:
                for request in reversed(requests):
                    self.on_element(here, request)

    return Serving


@right("D1", "barriers:BarrierTask")
def ended_is_at_the_cut(base: Any) -> Any:
    """Do not wait for the barrier of an input that has ended, because no record can precede that barrier."""
    from labs.lab5_streaming.stream import Barrier

    class BarrierTask(base):  # type: ignore[misc]
        def handle(self, channel: Any, element: Any) -> None:
            waits = self.alignment
            is_first = isinstance(element, Barrier) and element.checkpoint > waits.checkpoint
            super().handle(channel, element)
            if is_first and waits.barrier_channels:
                for ended in sorted(self.ended - {channel}):
                    if waits.barrier(ended, element.checkpoint):
                        self.snapshot_and_forward_barrier(element.checkpoint)

    return BarrierTask


@right("D1", "barriers:BarrierTask")
def stores_in_the_background(base: Any) -> Any:
    """Store the snapshot asynchronously, and acknowledge it a few milliseconds later."""
    from distlab.core import Timer
    from labs.lab5_streaming.checkpoints import Snapshot, copy_of

    class Upload(Timer, frozen=True):
        checkpoint: int

    class BarrierTask(base):  # type: ignore[misc]
        parts: dict[int, Snapshot]

        def open_channels(self) -> None:
            super().open_channels()
            self.parts = {}

        def store_task_snapshot(self, checkpoint: int, snapshot: Snapshot) -> None:
            self.parts[checkpoint] = structs.replace(snapshot, state=copy_of(snapshot.state))
            self.set_timer(Upload(checkpoint), 3_000)

        def on_upload(self, upload: Upload) -> None:
            super().store_task_snapshot(upload.checkpoint, self.parts.pop(upload.checkpoint))

    return BarrierTask


@right("C2", "joins:Join")
def sweeps_late(base: Any) -> Any:
    """Keeps orders and payments a little longer than it must, and sweeps them with one timer."""

    class Join(base):  # type: ignore[misc]
        def on_element(self, here: Any, value: Any) -> None:
            super().on_element(here, value)
            here.set_timer(here.time + self.before + self.after, "both")

        def on_due(self, here: Any, what: str) -> None:
            if what == "both":
                time = here.time
                here.time = time - self.before
                super().on_due(here, "order")
                here.time = time - self.after
                super().on_due(here, "payment")

    return Join


@right("C2", "joins:Join")
def one_moment_longer(base: Any) -> Any:
    """Keeps an order one moment longer than it must."""

    class Join(base):  # type: ignore[misc]
        def on_element(self, here: Any, value: Any) -> None:
            set_timer = here.set_timer
            here.set_timer = lambda at, what: set_timer(at + 1, what)
            super().on_element(here, value)
            here.set_timer = set_timer

        def on_due(self, here: Any, what: str) -> None:
            here.time -= 1
            super().on_due(here, what)
            here.time += 1

    return Join


@right("E1", "sinks:TransactionalSink")
def a_year(base: Any) -> Any:
    """Use a very long transaction timeout, and name each transaction after the next checkpoint."""

    class TransactionalSink(base):  # type: ignore[misc]
        def begin(self, context: Any) -> None:
            self.current = f"{context.subtask}-for-{context.checkpoint + 1}"
            self.outside.begin(self.current, 365 * 24 * 3600 * 1_000_000)

    return TransactionalSink


@right("E1", "sinks:TransactionalSink")
def begins_when_needed(base: Any) -> Any:
    """Opens a transaction when there is something to write."""

    class TransactionalSink(base):  # type: ignore[misc]
        def begin(self, context: Any) -> None:
            self.current = ""

        def on_records(self, context: Any, records: Any, edge: int) -> None:
            if not self.current:
                super().begin(context)
            super().on_records(context, records, edge)

        def snapshot(self, context: Any) -> Any:
            return super().snapshot(context) if self.current else self.prepared

    return TransactionalSink


@right("E2", "sources:HybridSource")
def takes_turns(base: Any) -> Any:
    """Reads one partition at a time."""

    class HybridSource(base):  # type: ignore[misc]
        turn: int = 0

        def advance(self, context: Any, partition: int) -> bool:
            mine = sorted(self.positions)
            has_turn = partition == mine[self.turn % len(mine)]
            return has_turn and bool(super().advance(context, partition))

        def poll(self, context: Any) -> int | None:
            wait: int | None = None
            for _ in range(max(1, len(self.positions))):
                self.turn += 1
                wait = super().poll(context)
                if wait is None or wait == 1:
                    break
            return wait

    return HybridSource


@right("E2", "sources:HybridSource")
def by_the_dozen(base: Any) -> Any:
    """Reads many records at a time."""

    class HybridSource(base):  # type: ignore[misc]
        def open(self, context: Any) -> None:
            super().open(context)
            self.size = 12

    return HybridSource


# -- programs that are wrong even without faults ------------------------------------------------------


@wrong("A1", "task:Task", "CH-S1")
def only_the_end(base: Any) -> Any:
    """Emits nothing, and ends in time."""

    class Task(base):  # type: ignore[misc]
        def emit(self, records: Any, tag: str = "") -> None:
            pass

    return Task


@wrong("A2", "spout:Spout", "SM-S1")
def answers_at_once(base: Any) -> Any:
    """Return Ok before doing any work."""
    from distlab.core import Ok, Ticket
    from labs.lab5_streaming.tuples import Emit

    class Spout(base):  # type: ignore[misc]
        def on_emit(self, op: Emit, ticket: Ticket) -> None:
            self.finish(ticket, Ok())

    return Spout


@wrong("B1", "watermarks:SourceClock", "ST-L2")
def says_nothing(base: Any) -> Any:
    """Emit only the final watermark, which is trivially safe."""

    class SourceClock(base):  # type: ignore[misc]
        def seen(self, partition: int, times: Any, now: int) -> Any:
            return []

    return SourceClock


@wrong("B2", "windows:WindowOperator", "ST-S5")
def all_aside(base: Any) -> Any:
    """Send every element to the side output, so that none is lost."""

    class WindowOperator(base):  # type: ignore[misc]
        def on_record(self, context: Any, key: Any, time: int, value: Any) -> None:
            context.emit(self.late_record(key, time, value), "late")

    return WindowOperator


@wrong("C1", "state:StateStore", "ST-S7")
def remembers_nothing(base: Any) -> Any:
    """Keep no state."""

    class StateStore(base):  # type: ignore[misc]
        def write(self, name: str, key: Any, value: Any) -> None:
            pass

    return StateStore


@wrong("C2", "joins:Join", "JN-S1")
def calls_all_unpaid(base: Any) -> Any:
    """Reply immediately, always with the same result."""

    class Join(base):  # type: ignore[misc]
        def on_element(self, here: Any, value: Any) -> None:
            self.unpaid(here, value)

    return Join


@wrong("C2", "joins:Serving", "JN-S2")
def talks_nonsense(base: Any) -> Any:
    """Emit invalid results."""

    class Serving(base):  # type: ignore[misc]
        def on_element(self, here: Any, value: Any) -> None:
            here.emit({"answer": [value]})

    return Serving


@wrong("D1", "barriers:BarrierTask", "ST-S2")
def tells_before_it_stores(base: Any) -> Any:
    """Acknowledge the snapshot before storing it."""
    from labs.lab5_streaming.checkpoints import Acknowledge, Snapshot, pack, part_key

    class BarrierTask(base):  # type: ignore[misc]
        def store_task_snapshot(self, checkpoint: int, snapshot: Snapshot) -> None:
            config = self.config
            blob = pack(config.job, checkpoint, self.address, snapshot)
            self.send(config.coordinator, Acknowledge(checkpoint, snapshot.is_over))
            self.store.put_if_absent(part_key(config.job, checkpoint, self.address), blob)

    return BarrierTask


@wrong("D1", "barriers:BarrierTask", "CP-S1")
def is_never_over(base: Any) -> Any:
    """Never report completion, so that checkpoints continue forever."""
    from labs.lab5_streaming.checkpoints import Acknowledge

    class BarrierTask(base):  # type: ignore[misc]
        def send(self, to: Any, message: Any) -> None:
            is_part = isinstance(message, Acknowledge)
            super().send(to, structs.replace(message, is_over=False) if is_part else message)

    return BarrierTask


@wrong("E1", "sinks:TransactionalSink", "ST-S3")
def writes_nothing(base: Any) -> Any:
    """Write nothing, which trivially avoids duplicates."""

    class TransactionalSink(base):  # type: ignore[misc]
        def on_records(self, context: Any, records: Any, edge: int) -> None:
            pass

    return TransactionalSink


@wrong("E2", "sources:HybridSource", "ST-S9")
def reads_only_the_log(base: Any) -> Any:
    """Start reading at the newest records."""

    class HybridSource(base):  # type: ignore[misc]
        def restore(self, context: Any, kept: Any) -> None:
            partitions = [p for p in self.log.partitions() if p % context.parallelism == 0]
            super().restore(context, kept or {p: [True, 0, 0] for p in partitions})

    return HybridSource


# -- the tests ----------------------------------------------------------------------------------------


@pytest.mark.parametrize("name", RIGHT)
def test_unusual_correct_implementations_pass(lab: Lab, name: str) -> None:
    code, replaces, variant = RIGHT[name]
    runs = (
        size(4, 15) if code.startswith("D") else size(15, 60)
    )  # whole jobs with restarts are slow
    result = graded(lab, code, replaces, variant, runs=runs)
    assert {p.code: p.broken.reason for p in result.promises if p.broken is not None} == {}


@pytest.mark.parametrize("name", WRONG)
def test_programs_that_do_no_useful_work_fail(lab: Lab, name: str) -> None:
    code, replaces, variant, breaks = WRONG[name]
    result = graded(lab, code, replaces, variant, runs=10)
    states = {promise.code: promise.state for promise in result.promises}
    assert states[breaks] is State.FAILED


@pytest.mark.parametrize(
    ("ahead", "reason"),
    [
        (0, "after the task had forwarded watermark"),
        (3, "must wait until the watermark of its inputs reaches"),
        (-(2**63), "no window had emitted"),
    ],
)
def test_a_task_that_sends_later_must_still_fire_its_windows_in_time(
    lab: Lab, ahead: int, reason: str
) -> None:
    def variant(base: Any) -> Any:
        from labs.lab5_streaming.stream import Watermark

        class TimedTask(base):  # type: ignore[misc]
            def advance(self, time: int) -> None:
                if self.config.name != "window":
                    super().advance(time)
                    return
                self.watermark = time
                self.broadcast(Watermark(time))
                while (due := self.timers.due(time + ahead)) is not None:
                    self.operator.on_timer(self.context(self.address), due)

        return late(TimedTask)

    assert reason in missed(graded(lab, "B1", "timed:TimedTask", variant, runs=1))["ST-S4"][1]


def test_a_click_may_be_emitted_before_its_receipt_is_reported(lab: Lab) -> None:
    def variant(base: Any) -> Any:
        from labs.lab5_streaming.functions import Heard

        class StatefulTask(late(base)):  # type: ignore[misc]
            postponed: int

            def send(self, to: Any, message: Any) -> None:
                if not isinstance(message, Heard):
                    base.send(self, to, message)
                    return
                self.postponed += 1
                self.to_say[self.postponed] = to, message
                self.set_timer(Say(self.postponed), LATE)

        return StatefulTask

    assert "ST-S8" not in missed(graded(lab, "C1", "stateful:StatefulTask", variant, runs=1))
