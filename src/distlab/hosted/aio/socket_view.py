"""What asyncio shows of the socket behind a transport or a server."""

from __future__ import annotations

import socket

from distlab.hosted.current import refuse
from distlab.hosted.missing import models


@models(socket.socket, "socket")
class SocketView:
    family = socket.AF_INET

    def __init__(self, own: object, peer: object = None) -> None:
        self._own = own
        self._peer = peer

    def getsockname(self) -> object:
        return self._own

    def getpeername(self) -> object:
        return self._peer

    def extra_info(self) -> dict[str, object]:
        return {"socket": self, "sockname": self.getsockname(), "peername": self.getpeername()}

    def setsockopt(self, level: int, option: int, value: object) -> None:
        """Ignore options that only tune a connection."""
        tuning = socket.SO_RCVBUF, socket.SO_SNDBUF, socket.SO_KEEPALIVE, socket.SO_REUSEADDR
        if level != socket.IPPROTO_TCP and not (level == socket.SOL_SOCKET and option in tuning):
            refuse("this socket option")
