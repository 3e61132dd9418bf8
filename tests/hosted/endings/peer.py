"""An ordinary program that takes the steps on its command line: ``peer.py STYLE HOST PREPARATION OBSERVATIONS``.

The step ``read:8`` calls the style's method ``read("8")``, and ``@2.5`` waits until that second of the program's life.
Each observation prints a word, and is followed by a pause, in which the other side's answer arrives.
Without observations, the program stays alive until it is killed.
"""

import asyncio
import socket
import struct
import sys
import time

import zmq

PORT = 7000
OPTIONS = {
    "linger": [(socket.SOL_SOCKET, "SO_LINGER", struct.pack("ii", 1, 0))],
    "user-timeout": [(socket.IPPROTO_TCP, "TCP_USER_TIMEOUT", 2500)],
    "keepalive": [
        (socket.SOL_SOCKET, "SO_KEEPALIVE", 1),
        (socket.IPPROTO_TCP, "TCP_KEEPIDLE", 1),
        (socket.IPPROTO_TCP, "TCP_KEEPINTVL", 1),
        (socket.IPPROTO_TCP, "TCP_KEEPCNT", 2),
    ],
}


class Plain:
    def __init__(self, host):
        self.host, self.kept = host, []

    def sleep(self, seconds):
        time.sleep(seconds)

    def listen(self):
        self.listener = socket.create_server(("0.0.0.0", PORT))

    def accept(self, seconds=60):
        self.listener.settimeout(float(seconds))
        self.use(self.listener.accept()[0])

    def connect(self, seconds=0.5):
        self.use(socket.create_connection((self.host, PORT), float(seconds)))

    def use(self, connection):
        self.kept.append(connection)
        self.socket = connection

    def set(self, name):
        for level, option, value in OPTIONS[name]:
            self.socket.setsockopt(level, getattr(socket, option), value)

    def read(self, seconds=0.5, size=100):
        self.socket.settimeout(float(seconds))
        return self.socket.recv(int(size)).decode() or "EOF"

    def write(self, text="x"):
        self.socket.sendall(text.encode())

    def echo(self):
        while (text := self.read(60)) != "EOF":
            self.write(text)

    def shutdown(self):
        self.socket.shutdown(socket.SHUT_WR)

    def close(self):
        self.socket.close()


class Streams(Plain):
    """The event loop runs during every step that waits."""

    def __init__(self, host):
        super().__init__(host)
        self.run = asyncio.new_event_loop().run_until_complete
        self.accepted = asyncio.Queue()

    def within(self, seconds, call):
        return self.run(asyncio.wait_for(call, float(seconds)))

    def sleep(self, seconds):
        self.run(asyncio.sleep(seconds))

    def listen(self):
        start = asyncio.start_server(lambda *pair: self.accepted.put_nowait(pair), "0.0.0.0", PORT)
        self.listener = self.run(start)

    def accept(self, seconds=60):
        self.use(self.within(seconds, self.accepted.get()))

    def connect(self, seconds=0.5):
        self.use(self.within(seconds, asyncio.open_connection(self.host, PORT)))

    def use(self, connection):
        self.kept.append(connection)
        self.reader, self.writer = connection
        self.socket = self.writer.get_extra_info("socket")

    def read(self, seconds=0.5, size=100):
        return self.within(seconds, self.reader.read(int(size))).decode() or "EOF"

    def write(self, text="x"):
        self.writer.write(text.encode())
        self.run(self.writer.drain())

    def shutdown(self):
        self.writer.write_eof()

    def close(self):
        self.writer.close()


class Zmq(Plain):
    def open(self, kind):
        self.socket = zmq.Context.instance().socket(getattr(zmq, kind))
        self.socket.linger = 0
        self.envelope = [b"victim"] if kind == "ROUTER" else []

    def set(self, name, value=""):
        self.socket.setsockopt(
            getattr(zmq, name), int(value) if value.isdigit() else value.encode()
        )

    def listen(self):
        self.socket.bind(f"tcp://*:{PORT}")

    def connect(self):
        self.socket.connect(f"tcp://{self.host}:{PORT}")

    def read(self):
        """Return the different messages that have arrived by the end of the next second."""
        texts, end = {}, time.monotonic() + 1
        while self.socket.poll(max(0, int((end - time.monotonic()) * 1000))):
            texts[self.socket.recv_multipart()[-1].decode()] = None
        return "+".join(texts) or "silence"

    def write(self, text="x"):
        self.socket.send_multipart([*self.envelope, text.encode()], zmq.DONTWAIT)

    def echo(self):
        while True:
            self.socket.send(self.socket.recv())

    def publish(self):
        while True:
            self.write("news")
            self.sleep(0.45)


def main(style, host, preparation, observations=""):
    peer = {"plain": Plain, "asyncio": Streams, "zmq": Zmq}[style](host)
    start = time.monotonic()

    def take(step):
        if step.startswith("@"):
            return peer.sleep(max(0, start + float(step[1:]) - time.monotonic()))
        name, *arguments = step.split(":")
        try:
            return getattr(peer, name)(*arguments) or "ok"
        except zmq.ZMQError as error:
            return {zmq.EAGAIN: "Again", zmq.EHOSTUNREACH: "EHOSTUNREACH"}[error.errno]
        except OSError as error:
            # The program's own timeout has no number, and the kernel's has one.
            is_own = isinstance(error, TimeoutError) and error.errno is None
            return "silence" if is_own else type(error).__name__

    for step in preparation.split():
        take(step)
    for step in observations.split():
        if outcome := take(step):
            print(outcome, flush=True)
            peer.sleep(0.25)
    if not observations:
        peer.sleep(60)


if __name__ == "__main__":
    main(*sys.argv[1:])
