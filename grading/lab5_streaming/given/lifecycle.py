"""Starting a job, and restarting it after a failure (part 5D). This file is provided.

* A supervisor, such as systemd or Kubernetes, restarts any process that stops. The simulator does so after
  ``Member.restart_after``. The new process has no state; it opens a session to the coordinator and waits.
* When all tasks have connected, the coordinator sends them ``Deploy`` with the checkpoint to restore. The job
  always starts as a whole.
* A task that loses a session stops, because it cannot know which elements were lost. The coordinator then closes
  its sessions with all other tasks, so they stop too. A crash of the coordinator has the same effect.

Each task process therefore takes part in at most one attempt to run the job. Sessions end with their process, so
a task never has to reset its state or detect messages from an earlier attempt.
"""

from __future__ import annotations

from typing import Any

from distlab.core import Address, Node
from labs.lab5_streaming.checkpoints import (
    CheckpointedConfig,
    Complete,
    CoordinatorConfig,
    Deploy,
    InFlight,
    Progress,
    Running,
    Snapshot,
    part_key,
    unpack,
)
from labs.lab5_streaming.eventtime import MIN_TIME
from labs.lab5_streaming.hosting import RETRY, TaskBase
from labs.lab5_streaming.operators import Operator
from labs.lab5_streaming.stream import Batch, Channel, Credit, Element, Reconnect, Watermark
from labs.lab5_streaming.window_recovery import recoverable


class CheckpointedTask(TaskBase):
    """Adds deployment and recovery to a task. List it first: ``class MyTask(CheckpointedTask, TimedTask)``."""

    config: CheckpointedConfig  # pyright: ignore[reportIncompatibleVariableOverride]
    has_coordinator_session: bool
    """Whether the session with the coordinator has been opened."""
    is_deployed: bool
    is_running: bool
    last_input_watermarks: dict[Channel, int]
    """The latest watermark that the task has processed from each input."""
    peers_before_deploy: list[Address]
    """The tasks that opened a session before this task received ``Deploy``."""
    inputs_to_redeliver: tuple[InFlight, ...]
    """The in-flight input of a restored unaligned checkpoint. It is redelivered when its channel opens."""
    credit_to_withhold: dict[Channel, int]
    """The credit to withhold on each input channel, because restored batches already occupy those buffers."""

    def on_start(self) -> None:
        self.has_coordinator_session = self.is_deployed = self.is_running = False
        (
            self.peers_before_deploy,
            self.inputs_to_redeliver,
            self.credit_to_withhold,
            self.last_input_watermarks,
        ) = [], (), {}, {}
        self.connect(self.config.coordinator)

    def on_deploy(self, deploy: Deploy, sender: Address) -> None:
        """Start the task as ``on_start`` does in a job without checkpoints, then restore the given checkpoint."""
        self.is_deployed = True
        super().on_start()
        self.operator.watch_for_unsaved_fields()
        if deploy.checkpoint:
            kept = self.read_deployed_snapshot(deploy.checkpoint)
            self.inputs_to_redeliver = kept.inputs
            for channel, element in kept.inputs:
                self.credit_to_withhold[channel] = self.credit_to_withhold.get(
                    channel, 0
                ) + isinstance(element, Batch)
            self.restore_task(kept)
        for peer in self.peers_before_deploy:
            self.redeliver_and_open(peer)
        self.report_running_if_ready()

    def create_task_operator(self) -> Operator:
        return recoverable(self.config.operator, self.config.arguments)

    def read_deployed_snapshot(self, checkpoint: int) -> Snapshot:
        whose = self.config.job, checkpoint, self.address
        return unpack(self.store.get(part_key(*whose)), *whose)

    def on_complete(self, complete: Complete, sender: Address) -> None:
        self.operator.on_complete(self.context(self.address), complete.checkpoint)

    # -- Event time -----------------------------------------------------------------------------------

    def handle(self, channel: Channel, element: Element) -> None:
        if isinstance(element, Watermark):
            self.last_input_watermarks[channel] = element.time
        super().handle(channel, element)

    def progress(self) -> Progress:
        """Return the watermarks of this task and its inputs, for a snapshot."""
        return Progress(
            getattr(self, "watermark", MIN_TIME), tuple(sorted(self.last_input_watermarks.items()))
        )

    # -- Sessions -------------------------------------------------------------------------------------

    def on_connect(self, peer: Address) -> None:
        if peer == self.config.coordinator:
            self.has_coordinator_session = True
        elif self.is_deployed:
            self.redeliver_and_open(peer)
            self.report_running_if_ready()
        else:
            self.peers_before_deploy.append(peer)

    def on_disconnect(self, peer: Address) -> None:
        if peer == self.config.coordinator:
            if self.has_coordinator_session:
                self.stop("the coordinator has ended the session")
            self.set_timer(Reconnect(peer), RETRY)
        elif self.is_deployed:
            super().on_disconnect(peer)
        else:
            self.peers_before_deploy.remove(peer)

    def redeliver_and_open(self, peer: Address) -> None:
        """Redeliver the restored in-flight input from ``peer``, then open the channels with ``peer`` for new input."""
        for channel, element in self.inputs_to_redeliver:
            if channel.peer == peer:
                self.arrived(channel, element)
        super().on_connect(peer)

    def transmit(self, channel: Channel, element: Any) -> None:
        if isinstance(element, Credit) and self.credit_to_withhold.get(channel):
            paid = min(self.credit_to_withhold[channel], element.batches)
            self.credit_to_withhold[channel] -= paid
            element = Credit(element.batches - paid)
        super().transmit(channel, element)

    def report_running_if_ready(self) -> None:
        peers = {channel.peer for channel in (*self.inputs, *self.outputs)}
        if not self.is_running and peers <= self.open:
            self.is_running = True
            self.send(self.config.coordinator, Running())

    # -- After the end of the input -------------------------------------------------------------------

    def run(self) -> None:
        """Run the task's loop. A finished task keeps reading its inputs, because it must still forward barriers."""
        super().run()
        while self.is_over and (channel := self.next_filled()) is not None:
            element = self.inputs[channel].take()
            assert element is not None
            self.handle(channel, element)
            # In at-least-once mode, a task that was restored as finished may receive batches again.
            if isinstance(element, Batch) and (granted := self.inputs[channel].grant()):
                self.transmit(channel, Credit(granted))

    def next_filled(self) -> Channel | None:
        return next((channel for channel in self.readable() if self.inputs[channel].queue), None)

    def probe(self) -> Any:
        return super().probe() if self.is_deployed else None

    # -- The method that barriers.py implements -------------------------------------------------------

    def restore_task(self, kept: Snapshot) -> None:
        raise NotImplementedError


