"""A peer for the clients of labs 3 and 4, which replies on a real control socket but has no nodes."""

import gc
import tempfile
from functools import partial
from pathlib import Path
from threading import Thread
from unittest import mock

import msgspec
import pytest
import zmq

from distlab.core import Ok
from distlab.live.process.mailbox import Mailbox
from distlab.live.supervision.control_socket import (
    Ask,
    Asked,
    Done,
    NodeStatus,
    Probe,
    Probed,
    Refused,
)
from distlab.live.wire.request_reply import Router
from distlab.sql.link import Hello, Listener, Run
from distlab.sql.protocol import Location
from distlab.sql.session import Result

STOP = object()
"""In place of a reply, this closes the socket."""


class ScriptedCluster:
    def __init__(self, socket, nodes):
        self.states = dict.fromkeys(nodes, "up")
        self.replies = {"Run": [Ok(Result(count=1))]}
        """The successive replies to each operation. The last one repeats, and the default is ``Ok(())``."""
        self.requests = []
        """The name and the node of each request, except those that only connect."""
        self.statements = []
        self._router = Router(f"ipc://{socket}")
        self._closing = Mailbox()
        self._listeners = {}
        for name in nodes:
            node = mock.Mock()
            node._context.mailbox = self._closing
            node._context.transport.endpoint = f"ipc://{socket}-{name}"
            self._listeners[name] = Listener(node, partial(self._reply_on_link, name))
        self._thread = Thread(target=self._serve, daemon=True)
        self._thread.start()

    @property
    def operations(self):
        return [name for name, _ in self.requests]

    def close(self):
        self._closing.post(lambda: None)
        self._thread.join()
        self._closing.close()

    def _serve(self):
        links = dict(self._closing.watched)
        sources = [self._router.socket, self._closing.fileno(), *links]
        try:
            while self._closing.fileno() not in (ready := zmq.select(sources, [], [])[0]):
                if ready[0] in links:
                    links[ready[0]]()
                    continue
                envelope, body = self._router.receive()
                reply = self._reply(msgspec.msgpack.decode(body[-1], type=Asked))
                if reply is STOP:
                    return
                if not isinstance(reply, Probed | Refused):
                    reply = Done(reply)
                self._router.try_to_reply(envelope, msgspec.msgpack.encode(reply))
        finally:
            self._router.close()
            for listener in self._listeners.values():
                for key in listener._selector.get_map().values():
                    key.fileobj.close()
                listener._selector.close()

    def _reply_on_link(self, node, peer, request, reply):
        if isinstance(request, Run):
            self.statements.append(request.statement.sql)
        outcome = Ok() if isinstance(request, Hello) else self._next(type(request).__name__, node)
        if outcome is STOP:
            self._closing.post(lambda: None)
        else:
            reply(outcome)

    def _reply(self, request):
        if isinstance(request, Probe):
            nodes = [NodeStatus(name, state, None, 1) for name, state in self.states.items()]
            return Probed(nodes, dict.fromkeys(self.states))
        name = request.operation if isinstance(request, Ask) else "Crash"
        if name == "Locate" and name not in self.replies:
            return Ok(Location(self._listeners[request.node].path))
        return self._next(name, request.node)

    def _next(self, name, node):
        self.requests.append((name, node))
        replies = self.replies.get(name, [Ok(())])
        return replies.pop(0) if len(replies) > 1 else replies[0]


def cluster_fixture(lab, nodes):
    """Return a fixture whose cluster is the one that the lab's clients find."""

    @pytest.fixture
    def cluster(monkeypatch):
        with tempfile.TemporaryDirectory(dir="/tmp") as project:  # a socket's path must be short
            monkeypatch.setenv("DISTLAB_ROOT", project)
            run = Path(project, ".distlab", "live", lab)
            run.mkdir(parents=True)
            (run / "door").write_text(f"{project}/socket")
            scripted = ScriptedCluster(f"{project}/socket", nodes)
            yield scripted
            scripted.close()
        gc.collect(1)  # a traceback may still refer to a client, whose socket has threads

    return cluster
