"""Lab 1's map and reduce tasks, adapted to run in containers. Given.

In lab 1, workers are long-lived and fetch map output from each other. Here each task has its own container, which
is gone by the time a reducer needs the output. Map output therefore goes to the shared store, which acts as a
*remote shuffle service*. A finished map task survives the crash of its node, but each byte is transferred twice.

Lab 1's ``MapAttempt`` and ``ReduceAttempt`` do the actual work. A task may run twice concurrently if its first
container is wrongly reported as lost. The first attempt that commits to the store wins.

The store holds these objects:

* ``jobs/<job>``: the job and its input splits.
* ``attempts/<job>/<task>/<number>``: the start of an attempt, and with the suffix ``.error``, its exception.
* ``failed/<job>``: the reason why the job was given up.
* ``shuffle/<job>/<map>``: the winning attempt of a map task, with its output sizes and counters.
* ``private/<attempt>/<part>``: one partition of a map attempt's output.
* ``out/<job>/part-<reduce>``: the output of a finished reduce task, as in lab 1.
* ``out/<job>/_OUTCOME``: the record of a finished job, as in lab 1.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from msgspec import Struct

from distlab.core import JobContext, Steps, Store
from distlab.core.codec import decoder, encode
from labs.lab1_mapreduce.attempts import MapAttempt, ReduceAttempt
from labs.lab1_mapreduce.protocol import (
    NO_RECORD,
    Attempt,
    JobSpec,
    Limits,
    MapDone,
    RunMap,
    Split,
    part_key,
    private_key,
)
from labs.lab3_scheduler.cluster import Lease

MAP, REDUCE = "map", "reduce"
"""The names of the two commands. A command has the form ``("map", job, task number)``."""
PIECE = 1 << 20
"""The number of bytes that are copied at a time."""
MAX_ATTEMPTS = 6


class CutJob(Struct, frozen=True):
    """A job and the input split of each of its map tasks."""

    spec: JobSpec
    splits: tuple[Split, ...]


# -- objects in the store ---------------------------------------------------------------------------------------------


def job_key(job: str) -> str:
    return f"jobs/{job}"


def map_key(job: str, task: int) -> str:
    return f"shuffle/{job}/{task:05}"


def failure_key(job: str) -> str:
    return f"failed/{job}"


def cut_job(store: Store, spec: JobSpec) -> CutJob:
    """Return the job with its input splits, which are computed and stored when the job is first submitted."""
    from labs.lab1_mapreduce import scheduling  # This is your module from part 1B.

    if not store.exists(job_key(spec.name)):
        store.put_if_absent(
            job_key(spec.name), encode(CutJob(spec, tuple(scheduling.cut(store, spec))))
        )
    return read_job(store, spec.name)


def read_job(store: Store, job: str) -> CutJob:
    found: CutJob = decoder(CutJob).decode(store.get(job_key(job)))
    return found


def read_map(store: Store, job: str, task: int) -> MapDone:
    """Return the record of the map task's winning attempt."""
    found: MapDone = decoder(MapDone).decode(store.get(map_key(job, task)))
    return found


def open_tasks(store: Store, job: CutJob) -> tuple[str, list[int]]:
    """Return the current phase and its unfinished tasks. The list is empty if the job has finished."""
    name = job.spec.name
    done = set(store.keys(f"shuffle/{name}/"))
    maps = [task for task in range(len(job.splits)) if map_key(name, task) not in done]
    if maps:
        return MAP, maps
    done = set(store.keys(f"out/{name}/"))
    return REDUCE, [task for task in range(job.spec.reduces) if part_key(name, task) not in done]


def counted(store: Store, job: CutJob) -> tuple[tuple[str, int], ...]:
    """Return the job's counters, summed over the winning map attempts."""
    sums: Counter[str] = Counter()
    for task in range(len(job.splits)):
        sums.update(dict(read_map(store, job.spec.name, task).counters))
    return tuple(sorted(sums.items()))


# -- tasks ------------------------------------------------------------------------------------------------------------


def run(command: tuple[str, ...], lease: Lease, io: JobContext) -> Steps:
    """Run one map or reduce task of a stored job.

    The ApplicationMaster retries a failed container forever. After the last attempt, the container therefore
    records the job's failure, and ends normally.
    """
    phase, name, task = command
    claim = _claim_attempt(io.store, name, f"{phase}-{task}")
    if claim is None:
        return
    # Container IDs are never reused, so this attempt's name is unique.
    attempt = Attempt(
        name,
        "map" if phase == MAP else "reduce",
        int(task),
        lease.app,
        lease.epoch,
        lease.container,
    )
    memory = lease.resources.memory << 20
    limits = Limits(batch=1 << 20, memory=memory // 8, ways=64)
    try:
        yield from run_attempt(attempt, limits, io)
    except Exception as error:
        reason = f"{type(error).__name__}: {error}"[:500]
        io.store.put_if_absent(f"{claim}.error", reason.encode(errors="replace"))
        raise


def _claim_attempt(store: Store, job: str, task: str) -> str | None:
    """Return the key of the task's next attempt, or None if the job has failed."""
    if store.exists(failure_key(job)):
        return None
    error = b"its container was killed or lost"
    for number in range(MAX_ATTEMPTS):
        key = f"attempts/{job}/{task}/{number + 1}"
        if store.put_if_absent(key, b""):
            return key
        if store.exists(f"{key}.error"):
            error = store.get(f"{key}.error")
    store.put_if_absent(failure_key(job), f"{task} failed {MAX_ATTEMPTS} times: ".encode() + error)
    return None


def run_attempt(attempt: Attempt, limits: Limits, io: JobContext) -> Steps:
    job = read_job(io.store, attempt.job)
    if attempt.phase == MAP:
        yield from _map(job, attempt, limits, io)
    else:
        yield from _reduce(job, attempt, limits, io)
    for path in io.disk.files(f"{attempt.path}/"):
        io.disk.delete(path)


def _map(job: CutJob, attempt: Attempt, limits: Limits, io: JobContext) -> Steps:
    order = RunMap((0, 0), attempt, job.spec, job.splits[attempt.task])
    result = yield from MapAttempt(order, limits).run(io)
    for part, size in enumerate(result.sizes):
        for start in range(0, size, PIECE):
            io.store.append(
                f"{private_key(attempt)}/{part}",
                io.disk.read(f"{attempt.path}/{part}", start, PIECE),
            )
            yield NO_RECORD
    done = MapDone(attempt, result.sizes, result.counters)
    if not io.store.put_if_absent(map_key(job.spec.name, attempt.task), encode(done)):
        for key in io.store.keys(f"{private_key(attempt)}/"):
            io.store.delete(key)


def _reduce(job: CutJob, attempt: Attempt, limits: Limits, io: JobContext) -> Steps:
    files = []
    for task in range(len(job.splits)):
        files.append(f"{attempt.path}/{task}")
        io.disk.append(files[-1], b"")
        for piece in _pieces(io.store, read_map(io.store, job.spec.name, task), attempt.task):
            io.disk.append(files[-1], piece)
            yield NO_RECORD
    yield from ReduceAttempt(attempt, job.spec, tuple(files), limits).run(io)


def _pieces(store: Store, output: MapDone, part: int) -> Iterator[bytes]:
    """Yield one partition of a map task's output, in pieces."""
    for start in range(0, output.sizes[part], PIECE):
        yield store.get(f"{private_key(output.attempt)}/{part}", start, PIECE)
