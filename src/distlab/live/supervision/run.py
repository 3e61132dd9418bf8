"""A live run: starts a cluster as processes of this machine, and controls it."""

from __future__ import annotations

import contextlib
import os
import shutil
import tempfile
import time
import weakref
from collections import Counter
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from itertools import count
from pathlib import Path
from types import TracebackType
from typing import Any, Final

from distlab.core.cluster import Cluster
from distlab.core.errors import DistlabError, HarnessBug, NoSuchFile, ScenarioError
from distlab.core.values import SECOND, Address, Operation, Outcome, Ticket
from distlab.faults import QUIET, Noise, Plan
from distlab.live.hosts.fleet import Fleet
from distlab.live.hosts.host import HostError
from distlab.live.records.portable import class_path, to_json
from distlab.live.records.recorder import Recorder, merged
from distlab.live.storage.disk_checks import DiskChecks
from distlab.live.storage.store import FolderStore
from distlab.live.storage.tickets import DurableTickets
from distlab.live.supervision.launch_spec import LaunchSpec
from distlab.live.supervision.observations import Observations
from distlab.live.supervision.probes import Roles
from distlab.live.supervision.slot import Failure, Slot
from distlab.live.supervision.status import Row, table
from distlab.live.supervision.supervisor import Supervisor
from distlab.live.supervision.support import needs_proxy, sharing_errors, unsupported
from distlab.live.system.rlimits import allow_many_files
from distlab.live.system.sockets import socket_folder
from distlab.live.wire import child_protocol as protocol
from distlab.live.wire.curve import new_keys
from distlab.trace import NOTICED, Trace

_START_LIMIT: Final = 60 * SECOND
_GLANCE: Final = 0.02
"""The maximum number of seconds between evaluations of the condition in :meth:`Live.wait`."""


class ProgramError(DistlabError):
    """A node's program raised an exception. The message is the error report, and ``failure`` names the node."""

    def __init__(self, failure: Failure) -> None:
        super().__init__(f"{failure.address}: {failure.report}")
        self.failure = failure


class Call:
    """An operation that was started at a client."""

    def __init__(
        self, outcomes: Mapping[int, Outcome], ticket: Ticket, refused: Container[int] = ()
    ) -> None:
        self.ticket = ticket
        self._outcomes = outcomes
        self._refused = refused

    @property
    def is_refused(self) -> bool:
        """Whether the operation failed without starting, because its client was down."""
        return self.ticket in self._refused

    @property
    def outcome(self) -> Outcome | None:
        """The operation's outcome, or None while it is pending."""
        return self._outcomes.get(self.ticket)


