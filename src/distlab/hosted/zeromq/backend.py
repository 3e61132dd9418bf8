"""The classes and functions that pyzmq expects from its backend."""

from __future__ import annotations

import builtins
import errno
import os
import select
import sys
from array import array
from typing import Any, NoReturn, cast

import zmq

from distlab.hosted.current import current, refuse, running
from distlab.hosted.missing import models
from distlab.hosted.zeromq.inproc import Endpoints
from distlab.hosted.zeromq.sockets import IDLE_CALL, SocketState

MOST_SOCKETS = 1023


def _is_inside(process: object) -> bool:
    """The garbage collector may finalize a socket or context outside its process, which must have no effect."""
    return process is not None and running() is process and not current().is_dead


@models(zmq.backend.Context, "Context")
class Context:
    # pyzmq takes any attribute that the class lacks for an option.
    _process: Any = None
    _states: Any = None
    _endpoints: Any = None
    _is_terminated = False
    underlying = 0

    def __init__(self, io_threads: int = 1, shadow: int = 0) -> None:
        self._process = current()
        shared = self._process.singletons
        self.underlying = shadow or len(shared) + 1
        self._states, self._endpoints = shared.setdefault(self.underlying, ([], Endpoints()))

    @property
    def closed(self) -> bool:
        return self._is_terminated or not _is_inside(self._process)

    def add_socket_state(self, socket_type: int) -> SocketState:
        self._states[:] = [each for each in self._states if not _is_gone(each)]
        if len(self._states) >= MOST_SOCKETS:
            raise zmq.ZMQError(errno.EMFILE)
        state = SocketState(socket_type, self._endpoints)
        self._states.append(state)
        return state

    def term(self) -> None:
        if not self.closed:
            for state in self._states:
                state.terminate()
            self._process.machine.catch_up()  # the ports are free afterward
            self._process.wait(lambda: all(map(_is_gone, self._states)))
            self._is_terminated = True

    def get(self, option: int) -> NoReturn:
        refuse("an option of a context")

    def set(self, option: int, value: int) -> None:
        if option != zmq.IO_THREADS:
            self.get(option)


def _is_gone(state: SocketState) -> bool:
    return state.is_closed and not state.sessions


@models(zmq.backend.Frame, "Frame")
class Frame(array):  # type: ignore[type-arg]
    """An array, because a real frame is a buffer too."""

    more = False
    tracker = None
    __eq__ = object.__eq__  # a real frame never equals its content
    __ne__ = object.__ne__
    __hash__ = object.__hash__  # type: ignore[assignment]

    def __new__(cls, data: Any = b"", *arguments: object, **options: object) -> Frame:
        return cast(Frame, super().__new__(cls, "B", bytes(memoryview(data))))

    def get(self, option: int | str) -> int:
        if isinstance(option, str):
            refuse("a frame's metadata")
        if option != zmq.MORE:
            raise zmq.ZMQError(zmq.EINVAL)
        return int(self.more)

    def __iter__(self, *arguments: object) -> NoReturn:
        raise zmq.ZMQError(zmq.EINVAL)  # pyzmq takes the index 0 for an option

    __contains__ = __iter__

    @property
    def buffer(self) -> memoryview:
        return memoryview(self)

    @property
    def bytes(self) -> builtins.bytes:
        return self.tobytes()


