"""The program with pyzmq's REQ and REP sockets."""

import sys
from collections.abc import Sequence
from typing import Any

import zmq

PORT = 7000


def backup() -> None:
    data = {}
    link = zmq.Context.instance().socket(zmq.REP)
    link.bind(f"tcp://*:{PORT}")
    while True:
        write: Any = link.recv_json()
        data[write[0]] = write[1]
        link.send(b"ok")


def primary(writes: int, backups: Sequence[str]) -> int:
    links = [zmq.Context.instance().socket(zmq.REQ) for _ in backups]
    for link, name in zip(links, backups, strict=True):
        link.connect(f"tcp://{name}:{PORT}")
    replies = 0
    for number in range(writes):
        for link in links:
            link.send_json([f"key{number}", number])
        for link in links:
            replies += link.recv() == b"ok"
    return replies


if __name__ == "__main__":
    if sys.argv[1] == "backup":
        backup()
    else:
        print(primary(int(sys.argv[1]), sys.argv[2:]))
