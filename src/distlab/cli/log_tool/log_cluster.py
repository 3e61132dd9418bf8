"""Sends the requests of ``distlab log`` to the running cluster, and explains Kafka's error codes.

Requests go through the cluster's gateway, which looks for the partition's leader for up to 15 seconds.
"""

from __future__ import annotations

import importlib
import time
from collections.abc import Sequence
from importlib.util import find_spec
from typing import Any, Final

import msgspec

from distlab.cli.program import NotReady
from distlab.core.values import SECOND, Info, Ok, Operation
from distlab.course.assignments.loading import load_lab

_LAB: Final = "lab2_log"
_GATEWAY: Final = "gateway"
_RESTART_SECONDS: Final = 30
"""The time for which a command waits for a producer or consumer that is down."""

WORDS: Final = {
    "UNKNOWN_TOPIC_OR_PARTITION": "there is no such topic or partition; `distlab log topics` lists them",
    "TOPIC_ALREADY_EXISTS": "there is a topic of that name already",
    "INVALID_TOPIC_EXCEPTION": "a topic's name has letters, digits, '.', '_' and '-', 100 at most",
    "INVALID_PARTITIONS": "a topic has 1 to 64 partitions",
    "INVALID_REPLICATION_FACTOR": "the replication factor must be between 1 and the number of brokers",
    "MESSAGE_TOO_LARGE": "a record and the rest of its batch must not exceed one megabyte",
    "OFFSET_OUT_OF_RANGE": "there is nothing at that offset: it was deleted, or not written yet",
    "INVALID_RECORD": "a record is a line of text in UTF-8",
    "CORRUPT_MESSAGE": "the stored data does not match its checksum; crash the leader to read another broker's copy",
    "UNSUPPORTED_COMPRESSION_TYPE": "the batch is intact, but compressed with zstd; "
    "read it with a Kafka client such as kcat, or produce with gzip",
    "RECORD_LIST_TOO_LARGE": "the batch is intact, but decompresses to more than 16 MB; read it with a Kafka client",
    "INVALID_COMPRESSED_DATA": "the batch matches its checksum, but its producer sent invalid compressed data",
    "NOT_LEADER_OR_FOLLOWER": "the broker is not the partition's leader, and no leader was found in time",
    "LEADER_NOT_AVAILABLE": "the partition has no leader, because all in-sync replicas are down",
    "NOT_ENOUGH_REPLICAS": "fewer replicas are in sync than min.insync.replicas asks for; nothing was written",
    "NOT_ENOUGH_REPLICAS_AFTER_APPEND": "too few replicas were in sync after the append; the record may be in the log",
    "REQUEST_TIMED_OUT": "the request timed out; its records may be in the log",
    "COORDINATOR_NOT_AVAILABLE": (
        "no group coordinator is available; `distlab log describe` shows which brokers are down"
    ),
    "GROUP_ID_NOT_FOUND": "no consumer has ever joined that group; `distlab log groups` lists them",
    "INVALID_GROUP_ID": "a group's name has letters, digits, '.', '_' and '-', 100 at most",
    "UNKNOWN_MEMBER_ID": "the member is no longer in its group; another member may take over its partitions",
    "UNKNOWN_PRODUCER_ID": "the producer has restarted; records that were in flight may be in the log",
    "SEAT_TAKEN": (
        "all consumers or producers are in use; one becomes free shortly after "
        "the command that uses it exits"
    ),
}
"""The explanation of each Kafka error code."""

UNREADABLE: Final = (
    "UNSUPPORTED_COMPRESSION_TYPE",
    "RECORD_LIST_TOO_LARGE",
    "INVALID_COMPRESSED_DATA",
)
"""Error codes for an intact batch that ``consume`` cannot decompress."""


class Cluster:
    """Connection to the running cluster."""

    def __init__(self) -> None:
        from distlab.grade.project.kept_cluster import connect_to
        from distlab.live.supervision.control_socket import NotRunning

        load_lab(_LAB)
        package = f"grading.{_LAB}.shared"
        if find_spec(package) is None:  # the course directory is from release 0.2.0 or earlier
            package = f"grading.{_LAB}.playground"
        self.requests: Any = importlib.import_module(f"{package}.requests")
        self.table: Any = importlib.import_module(f"{package}.status_table")
        self.brokers: Any = importlib.import_module(f"labs.{_LAB}.brokers")
        try:
            self._client = connect_to(_LAB)
        except NotRunning as error:
            raise NotReady(str(error)) from None

    def ask(self, operation: Operation, node: str = _GATEWAY) -> Any:
        """Send an operation to the gateway, or to ``node``; returns its result. Raises ``Refusal``."""
        from distlab.live.supervision.control_socket import NotRunning
        from distlab.live.supervision.down import was_down

        try:
            outcome = self._client.ask(node, operation)
        except NotRunning:
            raise NotReady("the log is no longer running") from None
        if isinstance(outcome, Ok):
            return outcome.value
        if was_down(outcome, node):
            raise NodeDown(outcome.reason)
        about = (
            "the operation may or may not have taken effect" if isinstance(outcome, Info) else ""
        )
        raise Refusal(outcome.reason, about)

    def borrow(self, request: Operation, nodes: Sequence[str]) -> tuple[int, str]:
        """Lease the first free node in ``nodes``, and return the lease token and the node's name. Raises
        ``Refusal``.
        """
        deadline = time.monotonic() + _RESTART_SECONDS
        while True:
            refusals = []
            for node in nodes:
                try:
                    return self.ask(request, node), node
                except Refusal as refusal:
                    refusals.append(refusal)
            may_restart = any(isinstance(refusal, NodeDown) for refusal in refusals)
            if not may_restart or time.monotonic() > deadline:
                raise max(refusals, key=lambda refusal: refusal.code == self.requests.TAKEN)
            time.sleep(0.1)

    def partitions(self, topic: str) -> list[Any]:
        """Return the controller's state for each partition of a topic, or of all topics. Raises ``Refusal`` for an
        unknown topic.
        """
        kind: Any = self.brokers.PartitionState
        found = [msgspec.convert(each, kind) for each in self.ask(self.requests.List())]
        found.sort(key=lambda state: self.table.in_order(state.partition))
        found = [s for s in found if topic in ("", s.partition.rpartition("-")[0])]
        if topic and not found:
            raise Refusal("UNKNOWN_TOPIC_OR_PARTITION", topic)
        return found

    def statuses(self) -> list[Any]:
        """Return the status of each partition, as the brokers report it."""
        probes = self._client.probe().probes
        kind = self.brokers.BrokerProbe
        return list(
            self.table.statuses(
                {
                    name: msgspec.convert(probe, kind)
                    for name, probe in probes.items()
                    if isinstance(probe, dict) and probe.keys() == {"replicas"}
                }
            )
        )

    def crash(self, node: str, seconds: float) -> None:
        self._client.crash(node, int(seconds * SECOND))

    def nodes(self) -> list[Any]:
        return list(self._client.probe().nodes)


class Refusal(Exception):
    """The log has refused a request, with an error code."""

    def __init__(self, code: str, about: str = "") -> None:
        super().__init__(code)
        self.code = code
        self.about = about

    def __str__(self) -> str:
        words = WORDS.get(self.code, "")
        return (
            f"{self.code}{f' ({self.about})' if self.about else ''}{f': {words}' if words else ''}"
        )


class NodeDown(Refusal):
    """The request was not sent, because its node was down."""
