"""A client that inserts its process ID in two databases, and stops itself at the point that its argument names."""

import os
import signal
import sys

from distlab import sql
from distlab.sql.postgres import PostgresSession
from distlab.sql.routes import DirectRoute

start_prepare, report, serve = PostgresSession.start_prepare, DirectRoute._report, DirectRoute.serve
points = {sys.argv[1]}
reports = []


def reach(point):
    if point in points:
        points.clear()
        os.kill(os.getpid(), signal.SIGSTOP)


def starting(session, name):
    reach("between" if reports else "before")
    start_prepare(session, name)


def reporting(route, reason):
    if reports:
        reach("unreported")
    report(route, reason)
    reports.append(reason)
    if len(reports) == 2:
        reach("after")


def serving_in_order(route):
    if route.database == "db1" or reports:
        serve(route)


PostgresSession.start_prepare, DirectRoute._report, DirectRoute.serve = (
    starting,
    reporting,
    serving_in_order,
)
try:
    with sql.connect() as connection:
        for database in connection.databases:
            connection.cursor(database).execute("INSERT INTO t VALUES (?)", [os.getpid()])
        reach("idle")
    print("committed")
except sql.Error as error:
    print(repr(error))