@models(zmq.backend.Socket, "Socket")
class Socket:
    context: Any = None
    underlying = 0
    copy_threshold = zmq.COPY_THRESHOLD
    _model: Any = None

    def __init__(
        self,
        context: Any = None,
        socket_type: int = -1,
        shadow: int = 0,
        copy_threshold: object = None,
    ) -> None:
        model = (
            current().machine.descriptors[shadow]
            if shadow
            else context.add_socket_state(socket_type)
        )
        vars(self).update(context=context, _model=model, underlying=model.descriptor)

    def __hash__(self) -> int:
        return self.underlying

    @property
    def closed(self) -> bool:
        return self._model is None or self._model.is_closed or not _is_inside(self._model.process)

    _closed = closed

    def open_state(self) -> SocketState:
        state: SocketState = self._model
        if state.is_closed or running() is not state.process:
            raise zmq.ZMQError(zmq.ENOTSOCK)
        state.check_context()
        return state

    def get(self, option: int) -> Any:
        return self.open_state().get(option)

    def set(self, option: int, value: object) -> None:
        self.open_state().set(option, value)

    def bind(self, address: str | bytes) -> None:
        self.open_state().bind(os.fsdecode(address))

    def connect(self, address: str | bytes) -> None:
        self.open_state().connect(os.fsdecode(address))

    def unbind(self, address: str | bytes) -> None:
        self.open_state().remove_endpoint(os.fsdecode(address))

    disconnect = unbind

    def monitor(self, *arguments: object) -> NoReturn:
        refuse("monitoring a socket")

    def send(self, data: Any, flags: int = 0, copy: bool = True, track: bool = False) -> None:
        if isinstance(data, str):
            raise TypeError("unicode not allowed, use send_string")
        if track and not copy:
            refuse("tracking a message")
        view: Any = memoryview(data)
        # Without a copy, the peer sees what the program writes into the buffer until it is transmitted.
        is_shared = not copy and view.nbytes >= self.copy_threshold
        self.open_state().send(view if is_shared else bytes(view), int(flags))

    def recv(self, flags: int = 0, copy: bool = True, track: bool = False) -> bytes | Frame:
        data = self.open_state().receive(int(flags))
        if copy:
            return data
        frame: Frame = sys.modules["zmq"].Frame(data)
        vars(frame)["more"] = bool(self.get(zmq.RCVMORE))
        return frame

    def recv_into(self, buffer: Any, /, *, nbytes: int = 0, flags: int = 0) -> int:
        """Return the size of the whole frame, even if only its start fits."""
        view = memoryview(buffer).cast("B")
        if view.readonly:
            raise BufferError("Object is not writable.")
        if not 0 <= nbytes <= view.nbytes:
            raise ValueError(f"nbytes={nbytes} does not fit a buffer of {view.nbytes} bytes")
        data = self.open_state().receive(int(flags))
        start = data[: nbytes or view.nbytes]
        view[: len(start)] = start
        return len(data)

    def close(self, linger: int | None = None) -> None:
        if not self.closed:
            self._model.close(linger)


def zmq_poll(sockets: list[tuple[Any, int]], timeout: int = -1) -> list[tuple[Any, int]]:
    process = current()
    deadline = process.deadline(None if timeout < 0 else timeout / 1000)
    states, plain = [], []
    for item, wanted in sockets:
        if isinstance(item, Socket):
            states.append((item, item.open_state(), int(wanted)))
            continue
        number = item if isinstance(item, int) else item.fileno()
        if number not in process.descriptors.open:
            refuse("waiting for this file descriptor")
        plain.append((number, process.descriptors.get(number), int(wanted)))

    def plain_events() -> list[tuple[Any, int]]:
        found = ((number, _events_of(each.events()) & wanted) for number, each, wanted in plain)
        return [pair for pair in found if pair[1]]

    def has_news() -> object:
        return any(state.news for _, state, _ in states) or (plain and plain_events())

    while True:
        ready = plain_events() if plain else []
        for socket, state, wanted in states:
            if events := state.events() & wanted:
                ready.append((socket, events))
        if ready or not sockets or not process.wait(has_news, deadline):
            process.work(1 if ready else IDLE_CALL)
            return ready


def _events_of(bits: int) -> int:
    return zmq.POLLIN * bool(bits & select.POLLIN) + zmq.POLLOUT * bool(bits & select.POLLOUT)


def proxy(frontend: Any, backend: Any, capture: Any = None) -> NoReturn:
    ends = [
        sys.modules["zmq"].Socket(each) for each in (frontend, backend)
    ]  # these block, even with asyncio
    states = [end.open_state() for end in ends]
    while True:
        events = [state.events() for state in states]
        sources = [n for n in (0, 1) if events[n] & zmq.POLLIN and events[1 - n] & zmq.POLLOUT]
        for source in sources:
            parts = ends[source].recv_multipart()
            for receiver in filter(None, (capture, ends[1 - source])):
                receiver.send_multipart(parts)
        if not sources:
            current().wait(lambda: any(state.news for state in states))
