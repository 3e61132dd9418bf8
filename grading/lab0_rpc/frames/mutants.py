"""Mutants of part 0A, which miss corrupted frames or match responses to the wrong queries."""

from __future__ import annotations

import zlib
from itertools import chain
from struct import Struct as Layout

from distlab.core import SECOND, Address, Ok, Ticket, Timer
from distlab.grade.mutants import Mutants
from labs.lab0_rpc import framing
from labs.lab0_rpc.echo import Asker, Echo
from labs.lab0_rpc.framing import CHECKSUM, LENGTH_AND_ID, crc32c
from labs.lab0_rpc.protocol import HEADER_BYTES, Ask, Frame, Query, Response, to_body, to_text

mutant = Mutants("A")

unseal = framing.unseal


@mutant(
    "OP-S3",
    replaces="framing:crc32c",
    code="m4",
    source="J. Stone, C. Partridge, SIGCOMM 2000; Google SRE, 'That couldn't happen to us... could it?'",
)
def sixteen_bit_sum(data: bytes) -> int:
    """The checksum is TCP's sum of 16-bit words, which does not change when two words are swapped."""
    data += bytes(len(data) % 2)
    total = sum(data[at] << 8 | data[at + 1] for at in range(0, len(data), 2))
    while total >> 16:
        total = (total & 0xFFFF) + (total >> 16)
    return total


@mutant("RPC-S1", replaces="framing:crc32c", source="RFC 3720, appendix B.4")
def zlibs_crc(data: bytes) -> int:
    """The checksum is zlib.crc32, which uses a different polynomial than CRC-32C."""
    return zlib.crc32(data)


@mutant(
    "RPC-S1",
    replaces="framing:crc32c",
    source="RFC 3720: the register must begin as all ones, and be complemented",
)
def crc_without_ones(data: bytes) -> int:
    """The CRC register starts at zero and is not inverted at the end, so a packet of zeros is a valid frame."""
    register = 0
    for byte in data:
        register = register >> 8 ^ framing.remainders()[(register ^ byte) & 0xFF]
    return register


@mutant("OP-S3", replaces="framing:crc32c")
def crc_of_the_body(data: bytes) -> int:
    """The checksum covers the body but not the ID, so a corrupted ID delivers a response to the wrong question."""
    return crc32c(data[LENGTH_AND_ID.size :])


@mutant(
    "OP-S3", replaces="framing:crc32c", source="Google SRE: IP's checksum covers only the header"
)
def crc_of_the_beginning(data: bytes) -> int:
    """The checksum covers only the first bytes of a frame, so corruption at the end of a long body goes undetected."""
    return crc32c(data[:20])


@mutant("OP-S3", replaces="framing:unseal", source="RFC 768: UDP's optional checksum")
def zero_means_unchecked(data: bytes) -> Frame | None:
    """unseal skips the check if the checksum field is zero, so it accepts a corrupted frame whose checksum was
    zeroed.
    """
    if len(data) >= HEADER_BYTES and data[:4] == bytes(4):
        length, number = LENGTH_AND_ID.unpack_from(data, CHECKSUM.size)
        if HEADER_BYTES + length == len(data):
            return Frame(number, data[HEADER_BYTES:])
    return unseal(data)


@mutant("OP-S3", replaces="framing:unseal")
def ignores_what_follows(data: bytes) -> Frame | None:
    """unseal reads as many bytes as the length field specifies and ignores any extra bytes after them."""
    if len(data) < HEADER_BYTES:
        return None
    (length,) = Layout("<I").unpack_from(data, CHECKSUM.size)
    return unseal(data[: HEADER_BYTES + length])


@mutant("RPC-S1", replaces="framing:unseal")
def length_not_checked(data: bytes) -> Frame | None:
    """unseal does not check the length field against the actual size of the body."""
    if len(data) < HEADER_BYTES or CHECKSUM.unpack_from(data)[0] != crc32c(data[CHECKSUM.size :]):
        return None
    return Frame(LENGTH_AND_ID.unpack_from(data, CHECKSUM.size)[1], data[HEADER_BYTES:])


@mutant("OP-S3", replaces="framing:unseal")
def half_compared(data: bytes) -> Frame | None:
    """unseal compares only 16 of the checksum's 32 bits, so it accepts some corrupted frames."""
    if len(data) < HEADER_BYTES or int.from_bytes(data[:2], "little") != crc32c(data[4:]) & 0xFFFF:
        return None
    length, number = LENGTH_AND_ID.unpack_from(data, CHECKSUM.size)
    return Frame(number, data[HEADER_BYTES:]) if HEADER_BYTES + length == len(data) else None


