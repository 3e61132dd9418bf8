"""A running cluster's control socket, through which the user's other programs start operations and probe or crash
nodes.

A client can do no more than the owner of the :class:`~distlab.live.supervision.run.Live`. It names a node and an
operation that the node's program handles. Nothing that it sends is imported, executed or used as a path.

It is a ZeroMQ socket in a folder that only this user can access. A request is one frame of JSON
(:mod:`.json_requests`). :class:`ControlClient` sends MessagePack instead, which can tell bytes from text.

One thread serves all clients, and never waits for a node. If a client disconnects, its operation continues.
"""

from __future__ import annotations

import contextlib
import math
import time
from collections import Counter
from collections.abc import Callable
from functools import partial
from pathlib import Path
from threading import Lock, Thread
from types import TracebackType
from typing import TYPE_CHECKING, Any, Final

import msgspec
import zmq
from msgspec import Struct

from distlab.core.codec import MESSAGE_LIMIT, decoder, encode
from distlab.core.errors import DistlabError, headline
from distlab.core.values import SECOND, Address, Fail, Info, Ok, Operation, Outcome
from distlab.live.process.mailbox import Mailbox
from distlab.live.supervision import json_requests
from distlab.live.supervision.down import down, was_down
from distlab.live.supervision.json_requests import BadRequest, JsonRequest, RequestId
from distlab.live.supervision.pending_requests import PendingRequest, PendingRequests
from distlab.live.system.sockets import socket_folder
from distlab.live.wire.request_reply import Request, Requester, Router

if TYPE_CHECKING:
    from distlab.live.supervision.run import Live

_PACKED: Final = b"msgpack"
"""The frame before a request in MessagePack."""
_MAX_REASON: Final = 2000
"""The length at which a refusal is cut, because it may quote the request."""
OPERATION_TIMEOUT: Final = 120 * SECOND
"""Microseconds after which an operation times out, and the client gets ``Info`` (outcome unknown)."""


class Ask(Struct, frozen=True, tag=True):
    """Start an operation at a node."""

    node: str
    operation: str
    """The operation's class."""
    fields: bytes
    """The operation, encoded."""


class Probe(Struct, frozen=True, tag=True):
    """Request for the state of all nodes."""


class Crash(Struct, frozen=True, tag=True):
    """``kill -9`` a node; start it again after ``down_for`` microseconds."""

    node: str
    down_for: int


class Done(Struct, frozen=True, tag=True):
    """The reply to :class:`Ask` and :class:`Crash`."""

    outcome: Ok | Fail | Info


class Probed(Struct, frozen=True, tag=True):
    """The reply to :class:`Probe`: each node's status, and the state of the nodes that replied in time."""

    nodes: list[NodeStatus]
    probes: dict[str, Any]


class NodeStatus(Struct, frozen=True):
    """State of a node's process."""

    name: str
    state: str
    """``up``, ``down``, ``starting``, ``paused`` or ``failed``."""
    pid: int | None
    life: int


class Refused(Struct, frozen=True, tag=True):
    """The reply to an invalid request, with the reason."""

    why: str


Asked = Ask | Probe | Crash
Answer = Done | Probed | Refused
_asked = msgspec.msgpack.Decoder(Asked)
_answer = msgspec.msgpack.Decoder(Answer)


class NotRunning(DistlabError):
    """No cluster listens on this socket."""


class BadFrame(BadRequest):
    """A message does not have the frames of a request."""


_Result = Outcome | Probed | Refused
_Reply = Callable[[_Result], None]


