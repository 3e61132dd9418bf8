"""Reports show the contents of messages, and the lines at which the programs wait. Part E tells its job's story."""

from collections.abc import Iterator, Mapping
from functools import cached_property
from typing import Any

from distlab.grade.facts import ms
from distlab.grade.narrator import listed
from distlab.hosted import Frames
from distlab.hosted.labs import Datagram
from distlab.hosted.narrator import ProgramNarrator
from distlab.trace import Event, Kind
from grading.lab14_sockets.mapreduce.facts import Call, Facts, Request, facts

MOST_CALLS = 4


class JobNarrator(ProgramNarrator):
    """Tells which worker got which task, and which files it wrote. The store's step stands for a whole request."""

    state_steps = 0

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
        is_hidden = self.is_plumbing(event) and event not in self.evidence
        return "" if is_hidden or event.kind == Kind.TIMER else super().phrase(event)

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
            yield from self._assignment(call)
        for request in self._cited:
            yield from (each.event for each in self._writes_of(request))
        for read, change in self._early_reads():
            yield from (read.event, *([change.event] if change else ()))
        if self._job.reply in self.evidence or not self.promise:
            yield from self._heard_by("coordinator", self.until)[-2:]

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

    def _assignment(self, call: Call) -> list[Event]:
        """Return the coordinator's message that led to the call, and the call's beginning."""
        heard = self._heard_by(call.begin.node, call.begin.id)
        return [*(self.events[event.cause] for event in heard[-1:]), call.begin]

    def _heard_by(self, node: str, until: int) -> list[Event]:
        found = self.find(Kind.DELIVER, Frames, node=node, until=until)
        return [event for event in found if event.peer != "store" and event.what.frames]

    def _writes_of(self, last: Request) -> list[Request]:
        """Return the latest changes that gave a file its content, also under its previous name."""
        earlier = (r for r in self._job.requests if r.is_change and r.event.id < last.event.id)
        return [request for request in earlier if request.target == last.name][-2:]

    def _early_reads(self) -> Iterator[tuple[Request, Request | None]]:
        """Yield the last read by a blamed worker that missed data, with the change that would have supplied it."""
        last = self._cited[-1:]
        node = last[0].event.peer if last else self.evidence[-1].node if self.evidence else ""
        until = last[0].event.id if last else self.until
        since = max((event.id for event in self._heard_by(node, until)), default=0)
        reads = [
            r for r in self._job.requests if r.event.peer == node and since < r.event.id < until
        ]
        for read in reversed([request for request in reads if not request.is_change]):
            related = [r for r in self._job.requests if r.is_change and _concerns(read, r)]
            before = [r for r in related if r.event.id < read.event.id]
            later = [r for r in related if r.event.id > read.event.id]
            if read.verb == "names":
                later = [r for r in later if r.target not in {each.target for each in before}]
            else:
                later = [r for r in later if r.content != read.result]
            if later or read.result is None:
                yield (
                    read,
                    next(iter([*before[-1:], *later] if read.result is None else later), None),
                )
                return

    # -- Conclusions --------------------------------------------------------------------------------------------------

    def why(self) -> str:
        for read, change in self._early_reads():
            if change is not None and change.event.id > read.event.id:
                asked = f"{read.event.peer} asked for {read.name} at {ms(read.event.time)}"
                return f"{asked}, before {change.event.peer} had written {change.target}."
        return super().why() if not self._job.calls else ""

    def waiting(self) -> Iterator[str]:
        job = self._job
        for function, subjects in job.subjects().items():
            undone = [s for s in subjects if not any(c.end for c in job.calls_of(function, s))]
            if undone:
                yield f"No worker has finished {function} for {listed(undone)}."
                break
        missing = [name for name in job.outputs() if name not in job.files]
        yield f"The store lacks {listed(missing)}." if missing else "All outputs exist."
        yield from super().waiting()


def _concerns(read: Request, change: Request) -> bool:
    if read.verb == "names":
        return change.target.startswith(read.name)
    return read.name in (change.name, change.target)


def _deed(request: Request) -> str:
    if request.result is None:
        return f"cannot {request.verb} {request.name}, which is missing,"
    return {
        "read": f"reads {request.result!r} from {request.name}",
        "names": f"lists {request.result}",
        "create": f"makes {request.name} empty",
        "append": f"appends {request.text!r} to {request.name}",
        "rename": f"renames {request.name} to {request.text}",
        "remove": f"removes {request.name}",
    }[request.verb]


NARRATORS = dict.fromkeys("ABCD", ProgramNarrator) | {"E": JobNarrator}
