"""Redis commands from the cluster's JSON socket.

Each one runs as a connection without a socket, so it has the same checks, limits and timeout as a Redis client's.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Final, cast

from distlab.core import Fail, Info, Ok, Operation, Outcome
from distlab.core.errors import BadValue
from distlab.grade.playground.ports import Stream
from grading.lab9_store.playground.connection import Connection, Server
from grading.lab9_store.playground.resp import Error, encode, shown
from grading.lab9_store.playground.session import COMMANDS, Session

_NEED_A_CONNECTION: Final = (b"multi", b"exec", b"discard", b"watch", b"unwatch")


class Redis(Operation, frozen=True):
    """Runs one command, such as ``("set", "greeting", "hello")``, and returns its reply with values as text."""

    command: tuple[str | int, ...]


class _Buffer:
    """Replaces the stream of a client that has sent one request."""

    def __init__(self) -> None:
        self.received = bytearray()
        self.unsent = bytearray()
        self.is_open = True

    def set_reading(self, is_reading: bool) -> None:
        """Do nothing, because no more bytes will arrive."""

    def close(self) -> None:
        self.is_open = False


class OperationConnection(Connection):
    def __init__(self, server: Server, session: Session, finish: Callable[[Outcome], None]) -> None:
        super().__init__(server, cast(Stream, _Buffer()), session)
        self._finish = finish

    def run(self, operation: Redis) -> None:
        words = [str(word).encode() for word in operation.command]
        name = words[0].lower() if words else b""
        if name not in COMMANDS:
            self._reply(Error(f"ERR unknown command {shown(name)}"))
        elif name in _NEED_A_CONNECTION:
            self._reply(Error("ERR a transaction of several commands needs a Redis client"))
        else:
            self._stream.received += encode(words)
            self.progressed()

    def close(self, error: Error | None = None) -> None:
        self._end(Info(str(error)) if self._program else Fail(str(error)))

    def _reply(self, reply: Any) -> None:
        if not isinstance(reply, Error):
            self._end(Ok(_as_text(reply)))
        elif str(reply).startswith("UNKNOWN"):
            self._end(Info(str(reply)))
        else:
            self._end(Fail(str(reply)))

    def _end(self, outcome: Outcome) -> None:
        if not self._stream.is_open:
            return
        self._hang_up()
        try:
            self._finish(outcome)
        except BadValue:
            self._finish(Info("the reply is too large; use a Redis client"))


def _as_text(reply: Any) -> Any:
    if isinstance(reply, bytes):
        return reply.decode(errors="backslashreplace")
    if isinstance(reply, (list, tuple)):
        return [_as_text(item) for item in reply]
    if isinstance(reply, dict):
        return {_as_text(key): _as_text(item) for key, item in reply.items()}
    if isinstance(reply, (str, Error)):
        return str(reply)
    return reply
