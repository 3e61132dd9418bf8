"""Correct solutions of part 0A whose observable behavior differs from the reference solution's."""

from __future__ import annotations

from distlab.core import MS, Address, Message, Ticket, Timer
from distlab.grade.mutants import Variants
from labs.lab0_rpc.echo import Asker, Echo
from labs.lab0_rpc.framing import seal
from labs.lab0_rpc.protocol import HEADER_BYTES, POLYNOMIAL, Ask, Frame, Query, Response

variant = Variants("A")


@variant()
class CountsBySevens(Asker):
    """A client whose correlation IDs start above 1,000 and increase in steps of seven."""

    def on_start(self) -> None:
        super().on_start()
        self.last_id = 1_000

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        self.last_id += 6
        super().on_ask(ask, ticket)


@variant()
class CountsDown(Asker):
    """A client whose correlation IDs decrease."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        self.last_id = (self.last_id or 1 << 63) - 2
        super().on_ask(ask, ticket)


@variant()
class DrawsItsIds(Asker):
    """A client that uses random correlation IDs."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        self.last_id = self.random.getrandbits(63)
        super().on_ask(ask, ticket)


class Later(Timer, frozen=True):
    """Fires when the server should reply to a query."""

    query: Query
    sender: Address
    copy: int
    """Distinguishes duplicates, which would otherwise restart the same timer."""


@variant()
class ThinksFirst(Echo):
    """An echo server that takes the allowed 20 ms to reply to a query."""

    def on_query(self, query: Query, sender: Address) -> None:
        self.set_timer(Later(query, sender, self.random.getrandbits(63)), 20 * MS)

    def on_later(self, later: Later) -> None:
        super().on_query(later.query, later.sender)


class Leave(Timer, frozen=True):
    """Fires when the client should send its batched queries."""


@variant()
class AsksTheNewestFirst(Asker):
    """A client that batches queries for 3 ms and sends them in reverse order."""

    gathered: list[Message]

    def on_start(self) -> None:
        super().on_start()
        self.gathered = []

    def send(self, to: Address, message: Message) -> None:
        if not self.gathered:
            self.set_timer(Leave(), 3 * MS)
        self.gathered.append(message)

    def on_leave(self, _: Leave) -> None:
        while self.gathered:
            super().send(self.config.server, self.gathered.pop())


class Look(Timer, frozen=True):
    """Fires when the client should process a response."""

    response: Response
    copy: int = 0
    """Distinguishes duplicates, which would otherwise restart the same timer."""


@variant()
class ReadsItsAnswersLater(Asker):
    """A client that processes each response up to 4 ms after it arrives, so operations may finish out of order."""

    def on_response(self, response: Response) -> None:
        self.set_timer(Look(response), self.random.randint(1, 4 * MS))

    def on_look(self, look: Look) -> None:
        super().on_response(look.response)


@variant(replaces="framing:crc32c")
def bit_by_bit(data: bytes) -> int:
    """Compute the CRC one bit at a time, without a lookup table."""
    register = 0xFFFFFFFF
    for byte in data:
        register ^= byte
        for _ in range(8):
            register = register >> 1 ^ (POLYNOMIAL if register & 1 else 0)
    return register ^ 0xFFFFFFFF


@variant(replaces="framing:unseal")
def seals_it_again(data: bytes) -> Frame | None:
    """Validate a frame by encoding its ID and body again and comparing the result with the received bytes."""
    frame = Frame(int.from_bytes(data[8:HEADER_BYTES], "little"), data[HEADER_BYTES:])
    return frame if seal(frame) == data else None


class Begin(Timer, frozen=True):
    """Fires when the client should send the query of an operation."""

    ask: Ask
    ticket: Ticket


@variant()
class TakesTheLongestSteps(Asker):
    """A client that takes the allowed 20 ms both to send a query and to finish an operation."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        self.set_timer(Begin(ask, ticket), 20 * MS)

    def on_begin(self, begin: Begin) -> None:
        super().on_ask(begin.ask, begin.ticket)

    def on_response(self, response: Response) -> None:
        self.set_timer(Look(response, self.random.getrandbits(63)), 20 * MS)

    def on_look(self, look: Look) -> None:
        super().on_response(look.response)


class Flush(Timer, frozen=True):
    """Fires when a node should process its batch."""


@variant()
class RepliesAtTheNextPacket(Echo):
    """An echo server that holds a query until a different packet arrives, intact or not, but for at most 15 ms.
    Copies that arrive in the meantime share its response.
    """

    held: tuple[Query, Address] | None = None

    def on_query(self, query: Query, sender: Address) -> None:
        if self.held != (query, sender):
            self.on_flush(Flush())
            self.held = query, sender
            self.set_timer(Flush(), 15 * MS)

    def on_flush(self, _: Flush) -> None:
        if self.held is not None:
            super().on_query(*self.held)
        self.held = None


@variant()
class AsksInPairs(Asker):
    """A client that sends its queries when it has two, or after 15 ms. Its IDs wrap around from 2**64 - 1 to 0."""

    batch: list[tuple[Ask, Ticket]]

    def on_start(self) -> None:
        super().on_start()
        self.last_id = 2**64 - 2
        self.batch = []

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        self.batch.append((ask, ticket))
        if len(self.batch) == 2:
            self.on_flush(Flush())
        else:
            self.set_timer(Flush(), 15 * MS)

    def on_flush(self, _: Flush) -> None:
        for ask, ticket in self.batch:
            if self.last_id == 2**64 - 1:
                self.last_id = -1
            super().on_ask(ask, ticket)
        self.batch = []
