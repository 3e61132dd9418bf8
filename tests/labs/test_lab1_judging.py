"""The lab 1 judges accept unusual but correct implementations, and the scenarios reach the required situations."""

from __future__ import annotations

from collections.abc import Callable
from statistics import mean, median
from typing import Any

import pytest

from distlab.grade.lab import Lab
from distlab.grade.runs.perform import perform
from distlab.grade.solution import load_solution
from tests.labs.variants import graded, missed
from tests.sizes import size

# -- unusual, and right -----------------------------------------------------------------------------------------------


def only_workers_have_leases(base: Any) -> Any:
    """Use leases only for workers, not for attempts, because a live worker completes its assignments."""

    class Master(base):  # type: ignore[misc]
        def renew_attempt_lease(self, attempt: Any) -> None:
            pass

    return Master


def starts_with_an_empty_disk(base: Any) -> Any:
    """Discard the worker's local files on restart, as if the machine had been reassigned."""

    class Worker(base):  # type: ignore[misc]
        def on_start(self) -> None:
            for path in self.disk.files():
                if path != "incarnations":
                    self.disk.delete(path)
            super().on_start()

    return Worker


def waits_for_the_lease(base: Any) -> Any:
    """Leave a restarted worker's old assignments in progress until the lease expires."""

    class Master(base):  # type: ignore[misc]
        def forget_attempts_of(self, worker: Any) -> None:
            pass

    return Master


def looks_before_it_commits(base: Any) -> Any:
    """Check whether the output name exists before committing, so that the store rarely rejects a commit."""
    from labs.lab1_mapreduce.protocol import part_key, private_key

    def commit(store: Any, attempt: Any) -> bool:
        if store.exists(part_key(attempt.job, attempt.task)):
            store.delete(private_key(attempt))
            return False
        return bool(base(store, attempt))

    return commit


def puts_it_there(base: Any) -> Any:
    """Write the whole output under its final name if that name is free, without a rename."""
    from labs.lab1_mapreduce.protocol import part_key, private_key

    def commit(store: Any, attempt: Any) -> bool:
        text = store.get(private_key(attempt))
        store.delete(private_key(attempt))
        return bool(store.put_if_absent(part_key(attempt.job, attempt.task), text))

    return commit


def asks_steadily(base: Any) -> Any:
    """Repeats requests for pieces at even intervals."""

    def wanted(shuffle: Any, fetches: int, piece: int, retry: int, now: int) -> Any:
        for source in shuffle.missing:
            source.wait = 0
        return base(shuffle, fetches, piece, 2 * retry, now)

    return wanted


def last_first(base: Any) -> Any:
    """Hands out the last idle task first."""

    def next_task(table: Any) -> Any:
        tasks = table.reduces if table.all_maps_completed else table.maps
        return next((task for task in reversed(tasks) if task.is_idle), None)

    return next_task


def never_adopts(base: Any) -> Any:
    """After a restart, abandon the previous incarnation's attempts and rerun their tasks."""
    from labs.lab1_mapreduce.protocol import Heartbeat

    class Master(base):  # type: ignore[misc]
        def on_heartbeat(self, beat: Heartbeat, worker: Any) -> None:
            if beat.attempt is not None and beat.attempt.epoch != self.epoch:
                self.renew_worker_lease(worker)
                return
            super().on_heartbeat(beat, worker)

    return Master


def slower_than_the_median(_: Any) -> Any:
    """Start a backup for an attempt that exceeds the median task duration, instead of 1.5 times the median."""
    return lambda table, worker, now, factor: oldest_beyond(table, worker, now, median, 1.0, 0)


def when_three_quarters_are_done(_: Any) -> Any:
    """Start no backups until three quarters of the tasks are done, as Spark does."""
    return lambda table, worker, now, factor: oldest_beyond(table, worker, now, median, 1.5, 0.75)


def twice_the_mean(_: Any) -> Any:
    """Compare with the mean duration, which a single slow task increases."""
    return lambda table, worker, now, factor: oldest_beyond(table, worker, now, mean, 2.0, 0)


