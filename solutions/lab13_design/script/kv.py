"""Part 13A as an ordinary program: Raft with threads, one lock, and blocking calls over TCP.

Usage: python kv.py NAME DIRECTORY NAME=HOST:PORT...

Every thread follows three rules:

1. It uses the server's state only while it holds the lock, and saves its changes before it lets go.
2. It never holds the lock during a call, because the peer may be unreachable, or may be calling us.
3. After a call, it trusts nothing that it knew before. Whole terms may have passed meanwhile.
"""

import contextlib
import json
import os
import random
import socket
import sys
import threading
import time
import zlib
from collections.abc import Callable
from pathlib import Path
from typing import Any, TextIO

HEARTBEAT = 0.1
ELECTION_TIMEOUT = (0.3, 0.6)
CALL_TIMEOUT = 1.0

Address = tuple[str, int]
Json = dict[str, Any]


def spawn(function: Callable[..., None], *arguments: object) -> None:
    threading.Thread(target=function, args=arguments, daemon=True).start()


class Journal:
    """A file of JSON records, one on each line, after its checksum."""

    def __init__(self, directory: Path) -> None:
        self.file = (directory / "journal").open("a+b")
        descriptor = os.open(directory, os.O_RDONLY)
        os.fsync(descriptor)  # the name of a new file is not durable until then
        os.close(descriptor)

    def recover(self) -> list[Json]:
        """Return the records. Cut off one that a crash has torn, or it would hide all later ones."""
        records = []
        size = 0
        self.file.seek(0)
        for line in self.file.readlines():
            checksum, _, text = line.partition(b" ")
            if checksum != b"%08x" % zlib.crc32(text):
                break
            records.append(json.loads(text))
            size += len(line)
        self.file.truncate(size)
        os.fsync(self.file)  # after a kill, the last record may still be only in the kernel's cache
        return records

    def append(self, record: Json) -> None:
        text = json.dumps(record).encode() + b"\n"
        self.file.write(b"%08x %s" % (zlib.crc32(text), text))
        self.file.flush()
        os.fsync(self.file.fileno())


class Peer:
    """One thread's connection to another server. A request and its reply are each one line of JSON."""

    def __init__(self, address: Address) -> None:
        self.address = address
        self.stream: TextIO | None = None

    def call(self, request: Json) -> Json | None:
        """Return the reply, or None. In the second case, the peer may still execute the request."""
        with contextlib.suppress(OSError):
            if self.stream is None:
                with socket.create_connection(self.address, CALL_TIMEOUT) as connection:
                    self.stream = connection.makefile("rw")
            send(self.stream, request)
            if reply := receive(self.stream):
                return reply
        self.close()  # or a late reply would pass for that of the next request
        return None

    def close(self) -> None:
        if self.stream is not None:
            with contextlib.suppress(OSError):
                self.stream.close()
        self.stream = None


def send(stream: TextIO, message: Json) -> None:
    stream.write(json.dumps(message) + "\n")
    stream.flush()


def receive(stream: TextIO) -> Json | None:
    line = stream.readline()
    return json.loads(line) if line.endswith("\n") else None


