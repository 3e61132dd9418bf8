"""Sessions and ephemeral nodes (part B).

Theory of operation. Which sessions live is decided by the log alone, so all servers agree on it: ``Attach`` begins or
moves a session, ``Close`` and ``Expire`` end it, and its ephemeral nodes go in the same entry. Only *when* to propose
``Expire`` is a matter of clocks, and only the leader's clock counts::

    client ──Ping──> its server ──Touch, once a tick──> the leader: deadline = now + time-out
                                                          │ the deadline passes
    client <──Ended── its server <────── the log <──Expire┘

A proposal may reach the log long after it was made. So each one names what it relies on, and is checked when it is
applied: a write names its connection, an expiry its epoch. Deadlines are not in the log. A new leader has none, and
gives every session its whole time-out.
"""

from __future__ import annotations

from msgspec import Struct

from distlab.core import Address, Timer
from labs.lab6_coordination.protocol import Delete, Ended, Goodbye, Hello, Ping, Pong, Welcome
from labs.lab6_coordination.replica import Attach, Close, Expire
from labs.lab6_coordination.service import Connection, Service, Touch


# BEGIN SOLUTION 6B: what you keep of a session, and your timers
class Session(Struct):
    """A session that lives, as every server knows it from the log."""

    timeout: int
    connection: int
    """Number of its newest connection."""


class SessionTick(Timer, frozen=True):
    """Pings are to be reported, and deadlines to be checked."""


# END SOLUTION


class Sessions(Service):
    """The part of a server that keeps sessions."""

    # BEGIN SOLUTION 6B: declare your state
    sessions: dict[int, Session]
    deadlines: dict[int, int]
    """Session -> time of its expiry, by the monotonic clock. Only the leader has any."""
    pinged: set[int]
    """Sessions that have pinged this server since the last tick."""
    # END SOLUTION

    def on_start(self) -> None:
        super().on_start()
        # BEGIN SOLUTION 6B: assign your state
        self.sessions, self.deadlines, self.pinged = {}, {}, set()
        self.set_timer(SessionTick(), self.config.tick)
        # END SOLUTION

    # -- messages ---------------------------------------------------------------------------------------

    def on_hello(self, hello: Hello, client: Address) -> None:
        """A client wants a new session, or brings its session to this server."""
        # BEGIN SOLUTION 6B: handle a Hello
        self.propose(Attach(hello.session, hello.connection, hello.timeout, client))
        # END SOLUTION

    def on_goodbye(self, goodbye: Goodbye, client: Address) -> None:
        """A client ends its session, which may have left this server meanwhile."""
        # BEGIN SOLUTION 6B: handle a Goodbye
        if (connection := self.connections.get(goodbye.session)) is not None:
            self.propose(Close(goodbye.session, connection.number))
        # END SOLUTION

    def on_ping(self, ping: Ping, client: Address) -> None:
        """A client lives. Without a ``Pong`` it will try another server."""
        # BEGIN SOLUTION 6B: handle a Ping
        if ping.session in self.connections and self.has_quorum():
            self.tell(ping.session, Pong(ping.session))
            self._note_ping(ping.session)
        # END SOLUTION

    def on_touch(self, touch: Touch, server: Address) -> None:
        """Another server takes this one for the leader, and reports sessions that live."""
        # BEGIN SOLUTION 6B: handle a Touch
        for session in touch.sessions:
            self._renew(session)
        # END SOLUTION

    # -- entries of the log -----------------------------------------------------------------------------

    def is_current(self, session: int, connection: int) -> bool:
        """Whether the session lives, and this is its newest connection, as of this entry of the log."""
        # BEGIN SOLUTION 6B: say whether a connection may still write
        return session in self.sessions and self.sessions[session].connection == connection
        # END SOLUTION

    def begin_epoch(self) -> None:
        """``self.leader`` and ``self.epoch`` have just changed."""
        # BEGIN SOLUTION 6B: take office, or leave it
        self.deadlines = {}
        for session in self.sessions:
            self._set_deadline(session)
        # END SOLUTION

    def apply_attach(self, attach: Attach, is_mine: bool) -> None:
        """Begin a session, move it, or find it ended. ``is_mine``: the ``Hello`` came to this server."""
        # BEGIN SOLUTION 6B: apply an Attach
        session = attach.session or self.zxid
        if not attach.session:
            self.sessions[session] = Session(attach.timeout, 0)
        if session not in self.sessions:
            if is_mine and attach.client in self.clients:
                self.send(attach.client, Ended(session))
        elif attach.connection > self.sessions[session].connection:
            self._move(session, Connection(attach.connection, attach.client), is_mine)
        # END SOLUTION

    def apply_close(self, close: Close) -> None:
        """End a session at its client's wish."""
        # BEGIN SOLUTION 6B: apply a Close
        if self.is_current(close.session, close.connection):
            self._end(close.session)
        # END SOLUTION

    def apply_expire(self, expire: Expire) -> None:
        """End a session by a leader's decision, which may be outdated."""
        # BEGIN SOLUTION 6B: apply an Expire
        if expire.epoch == self.epoch and expire.session in self.sessions:
            self._end(expire.session)
        # END SOLUTION

    # BEGIN SOLUTION 6B: your own helpers, and the handlers of your timers
    def on_session_tick(self) -> None:
        if self.pinged and self.leader is not None:
            self.send(self.leader, Touch(tuple(sorted(self.pinged))))
            self.pinged = set()
        now = self._clock()
        for session in [session for session, due in self.deadlines.items() if due <= now]:
            del self.deadlines[session]
            self.propose(Expire(session, self.epoch))
        self.set_timer(SessionTick(), self.config.tick)

    def _note_ping(self, session: int) -> None:
        if self.leader == self.address:
            self._renew(session)
        else:
            self.pinged.add(session)

    def _renew(self, session: int) -> None:
        """Move the deadline, unless the expiry is proposed already."""
        if session in self.deadlines:
            self._set_deadline(session)

    def _set_deadline(self, session: int) -> None:
        if self.leader == self.address:
            self.deadlines[session] = self._clock() + self.sessions[session].timeout

    def _clock(self) -> int:
        """Microseconds by a clock that nobody can set."""
        return self.monotonic()

    def _move(self, session: int, connection: Connection, is_mine: bool) -> None:
        self.sessions[session].connection = connection.number
        self._set_deadline(session)
        self.drop_connection(session)
        if is_mine:
            self.add_connection(session, connection)
            self.tell(session, Welcome(session, connection.number))

    def _end(self, session: int) -> None:
        del self.sessions[session]
        self.deadlines.pop(session, None)
        self.tell(session, Ended(session))
        self.drop_connection(session)
        self._delete_ephemerals(session)

    def _delete_ephemerals(self, session: int) -> None:
        for path in self.tree.owned_by(session):
            self.write(session, Delete(path))

    # END SOLUTION