class ControlSocket:
    """The server. Use it in a ``with`` statement, inside that of ``live``.

    ``endpoint`` is the address for ZeroMQ clients, and ``path`` is the socket's path, for :class:`ControlClient`.
    An operation is refused if ``why_invalid`` returns a reason.
    """

    def __init__(
        self, live: Live, why_invalid: Callable[[Operation], str] = lambda operation: ""
    ) -> None:
        self._why_invalid = why_invalid
        self._live = live
        self._closing = contextlib.ExitStack()
        self.path = self._closing.enter_context(socket_folder()) / "door"
        self.endpoint = f"ipc://{self.path}"
        self._router = Router(self.endpoint)
        self._closing.callback(self._router.close)
        self._mailbox = Mailbox()
        self._closing.callback(self._mailbox.close)
        self._pending = PendingRequests()
        self.rejected: Counter[str] = Counter()
        """The number of messages that were refused because of their frames, by reason."""
        self._is_open = True
        self._posting = Lock()
        """Keeps the supervisor's thread from writing to the mailbox after it is closed."""
        self._thread = Thread(target=self._serve, name="control socket", daemon=True)
        self._thread.start()

    def __enter__(self) -> ControlSocket:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        where: TracebackType | None,
    ) -> None:
        with self._posting:
            if self._is_open:
                self._is_open = False
                self._mailbox.post(lambda: None)
        self._thread.join()
        self._closing.close()

    def _serve(self) -> None:
        poller = zmq.Poller()
        poller.register(self._router.socket, zmq.POLLIN)
        poller.register(self._mailbox.fileno(), zmq.POLLIN)
        while self._is_open:
            now = time.monotonic()
            if now >= self._pending.next_check:
                self._pending.expire(now, "no reply before the timeout")
            seconds = min(self._pending.next_check - now, 3600)
            ready = dict(poller.poll(math.ceil(seconds * 1000)))
            if self._mailbox.fileno() in ready:
                for work in self._mailbox.take():
                    work()
            if self._router.socket in ready:
                self._receive(self._router.receive())
        self._pending.expire(math.inf, "the cluster was stopped")

    # -- requests -------------------------------------------------------------------------------------------------

    def _receive(self, request: Request) -> None:
        *header, frame = request.body
        is_packed = header == [memoryview(_PACKED)]
        if is_packed:
            reply = partial(self._reply_packed, request.envelope)
        else:
            reply = partial(self._reply_json, request.envelope, json_requests.id_in(frame))
        try:
            if is_packed and len(frame) <= 2 * MESSAGE_LIMIT:
                self._handle_packed(_asked.decode(frame), reply)
            elif not header:
                self._handle_json(json_requests.parse(frame), len(frame), reply)
            else:
                self.rejected["not a frame"] += 1
                raise BadFrame("Send each request as one frame of JSON.")
        except Exception as error:  # an operation's own __post_init__ may raise anything
            reply(_refusal(error))

    def _handle_json(self, request: JsonRequest, size: int, reply: _Reply) -> None:
        pending = _pending(request.node, size, reply, request.timeout)
        if request.node:
            cls = self._operation_class(request.node, request.op)
            self._call(json_requests.operation_from(cls, request.args), pending)
        elif request.op not in ("describe", "probe"):
            raise BadRequest(
                f'{request.op} needs a "node". {{"op": "describe"}} lists the nodes and their operations.'
            )
        elif request.args:
            raise BadRequest(f"{request.op} takes no arguments.")
        elif request.op == "describe":
            reply(Ok(self._describe()))
        else:
            finish = self._await(pending)
            self._live.probe_then(lambda probes: finish(Ok(probes)))

    def _handle_packed(self, request: Asked, reply: _Reply) -> None:
        match request:
            case Ask(node, name, fields):
                try:
                    operation = decoder(self._operation_class(node, name)).decode(fields)
                except (msgspec.DecodeError, UnicodeDecodeError) as error:
                    raise BadRequest(f"{name}: {error}") from None
                self._call(operation, _pending(node, len(fields), reply))
            case Crash(node, down_for):
                if node not in self._live.cluster.members or down_for < 0:
                    raise BadRequest(f"there is no node {node}")
                self._live.kill(node)
                self._live.start_after(node, down_for)
                reply(Ok())
            case Probe():
                finish = self._await(_pending("", 0, reply))
                self._live.probe_then(lambda probes: finish(self._probed(probes)))

    def _operations(self, node: str) -> dict[str, type[Operation]]:
        member = self._live.cluster.members.get(Address(node))
        handled = member.program.handlers if member else ()
        return {cls.__name__: cls for cls in handled if issubclass(cls, Operation)}

    def _operation_class(self, node: str, name: str) -> type[Operation]:
        known = self._operations(node)
        if name in known:
            return known[name]
        if known:
            raise BadRequest(f"{node} has no operation {name}. It has {', '.join(known)}.")
        others = ", ".join(filter(self._operations, self._live.cluster.members)) or "none"
        why = "" if node in self._live.cluster.members else ", because there is no such node"
        raise BadRequest(f"{node} has no operation {name}{why}. Nodes with operations: {others}.")

    def _describe(self) -> dict[str, Any]:
        nodes: dict[str, Any] = {}
        for row in self._live.rows():
            operations = map(json_requests.signature, self._operations(row.address).values())
            nodes[row.address] = {"state": row.state, "pid": row.pid, "operations": [*operations]}
        return nodes

    def _probed(self, probes: dict[Any, Any]) -> Probed:
        rows = self._live.rows()
        nodes = [NodeStatus(row.address, row.state, row.pid, row.incarnation + 1) for row in rows]
        return Probed(nodes, probes)

    def _call(self, operation: Operation, pending: PendingRequest) -> None:
        encode(
            operation
        )  # JSON allows values that would crash a node that sends them, such as 2**70
        if reason := self._why_invalid(operation):
            raise BadRequest(reason)
        finish = self._await(pending)

        def finish_call(outcome: Outcome) -> None:
            # Fail would deny the effect of an earlier attempt too.
            if getattr(operation, "is_repeatable", False) and was_down(outcome, pending.node):
                outcome = Info(down(pending.node).reason)
            finish(outcome)

        try:
            self._live.call_then(pending.node, operation, finish_call)
        except Exception as error:
            finish(_refusal(error))

    def _await(self, pending: PendingRequest) -> _Reply:
        """Register a request, and return the function with which any thread can finish it."""
        number = self._pending.add(pending)

        def finish(result: _Result) -> None:
            with self._posting:
                if self._is_open:
                    self._mailbox.post(partial(self._pending.finish, number, result))

        return finish

    # -- replies --------------------------------------------------------------------------------------------------

    def _reply_json(self, envelope: list[bytes], request_id: RequestId, result: _Result) -> None:
        def encoded(result: _Result) -> bytes:
            (content,) = msgspec.structs.astuple(result)
            return json_requests.encode_reply(type(result).__name__, content, request_id)

        self._send(envelope, result, encoded)

    def _reply_packed(self, envelope: list[bytes], result: _Result) -> None:
        def encoded(result: _Result) -> bytes:
            answer = result if isinstance(result, (Probed, Refused)) else Done(result)
            return msgspec.msgpack.encode(answer)

        if self._is_open:  # otherwise, the client raises NotRunning when the socket closes
            self._send(envelope, result, encoded)

    def _send(
        self, envelope: list[bytes], result: _Result, encoded: Callable[[_Result], bytes]
    ) -> None:
        try:
            if self._router.try_to_reply(envelope, encoded(result)):
                return
            reason = "the result was discarded, because this client has too many unread replies"
        except (TypeError, ValueError, OverflowError, RecursionError) as error:
            reason = f"the result cannot be encoded: {error}"
        self._router.try_to_reply(envelope, encoded(Info(reason)))


