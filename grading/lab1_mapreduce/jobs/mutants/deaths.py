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
shuffle_append_piece = shuffle.append_piece


@mutant(
    "MR-S2",
    replaces="commit:commit",
    code="m2",
    source="FileOutputCommitter's algorithm 2: MAPREDUCE-4815, SPARK-33019",
)
def piece_by_piece(store: Store, attempt: p.Attempt) -> bool:
    """The commit copies the private object to the final key piece by piece, so partial output is visible."""
    source, target = p.private_key(attempt), p.part_key(attempt.job, attempt.task)
    text = store.get(source)
    for start in range(0, len(text) or 1, 100):
        store.append(target, text[start : start + 100])
    store.delete(source)
    return True


@mutant("MR-S3", replaces="commit:commit", source="time of check to time of use (CWE-367)")
def looks_then_appends(store: Store, attempt: p.Attempt) -> bool:
    """The commit checks that the output does not exist and then appends it, so two attempts can both pass the
    check.
    """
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
    """The commit replaces an existing output, so the last attempt wins instead of the first."""
    target = p.part_key(attempt.job, attempt.task)
    if store.exists(target):
        store.delete(target)
    return store.rename(p.private_key(attempt), target)


@mutant(
    "MR-S5", code="m4", source="SPARK-39195: the commit lock released for a task that has committed"
)
class ReleasesTheCommitted(Master):
    """The master makes a task idle when its attempt's lease expires, even if the task has completed."""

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
    """The master never re-executes a completed map task, so reducers wait forever for a lost output."""
    return False


@mutant(
    "MR-S5",
    replaces="recovery:worker_died",
    code="m6",
    source="paper §3.3: completed reduce tasks do not need to be re-executed",
)
def redoes_reduces(table: JobTable, worker: Address) -> bool:
    """The master re-executes a failed worker's completed reduce tasks, although their output is in the store."""
    died = recovery_worker_died(table, worker)
    for task in table.reduces:
        if task.accepted is not None and task.accepted.holder == worker:
            task.accepted = None
            died = True
    return died


@mutant("MR-S5", replaces="recovery:worker_died", kind="cost")
def redoes_all_maps(table: JobTable, worker: Address) -> bool:
    """The master re-executes all map tasks when one worker fails."""
    recovery_worker_died(table, worker)
    for task in table.maps:
        if task.accepted is not None:
            recovery.output_lost(table, task.accepted.attempt)
    return True


@mutant("MR-S3", replaces="commit:private_name", code="m8")
def one_private_name(attempt: p.Attempt) -> str:
    """The private key does not include the attempt, so two attempts of a task write to the same object."""
    return f"private/{attempt.job}/{attempt.phase}-{attempt.task}"


@mutant("MR-S5", kind="cost")
class NeverRenews(Master):
    """The master does not renew an attempt's lease on heartbeats, so long tasks are assigned again."""

    def on_heartbeat(self, beat: p.Heartbeat, worker: Address) -> None:
        self.renew_worker_lease(worker)


@mutant("MR-S3", replaces="recovery:accept")
def last_completion_wins(task: Task, done: Accepted, counters: p.Counters, now: int) -> bool:
    """The master accepts every completion, so a late report replaces an output that reducers are already fetching."""
    if done.attempt not in task.lost:
        task.accepted, task.counters = done, counters
        task.running.clear()
    return True


@mutant("MR-S5", replaces="recovery:accept", kind="cost")
def refusal_ends_all(task: Task, done: Accepted, counters: p.Counters, now: int) -> bool:
    """The master rejects a late report of a lost output, but also ends the attempts that are re-creating that
    output.
    """
    is_accepted = recovery_accept(task, done, counters, now)
    task.running.clear()
    return is_accepted


@mutant("MR-L1")
class NeverForgives(Master):
    """The master never assigns work to a worker whose lease has expired once."""

    graveyard: set[Address]

    def on_start(self) -> None:
        self.graveyard = set()
        super().on_start()

    def on_worker_silent(self, timer: WorkerSilent) -> None:
        self.graveyard.add(timer.worker)
        super().on_worker_silent(timer)

    def order_for(self, worker, request):
        return None if worker in self.graveyard else super().order_for(worker, request)


@mutant("MR-L1", replaces="shuffle:timed_out_output")
def waits_for_ever(fetching: shuffle.Shuffle, patience: int, now: int) -> p.Attempt | None:
    """A reducer waits forever for a lost input, and so occupies the worker that could re-create it."""
    return None


@mutant("MR-S1", replaces="shuffle:timed_out_output")
def does_without(fetching: shuffle.Shuffle, patience: int, now: int) -> p.Attempt | None:
    """A reducer that cannot fetch an input continues without it."""
    for source in list(fetching.missing):
        if source.progress_at is not None and now - source.progress_at > patience:
            fetching.missing.remove(source)
    return None


