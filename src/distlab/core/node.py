"""``Node``, the base class of the programs that students write. Every runtime implements the rules in its docstring.

A node must not use the system clock, sockets, threads or global randomness. It must be a deterministic function
of its state and the events that it receives, and it must act only through the methods of ``Node``.
"""

from __future__ import annotations

import sys
from random import Random
from typing import Any, ClassVar

from distlab.core.context import Context
from distlab.core.disk import Disk
from distlab.core.errors import BadValue, HandlerMistake
from distlab.core.handlers import HandlerNamespace, Handlers, all_handlers
from distlab.core.job import Job
from distlab.core.log import Log
from distlab.core.reserved import ASSIGNED, check_reserved, extends_state
from distlab.core.state import (
    check_class_body,
    check_declared,
    config_class,
    declared_fields,
    state_of,
)
from distlab.core.store import Store
from distlab.core.values import Address, Message, Operation, Outcome, Ticket, Timer
from distlab.old_names.own_names import Unassigned


class _NodeMeta(type):
    """A metaclass that detects duplicate handler names. ``__init_subclass__`` runs too late to see them."""

    @classmethod
    def __prepare__(cls, name: str, bases: tuple[type, ...], /, **kwargs: Any) -> HandlerNamespace:
        return HandlerNamespace()

    def __new__(
        cls, name: str, bases: tuple[type, ...], body: dict[str, Any], **kwargs: Any
    ) -> _NodeMeta:
        return super().__new__(cls, name, bases, dict(body), **kwargs)


