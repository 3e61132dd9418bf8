"""A peer for the clients of labs 3 and 4, which replies on a real control socket but has no nodes."""

import gc
import tempfile
from pathlib import Path
from threading import Thread

import msgspec
import pytest
import zmq

from distlab.core import Ok
from distlab.core.codec import decoder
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
from distlab.sql.protocol import Rows, RunSql

STOP = object()
"""In place of a reply, this closes the socket."""


class ScriptedCluster:
    def __init__(self, socket, nodes):
        self.states = dict.fromkeys(nodes, "up")
        self.replies = {"RunSql": [Ok(Rows([], [], 1))]}
        """The successive replies to each operation. The last one repeats, and the default is ``Ok(())``."""
        self.requests = []
        """The name and the node of each request, except probes."""
        self.statements = []
        self._router = Router(f"ipc://{socket}")
        self._closing = Mailbox()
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
        sources = [self._router.socket, self._closing.fileno()]
        try:
            while self._closing.fileno() not in zmq.select(sources, [], [])[0]:
                envelope, body = self._router.receive()
                reply = self._reply(msgspec.msgpack.decode(body[-1], type=Asked))
                if reply is STOP:
                    return
                if not isinstance(reply, Probed | Refused):
                    reply = Done(reply)
                self._router.try_to_reply(envelope, msgspec.msgpack.encode(reply))
        finally:
            self._router.close()

    def _reply(self, request):
        if isinstance(request, Probe):
            nodes = [NodeStatus(name, state, None, 1) for name, state in self.states.items()]
            return Probed(nodes, dict.fromkeys(self.states))
        name = request.operation if isinstance(request, Ask) else "Crash"
        self.requests.append((name, request.node))
        if name == "RunSql":
            self.statements.append(decoder(RunSql).decode(request.fields).sql)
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
