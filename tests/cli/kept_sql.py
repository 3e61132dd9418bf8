"""A project in which lab 4's kept cluster runs, and a private PostgreSQL server for it."""

import contextlib
import itertools
import os
import sqlite3
import sys
from unittest import mock

import psycopg
import pytest

from distlab import sql
from distlab.grade.solution import load_lab
from tests.cli.kept_log import Project
from tests.command_line import output_of

load_lab("4")

from grading.lab4_transactions.live import postgres  # noqa: E402

PASSWORD = "hunter2"


class Server:
    program = staticmethod(postgres._program)

    def __init__(self):
        try:
            self.home = postgres.make()
        except postgres.NoServer as error:
            pytest.skip(str(error))
        self._numbers = itertools.count()

    @contextlib.contextmanager
    def running(self):
        process = postgres.start(self.home)
        try:
            yield self
        finally:
            postgres.stop(process)

    def new_database(self):
        name = f"test{next(self._numbers)}"
        postgres.create(self.home, name)
        return f"postgresql://postgres:{PASSWORD}@/{name}?host={self.home}&port={postgres.PORT}"


def directly(place, statement):
    """Run a statement as another program would. ``place`` is a PostgreSQL URL or an SQLite file."""
    if isinstance(place, str):
        connection = psycopg.connect(place, autocommit=True)
    else:
        connection = sqlite3.connect(place, isolation_level=None)
    with contextlib.closing(connection):
        cursor = connection.execute(statement)
        return cursor.fetchall() if cursor.description else None


def prepared(place):
    if isinstance(place, str):
        return directly(
            place, "SELECT gid FROM pg_prepared_xacts WHERE database = current_database()"
        )
    return list(place.with_suffix("").glob("redo/distlab.*"))


class Databases(Project):
    """``db1`` is SQLite or at ``first``, and ``db2`` is at the URL."""

    lab = "lab4_transactions"

    def __init__(self, folder, url="sqlite", solution="reference", timeouts="", first="sqlite"):
        super().__init__(folder)
        (folder / "db.toml").write_text(f'{timeouts}\n[databases]\ndb1 = "{first}"\ndb2 = "{url}"')
        self.options = ["--config=db.toml"]
        self.solution = solution
        self.data = folder / "sql-data/distlab-data" / self.lab / solution
        self.places = {
            "db1": self.data / "db1.sqlite" if first == "sqlite" else first,
            "db2": self.data / "db2.sqlite" if url == "sqlite" else url,
        }

    @contextlib.contextmanager
    def running(self):
        self.start(self.solution)
        try:
            yield self
        finally:
            self.shown = " ".join(self.stop().split())
        assert not (self.run / "errors").read_text()

    def refusal(self, code):
        return output_of(
            self.folder, "live", "--lab=4", f"--solution={self.solution}", *self.options, code=code
        )

    def connect(self, has_psycopg=True):
        with mock.patch.dict(os.environ, DISTLAB_ROOT=str(self.folder)):
            connection = sql.connect()
        if not has_psycopg:
            with mock.patch.dict(sys.modules, {"distlab.sql.postgres": None}):
                for name in connection.databases:
                    connection._route(name)
        return connection

    def sql(self, text, code=0):
        return output_of(self.folder, "sql", "-c", text, code=code)

    def states(self, database):
        with self.control() as control:
            probe = control.probe().probes.get(database)
        return [branch["state"] for branch in probe["branches"]] if probe else ["down"]

    def in_both(self, statement):
        return [directly(place, statement) for place in self.places.values()]


def everywhere(connection, statement, *parameters):
    return [
        connection.cursor(name).execute(statement, parameters).fetchall() for name in ("db1", "db2")
    ]
