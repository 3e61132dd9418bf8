"""Mutants of part 1C: commits, zombies, leases, and what a death takes with it."""

from __future__ import annotations

from collections import Counter

from msgspec import structs

from distlab.core import Address, Disk, Message, Store
from distlab.grade.mutants import Mutants
from labs.lab1_mapreduce import protocol as p
from labs.lab1_mapreduce import recovery, shuffle
from labs.lab1_mapreduce.master import AttemptSilent, Master, WorkerSilent
from labs.lab1_mapreduce.tasks import Accepted, JobTable, Task
from labs.lab1_mapreduce.worker import Beat, Worker

mutant = Mutants("C")

# Functions that mutants replace, and call themselves.
recovery_accept = recovery.accept
recovery_attempt_died = recovery.attempt_died
recovery_worker_died = recovery.worker_died
shuffle_take = shuffle.take


@mutant(
    "MR-S2",
    replaces="commit:commit",
    code="m2",
    source="FileOutputCommitter's algorithm 2: MAPREDUCE-4815, SPARK-33019",
)
def piece_by_piece(store: Store, attempt: p.Attempt) -> bool:
    """Commits by copying the private object into the final one, piece by piece."""
    source, target = p.private_key(attempt), p.part_key(attempt.job, attempt.task)
    text = store.get(source)
    for start in range(0, len(text) or 1, 100):
        store.append(target, text[start : start + 100])
    store.delete(source)
    return True


@mutant("MR-S3", replaces="commit:commit", source="time of check to time of use (CWE-367)")
def looks_then_appends(store: Store, attempt: p.Attempt) -> bool:
    """Appends the whole output if it sees that there is none: two attempts may both look before either appends."""
    source, target = p.private_key(attempt), p.part_key(attempt.job, attempt.task)
    is_first = not store.exists(target)
    if is_first:
        store.append(target, store.get(source))
    store.delete(source)
    return is_first


@mutant(
    "MR-S2",
    replaces="commit:commit",
    code="m3",
    source="SPARK-24589: commit authority without the attempt",
)
def last_commit_wins(store: Store, attempt: p.Attempt) -> bool:
    """Commits in place of what is there: the right to commit belongs to the task, not to one attempt of it."""
    target = p.part_key(attempt.job, attempt.task)
    if store.exists(target):
        store.delete(target)
    return store.rename(p.private_key(attempt), target)


@mutant(
    "MR-S5", code="m4", source="SPARK-39195: the commit lock released for a task that has committed"
)
class ReleasesTheCommitted(Master):
    """A lease that runs out behind a task gives the task back, completed or not."""

    def on_attempt_silent(self, timer: AttemptSilent) -> None:
        super().on_attempt_silent(timer)
        table = self.table_of(timer.attempt)
        if table is not None and timer.attempt.phase == "reduce":
            table.task(timer.attempt).accepted = None


@mutant(
    "MR-L1",
    replaces="recovery:output_lost",
    code="m5",
    source="paper §3.3: completed map tasks are re-executed on a failure",
)
def completed_is_completed(table: JobTable, attempt: p.Attempt) -> bool:
    """Completed is completed: nobody executes a map task again, and the reducers wait for its output for ever."""
    return False


@mutant(
    "MR-S5",
    replaces="recovery:worker_died",
    code="m6",
    source="paper §3.3: completed reduce tasks do not need to be re-executed",
)
def redoes_reduces(table: JobTable, worker: Address) -> bool:
    """Takes all that the dead worker ever completed for lost, reduce tasks too, whose output is in the store."""
    died = recovery_worker_died(table, worker)
    for task in table.reduces:
        if task.accepted is not None and task.accepted.holder == worker:
            task.accepted = None
            died = True
    return died


@mutant("MR-S5", replaces="recovery:worker_died", kind="cost")
def redoes_all_maps(table: JobTable, worker: Address) -> bool:
    """One worker is dead, and the whole map phase is executed again."""
    recovery_worker_died(table, worker)
    for task in table.maps:
        if task.accepted is not None:
            recovery.output_lost(table, task.accepted.attempt)
    return True


@mutant("MR-S3", replaces="commit:private_name", code="m8")
def one_private_name(attempt: p.Attempt) -> str:
    """Private names without the attempt: a zombie and its successor write into one object."""
    return f"private/{attempt.job}/{attempt.phase}-{attempt.task}"


@mutant("MR-S5", kind="cost")
class NeverRenews(Master):
    """A task's lease runs from its order on, however often its worker says that it is at it."""

    def on_heartbeat(self, beat: p.Heartbeat, worker: Address) -> None:
        self.heard(worker)


