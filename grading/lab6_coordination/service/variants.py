"""Correct servers that behave differently from the reference. The grader must accept them all."""

from __future__ import annotations

from collections import deque

from distlab.core import MS, SessionMessage, Timer
from distlab.grade.mutants import Variants
from labs.lab6_coordination import protocol as p
from labs.lab6_coordination.replica import Attach, Change, Close, Committed, Expire, Fetch, Write
from labs.lab6_coordination.server import Server
from labs.lab6_coordination.service import Touch
from labs.lab6_coordination.sessions import SessionTick
from labs.lab6_coordination.watches import CHILDREN, NODE, Watch

variant = Variants("B")


class Flush(Timer, frozen=True):
    pass


class _Gathers(Server):
    """Buffers outgoing messages and proposals of the types in ``GATHERED`` for 20 ms, the limit of *immediately*."""

    GATHERED: tuple[type, ...] = ()
    outbox: list

    def on_start(self):
        self.outbox = []
        super().on_start()

    def send(self, to, message):
        self._gather(to, message) if isinstance(message, self.GATHERED) else super().send(
            to, message
        )

    def propose(self, change):
        self._gather(None, change) if isinstance(change, self.GATHERED) else super().propose(change)

    def _gather(self, to, what):
        if not self.outbox:
            self.set_timer(Flush(), 20 * MS)
        self.outbox.append((to, what))

    def on_disconnect(self, peer):
        self.outbox = [(to, what) for to, what in self.outbox if to != peer]
        super().on_disconnect(peer)

    def on_flush(self):
        outbox, self.outbox = self.outbox, []
        for to, what in outbox:
            super().propose(what) if to is None else super().send(to, what)


@variant(replaces="server:Server")
class GathersMessages(_Gathers):
    """Sends messages to its clients in ordered batches, up to 20 ms late."""

    GATHERED = (p.Welcome, p.Reply, p.Event, p.Pong, p.Ended)


@variant(replaces="server:Server")
class GathersProposals(_Gathers):
    """Proposes log entries in batches, up to 20 ms late."""

    GATHERED = (Attach, Write, Close, Expire)


for part in ("A2", "C1"):
    variant(replaces="server:Server", part=part, name=f"gathers-messages-{part.lower()}")(
        GathersMessages
    )
variant(replaces="server:Server", part="A2", name="gathers-writes")(GathersProposals)


@variant()
class RequestsAreSignsOfLife(Server):
    """Renews a session with each request, as ZooKeeper does."""

    def accept(self, request):
        self._note_ping(request.session)
        super().accept(request)


@variant()
class TouchesTwice(Server):
    """Reports each ping to the leader immediately, and again at the next tick."""

    def _note_ping(self, session):
        if self.leader is not None:
            self.send(self.leader, Touch((session,)))
        super()._note_ping(session)


@variant()
class TicksSlowly(Server):
    """Handles pings and session deadlines only at every second tick."""

    def on_session_tick(self):
        super().on_session_tick()
        self.set_timer(SessionTick(), 2 * self.config.tick)


@variant()
class ExpiresAgainAndAgain(Server):
    """Proposes ``Expire`` at every tick, until the entry is applied."""

    def on_session_tick(self):
        deadlines = dict(self.deadlines)
        super().on_session_tick()
        self.deadlines = deadlines


@variant()
class HangsUpAtANewEpoch(Server):
    """Disconnects all clients when a new epoch begins, as ZooKeeper does."""

    def begin_epoch(self):
        super().begin_epoch()
        for client in sorted({known.client for known in self.connections.values()}):
            self.disconnect(client)


@variant()
class RefusesWithoutQuorum(Server):
    """Disconnects a client that sends ``Hello`` while the server has no quorum."""

    def on_hello(self, hello: p.Hello, client):
        super().on_hello(hello, client) if self.has_quorum() else self.disconnect(client)


