"""Runs a cluster live: each node is a local process, with ZeroMQ sockets, real files and ``kill -9``.

::

    with Live(cluster, plan) as live:
        put = live.call("client", Put("x", 1))
        live.wait(lambda: put.outcome is not None)
    judge(live.trace)

Programs and fault plans are the same as in the simulator, except for faults that an operating system cannot
produce (:func:`unsupported`). The public names are imported lazily, because each node's process also imports this
package and starts faster without the supervisor's code.
"""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from distlab.live.process.mailbox import Mailbox, mailbox_of
    from distlab.live.records.follow import as_event
    from distlab.live.records.portable import from_plain
    from distlab.live.records.recorder import Line
    from distlab.live.storage.disk_checks import WHOLE, Copies
    from distlab.live.storage.inventory import INVENTORIES, Inventory, inventory_of
    from distlab.live.storage.store import FolderStore
    from distlab.live.storage.syncer import Syncer
    from distlab.live.supervision.control_socket import ControlClient, ControlSocket, NotRunning
    from distlab.live.supervision.run import Call, Live, ProgramError
    from distlab.live.supervision.slot import Failure
    from distlab.live.supervision.support import unsupported
    from distlab.live.system.durable import sync_path
    from distlab.live.system.file_locks import lockable_folder
    from distlab.live.system.machine import usable_cores
    from distlab.live.system.parent_death import tie_to_parent
    from distlab.live.system.private_folders import make_private_folder
    from distlab.live.system.rlimits import allow_many_files
    from distlab.live.wire.child_protocol import Pacing

__all__ = [
    "INVENTORIES",
    "WHOLE",
    "Call",
    "ControlClient",
    "ControlSocket",
    "Copies",
    "Failure",
    "FolderStore",
    "Inventory",
    "Line",
    "Live",
    "Mailbox",
    "NotRunning",
    "Pacing",
    "ProgramError",
    "Syncer",
    "allow_many_files",
    "as_event",
    "from_plain",
    "inventory_of",
    "lockable_folder",
    "mailbox_of",
    "make_private_folder",
    "sync_path",
    "tie_to_parent",
    "unsupported",
    "usable_cores",
]

_HOMES = {
    "Line": "records.recorder",
    "as_event": "records.follow",
    "from_plain": "records.portable",
    "FolderStore": "storage.store",
    "Copies": "storage.disk_checks",
    "WHOLE": "storage.disk_checks",
    "INVENTORIES": "storage.inventory",
    "Inventory": "storage.inventory",
    "inventory_of": "storage.inventory",
    "sync_path": "system.durable",
    "Syncer": "storage.syncer",
    "ControlClient": "supervision.control_socket",
    "ControlSocket": "supervision.control_socket",
    "NotRunning": "supervision.control_socket",
    "Mailbox": "process.mailbox",
    "allow_many_files": "system.rlimits",
    "mailbox_of": "process.mailbox",
    "lockable_folder": "system.file_locks",
    "make_private_folder": "system.private_folders",
    "tie_to_parent": "system.parent_death",
    "usable_cores": "system.machine",
    "Pacing": "wire.child_protocol",
    "Call": "supervision.run",
    "Failure": "supervision.slot",
    "Live": "supervision.run",
    "ProgramError": "supervision.run",
    "unsupported": "supervision.support",
}


def __getattr__(name: str) -> Any:
    if name not in _HOMES:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return getattr(import_module(f"{__name__}.{_HOMES[name]}"), name)
