"""Reports show the contents of messages, and the lines at which the programs wait. Part E tells its job's story."""

import json
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any

from distlab.grade.facts import ms
from distlab.grade.narrator import listed
from distlab.hosted import Frames
from distlab.hosted.labs import Datagram
from distlab.hosted.narrator import ProgramNarrator
from distlab.trace import Event, Kind
from grading.lab14_sockets.mapreduce.cluster import WORKERS
from grading.lab14_sockets.mapreduce.facts import Call, Facts, Request, facts
from labs.lab14_sockets.mr_store import perform

MOST_CALLS, MOST_READS = 4, 2


class JobNarrator(ProgramNarrator):
    """Tells which worker got which task, and which files it wrote. The store's step stands for a whole request."""

    state_steps = 0
    tells_everything = True

    @cached_property
    def _job(self) -> Facts:
        return facts(self.run)

    @cached_property
    def _requests(self) -> dict[int, Request]:
        return {request.event.id: request for request in self._job.requests}

    # -- Words --------------------------------------------------------------------------------------------------------

    def operation(self, operation: Any) -> str:
        return (
            f"starts a job with the inputs {[*self._job.inputs]} and {self._job.reducers} outputs"
        )

    def name(self, message: Any) -> str:
        for request in self._job.requests:
            if isinstance(message, Frames) and request.event.what == message:
                return f"the {request.verb} of {request.name}"
        return super().name(message)

    def phrase(self, event: Event) -> str:
        if request := self._requests.get(event.id):
            return f"{_deed(request)} for {event.peer}"
        for call in self._job.calls:
            if event in (call.begin, call.end):
                return f"{'begins' if event == call.begin else 'finishes'} {call}"
        if event.kind == Kind.DELIVER and event.peer == "store":
            request = self._requests.get(self.events[event.cause].cause)
            is_needed = event in self.evidence or not self._has_call(event)
            if request and is_needed:
                result = "an error" if request.result is None else "the result"
                return f"gets {result} for its {request.verb} of {request.name}"
        is_hidden = self.is_plumbing(event) and event not in self.evidence
        return "" if is_hidden or event.kind == Kind.TIMER else super().phrase(event)

    def _has_call(self, step: Event) -> bool:
        return any(call.begin.cause == step.id for call in self._job.calls)

    def shows_changes(self, node: str) -> bool:
        """A worker's variables only repeat its task and its files."""
        return node == "coordinator"

    def is_plumbing(self, event: Event) -> bool:
        if event.id in self._requests:
            return event.peer == "client"
        if event.kind == Kind.DROP:
            return isinstance(event.lost_message, Datagram) or super().is_plumbing(event)
        is_message = event.kind in (Kind.SEND, Kind.DELIVER)
        return (is_message and "store" in (event.node, event.peer)) or super().is_plumbing(event)

    def view(self, node: str, probe: Any) -> Mapping[str, str]:
        return {} if node in ("store", "client") else super().view(node, probe)

    # -- Steps --------------------------------------------------------------------------------------------------------

    def proof(self) -> Iterator[Event]:
        for call in self._notable_calls():
            yield from (*self._last_order(call.begin.node, call.begin.id), call.begin)
        for request in self._cited:
            yield from (each.event for each in self._writes_of(request))
        if self._blamed is None or self._blamed.node == "coordinator":
            yield from self._heard_by("coordinator", self.until)[-3:]
            return
        yield from self._last_order(self._worker, self._blamed.id)
        suspects = (
            self._missed or sorted(self._reads, key=lambda r: len(r.result or ""))[-MOST_READS:]
        )
        yield from (request.event for request in suspects)

    @cached_property
    def _blamed(self) -> Event | None:
        """Return the last request of a worker for a cited file, or else the last cited event."""
        requests = (each for last in self._cited for each in (*self._writes_of(last), last))
        events = [each.event for each in requests if each.event.peer != "coordinator"]
        return next(reversed(events or self.evidence), None)

    @cached_property
    def _worker(self) -> str:
        event = self._blamed
        return "" if event is None else event.peer if event.id in self._requests else event.node

    @cached_property
    def _reads(self) -> list[Request]:
        """Return what the blamed worker has read for its task."""
        if self._blamed is None or self._worker not in WORKERS:
            return []
        end = self._blamed.id
        start = max((event.id for event in self._heard_by(self._worker, end)), default=0)
        reads = (request for request in self._job.requests if request.verb in ("read", "names"))
        return [r for r in reads if r.event.peer == self._worker and start < r.event.id < end]

    @cached_property
    def _cited(self) -> list[Request]:
        return [self._requests[event.id] for event in self.evidence if event.id in self._requests]

    def _notable_calls(self) -> list[Call]:
        """Return the calls that were cited, cut short or repeated, and those just before a cited event."""
        calls = [call for call in self._job.calls if call.begin.id <= self.until]
        chosen = [call for call in calls if call.begin in self.evidence]
        for event in self.evidence:
            node = event.peer if event.id in self._requests else event.node
            chosen += [c for c in calls if c.begin.node == node and c.begin.id < event.id][-1:]
        chosen += (call for call in calls if not call.end or call.end.id > self.until)
        chosen += (c for c in calls if len(self._job.calls_of(c.function, c.subject)) > 1)
        return [*{call.begin.id: call for call in chosen or calls}.values()][:MOST_CALLS]

    def _last_order(self, worker: str, until: int) -> list[Event]:
        """Return the sending of the last message that the worker has received, which is usually its task."""
        return [self.events[event.cause] for event in self._heard_by(worker, until)[-1:]]

    def _heard_by(self, node: str, until: int) -> list[Event]:
        found = self.find(Kind.DELIVER, Frames, node=node, until=until)
        return [event for event in found if event.peer != "store" and event.what.frames]

    def _writes_of(self, last: Request) -> list[Request]:
        """Return the latest changes that gave a file its content, also under its previous name."""
        earlier = (r for r in self._job.requests if r.is_change and r.event.id < last.event.id)
        return [request for request in earlier if request.target == last.name][-2:]

    @cached_property
    def _missed(self) -> tuple[Request, Request] | None:
        """Return a read in the blamed worker's task that would have found more at another time, and the reason."""
        for read in self._reads:
            if change := _spoiler(read, self._job.requests):
                return read, change
        return None

    # -- Conclusions --------------------------------------------------------------------------------------------------

    def why(self) -> str:
        if self._missed is None:
            return "" if self._job.calls else super().why()
        read, change = self._missed
        asked = f"{read.event.peer} asked for {read.name!r} at {ms(read.event.time)}"
        if change.event.id > read.event.id:
            return f"{asked}, before {change.event.peer} had written {change.target}."
        deed = {"create": "emptied", "remove": "removed"}.get(change.verb, "replaced or moved")
        return f"{asked}, after {change.event.peer} had {deed} {change.name}."

    def waiting(self) -> Iterator[str]:
        job = self._job
        for function, subjects in job.subjects().items():
            undone = [s for s in subjects if not any(c.end for c in job.calls_of(function, s))]
            if undone:
                yield f"No worker has finished {function} for {listed(undone)}."
                break
        missing = [name for name in job.outputs() if name not in job.files]
        yield f"The store lacks {listed(missing)}." if missing else "All outputs exist."
        if exited := [n for n, probe in self.run.probes.items() if getattr(probe, "has_exited", 0)]:
            yield f"These programs have exited: {listed([*exited])}."
        yield from super().waiting()