@variant(part="C1")
class ParentFirst(Server):
    """Sends the ``CHILD`` event of a change before its ``CREATED`` or ``DELETED`` event."""

    def notify(self, operation, path):
        if not isinstance(operation, p.SetData):
            self._fire(p.CHILD, p.split(path)[0], "children")
        super().notify(operation, path)


class Serve(Timer, frozen=True):
    session: int


@variant(part="A2")
class ReadsLazily(Server):
    """Replies to reads 15 ms after they arrive, or earlier if it is about to apply new entries."""

    def accept(self, request):
        requests = self.unanswered.setdefault(request.session, deque())
        if not requests:
            self.set_timer(Serve(request.session), 15 * MS)
        requests.append(request)
        if isinstance(request.operation, p.WriteOperation):
            self._propose_write(request, request.operation)

    def on_serve(self, timer: Serve):
        if timer.session in self.unanswered:
            self._reply_to_ready_reads(timer.session)

    def on_committed(self, message: Committed, sender):
        for session in self.unanswered:
            self._reply_to_ready_reads(session)
        super().on_committed(message, sender)


@variant(part="C1")
class TellsTheNewestSessionFirst(Server):
    """Notifies the watchers of a change in descending order of session ID."""

    def _fire(self, kind, path, *of):
        sessions = {session for each in of for session in self._disarm((each, path))}
        for session in sorted(sessions, reverse=True):
            self.tell(session, p.Event(session, kind, path))


@variant(part="C1")
class RestoresBackwards(Server):
    """Restores the watches in ``SetWatches`` in reverse order."""

    def restore_watches(self, session, operation):
        lists = (paths[::-1] for paths in (operation.data, operation.absent, operation.children))
        super().restore_watches(session, p.SetWatches(operation.zxid, *lists))


@variant(part="A2")
class HangsReadsOnTheirWrite(Server):
    """Stores a waiting read with the write before it, instead of in a queue of requests."""

    behind: dict[int, dict[int, list[p.Request]]]

    def on_start(self) -> None:
        self.behind = {}
        super().on_start()

    def accept(self, request: p.Request) -> None:
        session, operation = request.session, request.operation
        writes = self.behind.setdefault(session, {})
        if isinstance(operation, p.WriteOperation):
            writes[request.xid] = []
            self._propose_write(request, operation)
        elif writes:
            writes[next(reversed(writes))].append(request)
        else:
            self._reply(session, request.xid, self.read(session, operation))

    def execute(self, write: Write) -> None:
        session = write.session
        self._reply(session, write.xid, self.write(session, write.operation))
        for read in self.behind.get(session, {}).pop(write.xid, ()):
            self._reply(session, read.xid, self.read(session, read.operation))  # type: ignore[arg-type]

    def forget_requests(self, session: int) -> None:
        self.behind.pop(session, None)

    def _reply(self, session: int, xid: int, result: p.Result) -> None:
        self.tell(session, p.Reply(session, xid, self.zxid, result))


@variant(part="A2")
class SharesEqualReads(Server):
    """Caches the result of its last read without a watch, and reuses it for identical reads at the same zxid."""

    last_read: tuple[int, p.ReadOperation, p.Result] | None

    def on_start(self) -> None:
        self.last_read = None
        super().on_start()

    def read(self, session: int, operation: p.ReadOperation) -> p.Result:
        if isinstance(operation, p.SetWatches) or operation.watch:
            return super().read(session, operation)
        if self.last_read is None or self.last_read[:2] != (self.zxid, operation):
            self.last_read = self.zxid, operation, super().read(session, operation)
        return self.last_read[2]


@variant(part="A2")
class AsksTheLogForNews(Server):
    """Sends ``Fetch`` to the log when a read has to wait, in case the entry that it waits for was lost."""

    def accept(self, request: p.Request) -> None:
        super().accept(request)
        if isinstance(request.operation, p.ReadOperation) and self.unanswered[request.session]:
            self.send(self.config.log[0], Fetch(self.zxid))


