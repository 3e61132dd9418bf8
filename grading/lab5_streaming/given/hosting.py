"""The base class of all tasks, which manages a subtask's sessions and its operator. This file is provided.

A task opens a session to each downstream task and creates its operator. In part 5A1, you add the two ends of a
channel (``channels.py``) and the loop that connects them (``task.py``).

Your code can use these members:

* ``readable()`` returns the input channels that may be read now, in a fixed order.
* ``handle(channel, element)`` passes an element that you took from an input queue to the operator.
* ``poll()`` makes a source's operator emit its next batch or finish.
* ``transmit(channel, element)`` sends an element or a ``Credit`` on a channel.
* ``busy`` is true while the operator is working. The base class calls ``run`` when the operator is done.
* ``is_over`` is true once all inputs have ended, or once a source has no more records.

The base class calls these methods of yours:

* ``emit(records, tag)`` is called when the operator emits records.
* ``broadcast(element)`` is called to send an element on every output channel.
* ``arrived(channel, element)`` is called when an element arrives.
* ``granted(channel, batches)`` is called when credit arrives.
* ``run()`` is called when the task may be able to make progress.

Later parts extend the task through subclasses:

* Part 5B overrides ``handle`` for ``Watermark`` and ``Status``, and ``context`` to give operators timers.
* Part 5C saves an operator's state when the job stops, and restores it when the job restarts.
* Part 5D overrides ``handle`` for ``Barrier``, and ``readable`` to block channels. Unaligned checkpoints store
  the ``queue`` of both ends of a channel. ``lifecycle.py`` restarts the job after a failure.

A node runs one handler at a time, so a snapshot never interrupts ``poll``. A source's saved offset therefore
always matches the records that it has emitted.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from msgspec import structs

from distlab.core import MS, Address, Message, Node
from labs.lab5_streaming.operators import Operator, build
from labs.lab5_streaming.stream import (
    Barrier,
    Batch,
    Channel,
    Credit,
    Element,
    Ended,
    EndOfInput,
    Read,
    Reconnect,
    Records,
    Resume,
    Status,
    TaskConfig,
    Watermark,
    Written,
)

RETRY = 20 * MS
END_OF_TIME = 2**62


class TaskBase(Node):
    """Opens the sessions to other tasks, creates the operator, and passes elements to it."""

    config: TaskConfig
    inputs: dict[Channel, Any]
    """The receiving end (an ``Input``) of each incoming channel."""
    outputs: dict[Channel, Any]
    """The sending end (an ``Output``) of each outgoing channel."""
    operator: Operator
    ended: set[Channel]
    open: set[Address]
    """The tasks with which this task has an open session."""
    busy: bool
    is_over: bool

    def on_start(self) -> None:
        config = self.config
        self.open_channels()
        self.ended, self.open = set(), set()
        self.busy = self.is_over = False
        self.operator = self.create_task_operator()
        self.operator.open(self.context(self.address))
        for target in dict.fromkeys(channel.peer for channel in self.outputs):
            self.connect(target)
        if config.is_source:
            self.set_timer(Resume(), 0)

    # -- Sessions -------------------------------------------------------------------------------------

    def on_connect(self, peer: Address) -> None:
        self.open.add(peer)
        for channel, end in self.inputs.items():
            if channel.peer == peer:
                self.transmit(channel, Credit(end.grant()))

    def on_disconnect(self, peer: Address) -> None:
        if peer in self.open:  # elements in flight may be lost, so the whole job must restart
            self.stop(f"the session with {peer} is lost")
        self.set_timer(Reconnect(peer), RETRY)

    def on_reconnect(self, timer: Reconnect) -> None:
        self.connect(timer.peer)

    def transmit(self, channel: Channel, element: Any) -> None:
        """Send an element or a ``Credit`` on ``channel`` immediately, without queueing it."""
        self.send(channel.peer, structs.replace(element, edge=channel.edge))

    def on_batch(self, batch: Batch, sender: Address) -> None:
        self.arrived(Channel(batch.edge, sender), batch)

    def on_end_of_input(self, end: EndOfInput, sender: Address) -> None:
        self.arrived(Channel(end.edge, sender), end)

    def on_watermark(self, watermark: Watermark, sender: Address) -> None:
        self.arrived(Channel(watermark.edge, sender), watermark)

    def on_status(self, status: Status, sender: Address) -> None:
        self.arrived(Channel(status.edge, sender), status)

    def on_barrier(self, barrier: Barrier, sender: Address) -> None:
        self.arrived(Channel(barrier.edge, sender), barrier)

    def on_credit(self, credit: Credit, sender: Address) -> None:
        self.granted(Channel(credit.edge, sender), credit.batches)

    # -- The operator ---------------------------------------------------------------------------------

    def create_task_operator(self) -> Operator:
        return build(self.config.operator, self.config.arguments)

    def context(self, sender: Address) -> Hosted:
        """Return the context to pass to the operator for an element from ``sender``."""
        return Hosted(self, sender)

    def readable(self) -> list[Channel]:
        """Return the input channels that may be read now. Part 5D overrides this method to block channels."""
        return list(self.inputs)

    def handle(self, channel: Channel, element: Element) -> None:
        """Process an element that has been taken from the input queue of ``channel``."""
        context = self.context(channel.peer)
        match element:
            case Batch(records=records):
                self.operator.on_records(context, records, channel.edge)
                self.stay_busy_for(self.operator.pace)
            case EndOfInput():
                self.ended.add(channel)
                # After a recovery, an EndOfInput that the restored snapshot already includes may arrive again.
                if len(self.ended) == len(self.inputs) and not self.is_over:
                    self.finish_up(context)

    def poll(self) -> None:
        context = self.context(self.address)
        wait = self.operator.poll(context)
        if wait is None:
            self.finish_up(context)
        else:
            self.stay_busy_for(wait)

    def finish_up(self, context: Hosted) -> None:
        self.is_over = True
        self.operator.on_end(context)
        # In a job with event time (part 5B), a source without watermarks would keep all windows open forever.
        is_timed_source = self.config.is_source and hasattr(context, "watch")
        if is_timed_source and not self.operator.ends_event_time:
            self.broadcast(Watermark(END_OF_TIME))
        self.broadcast(EndOfInput())

    def stay_busy_for(self, pace: int) -> None:
        if pace:
            self.busy = True
            self.set_timer(Resume(), pace)

    def on_resume(self, timer: Resume) -> None:
        self.busy = False
        self.run()

    # -- Methods that task.py implements --------------------------------------------------------------

    def open_channels(self) -> None:
        raise NotImplementedError

    def emit(self, records: Records, tag: str = "") -> None:
        raise NotImplementedError

    def broadcast(self, element: Element) -> None:
        raise NotImplementedError

    def arrived(self, channel: Channel, element: Element) -> None:
        raise NotImplementedError

    def granted(self, channel: Channel, batches: int) -> None:
        raise NotImplementedError

    def run(self) -> None:
        raise NotImplementedError


@dataclass
class Hosted:
    """The context through which an operator uses its task."""

    task: Any
    sender: Address

    @property
    def subtask(self) -> int:
        return int(self.task.config.subtask)

    @property
    def parallelism(self) -> int:
        return int(self.task.config.parallelism)

    def emit(self, records: Records, tag: str = "") -> None:
        self.task.emit(records, tag)

    def tell(self, message: Message) -> None:
        self.task.send(self.task.config.console, message)

    def now(self) -> int:
        return int(self.task.now())


class Console(Node):
    """A node that represents the outside world. It ignores its messages, which the grader reads from the trace."""

    def on_read(self, read: Read) -> None:
        """Accept a source's report of the records that it has read."""

    def on_written(self, written: Written) -> None:
        """Accept a sink's report of the records that it has written."""

    def on_ended(self, ended: Ended) -> None:
        """Accept a sink's report that it has finished."""
