"""Receives the head's messages, detects dead nodes, and calls the methods of parts B to E. This file is provided."""

from __future__ import annotations

from msgspec import Struct

from distlab.core import Address, Timer
from labs.lab7_tasks import protocol as p
from labs.lab7_tasks.control_store import ControlStore
from labs.lab7_tasks.tables import NodeEntry, State, TaskEntry
from labs.lab7_tasks.tasks import CPU, Error, ErrorKind, ObjectId, Pool, TaskId


class Check(Timer, frozen=True):
    pass


class HeadStatus(Struct, frozen=True):
    """A snapshot of the head, which ``probe`` returns to the grader."""

    nodes: tuple[Address, ...]
    unfinished: dict[TaskId, str]
    """The state of each unfinished task."""
    locations: dict[ObjectId, tuple[Address, ...]]


class HeadLoop(ControlStore):
    """The outermost class of the head. A node is dead when its session ends, and the head ends silent sessions."""

    def on_start(self) -> None:
        super().on_start()
        self._schedule_check()

    def probe(self) -> HeadStatus:
        tasks = {
            task_id: str(t.state)
            for task_id, t in self.tasks.items()
            if t.state is not State.FINISHED
        }
        locations = {task_id: tuple(entry.locations) for task_id, entry in self.objects.items()}
        return HeadStatus(tuple(self.nodes), tasks, locations)

    # -- Membership ---------------------------------------------------------------------------------------

    def on_register(self, register: p.Register, node: Address) -> None:
        total = dict(register.resources)
        self.nodes[node] = NodeEntry(max(1, total.get(CPU, 0)), Pool(total), self.monotonic())
        self.report_load(node, 0)
        self.resources_added()
        self.settle()

    def on_heartbeat(self, heartbeat: p.Heartbeat, node: Address) -> None:
        self.nodes[node].last_heard = self.monotonic()
        self.report_load(node, heartbeat.backlog)
        self.settle()

    def on_check(self) -> None:
        now, limit = self.monotonic(), self.config.infeasible_timeout
        for node, entry in self.nodes.items():
            if (
                node != self.config.driver_node
                and now - entry.last_heard > self.config.node_timeout
            ):
                self.disconnect(node)
        if limit is not None:
            self._fail_infeasible_tasks(ready_before=now - limit)
        self.settle()
        self._schedule_check()

    def _fail_infeasible_tasks(self, ready_before: int) -> None:
        for task in list(self.tasks.values()):
            if (
                task.state is State.READY
                and not task.spec.actor
                and task.ready_since < ready_before
            ):
                detail = f"no node has the resources {dict(task.spec.resources)}".encode()
                self._end_unplaced(task, Error(ErrorKind.INFEASIBLE, task.spec.id, detail))

    def _schedule_check(self) -> None:
        timeout = self.config.node_timeout
        self.set_timer(Check(), min(timeout, self.config.infeasible_timeout or timeout) // 3)

    def on_disconnect(self, peer: Address) -> None:
        super().on_disconnect(peer)
        if (entry := self.nodes.pop(peer, None)) is None:
            return
        actors = [task for task in self.tasks.values() if task.node == peer and task.spec.options]
        for actor in actors:
            self.set_state(actor, State.FAILED)
        for task in self.tasks.values():
            if task.node == peer and task.spec.actor:
                task.node = None  # part E decides the fate of calls
        self.node_died(peer)
        for actor in actors:
            self.end_incarnation(actor, Error(ErrorKind.CRASHED, actor.spec.id))
        for object_id in entry.references:
            self.remove_reference(object_id)
        self.settle()

    # -- Tasks --------------------------------------------------------------------------------------------

    def on_kept(self, kept: p.Kept, node: Address) -> None:
        if kept.task.id not in self.tasks:
            self.set_state(self.record(kept.task), State.PLACED, node)

    def on_forward(self, forward: p.Forward) -> None:
        spec = forward.task
        if spec.id in self.tasks:  # a task that is executed again submits the same children
            return
        task = self.record(spec)
        if spec.options:
            if spec.options.name and spec.options.name not in self.names:
                self.names[spec.options.name] = spec.id
                self.add_reference(spec.id)
            self.create_actor(spec.id, spec.options)
        self.start(task)
        if spec.actor in self.tasks:
            self.submit_call(task)
        elif spec.actor:
            self.fail(task, Error(ErrorKind.ACTOR_DIED, spec.actor))
        self.settle()

    def on_finished(self, finished: p.Finished, node: Address) -> None:
        task, error = self.tasks.get(finished.task), finished.error
        if task is None or task.node != node:
            return
        spec = task.spec
        if spec.options:
            self.end_incarnation(task, error or Error(ErrorKind.CRASHED, spec.id))
        elif spec.actor:
            task.was_skipped = error is not None and error.origin != spec.id
            self.call_finished(task)
            self._finish(task, error)
        elif error and error.origin == spec.id and error.kind is not ErrorKind.CANCELED:
            self.set_state(task, State.FAILED)
            self.task_failed(task, error)
        else:
            self._finish(task, error)
        self.settle()

    def _finish(self, task: TaskEntry, error: Error | None) -> None:
        if error:
            self.fail(task, error)
            return
        self.set_state(task, State.FINISHED)
        for object_id in task.spec.results:  # a result may be lost before its task finishes
            entry = self.entry(object_id)
            if (entry.waiting_nodes or entry.waiting_tasks) and self.is_referenced(object_id):
                self.recover(object_id)

    def on_cancel(self, cancel: p.Cancel) -> None:
        task = self.tasks.get(cancel.task)
        if task is None or task.state is State.FINISHED or task.spec.actor or task.spec.options:
            return
        task.is_canceled = True
        if task.node is not None and task.node in self.nodes:
            self.post(task.node, p.CancelTask(cancel.task))
        else:
            self._end_unplaced(task, Error(ErrorKind.CANCELED, cancel.task))
        self.settle()

    def _end_unplaced(self, task: TaskEntry, error: Error) -> None:
        if task.spec.options:
            self.end_incarnation(task, error)
        else:
            self.fail(task, error)

    # -- Objects ------------------------------------------------------------------------------------------

    def on_add_references(self, message: p.AddReferences, node: Address) -> None:
        for object_id in message.objects:
            self.nodes[node].references[object_id] = None
            self.add_reference(object_id)

    def on_drop_references(self, message: p.DropReferences, node: Address) -> None:
        for object_id in message.objects:
            del self.nodes[node].references[object_id]
            self.remove_reference(object_id)
        self.settle()

    def on_stored(self, stored: p.Stored, node: Address) -> None:
        object_id = stored.object_id
        if not self.is_referenced(object_id):
            self.post(node, p.Free(object_id, stored.serial))
            return
        entry = self.entry(object_id)
        entry.size, self.nodes[node].serials[object_id] = stored.size, stored.serial
        if node not in entry.locations:
            entry.locations.append(node)
        if entry.error and entry.error.kind is ErrorKind.LOST:  # a late transfer, or a repeated put
            entry.error = None
        if stored.contains:
            self.set_contents(object_id, stored.contains)
        self.notify(object_id)
        self.settle()

    def on_dropped(self, dropped: p.Dropped, node: Address) -> None:
        self.nodes[node].serials.pop(dropped.object_id, None)
        if (entry := self.objects.get(dropped.object_id)) and node in entry.locations:
            entry.locations.remove(node)

    def on_locate(self, locate: p.Locate, node: Address) -> None:
        entry = self.entry(locate.object_id)
        if node not in entry.waiting_nodes:
            entry.waiting_nodes.append(node)
        if self.is_available(locate.object_id):
            self.notify(locate.object_id)
        else:
            self.recover(locate.object_id)
        self.settle()

    # -- Actors -------------------------------------------------------------------------------------------

    def on_actor_started(self, started: p.ActorStarted) -> None:
        self.actor_started(started.actor)
        self.settle()

    def on_checkpointed(self, message: p.Checkpointed) -> None:
        self.save_checkpoint(message.actor, message.checkpoint)
        self.settle()

    def on_kill(self, kill: p.Kill) -> None:
        if kill.actor in self.tasks:
            self.kill(kill.actor, kill.no_restart)
            self.settle()

    def on_find_actor(self, find: p.FindActor, node: Address) -> None:
        actor = self.tasks.get(self.names.get(find.name, ""))
        self.post(node, p.ActorFound(find.request, actor.spec if actor else None))
