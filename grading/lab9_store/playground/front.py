"""A machine's Redis ports. The front is a client of the store, and performs the requests of its connections.

The client library retries a request until it has a result, so a change of leader or owner only delays the reply.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from typing import Final

from msgspec import Struct

from distlab.core import MS, SECOND, Address, Outcome, Timer
from distlab.grade.playground import ports
from grading.lab9_store.playground.backoff import Backoff
from grading.lab9_store.playground.connection import Connection
from grading.lab9_store.playground.data_commands import Call
from grading.lab9_store.playground.host import guest_of
from grading.lab9_store.playground.members import GROUPS, MACHINES, front_of, log_of, replica_of
from grading.lab9_store.playground.operations import OperationConnection, Redis
from grading.lab9_store.playground.resp import Error
from grading.lab9_store.playground.session import GATEWAY, Session
from grading.lab9_store.playground.state_view import MachineStatus, ReplicaStatus
from grading.lab9_store.playground.topology import Topology
from labs.lab9_store.client import Pending
from labs.lab9_store.entries import Phase
from labs.lab9_store.integrity import CheckedClient
from labs.lab9_store.protocol import BUSY, Reply, Result, StoreConfig
from labs.lab9_store.replica import Replica
from labs.lab9_store.storage import Storage

MAX_CONNECTIONS: Final = 500
MAX_BUFFERED: Final = 128 << 20
"""The bytes of requests and replies above which the front closes the connections that hold the most."""
MAX_CALLS: Final = 256
MAX_CALL_BYTES: Final = 2 << 20
"""The number of calls in flight, and the bytes of their values, at which further calls wait."""
_TICK: Final = 100 * MS
_SILENCE: Final = SECOND
"""The time without a status after which another machine counts as down."""
_STARTS: Final = "named-starts"
_BOOTSTRAP: Final = 0
"""The token of the request that assigns the partitions of a new store."""


class FrontConfig(StoreConfig, frozen=True, kw_only=True):
    ports: dict[Address, dict[str, int]]


class FrontStart(Struct, frozen=True):
    """A record in ``_STARTS``. A front that has lost that file picks a new name, so no request looks like a retry."""

    name: str


class FrontTick(Timer, frozen=True):
    """Fires when the front should send its status and check its connections."""


class ContinueConnections(Timer, frozen=True):
    """Fires when the connections that have used up their turn may continue."""


class RetryBusy(Timer, frozen=True):
    """Fires soon after a ``BUSY``, because a key is usually locked for much less than ``config.retry``."""


class BackoffOver(Timer, frozen=True):
    token: int


class Wave(Struct):
    """The concurrent calls of one connection."""

    connection: Connection
    calls: list[Call]
    size: int
    first_token: int = 0
    results: dict[int, Result] = {}


class Front(CheckedClient):
    config: FrontConfig

    machine: Address
    listening: ports.Ports
    connections: dict[Connection, Wave | None]
    """The open connections, each with its latest wave."""
    paused_connections: dict[Connection, None]
    queued_waves: deque[Wave]
    waves: dict[int, Wave]
    """The wave of each call in flight, by token."""
    call_bytes: int
    backoff: Backoff
    next_token: int
    is_retry_due: bool
    has_bootstrapped: bool
    statuses: dict[Address, tuple[MachineStatus, int]]
    """The latest status of each machine, and the time at which it arrived."""
    topology: Topology
    session_name: str

    def on_start(self) -> None:
        super().on_start()
        starts = self.disk.recover(_STARTS, FrontStart)
        self.session_name = starts[0].name if starts else f"{self.random.getrandbits(48):x}"
        self.disk.append(_STARTS, FrontStart(self.session_name))
        self.disk.sync(_STARTS, "/")
        self._seq = len(starts) * 10**12
        guest = guest_of(self)
        self.machine, self.statuses, self.backoff = guest.host.address, {}, Backoff()
        self.connections, self.paused_connections = {}, {}
        self.queued_waves, self.waves, self.call_bytes, self.next_token = deque(), {}, 0, 1
        self.is_retry_due = self.has_bootstrapped = False
        self.listening = ports.Ports(self.config.ports[self.machine], self._accept, guest.watch)
        self.on_front_tick()

    def _next_id(self) -> tuple[str, int]:
        session, seq = super()._next_id()
        return f"{self.session_name}/{session.rpartition('/')[2]}", seq

    def on_front_tick(self) -> None:
        self.set_timer(FrontTick(), _TICK)
        self.refresh_layout()
        is_new = self.layout.number > 0 and not any(self.layout.targets)
        if is_new and self.machine == MACHINES[0] and not self.has_bootstrapped:
            self.has_bootstrapped = True
            self.administer(_BOOTSTRAP, GROUPS)
        status = self.probe()
        self.on_machine_status(status)
        for machine in MACHINES:
            if machine != self.machine:
                self.send(front_of(machine), status)
        self._enforce_limits()

    # -- the status -------------------------------------------------------------------------------------

    def probe(self) -> MachineStatus:
        replicas = {group.name: self._status_of(group.name) for group in self.config.groups}
        own_ports = self.config.ports[self.machine]
        return MachineStatus(self.machine, own_ports, len(self.connections), self.layout, replicas)

    def _status_of(self, group: str) -> ReplicaStatus:
        guests = guest_of(self).host.guests
        node = guests[replica_of(group, self.machine)].node
        log = guests[log_of(group, self.machine)].node.probe()
        assert isinstance(node, Replica)
        tables, baselines = 0, []
        if isinstance(node, Storage):
            tables = len(node.manifest.paths())
            baselines = [
                (files.partition, files.baseline.version, files.baseline.checksum)
                for files in node.manifest.tablets
                if files.baseline.version
                and node.partitions[files.partition].phase is Phase.SERVING
            ]
        state = node.term, node.applied, node.is_suspended
        return ReplicaStatus(
            *state, log.released, log.size, log.raft_entries, tables, tuple(baselines)
        )

    def on_machine_status(self, status: MachineStatus) -> None:
        self.statuses[status.machine] = status, self.monotonic()
        running = self.running_machines()
        self.topology = Topology(self.machine, self.config.ports, self.layout, running)

    def running_machines(self) -> list[MachineStatus]:
        since = self.monotonic() - _SILENCE
        return [
            status
            for machine, (status, arrived) in sorted(self.statuses.items())
            if arrived > since or machine == self.machine
        ]

    # -- connections ------------------------------------------------------------------------------------

    def _accept(self, port_name: str, stream: ports.Stream) -> None:
        self._admit(Connection(self, stream, Session(self, port_name)))

    def run_operation(self, operation: Redis, finish: Callable[[Outcome], None]) -> None:
        connection = OperationConnection(self, Session(self, GATEWAY), finish)
        self._admit(connection)
        connection.run(operation)

    def _admit(self, connection: Connection) -> None:
        self.connections[connection] = None
        if len(self.connections) > MAX_CONNECTIONS:
            ended = (each for each in self.connections if each.has_input_ended)
            next(ended, connection).close(Error("ERR max number of clients reached"))

    def forget(self, connection: Connection) -> None:
        self.abandon_calls(connection)
        del self.connections[connection]

    def continue_later(self, connection: Connection) -> None:
        if not self.paused_connections:
            self.set_timer(ContinueConnections(), 1 * MS)
        self.paused_connections[connection] = None

    def on_continue_connections(self) -> None:
        paused, self.paused_connections = self.paused_connections, {}
        for connection in paused:
            connection.progressed()

    def _enforce_limits(self) -> None:
        now = self.monotonic()
        for connection in list(self.connections):
            connection.check_deadline(now)
        while sum(connection.size for connection in self.connections) > MAX_BUFFERED:
            largest = max(self.connections, key=lambda connection: connection.size)
            largest.close(Error("OOM the clients' requests and replies need too much memory"))

    # -- calls to the store -----------------------------------------------------------------------------

    def start_calls(self, connection: Connection, calls: list[Call]) -> None:
        self.connections[connection] = wave = Wave(connection, calls, _size_of(calls[0]))
        self.queued_waves.append(wave)
        self._start_queued_waves()

    def abandon_calls(self, connection: Connection) -> None:
        """Stop retrying the connection's calls. A write that is in flight may still take effect."""
        if (wave := self.connections[connection]) is None:
            return
        self.connections[connection] = None
        if not wave.first_token:
            self.queued_waves.remove(wave)
            return
        for session, pending in list(self.pending.items()):
            if self.waves.get(pending.token) is wave:
                del self.pending[session]
                self._idle_sessions.append(session)
        for number in range(len(wave.calls)):
            self.waves.pop(wave.first_token + number, None)
        self.call_bytes -= wave.size
        self._start_queued_waves()

    def back_off(self, token: int, attempt: int) -> None:
        """Complete the call after a random time, whose maximum doubles with each attempt."""
        self.set_timer(BackoffOver(token), self.random.randrange(2 * MS << min(attempt, 6)))

    def on_backoff_over(self, timer: BackoffOver) -> None:
        self.completed(timer.token, Result())

    def _send(self, pending: Pending, is_retry: bool) -> None:
        if not is_retry or self.backoff.try_attempt(pending.call.seq, self.monotonic()):
            super()._send(pending, is_retry)

    def on_reply(self, reply: Reply, server: Address) -> None:
        super().on_reply(reply, server)
        if reply.result == BUSY and not self.is_retry_due:
            self.is_retry_due = True
            self.set_timer(RetryBusy(), 5 * MS)

    def on_retry_busy(self) -> None:
        self.is_retry_due = False
        self.on_check_retries()

    def completed(self, token: int, result: Result) -> None:
        if (wave := self.waves.pop(token, None)) is None:
            return
        wave.results[token] = result
        if len(wave.results) == len(wave.calls):
            self.call_bytes -= wave.size
            self.connections[wave.connection] = None
            wave.connection.resume([wave.results[each] for each in sorted(wave.results)])
        self._start_queued_waves()

    def _start_queued_waves(self) -> None:
        while (
            self.queued_waves and len(self.waves) < MAX_CALLS and self.call_bytes < MAX_CALL_BYTES
        ):
            wave = self.queued_waves.popleft()
            wave.first_token = self.next_token
            self.next_token += len(wave.calls)
            self.call_bytes += wave.size
            for token, (method, *arguments) in enumerate(wave.calls, wave.first_token):
                self.waves[token] = wave
                getattr(self, method)(token, *arguments)


def _size_of(call: Call) -> int:
    """Return the bytes of the values that a call writes."""
    if call[0] == "commit":
        return sum(len(value or b"") for _, value in call[-1])
    return len(call[-1] or b"") if call[0] == "submit" else 0
