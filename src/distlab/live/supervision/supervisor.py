"""The supervisor thread, which starts the node processes, triggers planned faults and cleans up.

All code here runs in that thread, except for the section "from other threads". The thread is also the parent of
every child, and outlives them all (see :mod:`distlab.live.system.parent_death`).

Each node has a slot, which holds its incarnations. To start an incarnation, the supervisor forks a process and
waits for its endpoint (``Ready``). It announces the endpoint to all peers (``PeerUp``), and only then lets the
node start (``Begin``), so that no node gets a message from an unknown peer. When a child's channel reaches end of
file, the incarnation and all its processes have exited, and all peers get ``PeerDown``.

Nodes that share a process have a slot and a channel each. The supervisor starts and ends all of them together.
"""

from __future__ import annotations

import contextlib
import os
import selectors
import time
from collections import deque
from collections.abc import Callable, Sequence
from functools import partial
from heapq import heappop
from pathlib import Path
from threading import Lock, Thread
from typing import Any, Final

from distlab.core.cluster import Cluster
from distlab.core.errors import HarnessBug, headline
from distlab.core.values import SECOND, Info, Outcome
from distlab.faults import Plan
from distlab.live.hosts.fleet import Fleet
from distlab.live.records.portable import from_json
from distlab.live.records.recorder import Recorder
from distlab.live.storage.disk_checks import DiskChecks
from distlab.live.supervision.children import Child
from distlab.live.supervision.controls import Controls
from distlab.live.supervision.down import down
from distlab.live.supervision.injector import Injector
from distlab.live.supervision.launch_spec import LaunchSpec
from distlab.live.supervision.probes import PROXY, Probes, Roles
from distlab.live.supervision.slot import Failure, Slot
from distlab.live.wire import child_protocol as protocol
from distlab.trace import Kind

_RESTART_DELAY: Final = SECOND
"""The time for which a killed node stays down, so that one that is killed at every start does not occupy a core."""
_RECHECK_DELAY: Final = 5 * SECOND


