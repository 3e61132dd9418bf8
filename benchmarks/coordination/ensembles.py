"""The two ensembles of the coordination benchmarks, lab 6's and ZooKeeper: how each is started and hurt, and its log.

Both are started here, in a given folder, on this machine's loopback.
"""

from __future__ import annotations

import os
import struct
import time
import zlib
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from functools import partial
from pathlib import Path
from typing import NamedTuple

from benchmarks.common.servers import Server, zookeeper_mode, zookeeper_servers
from distlab.core import SECOND, Ok
from distlab.core.cluster import Cluster, Member
from distlab.grade.solution import load_lab, load_whole
from distlab.live import Live
from distlab.trace import Kind, Trace
from tests.cli.kept_log import PATIENCE, until

LAB = load_lab("6")

from benchmarks.coordination.scribe import ReadLog, Scribe  # noqa: E402
from grading.lab6_coordination.playground import jute, records  # noqa: E402
from grading.lab6_coordination.playground.quorum import QUORUM  # noqa: E402
from grading.lab6_coordination.service.facts.log import steps_in  # noqa: E402
from labs.lab6_coordination.protocol import Update  # noqa: E402
from labs.lab6_coordination.replica import Attach, Close, Committed, Expire, Write  # noqa: E402

JARS = Path("/usr/share/java")
BEGIN, WRITE, END = "begin", "write", "end"


class Transaction(NamedTuple):
    """An entry of a log, with no more than both logs say."""

    zxid: int
    kind: str
    """BEGIN or END of a session, or WRITE."""
    session: int
    xid: int = 0


class Ensemble(NamedTuple):
    ports: Sequence[int]
    pids: Callable[[], dict[str, int]]
    """Name -> process, of all that is no client."""
    leader: Callable[[], int]
    """Index of the port of the server that leads."""
    faults: Sequence[Callable[[], None]]
    """Each kills (-9), and returns when all is up again."""
    log: Callable[[], list[Transaction]]
    """Call it when all is quiet."""


# -- ours ------------------------------------------------------------------------------------------


@contextmanager
def distlab(
    folder: Path, solution: str = "reference", has_scribe: bool = False
) -> Iterator[Ensemble]:
    """The cluster of ``make live LAB=6 KEEP=1``. Its log can be read only with a scribe."""
    loaded, _ = load_whole(LAB, solution)
    from grading.lab6_coordination.playground.cluster import GATEWAY, SERVERS, playground

    os.environ["DISTLAB_ZOOKEEPER_PORT"] = "0"
    nodes = playground(loaded).live_cluster.members
    members = {**nodes, "scribe": Member(Scribe)} if has_scribe else nodes

    def is_whole() -> bool:
        probes = live.probes()
        is_up = all(probes.get(node) for node in nodes) and len(probes[GATEWAY].clients) == 3
        return is_up and all(probes[node].zxid for node in (*SERVERS, *QUORUM))

    def kill(*names: str) -> None:
        lives = {name: live.incarnation(name) for name in names}
        for name in names:
            live.kill(name)
            live.start_after(name, SECOND // 2)
        until(lambda: all(live.incarnation(name) > life for name, life in lives.items()))
        until(is_whole)

    def log_leader() -> str:
        return until(
            lambda: [q for q, p in live.probes().items() if q in QUORUM and p.role == "leader"]
        )[0]

    def log() -> list[Transaction]:
        call = live.call("scribe", ReadLog(log_leader()))
        live.wait(lambda: call.outcome is not None, PATIENCE * SECOND)
        assert isinstance(call.outcome, Ok)
        return list(_transactions(Committed(0, tuple(call.outcome.value))))

    with Live(Cluster(members), folder=folder, record=frozenset(), proxied=False) as live:
        until(is_whole)
        yield Ensemble(
            list(nodes[GATEWAY].config.ports.values()),
            lambda: {node: live.pid(node) for node in nodes},
            lambda: SERVERS.index(until(live.probes)[SERVERS[0]].leader),
            [
                *(partial(kill, server) for server in SERVERS),
                lambda: kill(log_leader()),
                lambda: kill(*SERVERS, *QUORUM),
            ],
            log,
        )


def _transactions(log: Committed) -> Iterator[Transaction]:
    """The entries that ZooKeeper's log would have: no outdated ones, no ``Lead``, no ``Sync``, no moves."""
    for step in steps_in(Trace([(1, 0, "log", 0, Kind.SEND, 0, "", log)])):
        match step.change if step.has_effect else None:
            case Attach(session=0):
                yield Transaction(step.zxid, BEGIN, step.session)
            case Close() | Expire():
                yield Transaction(step.zxid, END, step.session)
            case Write(session, _, xid, operation) if isinstance(operation, Update):
                yield Transaction(step.zxid, WRITE, session, xid)


# -- ZooKeeper -------------------------------------------------------------------------------------

_FILE_HEADER = 16
"""Bytes before the first transaction of a file."""
_HEADER = struct.Struct(">qiqqi")
"""Of a transaction: session, xid, zxid, time, opcode."""
_KINDS = {-10: BEGIN, -11: END}
_FAILED = -1
"""Opcode of a write that has failed; its error follows."""


@contextmanager
def zookeeper(folder: Path) -> Iterator[Ensemble]:
    """Three servers with their ordinary settings."""
    (JARS / "zookeeper.jar").stat()
    commands, ports = zookeeper_servers(str(JARS), folder)

    def modes() -> list[str]:
        return until(
            lambda: all(found := [*map(zookeeper_mode, ports)]) and "leader" in found and found
        )

    def kill(*numbers: int) -> None:
        for number in numbers:
            servers[number].close()
        time.sleep(0.5)
        for number in numbers:
            servers[number].crash()
        modes()

    def log() -> list[Transaction]:
        """A transaction is committed if two servers have logged it. One that got a snapshot lacks some."""
        held = Counter(one for n in range(3) for one in {*_logged(folder / f"n{n}" / "version-2")})
        return sorted(one for one, count in held.items() if count >= 2)

    with ExitStack() as running:
        servers = [running.enter_context(closing(Server(command))) for command in commands]
        modes()
        yield Ensemble(
            ports,
            lambda: {f"n{number}": server.pid for number, server in enumerate(servers)},
            lambda: modes().index("leader"),
            [
                *(partial(kill, number) for number in range(3)),
                lambda: kill(modes().index("leader")),
                lambda: kill(0, 1, 2),
            ],
            log,
        )


def _logged(folder: Path) -> Iterator[Transaction]:
    """A server's transactions. Each is an Adler-32, a buffer and a byte; zeros fill the rest of a file."""
    for file in folder.glob("log.*"):
        reader = jute.Reader(file.read_bytes()[_FILE_HEADER:] + bytes(16))
        while True:
            (checksum,), record, _ = reader.fields(jute.LONG), reader.buffer(), reader.flag()
            if not record or checksum != zlib.adler32(record):
                break
            fields = jute.Reader(record)
            session, xid, zxid, _, opcode = fields.fields(_HEADER)
            if opcode in _KINDS:
                yield Transaction(zxid, _KINDS[opcode], session)
            elif opcode != _FAILED or fields.number() in records.ERRORS.values():
                yield Transaction(zxid, WRITE, session, xid)  # other errors: the session has moved