@mutant("MR-L1")
class OrdersAsBefore(Master):
    """The master identifies the poison record, but does not tell the next attempt to skip it."""

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, p.RunMap):
            message = structs.replace(message, careful=False, skip=())
        super().send(to, message)


@mutant("MR-L1", source="paper §4.6: the last gasp")
class NoLastGasp(Worker):
    """The worker reports that an attempt crashed, but not on which record."""

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, p.AttemptFailed):
            message = structs.replace(message, record=None)
        super().send(to, message)


@mutant("MR-L1")
class KnowsOneMaster(Worker):
    """The worker contacts only the first master, even after that master has failed."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, masters=self.config.masters[:1])
        super().on_start()


@mutant("MR-S1")
class BeginsFromNothing(Master):
    """A restarted master does not start a new epoch, so it reuses the names of earlier attempts whose files and
    reports still exist.
    """

    def on_start(self) -> None:
        self.config = structs.replace(self.config, durable=False)
        super().on_start()


@mutant("MR-S3")
class OneNumber(Master):
    """The master never increments the attempt number, so all attempts of a task have the same name."""

    def order(
        self, table: JobTable, task: Task, worker: Address, request: p.Request
    ) -> p.RunMap | p.RunReduce:
        self.attempt_count = 0
        return super().order(table, task, worker, request)


@mutant("MR-L1")
class ForgetsItsIncarnation(Worker):
    """A restarted worker numbers its requests from 1 again, so the master ignores them as outdated."""

    def on_start(self) -> None:
        self.disk.delete("incarnations")
        super().on_start()


@mutant("MR-L1")
class ForgetsTheReducer(Master):
    """The master re-executes a lost map task, but does not reassign the reduce task that reported the loss."""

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
    """The master declares an attempt dead after half a heartbeat interval instead of a full lease."""

    def renew_attempt_lease(self, attempt: p.Attempt) -> None:
        if self.config.lease is not None:
            self.set_timer(AttemptSilent(attempt), self.config.lease // 10)


@mutant("MR-S1")
class BlamesTwice(Master):
    """A delayed heartbeat revives a failed attempt, so the master counts its failure twice and skips a healthy
    record.
    """

    def on_attempt_failed(self, failed: p.AttemptFailed, worker: Address) -> None:
        super().on_attempt_failed(failed, worker)
        if (table := self.table_of(failed.attempt)) is not None:
            table.task(failed.attempt).lost.discard(failed.attempt)


@mutant("MR-L1", replaces="recovery:worker_died")
def left_to_reducers(table: JobTable, worker: Address) -> bool:
    """The master does not re-execute a failed worker's map tasks until reducers report each output as lost."""
    return False


@mutant("MR-S5")
class NeverSaves(Master):
    """The master never saves a checkpoint, so after a restart it reassigns tasks that it had acknowledged."""

    def save(self) -> None:
        pass


@mutant("MR-L1")
class WaitsForTheLastReport(Master):
    """The master finishes a job only when a report arrives, so a job that is already complete at a restart never
    finishes.
    """

    def resume(self, table: JobTable) -> None:
        pass


@mutant("MR-L1", replaces="recovery:attempt_died")
def blames_the_task(table: JobTable, attempt: p.Attempt) -> bool:
    """The master counts a worker's failure as a failure of its task, and aborts a job that could have been
    completed.
    """
    died = recovery_attempt_died(table, attempt)
    table.task(attempt).failures += died
    return died


@mutant("MR-L1")
class BlamesForSilence(Master):
    """The master counts an expired lease as a failure of the task, although the worker may never have received the
    task.
    """

    def on_attempt_silent(self, timer: AttemptSilent) -> None:
        if self.is_running(timer.attempt):
            self.tables[timer.attempt.job].task(timer.attempt).failures += 1
        super().on_attempt_silent(timer)


@mutant("MR-L1", replaces="shuffle:append_piece")
def patience_from_the_first_piece(
    fetching: shuffle.Shuffle, piece: p.Piece, disk: Disk, now: int
) -> None:
    """The reducer measures its fetch timeout from the first piece, so it reports a large output as lost."""
    source = shuffle.source_of(fetching, piece)
    since = source.progress_at if source is not None else None
    shuffle_append_piece(fetching, piece, disk, now)
    if source is not None:
        source.progress_at = since


@mutant("MR-S5")
class PromisesTooMuch(Master):
    """The master sends Working before it has saved the job, so a crash before the first completion loses the job."""

    def on_submit(self, submit: p.Submit, client: Address) -> None:
        usual, self.config = self.config, structs.replace(self.config, durable=False)
        super().on_submit(submit, client)
        self.config = usual


