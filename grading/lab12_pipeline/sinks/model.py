"""A model of everything around one sink: the job's checkpoints and restarts, and the sink's service.

A plan chooses which of them acts next, so every order that the handout allows can occur within a few steps.
"""

from __future__ import annotations

from collections import deque
from typing import Any, NamedTuple

from distlab.grade.unit_tests import require
from labs.lab12_pipeline import outputs as o
from labs.lab12_pipeline.events import Total

ONCE, AFTER_THE_CHECKPOINT, EVERYTHING, NOTHING_PREPARED = "EO-S3", "EO-S4", "EO-L1", "EO-L2"
FAULT_FREE_CHECKPOINTS = 20
"""The number of checkpoints within which a sink must catch up after the faults end."""
MOST_COMMANDS = 200
"""The number of commands that the service executes between two of those checkpoints, at most."""
ENDINGS = {
    "execute": (True, o.Outcome.COMMITTED),
    "abort": (False, o.Outcome.ABORTED),
    "commit unseen": (True, o.Outcome.UNKNOWN),
    "abort unseen": (False, o.Outcome.UNKNOWN),
}
"""The actions that execute a command: whether a ``Publish`` then commits, and the outcome that the sink learns."""


class Snapshot(NamedTuple):
    number: int
    state: bytes | None
    written: int
    """The number of totals that it includes."""


