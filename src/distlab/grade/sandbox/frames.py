"""Protocol between outside and inside, as msgspec Structs: requests and answers; effects, questions and outcomes.

Encoded as arrays, and validated by decoding. Three kinds of names: a *ref* is a class or function,
``labs.lab0_rpc.protocol:Put``; an *on* is the number of the node's incarnation or the job that a request acts for; a
*handle* is the number of an object that stays inside, such as a generator.
"""

from __future__ import annotations

from msgspec import Raw, Struct

FRAME_LIMIT = 64 * 1024 * 1024
"""Most bytes of a frame: four of the largest messages."""

FLUSH_AT = 1024 * 1024
"""Bytes of effects from which on the inside sends them before the handler goes on."""


class Frame(Struct, frozen=True, array_like=True, gc=False):
    """Base of all messages."""


# -- requests and answers: from outside -------------------------------------------------------------------------------


class Prepare(Frame, frozen=True, tag=0):
    """Load this solution: the first request."""

    package: str
    given: tuple[str, ...]
    """Full names of the given modules, whose classes both sides import."""
    folders: tuple[str, ...]
    """The layers of the overlay, given files first."""
    students: tuple[str, ...]
    """Folders of the graded code, whose stack frames are reported."""
    pins: dict[str, str]
    readable: tuple[str, ...] = ()
    """Folders that the submission may read, besides those that Python needs."""
    mutant: tuple[str, ...] = ()
    """(lab, part, solution) to load a mutant instead; it may read ``grading/``, and has no sandbox."""


class Begin(Frame, frozen=True, tag=1):
    """A new run: all nodes, jobs and handles of the last one are forgotten."""


class Import(Frame, frozen=True, tag=2):
    """Import a module; the outcome is a list of :data:`Member`."""

    module: str


class Extend(Frame, frozen=True, tag=15):
    """Make a subclass of a given node class and of the student's; the outcome is a :class:`NodeMember`."""

    program: str
    given: str


class Start(Frame, frozen=True, tag=3):
    """Make a node, and call its ``on_start``."""

    on: int
    monotonic: int
    program: str
    address: str
    config: bytes
    level: int
    """Level of the node's log."""


class Handle(Frame, frozen=True, tag=4):
    """Call a handler."""

    on: int
    monotonic: int
    """What ``monotonic()`` returns. A handler takes no time, so the inside need not ask."""
    handler: str
    value: bytes
    extra: str | int | None
    """The handler's second argument: sender, ticket or peer."""
    outcome: bytes | None = None
    """A job's outcome: value in MessagePack, error, progress."""


class Probe(Frame, frozen=True, tag=5):
    """Call ``probe``."""

    on: int


class MakeJob(Frame, frozen=True, tag=6):
    """Call ``run`` of one of the student's own jobs."""

    on: int
    address: str
    ref: str
    job: bytes


class Call(Frame, frozen=True, tag=7):
    """Call a function or class, or a method of the object with this handle."""

    on: int
    handle: int
    """The object; 0 if ``name`` is a ref."""
    name: str
    arguments: bytes
    """Packed: (positional arguments, keyword arguments)."""


class Get(Frame, frozen=True, tag=8):
    """Read an attribute of the object with this handle."""

    handle: int
    name: str


class Step(Frame, frozen=True, tag=9):
    """Advance a generator."""

    on: int
    handle: int


class Close(Frame, frozen=True, tag=10):
    """Close a generator."""

    on: int
    handle: int


class Where(Frame, frozen=True, tag=11):
    """Request for the source line of an effect."""

    word: int
    """Number of the reply that contained the effect, from 1."""
    index: int
    """Index of the effect in that reply; the number of its effects means its question."""


class Answer(Frame, frozen=True, tag=12):
    """Answer to a question."""

    value: Raw


class Refuse(Frame, frozen=True, tag=13):
    """Answer to a question: an exception."""

    kind: str
    text: str


class Unwind(Frame, frozen=True, tag=14):
    """Answer to a question: the node or job that asks has ended."""


Request = (
    Prepare
    | Begin
    | Import
    | Extend
    | Start
    | Handle
    | Probe
    | MakeJob
    | Call
    | Get
    | Step
    | Close
    | Where
)
ToInside = Request | Answer | Refuse | Unwind


# -- effects: from inside ---------------------------------------------------------------------------------------------


class Send(Frame, frozen=True, tag=0):
    to: str
    ref: str
    message: bytes


class SetTimer(Frame, frozen=True, tag=1):
    ref: str
    timer: bytes
    after: int


