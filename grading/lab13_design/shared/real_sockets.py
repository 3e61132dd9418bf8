"""Runs a script of part 13A, and its client, on the loopback interface."""

from __future__ import annotations

import contextlib
import socket

from distlab.core import Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.playground import HOST, free_ports
from distlab.grade.solution import Solution
from distlab.hosted.live import on_real_sockets
from distlab.live import mailbox_of
from grading.lab13_design.shared.scripts import DatagramClient, servers_at
from labs.lab13_design.protocol import ServerConfig


class PortsConfig(ServerConfig, frozen=True):
    ports: dict[Address, int]


class SocketClient(DatagramClient):
    config: PortsConfig
    udp: socket.socket

    def on_start(self) -> None:
        super().on_start()
        self.udp = socket.socket(type=socket.SOCK_DGRAM)
        self.udp.bind((HOST, 0))
        mailbox_of(self).watch(self.udp.fileno(), self._read)

    def _transmit(self, server: Address, data: bytes) -> None:
        with contextlib.suppress(OSError):  # the retry timer covers this loss too
            self.udp.sendto(data, (HOST, self.config.ports[server]))

    def _read(self) -> None:
        self._receive(self.udp.recv(65_536), "a server")


def real_cluster(
    solution: Solution, servers: tuple[Address, ...], client: type[SocketClient] = SocketClient
) -> Cluster:
    free = free_ports(servers, "", 0)
    ports = {name: free[name] for name in servers}
    members = servers_at(solution, {name: f"{HOST}:{ports[name]}" for name in servers})
    members["client"] = Member(client, PortsConfig(servers, ports), "client")
    return on_real_sockets(Cluster(members))
