"""Commits in two PostgreSQL databases through lab 4's kept cluster, and with psycopg's own two-phase commit."""

from __future__ import annotations

import multiprocessing
import os
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pathlib import Path

import psycopg

import distlab.sql
from benchmarks.suite.kept import kept_cluster
from benchmarks.suite.recorder import Recorder
from distlab.grade.solution import load_definition

CLIENTS = 8
UPDATE = "UPDATE counter SET n = n + 1 WHERE id = {}"
Commits = Callable[[int], Iterator[None]]


def _with_distlab(client: int) -> Iterator[None]:
    connection = distlab.sql.connect()
    while True:
        with connection:
            for name in connection.databases:
                connection.cursor(name).execute(UPDATE.format("?"), [client])
        yield


def _with_psycopg(urls: Sequence[str], folder: Path, client: int) -> Iterator[None]:
    connections = [psycopg.connect(url) for url in urls]
    with (folder / "decisions").open("ab", buffering=0) as log:
        while True:
            name = os.urandom(12).hex()
            for number, connection in enumerate(connections):
                connection.tpc_begin(f"{name}.{number}")
                connection.execute(UPDATE.format("%s"), [client])
            for connection in connections:
                connection.tpc_prepare()
            log.write(f"{name}\n".encode())
            os.fsync(log.fileno())
            for connection in connections:
                connection.tpc_commit()
            yield


def _count(commits: Commits, start: float, end: float, client: int) -> int:
    count = 0
    for _ in commits(client):
        if time.time() > end:
            break
        count += time.time() > start
    return count


def _measure(commits: Commits, seconds: float) -> dict[str, float]:
    start = time.time() + seconds / 4
    with ProcessPoolExecutor(CLIENTS, multiprocessing.get_context("fork")) as pool:
        counts = pool.map(partial(_count, commits, start, start + seconds), range(CLIENTS))
        return {"rate": sum(counts) / seconds}


def sql(recorder: Recorder) -> None:
    load_definition("lab4_transactions")
    from grading.lab4_transactions.live import postgres

    recorder.table("rate", "One update in each of two PostgreSQL databases", "commits/s")
    recorder.packages("psycopg")
    compare = partial(recorder.compare, f"{CLIENTS} clients", ("rate",))
    try:
        home = postgres.make()
    except postgres.NoServer:
        compare(dict.fromkeys(("distlab", "psycopg"), "PostgreSQL is not installed"))
        return
    server = postgres.start(home)
    urls = {
        name: f"postgresql://postgres@/{name}?host={home}&port={postgres.PORT}" for name in "ab"
    }
    settings = "[databases]\n"
    for name, url in urls.items():
        settings += f'{name} = "{url}"\n'
        postgres.create(home, name)
        with psycopg.connect(url) as connection:
            connection.execute("CREATE TABLE counter (id int PRIMARY KEY, n int)")
            connection.execute(f"INSERT INTO counter SELECT generate_series(0, {CLIENTS}), 0")
    seconds = recorder.size(5.0, 1.0)
    peer = partial(_with_psycopg, list(urls.values()), recorder.folder)
    with kept_cluster(recorder.folder, "lab4_transactions", settings):
        compare(
            {
                "distlab": partial(_measure, _with_distlab, seconds),
                "psycopg": partial(_measure, peer, seconds),
            }
        )
    postgres.stop(server)
