"""A node's process: start, event loop, end.

Theory of operation. The process inherits one socket, the channel to its supervisor, and reads a
:class:`~distlab.live.wire.child_protocol.StartNode` from it. It imports its program, forks its job host while it has no
threads, opens its sockets, reports its endpoint, and waits for ``Begin``.

Each turn of the loop handles events in this order: control messages (a peer must be known before its first message is),
completed syncs, jobs, due timers, and a batch of messages. Handlers run one at a time, to their end. The messages and
syncs of one turn are sent and carried out together. A process that hosts several nodes inherits one channel for each,
and :mod:`distlab.live.process.scheduler` interleaves their turns.

An exception in a handler ends the process: an ``EnvironmentFault`` as a stop, any other one as an error of the program,
with a report that shows the program's own lines.
"""

from __future__ import annotations

import os
import socket
import sys
import time
from collections import deque
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Final, NoReturn

import msgspec
import zmq

from distlab.core.codec import decoder
from distlab.core.errors import (
    BadValue,
    EnvironmentFault,
    ScenarioError,
    UnhandledValue,
    headline,
)
from distlab.core.job import Job
from distlab.core.node import Node
from distlab.core.overlay import inherited, overlay
from distlab.core.values import MS, Address, Message
from distlab.live.process import scheduler
from distlab.live.process.context import LiveContext
from distlab.live.process.jobhost import SharedState, start_host
from distlab.live.process.jobs import JobError, Jobs, Running
from distlab.live.process.shared_poller import SharedPoller
from distlab.live.records.error_report import report
from distlab.live.records.portable import class_path, found, from_json, to_json
from distlab.live.records.run_folder import PrintLog
from distlab.live.system.file_locks import lock_until_exit
from distlab.live.system.machine import offer
from distlab.live.system.parent_death import watch
from distlab.live.wire import child_protocol as protocol
from distlab.live.wire.envelope import (
    ACCEPT,
    CLOSE,
    CONNECT,
    CREDIT,
    DATAGRAM,
    ECHO,
    FLIPPED,
    MARK,
    STREAM,
    Blob,
    Envelope,
    Frame,
)
from distlab.trace import Kind

_BATCH: Final = 256
"""The number of messages handled per loop iteration. The last packet is always handled completely."""
_FRESH: Final = 1 * MS
"""Microseconds after which datagrams are flushed while a batch of messages is being handled."""
_HOUR_MS: Final = 3_600_000
"""The maximum poll timeout, in milliseconds. The operating system rejects timeouts of many days."""


preloaded: dict[str, protocol.Layers] = {}
"""The overlays with which the fork server has imported a lab, if it has."""


def prepare() -> None:
    """Import the modules that every node needs. This runs once, in the fork server."""
    offer()


def begin(channel: int, errors: int, parent_pipe: int, *more_channels: int) -> NoReturn:
    """Redirect all output to the file ``errors`` and run the node. This runs in a child of the fork server."""
    os.dup2(errors, 1)
    os.dup2(errors, 2)
    main(channel, parent_pipe, *more_channels)


def main(fileno: int, parent_pipe: int, *more_filenos: int) -> NoReturn:
    """Run the proxy, or one node for each channel to the supervisor. ``parent_pipe`` closes when the supervisor
    exits.
    """
    channel = protocol.Channel(socket.socket(fileno=fileno), protocol.ToChild)
    spec = _next_word(channel)
    if isinstance(spec, protocol.StartProxy):
        from distlab.live.wire.proxy import run_proxy

        watch(parent_pipe)
        run_proxy(spec, channel)
    # With the proxy, even messages within a process go through it, so that network faults reach them.
    is_in_memory = bool(more_filenos) and not spec.transport.proxy
    poller = zmq.Poller() if spec.transport.proxy else SharedPoller()
    nodes = [NodeLoop(spec, channel, parent_pipe, poller, is_first=True)]
    for other in more_filenos:
        channel = protocol.Channel(socket.socket(fileno=other), protocol.ToChild)
        nodes.append(NodeLoop(_next_word(channel), channel, parent_pipe, poller, is_first=False))
    if is_in_memory:
        inboxes = {node.address: node.transport.inbox for node in nodes}
        for node in nodes:
            node.transport.local_inboxes = inboxes
    scheduler.run(nodes, poller)


