"""Your ApplicationMaster (AM), extended to run the MapReduce jobs of lab 1. Given.

An application in this lab has no dependencies between its tasks. A job therefore runs as two applications in
sequence: one for the map tasks and one for the reduce tasks.

A job's progress is recorded only in the shared store (see mapreduce.py). If the job is resubmitted after an AM
crash, the AM runs only the unfinished tasks. The AM does persist the names of its applications, because the
ResourceManager (RM) still considers them to be running. After a restart, it finishes those applications and
starts new ones under new names. Similarly, a new attempt of Hadoop's MapReduce AM recovers finished tasks but no
containers.
"""

from __future__ import annotations

from msgspec import Struct, field, structs

from distlab.core import Address, Fail, Ok, Outcome, Ticket, Timer
from labs.lab1_mapreduce.apps import find
from labs.lab1_mapreduce.protocol import JobRecord, RunJob, outcome_key
from labs.lab3_scheduler import mapreduce
from labs.lab3_scheduler.cluster import AppSpec, FinishMaster, MasterConfig, RunApp, Task
from labs.lab3_scheduler.failover import over_key
from labs.lab3_scheduler.master import ApplicationMaster
from labs.lab3_scheduler.scheduling import Resources


class JobMasterConfig(MasterConfig, frozen=True):
    queue: str = "default"
    container: Resources = Resources(1024, 1)
    """The size of each task's container."""


class Begun(Struct, frozen=True):
    """A record on disk of an application that may have been registered with the RM."""

    app: str


class GoOn(Timer, frozen=True):
    """The timer that starts a job's next phase."""

    job: str


class EndOld(Timer, frozen=True):
    """The timer that resends ``FinishMaster`` for the applications of earlier incarnations."""


class Pending(Struct):
    """An unfinished job."""

    job: mapreduce.CutJob
    tickets: list[Ticket] = field(default_factory=list)
    """The tickets of the operations that wait for the job."""


class JobMaster(ApplicationMaster):
    """An AM that runs each phase of a MapReduce job as an ordinary application."""

    config: JobMasterConfig  # pyright: ignore[reportIncompatibleVariableOverride]
    jobs: dict[str, Pending]
    stages: dict[Ticket, str]
    """The name of the job to which each running application belongs, by the application's ticket."""
    old: list[str]
    """The applications of earlier incarnations that the RM may still consider to be running."""
    begun: int
    """The number of applications started so far, across restarts."""

    def on_start(self) -> None:
        super().on_start()
        self.jobs = {}
        self.stages = {}
        self.old = [each.app for each in self.disk.recover("applications", Begun)]
        self.begun = len(self.old)
        self.on_end_old()

    def on_end_old(self) -> None:
        """Finish the applications of earlier incarnations. Resume the jobs once the RM has recorded all as finished."""
        self.old = [app for app in self.old if not self.store.exists(over_key(app))]
        for app in self.old:
            for rm in (self.config.rm, *self.config.standby):
                self.send(Address(rm), FinishMaster(app, 1))
        if self.old:
            self.set_timer(EndOld(), self.config.heartbeat)
        else:
            for name in self.jobs:
                self.set_timer(GoOn(name), 0)

    def on_run_job(self, op: RunJob, ticket: Ticket) -> None:
        """Run the job's unfinished tasks. The outcome has the same form as in lab 1."""
        name = op.spec.name
        if name not in self.jobs:
            params = find(op.spec.app).prepare(self.store, op.spec)
            job = mapreduce.cut_job(self.store, structs.replace(op.spec, params=params))
            self.jobs[name] = Pending(job)
            if not self.old:
                self.set_timer(GoOn(name), 0)
        self.jobs[name].tickets.append(ticket)

    def on_go_on(self, timer: GoOn) -> None:
        """Start an application for the unfinished tasks of the current phase, or end the job if none remain."""
        pending = self.jobs[timer.job]
        phase, tasks = mapreduce.open_tasks(self.store, pending.job)
        if not tasks:
            self.end(timer.job)
            return
        if self.store.exists(key := mapreduce.failure_key(timer.job)):
            self.fail_job(timer.job, self.store.get(key).decode())
            return
        self.begun += 1
        app = f"{timer.job}.{phase}.{self.begun}"
        self.disk.append("applications", Begun(app))
        self.disk.sync("applications", "/")
        size = self.config.container
        spec = AppSpec(
            app,
            tuple(
                Task(f"{phase}-{task}", capability=size, command=(phase, timer.job, str(task)))
                for task in tasks
            ),
            self.config.queue,
        )
        operation = RunApp(spec)
        ticket = self.begin(operation)
        self.stages[ticket] = timer.job
        self.on_run_app(operation, ticket)

    def end(self, name: str) -> None:
        """Record the job's outcome, delete its intermediate data, and finish the operations that wait for it."""
        pending = self.jobs.pop(name)
        counters = mapreduce.counted(self.store, pending.job)
        record = JobRecord(name, self.address, 1, counters)
        self.store.put_if_absent(outcome_key(name), record.to_bytes())
        for key in self.store.keys(f"private/{name}/"):
            self.store.delete(key)
        for ticket in pending.tickets:
            self.finish(ticket, Ok(dict(counters)))

    def finish(self, ticket: Ticket, outcome: Outcome) -> None:
        """Finish an operation. If it ran one phase of a job, schedule the next phase or fail the job."""
        super().finish(ticket, outcome)
        name = self.stages.pop(ticket, None)
        if name is None:
            return
        if isinstance(outcome, Ok):
            self.set_timer(GoOn(name), 0)
        else:
            self.fail_job(name, repr(outcome))

    def fail_job(self, name: str, reason: str) -> None:
        for waiting in self.jobs.pop(name).tickets:
            self.finish(waiting, Fail(f"{name}: {reason}"))
