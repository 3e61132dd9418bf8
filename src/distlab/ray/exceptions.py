"""The exceptions of ``distlab.ray``, which have the names of their counterparts in Ray."""

from __future__ import annotations

from typing import Any

from distlab.ray.fields import fields_of, rebuilt


class RayError(Exception):
    """The base class of these exceptions."""


class RaySystemError(RayError):
    """The cluster did not start or has stopped, for example because the lab's code raised an exception."""


class RayTaskError(RayError):
    """A task raised the exception ``cause``. If possible, this error is also an instance of that exception's class."""

    def __init__(self, traceback_str: str, cause: BaseException) -> None:
        self.traceback_str, self.cause = traceback_str, cause

    def __str__(self) -> str:
        return self.traceback_str

    def __reduce__(self) -> tuple[Any, ...]:
        return _task_error, (self.traceback_str, self.cause)

    def as_instanceof_cause(self) -> RayTaskError:
        """Return an equal error that an ``except`` clause for the class of ``cause`` also catches."""
        cause = self.cause
        try:
            name = f"RayTaskError({type(cause).__name__})"
            both: Any = type(name, (RayTaskError, type(cause)), {"__module__": __name__})
            fields = fields_of(cause) | vars(self)
            # Python prints its fields and notes instead of its text.
            if isinstance(cause, SyntaxError):
                fields["__notes__"] = [*fields.get("__notes__", ()), self.traceback_str]
            error: RayTaskError = rebuilt(both, cause.args, fields)
        except Exception:  # the class forbids subclasses
            return self
        return error


def _task_error(traceback_str: str, cause: BaseException) -> RayTaskError:
    return RayTaskError(traceback_str, cause).as_instanceof_cause()


class WorkerCrashedError(RayError):
    """The task's worker process or node died, and the task has no retries left."""


class TaskCancelledError(RayError):
    """The task was canceled."""


class TaskUnschedulableError(RayError):
    """No node has the resources that the task needs."""


class RayActorError(RayError):
    """The actor died before it finished the call."""


class ActorDiedError(RayActorError):
    """The subclass of :class:`RayActorError` that is raised."""


class ObjectLostError(RayError):
    """The object has no copy and cannot be recomputed."""


class ObjectReconstructionFailedMaxAttemptsExceededError(ObjectLostError):
    """The object has no copy, and the task that produced it has no retries left."""


class ObjectStoreFullError(RayError):
    """The object is larger than the object store of its node."""


class GetTimeoutError(RayError, TimeoutError):
    """The objects were not ready within the timeout of ``get``."""
