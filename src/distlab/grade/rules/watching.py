"""Shows the steps of a run to the rules of each node, and finds the first step that breaks one."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterator, Sequence
from functools import cache
from typing import Any, ClassVar, NamedTuple, TypeVar

from distlab.check import Verdict, broken, kept, never
from distlab.grade.failure_model.allowances import matches
from distlab.grade.lab import Run
from distlab.trace import Event, Kind

Classes = type | tuple[type, ...]
Method = TypeVar("Method", bound=Callable[..., Any])

_END = "end"
_KINDS = (Kind.SEND, Kind.DELIVER, Kind.CALL, Kind.RETURN, Kind.START, Kind.JOB, Kind.JOB_END)


class Breach:
    """What a node did wrong, as the rest of a sentence that begins with its name, and the steps that it contradicts."""

    def __init__(
        self, did: str, *earlier: Event | None, expected: object = "", got: object = ""
    ) -> None:
        self.did, self.expected, self.got = did, expected, got
        self.earlier = sorted({event.id for event in earlier if event is not None})


class Step(NamedTuple):
    """A method of a :class:`Rules` class, with the events that it receives. Without a promise, it only takes notes."""

    method: str
    triggers: dict[str, Classes]
    promise: str
    sentence: str


def rule(
    promise: str,
    sentence: str,
    *,
    sends: Classes = (),
    receives: Classes = (),
    calls: Classes = (),
    returns: Classes = (),
    starts_job: Classes = (),
    ends_job: Classes = (),
    restarts: bool = False,
    at_end: bool = False,
) -> Callable[[Method], Method]:
    """Mark a method that returns a :class:`Breach` if a step breaks ``sentence``, which is quoted from the handout.

    The method receives the message, operation or job, which is of one of the given classes. With ``returns`` and
    ``ends_job``, the outcome is ``self.outcome``. At a restart and at the end of the run, it receives None.
    """
    classes = (sends, receives, calls, returns, object if restarts else (), starts_job, ends_job)
    triggers = dict(zip(_KINDS, classes, strict=True)) | {_END: object if at_end else ()}

    def mark(method: Method) -> Method:
        vars(method)["step"] = Step(method.__name__, triggers, promise, sentence)
        return method

    return mark


def note(**triggers: Any) -> Callable[[Method], Method]:
    """Mark a method that updates the memory. It has the triggers of :func:`rule`, and all methods run in order."""
    return rule("", "", **triggers)


class Rules:
    """The rules of one role. Each node that matches ``nodes`` gets its own instance in each run."""

    nodes: ClassVar[str]
    """Patterns for the addresses of the nodes, as in a failure model."""
    event: Event
    """The current step."""
    outcome: Any
    """The outcome of the operation or job that is ending."""

    def __init__(self, run: Run, node: str) -> None:
        self.run, self.node = run, node
        self.calls: dict[int, Event] = {}
        """The events with which the node's operations began, by ticket."""
        self._past = defaultdict[Hashable, list[Event]](list)
        self._subject: Hashable = None

    @classmethod
    def apply_to(cls, run: Run) -> bool:
        """Return whether the rules apply to the run. Where possible, this should read only its scenario."""
        return True

    def subject(self, message: Any) -> Hashable:
        """Return what a message is about, such as its key. The queries below return only messages on one subject."""
        return None

    def sent(self, *classes: type, about: Hashable = ..., **fields: object) -> list[Event]:
        """Return the earlier sends of these classes with these fields. By default, ``about`` is the current subject."""
        return self._earlier(Kind.SEND, classes, about, fields)

    def received(self, *classes: type, about: Hashable = ..., **fields: object) -> list[Event]:
        """Return the earlier deliveries, selected as in :meth:`sent`."""
        return self._earlier(Kind.DELIVER, classes, about, fields)

    def knew(self, events: Sequence[Event]) -> list[Event]:
        """Return those of the events that the node had seen when it ran the handler that caused the current step."""
        return [event for event in events if event.id <= self.event.cause]

    def _earlier(
        self, kind: str, classes: tuple[type, ...], about: Hashable, fields: dict[str, object]
    ) -> list[Event]:
        return [
            event
            for event in self._past[kind, self._subject if about is ... else about]
            if isinstance(event.what, classes)
            and all(getattr(event.what, name) == value for name, value in fields.items())
        ]

    def _see(self, event: Event) -> tuple[str, Verdict] | None:
        self.event, what, self._subject = event, event.what, None
        if event.kind in (Kind.SEND, Kind.DELIVER):
            self._subject = self.subject(what)
        elif event.kind == Kind.CALL:
            self.calls[what[0]], what = event, what[1]
        elif event.kind == Kind.RETURN:
            self.outcome, what = what[1], self.calls[what[0]].what[1]
        elif event.kind == Kind.JOB_END:
            what, self.outcome = what
        elif event.kind in (Kind.START, _END):
            if event.kind == Kind.START and not event.incarnation:
                return None
            what = None
        key: tuple[Any, str, Any] = type(self), event.kind, type(what)
        for step in _steps_for(*key):
            if (breach := getattr(self, step.method)(what)) is not None:
                return step.promise, self._verdict(step, breach)
        if event.kind in (Kind.SEND, Kind.DELIVER):
            self._past[event.kind, self._subject].append(event)
        return None

    def _verdict(self, step: Step, breach: Breach) -> Verdict:
        quote = step.sentence.replace("`", "").removesuffix(".")
        reason = f'{self.node} {breach.did}. The handout says: "{quote}."'
        report = never if self.event.kind == _END else broken
        events = (*breach.earlier, self.event.id)
        return report(reason, *events, expected=breach.expected, got=breach.got)


def steps_of(rules: type[Rules]) -> list[Step]:
    """Return the marked methods of a class in the order of their definition, beginning with those of its bases."""
    members = {name: each for cls in reversed(rules.__mro__) for name, each in vars(cls).items()}
    return [each.step for each in members.values() if isinstance(getattr(each, "step", None), Step)]


@cache
def _steps_for(rules: Any, kind: str, cls: Any) -> list[Step]:
    return [step for step in steps_of(rules) if issubclass(cls, step.triggers[kind])]


def first_breach(rules: type[Rules], run: Run) -> tuple[str, Verdict]:
    """Return the code of the promise and the verdict for the first step that breaks a rule, or an empty code.

    Later steps are not checked, because the rules' memory no longer describes a correct node.
    """
    if rules not in run.trace.facts:
        run.trace.facts[rules] = next(filter(None, _results(rules, run)), ("", kept()))
    found: tuple[str, Verdict] = run.trace.facts[rules]
    return found


def _results(rules: type[Rules], run: Run) -> Iterator[tuple[str, Verdict] | None]:
    nodes = (str(node) for node in run.cluster.members if matches(node, rules.nodes))
    watchers = {node: rules(run, node) for node in nodes}
    for event in run.trace.events:
        if event.node in watchers and event.kind in _KINDS:
            yield watchers[event.node]._see(event)
    for node, watcher in watchers.items():
        yield watcher._see(Event(0, run.time, node, 0, _END, 0, "", None))
