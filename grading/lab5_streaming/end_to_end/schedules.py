"""The hand-written schedules of part 5E. Each tests one failure case, but the first of each list is fault-free."""

from __future__ import annotations

from typing import Any

from distlab.core import MS
from distlab.faults import At, Crash, Delay, Doing, Drop, Fault, Noise, Nth, Plan
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import named
from grading.lab5_streaming.end_to_end.cluster import downtime_of


def partition(
    number: int,
    *,
    history: int = 0,
    log: int = 0,
    overlap: int = 0,
    at: int = 0,
    pace: int = 4,
    export: int = 0,
) -> list[list[Any]]:
    """Return the rows of one partition: ``history`` historical records, then ``log`` records that are only in the
    log.

    The log also repeats the last ``overlap`` records of the history. The history grows by one record every
    ``export`` ms from the start of the run. The log grows by one record every ``pace`` ms, starting at ``at`` ms.
    """
    first = 1000 * (number + 1)

    def row(at: int, shelf: str, n: int) -> list[Any]:
        return [at, shelf, number, 3 * n + number, first + n]

    rows = [row(n * export, "history", n) for n in range(history)]
    if history:
        rows.append([history * export, "history", number, None, 0])
    at = max(at, history * export)
    rows += [row(0, "log", n) for n in range(max(0, history - overlap), history)]
    rows += [row(at + pace * n, "log", history + n) for n in range(log)]
    return rows


def scenario(
    *partitions: list[list[Any]],
    faults: tuple[Fault, ...] = (),
    noise: Noise | None = None,
    chains: int = 1,
    bounded: bool = False,
    faults_begin_by: int = 400 * MS,
) -> Scenario:
    rows = sorted((row for rows in partitions for row in rows), key=lambda row: row[0])
    shape = {"chains": chains, "bounded": bounded, "rows": rows}
    heal_at = faults_begin_by + downtime_of(Plan(faults)) if faults else None
    return Scenario((), Plan(faults, heal_at), noise or Noise(), shape)


schedule = named(scenario)


LOG = partition(0, log=40)


def load(records: int) -> Scenario:
    """Return a fault-free workload with ``5 * records`` records in one log partition."""
    return scenario(partition(0, log=5 * records, pace=1))


def dies(chain: str, n: int, what: str = "", back: int = 100) -> Fault:
    """Return a fault that crashes the chain for ``back`` ms, just before its n-th store operation that matches
    ``what``.
    """
    return Fault(Doing(chain, "store", what, n), Crash(chain, back * MS))


