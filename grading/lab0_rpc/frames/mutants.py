"""Mutants of part 0A: checksums that check too little, and answers that find the wrong question."""

from __future__ import annotations

import zlib
from itertools import chain
from struct import Struct as Layout

from distlab.core import SECOND, Address, Ok, Ticket, Timer
from distlab.grade.mutants import Mutants
from labs.lab0_rpc import framing
from labs.lab0_rpc.echo import Asker, Echo
from labs.lab0_rpc.framing import BEHIND_IT, CHECKSUM, crc32c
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
    """The checksum is TCP's sum of 16-bit words: words that change places leave it as it was."""
    data += bytes(len(data) % 2)
    total = sum(data[at] << 8 | data[at + 1] for at in range(0, len(data), 2))
    while total >> 16:
        total = (total & 0xFFFF) + (total >> 16)
    return total


@mutant("RPC-S1", replaces="framing:crc32c", source="RFC 3720, appendix B.4")
def zlibs_crc(data: bytes) -> int:
    """zlib.crc32 is at hand and as strong, but it is another polynomial: no other CRC-32C can read the frames."""
    return zlib.crc32(data)


@mutant(
    "RPC-S1",
    replaces="framing:crc32c",
    source="RFC 3720: the register must begin as all ones, and be complemented",
)
def crc_without_ones(data: bytes) -> int:
    """The register starts at zero and is not inverted: leading zeros do not count, and zeros are a valid frame."""
    register = 0
    for byte in data:
        register = register >> 8 ^ framing.remainders()[(register ^ byte) & 0xFF]
    return register


@mutant("OP-S3", replaces="framing:crc32c")
def crc_of_the_body(data: bytes) -> int:
    """The checksum covers the body, and not the id before it: a damaged id brings a good answer to the wrong
    question.
    """
    return crc32c(data[BEHIND_IT.size :])


@mutant(
    "OP-S3", replaces="framing:crc32c", source="Google SRE: IP's checksum covers only the header"
)
def crc_of_the_beginning(data: bytes) -> int:
    """Only the first bytes are covered, for speed; the end of a long body is not."""
    return crc32c(data[:20])


@mutant("OP-S3", replaces="framing:unseal", source="RFC 768: UDP's optional checksum")
def zero_means_unchecked(data: bytes) -> Frame | None:
    """A checksum of zero means that the sender computed none, so it is not checked; a buffer that was never filled has
    it, too.
    """
    if len(data) >= HEADER_BYTES and data[:4] == bytes(4):
        length, number = BEHIND_IT.unpack_from(data, CHECKSUM.size)
        if HEADER_BYTES + length == len(data):
            return Frame(number, data[HEADER_BYTES:])
    return unseal(data)


@mutant("OP-S3", replaces="framing:unseal")
def ignores_what_follows(data: bytes) -> Frame | None:
    """Takes as many bytes as the length says, and does not ask what the rest is."""
    if len(data) < HEADER_BYTES:
        return None
    (length,) = Layout("<I").unpack_from(data, CHECKSUM.size)
    return unseal(data[: HEADER_BYTES + length])


@mutant("RPC-S1", replaces="framing:unseal")
def length_not_checked(data: bytes) -> Frame | None:
    """Takes all there is for the body, whatever the length field says."""
    if len(data) < HEADER_BYTES or CHECKSUM.unpack_from(data)[0] != crc32c(data[CHECKSUM.size :]):
        return None
    return Frame(BEHIND_IT.unpack_from(data, CHECKSUM.size)[1], data[HEADER_BYTES:])


@mutant("OP-S3", replaces="framing:unseal")
def half_compared(data: bytes) -> Frame | None:
    """Compares 16 of the 32 bits (a field of the wrong width): one damaged frame in 65,536 gets through, and any damage
    to the others.
    """
    if len(data) < HEADER_BYTES or int.from_bytes(data[:2], "little") != crc32c(data[4:]) & 0xFFFF:
        return None
    length, number = BEHIND_IT.unpack_from(data, CHECKSUM.size)
    return Frame(number, data[HEADER_BYTES:]) if HEADER_BYTES + length == len(data) else None


@mutant("OP-S3", replaces="framing:unseal", kind="liveness")
def short_frame_raises(data: bytes) -> Frame | None:
    """Unpacks the header before looking whether there is one: a packet of three bytes ends the process."""
    BEHIND_IT.unpack_from(data, CHECKSUM.size)
    return unseal(data)


@mutant("OP-S3", replaces="framing:unseal", kind="liveness")
def damage_raises(data: bytes) -> Frame | None:
    """A damaged frame is an exception that nobody catches: one flipped bit, and the node is gone."""
    frame = unseal(data)
    if frame is None:
        raise ValueError("bad checksum")
    return frame


@mutant("RPC-L1", replaces="framing:unseal")
def long_bodies_lost(data: bytes) -> Frame | None:
    """Refuses bodies of 20 bytes and more, whole as they are."""
    frame = unseal(data)
    return frame if frame is not None and len(frame.body) < 20 else None


@mutant(
    "OP-S3",
    source="Google SRE: 'if frames are modified as they pass through a device, the CRC is recomputed'",
)
class TrustingEcho(Echo):
    """The server answers damaged questions, and seals the answer afresh: the damage now has a good checksum."""

    def on_query(self, query: Query, sender: Address) -> None:
        frame = unseal(query.frame)
        if frame is None:  # answers all the same: the asker will check
            (_, number), body = (
                BEHIND_IT.unpack(query.frame[4:16].ljust(12, b"\0")),
                query.frame[16:],
            )
            frame = Frame(number, body)
        self.send(sender, Response(framing.seal(Frame(frame.id, frame.body[::-1]))))


