"""The head's process, which runs the lab's ``Head`` and starts and kills the nodes."""

from __future__ import annotations

import contextlib
import itertools
import mmap
import os
import socket
from dataclasses import dataclass
from functools import partial
from typing import Any, NoReturn

import msgspec

from distlab.core import SECOND
from distlab.ray import messages as m
from distlab.ray.exceptions import RaySystemError
from distlab.ray.memory import shared_memory, unnamed_file
from distlab.ray.runtime.host import Host
from distlab.ray.runtime.loop import Channel, Loop
from distlab.ray.runtime.names import is_name_taken, release_name
from distlab.ray.runtime.node import HEAD, NodeSetup, run_node
from distlab.ray.runtime.processes import fork, kill, reporting_errors
from distlab.ray.runtime.program import Program
from distlab.ray.runtime.unhandled import UnhandledErrors

DRIVER_NODE = "n1"


@dataclass
class _Node:
    request: m.AddNode
    pid: int
    channel: Channel
    introductions: socket.socket
    """Carries the sockets that connect the node to later nodes."""
    received: memoryview
    """The number of bytes that the node has fetched, in memory that it shares with the head's process."""
    has_joined: bool = False
    is_alive: bool = True


@dataclass
class _Survey:
    asker: str
    request: int
    waiting: set[str]
    rows: list[dict[str, Any]]


class HeadProcess:
    def __init__(self, settings: m.Settings) -> None:
        self._settings, self._program, self._loop = settings, Program(settings.solution), Loop()
        self._nodes: dict[str, _Node] = {}
        self._surveys: dict[int, _Survey] = {}
        self._survey_numbers = itertools.count(1)
        kinds = self._program.messages | m.ForHead | m.Fetched | m.Reply
        self._decoder = msgspec.msgpack.Decoder(list[kinds])  # type: ignore[valid-type]
        config = self._program.protocol.HeadConfig(
            DRIVER_NODE,
            task_time=round(settings.task_time * SECOND),
            bandwidth=settings.bandwidth / SECOND,
            node_timeout=round(settings.node_timeout * SECOND),
            infeasible_timeout=round(settings.infeasible_timeout * SECOND),
        )
        self._unhandled = UnhandledErrors(self._loop)
        self._head = self._unhandled.watching(self._program.assembly.Head)()
        self._host = Host(self._loop, self._head, HEAD, config, self._remove, self._excuse_nodes)
        decoder = msgspec.msgpack.Decoder(list[m.AddNode | m.RemoveNode | m.ListNodes])
        control = socket.socket(fileno=settings.control)
        self._control = Channel(self._loop, control, decoder, self._on_command, lambda: None)

    def run(self) -> NoReturn:
        self._loop.run()

    def _excuse_nodes(self, pause: int) -> None:
        """The time for which the head did not run is no evidence against the nodes."""
        now = self._host.monotonic()
        for entry in self._head.nodes.values():
            entry.last_heard = min(now, entry.last_heard + pause)

    def _on_command(self, command: m.AddNode | m.RemoveNode | m.ListNodes) -> None:
        if isinstance(command, m.AddNode):
            self._add(command)
            return
        if isinstance(command, m.RemoveNode):
            self._remove(command.node)
        self._control.send(m.Reply(command.request))

    def _on_message(self, name: str, message: Any) -> None:
        node, p = self._nodes[name], self._program.protocol
        if isinstance(message, m.Message):
            self._on_own_message(name, message)
            return
        if isinstance(message, p.Forward) and is_name_taken(self._head, message.task):
            return
        self._host.deliver(name, message)
        if isinstance(message, p.Kill):
            release_name(self._head, message)
        if not node.has_joined:  # a node's first message is Register
            node.has_joined = True
            self._control.send(m.Reply(node.request.request, nodes=[self._row(name)]))

    def _on_own_message(self, name: str, message: m.Message) -> None:
        """Handle a message that is not part of the lab's protocol."""
        reply = self._nodes[name].channel.send
        match message:
            case m.ListNodes(request):
                reply(m.Reply(request, nodes=list(map(self._row, self._nodes))))
            case m.Fetched(origins):
                self._unhandled.mark_fetched(origins)
            case m.PrintUnhandled(request):
                self._unhandled.print_all()
                reply(m.Reply(request))
            case m.Survey(request, with_executions):
                number = next(self._survey_numbers)
                live = {other for other, node in self._nodes.items() if node.is_alive}
                self._surveys[number] = _Survey(name, request, live, [])
                for other in live:
                    self._nodes[other].channel.send(m.Survey(number, with_executions))
            case m.Reply(number):
                self._surveys[number].rows += message.nodes
                self._stop_waiting(number, name)

    def _stop_waiting(self, number: int, name: str) -> None:
        """Reply to a survey once every node has replied or died."""
        survey = self._surveys[number]
        survey.waiting.discard(name)
        if not survey.waiting and self._nodes[self._surveys.pop(number).asker].is_alive:
            self._nodes[survey.asker].channel.send(m.Reply(survey.request, nodes=survey.rows))

    def _row(self, name: str) -> dict[str, Any]:
        node = self._nodes[name]
        return {
            "NodeID": name,
            "Alive": node.is_alive,
            "Resources": node.request.resources,
            "Pid": node.pid,
            "BytesReceived": node.received[0],
        }

    def _add(self, request: m.AddNode) -> None:
        name, settings = f"n{len(self._nodes) + 1}", self._settings
        session, their_session = socket.socketpair()
        introductions, their_introductions = socket.socketpair(type=socket.SOCK_DGRAM)
        if name == DRIVER_NODE:
            driver = socket.socket(fileno=settings.driver)
            files = settings.memory, settings.disk
        else:
            driver, files = None, (shared_memory(), unnamed_file())
        os.ftruncate(files[0], request.capacity)
        peers, received = self._introduce(name), memoryview(mmap.mmap(-1, 8)).cast("Q")
        setup = NodeSetup(
            name, request, their_session, their_introductions, peers, driver, files, received
        )

        def main() -> None:
            self._loop.close_in_child()
            for sock in (session, introductions, *(n.introductions for n in self._nodes.values())):
                sock.close()
            with reporting_errors(settings.report, f"node {name}"):
                run_node(self._program, settings, setup)

        pid = fork(main)
        for sock in filter(None, (their_session, their_introductions, driver, *peers.values())):
            sock.close()
        for file in files:
            os.close(file)
        on_message, on_close = partial(self._on_message, name), partial(self._remove, name)
        channel = Channel(self._loop, session, self._decoder, on_message, on_close)
        self._nodes[name] = _Node(request, pid, channel, introductions, received)
        self._host.open(name, channel.send)

    def _introduce(self, name: str) -> dict[str, socket.socket]:
        """Send every live node a socket to the new node, and return the other ends."""
        peers = {}
        for other, node in self._nodes.items():
            if node.is_alive:
                peers[other], theirs = socket.socketpair()
                with theirs, contextlib.suppress(ConnectionError):
                    socket.send_fds(node.introductions, [name.encode()], [theirs.fileno()])
        return peers

    def _remove(self, name: str) -> None:
        node = self._nodes.get(name)
        if node is None or not node.is_alive:
            return
        node.is_alive, ending = False, kill(node.pid)
        if name == DRIVER_NODE or not node.has_joined:
            raise RaySystemError(f"the cluster has stopped, because node {name} {ending}")
        node.channel.close()
        node.introductions.close()
        self._host.close(name)
        for number in list(self._surveys):
            self._stop_waiting(number, name)
