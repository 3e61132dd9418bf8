"""The configuration, the operation, the timers and the packets of a program."""

from __future__ import annotations

from pathlib import PurePath
from typing import Any

from msgspec import Struct, field

from distlab.core import Operation, Timer
from distlab.hosted.decoding import decoded
from distlab.sim.packets import FsyncReturn as FsyncReturn
from distlab.sim.packets import Hosted, Packet, Segment


class ProgramConfig(Hosted, frozen=True):
    file: str
    arguments: tuple[Any, ...] = ()
    module: str = "__main__"
    """The name under which the file runs."""
    function: str = ""
    path: str = ""
    """The directory that comes first in ``sys.path``."""
    packages: tuple[str, ...] = ()
    env: dict[str, str] = field(default_factory=dict)
    members: tuple[str, ...] = ()
    """The addresses of the cluster, if they are known."""
    source: bytes | None = None
    """Replaces the file's contents, as for a known bug."""
    directory: str = ""
    """The name of a directory in the working directory that is empty at first, whatever the real one holds."""
    provided: dict[str, tuple[str, bytes]] = field(default_factory=dict)
    """The file and the source of each module that is the grader's, whatever lies next to the script."""
    is_provided: bool = False
    """Whether the whole program is the grader's. Reports omit the variables and lines of such code."""

    @property
    def package(self) -> str:
        """A ``__main__.py`` runs inside its package, as with ``python -m``."""
        return ".".join(PurePath(self.file).parent.relative_to(self.path).parts)

    @property
    def is_library(self) -> bool:
        return self.module != "__main__" and not self.function


class Invoke(Operation, frozen=True):
    """Call a function of the program. The arguments must be JSON values."""

    function: str
    arguments: tuple[Any, ...] = ()


class ProgramState(Struct, frozen=True):
    """A program's probe."""

    output: list[str]
    """The lines that it has printed to standard output since its latest start."""
    has_exited: bool
    waits: list[str] = []
    """The line at which each task waits. A live run does not know them."""


class Timeout(Timer, frozen=True):
    """A sleep or a timeout of the program ends."""

    def __repr__(self) -> str:
        return "the end of a sleep or timeout"


class FsyncStart(Timer, frozen=True):
    """An ``fsync`` of the program reaches the disk."""


class SocketTick(Timer, frozen=True):
    """A socket reconnects, stops lingering, or sends or misses a heartbeat."""


class Accept(Segment, frozen=True):
    greeting: tuple[bytes, ...]
    is_plumbing = True

    def caption(self) -> str:
        return f"the acceptance of a connection to port {self.port}"


ABORT = -1
"""The size of a ``Window`` that turns the following ``Close`` into a reset. A ``Reset`` would overtake earlier data."""


class Window(Segment, frozen=True):
    """The receiver has read this many more bytes."""

    size: int
    is_plumbing = True

    def caption(self) -> str:
        return "a TCP reset" if self.size == ABORT else "a TCP acknowledgement"


class Frames(Segment, frozen=True):
    """A ZeroMQ message, or a piece of a stream. A stream ends with one that has no frames."""

    frames: tuple[bytes, ...]
    is_data = True

    def caption(self) -> str:
        texts = ", ".join(map(decoded, self.frames))
        return f"[{texts}]" if len(self.frames) > 1 else texts or "the end of the stream"


class Subscription(Segment, frozen=True):
    topic: bytes
    is_wanted: bool
    is_data = True

    def caption(self) -> str:
        topic = decoded(self.topic) if self.topic else "everything"
        return f"{'a' if self.is_wanted else 'the end of the'} subscription to {topic}"


class Ping(Segment, frozen=True):
    ttl: int
    """The milliseconds of silence after which the receiver should disconnect, or 0."""
    is_data = is_plumbing = True

    def caption(self) -> str:
        return "a heartbeat of ZeroMQ"


class Pong(Segment, frozen=True):
    is_data = is_plumbing = True

    def caption(self) -> str:
        return "the reply to a heartbeat of ZeroMQ"


class Datagram(Packet, frozen=True):
    source_host: str
    source_port: int
    data: bytes

    def caption(self) -> str:
        return decoded(self.data)


def payload(message: object) -> bytes:
    """Return the data of a datagram or a write, or the last frame of a ZeroMQ message. Other packets have none."""
    match message:
        case Frames(frames=[*_, data]) | Datagram(data=data):
            return data
    return b""
