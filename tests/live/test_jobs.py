"""Each job runs in a process separate from its node."""

import os
import signal

import pytest

from distlab.core import MS, SECOND, Fail, Ok
from distlab.faults import At, Crash, Doing, Fault, Plan, SlowNode
from distlab.live import Live
from distlab.trace import EVERYTHING, Kind
from tests.live.helpers import (
    COUNTER,
    MINUTE,
    ask,
    eventually,
    probe,
    processes,
    restart,
)
from tests.programs import counter

pytestmark = pytest.mark.system


def disk(live: Live) -> list[str]:
    folder = live.folder / "nodes" / "counter" / "disk"
    return sorted(str(p.relative_to(folder)) for p in folder.rglob("*") if p.is_file())


def test_a_job_returns_a_value_of_its_class_and_shares_files_and_store_with_its_node() -> None:
    with Live(COUNTER, record=EVERYTHING) as live:
        assert ask(live, "counter", counter.Add(100)) == Ok(counter.Sum(100, 4950))
        assert disk(live) == ["sums/100"]
        assert live.store["sum/100"] == b"4950"
        assert "[count] done n=100" in live.log("counter")
    job, end = live.trace.of(Kind.JOB, Kind.JOB_END)
    assert end.cause == job.id
    kinds = {e.kind for e in live.trace.events if e.cause == job.id}
    assert kinds == {Kind.WRITE, Kind.SYNC, Kind.STORE, Kind.LOG, Kind.JOB_END}


def test_a_job_that_raises_has_failed_and_says_how_far_it_got() -> None:
    with Live(COUNTER) as live:
        assert ask(live, "counter", counter.Add(10, bad=7)) == Fail("ValueError: 7 is bad at 6")
        assert ask(live, "counter", counter.Add(10, bad=0)) == Fail("ValueError: 0 is bad at None")
        assert live.failures == []


def test_the_nodes_heartbeats_go_on_while_a_job_computes() -> None:
    with Live(COUNTER) as live:
        job = live.call("counter", counter.Begin())
        assert live.wait(lambda: disk(live) == ["forever"])
        beats = probe(live, "counter")
        assert live.wait(lambda: live.probes().get("counter", 0) > beats + 20)
        assert job.outcome is None


def test_a_cancelled_job_does_nothing_more_and_reports_nothing() -> None:
    with Live(COUNTER) as live:
        begin = live.call("counter", counter.Begin())
        assert live.wait(lambda: disk(live) == ["forever"])
        group = live.pid("counter")
        assert group is not None
        assert len(processes(group)) == 3, "the node, the host of its jobs, and the job"
        assert ask(live, "counter", counter.End()) == Ok()
        assert len(processes(group)) == 2
        assert begin.outcome is None
    assert not list(live.trace.of(Kind.JOB_END))


def test_a_job_can_be_cancelled_that_has_just_ended() -> None:
    with Live(COUNTER) as live:
        live.call("counter", counter.Begin())
        assert live.wait(lambda: disk(live) == ["forever"])
        group = live.pid("counter")
        assert group is not None
        rows = processes(group)
        job = next(row for row in rows if row.pid not in {other.parent for other in rows})
        os.kill(job.parent, signal.SIGSTOP)  # the parent would report the job's exit
        os.kill(job.pid, signal.SIGKILL)
        beats = probe(live, "counter")
        assert live.wait(lambda: live.probes().get("counter", 0) > beats + 20)
        end = live.call("counter", counter.End())
        assert live.wait(lambda: "counter" not in live.probes(100 * MS)), "it waits for the burial"
        os.kill(job.parent, signal.SIGCONT)
        assert live.wait(lambda: end.outcome is not None)
        assert end.outcome == Ok()


def test_a_job_that_ends_while_it_is_being_canceled_prints_no_error() -> None:
    with Live(COUNTER) as live:
        live.call("counter", counter.Wait())
        group = live.pid("counter")
        assert eventually(lambda: len(processes(group)) == 3)
        rows = processes(group)
        job = next(row for row in rows if row.pid not in {other.parent for other in rows})
        os.kill(job.parent, signal.SIGSTOP)  # the parent would kill the job
        end = live.call("counter", counter.EndAll())
        assert live.wait(lambda: "counter" not in live.probes(100 * MS))
        (live.folder / "nodes/counter/disk/go").touch()
        assert eventually(lambda: job.pid not in {row.pid for row in processes(group)})
        os.kill(job.parent, signal.SIGCONT)
        assert live.wait(lambda: end.outcome is not None)
        assert not (live.folder / "errors").read_text()


