"""ChildrenWatch that always sends two reads at once, and tells a list only if it differs from the last one.

``Exists`` goes first: if the folder is missing when the listing is read, one of the two has left a watch that fires.
"""

from __future__ import annotations

from labs.lab6_coordination import protocol as p
from labs.lab6_coordination.client import CONNECTED, Question
from labs.lab6_coordination.programs import Listener


class ChildrenWatch(Listener):
    told: dict[str, tuple[str, ...] | None]
    """Folder that is followed -> its last list; None before the first."""

    def on_start(self) -> None:
        self.told = {}
        super().on_start()

    def follow(self, path: str) -> None:
        self.told[path] = None
        self.refresh(path)

    def refresh(self, path: str) -> None:
        if path in self.told and self.status == CONNECTED:
            self.ask(p.Exists(path, watch=True))
            self.ask(p.GetChildren(path, watch=True))

    def answered(self, operation: Question, result: p.Result) -> None:
        if not isinstance(operation, p.GetChildren) or self.status != CONNECTED:
            return
        if self.told.get(operation.path, result.children) != result.children:
            self.told[operation.path] = result.children
            if not self.report(operation.path, result.children):
                del self.told[operation.path]

    def notified(self, event: p.Event) -> None:
        self.refresh(event.path)

    def status_changed(self) -> None:
        for path in self.told:
            self.refresh(path)
