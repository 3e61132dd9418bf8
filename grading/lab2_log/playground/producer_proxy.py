"""Producer proxy: the solution's producer of part 2F, used by one ``distlab log produce`` at a time.

The client sends lines and gets the offset of each. The solution batches, numbers and retries them, so an acknowledged
line is in the log once, in order. A client holds a token, from ``TakeProducer`` until ``ReturnProducer`` or until it
has been silent for ``IDLE``.
"""

from __future__ import annotations

from typing import Any

from msgspec import Struct, structs

from distlab.core import SECOND, Address, Fail, Info, Ok, Outcome, Ticket
from grading.lab2_log.playground.lease import Leased
from grading.lab2_log.playground.requests import (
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
"""Silence after which the lease ends."""


class Writing(Struct):
    """A ``Write`` under way: the outcome of each of its lines."""

    ticket: Ticket
    outcomes: list[Any]
    """By line; None while unknown."""
    left: int
    """Lines whose outcome is unknown."""


class ProducerProxy(Leased, Producer):
    """The solution's producer; its handlers are called for the client that holds the token."""

    config: ProducerConfig
    __token: int
    """Of the present lease; 0: there is none."""
    __heard_at: int
    """Time of the client's last request (monotonic clock)."""
    __writings: dict[int, Writing]
    __records: dict[int, tuple[int, int]]
    """Our ticket for a record -> (ticket of its ``Write``, index of its line)."""
    __given: int
    """The last such ticket. Ours are negative, those of clients are not."""
    __last_error: str
    """Error code of the last refusal by a broker."""

    def on_start(self) -> None:
        self.__token, self.__heard_at = 0, self.monotonic()
        self.__writings, self.__records, self.__given, self.__last_error = {}, {}, 0, NONE
        super().on_start()

    def on_take_producer(self, op: TakeProducer, ticket: Ticket) -> None:
        if self.__token and self.monotonic() - self.__heard_at < IDLE:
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
        if op.token != self.__token:
            self.finish(ticket, Fail(UNKNOWN_PRODUCER))
            return
        self.__heard_at, self.__last_error = self.monotonic(), NONE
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
        _, count = Producer.handlers[Produced]  # a solution's handler may leave out the sender
        super().on_produced(*(answer, sender)[:count])  # type: ignore[arg-type]

    def finish(self, ticket: Ticket, outcome: Outcome) -> None:
        """Collect the outcomes of a ``Write``'s records, and answer when all are known; pass on anything else."""
        if ticket not in self.__records:
            super().finish(ticket, outcome)
            return
        number, place = self.__records.pop(ticket)
        writing = self.__writings[number]
        writing.outcomes[place] = self.__told(outcome)
        writing.left -= 1
        if not writing.left:
            del self.__writings[number]
            self.__heard_at = self.monotonic()
            super().finish(writing.ticket, Ok(writing.outcomes))

    def __told(self, outcome: Outcome) -> list[Any]:
        """The outcome of one line, as ``Write`` describes it."""
        match outcome:
            case Ok(value):
                return list(value)
            case Fail(reason):
                return ["Fail", reason if reason == TOO_LARGE else self.__last_error or NO_LEADER]
            case Info():
                return ["Info", self.__last_error or NO_ANSWER]
