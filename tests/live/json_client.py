"""A client of the control socket that uses nothing but pyzmq."""

import contextlib
import json
import re
from pathlib import Path

import zmq

PAGE = Path(__file__).resolve().parents[2] / "docs" / "running.md"


@contextlib.contextmanager
def connected(endpoint, kind=zmq.REQ, **options):
    with zmq.Context() as context, context.socket(kind) as socket:
        for name, value in {"rcvtimeo": 120_000, "linger": 0, **options}.items():
            setattr(socket, name, value)
        socket.connect(endpoint)
        yield socket


def call(socket, node, op, /, **args):
    socket.send_json({"node": node, "op": op, "args": args})
    return socket.recv_json()


def run_documented_request(project):
    """Send the page's example to this lab's cluster, and return its value."""
    number = re.search(r"\d+", project.lab)[0]
    request = json.loads(re.search(rf"^\| {number} \| `(.*)`", PAGE.read_text(), re.MULTILINE)[1])
    reply = project.call(request["node"], request["op"], **request.get("args", {}))
    assert reply["outcome"] == "Ok", reply
    return reply["value"]