@mutant("MR-S5", kind="cost")
class LetsThemWork(Master):
    """The master never sends Abandon, so workers finish attempts that are no longer needed."""

    def send(self, to: Address, message: Message) -> None:
        if not isinstance(message, p.Abandon):
            super().send(to, message)


@mutant("MR-S5", kind="cost")
class ForgetsAndGoesOn(Worker):
    """On Abandon, the worker asks for a new task but leaves the old attempt running."""

    def on_abandon(self, abandon: p.Abandon, master: Address) -> None:
        self.job = None
        super().on_abandon(abandon, master)


@mutant("MR-L1")
class BeatsForTheFirst(Worker):
    """The worker sends heartbeats only to the first master, so a second master treats its long attempts as dead."""

    def on_beat(self, _: Beat) -> None:
        usual, self.config = (
            self.config,
            structs.replace(self.config, masters=self.config.masters[:1]),
        )
        super().on_beat(_)
        self.config = usual


@mutant("MR-L1")
class FetchesInSilence(Worker):
    """The worker's heartbeats do not name its attempt during the shuffle, so the lease expires during a long
    shuffle.
    """

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, p.Heartbeat) and self.job is None:
            message = p.Heartbeat(None)
        super().send(to, message)


@mutant("MR-S5", kind="cost")
class AbandonsOnlyJobs(Worker):
    """The worker ignores Abandon during the shuffle and keeps fetching."""

    def on_abandon(self, abandon: p.Abandon, master: Address) -> None:
        if self.job is not None:
            super().on_abandon(abandon, master)


@mutant("MR-S3", replaces="commit:private_name")
def private_to_any_master(attempt: p.Attempt) -> str:
    """The private key does not include the master, so attempts assigned by two masters write to the same object."""
    return f"private/{attempt.job}/{attempt.task}.{attempt.epoch}.{attempt.number}"


@mutant("MR-S5")
class ConfirmsFirst(Master):
    """The master acknowledges a completion immediately, but saves it only when it accepts the next one."""

    def record_completion(self, done: Accepted, counters: p.Counters) -> None:
        durable, self.config = self.config, structs.replace(self.config, durable=False)
        super().record_completion(done, counters)
        self.config = durable


@mutant(
    "MR-S3",
    replaces="recovery:accept",
    code="m16",
    source="paper §4.9: duplicate executions from backup tasks",
)
def counts_backups(task: Task, done: Accepted, counters: p.Counters, now: int) -> bool:
    """The master adds the counters of a task's second completion to those of the first."""
    is_accepted = recovery_accept(task, done, counters, now)
    if not is_accepted and task.accepted is not None:
        sums = Counter(dict(task.counters or ())) + Counter(dict(counters))
        task.counters = tuple(sorted(sums.items()))
    return is_accepted


@mutant("MR-S3", replaces="commit:private_name")
def private_to_any_epoch(attempt: p.Attempt) -> str:
    """The private key does not include the epoch, so attempts from before and after a master restart write to the
    same object.
    """
    return f"private/{attempt.job}/{attempt.task}.{attempt.master}.{attempt.number}"


@mutant("MR-S4", replaces="scheduling:next_task")
def barrier_stays_open(table: JobTable) -> Task | None:
    """The master keeps assigning reduce tasks while a lost map output is being re-created."""
    is_open = all(task.counters is not None for task in table.maps)
    return next((task for task in (table.tasks if is_open else table.maps) if task.is_idle), None)


@mutant("MR-S5")
class DeafToReducers(Master):
    """The master ignores OutputLost as long as the output's worker sends heartbeats."""

    def on_output_lost(self, lost: p.OutputLost, worker: Address) -> None:
        self.renew_worker_lease(worker)
        self.send(worker, p.Noted(lost.attempt, accepted=False))


@mutant("MR-S5", kind="cost")
class BadNewsIsNoNews(Master):
    """The master does not renew a worker's lease when the worker reports a failure."""

    is_deaf: bool = False

    def renew_worker_lease(self, worker: Address) -> None:
        if not self.is_deaf:
            super().renew_worker_lease(worker)

    def on_attempt_failed(self, failed: p.AttemptFailed, worker: Address) -> None:
        self.is_deaf = True
        super().on_attempt_failed(failed, worker)
        self.is_deaf = False


@mutant("MR-L1")
class NoLeasesForOldHolders(Master):
    """A restarted master starts leases only for workers that contact it, so it does not detect that a holder of map
    output has failed.
    """

    def on_start(self) -> None:
        super().on_start()
        for table in self.tables.values():
            for task in table.maps:
                if task.accepted is not None:
                    self.cancel_timer(WorkerSilent(task.accepted.holder))