@mutant("OP-S3", replaces="framing:unseal", kind="liveness", fails_with="error")
def short_frame_raises(data: bytes) -> Frame | None:
    """unseal unpacks the header without checking the packet's size, so a short packet crashes the node."""
    LENGTH_AND_ID.unpack_from(data, CHECKSUM.size)
    return unseal(data)


@mutant("OP-S3", replaces="framing:unseal", kind="liveness", fails_with="ValueError")
def damage_raises(data: bytes) -> Frame | None:
    """unseal raises an exception for a corrupted frame instead of returning None, so one flipped bit crashes the
    node.
    """
    frame = unseal(data)
    if frame is None:
        raise ValueError("bad checksum")
    return frame


@mutant("RPC-L1", replaces="framing:unseal")
def long_bodies_lost(data: bytes) -> Frame | None:
    """unseal rejects intact frames whose body has 20 bytes or more."""
    frame = unseal(data)
    return frame if frame is not None and len(frame.body) < 20 else None


@mutant(
    "OP-S3",
    source="Google SRE: 'if frames are modified as they pass through a device, the CRC is recomputed'",
)
class TrustingEcho(Echo):
    """The echo server replies to corrupted queries, so the corrupted data comes back with a valid checksum."""

    def on_query(self, query: Query, sender: Address) -> None:
        frame = unseal(query.frame)
        if frame is None:  # Reply anyway, and rely on the client to detect the corruption.
            (_, number), body = (
                LENGTH_AND_ID.unpack(query.frame[4:16].ljust(12, b"\0")),
                query.frame[16:],
            )
            frame = Frame(number, body)
        self.send(sender, Response(framing.seal(Frame(frame.id, frame.body[::-1]))))


@mutant("RPC-S2", source="HTTP/1.1 pipelining over a connection that loses responses")
class FirstComeFirstServed(Asker):
    """The asker matches responses to questions by arrival order instead of by ID."""

    def on_response(self, response: Response) -> None:
        frame = framing.unseal(response.frame)
        if frame is not None and self.asked:
            oldest = next(iter(self.asked))
            self.finish(self.asked.pop(oldest), Ok(to_text(frame.body)))


@mutant("RPC-S2")
class LatestQuestion(Asker):
    """The asker treats every response as the answer to its newest question."""

    def on_response(self, response: Response) -> None:
        frame = framing.unseal(response.frame)
        if frame is not None and self.last_id in self.asked:
            self.finish(self.asked.pop(self.last_id), Ok(to_text(frame.body)))


@mutant("RPC-S2", source="DNS resolvers with small transaction ids (RFC 5452, section 4.3)")
class IdsUsedAgain(Asker):
    """The asker reuses the smallest free ID, so a late or duplicate response is matched to a newer question."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        free = next(n for n in range(1, 1 << 20) if n not in self.asked)
        self.asked[free] = ticket
        self.send(self.config.server, Query(framing.seal(Frame(free, to_body(ask.text)))))


@mutant("RPC-S2")
class IdIsTheChecksum(Asker):
    """The asker derives each ID from the text, so equal questions that are pending together share one."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        self.last_id = framing.crc32c(to_body(ask.text)) - 1
        super().on_ask(ask, ticket)


@mutant("RPC-L1")
class IdsWrapRound(Asker):
    """The asker's IDs wrap around at 256, so a new question can replace a pending one, which is then never
    answered.
    """

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        super().on_ask(ask, ticket)
        self.last_id %= 256


@mutant("RPC-S2", source="predictable ids of 16 bits in DNS (RFC 5452)")
class IdsOfFourBits(Asker):
    """The asker's IDs wrap around at 16, so a late duplicate of a response is matched to a newer question."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        super().on_ask(ask, ticket)
        self.last_id %= 16


@mutant(
    "RPC-S2",
    source="TCP's sequence numbers wrap too, which is why it has timestamps (RFC 7323, section 5)",
)
class IdsComeRound(Asker):
    """The asker reuses IDs after 256 questions, so a late duplicate of a response is matched to a newer question."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        ids = chain(range(self.last_id + 1, 256), range(1 << 16))
        self.last_id = next(n for n in ids if n not in self.asked)
        self.asked[self.last_id] = ticket
        self.send(self.config.server, Query(framing.seal(Frame(self.last_id, to_body(ask.text)))))


@mutant("RPC-L1", source="ZeroMQ's REQ socket, whose send and receive must alternate")
class OneAtATime(Asker):
    """The asker sends a question only after the previous one is answered, so one lost packet blocks all later
    questions.
    """

    waiting: list[tuple[Ask, Ticket]]

    def on_start(self) -> None:
        super().on_start()
        self.waiting = []

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        if self.asked:
            self.waiting.append((ask, ticket))
        else:
            super().on_ask(ask, ticket)

    def on_response(self, response: Response) -> None:
        super().on_response(response)
        if self.waiting and not self.asked:
            super().on_ask(*self.waiting.pop(0))


