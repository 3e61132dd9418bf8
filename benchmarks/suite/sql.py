"""Runs SQL through lab 4's kept cluster, and with the plain drivers psycopg and sqlite3."""

from __future__ import annotations

import multiprocessing
import os
import sqlite3
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

import psycopg

import distlab.sql
from benchmarks.suite.kept import kept_cluster
from benchmarks.suite.recorder import Recorder, Run
from distlab.grade.solution import load_definition

CLIENTS = 8
UPDATE = "UPDATE counter SET n = n + 1 WHERE id = {}"
Commits = Callable[[int], Iterator[None]]


def _with_distlab(client: int) -> Iterator[None]:
    connection = distlab.sql.connect()
    while True:
        with connection:
            for name in "ab":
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


def _fill(cursor: Any, count: int, placeholder: str = "?") -> dict[str, float]:
    rows = [(number, f"item {number}", number / 4) for number in range(count)]
    cursor.execute("DROP TABLE IF EXISTS item")
    cursor.execute("CREATE TABLE item (id integer PRIMARY KEY, name text, price float8)")
    cursor.connection.commit()
    start = time.perf_counter()
    cursor.executemany("INSERT INTO item VALUES (?, ?, ?)".replace("?", placeholder), rows)
    cursor.connection.commit()
    return {"time": 1000 * (time.perf_counter() - start)}


def _update_one_row(cursor: Any, times: int) -> dict[str, float]:
    start = time.perf_counter()
    for number in range(times):
        cursor.execute("UPDATE item SET price = price + 1 WHERE id = ?", [number])
        cursor.connection.commit()
    return {"time": 1000 * (time.perf_counter() - start) / times}


def _compare_with_drivers(recorder: Recorder, url: str) -> None:
    recorder.table("time", "One client and one database, including the commit", "ms")
    connection = distlab.sql.connect()
    ours = connection.cursor("lite")
    plain = sqlite3.connect(recorder.folder / "plain.sqlite").execute("PRAGMA journal_mode = WAL")

    def compare(row: str, with_distlab: Run, with_driver: Run) -> None:
        recorder.compare(row, ("time",), {"distlab": with_distlab, "driver": with_driver})

    count = recorder.size(50_000, 100)
    with psycopg.connect(url) as theirs:
        compare(
            f"PostgreSQL, `executemany` of {count:,} rows",
            partial(_fill, connection.cursor("a"), count),
            partial(_fill, theirs.cursor(), count, "%s"),
        )
    for size in recorder.size([4000, 400_000], [100]):
        compare(
            f"SQLite, `executemany` of {size:,} rows",
            partial(_fill, ours, size),
            partial(_fill, plain, size),
        )
        update = partial(_update_one_row, times=recorder.size(100, 2))
        compare(
            f"SQLite, update one of {size:,} rows", partial(update, ours), partial(update, plain)
        )
    plain.connection.close()
    connection.close()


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
    settings = '[databases]\nlite = "sqlite"\n'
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
        _compare_with_drivers(recorder, urls["a"])
    postgres.stop(server)