@variant(part="A2")
class SparesTheLogDeadWrites(Server):
    """Buffers writes for 10 ms, and drops those whose connection has ended by then. They need no reply."""

    held: list[Write]

    def on_start(self) -> None:
        self.held = []
        super().on_start()

    def propose(self, change: Attach | Write | Close | Expire) -> None:
        if not isinstance(change, Write):
            self.on_flush()
            super().propose(change)
            return
        if not self.held:
            self.set_timer(Flush(), 10 * MS)
        self.held.append(change)

    def forget_requests(self, session: int) -> None:
        super().forget_requests(session)
        self.held = [write for write in self.held if write.session != session]

    def on_flush(self) -> None:
        held, self.held = self.held, []
        for write in held:
            super().propose(write)


@variant(part="A2")
class SweepsItsQueues(Server):
    """Empties the queue of an ended connection without removing it. A timer removes empty queues every 70 ms."""

    def on_start(self) -> None:
        super().on_start()
        self.on_flush()

    def forget_requests(self, session: int) -> None:
        self.unanswered[session] = deque()

    def on_flush(self) -> None:
        self.unanswered = {session: queue for session, queue in self.unanswered.items() if queue}
        self.set_timer(Flush(), 70 * MS)


class _HoldsEvents(Server):
    """Buffers watch events until ``on_flush``, or until it sends any other message to a client."""

    events: list[p.Event]

    def on_start(self) -> None:
        self.events = []
        super().on_start()

    def tell(self, session: int, message: SessionMessage) -> None:
        if isinstance(message, p.Event):
            self.events.append(message)
        else:
            self.on_flush()
            super().tell(session, message)

    def forget_watches(self, session: int) -> None:
        super().forget_watches(session)
        self.events = [event for event in self.events if event.session != session]

    def on_flush(self) -> None:
        events, self.events = self.events, []
        for event in events:
            super().tell(event.session, event)


@variant(part="C1", replaces="server:Server")
class EventsRideWithReplies(_HoldsEvents):
    """Buffers events until the next reply, for at most 15 ms. It drops them if their connection ends first."""

    def notify(self, operation: p.Update, path: str) -> None:
        if not self.events:
            self.set_timer(Flush(), 15 * MS)
        super().notify(operation, path)


@variant(part="C1", replaces="server:Server")
class SortsTheEventsOfAnEntry(_HoldsEvents):
    """Sends the events of one zxid in descending order of path, so an expiry announces its last znode first."""

    def apply(self, change: Change, is_mine: bool) -> None:
        super().apply(change, is_mine)
        self.on_flush()

    def on_flush(self) -> None:
        self.events.sort(key=lambda event: event.path, reverse=True)
        super().on_flush()


@variant(part="C1")
class KeepsWatchesBySessionOnly(Server):
    """Has no index of watches by path. For each change, it checks the watches of every connection."""

    def _arm(self, session: int, watch: Watch) -> None:
        self.watched.setdefault(session, set()).add(watch)

    def _disarm(self, watch: Watch) -> set[int]:
        sessions = {session for session, watches in self.watched.items() if watch in watches}
        for session in sessions:
            self.watched[session].remove(watch)
        return sessions

    def forget_watches(self, session: int) -> None:
        self.watched.pop(session, None)


@variant(part="C1")
class AsksTheTreeWhatHasChanged(Server):
    """Decides which watches fire from the zxids of the znode and its parent, as it does for ``SetWatches``."""

    def notify(self, operation: p.Update, path: str) -> None:
        stat = self.tree.read(p.Exists(path)).stat
        if stat is None:
            self._fire(p.DELETED, path, NODE, CHILDREN)
        else:
            self._fire(p.CREATED if stat.czxid == self.zxid else p.CHANGED, path, NODE)
        parent = p.split(path)[0]
        if kind := self._missed_watch_event((CHILDREN, parent), True, self.zxid - 1):
            self._fire(kind, parent, CHILDREN)
