"""A fork server: a process that has finished its imports, from which live runs and gradings fork their processes.

Starting Python and importing msgspec and this package takes 100 to 250 ms of CPU time, whereas a fork takes a few
milliseconds. To be able to fork, the server opens no ZeroMQ socket and has only one thread. It exits with the
process that started it, and every child exits with the server.

It serves one request at a time. ``FORK`` forks a child and returns its process ID. ``REAP`` waits for a child
that was killed or is about to exit, and returns its exit code.
"""

from __future__ import annotations

import atexit
import contextlib
import gc
import importlib
import os
import signal
import socket
import subprocess
import sys
import threading
import traceback
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from queue import SimpleQueue
from struct import Struct as Layout
from types import ModuleType
from typing import Final, NoReturn

import distlab
from distlab.core.errors import HarnessBug
from distlab.live.system.parent_death import tie_to_parent

_SOURCE = str(Path(distlab.__file__).parents[1])

_FORK: Final = 1
_REAP: Final = 2
_REQUEST = Layout("<Bi")
_ANSWER = Layout("<i")
_MOST_DESCRIPTORS: Final = 8
_NODE: Final = "distlab.live.process.node"


class ForkServer:
    """Client of a fork server; thread-safe.

    ``program`` names a module with two functions: the server calls ``prepare(*arguments)`` once, and each child calls
    ``begin`` with its descriptors. ``environment`` is added to that of this process.
    """

    def __init__(
        self,
        program: str = _NODE,
        arguments: Sequence[str] = (),
        environment: Mapping[str, str] | None = None,
    ) -> None:
        self.owner = os.getpid()
        self._lock = threading.Lock()
        self._is_closed = threading.Event()
        self._socket, theirs = socket.socketpair()
        serves = f"serve({self.owner}, {theirs.fileno()}, *sys.argv[1:])"
        script = (
            f"import sys; sys.path.insert(0, {_SOURCE!r}); from {__name__} import serve; {serves}"
        )
        command = [sys.executable, "-P", "-c", script, program, *arguments]
        started: SimpleQueue[subprocess.Popen[bytes] | Exception] = SimpleQueue()

        def keep() -> None:
            """Start the server and wait until it is closed. The kernel kills a child when its parent thread exits."""
            try:
                with theirs:
                    started.put(_spawn(command, theirs, {**os.environ, **(environment or {})}))
            except Exception as error:
                started.put(error)
            else:
                self._is_closed.wait()

        threading.Thread(target=keep, name="forkserver", daemon=True).start()
        if isinstance(process := started.get(), Exception):
            self._socket.close()
            raise process
        self._process = process

    def fork(self, *descriptors: int) -> int:
        """Fork a child that inherits these descriptors. Return its process ID, which is also its process group ID."""
        return self._ask(_REQUEST.pack(_FORK, 0), list(descriptors))

    def reap(self, child: int) -> int:
        """Wait for a child that is about to end; returns its exit code, negative for a signal."""
        return self._ask(_REQUEST.pack(_REAP, child), [])

    def close(self) -> None:
        """End the server, and wait for it."""
        self._process.kill()
        self._process.wait()
        self._socket.close()
        self._is_closed.set()

    def _ask(self, request: bytes, descriptors: list[int]) -> int:
        with self._lock:
            try:
                socket.send_fds(self._socket, [request], descriptors)
                answer = self._socket.recv(_ANSWER.size)
            except OSError as error:
                raise HarnessBug(f"the fork server is gone: {error}") from None
        if len(answer) < _ANSWER.size:
            raise HarnessBug("the fork server is gone")
        return int(_ANSWER.unpack(answer)[0])


def _spawn(
    command: Sequence[str], inherited: socket.socket, environment: Mapping[str, str]
) -> subprocess.Popen[bytes]:
    return subprocess.Popen(
        command,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        pass_fds=(inherited.fileno(),),
        env=environment,
        start_new_session=True,  # Ctrl-C must reach only the process that started the server
    )


_fork_server: ForkServer | None = None
_making = threading.Lock()


def fork_server(program: str = _NODE, arguments: Sequence[str] = ()) -> ForkServer:
    """Return the fork server for this process's live runs. The first call starts it, with its own arguments."""
    global _fork_server  # noqa: PLW0603 - one for all runs is the point
    with _making:
        if _fork_server is None or _fork_server.owner != os.getpid():
            _fork_server = ForkServer(program, arguments)
            atexit.register(_close_if_ours, _fork_server)
        return _fork_server


@contextlib.contextmanager
def using(server: ForkServer) -> Iterator[None]:
    """Let the live runs in this block use another server, and then close it."""
    global _fork_server  # noqa: PLW0603
    earlier, _fork_server = _fork_server, server
    try:
        yield
    finally:
        _fork_server = earlier
        server.close()


def _close_if_ours(server: ForkServer) -> None:
    if server.owner == os.getpid():  # forked children inherit the owner's atexit handlers
        server.close()


# -- in the server's process -------------------------------------------------------------------------------------------


def serve(
    parent: int, fileno: int, program: str | int = _NODE, *arguments: str, lifeline: int = -1
) -> NoReturn:
    """Serve requests until the client closes its socket.

    The first release took a pipe as its third argument, ``lifeline``. It is accepted and ignored.
    """
    if isinstance(program, int):
        program = _NODE
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    tie_to_parent(parent)
    _apply_niceness_to_session()
    gc.disable()  # the imported modules are never garbage
    module = importlib.import_module(program)
    module.prepare(*arguments)
    gc.freeze()  # collecting these objects in a child would trigger copy-on-write
    gc.enable()
    children: set[int] = set()
    with contextlib.suppress(ConnectionError):
        _answer_requests(socket.socket(fileno=fileno), module, children)
    for child in children:  # a stopped child cannot notice that its parent has gone
        with contextlib.suppress(ProcessLookupError, PermissionError):  # it has ended already
            os.killpg(child, signal.SIGKILL)
    os._exit(0)


def _answer_requests(asked: socket.socket, module: ModuleType, children: set[int]) -> None:
    """Fork and reap until end of file. ``children`` holds those that have not been reaped."""
    me = os.getpid()
    while True:
        request, descriptors, _, _ = socket.recv_fds(asked, _REQUEST.size, _MOST_DESCRIPTORS)
        if not request:
            return
        verb, child = _REQUEST.unpack(request)
        if verb == _REAP:
            children.discard(child)
            asked.sendall(_ANSWER.pack(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])))
            continue
        child = os.fork()
        if child == 0:
            try:
                asked.close()
                _start_group(0)
                tie_to_parent(me)
                module.begin(*descriptors)
            except BaseException:
                traceback.print_exc()
            finally:
                os._exit(1)
        children.add(child)
        _start_group(child)
        for descriptor in descriptors:
            os.close(descriptor)
        asked.sendall(_ANSWER.pack(child))


def _start_group(pid: int) -> None:
    """Both parent and child call this, because each needs the group before it goes on.

    The child may have ended already. On macOS, the loser of the race may be refused although the group exists.
    """
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.setpgid(pid, pid)


def _apply_niceness_to_session() -> None:
    """Keep the effect of ``nice``. Linux shares the cores equally among sessions, and the server has its own."""
    if (niceness := os.nice(0)) > 0:
        with contextlib.suppress(OSError):  # other systems do not schedule by session
            Path("/proc/self/autogroup").write_text(str(niceness), encoding="utf-8")