class Live:
    """One live run. Use it in a ``with`` statement, which ends all of its processes on exit.

    - ``folder`` holds the run's files and events. By default, a temporary folder is used and then removed.
    - ``bind`` is the address for TCP sockets, such as ``"127.0.0.1"``. By default, Unix sockets in a private
      folder are used. A non-local address is protected by CURVE, with keys generated for the run.
    - ``mounts`` exposes local files as objects in the store (:mod:`distlab.live.storage.store`).
    - ``proxied`` turns the fault proxy on or off. If it is None, the proxy is used when the plan needs it.
    - ``status`` is called twice per second with a status table.
    - ``fleet`` places the nodes on other machines, which have no shared store and no fault proxy.
    - Unless ``keep_going`` is set, an error in a node's program makes every wait raise :class:`ProgramError`.
    - With ``restart_killed``, a node that another program kills is restarted. Otherwise, that counts as an error.
    - ``observations`` collects what the status page draws.
    - ``disk_checks`` examines the disk of each node that restarts. The caller checks all disks before the run.
    - ``pacing`` protects a run without the fault proxy against stalls and overload.
    - ``tickets_in`` is a directory on the nodes' machine. The runs that share it never repeat a ticket.

    Each process imports its program by name, using this process's overlays and search path.
    """

    def __init__(
        self,
        cluster: Cluster,
        plan: Plan | None = None,
        noise: Noise = QUIET,
        *,
        folder: Path | None = None,
        record: frozenset[str] = NOTICED,
        roles: Roles | None = None,
        mounts: Mapping[str, Path] | None = None,
        bind: str = "",
        proxied: bool | None = None,
        status: Callable[[str], None] | None = None,
        keep_going: bool = False,
        fleet: Fleet | None = None,
        restart_killed: bool = False,
        observations: Observations | None = None,
        disk_checks: DiskChecks | None = None,
        pacing: protocol.Pacing | None = None,
        tickets_in: Path | None = None,
    ) -> None:
        self.cluster = cluster
        self.plan = plan or Plan()
        if reasons := unsupported(self.plan) + sharing_errors(cluster, self.plan):
            raise ScenarioError("\n".join(reasons))
        for member in cluster.members.values():
            class_path(member.program)  # raises if another process could not import the class
        self.noise = noise
        self.record = record
        self.observations = observations
        self._roles = roles
        self._mounts = {at: Path(path).resolve() for at, path in (mounts or {}).items()}
        self._bind = bind
        self._proxied = needs_proxy(self.plan, noise) if proxied is None else proxied
        self.pacing = None if self._proxied else pacing
        self.fleet = fleet
        if fleet and (self._proxied or mounts):
            raise ScenarioError("network faults and mounts need a run on one machine")
        self._status = status
        self._keep_going = keep_going
        self._restart_killed = restart_killed
        self._disk_checks = disk_checks
        self._kept = folder
        self.tickets_in = tickets_in.absolute() if tickets_in else None
        self._tickets = DurableTickets(self.tickets_in) if self.tickets_in else count(1)
        self._trace: Trace | None = None
        self._closing = contextlib.ExitStack()
        self._rows: dict[Address, Row] = {}
        self.seen: Mapping[Address, Any] = {}
        """Each node's last probed state, from ``status`` or :meth:`probes`."""

    # -- beginning and end ----------------------------------------------------------------------------------------

    def __enter__(self) -> Live:
        try:
            self._open()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        where: TracebackType | None,
    ) -> None:
        self.close()

    def planned(self) -> Plan:
        """Return the proxy's part of the plan (:meth:`Injector.planned`)."""
        return self._supervisor.injector.planned()

    def close(self) -> None:
        """Kill all processes; the trace stays readable."""
        self._closing.close()

    def _open(self) -> None:
        allow_many_files()
        defer = self._closing.callback
        self.folder = self._kept or Path(tempfile.mkdtemp(prefix="distlab-"))
        if self._kept is None:
            defer(shutil.rmtree, self.folder, ignore_errors=True)
        events = self.folder / "events"
        events.mkdir(parents=True, exist_ok=True)
        for file in events.glob("*.jsonl"):  # left over from an earlier run
            file.unlink()
        sockets = self._closing.enter_context(socket_folder())
        self._store = FolderStore(self.folder / "store", self._mounts)
        for key, content in self.cluster.store.items():
            self._store.put_if_absent(key, content)
        held, parent_pipe = os.pipe()
        defer(os.close, parent_pipe)
        defer(os.close, held)
        self._launch_spec = LaunchSpec(self, sockets, os.urandom(8), self._mounts, self._bind)
        recorder = Recorder(events / "supervisor.jsonl", 0, "", 0, self.record, time.monotonic_ns())
        if self._kept is None:
            defer(self._keep_trace)
        defer(recorder.close)
        self._recorder = recorder
        if self.fleet:
            self._launch_spec.keys = new_keys()
            defer(self.fleet.close)
            self.fleet.open(self.folder)
        self._supervisor = Supervisor(
            self.cluster,
            self.plan,
            recorder,
            self._launch_spec,
            self.folder / "errors",
            held,
            self._roles,
            self.fleet,
            self._restart_killed,
            self._disk_checks,
        )
        defer(self._supervisor.end)
        self.times = self._supervisor.times
        self._start()

    def _start(self) -> None:
        supervisor = self._supervisor
        if self._proxied:
            supervisor.post(supervisor.start_proxy)
            self._wait_for_start(lambda: bool(supervisor.proxy_endpoint), "the fault proxy")
        for slot in supervisor.slots.values():
            slot.incarnation = self._launch_spec.last_incarnation(slot.address)
        for slot in supervisor.slots.values():
            supervisor.post(lambda slot=slot: supervisor.start(slot))  # type: ignore[misc]
        self._wait_for_start(lambda: supervisor.has_begun or bool(self.failures), "the nodes")
        if not supervisor.has_begun:  # even with keep_going, the run begins only with all nodes
            raise ProgramError(self.failures[0])
        if self._status is not None:
            supervisor.post(self._report)

    def _wait_for_start(self, there: Callable[[], bool], what: str) -> None:
        if not self.wait(there, _START_LIMIT):
            if self.fleet and (silent := self.fleet.warnings()):
                raise HostError("\n".join(silent))
            raise HarnessBug(
                f"{what} did not start within {_START_LIMIT // SECOND} s; see {self.folder}"
            )

    def _keep_trace(self) -> None:
        self._trace = merged(self.folder / "events")

    # -- operations, waiting ----------------------------------------------------------------------------------------

    def call(self, address: str, operation: Operation) -> Call:
        """Start an operation at a client."""
        slot = self._seat(address)
        request = protocol.Ask(next(self._tickets), to_json(operation))
        self._supervisor.post(lambda: self._supervisor.ask(slot, request))
        call = Call(self._supervisor.outcomes, Ticket(request.ticket), self._supervisor.refused)
        weakref.finalize(call, self._supervisor.forget, request.ticket)
        return call

    def call_then(
        self, address: str, operation: Operation, then: Callable[[Outcome], None]
    ) -> None:
        """Start an operation. The supervisor's thread calls ``then`` with its outcome, so it must not block."""
        slot = self._seat(address)
        request = protocol.Ask(next(self._tickets), to_json(operation))
        self._supervisor.post(lambda: self._supervisor.ask(slot, request, then))

    def wait(self, until: Callable[[], bool], timeout: int = 30 * SECOND) -> bool:
        """Block until ``until()`` is true, for ``timeout`` microseconds at most; returns whether it is."""
        deadline = time.monotonic() + timeout / 1e6
        supervisor = self._supervisor
        while True:
            turns = supervisor.turns
            if self.fleet:
                self.fleet.check()
            if supervisor.error is not None:
                raise HarnessBug(
                    f"the supervisor failed: {supervisor.error!r}"
                ) from supervisor.error
            if supervisor.failures and not self._keep_going:
                raise ProgramError(supervisor.failures[0])
            if until():
                return True
            left = deadline - time.monotonic()
            if left <= 0:
                return False
            supervisor.wait_for_turn(turns, min(left, _GLANCE))

    def run_for(self, duration: int) -> None:
        """Let ``duration`` microseconds pass."""
        self.wait(lambda: False, duration)

    # -- faults by hand ---------------------------------------------------------------------------------------------

    def kill(self, address: str) -> None:
        """Kill a node with SIGKILL. It stays down until :meth:`start`."""
        slot = self._seat(address)
        self._supervisor.post(lambda: self._supervisor.kill(slot, "killed by hand"))

    def start(self, address: str) -> None:
        """Start a node that is down."""
        slot = self._seat(address)
        self._supervisor.post(lambda: self._supervisor.start(slot))

    def start_after(self, address: str, duration: int) -> None:
        """Restart a node that is down or being killed after ``duration`` microseconds, unless it is started earlier."""
        slot, supervisor = self._seat(address), self._supervisor

        def set_alarm() -> None:
            # Only the supervisor's thread knows which incarnation was killed, because it may just have started one.
            crashed = slot.incarnation
            supervisor.after(duration, lambda: supervisor.restart(slot, crashed))

        supervisor.post(set_alarm)

    def pause(self, address: str, duration: int) -> None:
        """Pause a node with SIGSTOP, and resume it after ``duration`` microseconds."""
        slot = self._seat(address)
        self._supervisor.post(lambda: self._supervisor.pause(slot, duration))

    def heal(self) -> None:
        """End all faults now, as a plan does at its ``heal_at``."""
        self._supervisor.post(self._supervisor.injector.heal)

    # -- state ------------------------------------------------------------------------------------------------------

    @property
    def seconds(self) -> float:
        """The time since the nodes began, on the clock of the run's events."""
        return self._recorder.now() / SECOND

    def is_up(self, address: str) -> bool:
        return self._seat(address).is_up

    def incarnation(self, address: str) -> int:
        """Return the number of the node's newest incarnation, from 0."""
        return self._seat(address).incarnation

    def pid(self, address: str) -> int | None:
        """Return the node's process ID, which is also its process group ID, or None if the node is down."""
        child = self._seat(address).child
        return None if child is None else child.pid or None

    def probes(self, patience: int = SECOND) -> dict[Address, Any]:
        """Return the ``probe()`` value of each running node that replies within ``patience`` microseconds."""
        answers: list[dict[Address, Any]] = []
        self.probe_then(answers.append, patience)
        self.wait(lambda: bool(answers), patience + SECOND)
        if answers:
            self.seen = answers[0]
        return answers[0] if answers else {}

    def probe_then(
        self, then: Callable[[dict[Address, Any]], None], patience: int = SECOND
    ) -> None:
        """Like :meth:`probes`, but the supervisor's thread calls ``then`` with the result, so it must not block."""
        self._supervisor.post(lambda: self._supervisor.probes.ask(then, patience))

    def observe(self, *, with_snapshots: bool) -> dict[str, str]:
        """Ask the nodes to report to :attr:`observations`. Return the state of each node that is not up."""
        assert self.observations is not None
        illustrator = class_path(self.observations.illustrator) if with_snapshots else ""
        self._supervisor.post(lambda: self._supervisor.send_to_nodes(protocol.Observe(illustrator)))
        rows = [Row.of(slot, None) for slot in self._supervisor.slots.values()]
        impaired = [row for row in rows if row.state != "up"]
        return {row.address: "paused" if row.state == "paused" else "down" for row in impaired}

    @property
    def failures(self) -> Sequence[Failure]:
        """Errors of the program so far."""
        return self._supervisor.failures

    @property
    def outside_kills(self) -> Sequence[tuple[str, str]]:
        """With ``restart_killed``: the node and the signal's name, for each kill that was not part of this run."""
        return self._supervisor.outside_kills

    @property
    def tally(self) -> Counter[str]:
        """The number of frames dropped for each reason and affected by each fault, as of the last probe."""
        counts = Counter(self._supervisor.proxy_figures.drops)
        for slot in self._supervisor.slots.values():
            counts.update(slot.figures.drops)
        return counts

    @property
    def trace(self) -> Trace:
        """All events so far, causes first."""
        return self._trace if self._trace is not None else merged(self.folder / "events")

    @property
    def store(self) -> Mapping[str, bytes]:
        """Contents of the shared store."""
        return _Contents(self._store)

    def log(self, address: str) -> str:
        """Return a node's log, including its printed output."""
        path = self._launch_spec.node_folder(Address(address)) / "log"
        return path.read_text(encoding="utf-8") if path.exists() else ""

    def rows(self) -> list[Row]:
        """Return the state and traffic of each node, as of the last probe (see :attr:`seen`)."""
        rows = [
            Row.of(slot, self._rows.get(slot.address)) for slot in self._supervisor.slots.values()
        ]
        self._rows = {row.address: row for row in rows}
        return sorted(rows, key=lambda row: row.host)

    def status(self) -> str:
        """Return :meth:`rows` as a text table."""
        return table(self.rows(), self.tally)

    def _report(self) -> None:
        def looked(probes: dict[Address, Any]) -> None:
            self.seen = probes
            if self._status is not None:
                self._status(self.status())
            self._supervisor.after(SECOND // 2, self._report)

        self._supervisor.probes.ask(looked, SECOND // 2)

    def _seat(self, address: str) -> Slot:
        if address not in self.cluster.members:
            raise ScenarioError(f"there is no node {address!r}")
        return self._supervisor.slots[Address(address)]


class _Contents(Mapping[str, bytes]):
    """The store as a mapping; reads at each access."""

    def __init__(self, store: FolderStore) -> None:
        self._store = store

    def __getitem__(self, key: str) -> bytes:
        try:
            return self._store.get(key)
        except NoSuchFile:
            raise KeyError(key) from None

    def __iter__(self) -> Iterator[str]:
        return iter(self._store.keys())

    def __len__(self) -> int:
        return len(self._store.keys())