class Supervisor(Controls):
    """The thread and its event loop, which reacts to the messages and exits of all processes."""

    def __init__(
        self,
        cluster: Cluster,
        plan: Plan,
        recorder: Recorder,
        launch_spec: LaunchSpec,
        errors: Path,
        parent_pipe: int,
        roles: Roles | None,
        fleet: Fleet | None = None,
        restart_killed: bool = False,
        disk_checks: DiskChecks | None = None,
    ) -> None:
        super().__init__(cluster, recorder, launch_spec)
        self._connections = fleet.connections if fleet else {}
        for slot in self.slots.values():
            slot.host = fleet.placement[slot.address] if fleet else ""
        self.times: dict[int, list[int]] = {}
        """When each operation on another host was sent and returned, on this machine's clock."""
        self._restart_killed = restart_killed
        self.outside_kills: list[tuple[str, str]] = []
        self._disk_checks = disk_checks
        self._errors = errors
        self._parent_pipe = parent_pipe
        self.probes = Probes(self, roles)
        self.injector = Injector(self, plan, self.probes)
        self.turns = 0
        """The number of loop iterations so far. :meth:`wait_for_turn` blocks until it changes."""
        self._waiters: set[Lock] = set()
        """One lock per waiting thread. Ctrl-C can leave a shared ``Condition`` locked, which would block the loop."""
        self.failures: list[Failure] = []
        self.outcomes: dict[int, Outcome] = {}
        self.refused: set[int] = set()
        """The tickets of operations that were not started because their client was down."""
        self.proxy_figures = protocol.Figures()
        self.has_begun = False
        self.error: BaseException | None = None
        """The exception that ended the loop, if any."""
        self._asked: dict[int, tuple[Slot, int]] = {}
        """The client's slot and incarnation for each pending operation, by ticket."""
        self._callbacks: dict[int, Callable[[Outcome], None]] = {}
        """The functions that receive an outcome in place of ``outcomes``, by ticket."""
        self._posted: deque[Callable[[], object]] = deque()
        self._selector = selectors.DefaultSelector()
        self._woken, self._wake = os.pipe()
        os.set_blocking(self._woken, False)
        os.set_blocking(self._wake, False)
        self._selector.register(self._woken, selectors.EVENT_READ)
        self._thread = Thread(target=self._watch, name="supervisor", daemon=True)
        self._thread.start()

    # -- from other threads ---------------------------------------------------------------------------------------

    def post(self, action: Callable[[], object]) -> None:
        """Run ``action`` in the supervisor thread."""
        self._posted.append(action)
        with contextlib.suppress(BlockingIOError):
            os.write(self._wake, b"!")

    def forget(self, ticket: int) -> None:
        """Discard an operation's outcome, also a future one. It wakes no thread, so it is safe after :meth:`end`."""

        def discard() -> None:
            self._asked.pop(ticket, None)
            self.outcomes.pop(ticket, None)
            self.refused.discard(ticket)

        self._posted.append(discard)

    def wait_for_turn(self, turns: int, seconds: float) -> None:
        """Block until ``self.turns`` differs from ``turns``, or for ``seconds`` at most."""
        (waiter := Lock()).acquire()
        self._waiters.add(waiter)
        if self.turns == turns:
            waiter.acquire(timeout=max(0, seconds))
        self._waiters.discard(waiter)

    def end(self) -> None:
        """Kill all processes, and end the thread; returns when both are done."""
        for child in self._children():
            child.kill()  # do not wait for the supervisor thread
        self._is_over = True
        self.post(lambda: None)
        self._thread.join()
        self._selector.close()
        os.close(self._woken)
        os.close(self._wake)

    # -- the loop -------------------------------------------------------------------------------------------------

    def _watch(self) -> None:
        try:
            while not self._is_over:
                self._turn(self._poll_timeout())
        except BaseException as error:
            self.error = error
        finally:
            self._clean_up()
            self._tell_turn()

    def _tell_turn(self) -> None:
        self.turns += 1
        for waiter in self._waiters.copy():
            if waiter.locked():
                waiter.release()

    def _poll_timeout(self) -> float | None:
        if self._posted:
            return 0
        return None if not self._alarms else max(0, self._alarms[0][0] - self._recorder.now()) / 1e6

    def _turn(self, patience: float | None) -> None:
        for key, _ in self._selector.select(patience):
            if key.fileobj == self._woken:
                with contextlib.suppress(BlockingIOError):
                    os.read(self._woken, 4096)
            # Otherwise, it has ended with a node of the same process.
            elif key.data[1].code is None:
                self._receive(*key.data)
        # Alarms come first: a fault at time 0 strikes before the first call, as in the simulator.
        while self._alarms and self._alarms[0][0] <= self._recorder.now():
            heappop(self._alarms)[2]()
        while self._posted:
            self._posted.popleft()()
        for child in self._children():
            if child.channel.has_unsent:
                child.channel.flush()
                self.after(1000, lambda: None)  # retry in 1 ms: a stopped process does not read
        self._tell_turn()

    def _clean_up(self) -> None:
        for child in self._children():
            child.kill()
        for child in self._children():
            with contextlib.suppress(OSError, ValueError):
                self._selector.unregister(child.channel)
            # After a second Ctrl-C, the main thread closes the fork server without waiting for this one.
            with contextlib.suppress(HarnessBug):
                child.reap()

    def _children(self) -> list[Child]:
        nodes = [c for slot in self.slots.values() for c in (slot.child, *slot.old.values())]
        return [child for child in (*nodes, self.proxy) if child is not None]

    # -- starts and exits -----------------------------------------------------------------------------------------

    def _watched(self) -> list[tuple[str, str]]:
        return self.injector.watched()

    def _new_children(self, slots: Sequence[Slot | None]) -> list[Child]:
        if slots[0] is not None and slots[0].host:
            children = self._connections[slots[0].host].fork(len(slots))
        else:
            children = Child(self._errors, self._parent_pipe, len(slots)).siblings
        for slot, child in zip(slots, children, strict=True):
            self._selector.register(child.channel, selectors.EVENT_READ, (slot, child))
        return children

    def _check_disks(self, slot: Slot) -> bool:
        if self._disk_checks is None or not self.has_begun:
            return True
        running = [one.address for one in self.slots.values() if one.child is not None]
        began = self._recorder.now()
        for one in slot.hosted:
            restarts = self._disk_checks.check(one.address, running)
            if restarts is None:
                # A check blocks this thread, so a large disk is read again less often.
                delay = max(_RECHECK_DELAY, 20 * (self._recorder.now() - began))
                self.after(delay, partial(self.restart, slot, slot.incarnation))
                return False
            reason = f"it restarts, because {one.address} has lost files"
            for other in self.slots.values():
                if other.address in restarts and self.kill(other, reason):
                    self.start(other)
        return True

    def _ready(self, slot: Slot, endpoint: str) -> None:
        """Start a new incarnation that listens at ``endpoint``. At the beginning of a run, wait until all nodes are
        ready.
        """
        slot.endpoint = endpoint
        if self.has_begun:
            self._begin([slot])
        elif all(s.endpoint for s in self.slots.values()):
            self.has_begun = True
            self._recorder.epoch = time.monotonic_ns()
            if self.proxy is not None:
                self.proxy.send(protocol.Begin(self._recorder.epoch))
            self._begin(list(self.slots.values()))
            self._alarms.clear()
            self.injector.begin()

    def _begin(self, slots: list[Slot]) -> None:
        """Announce these incarnations to all nodes and all nodes to them; then let them begin."""
        for slot in slots:
            slot.is_up = True
        up = [slot for slot in self.slots.values() if slot.is_up]
        for slot in up:
            for other in up if slot in slots else slots:
                self._send(slot, protocol.PeerUp(other.address, other.incarnation, other.endpoint))
        for slot in slots:
            self.send_to_proxy(protocol.PeerUp(slot.address, slot.incarnation, slot.endpoint))
            for older in slot.old.values():
                older.send(protocol.PeerUp(slot.address, slot.incarnation, slot.endpoint))
        for slot in slots:
            self._observe(Kind.START, slot.member.role, slot.address, slot.incarnation)
            self._send(slot, protocol.Begin(self._recorder.epoch))
            for action in slot.standing:
                self._send(slot, protocol.ApplyFault(action))
            slot.overlap()
            slot.overlap = lambda: None

    def _gone(self, slot: Slot | None, child: Child) -> None:
        """Handle a process's exit: record the cause, notify the peers, and restart its nodes if that is planned."""
        if slot is None:
            self._selector.unregister(child.channel)
            self.proxy = None
            raise HarnessBug(
                f"the fault proxy ended with code {child.reap()}:\n{self._last_errors()}"
            )
        child.force_exit()
        nodes = list(zip(slot.hosted, child.siblings, strict=True))
        for one, sibling in nodes:
            # The process is exiting, and its last reports may be unread.
            while not sibling.channel.is_over:
                self._read(one, sibling)
        for one, sibling in nodes:
            self._remove(one, sibling)
        for one, sibling in nodes:
            after = one.member.restart_after
            if one.is_wanted or sibling.is_lost:
                self.start(one)
            elif self._restart_killed and sibling.outside_signal:
                self.after(_RESTART_DELAY, partial(self.restart, one, one.incarnation))
            elif not sibling.is_killed and self._has_lost_files(one):
                one.has_failed = False  # its program is not to blame
                self.after(_RESTART_DELAY, partial(self.restart, one, one.incarnation))
            elif one.child is None and not sibling.is_killed and after is not None:
                self.after(after, partial(self.restart, one, one.incarnation))

    def _has_lost_files(self, slot: Slot) -> bool:
        return self._disk_checks is not None and self._disk_checks.is_damaged(slot.address)

    def _remove(self, slot: Slot, child: Child) -> None:
        self._selector.unregister(child.channel)
        code = child.reap()
        if child is slot.child:
            incarnation = slot.incarnation
            slot.child, slot.is_up = None, False
        else:
            incarnation = next(number for number, old in slot.old.items() if old is child)
            del slot.old[incarnation]
        is_bystander = child.ended is None and any(one.ended for one in child.siblings)
        has_stopped = is_bystander or (child.ended is not None and not child.ended.report)
        self._observe(Kind.STOP if has_stopped else Kind.CRASH, "", slot.address, incarnation)
        if is_bystander and not child.is_killed:
            self._note(Kind.CRASH, "another node of its process ended", slot.address, incarnation)
        elif child.is_lost:
            slot.endpoint = ""
            self._note(Kind.CRASH, f"it was killed on {slot.host}", slot.address, incarnation)
        elif self._restart_killed and child.outside_signal:
            slot.endpoint = ""
            self.outside_kills.append((slot.address, child.outside_signal))
            reason = f"it was killed from outside ({child.outside_signal}), and will be restarted"
            self._note(Kind.CRASH, reason, slot.address, incarnation)
        elif not child.is_killed:
            self._ended_by_itself(slot, incarnation, child.ended, code)
        self.send_to_nodes(protocol.PeerDown(slot.address, incarnation))
        self.send_to_proxy(protocol.PeerDown(slot.address, incarnation))
        unfinished = Info(f"{slot.address} ended before it had finished")
        for ticket, asked in list(self._asked.items()):
            if asked == (slot, incarnation):
                del self._asked[ticket]
                self._finish(ticket, unfinished)

    def _ended_by_itself(
        self, slot: Slot, incarnation: int, ended: protocol.Ended | None, code: int
    ) -> None:
        if ended is None:
            reason = f"its process ended with {f'signal {-code}' if code < 0 else f'code {code}'}"
            ended = protocol.Ended(reason, f"{reason}\n{self._last_errors(code)}")
        if ended.report:
            slot.has_failed = True
            self._note(Kind.CRASH, ended.report, slot.address, incarnation)
            self.failures.append(
                Failure(slot.address, incarnation, ended.reason, ended.report, ended.error)
            )

    def _last_errors(self, code: int = 0) -> str:
        text = self._errors.read_text(errors="replace", encoding="utf-8")
        start = text.rfind("Fatal Python error")
        if code < 0 and start >= 0:  # its stack begins with the innermost call
            return "\n".join(text[start:].splitlines()[:20])
        return "\n".join(text.splitlines()[-20:])

    # -- messages -------------------------------------------------------------------------------------------------

    def _receive(self, slot: Slot | None, child: Child) -> None:
        self._read(slot, child)
        if child.channel.is_over:
            self._gone(slot, child)

    def _read(self, slot: Slot | None, child: Child) -> None:
        child.channel.receive()
        for message in child.channel.messages():
            if slot is None:
                self._handle_proxy_message(message)
            else:
                self._handle_node_message(slot, child, message)

    def _handle_proxy_message(self, message: Any) -> None:
        match message:
            case protocol.Ready(endpoint):
                self.proxy_endpoint = endpoint
            case protocol.ProbeReply(number, _, figures):
                self.proxy_figures = figures
                self.probes.answered(number, PROXY)

    def _handle_node_message(self, slot: Slot, child: Child, message: Any) -> None:
        match message:
            case protocol.Ready(endpoint):
                self._ready(slot, endpoint)
            # A killed node never performs the effect.
            case protocol.AboutTo() if not child.is_killed:
                self.injector.about(slot, child, message)
            case protocol.Returned(ticket, outcome):
                if ticket in self.times:
                    self.times[ticket].append(self._recorder.now())
                if self._asked.pop(ticket, None):  # a node may also begin operations by itself
                    self._finish(ticket, _rebuilt(outcome))
            case protocol.ProbeReply(number, probe, figures) if child is slot.child:
                slot.figures = figures
                self.probes.answered(number, slot.address, _rebuilt(probe))
            case protocol.Observed() if child is slot.child and self.launch_spec.observations:
                self.launch_spec.observations.add_report(slot.address, slot.incarnation, message)
            case protocol.Ended():
                child.ended = message

    # -- operations -----------------------------------------------------------------------------------------------

    def ask(
        self, slot: Slot, message: protocol.Ask, then: Callable[[Outcome], None] | None = None
    ) -> None:
        """Start an operation at a client. The operation fails immediately if the client is down.

        With ``then``, that function gets the outcome, and nothing about the operation is kept.
        """
        ticket = message.ticket
        if then is not None:
            self._callbacks[ticket] = then
        if slot.child is None or not slot.is_up:
            if then is None:
                self.refused.add(ticket)
            self._finish(ticket, down(slot.address))
            return
        self._asked[ticket] = (slot, slot.incarnation)
        if slot.host and then is None:
            self.times[ticket] = [self._recorder.now()]
        slot.child.send(message)

    def _finish(self, ticket: int, outcome: Outcome) -> None:
        if ticket in self._callbacks:
            self._callbacks.pop(ticket)(outcome)
        else:
            self.outcomes[ticket] = outcome


def _rebuilt(encoded: bytes) -> Any:
    """Decode an outcome or a probe. That calls the user's classes, whose errors must not end the whole cluster."""
    try:
        return from_json(encoded)
    except Exception as error:
        return Info(f"the result cannot be rebuilt outside its node: {headline(error)}")