class Node(metaclass=_NodeMeta):
    """One process of a distributed program, written as state and event handlers.

    **Handlers.** The runtime calls one handler at a time and runs it to completion. A handler must not block,
    sleep or run for long.

    * ``on_start(self)`` is called at every start, including after a crash. Only the disk survives a crash.
    * ``on_<message>(self, message, sender)`` is called when a message arrives.
    * ``on_<timer>(self, timer)`` is called when a timer expires.
    * ``on_<job>(self, job, outcome)`` is called when a job ends. ``outcome`` is ``Finished`` or ``Failed``.
    * ``on_<operation>(self, op, ticket)`` asks a client to perform an operation. Report the result with
      ``finish``.
    * ``on_connect(self, peer)`` is called when a session (a TCP-like connection) with ``peer`` opens.
    * ``on_disconnect(self, peer)`` is called when the session ends. No message of that session arrives afterward.
    * ``on_sync_failed(self, path, error)`` is called when a sync fails. By default, it stops the node.

    ``<message>`` is the name of the message class in snake case, and the first parameter must be annotated with
    that class: ``def on_append_entries(self, request: AppendEntries, sender: Address)``. Receiving a value that
    has no handler is an error.

    **State.** Declare each field with an annotation in the class body, and assign it in ``on_start``; a node has
    no ``__init__``. Fields must hold plain values: numbers, strings, bytes, lists, tuples, dicts, sets, Structs
    or dataclasses. A crash erases all of this state.

    **Effects.** The actions below take effect in the order in which the node requests them, even across handlers.
    In particular, anything that the node sends or finishes after a ``disk.sync`` is held back until that sync
    completes. A crash may occur between any two effects, but not in the code between them.

    * ``send(to, message)`` sends a datagram, which may be lost, duplicated or reordered. A ``SessionMessage`` is
      instead delivered in order and without gaps until ``on_disconnect``.
    * ``connect(peer)`` opens a session. Either both nodes get ``on_connect``, or the caller gets
      ``on_disconnect``.
    * ``set_timer(timer, after)`` calls ``on_<timer>`` once, ``after`` microseconds from now. If an equal timer is
      already set, it is rescheduled.
    * ``cancel_timer(timer)`` cancels the timer if it is set.
    * ``run_job(job)`` starts a background job unless an equal one is running, and ``cancel_job(job)`` cancels it.
    * ``disk`` holds this node's files; see :class:`~distlab.core.Disk`.
    * ``store`` is the shared object store; see :class:`~distlab.core.Store`.
    * ``begin(op)`` and ``finish(ticket, outcome)`` record a client operation in the history. The outcome is
      ``Ok``, ``Fail`` or ``Info``.
    * ``stop(reason)`` ends this process immediately and does not return.
    * ``now()`` returns this node's wall-clock time in microseconds. The clock may be skewed and may jump.
    * ``monotonic()`` returns the microseconds since an arbitrary moment before the start. It never decreases.
    * ``random`` is this node's own ``random.Random``.
    * ``log`` is a structured logger with a level for each subsystem; see :class:`~distlab.core.Log`.

    **Errors.** An exception that escapes a handler counts as a bug, unless it is an
    :class:`~distlab.core.EnvironmentFault` such as a full disk or a failed read. Such a fault stops the node as a
    crash would.
    """

    config: Any
    """The configuration with which this node was started. Annotate it with the lab's Config class."""

    handlers: ClassVar[Handlers] = {}
    """Maps each handled class to its handler's name and number of arguments. Computed when the class is defined."""

    own_handlers: ClassVar[Handlers] = {}
    """The handlers that this class defines itself, without the inherited ones."""

    state_fields: ClassVar[tuple[str, ...]] = ()
    """The names of the declared state fields."""

    _context: Context

    def __init_subclass__(cls, **kwargs: Any) -> None:
        super().__init_subclass__(**kwargs)
        if "__init__" in vars(cls):
            raise HandlerMistake(
                f"{cls.__name__}: a node has no __init__; assign its state in on_start"
            )
        # ``probe`` is checked where it is called, because a program that is never probed may reuse the name.
        check_reserved(cls, "attach", *ASSIGNED)
        scope = sys._getframe(
            2
        ).f_locals  # the frame of the class statement, for classes made inside functions
        check_class_body(cls)
        cls.own_handlers, cls.handlers = all_handlers(cls, scope)
        cls.state_fields = tuple(name for name in declared_fields(cls) if name not in _NOT_STATE)
        for name in cls.state_fields:
            if name != "state" and hasattr(Node, name):
                raise HandlerMistake(
                    f"{cls.__name__}.{name}: every node has '{name}' already; give this state another name"
                )
        _release_state(cls)

    # -- Lifecycle --------------------------------------------------------------------------------------------

    def on_start(self) -> None:
        """Initialize all state fields and recover any data from the disk. This is called at every start."""

    def on_connect(self, peer: Address) -> None:
        """Handle the opening of a session with ``peer``."""

    def on_disconnect(self, peer: Address) -> None:
        """Handle the end of the session with ``peer``, or a failed attempt to open one."""

    def on_sync_failed(self, path: str, error: str) -> None:
        """Handle a failed sync by stopping the node. Unsynced data may be lost even if a later sync succeeds."""
        self.stop(f"sync of {path} failed: {error}")

    def probe(self) -> Any:
        """Return a summary of the node's state for the grader, if the lab asks for one. The lab defines its Struct."""
        return None

    # -- effects ----------------------------------------------------------------------------------------------

    @property
    def address(self) -> Address:
        """The address of this node."""
        return self._context.address

    def send(self, to: Address, message: Message) -> None:
        self._context.send(to, message)

    def connect(self, peer: Address) -> None:
        self._context.connect(peer)

    def disconnect(self, peer: Address) -> None:
        self._context.disconnect(peer)

    def set_timer(self, timer: Timer, after: int) -> None:
        self._context.set_timer(timer, after)

    def cancel_timer(self, timer: Timer) -> None:
        self._context.cancel_timer(timer)

    def run_job(self, job: Job) -> None:
        self._context.run_job(job)

    def cancel_job(self, job: Job) -> None:
        self._context.cancel_job(job)

    def begin(self, operation: Operation) -> Ticket:
        return self._context.begin(operation)

    def finish(self, ticket: Ticket, outcome: Outcome) -> None:
        self._context.finish(ticket, outcome)

    def stop(self, reason: str) -> None:
        self._context.stop(reason)

    def now(self) -> int:
        return self._context.now()

    def monotonic(self) -> int:
        return self._context.monotonic()

    @property
    def random(self) -> Random:
        return self._context.random

    @property
    def disk(self) -> Disk:
        return self._context.disk

    @property
    def store(self) -> Store:
        return self._context.store

    @property
    def log(self) -> Log:
        return self._context.log

    # -- Methods for runtimes ---------------------------------------------------------------------------------

    def attach(self, context: Context) -> None:
        """Connect the node to its runtime. The runtime calls this once, before ``on_start``; do not call it
        yourself.
        """
        wanted = config_class(type(self))
        if wanted is not None and not isinstance(context.config, wanted):
            got = "nothing" if context.config is None else f"a {type(context.config).__name__}"
            raise BadValue(
                f"{type(self).__name__} needs a {wanted.__name__} as its config, got {got}"
            )
        self._context = context
        self.config = context.config

    def state(self) -> dict[str, Any]:
        """Return the state fields by name, without copying them. Raise ``UndeclaredState`` for an undeclared one.

        A node may use the name ``state`` for a member of its own. ``Node.state(node)`` works even then.
        """
        check_declared(self, self.state_fields)
        return state_of(self, self.state_fields)

    _distlab_state = state
    """The name under which the runtime calls :meth:`state`."""

    def __repr__(self) -> str:
        fields = ", ".join(
            f"{name}={value!r}" for name, value in state_of(self, self.state_fields).items()
        )
        return f"{type(self).__name__}({fields})"


_NOT_STATE = frozenset(("config", "handlers", "state_fields", "_context"))


def _release_state(cls: type[Node]) -> None:
    """Leave the name ``state`` to the class. The runtime follows only an override that extends ``Node.state``."""
    members = [vars(base)["state"] for base in cls.__mro__ if "state" in vars(base)]
    overrides = members[: members.index(Node.state)]
    if overrides and all(map(extends_state, overrides)):
        cls._distlab_state = overrides[0]
    elif not overrides and "state" in cls.state_fields:
        cls.state = Unassigned("state")  # type: ignore[assignment, method-assign]
