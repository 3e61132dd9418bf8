"""Injects the faults of a plan into real processes.

An ``At`` trigger is a timer in the supervisor, and the proxy counts messages for an ``Nth`` trigger. For a
``Doing`` trigger, a node announces each matching effect (``AboutTo``) and waits for ``Proceed``. A node that the
fault kills gets no reply.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from distlab.core.errors import ScenarioError
from distlab.core.values import Address
from distlab.faults import (
    AnyAction,
    At,
    Clog,
    Crash,
    Cut,
    Doing,
    FailStop,
    FillDisk,
    JumpClock,
    Nth,
    Partition,
    Pause,
    Plan,
    Rot,
    SlowDisk,
    SlowNode,
    Twin,
)
from distlab.faults.names import NODE_FIELDS, check_names, names_in
from distlab.live.supervision.children import Child
from distlab.live.supervision.controls import Controls
from distlab.live.supervision.probes import Probes
from distlab.live.supervision.slot import Slot
from distlab.live.wire.child_protocol import AboutTo, ApplyFault, EndFaults, Proceed, Watch

Entry = tuple[Doing, AnyAction, list[int]]
"""A fault that waits for a node's effect: (trigger, fault, one-element list with how often the effect occurred)."""

Found = dict[str, Address | None]
"""The address for each name in a plan, or None for a role that no node currently has."""


