"""Today's code finishes the jobs and the transaction that an earlier release left unfinished (``tests/stored/``)."""

import codecs
import csv
import json
from collections import Counter, defaultdict
from contextlib import closing

import pytest

from distlab.batch.protocol import log_file
from tests.cli.kept_log import PATIENCE, Project, until
from tests.cli.kept_scheduler import scheduler
from tests.cli.kept_sql import Databases, everywhere, prepared
from tests.command_line import output_of
from tests.stored import COMMITS, unpack

pytestmark = [pytest.mark.timeout(3 * PATIENCE), pytest.mark.parametrize("commit", COMMITS[6:])]

NEW_PAYMENTS = [
    {"time": 80, "city": "Zürich", "amount": 1000},  # joins an open window
    {"time": 81, "city": "Kraków", "amount": 2000},  # has a new key
    {"time": 180, "city": "東京", "amount": 3000},  # adds a new window to a stored total
]


def running_totals(old, new, has_sessions):
    """Compute a stored job's results. In these inputs, a session consists of a city's payments in one minute."""
    windows, totals = defaultdict(list), Counter()
    for run, payments in (("old", old), ("new", new)):
        for payment in payments:
            time = int(payment["time"])
            windows[payment["city"], time // 60].append((time, int(payment["amount"]), run))
    for (city, minute), payments in windows.items():
        times, amounts, runs = zip(*payments, strict=True)
        totals[city] += sum(amounts)
        yield [city, times[0] if has_sessions else minute * 60, totals[city], list(runs)]


@pytest.mark.parametrize(("form", "parallelism"), [("csv", 2), ("jsonl", 1)])
def test_a_streaming_job_continues_with_its_windows_and_state(tmp_path, commit, form, parallelism):
    """The job marks each record with ``RUN``, so a line that is read again changes the results."""
    Project(unpack(commit, f"streams/{form}/", tmp_path))
    source, results = tmp_path / "in", tmp_path / "out/results.jsonl"
    lines, published = source.read_text("utf-8-sig").splitlines(), results.read_bytes()
    with source.open("a", encoding="utf-8", newline="") as file:
        if form == "csv":
            assert source.read_bytes().startswith(codecs.BOM_UTF8)
            old = csv.DictReader(lines)
            csv.DictWriter(file, old.fieldnames).writerows(NEW_PAYMENTS)
        else:
            old = map(json.loads, lines)
            file.writelines(json.dumps(payment) + "\n" for payment in NEW_PAYMENTS)

    command = "live", "--lab=5", "--solution=reference", "--job=job.py", "--input=in", "--out=out"
    shown = output_of(tmp_path, *command, f"--parallelism={parallelism}", RUN="new")

    expected = running_totals(old, NEW_PAYMENTS, has_sessions=form == "csv")
    assert sorted(map(json.loads, results.read_bytes().splitlines())) == sorted(expected)
    assert results.read_bytes().startswith(published)
    assert "continued from checkpoint" in shown


def test_a_spool_keeps_its_results_and_runs_only_the_unfinished_tasks(tmp_path, commit):
    """Each task of job 2 appends its number to ``ran``, and prints ``$CITY`` and the number's square."""
    spool = unpack(commit, "spool/", tmp_path) / "data/distlab-data/lab3_scheduler/reference/jobs"
    spool.chmod(0o700)  # `unpack` does not restore permissions
    for file in spool.glob("*.json"):
        file.write_bytes(file.read_bytes().replace(b"/course", bytes(tmp_path)))
    (tmp_path / "restarted").touch()  # the tasks block without this file
    config = (tmp_path / "cluster.toml").read_text()

    with scheduler(tmp_path, "reference", "--data=data", config=config) as cluster:
        (failed,), tasks = cluster.ended(1).tasks, cluster.ended(2).tasks
        assert cluster.submit("true") == 3

    assert sorted((tmp_path / "ran").read_text().split()) == ["2", "3", "4"]
    assert (failed.state, failed.exit_code, failed.attempt) == ("FAILED", 7, 1)
    assert [task.state for task in tasks] == ["COMPLETED"] * 5 + ["CANCELLED"]
    assert [task.attempt for task in tasks] == [1, 1, 2, 1, 1, 0]
    logs = [log_file(spool / "2", task.task, task.attempt) for task in tasks[:5]]
    assert [log.read_text("utf-8") for log in logs] == [f"Zürich {n * n}\n" for n in range(5)]


def test_a_transaction_in_doubt_commits_in_both_databases(tmp_path, commit):
    query = "SELECT name, balance FROM accounts"
    # Opening an SQLite database changes its files, so the state before recovery is read from a copy.
    before = Databases(unpack(commit, "sql/", tmp_path / "copy"))
    assert before.in_both(query) == [[("Zoë", 100)], [("Bob", 100)]]
    assert [len(prepared(place)) for place in before.places.values()] == [1, 1]

    with Databases(unpack(commit, "sql/", tmp_path / "project")).running() as project:
        until(lambda: not project.states("db1") and not project.states("db2"))
        with closing(project.connect()) as connection:
            rows = everywhere(connection, query)

    assert rows == project.in_both(query) == [[("Zoë", 100 - 30)], [("Bob", 100 + 30)]]
    assert "no transaction is in doubt" in project.shown