@mutant("MR-S3", replaces="recovery:accept")
def last_completion_wins(task: Task, done: Accepted, counters: p.Counters, now: int) -> bool:
    """Accepts every completion: a zombie's report replaces the one that reducers have begun to fetch."""
    if done.attempt not in task.lost:
        task.accepted, task.counters = done, counters
        task.running.clear()
    return True


@mutant("MR-S5", replaces="recovery:accept", kind="cost")
def refusal_ends_all(task: Task, done: Accepted, counters: p.Counters, now: int) -> bool:
    """A late report of an output that is lost is refused, and ends those who make it again all the same."""
    is_accepted = recovery_accept(task, done, counters, now)
    task.running.clear()
    return is_accepted


@mutant("MR-L1")
class NeverForgives(Master):
    """A worker that was dead once never gets work again."""

    graveyard: set[Address]

    def on_start(self) -> None:
        self.graveyard = set()
        super().on_start()

    def on_worker_silent(self, timer: WorkerSilent) -> None:
        self.graveyard.add(timer.worker)
        super().on_worker_silent(timer)

    def order_for(self, worker, request):
        return None if worker in self.graveyard else super().order_for(worker, request)


@mutant("MR-L1", replaces="shuffle:given_up")
def waits_for_ever(fetching: shuffle.Shuffle, patience: int, now: int) -> p.Attempt | None:
    """A reducer waits for its inputs as long as it takes, and keeps the slot that a map task would need."""
    return None


@mutant("MR-S1", replaces="shuffle:given_up")
def does_without(fetching: shuffle.Shuffle, patience: int, now: int) -> p.Attempt | None:
    """A reducer that cannot have an input does without it."""
    for source in list(fetching.missing):
        if source.progress_at is not None and now - source.progress_at > patience:
            fetching.missing.remove(source)
    return None


@mutant("MR-L1")
class OrdersAsBefore(Master):
    """Finds out which record kills, and orders the task as if nothing had been learnt."""

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, p.RunMap):
            message = structs.replace(message, careful=False, skip=())
        super().send(to, message)


@mutant("MR-L1", source="paper §4.6: the last gasp")
class NoLastGasp(Worker):
    """Reports that an attempt died, and never of which record."""

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, p.AttemptFailed):
            message = structs.replace(message, record=None)
        super().send(to, message)


@mutant("MR-L1")
class KnowsOneMaster(Worker):
    """Asks the first master, and no other, however long that one has been dead."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, masters=self.config.masters[:1])
        super().on_start()


@mutant("MR-S1")
class BeginsFromNothing(Master):
    """Does not look whether it has lived before: its attempts are called like those of its first life, whose reports
    and files are still about."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, durable=False)
        super().on_start()


@mutant("MR-S3")
class OneNumber(Master):
    """Numbers the attempts of each epoch, and forgets to count: all attempts of a task are called the same."""

    def order(
        self, table: JobTable, task: Task, worker: Address, request: p.Request
    ) -> p.RunMap | p.RunReduce:
        self.made = 0
        return super().order(table, task, worker, request)


@mutant("MR-L1")
class ForgetsItsIncarnation(Worker):
    """Counts its wishes from 1 in every life: the master takes them for old ones, and never answers."""

    def on_start(self) -> None:
        self.disk.delete("incarnations")
        super().on_start()


@mutant("MR-L1")
class ForgetsTheReducer(Master):
    """Has the lost map output made again, but believes that the reducer that missed it is still at it."""

    def on_output_lost(self, lost: p.OutputLost, worker: Address) -> None:
        table = self.table_of(lost.attempt)
        running = dict(table.task(lost.attempt).running) if table is not None else {}
        super().on_output_lost(lost, worker)
        if table is not None:
            table.task(lost.attempt).running.update(running)

    def forget_attempts_of(self, worker: Address) -> None:
        pass

    def on_attempt_silent(self, timer: AttemptSilent) -> None:
        pass


