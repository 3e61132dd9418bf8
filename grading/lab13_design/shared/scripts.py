"""The command line and the datagrams of a script that solves part 13A (docs/labs/lab13-script.md)."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from distlab.core import Address, Message
from distlab.core.cluster import Cluster, Member
from distlab.core.errors import BadValue
from distlab.grade.solution import Solution
from distlab.hosted.labs import Datagram, Dial, decoded, introduced, script
from labs.lab13_design.client import Client
from labs.lab13_design.protocol import Hint, Reply, Request, ServerConfig

PORT = 7000
CLIENT_PORT = 50_000
DIRECTORY = "data"

_FORMS = 'send {"id": 7, "values": ["a"]} or {"id": 7, "server": "s2"}'


class _Answer(msgspec.Struct):
    id: int
    values: tuple[str, ...] | None = None
    server: Address | msgspec.UnsetType | None = msgspec.UNSET


def answer_in(data: bytes, sender: str) -> Reply | Hint:
    try:
        answer = msgspec.json.decode(data, type=_Answer)
        if answer.values is not None:
            return Reply(answer.id, answer.values)
        if answer.server is not msgspec.UNSET:
            return Hint(answer.id, answer.server or Address(""))
        reason = "it has neither `values` nor `server`"
    except (msgspec.DecodeError, UnicodeError, RecursionError) as error:
        reason = str(error)
    raise BadValue(f"the client cannot read {decoded(data)} from {sender} ({reason}); {_FORMS}")


class DatagramClient(Client):
    """The client of the nodes, with the same retries, on a simulated UDP socket."""

    def send(self, to: Address, message: Message) -> None:
        assert isinstance(message, Request)
        request = {"id": message.id, "key": message.key, "value": message.value}
        self._transmit(to, msgspec.json.format(msgspec.json.encode(request), indent=0))

    def _transmit(self, server: Address, data: bytes) -> None:
        super().send(server, Datagram(PORT, self.address, CLIENT_PORT, data))

    def on_datagram(self, datagram: Datagram, sender: Address) -> None:
        if datagram.port == CLIENT_PORT:
            self._receive(datagram.data, sender)

    def on_dial(self, dial: Dial, sender: Address) -> None:
        raise BadValue(f"{sender} connects to the client over TCP; reply with a datagram instead")

    def _receive(self, data: bytes, sender: str) -> None:
        answer = answer_in(data, sender)
        if isinstance(answer, Reply):
            self.on_reply(answer)
        else:
            self.on_hint(answer)


def servers_at(solution: Solution, places: Mapping[Address, str]) -> dict[str, Member]:
    """Return a member for each server, given its ``HOST:PORT``."""
    listed = [f"{name}={place}" for name, place in places.items()]
    return {
        name: script(solution, "kv", name, DIRECTORY, *listed, role="server", directory=DIRECTORY)
        for name in places
    }


def simulated_cluster(solution: Solution, config: ServerConfig) -> Cluster:
    servers = servers_at(solution, {name: f"{name}:{PORT}" for name in config.servers})
    client = Member(DatagramClient, config, "client")
    return introduced(Cluster(servers | {"client": client}), silent_power_failures=True)