def _next_word(channel: protocol.Channel) -> Any:
    while True:
        for message in channel.messages():
            return message
        channel.receive()
        if channel.is_over:
            os._exit(0)


def set_up_imports(program: protocol.Program) -> None:
    """Give this process the supervisor's search path and overlays. Modules of other overlays are discarded."""
    sys.path[:] = program.search
    os.chdir(program.cwd)
    if not all(_fits(layers, program.overlays.get(name)) for name, layers in preloaded.items()):
        forget_labs()  # for example, a file was saved while the two processes were loading it
    for package, layers in program.overlays.items():
        if preloaded.get(package) != layers:
            pins = {name: Path(path) for name, path in layers.pins.items()}
            # The lab's definition refers to the classes of its provided modules.
            imported = [name.removeprefix(f"{package}.") for name in sys.modules]
            keep = imported if package in preloaded else ()
            overlay(package, [Path(folder) for folder in layers.folders], pins, keep)
        inherited.add(package)


def _fits(loaded: protocol.Layers, wanted: protocol.Layers | None) -> bool:
    """Return whether an overlay is the wanted one, or has only its first directory, that of the provided modules."""
    return wanted is not None and loaded in (wanted, protocol.Layers(wanted.folders[:1], {}))


def forget_labs() -> None:
    preloaded.clear()
    for name in [name for name in sys.modules if name.partition(".")[0] in ("grading", "labs")]:
        del sys.modules[name]


def _program(spec: protocol.StartNode) -> type[Node]:
    program = found(spec.program.path)
    if not (isinstance(program, type) and issubclass(program, Node)):
        raise ScenarioError(f"{spec.program.path} is not a Node")
    return program