SINKS = (
    schedule("one log, no faults", "there are no faults", partition(0, log=3)),
    schedule(
        "two chains, four logs",
        "the chains share checkpoints, but each has its own transactions",
        *(partition(n, log=20, pace=3 + n) for n in range(4)),
        chains=2,
    ),
    *(
        schedule(
            f"the chain crashes before step {n}",
            "all earlier steps have taken effect, and no later one has",
            LOG,
            faults=(dies("chain-0", n),),
        )
        for n in range(1, 30, 2)
    ),
    schedule(
        "the sink crashes before it commits",
        "the checkpoint has completed, so the restarted sink must commit the transaction",
        LOG,
        faults=(dies("chain-0", 1, "tx/committed/"),),
    ),
    schedule(
        "the sink crashes before it commits and stays down",
        "the prepared transaction must survive several checkpoint intervals",
        LOG,
        faults=(dies("chain-0", 1, "tx/committed/", back=400),),
    ),
    schedule(
        "the sink crashes before it commits and is down for over two checkpoint intervals",
        "the transaction timeout must cover the maximum downtime",
        LOG,
        faults=(dies("chain-0", 1, "tx/committed/", back=700),),
    ),
    schedule(
        "the sink crashes again during recovery",
        "the restore is interrupted and must be safe to repeat",
        LOG,
        faults=(dies("chain-0", 2, "tx/committed/"), dies("chain-0", 3, "tx/committed/")),
    ),
    schedule(
        "a completion notification is lost",
        "the next notification must commit both transactions",
        LOG,
        faults=(Fault(Nth("coordinator", "chain-0", 1, "Completed"), Drop()),),
    ),
    schedule(
        "a completion notification is lost and the job runs on",
        "one lost notification must not delay all later commits",
        partition(0, log=100),
        faults=(Fault(Nth("coordinator", "chain-0", 1, "Completed"), Drop()),),
    ),
    schedule(
        "five completion notifications are lost while the input pauses",
        "the sink must catch up even if no records arrive",
        partition(0, log=2, pace=380),
        faults=tuple(
            Fault(Nth("coordinator", "chain-0", n, "Completed"), Drop()) for n in range(1, 6)
        ),
    ),
    schedule(
        "a completion notification is lost and the sink crashes",
        "two checkpoints have completed, but neither transaction is committed",
        LOG,
        faults=(
            Fault(Nth("coordinator", "chain-0", 2, "Completed"), Drop()),
            dies("chain-0", 2, "tx/committed/"),
        ),
    ),
    schedule(
        "five completion notifications are lost and the sink crashes",
        "the snapshot must list every pending transaction",
        LOG,
        faults=(
            *(Fault(Nth("coordinator", "chain-0", n, "Completed"), Drop()) for n in range(1, 6)),
            Fault(At(250 * MS), Crash("chain-0", 10 * MS)),
        ),
    ),
    schedule(
        "chain 1 crashes in a job that also has a chain 10",
        "the prefix '1' matches the transactions of other chains, but '1-' does not",
        partition(1, log=20),
        partition(10, log=20),
        chains=11,
        faults=(Fault(At(60 * MS), Crash("chain-1", 10 * MS)),),
    ),
    schedule(
        "another chain misses a checkpoint",
        "one checkpoint never completes, so the next must cover both transactions",
        partition(0, log=30),
        partition(1, log=30),
        chains=2,
        faults=(Fault(Nth("coordinator", "chain-1", 2, "Trigger"), Drop()),),
    ),
    schedule(
        "another chain misses a checkpoint and this one crashes",
        "the prepared transaction belongs to no completed checkpoint",
        partition(0, log=30),
        partition(1, log=30),
        chains=2,
        faults=(
            Fault(Nth("coordinator", "chain-1", 2, "Trigger"), Drop()),
            Fault(At(100 * MS), Crash("chain-0", 60 * MS)),
        ),
    ),
    schedule(
        "a completion notification arrives after the next checkpoint has started",
        "the newer checkpoint never completes",
        partition(0, log=30),
        partition(1, log=30),
        chains=2,
        faults=(
            Fault(Nth("coordinator", "chain-0", 1, "Completed"), Delay(5 * MS)),
            Fault(Nth("coordinator", "chain-1", 2, "Trigger"), Drop()),
            Fault(At(100 * MS), Crash("chain-0", 60 * MS)),
        ),
    ),
    schedule(
        "a completion notification arrives after two more checkpoints have started",
        "the two newer transactions must stay uncommitted",
        partition(0, log=40),
        faults=(
            Fault(Nth("coordinator", "chain-0", 1, "Completed"), Delay(50 * MS)),
            Fault(Nth("coordinator", "chain-0", 2, "Completed"), Drop()),
        ),
    ),
    schedule(
        "the input is bounded",
        "the last records must be committed by a checkpoint after the end of the input",
        partition(0, history=22),
        bounded=True,
    ),
    schedule(
        "the input is bounded and the chain crashes before any checkpoint",
        "the whole input is read again",
        partition(0, history=22),
        bounded=True,
        faults=(Fault(At(30 * MS), Crash("chain-0", 20 * MS)),),
    ),
    schedule(
        "the chain crashes at the end of a bounded input",
        "the last records are not committed yet",
        partition(0, history=22),
        bounded=True,
        faults=(Fault(At(60 * MS), Crash("chain-0", 50 * MS)),),
    ),
    schedule(
        "the input ends after a barrier and the chain crashes before that checkpoint completes",
        "the restarted chain resumes from the previous checkpoint, not from the barrier",
        partition(0, history=18, export=5),
        bounded=True,
        faults=(Fault(At(100 * MS), Crash("chain-0", 5 * MS)),),
    ),
)