class Raft:
    """One server. A position in the log is a number of entries, so ``log[:committed]`` is committed."""

    def __init__(self, name: str, directory: Path, servers: dict[str, Address]) -> None:
        self.name = name
        self.peers = {peer: address for peer, address in servers.items() if peer != name}
        self.majority = len(servers) // 2 + 1
        self.lock = threading.Condition()

        self.term = 0
        self.voted_for: str | None = None
        self.log: list[Json] = []
        self.journal = Journal(directory)
        for record in self.journal.recover():
            self.term = record["term"]
            self.voted_for = record["voted_for"]
            self.log[record["start"] :] = record["entries"]

        self.role = "follower"
        self.leader: str | None = None
        self.votes: set[str] = set()
        self.matched: dict[str, int] = {}
        self.committed = 0
        self.lists: dict[str, list[str]] = {}
        self.applied: set[int] = set()
        self.clients: dict[int, Address] = {}
        self.postpone_election()

        self.listener = socket.create_server(servers[name])
        self.datagrams = socket.socket(type=socket.SOCK_DGRAM)
        self.datagrams.bind(servers[name])

    def run(self) -> None:
        spawn(self.serve_clients)
        spawn(self.watch_leader)
        while True:
            spawn(self.serve_peer, self.listener.accept()[0])

    # -- The threads. Each takes the lock itself. -----------------------------------------------

    def serve_clients(self) -> None:
        while True:
            data, client = self.datagrams.recvfrom(65536)
            request = json.loads(data)
            with self.lock:
                if self.role == "leader":
                    self.on_request(request, client)
                elif self.leader is not None:
                    self.tell(client, {"id": request["id"], "server": self.leader})

    def serve_peer(self, connection: socket.socket) -> None:
        handlers = {"vote": self.on_vote, "append": self.on_append}
        with contextlib.suppress(OSError), connection, connection.makefile("rw") as stream:
            while request := receive(stream):
                with self.lock:
                    self.observe(request["term"])
                    reply = handlers[request["call"]](request)
                send(stream, reply)

    def watch_leader(self) -> None:
        while True:
            with self.lock:
                if time.monotonic() >= self.deadline:
                    self.postpone_election()
                    if self.role != "leader":
                        self.campaign()
                remaining = self.deadline - time.monotonic()
            time.sleep(max(0, remaining))

    def ask_for_vote(self, name: str, request: Json) -> None:
        with contextlib.closing(Peer(self.peers[name])) as peer:
            reply = peer.call(request)
        if reply is None:
            return
        with self.lock:
            self.observe(reply["term"])
            if reply["granted"] and self.is_still("candidate", request["term"]):
                self.votes.add(name)
                if len(self.votes) == self.majority:
                    self.lead()

    def replicate(self, name: str, term: int, start: int) -> None:
        """Send the log from ``start`` on to one follower, for as long as this server leads in this term."""
        with contextlib.closing(Peer(self.peers[name])) as peer:
            while request := self.next_append(term, start):
                reply = peer.call(request)
                if reply is None:
                    time.sleep(HEARTBEAT)
                    continue
                with self.lock:
                    self.observe(reply["term"])
                    if not self.is_still("leader", term):
                        return
                    if reply["accepted"]:
                        # The log may have grown during the call, so only what was sent counts.
                        start += len(request["entries"])
                        self.note_match(name, start)
                    else:
                        start = reply["committed"]

    def next_append(self, term: int, start: int) -> Json | None:
        """Wait for new entries, or until a heartbeat is due. Waiting releases the lock, as a call does."""
        with self.lock:
            self.lock.wait_for(lambda: len(self.log) > start, HEARTBEAT)
            if not self.is_still("leader", term):
                return None
            return {
                "call": "append",
                "term": self.term,
                "leader": self.name,
                "start": start,
                "previous_term": self.term_before(start),
                "committed": self.committed,
                "entries": self.log[start:],
            }

    # -- Elections. From here on, the caller holds the lock. ------------------------------------

    def is_still(self, role: str, term: int) -> bool:
        return self.role == role and self.term == term

    def postpone_election(self) -> None:
        self.deadline = time.monotonic() + random.uniform(*ELECTION_TIMEOUT)

    def observe(self, term: int) -> None:
        if term > self.term:
            self.enter_term(term, "follower", voted_for=None)

    def enter_term(self, term: int, role: str, voted_for: str | None) -> None:
        self.term = term
        self.role = role
        self.voted_for = voted_for
        self.leader = None
        self.save(len(self.log))

    def campaign(self) -> None:
        self.enter_term(self.term + 1, "candidate", voted_for=self.name)
        self.votes = {self.name}
        request = {"call": "vote", "term": self.term, "candidate": self.name, "last": self.last()}
        for name in self.peers:
            spawn(self.ask_for_vote, name, request)

    def on_vote(self, request: Json) -> Json:
        is_free = request["term"] == self.term and self.voted_for in (None, request["candidate"])
        granted = is_free and request["last"] >= self.last()
        if granted:
            self.voted_for = request["candidate"]
            self.save(len(self.log))
            self.postpone_election()
        return {"term": self.term, "granted": granted}

    def lead(self) -> None:
        self.role = "leader"
        self.matched = dict.fromkeys(self.peers, 0)
        self.clients = {}
        for name in self.peers:
            spawn(self.replicate, name, self.term, len(self.log))
        self.propose({})  # earlier terms' entries are committed only along with a new one

    # -- The log --------------------------------------------------------------------------------

    def term_before(self, position: int) -> int:
        return self.log[position - 1]["term"] if position else 0

    def last(self) -> list[int]:
        return [self.term_before(len(self.log)), len(self.log)]

    def save(self, start: int) -> None:
        """Make the term, the vote, and the entries from ``start`` on durable."""
        record = {"term": self.term, "voted_for": self.voted_for, "start": start}
        self.journal.append(record | {"entries": self.log[start:]})

    def propose(self, request: Json) -> None:
        self.log.append({"term": self.term} | request)
        self.save(len(self.log) - 1)
        self.lock.notify_all()

    def on_append(self, request: Json) -> Json:
        refusal = {"term": self.term, "accepted": False, "committed": self.committed}
        if request["term"] < self.term:
            return refusal
        self.role = "follower"
        self.leader = request["leader"]
        self.postpone_election()
        start, entries = request["start"], request["entries"]
        if start > len(self.log) or self.term_before(start) != request["previous_term"]:
            return refusal
        end = start + len(entries)
        # A call that timed out may arrive after its successor, and must not shorten the log.
        if self.log[start:end] != entries:
            self.log[start:] = entries
            self.save(start)
        self.commit(min(request["committed"], end))
        return {"term": self.term, "accepted": True}

    def note_match(self, name: str, end: int) -> None:
        self.matched[name] = end
        ends = sorted([len(self.log), *self.matched.values()])
        replicated = ends[-self.majority]
        if self.term_before(replicated) == self.term:
            self.commit(replicated)

    def commit(self, end: int) -> None:
        for entry in self.log[self.committed : end]:
            self.committed += 1
            if "id" in entry:
                self.apply(entry)

    # -- The store ------------------------------------------------------------------------------

    def on_request(self, request: Json, client: Address) -> None:
        """A read goes through the log too, because another leader may have replaced this one."""
        if request["id"] not in self.clients:
            self.clients[request["id"]] = client
            self.propose(request)

    def apply(self, request: Json) -> None:
        values = self.lists.setdefault(request["key"], [])
        if request["value"] is not None and request["id"] not in self.applied:
            self.applied.add(request["id"])
            values.append(request["value"])
        if client := self.clients.pop(request["id"], None):
            self.tell(client, {"id": request["id"], "values": values})

    def tell(self, client: Address, message: Json) -> None:
        with contextlib.suppress(OSError):  # a datagram may be lost anyway
            self.datagrams.sendto(json.dumps(message).encode(), client)


def addresses(arguments: list[str]) -> dict[str, Address]:
    servers = {}
    for argument in arguments:
        name, host, port = argument.replace("=", ":").split(":")
        servers[name] = (host, int(port))
    return servers


if __name__ == "__main__":
    raft = Raft(sys.argv[1], Path(sys.argv[2]), addresses(sys.argv[3:]))
    raft.run()
