"""Checks part 0A: corrupted data never reaches the application, and each response is matched to its query.

A frame is *intact* if the client or the echo server sent exactly those bytes. Any other frame counts as
corrupted, even if its checksum is valid.
"""

from __future__ import annotations

from collections import Counter, defaultdict

from distlab.check import Verdict, broken, kept
from distlab.core import Message
from distlab.grade.lab import Run, Situation
from distlab.grade.unit_tests import MOMENT
from distlab.trace import Event, Kind
from grading.lab0_rpc.frames.facts import corruption, frame_name
from labs.lab0_rpc.protocol import HEADER_BYTES, Query, Response, echo, to_body

CHECKSUM_BYTES = 4
"""The size in bytes of the checksum at the start of a frame."""
ID_BYTES = slice(8, HEADER_BYTES)


def _echo_of(text: str) -> str:
    return text[::-1]


def _answer_to(query: bytes) -> bytes:
    """Return the expected response to a query frame, without its checksum: the same length and ID, and the reversed
    body.
    """
    return query[CHECKSUM_BYTES:HEADER_BYTES] + echo(query[HEADER_BYTES:])


def _sent_by(run: Run, node: str, kind: type[Message]) -> set[bytes]:
    """Return the frames as ``node`` sent them, before the switch could corrupt them."""
    return {event.what.frame for event in run.trace.sent(kind) if event.node == node}


def no_damaged_byte(run: Run) -> Verdict:
    """Check OP-S3: the echo server replies only to intact queries, and every Ok holds the echo of some query."""
    asked = _sent_by(run, "asker", Query)
    corrupted: dict[int, Event] = {}
    owed = Counter[bytes]()
    for event in run.trace.of(Kind.DELIVER, Kind.SEND):
        if event.node != "echo" or not isinstance(event.what, Query | Response):
            continue
        frame = event.what.frame
        if event.kind == Kind.DELIVER:
            if frame in asked:
                owed[_answer_to(frame)] += 1
            else:
                corrupted[event.id] = event
        elif owed[frame[CHECKSUM_BYTES:]]:
            # A server that batches may reply to an intact query while it handles a corrupted one.
            owed[frame[CHECKSUM_BYTES:]] -= 1
        elif (query := corrupted.get(event.cause)) is not None:
            return broken(
                "The echo server replied to a corrupted query instead of dropping it. "
                f"{corruption(query.what.frame, asked)}",
                query.id,
                event.id,
                expected="no reply",
                got="a reply to the corrupted query",
            )
    echoes = {_echo_of(entry.operation.text) for entry in run.history}
    for entry in run.history:
        if entry.is_ok and entry.value not in echoes:
            return broken(
                f"The client returned the corrupted reply {entry.value!r} for the query "
                f"{entry.operation.text!r}, instead of dropping it. The server always replies with the "
                "query's text, reversed.",
                entry.call,
                entry.ret,
                expected=f"the reply {_echo_of(entry.operation.text)!r}",
                got=f"the reply {entry.value!r}",
            )
    return kept()


def answers_find_their_questions(run: Run) -> Verdict:
    """Check RPC-S2: no operation returns the echo of a different query."""
    echoes = {_echo_of(entry.operation.text) for entry in run.history}
    for entry in run.history:
        expected = _echo_of(entry.operation.text)
        if entry.is_ok and entry.value in echoes and entry.value != expected:
            return broken(
                f"The client returned {entry.value!r} for the query {entry.operation.text!r}, but that is "
                "the reply to a different query. The server always replies with the query's text, "
                "reversed.",
                entry.call,
                entry.ret,
                expected=f"the reply {expected!r}",
                got=f"the reply {entry.value!r}",
            )
    return kept()


def ids_are_new(run: Run) -> Verdict:
    """The handout says that the asker "gives each query a new correlation ID". This is checked for pending queries."""
    queries: dict[int, Event] = {}
    returns = {entry.call: entry.ret for entry in run.history if not entry.is_open}
    latest: dict[bytes, int] = {}
    for query in run.trace.sent(Query):
        if query.node != "asker":
            continue
        call, number = _call_of(run, query, queries), query.what.frame[ID_BYTES]
        queries.setdefault(call, query)
        other, latest[number] = latest.get(number, call), call
        if other != call and returns.get(other, query.id) >= query.id:
            return broken(
                f"The client sent {frame_name(query.what.frame)}, although an earlier query with that ID was "
                "still pending. It cannot tell their responses apart.",
                queries[other].id,
                query.id,
                expected="a new correlation ID",
                got="the ID of a pending query",
            )
    return kept()


