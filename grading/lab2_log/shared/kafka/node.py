"""Runs the Kafka gateway as a node of the live cluster.

Unlike other nodes, it has its own sockets and a second thread, which runs the coroutines that serve the clients.
The node's main thread only passes messages between those coroutines and the cluster.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable
from functools import partial
from threading import Thread
from typing import Any, NoReturn

from msgspec import Struct

from distlab.core import Address, Message, Node, Ticket
from distlab.live import mailbox_of
from grading.lab2_log.shared import requests
from grading.lab2_log.shared.kafka.backend import HOST, Backend, KafkaConfig
from grading.lab2_log.shared.kafka.configs import Configs
from grading.lab2_log.shared.kafka.groups import Groups
from grading.lab2_log.shared.kafka.jobs import Jobs, outcome_of
from grading.lab2_log.shared.kafka.metadata import Topics
from grading.lab2_log.shared.kafka.records import NoTransactions, Records
from grading.lab2_log.shared.kafka.server import Server
from grading.lab2_log.shared.offsets_topic import OffsetsReply
from grading.lab2_log.shared.topics import MetadataAnswer
from labs.lab2_log import groups as g
from labs.lab2_log.brokers import Fetched, ListedOffset, Produced
from labs.lab2_log.producing import ProducerIdIs

FIRST_GATEWAY = "kafka"
"""The gateway to which clients send their requests about groups and transactions."""


class KafkaProbe(Struct, frozen=True):
    address: str
    connections: int
    closed: dict[str, int]
    """The number of connections that the gateway has closed, by reason."""
    uncompacted: tuple[str, ...] = ()
    """The partitions of compacted topics that have received a batch that the lab cannot compact."""
    leaderless: int = 0

    def outage(self) -> list[str]:
        text = f"log      partitions without a leader {self.leaderless}  restart any broker that is down"
        return [text] if self.leaderless else []

    def lines(self) -> list[str]:
        closed = (f"  closed {count} for {reason}" for reason, count in self.closed.items())
        lines = [f"Kafka's clients: {self.address}, {self.connections} connected", *closed]
        if self.uncompacted:
            names = ", ".join(self.uncompacted[:3]) + ", ..." * (len(self.uncompacted) > 3)
            lines.append(
                f"  not compacted because of headers, compression or transactions: {names}"
            )
        return lines + self.outage()


class KafkaGateway(Node):
    config: KafkaConfig
    loop: asyncio.AbstractEventLoop
    backend: Backend
    server: Server
    record_requests: Records
    job_requests: Jobs

    def on_start(self) -> None:
        post = mailbox_of(self).post
        self.loop = asyncio.new_event_loop()
        self.backend = backend = Backend(
            self.config, lambda to, what: post(partial(self.send, Address(to), what))
        )
        self.make_services()
        self.loop.run_until_complete(self.server.listen(self.config.own_ports))

        def serve() -> None:
            try:
                self.loop.run_until_complete(backend.follow())
            except Exception as error:
                post(partial(_fail, error))

        Thread(target=serve, name="clients", daemon=True).start()

    def make_services(self) -> None:
        backend, transactions = self.backend, self.make_transactions()
        self.record_requests = self.make_records(transactions)
        self.job_requests = Jobs(backend, transactions, self.record_requests)
        groups = Groups(backend, transactions.unstable)
        services = Topics(backend), Configs(backend), self.record_requests, groups, transactions
        self.server = Server(services)

    def make_transactions(self) -> NoTransactions:
        return NoTransactions()

    def make_records(self, transactions: NoTransactions) -> Records:
        return Records(self.backend, transactions)

    def probe(self) -> KafkaProbe:
        port = next(iter(self.config.own_ports.values()))
        return KafkaProbe(
            f"{HOST}:{port}",
            len(self.server.connections),
            dict(self.server.closed),
            self.record_requests.uncompacted(),
            sum(not state.leader for state in self.backend.states.copy().values()),
        )

    def run_operation(self, work: Awaitable[Any], ticket: Ticket) -> None:
        """Run ``work`` in the second thread, and finish the operation in the main thread."""
        post = mailbox_of(self).post
        running = asyncio.run_coroutine_threadsafe(outcome_of(work), self.loop)
        running.add_done_callback(lambda done: post(partial(self.finish, ticket, done.result())))

    def on_list_partitions(self, op: requests.ListPartitions, ticket: Ticket) -> None:
        self.run_operation(self.job_requests.list_partitions(op), ticket)

    def on_describe_partition(self, op: requests.DescribePartition, ticket: Ticket) -> None:
        self.run_operation(self.job_requests.describe(op), ticket)

    def on_read_committed(self, op: requests.ReadCommitted, ticket: Ticket) -> None:
        self.run_operation(self.job_requests.read(op), ticket)

    def on_new_producer_id(self, op: requests.NewProducerId, ticket: Ticket) -> None:
        self.run_operation(self.job_requests.new_producer_id(), ticket)

    def on_append_batch(self, op: requests.AppendBatch, ticket: Ticket) -> None:
        self.run_operation(self.job_requests.append(op), ticket)

    def deliver_reply(self, answer: Message) -> None:
        self.loop.call_soon_threadsafe(self.backend.deliver_reply, answer)

    def on_metadata_answer(self, answer: MetadataAnswer) -> None:
        self.deliver_reply(answer)

    def on_producer_id_is(self, answer: ProducerIdIs) -> None:
        self.deliver_reply(answer)

    def on_produced(self, answer: Produced) -> None:
        self.deliver_reply(answer)

    def on_fetched(self, answer: Fetched) -> None:
        self.deliver_reply(answer)

    def on_listed_offset(self, answer: ListedOffset) -> None:
        self.deliver_reply(answer)

    def on_coordinator_found(self, answer: g.CoordinatorFound) -> None:
        self.deliver_reply(answer)

    def on_joined(self, answer: g.Joined) -> None:
        self.deliver_reply(answer)

    def on_synced(self, answer: g.Synced) -> None:
        self.deliver_reply(answer)

    def on_heartbeat_answer(self, answer: g.HeartbeatAnswer) -> None:
        self.deliver_reply(answer)

    def on_left(self, answer: g.Left) -> None:
        self.deliver_reply(answer)

    def on_offset_committed(self, answer: g.OffsetCommitted) -> None:
        self.deliver_reply(answer)

    def on_offsets_fetched(self, answer: g.OffsetsFetched) -> None:
        self.deliver_reply(answer)

    def on_groups_listed(self, answer: g.GroupsListed) -> None:
        self.deliver_reply(answer)

    def on_offsets_reply(self, answer: OffsetsReply) -> None:
        self.deliver_reply(answer)

    def on_group_described(self, answer: g.GroupDescribed) -> None:
        self.deliver_reply(answer)


def _fail(error: Exception) -> NoReturn:
    raise error