def oldest_beyond(
    table: Any, worker: Any, now: int, usual: Any, factor: float, share: float
) -> Any:
    """Return the longest-running task of another worker, if it has taken ``factor`` times the usual duration."""
    tasks = table.reduces if table.all_maps_completed else table.maps
    took = [task.took for task in tasks if task.took is not None]
    if not took or len(took) < share * len(tasks):
        return None
    alone = [(next(iter(task.running.values())), task) for task in tasks if len(task.running) == 1]
    late = [(now - run.since, task) for run, task in alone if run.worker != worker]
    age, oldest = max(late, key=lambda pair: pair[0], default=(0, None))
    return oldest if age > factor * usual(took) else None


RIGHT: dict[str, tuple[str, str, Callable[[Any], Any]]] = {
    "only workers have leases": ("C", "master:Master", only_workers_have_leases),
    "starts with an empty disk": ("C", "worker:Worker", starts_with_an_empty_disk),
    "looks before it commits": ("C", "commit:commit", looks_before_it_commits),
    "puts it there": ("C", "commit:commit", puts_it_there),
    "asks steadily": ("B", "shuffle:due_requests", asks_steadily),
    "last task first": ("C", "scheduling:next_task", last_first),
    "never adopts": ("E", "master:Master", never_adopts),
    "slower than the median": ("D", "backup:straggler", slower_than_the_median),
    "when three quarters are done": ("D", "backup:straggler", when_three_quarters_are_done),
    "twice the mean": ("D", "backup:straggler", twice_the_mean),
}


SEEN_BY_SCHEDULES = ("MR-S2", "MR-S3")
"""Fixed schedules exercise these promises, so the result does not depend on the number of random scenarios."""


@pytest.mark.parametrize("name", RIGHT)
def test_unusual_correct_implementations_pass(lab: Lab, name: str) -> None:
    result = graded(lab, *RIGHT[name], runs=size(5, 30))
    broken = {p.code: p.broken.reason for p in result.promises if p.broken is not None}
    assert broken == {}
    unseen = {p.code: p.unseen for p in result.promises if p.code in SEEN_BY_SCHEDULES and p.unseen}
    assert unseen == {}


# -- the judges -------------------------------------------------------------------------------------------------------


def test_a_unit_test_says_shortly_what_it_expected_and_what_it_got(lab: Lab) -> None:
    part = lab.part("A")
    load_solution(lab, part, "reference")
    names = [
        mutant.name for mutant in lab.mutants() if mutant.part == "A" and not mutant.fails_with
    ]
    broken = 0
    for name in names[::3]:
        solution = load_solution(lab, part, f"mutant:{name}")
        for unit_test in (
            unit_test for promise in part.promises for unit_test in promise.unit_tests
        ):
            assert f"{unit_test.module}.py" in {
                file.name for file in solution.folders[0].glob("*.py")
            }
            with solution.limited():
                verdict = unit_test.check(solution)
            if verdict.is_broken:
                broken += 1
                assert verdict.expected, (name, unit_test.name)
                assert verdict.got, (name, unit_test.name)
                assert max(len(verdict.reason), len(verdict.expected), len(verdict.got)) < 240, name
    assert broken >= 5


def test_a_straggler_matters_without_backups(lab: Lab) -> None:
    part = lab.part("D")
    solution = load_solution(lab, part, "reference")
    (slow,) = [d for d in part.schedules if d.name == "one worker is ten times slower"]
    run = perform(part, solution, slow.scenario).run
    assert run is not None
    assert run.notes["without backups"]() > 2 * run.notes["baseline"]


@pytest.mark.parametrize(
    ("replaces", "change"),
    [("worker:Worker", starts_with_an_empty_disk), ("master:Master", waits_for_the_lease)],
)
def test_a_kill_is_expensive_if_earlier_parts_are_wasteful(
    lab: Lab, replaces: str, change: Callable[[Any], Any]
) -> None:
    """Part 1C allows both behaviors, so they are not mutants. Part 1D exposes them when it runs on a student's own
    parts.
    """
    assert "MR-L4" in missed(graded(lab, "D", replaces, change, runs=0))
