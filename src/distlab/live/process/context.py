"""Carries out a live node's effects: messages, timers, jobs, and disk and store operations.

:class:`LiveContext` belongs to the event loop in :mod:`distlab.live.process.node`, and all handlers run in that
loop's thread. Three things block the thread: a store call after a pending sync, canceling a job, and an effect
that triggers a planned fault.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterator
from functools import partial
from itertools import count
from pathlib import Path
from random import Random
from typing import Any, Final

from distlab.core.codec import encode
from distlab.core.errors import (
    BadValue,
    DiskError,
    Halt,
    UnhandledValue,
)
from distlab.core.job import Job
from distlab.core.node import Node
from distlab.core.values import (
    Address,
    Fail,
    Info,
    Message,
    Ok,
    Operation,
    Outcome,
    SessionMessage,
    Ticket,
    Timer,
)
from distlab.live.process.jobhost import SharedState
from distlab.live.process.jobs import Jobs, Running
from distlab.live.process.mailbox import Mailbox
from distlab.live.process.observer import Observer
from distlab.live.process.self_faults import SelfFaults
from distlab.live.process.timers import DetectorTimers, Timers
from distlab.live.records.portable import class_path, to_json
from distlab.live.records.recorder import Recorder
from distlab.live.records.run_folder import log_to, stream
from distlab.live.storage.disk import LiveDisk, Mark
from distlab.live.storage.inventory import STORE, Inventory
from distlab.live.storage.outbox import Outbox
from distlab.live.storage.store import FolderStore
from distlab.live.storage.syncer import Completed, Syncer
from distlab.live.storage.tickets import DurableTickets
from distlab.live.wire.child_protocol import AboutTo, Channel, Ended, Proceed, Returned, StartNode
from distlab.live.wire.envelope import DATAGRAM, MARK, STREAM, Blob, Envelope
from distlab.live.wire.repeats import Repeats
from distlab.live.wire.sessions import Session, Sessions
from distlab.live.wire.transport import Transport
from distlab.trace import Kind

_TICKETS: Final = 1 << 32
"""In a run that keeps no data, the tickets of process n start at ``n * _TICKETS``. The supervisor is process 0."""


class LiveContext:
    """Implements :class:`~distlab.core.context.Context`, and owns the node's disk."""

    def __init__(
        self,
        spec: StartNode,
        config: Any,
        program: type[Node],
        channel: Channel,
        shared_state: SharedState,
    ) -> None:
        self.address = Address(spec.address)
        self.config = config
        self.spec = spec
        self.program = program
        self.channel = channel
        self.transport = Transport(spec.transport, self.address, spec.incarnation, self._dropped)
        self.sessions = Sessions(self.address, self._reply, self._tell)
        is_detector = spec.pacing and spec.address in spec.pacing.detectors
        self.timers = DetectorTimers() if is_detector else Timers()
        self.repeats: dict[str, Repeats] = {}
        self.mailbox = Mailbox()
        self.syncer = Syncer()
        self.outbox = Outbox()
        self.jobs: Jobs | None = None
        """The node's jobs, or None if the program has none."""
        self.self_faults = SelfFaults(self.syncer, shared_state, self._kill_job)
        self.pending: deque[tuple[str, Any]] = deque()
        """The kind and details of each event that the loop delivers to the node after the current handler."""
        self.event = 0
        """Id of the event being handled: the cause of its effects."""
        self.handler_time: int | None = None
        """The time at which the running handler started, or None between handlers."""
        self.unanswered: set[int] = set()
        """Tickets of this client's unfinished operations."""
        self.watched = list(spec.watched)
        self.handle_control: Callable[[Any], None] = lambda message: None
        """Handles a control message that arrives while :meth:`about_to` waits for ``Proceed``."""
        self._names: dict[type, tuple[bytes, str]] = {}
        self._random: Random | None = None
        self._tickets: Iterator[int] = count(spec.process * _TICKETS + 1)
        if spec.tickets_in:
            self._tickets = DurableTickets(Path(spec.tickets_in))

    def begin_run(self, epoch: int) -> None:
        """Open the trace, the log, the disk and the store. ``epoch`` is the run's start time, in nanoseconds."""
        spec, folder = self.spec, Path(self.spec.folder)
        self.recorder = Recorder(
            Path(spec.events) / f"{spec.address}.{spec.incarnation}.jsonl",
            spec.process << 16,
            spec.address,
            spec.incarnation,
            spec.record,
            epoch,
        )
        self.observer = Observer(self.channel, self.recorder.now)
        self.log = log_to(folder / "log", self.recorder, lambda: self.event)
        listed = Inventory.if_kept(spec.inventories, spec.address, folder / "disk")
        self.disk = LiveDisk(
            folder / "disk", self, spec.capacity, shared=self.jobs is not None, inventory=listed
        )
        mounts = {at: Path(path) for at, path in spec.mounts.items()}
        listed = Inventory.if_kept(spec.inventories, STORE, Path(spec.store))
        self.store = FolderStore(Path(spec.store), mounts, self._before_store, self._stored, listed)

    # -- messages -------------------------------------------------------------------------------------------------

    def send(self, to: Address, message: Message) -> None:
        if not isinstance(message, Message):
            raise BadValue(f"send takes a Message, not {message!r}")
        blob = encode(message)
        cls = type(message)
        if to not in self.transport.newest:
            raise BadValue(f"there is no node {to!r}; there are {', '.join(self.transport.newest)}")
        if isinstance(message, SessionMessage):
            session, number = self.sessions.take_place(to, len(blob), cls.__name__)
            self.outbox.in_order(self._stream, session, number, cls, blob, self.event)
        else:
            self.outbox.in_order(self._dispatch, to, cls, blob, self.event)

    def _dispatch(self, to: Address, cls: type, blob: bytes, cause: int) -> None:
        if self.watched:
            self.about_to("send", cls.__name__)
        name, path = self._names.get(cls) or self._name(cls)
        sent = self.recorder.note_message(Kind.SEND, path, blob, cause, to)
        if path in self.spec.observed_sends:
            self.observer.note(Kind.SEND, to, path, blob)
        if repeats := self.repeats.get(to):
            repeats.send(blob, name, sent, self.recorder.now())
        else:
            self.transport.send(DATAGRAM, to, blob, name, sent)

    def peer_up(self, peer: Address, incarnation: int, endpoint: str) -> None:
        transport = self.transport
        transport.peer_up(peer, incarnation, endpoint)
        if self.spec.pacing and peer not in transport.local_inboxes:
            self.repeats[peer] = Repeats(
                {tag.encode() for tag in self.spec.pacing.heartbeats},
                partial(transport.send, DATAGRAM, peer),
                partial(self._reply, MARK, peer, 0),
            )

    def _stream(self, session: Session, number: int, cls: type, blob: bytes, cause: int) -> None:
        if self.watched:
            self.about_to("send", cls.__name__)
        peer = session.peer
        name, path = self._names.get(cls) or self._name(cls)
        sent = self.recorder.note_message(Kind.SEND, path, blob, cause, peer)
        if path in self.spec.observed_sends:
            self.observer.note(Kind.SEND, peer, path, blob)
        if self.sessions.is_current(session):
            self.transport.send(STREAM, peer, blob, name, sent, session.id, number)
        else:
            self.recorder.note_drop(path, blob, "disconnected", sent, self.address, peer)

    def _dropped(self, envelope: Envelope, blob: Blob, why: str) -> None:
        path = next((path for name, path in self._names.values() if name == envelope.name), "")
        to = self.transport.members[envelope.to]
        self.recorder.note_drop(path, blob, why, envelope.cause, self.address, to)

    def _name(self, cls: type) -> tuple[bytes, str]:
        tag = str(cls.__struct_config__.tag)  # type: ignore[attr-defined]
        self._names[cls] = tag.encode(), class_path(cls)
        return self._names[cls]

    # -- sessions -------------------------------------------------------------------------------------------------

    def connect(self, peer: Address) -> None:
        if peer not in self.transport.newest:
            raise BadValue(
                f"there is no node {peer!r}; there are {', '.join(self.transport.newest)}"
            )
        if peer == self.address:
            raise BadValue(f"{peer} asks for a session with itself")
        self.outbox.in_order(self._connect, peer)

    def _connect(self, peer: Address) -> None:
        self.sessions.connect(peer, self.transport.incarnation_of(peer))

    def disconnect(self, peer: Address) -> None:
        self.outbox.in_order(self.sessions.disconnect, peer)

    def _reply(self, kind: int, peer: Address, session: int, sequence: int = 0) -> None:
        self.transport.send(kind, peer, b"", session=session, sequence=sequence)

    def _tell(self, kind: str, peer: Address, session: Session | None) -> None:
        self.pending.append((kind, (peer, session)))

    # -- timers and jobs ------------------------------------------------------------------------------------------

    def set_timer(self, timer: Timer, after: int) -> None:
        self._must_handle(timer, Timer, "sets {!r} as a timer but has no handler for it")
        if type(after) is not int or after < 0:
            raise BadValue(
                f"set_timer({timer!r}, {after!r}): a duration is a whole number of microseconds, 0 or more"
            )
        self.timers.set(timer, self.recorder.now() + after, self.event)

    def cancel_timer(self, timer: Timer) -> None:
        self.timers.cancel(timer)

    def run_job(self, job: Job) -> None:
        self._must_handle(job, Job, "runs {!r} as a job but has no handler for its end")
        self.about_to("job", type(job).__name__)
        if self.jobs is not None and job not in self.jobs:
            started = self.recorder.note(Kind.JOB, job, self.event)
            self.jobs.start(job, started, self.recorder.epoch, self.watched)

    def cancel_job(self, job: Job) -> None:
        if self.jobs is not None:
            self.jobs.cancel(job)

    def retire(self, running: Running) -> bool:
        """Remove a finished job just before its node is notified. Return False if the node has canceled it."""
        return self.jobs is not None and self.jobs.retire(running)

    def _kill_job(self) -> None:
        if self.jobs is not None:
            self.jobs.kill_oldest()

    def _must_handle(self, value: Any, kind: type, else_it: str) -> None:
        if not isinstance(value, kind) or type(value) not in self.program.handlers:
            raise UnhandledValue(f"{self.program.__name__} {else_it.format(value)}")

    # -- operations, clocks, the end ------------------------------------------------------------------------------

    def begin(self, operation: Operation) -> Ticket:
        if not isinstance(operation, Operation):
            raise BadValue(f"begin takes an Operation, not {operation!r}")
        ticket = Ticket(next(self._tickets))
        self.recorder.note(Kind.CALL, (ticket, operation), self.event)
        self.unanswered.add(ticket)
        return ticket

    def finish(self, ticket: Ticket, outcome: Outcome) -> None:
        if ticket not in self.unanswered:
            raise BadValue(
                f"finish({ticket!r}, ...): this client has no open operation of that ticket"
            )
        if not isinstance(outcome, (Ok, Fail, Info)):
            raise BadValue(
                f"finish({ticket!r}, {outcome!r}): an outcome is Ok(...), Fail(...) or Info(...)"
            )
        encode(outcome)
        self.unanswered.discard(ticket)
        self.outbox.in_order(self._finish, ticket, outcome, self.event)

    def _finish(self, ticket: Ticket, outcome: Outcome, cause: int) -> None:
        self.about_to("finish", type(outcome).__name__)
        self.recorder.note(Kind.RETURN, (ticket, outcome), cause)
        self.channel.send(Returned(ticket, to_json(outcome)))

    def now(self) -> int:
        return self.self_faults.now()

    def monotonic(self) -> int:
        # As in the simulator, the clock stands still in a handler. Otherwise, a deadline could pass between two
        # readings, so that the handler neither acts on it nor sets a timer for it.
        return self.recorder.now() if self.handler_time is None else self.handler_time

    @property
    def random(self) -> Random:
        if self._random is None:
            self._random = stream(self.spec.seed, "node", self.address, self.spec.incarnation)
        return self._random

    def stop(self, reason: str) -> None:
        self.recorder.note(Kind.STOP, reason, self.event)
        self.channel.send(Ended(reason))
        raise Halt(reason)

    # -- watched effects ------------------------------------------------------------------------------------------

    def about_to(self, verb: str, what: str) -> None:
        """If a planned fault waits for this effect, notify the supervisor and block until it allows the effect."""
        if self.watched and any(v == verb and what.startswith(w) for v, w in self.watched):
            self.transport.flush()  # earlier effects must happen before the fault
            self.channel.send(AboutTo(verb, what, 0))
            while not self._may_proceed():
                self.channel.receive()
                if self.channel.is_over:
                    raise Halt("the supervisor is gone")

    def _may_proceed(self) -> bool:
        for message in self.channel.messages():
            if isinstance(message, Proceed) and message.token == 0:
                return True
            self.handle_control(message)
        return False

    # -- Owner of the disk ----------------------------------------------------------------------------------------

    def before_read(self, path: str) -> None:
        self.self_faults.before_read(path)

    def before_append(self, path: str) -> None:
        self.self_faults.before_append(path)

    def before_sync(self, path: str) -> None:
        self.about_to("sync", path)

    def wrote(self, verb: str, path: str, size: int) -> None:
        self.recorder.note(Kind.WRITE, (verb, path, size), self.event)

    def sync(self, paths: tuple[str, ...], marks: list[Mark]) -> None:
        asked = self.recorder.note(Kind.SYNC, paths, self.event)
        self.outbox.barrier(self.syncer.ask(paths, marks, asked))

    def take_syncs(self) -> list[Completed]:
        """Release the effects that waited for completed syncs; returns the syncs that failed."""
        failed = []
        for done in self.syncer.completed():
            number, paths, marks, asked = done.request
            if done.error:
                self.pending.append((Kind.SYNC_FAILED, done))
                for dropped in self.outbox.failed(number):
                    if isinstance(dropped[0], Session):  # a lost message ends its session
                        self.sessions.give_up(dropped[0])
                failed.append(done)
            else:
                self.disk.synced(marks)
                self.recorder.note(Kind.SYNCED, paths, asked)
                self.outbox.done(number)
        return failed

    # -- the shared store -----------------------------------------------------------------------------------------

    def _before_store(self, key: str) -> None:
        self.about_to("store", key)
        if not self.outbox.is_clear:
            self.syncer.wait()
            if failed := self.take_syncs():
                paths = ", ".join(failed[0].request.paths)
                raise DiskError(f"sync of {paths} failed before this call: {failed[0].error}")

    def _stored(self, verb: str, key: str, result: bool) -> None:
        self.recorder.note(Kind.STORE, (verb, key, result), self.event)
