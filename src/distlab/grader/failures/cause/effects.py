"""Recognizes the calls with which a node sends a message, uses its disk, or has another effect."""

from __future__ import annotations

from collections.abc import Mapping
from types import FrameType
from typing import Any, NamedTuple

from msgspec import Struct, structs

from distlab.core.node import Node
from distlab.trace.labels import milliseconds, written


class Verb(NamedTuple):
    past: str
    present: str


_OF_NODE = {
    "send": Verb("sent", "sends"),
    "finish": Verb("finished with", "finishes with"),
    "begin": Verb("began", "begins"),
    "run_job": Verb("started the job", "starts the job"),
    "cancel_job": Verb("canceled the job", "cancels the job"),
    "connect": Verb("connected to", "connects to"),
    "disconnect": Verb("disconnected from", "disconnects from"),
    "set_timer": Verb("set the timer", "sets the timer"),
    "cancel_timer": Verb("canceled the timer", "cancels the timer"),
}
_OF_DISK = {
    "append": Verb("wrote to", "writes to"),
    "sync": Verb("synced", "syncs"),
    "truncate": Verb("truncated", "truncates"),
    "replace": Verb("renamed", "renames"),
    "delete": Verb("deleted", "deletes"),
}


class Effect(NamedTuple):
    """One effect, such as ``sent``, ``Vote``, `` to s1``."""

    verb: Verb
    subject: str
    target: str = ""
    fields: tuple[tuple[str, str], ...] = ()
    """The names and values of the subject's fields."""
    detail: str = ""
    """What may differ between correct programs, such as a timer's duration."""

    @property
    def kind(self) -> tuple[Verb, str, str]:
        return self.verb, self.subject, self.target

    @property
    def medium(self) -> str:
        return "disk" if self.verb in _OF_DISK.values() else "node"

    @property
    def is_output(self) -> bool:
        return self.verb in (_OF_NODE["send"], _OF_NODE["finish"])


def effect_of(frame: FrameType, node: Node) -> Effect | None:
    """Return the effect of the call that begins with this frame, or None if it is not one of the node's."""
    code = frame.f_code
    name = code.co_name
    if name in _OF_NODE and code is getattr(Node, name).__code__:
        return _of_node(name, frame.f_locals) if frame.f_locals["self"] is node else None
    if name in _OF_DISK and hasattr(node, "_context") and frame.f_locals.get("self") is node.disk:
        first = frame.f_locals[code.co_varnames[1]]
        paths = first if isinstance(first, tuple) else (first,)
        return Effect(_OF_DISK[name], ", ".join(map(repr, paths)))
    return None


def _of_node(name: str, arguments: Mapping[str, Any]) -> Effect:
    subject = next(v for key, v in arguments.items() if key not in ("self", "to", "ticket"))
    target = f" to {arguments['to']}" if "to" in arguments else ""
    detail = f" to {milliseconds(arguments['after'])} ms" if "after" in arguments else ""
    if not isinstance(subject, Struct):
        return Effect(_OF_NODE[name], str(subject), target)
    fields = tuple((key, written(value)) for key, value in structs.asdict(subject).items())
    return Effect(_OF_NODE[name], type(subject).__name__, target, fields, detail)