class Injector:
    """The faults of one run."""

    def __init__(self, supervisor: Controls, plan: Plan, probes: Probes) -> None:
        self._probes = probes
        self._supervisor = supervisor
        self._plan = plan
        self._waiting: list[Entry] = [
            (fault.when, fault.do, [0]) for fault in plan.faults if isinstance(fault.when, Doing)
        ]
        for fault in plan.faults:
            check_names(fault, supervisor.cluster)

    def begin(self) -> None:
        """Set a timer for each ``At`` trigger, and one for the time at which the plan heals all faults."""
        later = self._supervisor.at
        for fault in self._plan.faults:
            if isinstance(fault.when, At):
                later(fault.when.time, partial(self._strike, fault.do))
        if self._plan.heal_at is not None:
            later(self._plan.heal_at, self.heal)

    def watched(self) -> list[tuple[str, str]]:
        """Return the (verb, what) pair of each effect that triggers a pending fault."""
        return list(dict.fromkeys((doing.verb, doing.what) for doing, _, _ in self._waiting))

    def planned(self) -> Plan:
        """Return the proxy's part of the plan: the faults with an ``Nth`` trigger, with roles resolved to addresses."""
        faults = []
        for fault in self._plan.faults:
            if isinstance(fault.when, Nth):
                source, to = self._static(fault.when.source), self._static(fault.when.to)
                if source is None or to is None:
                    raise ScenarioError(f"{fault}: no node has that name or role")
                when = msgspec.structs.replace(fault.when, source=source, to=to)
                faults.append(msgspec.structs.replace(fault, when=when))
        return Plan(tuple(faults))

    # -- triggers -------------------------------------------------------------------------------------------------

    def about(self, slot: Slot, child: Child, message: AboutTo) -> None:
        """Apply the faults that an announced effect triggers, and then let the node or job proceed."""
        self._decide(slot, child, message.token, [
            entry for entry in self._waiting
            if entry[0].verb == message.verb and message.what.startswith(entry[0].what)
        ])  # fmt: skip

    def _decide(self, slot: Slot, child: Child, token: int, entries: list[Entry]) -> None:
        if not entries:
            child.send(Proceed(token))
            return
        entry, *rest = entries

        def resolved(found: Found) -> None:
            if found[entry[0].node] == slot.address and entry in self._waiting:
                entry[2][0] += 1
                if entry[2][0] == entry[0].n:
                    self._waiting.remove(entry)
                    self._supervisor.send_to_nodes(Watch(self.watched()))
                    self._strike(entry[1], lambda: self._decide(slot, child, token, rest))
                    return
            self._decide(slot, child, token, rest)

        self._resolve([entry[0].node], resolved)

    # -- names ----------------------------------------------------------------------------------------------------

    def _static(self, name: str) -> Address | None:
        """Resolve a name to an address using the cluster's configured roles, regardless of the nodes' current roles."""
        if not name.startswith("@"):
            return Address(name)
        role, _, index = name[1:].partition(":")
        return _nth(self._supervisor.cluster.with_role(role), index)

    def _resolve(self, names: Sequence[str], then: Callable[[Found], None]) -> None:
        """Call ``then`` with the current address of each name. The call is immediate unless nodes must be probed."""
        if not self._probes.knows_roles or not any(name.startswith("@") for name in names):
            then({name: self._static(name) for name in names})
            return

        def asked(holders: Callable[[str], list[Address]]) -> None:
            found: Found = {}
            for name in names:
                role, _, index = name[1:].partition(":")
                is_role = name.startswith("@")
                found[name] = _nth(holders(role), index) if is_role else Address(name)
            then(found)

        self._probes.ask_holders(asked)

    # -- faults ---------------------------------------------------------------------------------------------------

    def _strike(self, action: AnyAction, then: Callable[[], None] = lambda: None) -> None:
        """Apply a fault, after a probe if it names a role; then call ``then``."""

        def resolved(found: Found) -> None:
            self._strike_those(action, found)
            then()

        self._resolve(names_in(action), resolved)

    def _strike_those(self, action: Any, found: Found) -> None:
        supervisor = self._supervisor
        if isinstance(action, Partition):
            groups = tuple(
                tuple(address for name in group if (address := found[name]))
                for group in action.groups
            )
            action = msgspec.structs.replace(action, groups=groups)
        elif None in found.values():  # no node has the role
            return
        else:
            named = {key: getattr(action, key) for key in NODE_FIELDS if hasattr(action, key)}
            resolved = {key: found.get(name, name) for key, name in named.items()}
            action = msgspec.structs.replace(action, **resolved)
        supervisor.note_fault(action, getattr(action, "node", ""))
        if isinstance(action, (Partition, Cut, Clog)):
            supervisor.send_to_proxy(ApplyFault(action))
        else:
            self._strike_node(action, supervisor.slots[action.node])

    def _strike_node(self, action: Any, slot: Slot) -> None:
        supervisor = self._supervisor
        match action:
            case Crash(_, restart_after):
                why = f"fault: {action.survival.value} of the unsynced writes kept"
                if supervisor.kill(slot, why) and restart_after is not None:
                    crashed = slot.incarnation
                    supervisor.after(restart_after, lambda: supervisor.restart(slot, crashed))
            case FailStop():
                slot.is_gone = True
                supervisor.kill(slot, "fault: it never restarts")
            case Twin(_, duration):
                supervisor.start_twin(slot, duration)
            case Pause(_, duration):
                supervisor.pause(slot, duration)
            case Rot(_, file, bit):
                _rot(supervisor.launch_spec.node_folder(slot.address) / "disk", file, bit)
            case SlowNode() | SlowDisk() | FillDisk():
                slot.apply_fault(action)
                supervisor.after(action.duration, lambda: slot.end_fault(action))
            case JumpClock():
                slot.apply_fault(action)
            case _:
                slot.send(ApplyFault(action))

    def heal(self) -> None:
        """End all faults, and start all nodes that are down."""
        supervisor = self._supervisor
        self._waiting.clear()
        supervisor.note_heal()
        supervisor.send_to_proxy(EndFaults())
        for message in (Watch([]), EndFaults()):
            supervisor.send_to_nodes(message)
        for slot in supervisor.slots.values():
            slot.end_faults()
            for incarnation in slot.old:
                supervisor.end_twin(slot, incarnation)
            if slot.child is not None and slot.child.is_paused:
                slot.child.resume()
            supervisor.start(slot)


def _nth(holders: list[Address], index: str) -> Address | None:
    at = int(index or 0)
    return holders[at] if at < len(holders) else None


def _rot(folder: Path, file: int, bit: int) -> None:
    """Flip one bit of a file below ``folder``, unless all are empty."""
    paths = sorted(path for path in folder.rglob("*") if path.is_file() and path.stat().st_size)
    if paths:
        path = paths[file % len(paths)]
        with path.open("r+b", buffering=0) as rotten:
            at = bit % (8 * path.stat().st_size)
            rotten.seek(at // 8)
            (byte,) = rotten.read(1)
            rotten.seek(at // 8)
            rotten.write(bytes([byte ^ 1 << at % 8]))
