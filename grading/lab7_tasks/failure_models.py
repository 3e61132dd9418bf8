"""The failure model of each part of lab 7."""

from distlab.core import MS
from distlab.grade.failure_model import (
    WHILE_SESSIONS_LAST,
    Calls,
    FailureModel,
    crashes,
    cuts,
    session_delays,
)

_NETWORK = (session_delays(), cuts("w*", "w*"))
_CALLS = [Calls("PutValue", fresh="name")]

NO_CRASHES = FailureModel(*_NETWORK, calls=_CALLS, latency=8 * MS, ends_by=WHILE_SESSIONS_LAST)
CRASHES = FailureModel(
    *_NETWORK, crashes("n* !n1"), calls=_CALLS, latency=8 * MS, ends_by=WHILE_SESSIONS_LAST
)
