"""Explains the failures of lab 13 without knowing the student's protocol."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import cached_property
from itertools import zip_longest
from typing import Any

from distlab.grade.narrator import DesignNarrator, first_of_each, labeled, strings_in, summarized
from distlab.hosted.labs import Datagram, detailed, payload
from distlab.hosted.narrator import ProgramNarrator, whole_messages
from distlab.trace import Event, Kind
from grading.lab13_design.replication.cluster import CLIENT
from labs.lab13_design.causal_protocol import Get, Put
from labs.lab13_design.client import Append
from labs.lab13_design.protocol import Reply

LONGEST_CHAIN = 14
"""The number of sends and deliveries that are followed back from a reply."""
MOST_VALUES = 4
"""The number of puts that the caption of a message may list."""


class AnyDesign(DesignNarrator):
    """Part A: shows the messages behind each conflicting reply."""

    state_steps = 13

    def operation(self, operation: Any) -> str:
        if isinstance(operation, Append):
            return f"begins to append {operation.value!r} to {operation.key!r}"
        return f"begins to read {operation.key!r}"

    def proof(self) -> Iterable[Event]:
        returns = [event for event in self.evidence if event.kind == Kind.RETURN]
        replies = [self.events[self.events[event.cause].cause] for event in returns]
        # A later reply merely repeats a value. The first one with it shows how the value was chosen.
        for value in self.disputed():
            replies += [e for e in self.find(Kind.SEND, Reply) if value in e.what.values][:1]
        for reply in replies:
            chain = self._chain(reply)
            yield from chain
            for send in chain:
                if send.kind == Kind.SEND and send.node == reply.node:
                    yield from self._round(send, reply)

    def disputed(self) -> list[str]:
        """Return the values at the first position in which two cited replies differ, or else the suspect ones."""
        lists = [event.what[1].value for event in self.evidence if event.kind == Kind.RETURN]
        if len(lists) != 2:
            repeated = [value for values in lists for value in values if values.count(value) > 1]
            cited = [
                e.operation for e in self.run.history if {e.call, e.ret} & {*self.verdict.events}
            ]
            return repeated[:1] or [each.value for each in cited if isinstance(each, Append)]
        pairs = zip_longest(*lists)
        return [value for value in next((p for p in pairs if p[0] != p[1]), ()) if value]

    def _chain(self, event: Event) -> list[Event]:
        """Return the event and its causes, back to the timer or the client's request that began them."""
        chain = [event]
        while len(chain) < LONGEST_CHAIN and (cause := self.events.get(event.cause)):
            chain.append(event := cause)
            if event.kind not in (Kind.SEND, Kind.DELIVER) or event.peer == CLIENT:
                break
        return chain

    def _round(self, send: Event, reply: Event) -> Iterator[Event]:
        """Yield the answers that came before ``reply`` to this message and its copies, each with its causes.

        If the message is a retransmission, also yield the other servers' answers to the original.
        """
        earlier: dict[str, list[Event]] = {}
        for answer in self.find(Kind.DELIVER, node=send.node, until=reply.id):
            chain = self._chain(answer)[:4]
            asked = chain[-1]
            is_copy = (asked.cause, type(asked.what)) == (send.cause, type(send.what))
            if len(chain) < 4 or asked.kind != Kind.SEND:
                continue
            if is_copy:
                earlier[answer.peer] = []
                yield from chain
            elif asked.what == send.what and asked.id < send.id:
                earlier.setdefault(answer.peer, chain)
        for chain in earlier.values():
            yield from chain


class AnyScript(ProgramNarrator, AnyDesign):
    """Part A as a script: shows the conflicting replies, and how their values reached each server."""

    view = DesignNarrator.view
    """Most threads wait at the same lines all the time, and a stuck run lists them anyway."""

    @cached_property
    def _wholes(self) -> dict[Any, tuple[bytes, bool]]:
        return whole_messages(self.run.trace)

    def _whole(self, message: Any) -> tuple[bytes, bool]:
        return self._wholes.get(message, (payload(message), True))

    def name(self, message: Any) -> str:
        data, _ = self._whole(message)
        return detailed(data, self._disputed) if data else super().name(message)

    def phrase(self, event: Event) -> str:
        if event.kind == Kind.DELIVER and not self._whole(event.what)[1]:
            return f"receives only a piece of {self.name(event.what)} from {event.peer}"
        return super().phrase(event)

    def why(self) -> str:
        if any(event.peer == CLIENT for event in self.run.trace.sent(Datagram)):
            return ""
        return (
            super().why()
            or "No server has sent a datagram to the client." * self.verdict.is_absence
        )

    def proof(self) -> Iterator[Event]:
        returns = [event for event in self.evidence if event.kind == Kind.RETURN]
        replies = [self.events[self.events[event.cause].cause] for event in returns]
        arrivals = [
            e for e in self.find(Kind.DELIVER) if e.peer != CLIENT and self._whole(e.what)[1]
        ]
        for value in self.disputed():
            mention = re.compile(rb"(?<![a-z0-9])%b(?![a-z0-9])" % re.escape(value.encode()))
            between = [event for event in arrivals if mention.search(self._whole(event.what)[0])]
            for arrival in first_of_each(between, lambda event: event.node):
                yield from (self.events[arrival.cause], arrival)
        yield from replies


class CausalStore(DesignNarrator):
    """Part B: shows the cited operations, and how the values of their keys reached their replicas."""

    state_steps = 4

    def operation(self, operation: Any) -> str:
        if isinstance(operation, Put):
            return f"begins to put {operation.value!r} in {operation.key!r}"
        return f"begins to read {operation.key!r}"

    def name(self, message: Any) -> str:
        held = set(strings_in(message))
        puts = (entry.operation for entry in self.run.history.of_type(Put))
        values = [f"{put.key} = {put.value!r}" for put in puts if put.value in held]
        return labeled(message, *values) if 0 < len(values) <= MOST_VALUES else summarized(message)

    def phrase(self, event: Event) -> str:
        for get in self.run.history.of_type(Get):
            if get.ret == event.id and get.is_ok:
                return f"returns {get.value!r} for {get.operation.key!r}"
        return super().phrase(event)

    def proof(self) -> Iterator[Event]:
        cited = [e for e in self.run.history if {e.call, e.ret} & {*self.verdict.events}]
        keys, replicas = {e.operation.key for e in cited}, {e.client for e in cited}
        yield from (self.events[entry.call] for entry in cited)
        for put in self.run.history.of_type(Put):
            if put.operation.key not in keys or put.call > self.until:
                continue
            yield self.events[put.call]
            arrivals = (
                event
                for event in self.find(Kind.DELIVER)
                if event.node in replicas - {put.client}
                and put.operation.value in strings_in(event.what)
            )
            yield from first_of_each(arrivals, lambda event: event.node)


NARRATORS = {
    "A": AnyDesign,
    "A script": AnyScript,
    "B": CausalStore,
    "C": DesignNarrator,
    "D": DesignNarrator,
}