def test_jobs_can_be_cancelled_together_that_have_just_ended() -> None:
    with Live(COUNTER) as live:
        for n in range(3):
            live.call("counter", counter.Add((1 << 40) + n))
        group = live.pid("counter")
        assert group is not None
        assert eventually(lambda: len(processes(group)) == 5)
        rows = processes(group)
        jobs = [row for row in rows if row.pid not in {other.parent for other in rows}]
        os.kill(jobs[0].parent, signal.SIGSTOP)  # the parent would report the jobs' exits
        for job in jobs:
            os.kill(job.pid, signal.SIGKILL)
        end = live.call("counter", counter.EndAll())
        assert live.wait(lambda: "counter" not in live.probes(100 * MS)), "it waits for a burial"
        os.kill(jobs[0].parent, signal.SIGCONT)
        assert live.wait(lambda: end.outcome is not None)
        assert ask(live, "counter", counter.Add(3)) == Ok(counter.Sum(3, 3))
    assert len(list(live.trace.of(Kind.JOB_END))) == 1, "canceled jobs must not be reported"


def test_a_canceled_job_writes_nothing_more() -> None:
    with Live(COUNTER) as live:
        file = live.folder / "nodes" / "counter" / "disk" / "scribbles"
        for _ in range(10):
            assert ask(live, "counter", counter.StartScribbling()) == Ok()
            before = file.stat().st_size if file.exists() else 0
            assert live.wait(lambda size=before: file.exists() and file.stat().st_size > size)  # type: ignore[misc]
            outcome = ask(live, "counter", counter.StopScribbling())
            assert outcome == Ok(file.stat().st_size)


def test_a_job_that_takes_more_than_its_allowance_fails_alone() -> None:
    with Live(COUNTER) as live:
        calls = [
            live.call("counter", take)
            for take in (counter.Take(100), counter.Take(400), counter.Take(1, seconds=60))
        ]
        assert live.wait(lambda: all(call.outcome is not None for call in calls))
        assert live.incarnation("counter") == 0
    assert [call.outcome for call in calls] == [
        Ok(100),
        Fail("MemoryError at None"),
        Fail(f"killed by signal {signal.SIGXCPU:d} at None"),
    ]


def test_a_job_pauses_with_its_node() -> None:
    with Live(COUNTER) as live:
        live.call("counter", counter.Begin())
        assert live.wait(lambda: disk(live) == ["forever"])
        group = live.pid("counter")
        assert group is not None
        live.pause("counter", 60 * SECOND)
        assert eventually(lambda: [row.state[0] for row in processes(group)] == ["T"] * 3)


def test_jobs_of_a_slow_node_are_slow() -> None:
    slow = Plan((Fault(At(0), SlowNode("counter", MINUTE, cost=0, factor=2000)),))
    with Live(COUNTER, slow) as live:
        assert ask(live, "counter", counter.Add(200)) == Ok(counter.Sum(200, 19900))
    start, end = live.trace.of(Kind.JOB, Kind.JOB_END)
    assert end.time - start.time > 200 * MS, "200 steps of a microsecond or two"


def test_a_job_dies_with_its_node() -> None:
    with Live(COUNTER) as live:
        live.call("counter", counter.Begin())
        assert live.wait(lambda: disk(live) == ["forever"])
        group = live.pid("counter")
        assert group is not None
        restart(live, "counter")
        assert processes(group) == [], "all of it is gone before the next one begins"
        assert ask(live, "counter", counter.Add(3)) == Ok(counter.Sum(3, 3))


def test_a_node_can_be_brought_down_right_before_its_jobs_commit() -> None:
    plan = Plan((Fault(Doing("counter", "store", "sum/"), Crash("counter", restart_after=0)),))
    with Live(COUNTER, plan) as live:
        live.call("counter", counter.Add(5))
        assert live.wait(lambda: live.incarnation("counter") == 1 and live.is_up("counter"))
        assert disk(live) == ["sums/5"]
        assert dict(live.store) == {}
        assert ask(live, "counter", counter.Add(6)) == Ok(counter.Sum(6, 15))


def test_many_jobs_run_at_once() -> None:
    with Live(COUNTER) as live:
        calls = [live.call("counter", counter.Add(n)) for n in range(1, 41)]
        assert live.wait(lambda: all(call.outcome is not None for call in calls))
        assert [call.outcome for call in calls] == [
            Ok(counter.Sum(n, n * (n - 1) // 2)) for n in range(1, 41)
        ]
        group = live.pid("counter")
        assert group is not None
        assert eventually(lambda: len(processes(group)) == 2)
