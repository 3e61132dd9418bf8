"""Part E1: a pod whose app may run only while the pod leads, and the lease that says who leads. Given.

The sidecar extends :class:`Candidate`. It starts and stops the app; the app knows nothing of elections.
"""

from __future__ import annotations

from typing import Final

import msgspec

from distlab.core import MS, Ok, Operation, Ticket, Timer
from labs.lab6_coordination.client import Client, ClientConfig

LEASE: Final = "/lease"
"""Path of the node whose data is the lease. At first there is none."""


class Lease(msgspec.Struct, frozen=True):
    """The data of :data:`LEASE`. ``Lease()`` is free."""

    holder: str = ""
    """Address of the pod that leads."""
    duration: int = 0
    """Microseconds for which the lease lasts from this write."""
    renewed: int = 0
    """Time of this write by the holder's wall clock, for people to read."""


def to_data(lease: Lease) -> str:
    return msgspec.json.encode(lease).decode()


def from_data(data: str) -> Lease:
    """The lease in a node's data; a free one for "". Raises ``ValueError`` for other text."""
    return msgspec.json.decode(data or "{}", type=Lease)


class CandidateConfig(ClientConfig, frozen=True):
    lease: int = 600 * MS
    """Duration of this pod's leases. Other pods may have another."""
    wind_down: int = 100 * MS
    """Time from ``stop_app`` until the app has stopped."""
    retry: int = 100 * MS
    """A good time between two looks at the lease, and between two renewals."""


RUNNING: Final = "RUNNING"
STOPPING: Final = "STOPPING"
STOPPED: Final = "STOPPED"


class Resign(Operation, frozen=True):
    """The pod is about to be removed: it shall lead no more, in this life."""


class App(Operation, frozen=True):
    """In the history: the app's state has changed."""

    state: str
    token: int = 0


class WoundDown(Timer, frozen=True):
    """The app has stopped."""


class Candidate(Client):
    """A pod without its sidecar. A crash ends app and sidecar together."""

    config: CandidateConfig  # pyright: ignore[reportIncompatibleVariableOverride]

    app: str
    """RUNNING, STOPPING or STOPPED. An app that is STOPPING still acts as the leader."""
    has_resigned: bool

    def on_start(self) -> None:
        self.app, self.has_resigned = STOPPED, False
        super().on_start()

    def start_app(self, token: int) -> None:
        """Let the app lead, with this fencing token. Does nothing unless it is STOPPED."""
        if self.app == STOPPED:
            self.app = RUNNING
            self.record(App(RUNNING, token))

    def stop_app(self) -> None:
        """Tell the app to stop, which takes ``config.wind_down``. Does nothing unless it is RUNNING."""
        if self.app == RUNNING:
            self.app = STOPPING
            self.record(App(STOPPING))
            self.set_timer(WoundDown(), self.config.wind_down)

    def resign(self) -> None:
        """Override: ``has_resigned`` has just become true."""

    def app_stopped(self) -> None:
        """Override, if you like: ``app`` has just become STOPPED."""

    def on_resign(self, resign: Resign, ticket: Ticket) -> None:
        self.finish(ticket, Ok())
        if not self.has_resigned:
            self.has_resigned = True
            self.resign()

    def on_wound_down(self) -> None:
        self.app = STOPPED
        self.record(App(STOPPED))
        self.app_stopped()
