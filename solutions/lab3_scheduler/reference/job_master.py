"""An ApplicationMaster for jobs of lab 1: yours, and a little that knows what MapReduce is. Given.

Theory of operation. An application of this lab knows no order among its tasks. So a job is two of them, one after the
other, with your ApplicationMaster for both: its map tasks; and when all of those are done, its reduce tasks.

What is done stands in the store, and nowhere else (mapreduce.py). So a master that was killed need remember nothing of
a job: whoever asks for it again has it go on with what is missing. What it must remember is which applications it had,
for the RM takes them for alive, with all that runs in their containers. They are ended first, and the next ones
have new names. (That is what Hadoop's MapReduce does, too, where a new attempt of an AM takes over the tasks that are
done, and no containers.)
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
    """What each task gets."""


class Begun(Struct, frozen=True):
    """A record on disk: there may be such an application."""

    app: str


class GoOn(Timer, frozen=True):
    """Time to see what of a job is to be done next."""

    job: str


class EndOld(Timer, frozen=True):
    """Time to say again that applications of an earlier life are over."""


class Pending(Struct):
    """A job that is not over."""

    job: mapreduce.CutJob
    tickets: list[Ticket] = field(default_factory=list)
    """Who waits for it."""


class JobMaster(ApplicationMaster):
    """Runs jobs, each as applications that it runs as ever."""

    config: JobMasterConfig  # pyright: ignore[reportIncompatibleVariableOverride]
    jobs: dict[str, Pending]
    stages: dict[Ticket, str]
    """An application that runs for a job -> that job."""
    old: list[str]
    """Applications of earlier lives that the RM may take for alive."""
    begun: int
    """How many applications there were, in all lives."""

    def on_start(self) -> None:
        super().on_start()
        self.jobs = {}
        self.stages = {}
        self.old = [each.app for each in self.disk.recover("applications", Begun)]
        self.begun = len(self.old)
        self.on_end_old()

    def on_end_old(self) -> None:
        """No job goes on before the RM has confirmed that what there was is over: it notes so in the store."""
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
        """Run a job, or what is left of it; the answer is lab 1's."""
        name = op.spec.name
        if name not in self.jobs:
            params = find(op.spec.app).prepare(self.store, op.spec)
            job = mapreduce.cut_job(self.store, structs.replace(op.spec, params=params))
            self.jobs[name] = Pending(job)
            if not self.old:
                self.set_timer(GoOn(name), 0)
        self.jobs[name].tickets.append(ticket)

    def on_go_on(self, timer: GoOn) -> None:
        """Have done what is not done yet; where nothing is left, the job is over."""
        pending = self.jobs[timer.job]
        phase, tasks = mapreduce.open_tasks(self.store, pending.job)
        if not tasks:
            self.end(timer.job)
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
        """Write down that the job is over, unless that stands there; tidy up, and tell everybody."""
        pending = self.jobs.pop(name)
        counters = mapreduce.counted(self.store, pending.job)
        record = JobRecord(name, self.address, 1, counters)
        self.store.put_if_absent(outcome_key(name), record.to_bytes())
        for key in self.store.keys(f"private/{name}/"):
            self.store.delete(key)
        for ticket in pending.tickets:
            self.finish(ticket, Ok(dict(counters)))

    def finish(self, ticket: Ticket, outcome: Outcome) -> None:
        """An operation is over; if it was a part of a job, that one goes on, in an event of its own."""
        super().finish(ticket, outcome)
        name = self.stages.pop(ticket, None)
        if name is None:
            return
        if isinstance(outcome, Ok):
            self.set_timer(GoOn(name), 0)
        else:
            for waiting in self.jobs.pop(name).tickets:
                self.finish(waiting, Fail(f"{name}: {outcome!r}"))
