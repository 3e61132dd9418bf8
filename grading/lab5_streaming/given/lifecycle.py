"""Part 5D: how a job begins, fails and begins again. Given.

Who restarts what:

- A **process** that has stopped is started again by whoever minds its machine (systemd, Kubernetes; here the
  world, by ``Member.restart_after``). It knows nothing then, opens a session to the coordinator, and waits.
- The **job** is started by the coordinator: when every task is there, it tells all of them to ``Deploy``, and from
  which checkpoint. A job always starts as a whole.
- A task that has lost a session **stops**: elements are lost, and nobody knows which. The coordinator sees a session
  end, and ends all others; so all tasks stop. The coordinator's own crash does the same.

So one life of a process is one attempt of the job, at most. There is nothing to reset and no message of an
earlier attempt to look out for: sessions do not outlive a process.
"""

from __future__ import annotations

from typing import Any

from distlab.core import Address, Node
from labs.lab5_streaming.checkpoints import (
    CheckpointedConfig,
    Complete,
    CoordinatorConfig,
    Deploy,
    Progress,
    Running,
    Snapshot,
    UnderWay,
    part_key,
    unpack,
)
from labs.lab5_streaming.eventtime import MIN_TIME
from labs.lab5_streaming.hosting import RETRY, TaskBase
from labs.lab5_streaming.stream import Batch, Channel, Credit, Element, Reconnect, Watermark


class CheckpointedTask(TaskBase):
    """What a task with checkpoints has more. It stands first: ``class Mine(CheckpointedTask, TimedTask)``."""

    config: CheckpointedConfig  # pyright: ignore[reportIncompatibleVariableOverride]
    is_known: bool
    """The coordinator knows that this task is there."""
    is_deployed: bool
    is_running: bool
    said: dict[Channel, int]
    """The newest watermark of each input that was worked off."""
    early: list[Address]
    """Tasks that opened a session before this one was started by the coordinator."""
    unread: tuple[UnderWay, ...]
    """Out of an unaligned checkpoint: what this task had yet to read. It comes first when the session is open."""
    debt: dict[Channel, int]
    """Batches of those: they take up room that the sender must not be told of."""

    def on_start(self) -> None:
        self.is_known = self.is_deployed = self.is_running = False
        self.early, self.unread, self.debt, self.said = [], (), {}, {}
        self.connect(self.config.coordinator)

    def on_deploy(self, deploy: Deploy, sender: Address) -> None:
        """Begin: what other tasks do in ``on_start``; then go on from where the checkpoint was made."""
        self.is_deployed = True
        super().on_start()
        if deploy.checkpoint:
            config = self.config
            blob = self.store.get(part_key(config.job, deploy.checkpoint, self.address))
            kept = unpack(blob, config.job, deploy.checkpoint, self.address)
            self.unread = kept.inputs
            for channel, element in kept.inputs:
                self.debt[channel] = self.debt.get(channel, 0) + isinstance(element, Batch)
            self.thaw(kept)
        for peer in self.early:
            self.welcome(peer)
        self.tell_if_ready()

    def on_complete(self, complete: Complete, sender: Address) -> None:
        self.operator.on_complete(self.context(self.address), complete.checkpoint)

    # -- event time -----------------------------------------------------------------------------------

    def handle(self, channel: Channel, element: Element) -> None:
        if isinstance(element, Watermark):
            self.said[channel] = element.time
        super().handle(channel, element)

    def progress(self) -> Progress:
        """The watermarks of this task, for a snapshot."""
        return Progress(getattr(self, "watermark", MIN_TIME), tuple(sorted(self.said.items())))

    # -- sessions -------------------------------------------------------------------------------------

    def on_connect(self, peer: Address) -> None:
        if peer == self.config.coordinator:
            self.is_known = True
        elif self.is_deployed:
            self.welcome(peer)
            self.tell_if_ready()
        else:
            self.early.append(peer)

    def on_disconnect(self, peer: Address) -> None:
        if peer == self.config.coordinator:
            if self.is_known:
                self.stop("the coordinator has ended the session")
            self.set_timer(Reconnect(peer), RETRY)
        elif self.is_deployed:
            super().on_disconnect(peer)
        else:
            self.early.remove(peer)

    def welcome(self, peer: Address) -> None:
        """A channel is open: what was under way on it when the checkpoint was made comes before all else."""
        for channel, element in self.unread:
            if channel.peer == peer:
                self.arrived(channel, element)
        super().on_connect(peer)

    def transmit(self, channel: Channel, element: Any) -> None:
        if isinstance(element, Credit) and self.debt.get(channel):
            paid = min(self.debt[channel], element.batches)
            self.debt[channel] -= paid
            element = Credit(element.batches - paid)
        super().transmit(channel, element)

    def tell_if_ready(self) -> None:
        peers = {channel.peer for channel in (*self.inputs, *self.outputs)}
        if not self.is_running and peers <= self.open:
            self.is_running = True
            self.send(self.config.coordinator, Running())

    # -- the end --------------------------------------------------------------------------------------

    def run(self) -> None:
        """A task that is over has nothing more to do; but barriers still go through it."""
        super().run()
        while self.is_over and (channel := self.next_filled()) is not None:
            element = self.inputs[channel].take()
            assert element is not None
            self.handle(channel, element)

    def next_filled(self) -> Channel | None:
        return next((channel for channel in self.readable() if self.inputs[channel].queue), None)

    def probe(self) -> Any:
        return super().probe() if self.is_deployed else None

    # -- yours ----------------------------------------------------------------------------------------

    def thaw(self, kept: Snapshot) -> None:
        raise NotImplementedError


class CoordinatorBase(Node):
    """Waits for all tasks, starts the job, and restarts it when a task is lost."""

    config: CoordinatorConfig
    here: set[Address]
    """Tasks with a session."""
    running: set[Address]
    is_deployed: bool

    def on_start(self) -> None:
        self.here, self.running, self.is_deployed = set(), set(), False

    def on_connect(self, peer: Address) -> None:
        self.here.add(peer)
        if not self.is_deployed and len(self.here) == len(self.config.tasks):
            self.is_deployed = True
            checkpoint = self.newest()
            self.log.info("job", "the job starts", checkpoint=checkpoint)
            self.tell(self.config.tasks, Deploy(checkpoint))

    def on_running(self, running: Running, sender: Address) -> None:
        self.running.add(sender)
        if len(self.running) == len(self.config.tasks):
            self.job_runs()

    def on_disconnect(self, peer: Address) -> None:
        self.here.discard(peer)
        if self.is_deployed:
            self.log.info("job", "the job has failed", lost=peer)
            left, self.here = sorted(self.here), set()
            self.running, self.is_deployed = set(), False
            self.job_failed()
            for task in left:
                self.disconnect(task)

    def tell(self, tasks: tuple[Address, ...], message: Any) -> None:
        for task in tasks:
            self.send(task, message)

    # -- yours ----------------------------------------------------------------------------------------

    def newest(self) -> int:
        raise NotImplementedError

    def job_runs(self) -> None:
        raise NotImplementedError

    def job_failed(self) -> None:
        raise NotImplementedError