class CoordinatorBase(Node):
    """Starts the job when all tasks have connected, and restarts it when a task fails."""

    config: CoordinatorConfig
    connected_task_addresses: set[Address]
    """The tasks with which the coordinator has an open session."""
    running: set[Address]
    is_deployed: bool

    def on_start(self) -> None:
        self.connected_task_addresses, self.running, self.is_deployed = set(), set(), False

    def on_connect(self, peer: Address) -> None:
        self.connected_task_addresses.add(peer)
        if not self.is_deployed and len(self.connected_task_addresses) == len(self.config.tasks):
            self.is_deployed = True
            checkpoint = self.find_checkpoint_to_restore()
            self.log.info("job", "the job starts", checkpoint=checkpoint)
            self.send_to_tasks(self.config.tasks, Deploy(checkpoint))

    def on_running(self, running: Running, sender: Address) -> None:
        self.running.add(sender)
        if len(self.running) == len(self.config.tasks):
            self.job_runs()

    def on_disconnect(self, peer: Address) -> None:
        self.connected_task_addresses.discard(peer)
        if self.is_deployed:
            self.log.info("job", "the job has failed", lost=peer)
            left, self.connected_task_addresses = sorted(self.connected_task_addresses), set()
            self.running, self.is_deployed = set(), False
            self.job_failed()
            for task in left:
                self.disconnect(task)

    def send_to_tasks(self, tasks: tuple[Address, ...], message: Any) -> None:
        for task in tasks:
            self.send(task, message)

    # -- Methods that coordinator.py implements -------------------------------------------------------

    def find_checkpoint_to_restore(self) -> int:
        raise NotImplementedError

    def job_runs(self) -> None:
        raise NotImplementedError

    def job_failed(self) -> None:
        raise NotImplementedError
