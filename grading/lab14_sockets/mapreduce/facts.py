"""What any design shows: the job, the application's calls, the store's requests and the reply."""

import json
from collections import defaultdict
from contextlib import suppress
from dataclasses import dataclass
from typing import NamedTuple

from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.hosted import Frames
from distlab.hosted.labs import Datagram
from distlab.trace import Event, Kind
from grading.lab14_sockets.mapreduce.cluster import application
from labs.lab14_sockets.mr_store import perform


@dataclass
class Call:
    """A call of ``map`` for an input, or of ``reduce`` for a key."""

    function: str
    subject: str
    begin: Event
    end: Event | None = None

    def __str__(self) -> str:
        return f"{self.function}({self.subject!r})"


class Request(NamedTuple):
    """A request that the store has performed."""

    event: Event
    process: tuple[str, int]
    """The sender and its incarnation."""
    verb: str
    name: str
    text: str
    result: str | None
    content: str | None
    """The text of the file ``target`` afterward, or None if there is none."""

    @property
    def target(self) -> str:
        return self.text if self.verb == "rename" else self.name

    @property
    def is_change(self) -> bool:
        return self.result is not None and self.verb not in ("read", "names")


class Facts:
    def __init__(self, run: Run) -> None:
        self.entry = next(iter(run.history), None)
        self.inputs: dict[str, str] = {}
        self.reducers = 0
        if self.entry is not None:
            *_, self.inputs, self.reducers = self.entry.operation.arguments
        self.calls: list[Call] = []
        self.requests: list[Request] = []
        self.files: dict[str, str] = {}
        self.reply: Event | None = None
        incarnations = {}
        for event in run.trace.of(Kind.SEND, Kind.DELIVER):
            if event.kind == Kind.SEND and isinstance(event.what, Datagram):
                self._add_note(event)
            elif not isinstance(event.what, Frames) or not event.what.frames:
                continue
            elif event.kind == Kind.SEND and event.peer == "store":
                incarnations[event.id] = event.incarnation
            elif event.kind == Kind.SEND and (event.node, event.peer) == ("coordinator", "client"):
                self.reply = self.reply or event
            elif event.kind == Kind.DELIVER and event.node == "store":
                self._add_request(event, incarnations.get(event.cause, 0))

    def _add_note(self, event: Event) -> None:
        with suppress(ValueError, TypeError):  # a program may send its own datagrams
            moment, function, subject = json.loads(event.what.data)
            if moment == "begin":
                self.calls.append(Call(function, str(subject), event))
                return
            for call in reversed(self.calls_of(function, subject)):
                if call.end is None and call.begin.node == event.node:
                    call.end = event
                    return

    def _add_request(self, event: Event, incarnation: int) -> None:
        if len(event.what.frames) >= 3:
            verb, name, text = (frame.decode(errors="replace") for frame in event.what.frames[-3:])
            result = perform(self.files, verb, name, text)
            content = self.files.get(text if verb == "rename" else name)
            process = event.peer, incarnation
            self.requests.append(Request(event, process, verb, name, text, result, content))

    def calls_of(self, function: str, subject: str | None = None) -> list[Call]:
        return [c for c in self.calls if c.function == function and subject in (None, c.subject)]

    def outputs(self) -> dict[str, dict[str, str]]:
        """Return the right result for each key of each output, in order."""
        groups = defaultdict(list)
        for name, text in self.inputs.items():
            for key, value in application.pairs_of(name, text):
                groups[key].append(value)
        outputs: dict[str, dict[str, str]] = {f"out/{n}": {} for n in range(self.reducers)}
        for key in sorted(groups):
            number = application.partition(key, self.reducers)
            outputs[f"out/{number}"][key] = application.result_of(groups[key])
        return outputs

    def subjects(self) -> dict[str, list[str]]:
        """Return what each of the application's functions must be called for."""
        keys = [key for output in self.outputs().values() for key in output]
        return {"map": list(self.inputs), "reduce": keys}


facts = once_per_run(Facts)