@mutant("MR-S5", kind="cost")
class TooQuick(Master):
    """Takes whoever has not said for half a heartbeat that he is at it for dead."""

    def renew(self, attempt: p.Attempt) -> None:
        if self.config.lease is not None:
            self.set_timer(AttemptSilent(attempt), self.config.lease // 10)


@mutant("MR-S1")
class BlamesTwice(Master):
    """An old heartbeat revives an attempt that has failed: its death, told again, counts twice, and a record goes."""

    def on_attempt_failed(self, failed: p.AttemptFailed, worker: Address) -> None:
        super().on_attempt_failed(failed, worker)
        if (table := self.table_of(failed.attempt)) is not None:
            table.task(failed.attempt).lost.discard(failed.attempt)


@mutant("MR-L1", replaces="recovery:worker_died")
def left_to_reducers(table: JobTable, worker: Address) -> bool:
    """Leaves it to reducers to miss a dead worker's outputs, one after the other."""
    return False


@mutant("MR-S5")
class NeverSaves(Master):
    """Has nothing on its disk when it comes back, and orders again what it had noted."""

    def save(self) -> None:
        pass


@mutant("MR-L1")
class WaitsForTheLastReport(Master):
    """Ends a job when a report comes: of one that was complete when it came back, none will."""

    def resume(self, table: JobTable) -> None:
        pass


@mutant("MR-L1", replaces="recovery:attempt_died")
def blames_the_task(table: JobTable, attempt: p.Attempt) -> bool:
    """Counts dead workers among the failures of the task that they had, and gives up a job that could be done."""
    died = recovery_attempt_died(table, attempt)
    table.task(attempt).failures += died
    return died


@mutant("MR-L1")
class BlamesForSilence(Master):
    """Counts an attempt whose lease has ended among the failures of its task, though its order may never have come."""

    def on_attempt_silent(self, timer: AttemptSilent) -> None:
        if self.is_running(timer.attempt):
            self.tables[timer.attempt.job].task(timer.attempt).failures += 1
        super().on_attempt_silent(timer)


@mutant("MR-L1", replaces="shuffle:take")
def patience_from_the_first_piece(
    fetching: shuffle.Shuffle, piece: p.Piece, disk: Disk, now: int
) -> None:
    """Takes an output for lost that comes in many pieces: the patience runs from the first one on."""
    source = shuffle.source_of(fetching, piece)
    since = source.progress_at if source is not None else None
    shuffle_take(fetching, piece, disk, now)
    if source is not None:
        source.progress_at = since


@mutant("MR-S5")
class PromisesTooMuch(Master):
    """Says that it works on a job, and writes that down when the first task is done: until then a crash forgets it."""

    def on_submit(self, submit: p.Submit, client: Address) -> None:
        usual, self.config = self.config, structs.replace(self.config, durable=False)
        super().on_submit(submit, client)
        self.config = usual


@mutant("MR-S5", kind="cost")
class LetsThemWork(Master):
    """Never says that nobody needs an attempt any more: whoever is slow works to the end."""

    def send(self, to: Address, message: Message) -> None:
        if not isinstance(message, p.Abandon):
            super().send(to, message)


@mutant("MR-S5", kind="cost")
class ForgetsAndGoesOn(Worker):
    """Told that nobody needs an attempt, it turns to the next one, and the job of the old one goes on beside it."""

    def on_abandon(self, abandon: p.Abandon, master: Address) -> None:
        self.job = None
        super().on_abandon(abandon, master)


@mutant("MR-L1")
class BeatsForTheFirst(Worker):
    """Sends its heartbeats to the first master only: the second one takes everybody for dead who works long."""

    def on_beat(self, _: Beat) -> None:
        usual, self.config = (
            self.config,
            structs.replace(self.config, masters=self.config.masters[:1]),
        )
        super().on_beat(_)
        self.config = usual


@mutant("MR-L1")
class FetchesInSilence(Worker):
    """Names its attempt in heartbeats only while a job runs: a long shuffle outlasts the attempt's lease."""

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, p.Heartbeat) and self.job is None:
            message = p.Heartbeat(None)
        super().send(to, message)


@mutant("MR-S5", kind="cost")
class AbandonsOnlyJobs(Worker):
    """Told that nobody needs an attempt, it finds no job to cancel, and goes on fetching."""

    def on_abandon(self, abandon: p.Abandon, master: Address) -> None:
        if self.job is not None:
            super().on_abandon(abandon, master)


@mutant("MR-S3", replaces="commit:private_name")
def private_to_any_master(attempt: p.Attempt) -> str:
    """Leaves the master out of the private name: attempts of two masters have the same numbers."""
    return f"private/{attempt.job}/{attempt.task}.{attempt.epoch}.{attempt.number}"


@mutant("MR-S5")
class ConfirmsFirst(Master):
    """Confirms a completion, and writes it down when it has accepted the next one."""

    def completed(self, done: Accepted, counters: p.Counters) -> None:
        durable, self.config = self.config, structs.replace(self.config, durable=False)
        super().completed(done, counters)
        self.config = durable


@mutant(
    "MR-S3",
    replaces="recovery:accept",
    code="m16",
    source="paper §4.9: duplicate executions from backup tasks",
)
def counts_backups(task: Task, done: Accepted, counters: p.Counters, now: int) -> bool:
    """Adds the counters of a completion that comes second, a backup's or a zombie's, to those of the first."""
    is_accepted = recovery_accept(task, done, counters, now)
    if not is_accepted and task.accepted is not None:
        sums = Counter(dict(task.counters or ())) + Counter(dict(counters))
        task.counters = tuple(sorted(sums.items()))
    return is_accepted


