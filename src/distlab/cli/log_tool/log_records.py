"""``distlab log produce`` and ``consume``: one line for each record."""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime
from typing import Any, Final

import click

from distlab.cli.log_tool.log_cluster import Cluster, NodeDown, Refusal
from distlab.cli.log_tool.log_groups import Membership, consume_as_member
from distlab.cli.program import NotReady, usage
from distlab.cli.terminal.screen import plural
from distlab.core.values import MS, SECOND

_BATCH: Final = 5000
"""The maximum number of lines in one request."""
_BATCH_BYTES: Final = 500_000


# -- produce ---------------------------------------------------------------------------------------------------------


@click.command()
@click.argument("topic")
@click.option("--acks", type=click.Choice(["0", "1", "all"]), default="all", show_default=True)
@click.option(
    "--key-separator", default="", help="the text before this separator is the record's key"
)
@click.option("--partition", type=int, default=None, help="send all records to this partition")
@click.option("--quiet", is_flag=True, help="do not print the records' offsets")
def produce(topic: str, acks: str, key_separator: str, partition: int | None, quiet: bool) -> None:
    """Append each line of standard input to the topic as a record.

    A record's key determines its partition, and records without a key are spread over all partitions. With --acks
    all, each record is stored exactly once and in order, even if brokers crash.
    """
    cluster = Cluster()
    names = [state.partition for state in cluster.partitions(topic)]
    if topic.startswith("__"):
        raise Refusal("INVALID_TOPIC_EXCEPTION", topic)
    if partition is not None and not 0 <= partition < len(names):
        raise Refusal("UNKNOWN_TOPIC_OR_PARTITION", f"{topic}-{partition}")
    told = acks_of(acks)
    if sys.stdin.isatty():
        click.echo("one record per line; Ctrl-D ends", err=True)
    producer = Producer(cluster, names, told)
    total = 0
    try:
        for lines in _batches(sys.stdin.fileno()):
            records = [_split(line, key_separator.encode()) for line in lines]
            places, refusal = producer.write(records, -1 if partition is None else partition)
            total += len(places)
            if not quiet and told:
                for text in _ranges(topic, places):
                    click.echo(text)
            if refusal is not None:
                raise refusal
    finally:
        producer.close()
        click.echo(plural(total, "record"), err=True)


class Producer:
    """A producer that is leased from the cluster."""

    def __init__(self, cluster: Cluster, partitions: list[str], acks: int) -> None:
        self._cluster = cluster
        self._take = cluster.requests.TakeProducer(tuple(partitions), acks)
        self.lease()

    def lease(self) -> None:
        """Lease a free producer. Raises ``Refusal``."""
        self._token, self._node = self._cluster.borrow(self._take, self._cluster.requests.PRODUCERS)

    def write(
        self, records: list[tuple[bytes | None, bytes]], partition: int
    ) -> tuple[list[tuple[int, int]], Refusal | None]:
        """Write records. Return the (partition, offset) of each written record, and the first error, if any."""
        lines, refusal = [], None
        try:
            for key, value in records:
                if len(key or b"") + len(value) > self._cluster.requests.LARGEST:
                    raise Refusal(self._cluster.requests.TOO_LARGE)
                lines.append((None if key is None else key.decode(), value.decode()))
        except Refusal as too_large:
            refusal = too_large
        except UnicodeDecodeError:
            refusal = Refusal("INVALID_RECORD")
        places: list[tuple[int, int]] = []
        for first, second in self._send(tuple(lines), partition):
            if isinstance(first, str):
                return places, Refusal(second, _CERTAINTY[first])
            places.append((first, second))
        return places, refusal

    def _send(self, lines: tuple[tuple[str | None, str], ...], partition: int) -> Any:
        requests = self._cluster.requests
        try:
            return self._cluster.ask(requests.Write(self._token, lines, partition), self._node)
        except Refusal as refusal:
            if refusal.code != requests.UNKNOWN_PRODUCER and not isinstance(refusal, NodeDown):
                raise
        self.lease()  # the lease has ended, and nothing was sent
        return self._cluster.ask(requests.Write(self._token, lines, partition), self._node)

    def close(self) -> None:
        with suppress(Refusal, NotReady):
            self._cluster.ask(self._cluster.requests.ReturnProducer(self._token), self._node)


_CERTAINTY: Final = {
    "Fail": "the record is not in the log",
    "Info": "the record may be in the log",
}


def _ranges(topic: str, places: list[tuple[int, int]]) -> Iterator[str]:
    """Yield one line of output for each range of consecutive offsets."""
    runs: list[list[int]] = []
    latest: dict[int, list[int]] = {}
    for number, offset in places:
        run = latest.get(number)
        if run is not None and run[2] == offset - 1:
            run[2] = offset
        else:
            latest[number] = [number, offset, offset]
            runs.append(latest[number])
    for number, first, last in runs:
        yield f"{topic}-{number} @ {first:,}" + (f" to {last:,}" if last > first else "")


def acks_of(text: str) -> int:
    """Convert the value of ``--acks`` to a number, which is -1 for ``all``."""
    return -1 if text == "all" else int(text)


