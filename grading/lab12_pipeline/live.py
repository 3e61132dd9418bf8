"""Runs the pipeline as real processes, and kills one of every role while orders flow. Start it with
``make live LAB=12``.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from typing import Final

from distlab.check import Verdict, broken, kept
from distlab.core import MS, SECOND
from distlab.core.cluster import Cluster, Member
from distlab.faults import Crash, Doing, Fault, Survival
from distlab.grade.lab import Run
from distlab.grade.live import STRIKING, Judged, LiveStage, killed
from distlab.grade.playground import HOST, free_ports
from distlab.grade.solution import Solution
from distlab.trace import Kind
from grading.lab12_pipeline import LAB
from grading.lab12_pipeline.playground import model
from grading.lab12_pipeline.playground.cluster import PLAIN, wants_plain_sinks
from grading.lab12_pipeline.playground.model import CLIENT, Report
from grading.lab12_pipeline.playground.status_table import table
from grading.lab12_pipeline.system.cluster import SITES

DOWN: Final = 300 * MS
UNCONFIRMED: Final = (
    killed("topic", "send", "Published", 1, DOWN),
    killed("table", "send", "Finished", 1, DOWN),
)
"""Each service dies between its first commit and the reply. A plain sink is then certain to repeat that output."""
TASKS: Final = ("source", "totals", "to-topic", "to-table")
KILLS: Final = {
    **{task: tuple(f"{site}-{task}-0" for site in SITES) for task in TASKS},
    **{node: (node,) for node in ("b1", "c1", "transactions", "keeper", "partition", "offsets")},
    **{node: (node,) for node in (*SITES, "scheduler", "master")},
}
"""The nodes that each step kills. A task is killed on both sites, since either may be running the job."""
CALM, CALM_CHUNKS = "no kills", 20


def stage(
    solution: Solution,
    workspace: Path,
    orders: int = 100_000,
    steps: Mapping[str, tuple[str, ...]] = KILLS,
) -> LiveStage:
    from grading.lab12_pipeline.playground import members  # this loads labs 1 to 5

    # isort: split
    from grading.lab12_pipeline.playground.driver import Driver, DriverConfig, Feed, LineProducer
    from labs.lab2_log.producing import ProducerConfig

    is_plain, has_kcat = wants_plain_sinks(), shutil.which("kcat") is not None
    nodes = members.log_members() | members.job_members(solution, is_plain)
    nodes |= members.output_members(workspace.resolve())
    if has_kcat:
        ports = free_ports(members.BROKERS, "DISTLAB_KAFKA_PORT", 0)
        config = DriverConfig(members.CONTROLLERS, kafka=f"{HOST}:{ports[members.BROKERS[0]]}")
        nodes |= members.client_members(ports) | {CLIENT: Member(Driver, config)}
    else:
        producer = ProducerConfig(
            members.BROKERS,
            model.PARTITIONS,
            members.CONTROLLERS,
            batch_size=16 << 10,
            request_timeout=SECOND,
            delivery_timeout=45 * SECOND,
        )
        nodes[CLIENT] = Member(Driver, DriverConfig(members.CONTROLLERS), process=CLIENT)
        nodes[model.PRODUCER] = Member(LineProducer, producer, process=CLIENT)

    kills = {"topic and table": (), **steps}
    chunks = _chunks(0, 2 * len(kills), orders)
    feeds = [
        Feed(name, (chunks[2 * n],), len(victims), (chunks[2 * n + 1],))
        for n, (name, victims) in enumerate(kills.items())
    ]
    feeds.append(Feed(CALM, (), 0, _chunks(len(chunks), CALM_CHUNKS, orders)))
    cued = [
        Fault(Doing(CLIENT, "send", "Cue", n), Crash(node, DOWN, Survival.ALL))
        for n, node in enumerate((node for victims in kills.values() for node in victims), 1)
    ]
    writer = "kcat" if has_kcat else "kcat is not installed, so lab 2's producer"
    return LiveStage(
        about=[
            f"{writer} writes {orders:,} orders during the kills, then as many without kills",
            *([PLAIN] if is_plain else []),
        ],
        dangers=[f"these will be killed (SIGKILL) in turn: {', '.join(kills)}"],
        cluster=Cluster(nodes),
        faults=(*UNCONFIRMED, *cued),
        rounds=[[(CLIENT, operation)] for operation in (*feeds, model.Audit(0))],
        record=STRIKING | {Kind.CALL, Kind.RETURN, Kind.STORE},
        judge=partial(judge, orders=2 * orders),
        table=table,
        keep=partial(_summary, orders=orders, database=workspace / model.DATABASE),
    )


def _chunks(first: int, count: int, orders: int) -> tuple[tuple[int, int], ...]:
    return tuple((first + n, (orders + n) // count) for n in range(count))


def _summary(run: Run, orders: int, database: Path) -> list[str]:
    if (results := run.probes.get(CLIENT)) is None or results.report is None:
        return []
    lines, seconds = results.report.lines(), results.seconds
    if CALM in seconds:
        lines.append(f"without kills: {orders / seconds[CALM]:,.0f} orders per second")
    if delays := [f"{task} {seconds[task]:.1f} s" for task in TASKS if task in seconds]:
        lines.append(f"output resumed after a kill of: {', '.join(delays)}")
    return [*lines, f"the table is in {os.path.relpath(database)}"]


def judge(run: Run, orders: int) -> list[Judged]:
    promises = {one.code: one for part in LAB.parts for one in part.promises}
    results = run.probes.get(CLIENT)
    if results is None or results.report is None:
        return [Judged(promises["EO-L1"], broken("The log or an output could not be read."))]
    report: Report = results.report
    errors = list(results.errors)
    if report.orders != orders:
        errors.append(f"the log has {report.orders:,} orders instead of {orders:,}")
    is_audit_right = all(one.agrees for one in report.outputs.values())
    verdicts = {
        "EO-S1": _without(report, "wrong"),
        "EO-S3": _without(report, "repeated"),
        "EO-L1": broken(f"The run failed: {errors[0]}.") if errors else _without(report, "missing"),
        "EO-L2": _require(not report.prepared, f"{report.prepared} transactions are prepared."),
        "EO-S9": _require(report.is_batch_right, "The batch job's totals are wrong."),
    }
    if report.is_batch_right:  # the audit compares with the batch job's result
        verdicts["EO-S8"] = _require(is_audit_right, "The audit differs from a direct comparison.")
    return [Judged(promises[code], verdict) for code, verdict in verdicts.items()]


def _require(condition: bool, reason: str) -> Verdict:
    return kept() if condition else broken(reason)


def _without(report: Report, *problems: str) -> Verdict:
    found = [
        f"The {name} has {len(keys):,} {problem} totals, such as that of '{keys[0]}'."
        for name, output in report.outputs.items()
        for problem in problems
        if (keys := output.problems.get(problem))
    ]
    return _require(not found, " ".join(found))