@mutant("MR-S3", replaces="commit:private_name")
def private_to_any_epoch(attempt: p.Attempt) -> str:
    """Leaves the epoch out of the private name: a restarted master counts its attempts from 1 again."""
    return f"private/{attempt.job}/{attempt.task}.{attempt.master}.{attempt.number}"


@mutant("MR-S4", replaces="scheduling:next_task")
def barrier_stays_open(table: JobTable) -> Task | None:
    """Hands out reduce tasks once every map task has been completed, though an output was lost since."""
    is_open = all(task.counters is not None for task in table.maps)
    return next((task for task in (table.tasks if is_open else table.maps) if task.is_idle), None)


@mutant("MR-S5")
class DeafToReducers(Master):
    """Believes in an output as long as its holder sends heartbeats, whatever reducers say."""

    def on_output_lost(self, lost: p.OutputLost, worker: Address) -> None:
        self.heard(worker)
        self.send(worker, p.Noted(lost.attempt, accepted=False))


@mutant("MR-S5", kind="cost")
class BadNewsIsNoNews(Master):
    """Does not take the report of a failure for a sign of life."""

    is_deaf: bool = False

    def heard(self, worker: Address) -> None:
        if not self.is_deaf:
            super().heard(worker)

    def on_attempt_failed(self, failed: p.AttemptFailed, worker: Address) -> None:
        self.is_deaf = True
        super().on_attempt_failed(failed, worker)
        self.is_deaf = False


@mutant("MR-L1")
class NoLeasesForOldHolders(Master):
    """After a restart only workers that speak get a lease: the outputs of a dead one are missed one by one."""

    def on_start(self) -> None:
        super().on_start()
        for table in self.tables.values():
            for task in table.maps:
                if task.accepted is not None:
                    self.cancel_timer(WorkerSilent(task.accepted.holder))


@mutant("MR-S5", kind="cost")
class AbandonsAnything(Worker):
    """Stops what it is at, whichever attempt ``Abandon`` names."""

    def on_abandon(self, abandon: p.Abandon, master: Address) -> None:
        super().on_abandon(p.Abandon(self.order.attempt) if self.order else abandon, master)


@mutant("MR-S5", kind="cost")
class SilentAfterAnyAbandon(Worker):
    """Keeps its job running when ``Abandon`` names an earlier attempt, and no longer says that it is at it."""

    disowned: p.Attempt | None = None

    def on_abandon(self, abandon: p.Abandon, master: Address) -> None:
        if self.order is not None and self.order.attempt != abandon.attempt:
            self.disowned = self.order.attempt
        super().on_abandon(abandon, master)

    def send(self, to: Address, message: Message) -> None:
        is_disowned = isinstance(message, p.Heartbeat) and message.attempt == self.disowned
        super().send(to, p.Heartbeat(None) if is_disowned else message)


@mutant("MR-L1")
class RetiresAfterAbandon(Worker):
    """Stops the attempt that nobody needs, and never asks for another one."""

    def on_abandon(self, abandon: p.Abandon, master: Address) -> None:
        if self.order is not None and self.order.attempt == abandon.attempt:
            if self.job is not None:
                self.cancel_job(self.job)
            self.let_go()


@mutant("MR-L1")
class ReportsToTheDead(Worker):
    """Asks no master for work while a report is not noted, though the one that should note it is dead."""

    def ask(self) -> None:
        if not self.reports:
            super().ask()


@mutant("MR-L1")
class PatienceIsUsedUp(Worker):
    """Counts its retries over all requests: in the end it turns to the next master before any answer can come."""

    def ask(self) -> None:
        unanswered = self.unanswered
        super().ask()
        self.unanswered = unanswered


@mutant("MR-L1")
class BlacklistsWorkers(Master):
    """Assigns no task to a worker whose lease has expired five times, even if no other worker is left."""

    expiries: Counter[Address]

    def on_start(self) -> None:
        self.expiries = Counter()
        super().on_start()

    def on_worker_silent(self, timer: WorkerSilent) -> None:
        self.expiries[timer.worker] += 1
        super().on_worker_silent(timer)

    def order_for(self, worker: Address, request: p.Request) -> p.RunMap | p.RunReduce | None:
        return None if self.expiries[worker] >= 5 else super().order_for(worker, request)


@mutant("MR-S3", replaces="recovery:accept", source="MAPREDUCE-5000")
def counters_of_last_report(task: Task, done: Accepted, counters: p.Counters, now: int) -> bool:
    """Stores the counters of every report, so a rejected attempt overwrites those of the accepted one."""
    is_accepted = recovery_accept(task, done, counters, now)
    task.counters = counters
    return is_accepted