@mutant("RPC-S2", source="HTTP/1.1 pipelining over a connection that loses responses")
class FirstComeFirstServed(Asker):
    """Takes answers in the order of the questions, as if nothing could be lost or overtaken."""

    def on_response(self, response: Response) -> None:
        frame = framing.unseal(response.frame)
        if frame is not None and self.asked:
            oldest = next(iter(self.asked))
            self.finish(self.asked.pop(oldest), Ok(to_text(frame.body)))


@mutant("RPC-S2")
class LatestQuestion(Asker):
    """Every answer is taken for that of the newest question."""

    def on_response(self, response: Response) -> None:
        frame = framing.unseal(response.frame)
        if frame is not None and self.last_id in self.asked:
            self.finish(self.asked.pop(self.last_id), Ok(to_text(frame.body)))


@mutant("RPC-S2", source="DNS resolvers with small transaction ids (RFC 5452, section 4.3)")
class IdsUsedAgain(Asker):
    """Uses the least free id: an answer that comes twice, or late, ends the next question that has it."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        free = next(n for n in range(1, 1 << 20) if n not in self.asked)
        self.asked[free] = ticket
        self.send(self.config.server, Query(framing.seal(Frame(free, to_body(ask.text)))))


@mutant("RPC-L1")
class IdsWrapRound(Asker):
    """Ids are counted modulo 256: of three hundred questions, some take the place of others, which nobody answers any
    more.
    """

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        super().on_ask(ask, ticket)
        self.last_id %= 256


@mutant("RPC-S2", source="predictable ids of 16 bits in DNS (RFC 5452)")
class IdsOfFourBits(Asker):
    """Ids are counted modulo 16, for a few questions at a time: a late copy of an answer finds another question under
    its id.
    """

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        super().on_ask(ask, ticket)
        self.last_id %= 16


@mutant(
    "RPC-S2",
    source="TCP's sequence numbers wrap too, which is why it has timestamps (RFC 7323, section 5)",
)
class IdsComeRound(Asker):
    """No two open questions share an id, but after 256 of them ids are used again: a late copy of an answer finds a
    question that it does not belong to.
    """

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        ids = chain(range(self.last_id + 1, 256), range(1 << 16))
        self.last_id = next(n for n in ids if n not in self.asked)
        self.asked[self.last_id] = ticket
        self.send(self.config.server, Query(framing.seal(Frame(self.last_id, to_body(ask.text)))))


@mutant("RPC-L1", source="ZeroMQ's REQ socket, whose send and receive must alternate")
class OneAtATime(Asker):
    """Asks the next question when the last one is answered: a lost packet is the end of all asking."""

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
    """A damaged response makes the asker forget all that it had asked."""

    def on_response(self, response: Response) -> None:
        if framing.unseal(response.frame) is None:
            self.asked.clear()
        super().on_response(response)


@mutant("RPC-S2")
class FinishesTwice(Asker):
    """Does not forget a question that has been answered: an answer that comes twice ends it twice."""

    def on_response(self, response: Response) -> None:
        frame = framing.unseal(response.frame)
        if frame is not None and frame.id in self.asked:
            self.finish(self.asked[frame.id], Ok(to_text(frame.body)))


@mutant("RPC-L1")
class AnswersFromACache(Echo):
    """Keeps sealed answers by question: the second to ask it gets the answer under the first one's id."""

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
    """Once it has seen damage, it sends every answer three times, so that one gets through."""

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
    """Sends a question twice if another one is still open: the network must be bad."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        super().on_ask(ask, ticket)
        if len(self.asked) > 1:
            query = framing.seal(Frame(self.last_id, to_body(ask.text)))
            self.send(self.config.server, Query(query))


@mutant("RPC-L1")
class AnswersOnlyOnce(Echo):
    """The server drops a question that it has answered before; if that answer was lost, so is this one."""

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
    """Has a text encoding of its own: in UTF-8 a letter may be two bytes, and backwards they are none."""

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
    """Asks whether there is a body where it should ask whether there is a frame: an empty question is never
    answered.
    """

    def on_query(self, query: Query, sender: Address) -> None:
        frame = framing.unseal(query.frame)
        if frame and frame.body:
            super().on_query(query, sender)


@mutant("RPC-S1", replaces="framing:unseal")
def no_more_than_a_datagram(data: bytes) -> Frame | None:
    """Takes a frame of 64 KiB or more for damaged, though its length has four bytes."""
    return unseal(data) if len(data) < 1 << 16 else None


@mutant("RPC-S1", replaces="framing:crc32c")
def crc_of_a_datagram(data: bytes) -> int:
    """Covers the first 64 KiB only. Its own two ends agree with each other, and damage further on does not show."""
    return crc32c(data[: 1 << 16])


class Forget(Timer, frozen=True):
    id: int


@mutant("RPC-L1")
class ForgetsOldQuestions(Asker):
    """Takes a question for lost after two seconds: an answer that was only slow finds nobody."""

    def on_ask(self, ask: Ask, ticket: Ticket) -> None:
        super().on_ask(ask, ticket)
        self.set_timer(Forget(self.last_id), 2 * SECOND)

    def on_forget(self, forget: Forget) -> None:
        self.asked.pop(forget.id, None)