SOURCES = (
    schedule("a log without a history", "there are no faults", partition(0, log=20)),
    schedule(
        "a history followed by a log",
        "the source must switch to the log after the history",
        partition(0, history=10, log=20),
    ),
    schedule(
        "the history pauses",
        "a silent history has not ended, whatever the logs of other partitions do",
        partition(0, log=2),
        [row for row in partition(1, history=12, log=9, export=20) if not 60 <= row[0] < 180],
        partition(2, log=2),
    ),
    schedule(
        "the log overlaps the history",
        "some records are in both",
        partition(0, history=10, log=20, overlap=4),
        partition(1, history=7, log=9, overlap=7),
    ),
    schedule(
        "the log continues one time unit after the history",
        "the source must not skip the timestamp right after the last history record",
        partition(0, history=4),
        [[0, "log", 0, 10 + n, 1004 + n] for n in range(5)],
    ),
    schedule(
        "the history is still being written",
        "an empty read does not mean that the history has ended",
        partition(0, history=12, log=12, overlap=2, export=9),
    ),
    schedule(
        "the log grows while the history is read",
        "the source must enter the log after the last history record, not at the log's end",
        partition(0, history=30, log=0, export=3),
        [[20 + n, "log", 0, 3 * (30 + n), 1030 + n] for n in range(20)],
    ),
    *(
        schedule(
            f"the chain crashes at {at} ms",
            "the crash comes before, during or after the switch to the log",
            partition(0, history=16, log=40, overlap=3, export=5),
            partition(1, log=30),
            faults=(Fault(At(at * MS), Crash("chain-0", 30 * MS)),),
        )
        for at in (30, 70, 85, 100, 130, 170, 230)
    ),
    schedule(
        "the chain crashes between the last history record and the closing of the history",
        "the timestamp of the last record must come from the checkpoint",
        [
            [150, *row[1:]] if row[3] is None else row
            for row in partition(0, history=10, log=20, overlap=4, at=150)
        ],
        faults=(Fault(At(100 * MS), Crash("chain-0", 20 * MS)),),
    ),
    schedule(
        "a checkpoint precedes the first poll after a restart and the chain crashes again",
        "the snapshot must contain the restored positions, even before any read",
        partition(0, history=4, log=12),
        faults=(
            Fault(At(100 * MS), Crash("chain-0", 21 * MS)),
            Fault(At(170 * MS), Crash("chain-0", 10 * MS)),
        ),
        noise=Noise(delay=(MS, MS)),  # The trigger sent at 120 ms arrives exactly at the restart.
    ),
    schedule(
        "a new partition appears",
        "the partition did not exist when the job started",
        partition(0, log=30),
        partition(1, log=10, at=90),
        partition(2, log=10, at=130),
        chains=2,
    ),
    schedule(
        "a new partition appears and the chain crashes",
        "the source must distinguish restored partitions from new ones",
        partition(0, log=50),
        partition(1, log=20, at=100),
        faults=(Fault(At(150 * MS), Crash("chain-0", 30 * MS)),),
    ),
    schedule(
        "a new partition with a history appears after a crash",
        "a restored source must keep discovering partitions",
        partition(0, log=50),
        [[row[0] + 200, *row[1:]] for row in partition(1, history=6, log=6, overlap=2)],
        faults=(Fault(At(100 * MS), Crash("chain-0", 30 * MS)),),
    ),
    schedule(
        "the log goes silent and then resumes",
        "the source must mark itself idle, and then active",
        partition(0, history=5, log=5),
        partition(0, log=0),
        [[140, "log", 0, 98, 1098], [250, "log", 0, 99, 1099]],
    ),
    schedule(
        "a new partition with a history appears while the source is idle",
        "a record from a history must also make the source active",
        partition(0, log=5),
        [[row[0] + 250, *row[1:]] for row in partition(1, history=9)],
    ),
    schedule(
        "more chains than partitions",
        "a chain without partitions must mark itself idle",
        partition(0, history=5, log=20),
        chains=2,
    ),
    schedule(
        "a bounded source has histories and a log",
        "one history ends early, and its log must not be read",
        partition(0, history=5, log=20),
        partition(1, history=20, export=5),
        bounded=True,
    ),
    schedule(
        "only a history", "the input is bounded", partition(0, history=21, export=4), bounded=True
    ),
)
