"""Narrators: what a lab tells the grader so that a failure's story uses the terms of the protocol.

A lab's module ``narrators`` maps part codes to subclasses of :class:`Narrator`::

    NARRATORS = {"D1": Raft, "D2": Raft}

The module is imported only when a failure is explained, and a narrator cannot change a verdict. It must work for any
program, so it may use only the trace, the provided classes and what ``probe()`` returns.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from distlab.check import Verdict
from distlab.grade.lab import Run
from distlab.trace import Event
from distlab.trace.phrases import counted as counted
from distlab.trace.phrases import listed as listed
from distlab.trace.phrases import phrase
from distlab.trace.phrases import summarized as summarized


class Narrator:
    """Explains one failed run. Every method has a default that works for any protocol."""

    def __init__(self, run: Run, promise: str, verdict: Verdict) -> None:
        self.run = run
        self.promise = promise
        """The code of the broken promise; empty if the program crashed."""
        self.verdict = verdict
        self.events = run.trace.by_id()
        self.evidence = [self.events[n] for n in verdict.events if n in self.events]
        """The events that the judge named. The last one is decisive."""
        self.end = 0
        """The ID of the last event that the story covers. It is set after :meth:`proof` has been called."""
        self.at = 0
        """While :meth:`view` is called: the ID of the last event that the view should reflect."""

    def phrase(self, event: Event) -> str:
        """What the event's node does, without a subject: "grants its vote to s1".

        Return an empty string for a message or timer whose handler's effects say enough.
        """
        return phrase(event)

    def name(self, message: Any) -> str:
        """A noun phrase for a message that a fault drops, delays or duplicates: "the vote for term 2"."""
        return summarized(message)

    def proof(self) -> Iterable[Event]:
        """The events that prove the violation, besides :attr:`evidence`: for two leaders, the votes that elected them.

        If there are none, the story is filled with the causes of the evidence.
        """
        return ()

    def why(self) -> str:
        """One sentence about the cause, if the run proves it: "s2 voted twice in that term."."""
        return ""

    def view(self, node: str, probe: Any) -> Mapping[str, str]:
        """The node's line in the state view, by column, given the result of its ``probe()``. Empty to leave it out.

        ``probe`` is None if the node has none, or runs in the sandbox. A view may also be derived from the events up to
        :attr:`at`.
        """
        return {}

    def waiting(self) -> Iterable[str]:
        """For a liveness failure: sentences about who is waiting for what at the end of the run.

        If there are none, the story lists the unfinished operations and the requests that are repeated without a reply.
        """
        return ()
