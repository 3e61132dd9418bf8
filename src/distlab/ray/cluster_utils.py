"""A cluster of several nodes on this computer, like Ray's class of the same name."""

from __future__ import annotations

import atexit
import contextlib
import itertools
import math
import os
import socket
import subprocess
import sys
import threading
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, ClassVar, Self

import msgspec

from distlab.live.system.machine import usable_cores
from distlab.ray import messages as m
from distlab.ray import options as o
from distlab.ray.client.connection import Connection, close_after_fork
from distlab.ray.client.core import Client
from distlab.ray.exceptions import RaySystemError
from distlab.ray.memory import Memory, shared_memory, unnamed_file

__all__ = ["Cluster", "Node"]

_DEFAULT_CAPACITY = 1 << 30
_NODE_OPTIONS = ("num_cpus", "num_gpus", "resources", "object_store_memory", "max_backlog")
_CLUSTER_OPTIONS = (
    "initialize_head", "connect", "head_node_args", "solution", "task_time", "bandwidth", "node_timeout",
    "infeasible_timeout",
    "log_to_driver",
)  # fmt: skip


@dataclass(frozen=True)
class Node:
    """A node that :meth:`Cluster.add_node` has started."""

    node_id: str
    pid: int


class Cluster:
    """The head's process and any number of nodes. The driver runs on the first node.

    The global scheduler assumes that a task takes ``task_time`` seconds and that a transfer moves ``bandwidth`` bytes
    per second. A node that is silent for ``node_timeout`` seconds is killed, and a task that no node can run fails
    after ``infeasible_timeout`` seconds.
    """

    connected: ClassVar[Cluster | None] = None
    """The cluster whose driver is this process."""
    _running: ClassVar[dict[str, Cluster]] = {}

    def __init__(
        self,
        initialize_head: bool = False,
        connect: bool = False,
        head_node_args: Mapping[str, Any] | None = None,
        *,
        solution: str | None = None,
        task_time: float = 0.01,
        bandwidth: float = 5e8,
        node_timeout: float = 30,
        infeasible_timeout: float = 5,
        log_to_driver: bool = True,
        **unsupported: Any,
    ) -> None:
        o.reject_unknown(unsupported, _CLUSTER_OPTIONS, "Cluster")
        numbers = {
            "task_time": task_time,
            "bandwidth": bandwidth,
            "node_timeout": node_timeout,
            "infeasible_timeout": infeasible_timeout,
        }
        for name, value in numbers.items():
            if not o.amount(name, value):
                raise ValueError(f"{name} must be greater than 0")
        self.head_node: Node | None = None
        """The first node, on which the driver runs."""
        self._owner, self._lock, self._numbers = os.getpid(), threading.Lock(), itertools.count(1)
        self._client: Client | None = None
        self._start(
            solution or os.environ.get("DISTLAB_SOLUTION") or "own", numbers, bool(log_to_driver)
        )
        self.address = f"distlab-{self._process.pid}"
        """The argument for ``ray.init``. It is valid only in this process."""
        self._running[self.address] = self
        atexit.register(self.shutdown)
        with contextlib.ExitStack() as on_error:
            on_error.callback(self.shutdown)
            self._ask(m.ListNodes)  # the reply shows that the solution has been loaded
            if initialize_head:
                self.add_node(**(head_node_args or {}))
            if connect:
                self.connect_driver()
            on_error.pop_all()

    def _start(self, solution: str, numbers: dict[str, float], log_to_driver: bool) -> None:
        control, their_control = socket.socketpair()
        self._driver, their_driver = socket.socketpair()
        self._lifeline, their_lifeline = socket.socketpair()
        self._report, self._memory, self._disk = unnamed_file(), shared_memory(), unnamed_file()
        files = {
            "control": their_control.fileno(),
            "report": self._report,
            "driver": their_driver.fileno(),
            "memory": self._memory,
            "disk": self._disk,
        }
        fields: dict[str, Any] = {name: float(value) for name, value in numbers.items()} | files
        has_alias = sys.modules.get("ray") is sys.modules["distlab.ray"]
        settings = m.Settings(
            solution,
            path=list(map(str, sys.path)),
            has_alias=has_alias,
            log_to_driver=log_to_driver,
            **fields,
        )
        command = [sys.executable, "-P", "-m", "distlab.ray.runtime", msgspec.json.encode(settings)]
        with their_control, their_driver, their_lifeline:
            self._process = subprocess.Popen(
                command,  # type: ignore[arg-type]
                stdin=their_lifeline.fileno(),
                pass_fds=list(files.values()),
                start_new_session=True,
            )
        self._control = Connection(control, self._failure)
        close_after_fork(self._lifeline)

    @classmethod
    def at(cls, address: str) -> Cluster:
        """Return the running cluster that has this address, or the newest one for ``auto``."""
        if address == "auto" and cls._running:
            address = next(reversed(cls._running))
        if address not in cls._running:
            raise ConnectionError(
                f"this process has no running cluster at {address!r}; "
                "call ray.init() without an address, or pass the address of a Cluster"
            )
        return cls._running[address]

    def add_node(
        self,
        *,
        num_cpus: float | None = None,
        num_gpus: float | None = None,
        resources: Mapping[str, float] | None = None,
        object_store_memory: float | None = None,
        max_backlog: int | None = None,
        **unsupported: Any,
    ) -> Node:
        """Start a node, and wait until it has joined. It forwards new tasks while it has ``max_backlog`` of them."""
        o.reject_unknown(unsupported, _NODE_OPTIONS, "add_node")
        given = {"num_cpus": num_cpus, "num_gpus": num_gpus, "resources": resources}
        amounts = o.resources_of(o.checked(given, _NODE_OPTIONS, "add_node"), _default_cpus())
        capacity = _DEFAULT_CAPACITY if object_store_memory is None else object_store_memory
        if not 1024 <= o.amount("object_store_memory", capacity) <= 1 << 40:
            raise ValueError(f"object_store_memory must be between 1 KiB and 1 TiB, not {capacity}")
        backlog = amounts.get("CPU", 1) if max_backlog is None else max_backlog
        backlog = math.ceil(o.amount("max_backlog", backlog))
        (row,) = self._ask(m.AddNode, amounts, int(capacity), backlog).nodes
        node = Node(row["NodeID"], row["Pid"])
        self.head_node = self.head_node or node
        return node

    def remove_node(self, node: Node, allow_graceful: bool = False) -> None:
        """Kill a node and its workers with SIGKILL, whatever ``allow_graceful`` is. Its objects are lost."""
        if not isinstance(node, Node):
            raise TypeError(f"remove_node takes a node that add_node returned, not {node!r}")
        if node == self.head_node:
            raise ValueError("the first node cannot be removed, because the driver runs on it")
        self._ask(m.RemoveNode, node.node_id)

    def wait_for_nodes(self, timeout: float = 30) -> None:
        """Raise an error if the cluster has stopped. There is nothing to wait for, because ``add_node`` waits."""
        self._ask(m.ListNodes)

    def connect_driver(self) -> None:
        """Make this process the cluster's driver. Programs call ``ray.init(cluster.address)`` instead."""
        if self.head_node is None:
            raise ValueError("the cluster has no node yet; call add_node before ray.init")
        if Client.current:
            raise RuntimeError("this process is already connected; call ray.shutdown first")
        memory = Memory(self._memory, self._disk)
        self._client = Client(self._driver, memory, self._failure, is_driver=True)
        self._client.report_drops_periodically()
        Cluster.connected = self

    def shutdown(self) -> None:
        """Kill all processes of the cluster, and disconnect the driver."""
        if os.getpid() != self._owner or not self._running.pop(self.address, None):
            return
        atexit.unregister(self.shutdown)
        try:
            if self._client:
                with contextlib.suppress(RaySystemError):
                    self._client.ask(m.PrintUnhandled)
        finally:
            self._lifeline.close()
        self._process.wait()
        if self._client:
            self._client.close()
            Cluster.connected = None
        self._control.close()
        self._driver.close()
        for file in (self._report, self._memory, self._disk):
            os.close(file)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: object) -> None:
        self.shutdown()

    def _ask(self, kind: Callable[..., m.Message], *fields: object) -> m.Reply:
        request = next(self._numbers)
        with self._lock:
            self._control.send([kind(request, *fields)])
        reply: m.Reply = self._control.receive(request)
        return reply

    def _failure(self) -> RaySystemError:
        if os.getpid() != self._owner:
            return RaySystemError("a process that the driver has forked cannot use its cluster")
        if self.address not in self._running:
            return RaySystemError("the cluster has been shut down")
        report = os.pread(self._report, 1 << 16, 0).decode(errors="replace").partition("\0")[0]
        return RaySystemError(report or "the head or the driver's node was killed")


def _default_cpus() -> float:
    if not (text := os.environ.get("DISTLAB_NUM_CPUS")):
        return usable_cores()
    if not text.isdecimal():
        raise ValueError(f"DISTLAB_NUM_CPUS must be a whole number, not {text!r}")
    return int(text)