class NodeLoop:
    """The event loop of one incarnation of a node."""

    def __init__(
        self,
        spec: protocol.StartNode,
        channel: protocol.Channel,
        parent_pipe: int,
        poller: Any,
        is_first: bool,
    ) -> None:
        self._spec = spec
        self.address = Address(spec.address)
        self._channel = channel
        self._asks: deque[protocol.Ask] = deque()
        self._handling: Any = "its import"
        self._has_started = False
        shared_state = SharedState()
        try:
            if spec.locks_disk:
                lock_until_exit(Path(spec.folder) / "lock")
            if is_first:
                set_up_imports(spec.program)
            program = _program(spec)
            config = spec.config and decoder(found(spec.config_class)).decode(spec.config)
            host = None
            if any(issubclass(cls, Job) for cls in program.handlers):
                host = start_host(spec, shared_state)
            watch(parent_pipe)
            self._context = LiveContext(spec, config, program, channel, shared_state)
            self._context.handle_control = self._handle_control
            self._node = program()
        except Exception as error:
            self.raised(error)
        self.transport = self._context.transport
        files = channel, self._context.syncer, self._context.mailbox
        self._filenos = [file.fileno() for file in files]
        for source in (self.transport.incoming, *self._filenos):
            poller.register(source, zmq.POLLIN)
        self._context.mailbox.register = partial(poller.register, flags=zmq.POLLIN)
        if host is not None:
            self._context.jobs = Jobs(host, shared_state, poller, self._job_ended, self._job_about)
        self._handlers: dict[type, tuple[Callable[..., None], int]] = {
            cls: (getattr(self._node, name), count)
            for cls, (name, count) in program.handlers.items()
        }
        self._messages = {
            str(cls.__struct_config__.tag).encode(): (
                *self._handlers[cls], decoder(cls).decode, class_path(cls)
            )
            for cls in program.handlers
            if issubclass(cls, Message)
        }  # fmt: skip
        self._width = len(program.state_fields) + 2  # the state fields, plus config and _context

    # -- main loop ----------------------------------------------------------------------------------------------------

    def announce(self) -> None:
        self._channel.send(protocol.Ready(self.transport.endpoint))

    def wait_for_begin(self) -> None:
        context = self._context
        while not isinstance(message := _next_word(self._channel), protocol.Begin):
            self._handle_control(message)
        context.begin_run(message.epoch)
        self._recorder = context.recorder
        self._stdout = PrintLog(context.log)

    def start(self) -> None:
        context = self._context
        sys.stdout = self._stdout
        self._node.attach(context)
        event = self._recorder.note(Kind.START, self._spec.role)
        context.event = event
        context.about_to("start", "")
        self._handling = "its start"
        self._handle(event, self._node.on_start)
        self._has_started = True

    def prepare_to_wait(self) -> int:
        """Send the turn's messages and start its syncs. Return the milliseconds until the next timer or retry."""
        context, transport = self._context, self.transport
        transport.flush()
        # A run that records results may be judged, so an unexpectedly slow sync must not block its loop.
        if Kind.RETURN not in self._recorder.record and context.syncer.try_inline():
            context.take_syncs()
            transport.flush()
        context.syncer.begin()
        self._handle_all_control()  # poll does not report messages that are already buffered
        if context.pending or self._asks or transport.may_have_packets:
            return 0
        if transport.is_backed_up:
            return 1
        if (due := context.timers.next_due()) is None:
            return _HOUR_MS
        return min(max(0, -((self._recorder.now() - due) // 1000)), _HOUR_MS)

    def handle_ready(self, ready: dict[Any, int]) -> None:
        """Handle the due timers, and the events of the sources that a poll has found ready."""
        context, transport = self._context, self.transport
        sys.stdout = self._stdout
        channel, syncer, mailbox = self._filenos
        if channel in ready:
            self._receive_control()
        if syncer in ready:
            context.take_syncs()
        if context.jobs is not None:
            context.jobs.listen(ready)
        self._handle_pending()
        self._fire()
        while self._asks:
            self._ask(self._asks.popleft())
        if mailbox in ready:
            for work in context.mailbox.take():
                self._handle(0, work)
        for fileno, work in context.mailbox.watched:
            if fileno in ready:
                self._handle(0, work)
        if transport.may_have_packets or transport.incoming in ready:
            self._receive(transport.receive())
        if transport.is_backed_up:
            transport.send_backlog()
        context.sessions.give_credit()

    def handle_inbox(self) -> None:
        """Handle the messages from the nodes of the same process."""
        sys.stdout = self._stdout
        self._receive([self.transport.take_inbox()])
        self._context.sessions.give_credit()

    # -- events ---------------------------------------------------------------------------------------------------

    def _handle(self, event: int, handler: Callable[..., None], *arguments: Any) -> None:
        """Run a handler; ``event`` becomes the cause of its effects."""
        context = self._context
        context.event, context.handler_time = event, self._recorder.now()
        handler(*arguments)
        context.handler_time = None
        if len(vars(self._node)) > self._width:
            self._node._distlab_state()  # raises, and names the undeclared attribute
        if cost := context.self_faults.cost:
            time.sleep(cost)

    def _receive(self, packets: Iterable[Sequence[Frame]]) -> None:
        context, recorder = self._context, self._recorder
        transport, timers = context.transport, context.timers
        stale = recorder.now() + _FRESH
        handled = 0
        for frames in packets:
            for envelope, blob in frames:
                sender = transport.members[envelope.source]
                if envelope.source_incarnation > transport.newest[sender]:
                    self._catch_up(sender, envelope.source_incarnation)
                if envelope.kind == DATAGRAM:
                    self._deliver(sender, envelope, blob)
                elif envelope.kind == MARK:
                    transport.send(ECHO, sender, b"", sequence=envelope.sequence)
                elif envelope.kind == ECHO and sender in context.repeats:
                    context.repeats[sender].echoed(envelope.sequence, recorder.now())
                else:
                    self._take_session_frame(sender, envelope, blob)
                if context.pending:
                    self._handle_pending()
                now = recorder.now()
                if timers.may_be_due(now):
                    self._fire()
                if now >= stale:
                    transport.flush()
                    stale = now + _FRESH
            handled += len(frames)
            if handled >= _BATCH:
                return

    def _take_session_frame(self, sender: Address, envelope: Envelope, blob: Blob) -> None:
        sessions, session = self._context.sessions, envelope.session
        if envelope.kind == STREAM:
            ours = sessions.arrived(sender, session, envelope.sequence)
            if ours is None:
                self._context.transport.drops["session over"] += 1
            else:
                self._deliver(sender, envelope, blob)
                sessions.handled(ours)
        elif envelope.kind == CREDIT:
            sessions.credited(sender, session, envelope.sequence)
        elif envelope.kind == CONNECT:
            sessions.asked(sender, envelope.source_incarnation, session)
        elif envelope.kind == ACCEPT:
            sessions.accepted(sender, session)
        elif envelope.kind == CLOSE and session:
            sessions.closed(sender, session)
        elif envelope.kind == CLOSE:
            sessions.lost(sender, envelope.source_incarnation)

    def _deliver(self, sender: Address, envelope: Envelope, blob: Blob) -> None:
        entry = self._messages.get(envelope.name)
        if entry is None:
            name = envelope.name.decode(errors="replace")
            self._handling = f"a {name} from {sender}"
            raise UnhandledValue(
                f"{self._context.program.__name__} has no handler for {name} (from {sender})"
            )
        handler, count, decode, path = entry
        try:
            message = decode(blob)
        except (msgspec.DecodeError, UnicodeDecodeError) as error:
            self._undecodable(sender, envelope, blob, error)
            return
        event = self._recorder.note_message(Kind.DELIVER, path, blob, envelope.cause, sender)
        if path in self._spec.observed_deliveries:
            self._context.observer.note(Kind.DELIVER, sender, path, blob)
        self._handling = message
        self._handle(event, handler, *(message, sender)[:count])

    def _undecodable(
        self, sender: Address, envelope: Envelope, blob: Blob, error: Exception
    ) -> None:
        """Drop a message that a fault has corrupted. Any other undecodable message is an error of its sender."""
        name = envelope.name.decode(errors="replace")
        if not envelope.flags & FLIPPED:
            self._handling = f"a {name} from {sender}"
            raise BadValue(f"{sender} sent a {name} whose fields do not fit its class: {error}")
        self._context.transport.drops["garbled"] += 1
        self._recorder.note(Kind.DROP, (bytes(blob), "garbled"), envelope.cause, sender)

    def _fire(self) -> None:
        timers = self._context.timers
        for _ in range(_BATCH):
            due = timers.pop_due(self._recorder.now())
            if due is None:
                return
            timer, cause = due
            event = self._recorder.note(Kind.TIMER, timer, cause)
            handler, count = self._handlers[type(timer)]
            self._handling = timer
            self._handle(event, handler, *(timer,)[:count])
            self._handle_pending()

    def _handle_pending(self) -> None:
        pending, node, note = self._context.pending, self._node, self._recorder.note
        while pending:
            kind, what = pending.popleft()
            if kind in (Kind.CONNECT, Kind.DISCONNECT):
                peer, session = what
                self._context.sessions.learned(kind, peer, session)
                handler = node.on_connect if kind == Kind.CONNECT else node.on_disconnect
                self._handling = f"{handler.__name__}({peer!r})"
                self._handle(note(kind, None, 0, peer), handler, peer)
            elif kind == Kind.SYNC_FAILED:
                paths = what.request.paths
                self._handling = f"on_sync_failed({', '.join(paths)!r})"
                event = note(kind, paths, what.request.event)
                self._handle(event, node.on_sync_failed, ", ".join(paths), what.error)
            elif kind == Kind.JOB_END:
                running, outcome = what
                if self._context.retire(running):
                    job = self._handling = running.job
                    event = note(kind, (job, outcome), running.started)
                    handler, count = self._handlers[type(job)]
                    self._handle(event, handler, *(job, outcome)[:count])

    def _ask(self, message: protocol.Ask) -> None:
        operation = from_json(message.operation)
        self._handling = operation
        entry = self._handlers.get(type(operation))
        if entry is None:
            raise ScenarioError(
                f"{self._context.program.__name__} does not handle {type(operation).__name__}"
            )
        handler, count = entry
        event = self._recorder.note(Kind.CALL, (message.ticket, operation))
        self._context.unanswered.add(message.ticket)
        self._handle(event, handler, *(operation, message.ticket)[:count])
        self._handle_pending()

    # -- jobs -----------------------------------------------------------------------------------------------------

    def _job_ended(self, running: Running, outcome: Any) -> None:
        self._context.pending.append((Kind.JOB_END, (running, outcome)))

    def _job_about(self, running: Running, verb: str, what: str) -> None:
        self._channel.send(protocol.AboutTo(verb, what, running.slot + 1))

    # -- the supervisor -------------------------------------------------------------------------------------------

    def _receive_control(self) -> None:
        self._channel.receive()
        self._handle_all_control()
        if self._channel.is_over:
            os._exit(0)

    def _handle_all_control(self) -> None:
        for message in self._channel.messages():
            self._handle_control(message)

    def _catch_up(self, peer: Address, incarnation: int) -> None:
        """Wait for the ``PeerUp`` of a sender whose first message arrived before it."""
        self._handle_all_control()
        while self._context.transport.newest[peer] < incarnation:
            self._receive_control()

    def _handle_control(self, message: Any) -> None:
        context = self._context
        match message:
            case protocol.PeerUp(address, incarnation, endpoint):
                context.peer_up(Address(address), incarnation, endpoint)
            case protocol.PeerDown(address, incarnation):
                context.transport.peer_down(Address(address), incarnation)
                # Otherwise, the proxy closes the sessions (Network.lost).
                if not self._spec.transport.proxy:
                    context.sessions.lost(Address(address), incarnation)
            case protocol.Ask():
                self._asks.append(message)
            case protocol.Probe(number):
                self._probe(number)
            case protocol.Observe() if self._has_started:
                context.observer.answer(message, self._node, context.outbox)
            case protocol.Watch(watched):
                context.watched = watched
            case protocol.Proceed(token) if token and context.jobs is not None:
                context.jobs.proceed(token - 1)
            case protocol.ApplyFault(action, over):
                context.self_faults.apply_fault(action, over)
            case protocol.EndFaults():
                context.self_faults.end_faults()

    def _probe(self, number: int) -> None:
        context = self._context
        interrupted = self._handling
        self._handling = "probe()"
        value = self._node.probe() if self._has_started else None  # on_start may still be blocked
        if value is not None:
            self._recorder.note(Kind.PROBE, value)
        transport = context.transport
        figures = protocol.Figures(
            transport.messages_in, transport.messages_out, transport.bytes_in, transport.bytes_out,
            dict(transport.drops), len(context.jobs or ()), len(context.outbox),
        )  # fmt: skip
        self._channel.send(protocol.ProbeReply(number, to_json(value), figures))
        self._handling = interrupted

    # -- the end --------------------------------------------------------------------------------------------------

    def raised(self, error: BaseException) -> NoReturn:
        """Report an exception that the program did not catch, and end the process."""
        if isinstance(error, EnvironmentFault):
            self._recorder.note(Kind.STOP, headline(error), self._context.event)
            self._channel.send(protocol.Ended(headline(error)))
        elif isinstance(error, JobError):
            self._channel.send(protocol.Ended(str(error), error.report, error.error))
        else:
            text = report(error, str(self._handling)[:300])
            self._channel.send(protocol.Ended(headline(error), text, type(error).__name__))
        os._exit(1)