class CancelTimer(Frame, frozen=True, tag=2):
    ref: str
    timer: bytes


class RunJob(Frame, frozen=True, tag=3):
    ref: str
    job: bytes


class CancelJob(Frame, frozen=True, tag=4):
    ref: str
    job: bytes


class Finish(Frame, frozen=True, tag=5):
    ticket: int
    outcome: bytes
    """The outcome, packed."""


class Sync(Frame, frozen=True, tag=6):
    paths: tuple[str, ...]


class Delete(Frame, frozen=True, tag=7):
    path: str


class Connect(Frame, frozen=True, tag=8):
    peer: str


class Disconnect(Frame, frozen=True, tag=9):
    peer: str


class Line(Frame, frozen=True, tag=10):
    """Effect: a line for the log."""

    subsystem: str
    level: int
    text: str
    fields: bytes
    """The fields, packed."""


class SetLevel(Frame, frozen=True, tag=11):
    subsystem: str
    level: int


class Print(Frame, frozen=True, tag=12):
    text: str


class Introduce(Frame, frozen=True, tag=13):
    """Description of a student's class, sent before its first value."""

    ref: str
    kind: str
    fields: tuple[Field, ...]
    tag: str | int | None
    tag_field: str | None
    is_array: bool
    omits_defaults: bool
    result: Raw
    """Sketch of a job's result type."""


class Field(Frame, frozen=True):
    """A field of such a class."""

    name: str
    encode_name: str
    sketch: Raw
    """The field's type (:mod:`distlab.grade.sandbox.sketch`)."""
    default: bytes | None
    """The default value, packed; None if there is none."""
    factory: str = ""
    """Default factory: ``list``, ``dict``, ``set``, or empty."""


Effect = (
    Send
    | SetTimer
    | CancelTimer
    | RunJob
    | CancelJob
    | Finish
    | Sync
    | Delete
    | Connect
    | Disconnect
    | Line
    | SetLevel
    | Print
    | Introduce
)


# -- outcomes and questions: from inside ------------------------------------------------------------------------------


class Place(Frame, frozen=True):
    """A line of the student's code."""

    file: str
    line: int
    function: str
    is_asked_by_others: bool = False
    """Whether the effect comes from a module of others, which this line called."""


class Value(Frame, frozen=True, tag=0):
    """The call has returned."""

    value: bytes


class Yielded(Frame, frozen=True, tag=1):
    """The generator has yielded."""

    value: bytes


class Ended(Frame, frozen=True, tag=2):
    """The generator has returned."""

    value: bytes


class Raised(Frame, frozen=True, tag=3):
    """The call has raised an exception."""

    kind: str
    text: str
    places: tuple[Place, ...]


class Unwound(Frame, frozen=True, tag=4):
    """The call was aborted, because its node has crashed."""


class Hung(Frame, frozen=True, tag=5):
    """The stack of a program that does not return, sent just before its process ends."""

    places: tuple[Place, ...]


class Ask(Frame, frozen=True, tag=6):
    """A question, from the table in :mod:`distlab.grade.sandbox.answers`."""

    verb: str
    arguments: Raw


Outcome = Value | Yielded | Ended | Raised | Unwound
Word = Outcome | Hung | Ask


class Said(Frame, frozen=True):
    """A reply of the inside: effects, and then a question or an outcome."""

    effects: list[Effect]
    word: Word


# -- descriptions of modules ------------------------------------------------------------------------------------------


class NodeMember(Frame, frozen=True, tag="node"):
    """A node class."""

    name: str
    ref: str
    handlers: tuple[tuple[str, str, int], ...]
    """(ref of the class that it handles, its name, number of arguments)."""
    config: str | None
    """Ref of its config's class, if that is a given one."""


class ValueMember(Frame, frozen=True, tag="value"):
    """A value, packed."""

    name: str
    value: bytes


class StructMember(Frame, frozen=True, tag="struct"):
    """A class whose values may be sent: a given one, or one with an :class:`Introduce`."""

    name: str
    ref: str


class FunctionMember(Frame, frozen=True, tag="function"):
    name: str
    ref: str


class ClassMember(Frame, frozen=True, tag="class"):
    """Any other class: its objects stay inside."""

    name: str
    ref: str
    base: str | None
    """Ref of the first given class that it inherits from."""
    methods: tuple[str, ...]
    statics: tuple[str, ...]
    """Static methods and class methods."""
    values: bytes
    """Other attributes of the class, packed."""


Member = NodeMember | ValueMember | StructMember | FunctionMember | ClassMember
