"""What asyncio shows of the socket behind a transport or a server."""

from __future__ import annotations

import socket

from distlab.hosted.machine import Connection
from distlab.hosted.missing import models
from distlab.hosted.sockets.options import Options, is_known, limits_of, store_option


@models(socket.socket, "socket")
class SocketView:
    family = socket.AF_INET

    def __init__(
        self, own: object, peer: object = None, connection: Connection | None = None
    ) -> None:
        self.options: Options = {}
        self._connection = connection
        self._own = own
        self._peer = peer

    def getsockname(self) -> object:
        return self._own

    def getpeername(self) -> object:
        return self._peer

    def extra_info(self) -> dict[str, object]:
        return {"socket": self, "sockname": self.getsockname(), "peername": self.getpeername()}

    def setsockopt(self, level: int, option: int, value: object) -> None:
        """TCP's other options only tune a connection."""
        if level != socket.IPPROTO_TCP or is_known(level, option):
            store_option(self.options, level, option, value)
            self.apply_options()

    def apply_options(self) -> None:
        if self._connection is not None and self.options:
            self._connection.tune(limits_of(self.options))
