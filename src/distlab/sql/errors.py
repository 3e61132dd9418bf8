"""The exceptions of the SQL client."""

from __future__ import annotations

_TRANSIENT = "; a retry may succeed"


def transient(reason: str) -> str:
    """Mark the reason for an abort that the transaction's own statements have not caused."""
    return reason.removesuffix(_TRANSIENT) + _TRANSIENT


class Error(Exception):
    """The base class of the client's exceptions."""


class Unavailable(Error):
    """The cluster is not running."""


class Aborted(Error):
    """The transaction has no effect in any database."""

    @property
    def is_transient(self) -> bool:
        """Whether a crash or another transaction caused the abort, so that a retry may succeed."""
        return str(self).endswith(_TRANSIENT)


class OutcomeUnknown(Error):
    """The transaction may have committed, or may still commit. A retry could apply it twice."""