def _spoiler(read: Request, requests: Sequence[Request]) -> Request | None:
    """Return the change that had taken data away from the read, or else the first later one that adds some."""

    def size(result: str | None) -> int:
        if read.verb == "names":  # temporary names come and go
            return len(set(json.loads(result or "[]")) - moved)
        return -1 if result is None else len(result)

    moved = {request.name for request in requests if request.verb == "rename"}
    files: dict[str, str] = {}
    found, previous = None, -1
    for request in requests:
        perform(files, request.verb, request.name, request.text)
        now = size(perform(files, read.verb, read.name, ""))
        if request.event.id < read.event.id:
            found = request if previous > size(read.result) >= now else found
        elif found or now > size(read.result):
            return found or request
        previous = now
    return found


def _deed(request: Request) -> str:
    if request.result is None:
        return f"finds no {request.name} to {request.verb}"
    return {
        "read": f"reads {request.result!r} from {request.name}",
        "names": f"lists {request.result} under {request.name!r}",
        "create": f"makes {request.name} empty",
        "append": f"appends {request.text!r} to {request.name}",
        "rename": f"renames {request.name} to {request.text}",
        "remove": f"removes {request.name}",
    }[request.verb]


NARRATORS = dict.fromkeys("ABCD", ProgramNarrator) | {"E": JobNarrator}
