"""Sends operations to lab 2's running cluster, and repeats them while it fails over or restarts."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable
from typing import Any

from distlab.core import Fail, Ok, Operation, Outcome
from distlab.core.errors import DistlabError
from distlab.grade.project.kept_cluster import connect_to, missing_parts
from distlab.jobs import UnusableJob
from distlab.live import ControlClient, NotRunning
from grading.lab5_streaming.own_job.topics import release, requests
from grading.lab5_streaming.own_job.topics.requests import Description

PATIENCE_SECONDS = 60.0
_RETRY_SECONDS = 0.1

_EXPLANATIONS = {
    requests.UNKNOWN_TOPIC: "there is no such topic; `distlab log topics` lists the topics, and creates one",
    requests.TOPIC_REPLACED: "the topic was deleted and created again",
    requests.TOPIC_EXISTS: "the topic exists already",
    requests.INVALID_TOPIC: "a topic's name has 1 to 100 letters, digits, '.', '_' and '-', and does not start with __",
    requests.OUT_OF_RANGE: "the log does not have this offset",
    requests.UNKNOWN_PRODUCER: "the broker does not know the job's producer ID",
    requests.OUT_OF_ORDER: "the broker expects another sequence number",
    requests.NO_TRANSACTIONS: "it has transactions, and reading them needs part 4F1, which the cluster runs without",
    requests.CODE_FAILED: "the code of lab 2's cluster has raised an exception",
    "INVALID_PRODUCER_EPOCH": "another client uses the job's producer ID",
    "MESSAGE_TOO_LARGE": "a batch exceeds one megabyte",
    "UNSUPPORTED_COMPRESSION_TYPE": "the next batch is compressed with zstd; produce with gzip, snappy or lz4 instead",
    "RECORD_LIST_TOO_LARGE": "the next batch decompresses to more than 16 MB, or has a message above 4 MB",
    "INVALID_COMPRESSED_DATA": "the producer of the next batch has sent invalid compressed data",
}
"""The errors that a retry cannot fix."""


class Refusal(UnusableJob):
    """The cluster has replied with an error that a retry cannot fix."""

    def __init__(self, subject: str, reason: str) -> None:
        self.code, _, details = reason.partition(": ")
        super().__init__(f"{subject}: {_EXPLANATIONS[self.code]} ({details or self.code})")


class Connection:
    """A connection to the cluster. ``subject`` starts its error messages, such as ``topic 'orders'``."""

    def __init__(
        self,
        subject: str,
        connect: Callable[[str], ControlClient] = connect_to,
        patience_seconds: float = PATIENCE_SECONDS,
    ) -> None:
        self._subject = subject
        self._connect = connect
        self._patience_seconds = patience_seconds
        self._client: ControlClient | None = None
        self._closing = contextlib.ExitStack()

    def require_cluster(self) -> None:
        """Raise ``UnusableJob`` unless the cluster is running now. Other methods wait for it."""
        release.require_lab()
        try:
            self._connected()
        except NotRunning as error:
            raise UnusableJob(f"{self._subject}: {error}{_withheld_advice()}") from None

    def ask(self, operation: Operation) -> Any:
        """Return the result of an operation that is safe to repeat.

        Raise :class:`Refusal`, or ``UnusableJob`` if the cluster stays unavailable. An earlier attempt may have taken
        effect in both cases.
        """
        deadline = time.monotonic() + self._patience_seconds
        while True:
            try:
                outcome = self._attempt(operation)
            except NotRunning as error:
                self.close()
                cause = str(error)
            else:
                if isinstance(outcome, Ok):
                    return outcome.value
                if isinstance(outcome, Fail) and outcome.reason.partition(": ")[0] in _EXPLANATIONS:
                    raise Refusal(self._subject, outcome.reason)
                cause = (
                    f"it has no working leader, controller or gateway ({outcome.reason}). "
                    "The terminal of lab 2's cluster shows which nodes are down"
                )
            if time.monotonic() >= deadline:
                raise UnusableJob(
                    f"{self._subject} was unavailable for {self._patience_seconds:.0f} seconds: {cause}"
                    f"{_withheld_advice()}"
                )
            time.sleep(_RETRY_SECONDS)

    def describe(self, partition: str) -> Description:
        return Description(*self.ask(requests.DescribePartition(partition)))

    def close(self) -> None:
        """Disconnect. The next operation connects again."""
        self._client = None
        self._closing.close()

    def _connected(self) -> ControlClient:
        if self._client is None:
            self._client = self._closing.enter_context(self._connect(release.LAB))
        return self._client

    def _attempt(self, operation: Operation) -> Outcome:
        node = "gateway" if isinstance(operation, requests.NewTopic) else "kafka"
        try:
            return self._connected().ask(node, operation)
        except NotRunning:
            raise
        except DistlabError as error:
            if "has no operation" not in str(error):
                raise UnusableJob(f"{self._subject}: {error}") from None
            raise UnusableJob(
                "lab 2's cluster was started by an older release, which cannot serve jobs. "
                "Stop it, and start it again: make live LAB=2 KEEP=1"
            ) from None


def _withheld_advice() -> str:
    parts = ", ".join(missing_parts(release.LAB))
    return parts and f"\nFirst write these parts, whose solutions this release withholds: {parts}"


def partitions_of(topic: str, connection: Connection | None = None) -> list[str]:
    """Return the names of the topic's partitions, such as ``orders-0``, in numeric order. Raises ``UnusableJob``."""
    with contextlib.closing(connection or Connection(f"topic {topic!r}")) as cluster:
        cluster.require_cluster()
        names: list[str] = cluster.ask(requests.ListPartitions(topic))
        return names
