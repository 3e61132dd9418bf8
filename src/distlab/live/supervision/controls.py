"""What faults and probes can do in a live run: start, kill and pause processes, send to them, and set alarms."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from heapq import heappush
from typing import Any

from distlab.core.cluster import Cluster
from distlab.faults import Action, Pause
from distlab.live.records.portable import to_plain
from distlab.live.records.recorder import Recorder
from distlab.live.supervision.children import Child
from distlab.live.supervision.launch_spec import LaunchSpec
from distlab.live.supervision.slot import Slot
from distlab.live.wire import child_protocol as protocol
from distlab.trace import Kind


class Controls(ABC):
    """The slots of all members, and the actions on them. Only :meth:`post` may be called from another thread."""

    def __init__(self, cluster: Cluster, recorder: Recorder, launch_spec: LaunchSpec) -> None:
        self.cluster = cluster
        self.slots = {
            address: Slot(address, member, number)
            for number, (address, member) in enumerate(cluster.members.items())
        }
        for slot in self.slots.values():
            if name := slot.member.process:
                slot.hosted = [one for one in self.slots.values() if one.member.process == name]
        self.proxy: Child | None = None
        self.proxy_endpoint = ""
        self._recorder = recorder
        self.launch_spec = launch_spec
        self._processes = 1  # 0 is the supervisor itself
        self._alarms: list[tuple[int, int, Callable[[], object]]] = []
        self._number = 0
        self._is_over = False

    @abstractmethod
    def post(self, action: Callable[[], object]) -> None:
        """Run ``action`` in the supervisor thread."""

    @abstractmethod
    def _new_children(self, slots: Sequence[Slot | None]) -> list[Child]:
        """Fork one process for these slots, and listen to its channels. None stands for the fault proxy."""

    @abstractmethod
    def _watched(self) -> list[tuple[str, str]]:
        """Return the effects that a new process must announce, as (verb, what)."""

    @abstractmethod
    def _check_disks(self, slot: Slot) -> bool:
        """Prepare the disks of a process that is about to start, and return whether it may."""

    def at(self, time: int, action: Callable[[], object]) -> None:
        """Run ``action`` at ``time``, in microseconds since the run began."""
        self._number += 1
        heappush(self._alarms, (time, self._number, action))

    def after(self, duration: int, action: Callable[[], object]) -> None:
        """Run ``action`` in ``duration`` microseconds."""
        self.at(self._recorder.now() + duration, action)

    # -- starting processes ---------------------------------------------------------------------------------------

    def start_proxy(self) -> None:
        """Start the fault proxy; ``proxy_endpoint`` is set when it is ready."""
        (self.proxy,) = self._new_children([None])
        self.proxy.send(self.launch_spec.proxy(self._next_process()))

    def start(self, slot: Slot) -> None:
        """Start a new incarnation, unless one is alive; if that one is being killed, start after its end."""
        slot.is_wanted = slot.child is not None and slot.child.is_killed
        has_ended = any(one.has_failed or one.is_gone for one in slot.hosted)
        if slot.child is not None or has_ended or self._is_over or not self._check_disks(slot):
            return
        watched = self._watched()
        for one, child in zip(slot.hosted, self._new_children(slot.hosted), strict=True):
            one.incarnation += 1
            one.child, one.is_wanted = child, False
            child.send(
                self.launch_spec.node(one, self._next_process(), self.proxy_endpoint, watched)
            )

    def start_twin(self, slot: Slot, duration: int) -> None:
        """Start a second incarnation of a node, while the first keeps running for ``duration`` microseconds."""
        if slot.child is None or not slot.is_up:
            return
        first = slot.incarnation
        slot.old[first] = slot.child
        slot.child, slot.is_up = None, False
        slot.overlap = lambda: self.after(duration, lambda: self.end_twin(slot, first))
        self.start(slot)

    def end_twin(self, slot: Slot, incarnation: int) -> None:
        """Kill an older incarnation, if it still lives."""
        if incarnation in slot.old:
            self._kill(slot, incarnation, slot.old[incarnation], "fault: its twin stays")

    def _next_process(self) -> int:
        self._processes += 1
        return self._processes - 1

    # -- ending processes -----------------------------------------------------------------------------------------

    def kill(self, slot: Slot, why: str) -> bool:
        """``kill -9`` all running incarnations of a member; False if there are none."""
        running = dict(slot.old)
        if slot.child is not None:
            running[slot.incarnation] = slot.child
        killed = [self._kill(slot, number, child, why) for number, child in running.items()]
        return any(killed)

    def _kill(self, slot: Slot, incarnation: int, child: Child, why: str) -> bool:
        if child.is_killed or child.channel.is_over:
            return False
        for one in slot.hosted:
            self._note(
                Kind.CRASH, why, one.address, incarnation if one is slot else one.incarnation
            )
        child.kill()
        return True

    def restart(self, slot: Slot, crashed: int) -> None:
        """Start the member again, unless an incarnation newer than ``crashed`` has been started."""
        if slot.incarnation == crashed:
            self.start(slot)

    def pause(self, slot: Slot, duration: int) -> None:
        """Pause a node with SIGSTOP, and resume it after ``duration`` microseconds."""
        child = slot.child
        if child is not None:
            for one in child.siblings:
                one.paused_until = max(one.paused_until, self._recorder.now() + duration)
            child.pause()
            self._observe(Kind.FAULT, Pause(slot.address, duration), slot.address, slot.incarnation)
            self.at(child.paused_until, lambda: self._wake_up(child))

    def _wake_up(self, child: Child) -> None:
        if child.is_paused and child.paused_until <= self._recorder.now():
            child.resume()

    # -- messages -------------------------------------------------------------------------------------------------

    def send_to_nodes(self, message: protocol.ControlMessage) -> None:
        """Send to every incarnation that has begun."""
        for slot in self.slots.values():
            if slot.is_up:
                self._send(slot, message)
            for child in slot.old.values():
                child.send(message)

    def send_to_proxy(self, message: protocol.ControlMessage) -> None:
        if self.proxy is not None:
            self.proxy.send(message)

    def _send(self, slot: Slot, message: protocol.ControlMessage) -> None:
        if slot.child is not None:
            slot.child.send(message)

    # -- trace ----------------------------------------------------------------------------------------------------

    def note_fault(self, action: Action, node: str) -> None:
        """Record that a fault was applied."""
        self._note(Kind.FAULT, action, node, 0)

    def note_heal(self) -> None:
        self._note(Kind.HEAL, None, "", 0)

    def _observe(self, kind: str, what: Any, node: str, incarnation: int) -> None:
        if observations := self.launch_spec.observations:
            observations.add_event(self._recorder.now(), node, incarnation, kind, what)

    def _note(self, kind: str, what: Any, node: str, incarnation: int) -> None:
        self._recorder.note_plain(kind, to_plain(what), 0, "", node, incarnation)