def _total(index: int) -> Total:
    """Users and windows repeat, windows are out of order, and some amounts are zero."""
    return Total(("ann", "ben")[index % 2], 10 * (index // 2 ^ 1), 5 * (index % 3))


class World:
    """Runs one sink, and raises ``Wrong`` if it breaks the promise ``code``."""

    commands: deque[tuple[o.Command, int]]
    replies: deque[o.Reply]
    ready: list[Snapshot]
    """The snapshots whose checkpoints may become complete."""
    notices: deque[Snapshot]
    """The complete checkpoints of which the sink has not yet learned."""

    def __init__(self, program: Any, service: str, code: str, first_checkpoint: int) -> None:
        self.program, self.service, self.code = program, service, code
        self.steps: list[str] = []
        self.attempt, self.next_number = 1, first_checkpoint
        self.stored = Snapshot(0, None, 0)
        """The last complete checkpoint."""
        self.progress, self.visible = 0, list[Total]()
        self.prepared: dict[str, tuple[Total, ...]] = {}
        self._open()

    def act(self, action: str) -> None:
        """Perform the action, if it is possible now."""
        match action:
            case "write" | "write two":
                self._write(1 if action == "write" else 2)
            case "snapshot":
                self._snapshot()
            case "store" | "store the newest" if self.ready:
                self._store(self.ready[0 if action == "store" else -1])
            case "notify" if self.notices:
                self.released = self.notices[0].written
                self._call("complete", self.notices.popleft().number)
            case "reply" if self.replies:
                self._call("receive", self.replies.popleft())
                self._ask_whether_ready()
            case "serve":
                self._serve()
            case "checkpoint":
                for each in ("snapshot", "serve", "store the newest", "notify"):
                    self.act(each)
            case "restart":
                self._open()
            case "redeploy":
                self.attempt, self.next_number = self.attempt + 1, self.stored.number + 1
                self._open()
            case _ if action in ENDINGS and self.commands:
                self.replies.append(self._execute(*self.commands.popleft(), *ENDINGS[action]))

    def finish(self) -> None:
        """Let checkpoints complete without faults until the output is whole and the old transactions have ended."""
        self.steps.append("the faults end")
        while self.notices:
            self.act("notify")
        self._serve()
        abandoned, wanted = set(self.prepared), [_total(n) for n in range(self.written)]
        for count in range(FAULT_FREE_CHECKPOINTS):
            self.act("checkpoint")
            self._serve()
            abandoned &= self.prepared.keys()
            missing = [total for total in wanted if total not in self.visible]
            if count == 0:
                told = len(self.steps)
            elif not missing and not abandoned:
                return
        self.steps[told:] = [f"{FAULT_FREE_CHECKPOINTS - 1} more checkpoints begin"]
        for total in missing:
            self._fail(EVERYTHING, f"The {self.service} never got the total '{total}'.")
        for xid in sorted(abandoned):
            self._fail(NOTHING_PREPARED, f"The transaction {xid!r} stays prepared.")

    def _fail(self, code: str, reason: str) -> None:
        require(code != self.code, reason, steps=self.steps)

    # -- The job --------------------------------------------------------------------------------------

    def _open(self) -> None:
        """Start a new sink. The old one's commands that the service has not executed are lost."""
        self.sink = self.program(self.attempt)
        self.written = self.released = self.stored.written
        self.commands, self.replies = deque[tuple[o.Command, int]](), deque[o.Reply]()
        self.unready, self.ready = list[Snapshot](), list[Snapshot]()
        self.notices = deque[Snapshot]()
        state = f"the snapshot {self.stored.number}" if self.stored.number else "None"
        self.steps.append(
            f"a new sink of attempt {self.attempt}: open({state}, {self.stored.number})"
        )
        self.sink.open(self.stored.state, self.stored.number)
        self._take_commands()

    def _call(self, method: str, argument: Any) -> Any:
        self.steps.append(f"{method}({argument})")
        result = getattr(self.sink, method)(argument)
        self._take_commands()
        return result

    def _take_commands(self) -> None:
        kind = o.TopicCommand if self.service == "topic" else o.TableCommand
        for command in self.sink.take_commands():
            self.steps.append(f"   sends {command}")
            if not isinstance(command, kind):
                self._fail(
                    self.code, f"The sink sent something that is no command of the {self.service}."
                )
            self.commands.append((command, self.released))

    def _write(self, count: int) -> None:
        self.written += count
        self._call("write", [_total(n) for n in range(self.written - count, self.written)])

    def _snapshot(self) -> None:
        number, self.next_number = self.next_number, self.next_number + 1
        self.unready.append(Snapshot(number, self._call("snapshot", number), self.written))
        self._ask_whether_ready()

    def _ask_whether_ready(self) -> None:
        for snapshot in [each for each in self.unready if self.sink.is_ready(each.number)]:
            self.unready.remove(snapshot)
            if snapshot.number > self.stored.number:
                self.ready.append(snapshot)

    def _store(self, snapshot: Snapshot) -> None:
        """Complete a checkpoint. The earlier ones that are not complete have failed."""
        self.steps.append(f"checkpoint {snapshot.number} is ready, and becomes complete")
        self.stored = snapshot
        self.ready = [each for each in self.ready if each.number > snapshot.number]
        self.notices.append(snapshot)

    # -- The service ----------------------------------------------------------------------------------

    def _serve(self) -> None:
        for _ in range(MOST_COMMANDS):
            if not self.commands and not self.replies:
                return
            self.act("execute")
            self.act("reply")

    def _execute(
        self, command: o.Command, released: int, commits: bool, outcome: o.Outcome
    ) -> o.Reply:
        """``released`` is the number of totals that the sink knew to be in a complete checkpoint when it sent this."""
        if isinstance(command, o.Publish):
            self.steps.append(
                f"the topic {'commits' if commits else 'aborts'} Publish {command.progress}"
            )
            if commits:
                self.progress = command.progress
                self._show(command.totals, released)
            return o.Published(command.progress, outcome)
        if isinstance(command, o.ReadProgress):
            return o.ProgressIs(self.progress)
        if isinstance(command, o.ListPrepared):
            return o.PreparedList(tuple(self.prepared))
        self.steps.append(f"the table executes {type(command).__name__} {command.xid}")
        if isinstance(command, o.Prepare):
            self.prepared.setdefault(command.xid, tuple(command.totals))
            return o.Prepared(command.xid)
        totals = self.prepared.pop(command.xid, ())
        self._show(totals if isinstance(command, o.Commit) else (), released)
        return o.Finished(command.xid)

    def _show(self, totals: tuple[Total, ...], released: int) -> None:
        allowed = [_total(n) for n in range(released)]
        for total in totals:
            if total in self.visible:
                self._fail(ONCE, f"The {self.service} has the total '{total}' more than once.")
            if total not in allowed:
                reason = f"The sink made '{total}' visible before it knew of a complete checkpoint that includes it."
                self._fail(AFTER_THE_CHECKPOINT, reason)
            self.visible.append(total)