def whole_packets_work(run: Run) -> Verdict:
    """Check RPC-L1: each query is sent once, each intact query gets a response, and each intact response finishes
    its operation.
    """
    queries: dict[int, Event] = {}
    for query in run.trace.sent(Query):
        if query.node == "asker":
            first = queries.setdefault(_call_of(run, query, queries), query)
            if first is not query:
                return broken(
                    "The client sent two queries for one operation, but it must send only one. It sent "
                    f"{frame_name(first.what.frame)}, and then {frame_name(query.what.frame)}.",
                    first.id,
                    query.id,
                )
    asked = _sent_by(run, "asker", Query)
    for entry in run.history:
        if entry.call not in queries and entry.began + MOMENT < run.time:
            return broken(
                f"The client was asked to send the query {entry.operation.text!r}, but did not send it "
                "immediately.",
                entry.call,
            )
    whole = [e for e in run.trace.delivered(Query) if e.node == "echo" and e.what.frame in asked]
    given = [response for response in run.trace.sent(Response) if response.node == "echo"]
    answers = Counter(response.what.frame[CHECKSUM_BYTES:] for response in given)
    came = Counter(_answer_to(query.what.frame) for query in whole)
    last = {response.what.frame[CHECKSUM_BYTES:]: response.id for response in given}
    for query in whole:
        answer = _answer_to(query.what.frame)
        if answers[answer] > came[answer]:
            return broken(
                "The echo server replied to a query more often than it had received that query. It must "
                f"send one reply for each copy that arrives. The query was {frame_name(query.what.frame)}.",
                query.id,
            )
        if last.get(answer, 0) < query.id and query.time + MOMENT < run.time:
            return broken(
                "The echo server received an intact query, but sent no matching reply. It must reply "
                f"with the same ID and the reversed body. The query was {frame_name(query.what.frame)}.",
                query.id,
            )
    meant_for = {_answer_to(query.what.frame): call for call, query in queries.items()}
    # Operations with equal texts are indistinguishable, so compare the number that finished with the number of
    # responses.
    texts = {entry.call: entry.operation.text for entry in run.history}
    ends: defaultdict[str | None, list[int]] = defaultdict(list)
    for entry in run.history:
        if entry.is_ok and entry.ended is not None:
            ends[entry.operation.text].append(entry.ended)
    due: defaultdict[str | None, set[int]] = defaultdict(set)
    frames = {response.what.frame for response in given}
    for response in run.trace.delivered(Response):
        call = meant_for.get(response.what.frame[CHECKSUM_BYTES:])
        if response.node != "asker" or response.what.frame not in frames or call is None:
            continue
        text, by = texts.get(call), response.time + MOMENT
        due[text].add(call)
        if by < run.time and sum(end <= by for end in ends[text]) < len(due[text]):
            return broken(
                "The client received an intact response, but did not report success (Ok) for the query "
                f"that it answers. The response was {frame_name(response.what.frame)}.",
                call,
                response.id,
            )
    return kept()


def _call_of(run: Run, query: Event, queries: dict[int, Event]) -> int:
    """Return the event ID of the operation to which a query belongs.

    A client may batch its queries and send them in any order. The query is therefore matched to a recent
    operation that has no query yet, first by text and then by age. If there is none, return the query's cause.
    """
    body = query.what.frame[HEADER_BYTES:]
    waiting = [
        (to_body(entry.operation.text) != body, entry.call)
        for entry in run.history
        if entry.call not in queries
        and entry.call < query.id
        and (entry.call == query.cause or query.time - MOMENT <= entry.began <= query.time)
    ]
    return min(waiting)[-1] if waiting else query.cause


# -- Coverage conditions -----------------------------------------------------------------------------------------


def _damaged(run: Run, kind: type[Message], source: str, at: str) -> bool:
    """Return whether a frame from ``source`` arrived corrupted at the node ``at``."""
    whole = _sent_by(run, source, kind)
    return any(e.node == at and e.what.frame not in whole for e in run.trace.delivered(kind))


def _words_swapped(run: Run) -> bool:
    """Return whether a corrupted query arrived that has the same 16-bit words as an intact one, in a different
    order.
    """

    def words(frame: bytes) -> list[bytes]:
        return sorted(frame[at : at + 2] for at in range(0, len(frame), 2))

    whole = _sent_by(run, "asker", Query)
    sums = [words(frame) for frame in whole]
    return any(
        e.node == "echo" and e.what.frame not in whole and words(e.what.frame) in sums
        for e in run.trace.delivered(Query)
    )


def _overtaken(run: Run) -> bool:
    returned = [entry.ret for entry in run.history if entry.is_ok]
    return returned != sorted(returned)


def _answered_twice(run: Run) -> bool:
    arrived = [e.what.frame for e in run.trace.delivered(Response) if e.node == "asker"]
    return len(arrived) != len(set(arrived))


def _lost_a_packet(run: Run) -> bool:
    """Return whether the network lost a packet, or the switch lost the first query or response."""
    firsts = (run.scenario.shape.get(way, {}).get("0", ()) for way in ("queries", "responses"))
    return any(run.trace.of(Kind.DROP)) or any({"type": "Lose"} in damages for damages in firsts)


def _left_open(run: Run) -> bool:
    return any(
        entry.is_open and any(e.is_ok and e.began > entry.began for e in run.history)
        for entry in run.history
    )


DAMAGED_QUERY = Situation(
    "a corrupted query reached the echo server", lambda run: _damaged(run, Query, "asker", "echo")
)
DAMAGED_RESPONSE = Situation(
    "a corrupted response reached the asker", lambda run: _damaged(run, Response, "echo", "asker")
)
SWAPPED_WORDS = Situation("two 16-bit words of a query were swapped", _words_swapped)
OVERTAKEN = Situation("responses arrived out of order", _overtaken)
ANSWERED_TWICE = Situation("a response arrived twice", _answered_twice)
LOST = Situation("a packet was lost", _lost_a_packet)
LEFT_OPEN = Situation("a query remained unanswered while a later one was answered", _left_open)