@mutant("RPC-L1")
class GivesUpOnDamage(Asker):
    """The asker discards all pending questions when it receives a corrupted response."""

    def on_response(self, response: Response) -> None:
        if framing.unseal(response.frame) is None:
            self.asked.clear()
        super().on_response(response)


@mutant("RPC-S2", fails_with="BadValue")
class FinishesTwice(Asker):
    """The asker keeps a question after it is answered, so a duplicate response finishes the operation twice, which
    crashes the node.
    """

    def on_response(self, response: Response) -> None:
        frame = framing.unseal(response.frame)
        if frame is not None and frame.id in self.asked:
            self.finish(self.asked[frame.id], Ok(to_text(frame.body)))


@mutant("RPC-L1")
class AnswersFromACache(Echo):
    """The echo server caches encoded responses by question text, so a repeated question is answered with the first
    one's ID.
    """

    cache: dict[bytes, Response]

    def on_start(self) -> None:
        super().on_start()
        self.cache = {}

    def on_query(self, query: Query, sender: Address) -> None:
        frame = framing.unseal(query.frame)
        if frame is not None:
            answer = Response(framing.seal(Frame(frame.id, frame.body[::-1])))
            self.send(sender, self.cache.setdefault(frame.body, answer))


@mutant("RPC-L1", kind="cost")
class AnswersThreeTimes(Echo):
    """After it has received a corrupted query, the echo server sends every response three times."""

    is_alarmed: bool

    def on_start(self) -> None:
        super().on_start()
        self.is_alarmed = False

    def on_query(self, query: Query, sender: Address) -> None:
        self.is_alarmed |= framing.unseal(query.frame) is None
        for _ in range(3 if self.is_alarmed else 1):
            super().on_query(query, sender)


@mutant("RPC-L1", kind="cost")
class AsksTwice(Asker):
    """The asker sends a query twice if another question is still pending."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        super().on_ask(ask, ticket)
        if len(self.asked) > 1:
            query = framing.seal(Frame(self.last_id, to_body(ask.text)))
            self.send(self.config.server, Query(query))


@mutant("RPC-L1")
class AnswersOnlyOnce(Echo):
    """The echo server drops a duplicate of a query that it has answered, even though the first response may have
    been lost.
    """

    seen: set[int]

    def on_start(self) -> None:
        super().on_start()
        self.seen = set()

    def on_query(self, query: Query, sender: Address) -> None:
        frame = framing.unseal(query.frame)
        if frame is not None and frame.id not in self.seen:
            self.seen.add(frame.id)
            super().on_query(query, sender)


@mutant("OP-S3")
class TextAsUtf8(Asker):
    """The asker uses UTF-8 instead of to_body and to_text, so reversing the bytes breaks multi-byte characters."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        self.last_id += 1
        self.asked[self.last_id] = ticket
        query = framing.seal(Frame(self.last_id, ask.text.encode()))
        self.send(self.config.server, Query(query))

    def on_response(self, response: Response) -> None:
        frame = framing.unseal(response.frame)
        if frame is not None and (ticket := self.asked.pop(frame.id, None)) is not None:
            self.finish(ticket, Ok(frame.body.decode(errors="replace")))


@mutant("RPC-L1")
class NothingIsNoQuestion(Echo):
    """The code tests for an empty body instead of a missing frame, so an empty question is never answered."""

    def on_query(self, query: Query, sender: Address) -> None:
        frame = framing.unseal(query.frame)
        if frame and frame.body:
            super().on_query(query, sender)


@mutant("RPC-S1", replaces="framing:unseal")
def no_more_than_a_datagram(data: bytes) -> Frame | None:
    """unseal rejects intact frames of 64 KiB or more, although the length field allows them."""
    return unseal(data) if len(data) < 1 << 16 else None


@mutant("RPC-S1", replaces="framing:crc32c")
def crc_of_a_datagram(data: bytes) -> int:
    """The checksum covers only the first 64 KiB of a frame, so corruption after that goes undetected."""
    return crc32c(data[: 1 << 16])


class Forget(Timer, frozen=True):
    id: int


@mutant("RPC-L1")
class ForgetsOldQuestions(Asker):
    """The asker discards a pending question after two seconds, so it ignores a slow response."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        super().on_ask(ask, ticket)
        self.set_timer(Forget(self.last_id), 2 * SECOND)

    def on_forget(self, forget: Forget) -> None:
        self.asked.pop(forget.id, None)


@mutant("OP-S3")
class StripsTheText(Asker):
    """The asker strips white space from the ends of a text, so the reply is not the echo of the question."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        super().on_ask(Ask(ask.text.strip()), ticket)
