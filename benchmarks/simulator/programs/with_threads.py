"""The program with plain sockets, and a thread for each connection."""

import json
import queue
import socket
import sys
import threading
import time
from collections.abc import Sequence

PORT = 7000


def backup() -> None:
    data = {}
    lock = threading.Lock()

    def serve(link: socket.socket) -> None:
        with link, link.makefile("rb") as lines:
            for line in lines:
                key, value = json.loads(line)
                with lock:
                    data[key] = value
                link.sendall(b"ok\n")

    listener = socket.create_server(("", PORT))
    while True:
        threading.Thread(target=serve, args=(listener.accept()[0],)).start()


def primary(writes: int, backups: Sequence[str]) -> int:
    time.sleep(0.01)
    links = [socket.create_connection((name, PORT)) for name in backups]
    arrived = queue.Queue[bytes]()

    def listen(link: socket.socket) -> None:
        for line in link.makefile("rb"):
            arrived.put(line)

    for link in links:
        threading.Thread(target=listen, args=(link,), daemon=True).start()
    replies = 0
    for number in range(writes):
        for link in links:
            link.sendall(json.dumps([f"key{number}", number]).encode() + b"\n")
        for _ in links:
            replies += arrived.get() == b"ok\n"
    return replies


if __name__ == "__main__":
    if sys.argv[1] == "backup":
        backup()
    else:
        print(primary(int(sys.argv[1]), sys.argv[2:]))
