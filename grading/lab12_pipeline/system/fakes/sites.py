"""A site: lab 5's checkpoint coordinator, which deploys its tasks only under a lease of lab 3's resource manager."""

from __future__ import annotations

from typing import Any

from msgspec import DecodeError, Struct, msgpack
from msgspec.structs import replace

from distlab.core import MS, Address, Timer
from distlab.core.errors import NoSuchFile
from grading.lab12_pipeline.system.fakes.scheduler import KEY, SITE_SIZE, attempt_of
from grading.lab12_pipeline.system.model import Attempt, SiteView, job_name
from labs.lab3_scheduler import cluster as rm
from labs.lab3_scheduler.leases import validate
from labs.lab3_scheduler.scheduling import DEFAULT
from labs.lab5_streaming import checkpoints
from labs.lab5_streaming.checkpoints import Complete, CoordinatorConfig, Deploy
from labs.lab5_streaming.coordinator import Coordinator
from labs.lab12_pipeline.deployment import Checkpoint, Launch, Launched

DELETED = "the checkpoint does not exist"


class FixedSite(Coordinator):
    """Runs the job as attempt 1, without a lease."""

    attempt: int
    last_completed: int

    def on_start(self) -> None:
        self.attempt, self.last_completed = 1, 0
        super().on_start()

    def send_to_tasks(self, tasks: tuple[Address, ...], message: Any) -> None:
        if isinstance(message, Deploy):
            super().send_to_tasks(tasks, Attempt(self.attempt))
        elif isinstance(message, Complete):
            self.last_completed = message.checkpoint
        super().send_to_tasks(tasks, message)

    def probe(self) -> SiteView:
        return SiteView(self.attempt, self.last_completed)


class SiteConfig(CoordinatorConfig, frozen=True):
    scheduler: Address = Address("scheduler")
    heartbeat: int = 60 * MS


class Start(Struct, frozen=True):
    """A record on the disk, which counts the incarnations."""


class HeartbeatTimer(Timer, frozen=True):
    pass


class LeasedSite(FixedSite):
    """Acts as a node manager with room for one container, the job. It stops when it loses that container."""

    config: SiteConfig
    life: int
    epoch: int
    is_registered: bool
    heartbeats: int
    scheduler_time: int
    container: int
    unused: list[int]
    """The containers that the resource manager has taken back before they were used."""

    def on_start(self) -> None:
        super().on_start()
        self.life = len(self.disk.recover("lives", Start)) + 1
        self.disk.append("lives", Start())
        self.disk.sync("lives", "/")
        self.attempt = self.epoch = self.heartbeats = self.scheduler_time = self.container = 0
        self.is_registered, self.unused = False, []
        self.on_heartbeat_timer(HeartbeatTimer())

    def on_connect(self, peer: Address) -> None:
        if self.attempt:
            super().on_connect(peer)
        else:
            self.connected_task_addresses.add(peer)

    # -- The resource manager -------------------------------------------------------------------------

    def on_heartbeat_timer(self, timer: HeartbeatTimer) -> None:
        self.heartbeats += 1
        running = (self.container,) if self.container else ()
        ended = tuple(rm.Completed(number, rm.Exit.UNUSED) for number in self.unused)
        self.send(
            self.config.scheduler,
            rm.NodeHeartbeat(self.life, self.epoch, self.heartbeats, running, ended)
            if self.is_registered
            else rm.RegisterNode(self.life, SITE_SIZE, self.address, DEFAULT, self.epoch),
        )
        self.set_timer(timer, self.config.heartbeat)

    def on_node_registered(self, reply: rm.NodeRegistered) -> None:
        if reply.life != self.life or reply.epoch < self.epoch:
            return
        self.is_registered, self.epoch = True, reply.epoch

    def on_resync(self, reply: rm.Resync) -> None:
        if (reply.life, reply.heard) != (self.life, self.epoch):
            return
        if self.is_registered or reply.epoch == self.epoch:
            self.stop("the scheduler no longer knows this site")
        self.epoch = reply.epoch

    def on_node_answer(self, reply: rm.NodeAnswer) -> None:
        if (reply.life, reply.epoch) != (self.life, self.epoch):
            return
        if self.container in reply.kill:
            self.stop("the scheduler has ended the lease")
        self.scheduler_time = max(self.scheduler_time, reply.time)
        self.unused += {*reply.kill, *reply.void} - {self.container, *self.unused}

    # -- The master -----------------------------------------------------------------------------------

    def on_launch(self, launch: Launch, sender: Address) -> None:
        error = "" if launch.lease.attempt == self.attempt != 0 else self.launch(launch)
        self.send(sender, Launched(launch.lease.attempt, error))

    def launch(self, launch: Launch) -> str:
        """Start the job, or return the reason why not."""
        try:
            signed = msgpack.decode(launch.lease.signature, type=rm.SignedLease)
        except DecodeError:
            return rm.BAD_SIGNATURE
        if error := validate(signed, KEY, self.address, self.life, self.epoch, self.scheduler_time):
            return error
        if attempt_of(signed.lease) != launch.lease.attempt:
            return rm.BAD_SIGNATURE
        if self.container or signed.lease.container in self.unused:
            return rm.VOID
        if not self.copy(launch.checkpoint, job_name(launch.lease.attempt)):
            return DELETED
        self.attempt, self.container = launch.lease.attempt, signed.lease.container
        self.config = replace(self.config, job=job_name(self.attempt))
        if self.connected_task_addresses:
            self.on_connect(min(self.connected_task_addresses))
        return ""

    def copy(self, checkpoint: Checkpoint | None, job: str) -> bool:
        """Store the checkpoint for this site's tasks, and mark it as complete. Return False if it does not exist."""
        number = checkpoint.number if checkpoint else 0
        if checkpoint is not None and number:
            old_job = job_name(checkpoint.attempt)
            if not self.store.exists(checkpoints.complete_key(old_job, number)):
                return False
            keys = self.store.keys(checkpoints.part_key(old_job, number, Address("")))
            try:
                blobs = {Address(key.rpartition("/")[2]): self.store.get(key) for key in keys}
            except NoSuchFile:
                return False
            if len(blobs) < len(self.config.tasks):
                return False
            for task, blob in blobs.items():
                snapshot = self.moved(checkpoints.unpack(blob, old_job, number, task))
                self.store.put_if_absent(
                    checkpoints.part_key(job, number, self.own(task)),
                    checkpoints.pack(job, number, self.own(task), snapshot),
                )
        self.store.put_if_absent(checkpoints.complete_key(job, number), b"")
        return True

    def own(self, task: Address) -> Address:
        """Return the address that a task of any site has on this one."""
        return Address(f"{self.address}-{task.partition('-')[2]}")

    def moved(self, snapshot: checkpoints.Snapshot) -> checkpoints.Snapshot:
        inputs = tuple((replace(c, peer=self.own(c.peer)), t) for c, t in snapshot.progress.inputs)
        return replace(snapshot, progress=replace(snapshot.progress, inputs=inputs))
