"""The test of the whole lab: a job with windows, keyed state and a sink runs in the simulator while nodes crash."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterator, Mapping
from random import Random
from typing import Any

from distlab.check import Verdict, broken, kept
from distlab.core import MS, SECOND
from distlab.core.cluster import Cluster
from distlab.faults import Crash, Doing, Fault, Noise, Plan
from distlab.grade.solution import Solution
from distlab.jobs import JobFile
from distlab.jobs.output import RESULTS
from distlab.sim import Simulation
from distlab.streams import State, Stream, WindowResult, read_jsonl, tumbling
from grading.lab5_streaming.own_job.cluster import COORDINATOR, RESTART_AFTER, SINK, members_of
from grading.lab5_streaming.own_job.sink import COMMITTED, FILES, committed_chunks
from grading.lab5_streaming.own_job.stages import Settings
from grading.lab5_streaming.own_job.task import JobTaskMixin

RUNS = 6
_DEADLINE = 30 * SECOND


def cluster_for(
    solution: Solution,
    settings: Settings,
    parallelism: int,
    store: Mapping[str, bytes],
    timeout: int = 5 * SECOND,
) -> Cluster:
    task = solution.extended(solution.module("barriers").BarrierTask, JobTaskMixin)
    coordinator = solution.module("coordinator").Coordinator
    return Cluster(members_of(settings, parallelism, task, coordinator, timeout), store)


def draw_crashes(random: Random, cluster: Cluster, count: int) -> tuple[Fault, ...]:
    """Return crashes that are tied to checkpoints, so that they strike whatever the solution's timing."""
    faults = []
    for node in random.choices(list(cluster.members), k=count):
        if node == COORDINATOR:
            when = Doing(node, "send", "Complete", random.randint(1, 3 * len(cluster.members)))
        else:
            when = Doing(node, "send", "Acknowledge", random.randint(1, 4))
        faults.append(Fault(when, Crash(node, RESTART_AFTER)))
    return tuple(faults)


def run_to_end(simulation: Simulation) -> dict[str, list[Any]] | None:
    """Return the values in each output file, or None if the job does not finish."""
    while simulation.time < _DEADLINE:
        simulation.run(until=simulation.time + 100 * MS)
        sink: Any = simulation.up[SINK].node if SINK in simulation.up else None
        if sink and sink.probe() and sink.probe().is_done:
            output: dict[str, list[Any]] = {name: [] for name in FILES}
            for chunk in committed_chunks(sink.store, sink.store.keys(COMMITTED)):
                text = sink.store.get(chunk.key, chunk.start, chunk.size)
                output[chunk.file] += map(json.loads, text.splitlines())
            return output
    return None


def job(seed: int) -> Stream[str]:
    clicks = read_jsonl(time="time", unit="s", max_delay=3).key_by(lambda click: click["page"])
    return clicks.window(tumbling(10)).count().process(_with_total, 0)


def _with_total(window: WindowResult[str, int], total: State[str, int]) -> Iterator[str]:
    total.value += window.value
    yield _line(window.key, int(window.start.timestamp()), window.value, total.value)


def _line(page: str, start: int, count: int, total: int) -> str:
    return f"{page} from second {start}: count {count}, total {total}"


def _expected(clicks: list[dict[str, Any]]) -> Counter[str]:
    counts = Counter((click["page"], click["time"] // 10 * 10) for click in clicks)
    totals: Counter[str] = Counter()
    lines: Counter[str] = Counter()
    for (page, start), count in sorted(counts.items()):
        totals[page] += count
        lines[_line(page, start, count, totals[page])] += 1
    return lines


def check(solution: Solution) -> Verdict:
    for seed in range(RUNS):
        verdict = _check_run(solution, seed)
        if verdict.is_broken:
            return verdict
    return kept()


def _check_run(solution: Solution, seed: int) -> Verdict:
    random = Random(seed)
    clicks = [
        {"page": f"page-{random.randrange(6)}", "time": n + random.randrange(4)} for n in range(120)
    ]
    files = {"clicks": "\n".join(map(json.dumps, clicks)).encode()}
    settings = Settings(
        job=JobFile(__name__),
        files={"": tuple(files)},
        batch=4,
        pace=10 * MS,
        checkpoint_pause=0,
        seed=seed,
    )
    cluster = cluster_for(solution, settings, 2, files)
    faults = draw_crashes(random, cluster, min(seed, 3))
    noise = Noise(seed=seed, delay=(100, 4 * MS))
    output = run_to_end(Simulation(cluster, Plan(faults), noise, record=frozenset()))
    victims = [fault.do.node for fault in faults if isinstance(fault.do, Crash)]
    about = "A job counted clicks in windows (5B), kept totals in keyed state (5C1), and committed its lines (5E1) "
    about += f"at checkpoints (5D). Planned crashes: {', '.join(victims) or 'none'}."
    if output is None:
        return broken(f"{about} It did not finish within {_DEADLINE // SECOND} seconds.")
    expected = _expected(clicks)
    got = Counter(output[RESULTS])
    if got == expected:
        return kept()
    return broken(
        f"{about} Of its {expected.total()} lines, {(expected - got).total()} are missing, and "
        f"{(got - expected).total()} others are wrong or repeated.",
        expected=min(expected - got, default="no further line"),
        got=min(got - expected, default="no such line"),
    )
