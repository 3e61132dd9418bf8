"""The control store: the state changes of tasks and objects, and the removal of old lineage. This file is provided."""

from __future__ import annotations

from collections import deque

from distlab.core import Address
from labs.lab7_tasks import protocol as p
from labs.lab7_tasks.head import HeadBase
from labs.lab7_tasks.tables import State, TaskEntry
from labs.lab7_tasks.tasks import ActorId, Checkpoint, Error, ErrorKind, ObjectId, TaskId, TaskSpec


class ControlStore(HeadBase):
    """Implements the methods that the parts call.

    Work that a change triggers is queued, and ``settle`` performs it after the part's method has returned. A part's
    method is therefore never entered twice, and long chains of tasks do not overflow the stack.
    """

    names: dict[str, ActorId]
    unblocked: deque[TaskId]
    """Tasks whose arguments may all be available."""
    stopped: deque[ActorId]
    """Actors that were stopped while they were not on a node."""
    unreferenced: deque[ObjectId]
    finished: deque[TaskId]
    """Tasks whose lineage may no longer be needed."""

    def on_start(self) -> None:
        super().on_start()
        self.names = {}
        self.unblocked, self.stopped = deque(), deque()
        self.unreferenced, self.finished = deque(), deque()

    def settle(self) -> None:
        while self.stopped or self.unblocked or self.unreferenced or self.finished:
            if self.stopped:
                actor = self.tasks.get(self.stopped.popleft())
                if actor and actor.state is State.FAILED:
                    self.end_incarnation(actor, Error(ErrorKind.CANCELED, actor.spec.id))
            elif self.unblocked:
                self._make_ready(self.unblocked.popleft())
            elif self.unreferenced:
                self._collect_object(self.unreferenced.popleft())
            else:
                self._collect_task(self.finished.popleft())

    # -- Tasks --------------------------------------------------------------------------------------------

    def record(self, spec: TaskSpec) -> TaskEntry:
        """Add a new task. Inputs that cannot be recomputed stay referenced for as long as its lineage is kept."""
        task = self.tasks[spec.id] = TaskEntry(spec)
        for object_id in _outputs(spec):
            self.entry(object_id).task = spec.id
        if (parent := self.tasks.get(spec.parent)) and parent.is_recomputable:
            parent.children.append(spec.id)
        for object_id in (*spec.args, *spec.nested) if task.is_recomputable else ():
            entry = self.entry(object_id)
            entry.dependents += 1
            if not ((producer := self.tasks.get(entry.task)) and producer.is_recomputable):
                task.lineage_references.append(object_id)
                self.add_reference(object_id)
        return task

    def set_state(self, task: TaskEntry, state: State, node: Address | None = None) -> None:
        """Change the task's state. An unfinished task refers to its inputs and its results."""
        was_finished, spec = task.state is State.FINISHED, task.spec
        if spec.options and task.node is not None and task.node in self.nodes:
            self.nodes[task.node].unreserved.give(spec.resources)
        if spec.options and node:
            self.nodes[node].unreserved.take(spec.resources)
        task.state, task.node = state, node
        task.attempts += state is State.PLACED
        if was_finished != (state is State.FINISHED):
            change = self.add_reference if was_finished else self.remove_reference
            for object_id in (*spec.args, *spec.nested, *spec.results, spec.actor):
                if object_id:
                    change(object_id)
        if state is State.FINISHED:
            self.finished.append(spec.id)

    def resubmit(self, task: TaskEntry) -> None:
        self.set_state(task, State.WAITING)
        task.missing = set()
        for object_id in task.spec.args:
            if object_id not in task.missing and not self.is_available(object_id):
                task.missing.add(object_id)
                self.entry(object_id).waiting_tasks.append(task.spec.id)
        self.unblocked.append(task.spec.id)

    def start(self, task: TaskEntry) -> None:
        """Like ``resubmit``, but also recover the arguments that are not available."""
        self.resubmit(task)
        for object_id in task.spec.args:
            if not self.is_available(object_id):
                self.recover(object_id)

    def _make_ready(self, task_id: TaskId) -> None:
        task = self.tasks.get(task_id)
        if task and task.state is State.WAITING and not task.missing:
            task.state, task.ready_since = State.READY, self.monotonic()
            if task.spec.actor:
                self.call_ready(task)
            else:
                self.place(task.spec)

    def assign(self, task: TaskSpec, node: Address) -> None:
        if node not in self.nodes:
            raise ValueError(f"{node!r} is not in self.nodes, so it cannot run task {task.id!r}")
        entry = self.tasks.get(task.id)
        # An actor that was killed while it waited for a node may have been passed to ``place`` twice.
        allowed = (State.READY,) if task.options else (State.READY, State.PLACED)
        if entry and entry.state in allowed:
            self.post(node, p.Assign(task, entry.attempts, entry.checkpoint))
            self.set_state(entry, State.PLACED, node)

    def fail(self, task: TaskEntry, error: Error) -> None:
        for object_id in task.spec.results:
            if not self.is_available(object_id):
                self.set_error(object_id, error)
        self.set_state(task, State.FINISHED)

    # -- Objects ------------------------------------------------------------------------------------------

    def set_error(self, object_id: ObjectId, error: Error) -> None:
        self.entry(object_id).error = error
        self.notify(object_id)

    def notify(self, object_id: ObjectId) -> None:
        """Reply to the nodes that wait for an available object, and unblock the tasks that wait for it."""
        entry = self.entry(object_id)
        for node in entry.waiting_nodes:
            if node in self.nodes and entry.error:
                self.post(node, p.Unavailable(object_id, entry.error))
            elif node in self.nodes and node not in entry.locations:
                self.post(node, p.Located(object_id, entry.size, tuple(entry.locations)))
        for task_id in entry.waiting_tasks:
            if task := self.tasks.get(task_id):
                task.missing.discard(object_id)
                self.unblocked.append(task_id)
        entry.waiting_nodes, entry.waiting_tasks = [], []

    def free(self, object_id: ObjectId) -> None:
        if entry := self.objects.get(object_id):
            for node in entry.locations:
                if node in self.nodes and object_id in self.nodes[node].serials:
                    self.post(node, p.Free(object_id, self.nodes[node].serials.pop(object_id)))
            entry.locations = []
            self.unreferenced.append(object_id)

    def _collect_object(self, object_id: ObjectId) -> None:
        entry = self.objects.get(object_id)
        if entry is None or self.is_referenced(object_id):
            return
        if task := self.tasks.get(entry.task):
            if task.spec.options and task.state is not State.FINISHED:
                self.kill(object_id, True)
            self.finished.append(entry.task)
        elif not entry.dependents:
            del self.objects[object_id]

    def _collect_task(self, task_id: TaskId) -> None:
        """Remove a task's lineage if nothing can ask for the task or its results again."""
        task = self.tasks.get(task_id)
        if task is None or task.state is not State.FINISHED or task.is_retained:
            return
        spec, parent = task.spec, self.tasks.get(task.spec.parent)
        if (parent and parent.is_recomputable) or any(
            self.is_referenced(object_id) or self.entry(object_id).dependents
            for object_id in _outputs(spec)
        ):
            return
        del self.tasks[task_id]
        for object_id in _outputs(spec):
            del self.objects[object_id]
        for object_id in (*spec.args, *spec.nested) if task.is_recomputable else ():
            self.entry(object_id).dependents -= 1
            self.unreferenced.append(object_id)
        for object_id in task.lineage_references:
            self.remove_reference(object_id)
        self.finished += task.children
        if spec.options:
            self.forget_actor(task_id)

    # -- Actors -------------------------------------------------------------------------------------------

    def invoke(self, call: TaskEntry) -> None:
        node = self._node_of_actor(call)
        self.post(node, p.Invoke(call.spec))
        self.set_state(call, State.PLACED, node)

    def replay(self, call: TaskEntry) -> None:
        if not call.was_skipped:
            self.post(self._node_of_actor(call), p.Invoke(call.spec, is_replay=True))

    def _node_of_actor(self, call: TaskEntry) -> Address:
        actor = self.tasks.get(call.spec.actor)
        if actor is None or actor.node is None:
            raise ValueError(
                f"actor {call.spec.actor!r} is not running, so it cannot take call {call.spec.id!r}; "
                "wait for actor_started"
            )
        return actor.node

    def retain(self, call: TaskEntry) -> None:
        if not call.is_retained:
            call.is_retained = True
            for object_id in (*call.spec.args, *call.spec.nested):
                self.add_reference(object_id)

    def discard(self, call: TaskEntry) -> None:
        if call.is_retained:
            call.is_retained = False
            for object_id in (*call.spec.args, *call.spec.nested):
                self.remove_reference(object_id)
            self.finished.append(call.spec.id)

    def restart_actor(self, actor: ActorId, checkpoint: Checkpoint | None) -> None:
        self.tasks[actor].checkpoint = checkpoint
        self.start(self.tasks[actor])

    def stop_actor(self, actor: ActorId) -> None:
        task = self.tasks[actor]
        if task.node:
            self.post(task.node, p.CancelTask(actor))
        elif task.state in (State.WAITING, State.READY):
            self.set_state(task, State.FAILED)
            self.stopped.append(actor)

    def end_incarnation(self, actor: TaskEntry, error: Error) -> None:
        self.set_state(actor, State.FAILED)
        self.actor_died(actor.spec.id, error)
        if actor.state is State.FAILED:
            self.set_state(actor, State.FINISHED)
            name = actor.spec.options.name if actor.spec.options else ""
            if self.names.get(name) == actor.spec.id:
                self.remove_reference(self.names.pop(name))
        self.resources_added()


def _outputs(spec: TaskSpec) -> tuple[ObjectId, ...]:
    """Return a task's results, or an actor's handle."""
    return (spec.id,) if spec.options else spec.results
