"""A proxy that lets one ``distlab log produce`` command at a time use the solution's producer (part 2F).

The client sends lines of input and receives the offset of each. The solution batches, numbers and retries them,
so each acknowledged line is in the log exactly once and in order. The client holds a lease on the proxy,
identified by a token, from ``TakeProducer`` until ``ReturnProducer`` or until it has sent nothing for ``IDLE``.
"""

from __future__ import annotations

from typing import Any

from msgspec import Struct, structs

from distlab.core import SECOND, Address, Fail, Info, Ok, Outcome, Ticket
from grading.lab2_log.playground.lease import Leased, offer_only_own_operations
from grading.lab2_log.shared.requests import (
    LARGEST,
    NO_ANSWER,
    NO_LEADER,
    TAKEN,
    TOO_LARGE,
    UNKNOWN_PRODUCER,
    ReturnProducer,
    TakeProducer,
    Write,
)
from labs.lab2_log.batches import HEADER
from labs.lab2_log.brokers import ALL, NONE, Produced
from labs.lab2_log.producer import Producer
from labs.lab2_log.producing import ProducerConfig, Send, record_size

IDLE = 20 * SECOND
"""The time without a request after which a lease expires, in microseconds."""


class Writing(Struct):
    """A pending ``Write`` operation, with the outcomes of its lines."""

    ticket: Ticket
    outcomes: list[Any]
    """The outcome of each line, or None while the line is pending."""
    left: int
    """The number of lines that are still pending."""


class ProducerProxy(Leased, Producer):
    """The solution's producer, operated on behalf of the client that holds the lease."""

    config: ProducerConfig
    __token: int
    """The token of the current lease, or 0 if there is no lease."""
    __last_active: int
    """The time of the client's last request on the monotonic clock."""
    __writings: dict[int, Writing]
    __records: dict[int, tuple[int, int]]
    """Maps the proxy's internal ticket for a record to (the ticket of its ``Write``, the index of its line)."""
    __given: int
    """The most recent internal ticket. Internal tickets are negative, so they cannot collide with clients' tickets."""
    __last_error: str
    """The most recent error code that a broker returned."""

    def on_start(self) -> None:
        self.__token, self.__last_active = 0, self.monotonic()
        self.__writings, self.__records, self.__given, self.__last_error = {}, {}, 0, NONE
        super().on_start()

    def on_take_producer(self, op: TakeProducer, ticket: Ticket) -> None:
        if not op.partitions or op.acks not in (0, 1, ALL):
            self.finish(ticket, Fail(f"name at least one partition, and use acks 0, 1 or {ALL}"))
            return
        if self.__token and self.monotonic() - self.__last_active < IDLE:
            self.finish(ticket, Fail(TAKEN))
            return
        self.config = structs.replace(
            self.config, partitions=op.partitions, acks=op.acks, idempotent=op.acks == ALL
        )
        self.start_lease()
        self.__token = self.random.getrandbits(40) + 1
        self.finish(ticket, Ok(self.__token))

    def on_return_producer(self, op: ReturnProducer, ticket: Ticket) -> None:
        if op.token == self.__token:
            self.__token = 0
        self.finish(ticket, Ok())

    def on_write(self, op: Write, ticket: Ticket) -> None:
        if not op.token or op.token != self.__token:
            self.finish(ticket, Fail(UNKNOWN_PRODUCER))
            return
        if not -1 <= op.partition < len(self.config.partitions):
            self.finish(ticket, Fail("UNKNOWN_TOPIC_OR_PARTITION"))
            return
        self.__last_active, self.__last_error = self.monotonic(), NONE
        self.__writings[ticket] = Writing(ticket, [None] * len(op.lines), len(op.lines))
        for place, (key, value) in enumerate(op.lines):
            self.__given -= 1
            self.__records[self.__given] = ticket, place
            if HEADER.size + record_size((key or "").encode(), value.encode()) > LARGEST:
                self.finish(Ticket(self.__given), Fail(TOO_LARGE))
            else:
                self.on_send(Send(value, key, op.partition), Ticket(self.__given))
        if not op.lines:
            del self.__writings[ticket]
            self.finish(ticket, Ok([]))

    def on_produced(self, answer: Produced, sender: Address) -> None:  # type: ignore[override]
        self.__last_error = answer.error or self.__last_error
        _, count = Producer.handlers[Produced]  # A solution's handler may omit the sender argument.
        super().on_produced(*(answer, sender)[:count])  # type: ignore[arg-type]

    def finish(self, ticket: Ticket, outcome: Outcome) -> None:
        """Record the outcome of one record, and finish its ``Write`` once all outcomes are known. Finish other
        operations as usual.
        """
        if ticket not in self.__records:
            super().finish(ticket, outcome)
            return
        number, place = self.__records.pop(ticket)
        writing = self.__writings[number]
        writing.outcomes[place] = self.__told(outcome)
        writing.left -= 1
        if not writing.left:
            del self.__writings[number]
            self.__last_active = self.monotonic()
            super().finish(writing.ticket, Ok(writing.outcomes))

    def __told(self, outcome: Outcome) -> list[Any]:
        """Convert the outcome of one line to the format that ``Write`` documents."""
        match outcome:
            case Ok(value):
                return list(value)
            case Fail(reason):
                return ["Fail", reason if reason == TOO_LARGE else self.__last_error or NO_LEADER]
            case Info():
                return ["Info", self.__last_error or NO_ANSWER]


offer_only_own_operations(ProducerProxy)
