"""The benchmarks of the history checkers, the simulator and the explorer."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from benchmarks.checkers import main as histories
from benchmarks.checkers import public
from benchmarks.explorer.main import LARGE, SCOPES
from benchmarks.simulator import main as simulation
from benchmarks.simulator import programs
from benchmarks.simulator.peers import PEERS
from benchmarks.suite.recorder import Recorder, Run
from distlab.check import Finding
from distlab.explore import explore
from tests.explore import twin

Cases = Callable[[Path], Iterator[public.Case]]


def porcupine(recorder: Recorder) -> None:
    recorder.table("elapsed", "Elapsed time to parse and check all histories", "seconds")
    peers = recorder.peers or recorder.folder
    clone = peers / "porcupine"
    binary = clone / "porcupine.test"
    recorder.program("porcupine", "git", "-C", clone, "rev-parse", "HEAD", pattern=r"\w{8}")
    recorder.program("Go", "go", "version", binary, pattern=r"(?<=: go)[\d.]+")

    def ours(cases: Cases) -> dict[str, float]:
        began = time.perf_counter()
        for file, is_valid, check in cases(peers):
            verdict = check()
            if verdict.finding is Finding.UNKNOWN or verdict.is_kept != is_valid:
                raise RuntimeError(f"the verdict for {file.name} differs from porcupine's")
        return {"elapsed": time.perf_counter() - began}

    def theirs(tests: str, count: int) -> dict[str, float]:
        began = time.perf_counter()
        command = [str(binary), "-test.v", "-test.run", tests]
        output = subprocess.check_output(command, cwd=clone, text=True)
        elapsed = time.perf_counter() - began
        if (passed := output.count("--- PASS")) != count:
            raise RuntimeError(f"it checked {passed} histories, but distlab checked {count}")
        return {"elapsed": elapsed}

    for row, cases, tests in (
        ("key-value logs", public.porcupine_kv, r"^TestKv\d+Clients?(Ok|Bad)$"),
        ("etcd logs", public.porcupine_etcd, r"^TestEtcdJepsen\d+$"),
    ):
        systems: dict[str, Run | str]
        if binary.exists():
            count = sum(1 for _ in cases(peers))
            systems = {"distlab": partial(ours, cases), "porcupine": partial(theirs, tests, count)}
        else:
            reason = "PEERS has no porcupine/porcupine.test"
            systems = {"distlab": reason, "porcupine": reason}
        recorder.compare(row, ("elapsed",), systems, rounds=5)


def checkers(recorder: Recorder) -> None:
    lengths = recorder.size((1_000, 10_000, 100_000), (100, 1_000))
    caption = f"CPU time by the number of operations, with {histories.CLIENTS} clients"
    recorder.table("operations", caption, "ms", has_ratios=False)
    caption = f"CPU time by the number of clients, for {lengths[1]:,} operations"
    recorder.table("clients", caption, "ms", has_ratios=False)

    def timed(table: str, case: histories.Case, length: int, clients: int) -> Run:
        history = case.make(length, clients)

        def check() -> None:
            if not (verdict := case.judge(history)).is_kept:
                raise RuntimeError(f"the verdict for a valid history is {verdict.finding}")

        return lambda: {table: 1000 * simulation.seconds(check)}

    for case in histories.CASES:
        if case.name in ("register", "compare-and-set", "transactions"):
            runs = {f"{n:,}": timed("operations", case, n, histories.CLIENTS) for n in lengths}
            recorder.compare(case.name, ("operations",), runs)
            runs = {f"{n}": timed("clients", case, lengths[1], n) for n in (1, 10, 100)}
            recorder.compare(case.name, ("clients",), runs)


def simulator(recorder: Recorder) -> None:
    count = recorder.size(100_000, 1_000)
    recorder.table("messages", f"Delivering {count:,} messages", "messages/CPU s")
    recorder.table("scenarios", "Raft under random faults", "scenarios/CPU s", has_ratios=False)

    def run(name: str) -> dict[str, float]:
        def play() -> None:
            if (handled := PEERS[name][0](count)) != count:
                raise RuntimeError(f"it handled {handled} of {count} messages")

        return {"messages": count / simulation.seconds(play)}

    def raft(size: int) -> dict[str, float]:
        cluster, seeds = simulation.cluster_of(size), range(recorder.size(100, 2))
        began = time.process_time()
        for seed in seeds:
            simulation.run_schedule(seed, size, cluster)
        return {"scenarios": len(seeds) / (time.process_time() - began)}

    missing = recorder.packages("simpy")
    systems: dict[str, Run | str] = {
        "distlab": partial(run, "distlab"),
        "SimPy callbacks": missing or partial(run, "simpy, callbacks"),
        "SimPy processes": missing or partial(run, "simpy, stores"),
    }
    recorder.compare("two nodes", ("messages",), systems, rounds=5)
    for size in (3, 5):
        recorder.compare(f"{size} nodes", ("scenarios",), {"distlab": partial(raft, size)})


def ordinary_programs(recorder: Recorder) -> None:
    recorder.table("runs", "A primary copies 50 writes to two backups", "runs/CPU s")
    seeds = range(recorder.size(200, 2))

    def rate(run: Callable[[int], None]) -> dict[str, float]:
        run(-1)  # the first run compiles and imports
        began = time.process_time()
        for seed in seeds:
            run(seed)
        return {"runs": len(seeds) / (time.process_time() - began)}

    missing = recorder.packages("simloop")
    for row, module in programs.STYLES.items():
        systems: dict[str, Run | str] = {"distlab": partial(rate, programs.in_distlab(module))}
        if row == "asyncio":
            systems["simloop"] = missing or partial(rate, programs.in_simloop)
        recorder.compare(row, ("runs",), systems, rounds=5)


def explorer(recorder: Recorder) -> None:
    recorder.table("rate", "Exhaustive search", "states/CPU s")

    def ours(model: str) -> dict[str, float]:
        scope, states = SCOPES[model]
        result = explore(scope(), budget=LARGE)
        if not result.is_proof or result.states != states:
            raise RuntimeError(f"it found {result.states} states instead of {states}")
        return {"rate": states / result.seconds}

    def naive(model: str) -> dict[str, float]:
        began = time.process_time()
        _, visited, _ = twin.search(SCOPES[model][0](), LARGE)
        return {"rate": len(visited) / (time.process_time() - began)}

    for model, (_, states) in SCOPES.items():
        if 0 < states < recorder.size(LARGE, 10_000):
            systems = {"distlab": partial(ours, model)}
            if states < 1_000:
                systems["naive search"] = partial(naive, model)
            recorder.compare(f"{model} ({states:,} states)", ("rate",), systems)