def _split(line: bytes, separator: bytes) -> tuple[bytes | None, bytes]:
    if separator and separator in line:
        key, _, value = line.partition(separator)
        return key, value
    return None, line


def _batches(file: int) -> Iterator[list[bytes]]:
    """Yield batches of input lines. Each batch holds the lines that are available without waiting."""
    rest = b""
    while True:
        data = os.read(file, 1 << 18)
        lines = (rest + data).split(b"\n") if data else [rest] if rest else []
        rest = lines.pop() if data else b""
        while lines:
            size, taken = 0, 0
            while taken < min(len(lines), _BATCH) and (not taken or size < _BATCH_BYTES):
                size += len(lines[taken])
                taken += 1
            yield lines[:taken]
            del lines[:taken]
        if not data:
            return


# -- consume ---------------------------------------------------------------------------------------------------------


@click.command()
@click.argument("topic")
@click.option(
    "--from-beginning", is_flag=True, help="start at the oldest record, instead of at the end"
)
@click.option("--partition", type=int, default=None, help="read only this partition")
@click.option("--offset", type=int, default=None, help="start at this offset; needs --partition")
@click.option("--max-messages", type=int, default=0, help="exit after this many records")
@click.option(
    "--timeout", type=float, default=0.0, help="exit after this many seconds without a record"
)
@click.option(
    "--show", default="value", show_default=True, help="any of partition,offset,time,key,value"
)
@click.option(
    "--group", default="", help="join this consumer group, and resume at its committed offsets"
)
@click.option(
    "--assignor",
    type=click.Choice(["range", "roundrobin", "sticky", "cooperative-sticky"]),
    default="range",
    show_default=True,
    help="how the group assigns partitions to members",
)
@click.option(
    "--max-poll-interval",
    type=float,
    default=10.0,
    show_default=True,
    help="seconds without a poll after which a member is removed from the group",
)
def consume(
    topic: str,
    from_beginning: bool,
    partition: int | None,
    offset: int | None,
    max_messages: int,
    timeout: float,
    show: str,
    group: str,
    assignor: str,
    max_poll_interval: float,
) -> int | None:
    """Print records as they are committed, until Ctrl-C.

    With --group, the partitions are divided among the group's members, which resume at the group's committed
    offsets. --from-beginning then applies only if the group has not read anything yet. The offsets of printed
    records are committed once per second and on exit.
    """
    fields = show.split(",")
    if strange := set(fields) - {"partition", "offset", "time", "key", "value"}:
        usage(f"--show: there is no {', '.join(sorted(strange))} of a record")
    if offset is not None and partition is None:
        usage("--offset needs --partition: each partition has its own offsets")
    if group and partition is not None:
        usage("--group and --partition exclude each other: the group assigns the partitions")
    cluster = Cluster()
    names = [state.partition for state in cluster.partitions(topic)]
    if group:
        membership = Membership(group, topic, assignor, from_beginning, max_poll_interval)

        def put(record: list[Any]) -> None:
            name, *rest = record
            sys.stdout.buffer.write(_shown(name, rest, fields) + b"\n")

        return consume_as_member(cluster, membership, put, max_messages, timeout)
    if partition is not None:
        if not 0 <= partition < len(names):
            raise Refusal("UNKNOWN_TOPIC_OR_PARTITION", f"{topic}-{partition}")
        names = [f"{topic}-{partition}"]
    start = cluster.requests.FROM_START if from_beginning else cluster.requests.FROM_END
    places = dict.fromkeys(names, start if offset is None else offset)
    # A fetch that fails is retried for as long as --timeout allows, but long enough to find a new leader.
    patience = int(min(max(timeout, 3), 15) * SECOND) if timeout else 15 * SECOND
    count, received_at = 0, time.monotonic()
    while True:
        came = False
        for name in names:
            # Only the last partition's request waits for records, and only if no other one had any.
            waits = name == names[-1] and not came
            wait = 300 * MS if waits and places[name] >= 0 else 0
            take = cluster.requests.Take(name, places[name], max_wait=wait, patience=patience)
            _, _, places[name], records = cluster.ask(take)
            came = came or bool(records)
            for record in records:
                sys.stdout.buffer.write(_shown(name, record, fields) + b"\n")
                count += 1
                if count == max_messages:
                    sys.stdout.flush()
                    return None
            sys.stdout.flush()
        if came:
            received_at = time.monotonic()
        elif timeout and time.monotonic() - received_at > timeout:
            return None


def _shown(partition: str, record: list[Any], fields: list[str]) -> bytes:
    offset, timestamp, key, value = record
    if 0 <= timestamp < 10**14:  # milliseconds, from one of Kafka's own clients
        timestamp *= 1000
    timestamp = min(max(timestamp, 0), 10**17)
    texts = {
        "partition": partition.encode(),
        "offset": b"%d" % offset,
        "time": datetime.fromtimestamp(timestamp / SECOND).isoformat(" ", "milliseconds").encode(),
        "key": b"-" if key is None else key,
        "value": b"" if value is None else value,
    }
    return b"\t".join(texts[field] for field in fields)