@mutant("MR-S5", kind="cost")
class AbandonsAnything(Worker):
    """The worker stops its current attempt on any ``Abandon``, even one that names a different attempt."""

    def on_abandon(self, abandon: p.Abandon, master: Address) -> None:
        super().on_abandon(p.Abandon(self.order.attempt) if self.order else abandon, master)


@mutant("MR-S5", kind="cost")
class SilentAfterAnyAbandon(Worker):
    """After an ``Abandon`` for an earlier attempt, the worker stops sending heartbeats for its current attempt."""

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
    """The worker never asks for work again after it abandons an attempt."""

    def on_abandon(self, abandon: p.Abandon, master: Address) -> None:
        if self.order is not None and self.order.attempt == abandon.attempt:
            if self.job is not None:
                self.cancel_job(self.job)
            self.clear_assignment()


@mutant("MR-L1")
class ReportsToTheDead(Worker):
    """The worker keeps sending its report to a failed master, and never switches to the next one."""

    def ask(self) -> None:
        if not self.reports:
            super().ask()


@mutant("MR-L1")
class PatienceIsUsedUp(Worker):
    """The worker never resets its retry count, so it eventually switches masters before any reply can arrive."""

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


@mutant("MR-S5", kind="cost")
class HardCodedLease(Master):
    """The master presumes a worker dead after 200 ms, regardless of ``config.lease``."""

    def renew_worker_lease(self, worker: Address) -> None:
        if self.config.lease is not None:
            self.set_timer(WorkerSilent(worker), 200_000)


@mutant("MR-S5", kind="cost")
class LeasesByTheWallClock(Master):
    """The master checks workers' leases against the wall clock, so a forward jump expires all of them."""

    last_contact: dict[Address, int]

    def on_start(self) -> None:
        self.last_contact = {}
        super().on_start()

    def renew_worker_lease(self, worker: Address) -> None:
        now, lease = self.now(), self.config.lease
        for other, contact in list(self.last_contact.items()):
            if lease is not None and now - contact > 2 * lease:
                del self.last_contact[other]
                self.on_worker_silent(WorkerSilent(other))
        self.last_contact[worker] = now
        super().renew_worker_lease(worker)


@mutant("MR-S5", kind="cost")
class AbandonsByTask(Worker):
    """The worker matches ``Abandon`` by task, so a delayed one stops a newer attempt of that task."""

    def on_abandon(self, abandon: p.Abandon, master: Address) -> None:
        if self.order is not None:
            mine, named = self.order.attempt, abandon.attempt
            if (mine.job, mine.phase, mine.task) == (named.job, named.phase, named.task):
                super().on_abandon(p.Abandon(mine), master)


@mutant("MR-S5", kind="cost")
class AbandonsAnyShuffle(Worker):
    """During the shuffle, the worker does not check which attempt an ``Abandon`` names."""

    def on_abandon(self, abandon: p.Abandon, master: Address) -> None:
        attempt = self.fetching.order.attempt if self.fetching else abandon.attempt
        super().on_abandon(p.Abandon(attempt), master)


@mutant("MR-S4")
class PieceOfAnyAttempt(Worker):
    """The reducer matches a piece by its map task, so it accepts a delayed piece of an output that was replaced."""

    def on_piece(self, piece: p.Piece, holder: Address) -> None:
        for source in self.fetching.missing if self.fetching else ():
            wanted = source.output.attempt
            if (wanted.job, wanted.task) == (piece.output.job, piece.output.task):
                piece = structs.replace(piece, output=wanted)
        super().on_piece(piece, holder)


@mutant("MR-S5", kind="cost")
class AnyGoneEndsTheShuffle(Worker):
    """The reducer gives up on any ``Gone``, even a delayed one about an output that it does not need."""

    def on_gone(self, gone: p.Gone, holder: Address) -> None:
        if self.fetching is not None:
            self.report(p.OutputLost(self.fetching.order.attempt, gone.output))


@mutant("MR-S5", kind="cost")
class StaleAskIsNoSignOfLife(Master):
    """The master ignores an outdated ``Ask`` before it renews the worker's lease."""

    def on_ask(self, ask: p.Ask, worker: Address) -> None:
        last = self.last_replies.get(worker)
        if last is None or ask.request >= last.request:
            super().on_ask(ask, worker)


@mutant("MR-L1")
class IgnoresLateLosses(Master):
    """The master does not acknowledge ``OutputLost`` for a finished job, so that worker never asks for work again."""

    def on_output_lost(self, lost: p.OutputLost, worker: Address) -> None:
        if self.table_of(lost.attempt) is not None:
            super().on_output_lost(lost, worker)