def _pending(node: str, size: int, reply: _Reply, seconds: float | None = None) -> PendingRequest:
    deadline = time.monotonic() + (seconds or OPERATION_TIMEOUT / SECOND)
    return PendingRequest(node, size, deadline, reply)


def _refusal(error: Exception) -> Refused:
    reason = str(error) if isinstance(error, DistlabError) else headline(error)
    return Refused(reason[:_MAX_REASON])


class ControlClient:
    """A client's connection. Raises :class:`NotRunning` if no cluster listens, or it has ended."""

    def __init__(self, path: Path) -> None:
        try:
            self._socket = Requester(f"ipc://{path}")
        except ConnectionError as error:
            raise NotRunning(str(error)) from None

    def __enter__(self) -> ControlClient:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        where: TracebackType | None,
    ) -> None:
        self._socket.close()

    def ask(self, node: str, operation: Operation) -> Outcome:
        """Run an operation at ``node``. Values in the outcome are plain: numbers, strings, bytes, lists."""
        answer = self._request(Ask(node, type(operation).__name__, encode(operation)))
        assert isinstance(answer, Done)
        return answer.outcome

    def probe(self) -> Probed:
        """Return the status and the probed state of all nodes, as plain values."""
        answer = self._request(Probe())
        if not isinstance(answer, Probed):
            raise DistlabError(f"the nodes cannot be probed: {answer}")
        return answer

    def crash(self, node: str, down_for: int) -> None:
        """``kill -9`` a node, and start it again after ``down_for`` microseconds."""
        self._request(Crash(node, down_for))

    def _request(self, request: Asked) -> Answer:
        try:
            frame = self._socket.request([_PACKED, msgspec.msgpack.encode(request)])
        except ConnectionError as error:
            raise NotRunning(str(error)) from None
        answer: Answer = _answer.decode(frame)
        if isinstance(answer, Refused):
            raise DistlabError(answer.why)
        return answer
