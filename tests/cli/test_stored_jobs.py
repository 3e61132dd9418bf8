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
from tests.stored import COMMITS, unpack, unpack_spool

pytestmark = pytest.mark.timeout(3 * PATIENCE)
since_jobs = pytest.mark.parametrize("commit", COMMITS[6:])
since_sbatch_and_joins = pytest.mark.parametrize("commit", COMMITS[7:])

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


@pytest.mark.system
@since_jobs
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


def joined(sent):
    """Compute the stored join's results: each order, with its user's payments from 20 s before to 60 s after it."""

    def events(topic):
        for run in ("old", "new"):
            for line in (sent / f"{topic}-{run}.jsonl").read_bytes().splitlines():
                yield json.loads(line) | {"run": run}

    return [
        [[order["id"], order["run"]], [payment["id"], payment["run"]]]
        for order in events("orders")
        for payment in events("payments")
        if order["user"] == payment["user"] and -20 <= payment["time"] - order["time"] <= 60
    ]


def length_of(log, partition):
    """Return the end of the partition's longest replica, among the brokers that reply."""
    with log.control() as control:
        probes = control.probe().probes
    brokers = [probes.get(name) or {"replicas": ()} for name in ("b1", "b2", "b3")]
    replicas = [replica for broker in brokers for replica in broker["replicas"]]
    return max((one["end"] for one in replicas if one["partition"] == partition), default=0)


@pytest.mark.system
@since_sbatch_and_joins
def test_a_join_continues_from_its_offsets_and_writes_each_pair_once(tmp_path, commit):
    """The job marks each record with ``RUN``, so a message that is read again changes the results."""
    log = Project(unpack(commit, "join/", tmp_path))
    log.options = ["--data=data"]
    results, expected = tmp_path / "out/results.jsonl", joined(tmp_path / "sent")
    published = results.read_bytes()
    assert len({(order[1], payment[1]) for order, payment in expected}) == 4  # each pair of runs

    command = "live", "--lab=5", "--solution=reference", "--job=job.py", "--out=out"
    topics = "--input=orders=topic:orders,payments=topic:payments", "--topic=pairs"
    log.start()
    try:
        shown = output_of(tmp_path, *command, *topics, "--parallelism=1", RUN="new")
        assert sorted(map(json.loads, results.read_bytes().splitlines())) == sorted(expected)
        length = until(lambda: (end := length_of(log, "pairs-0")) >= len(expected) and end)
        assert length == len(expected)
        in_topic = log.log(
            "consume", "pairs", "--from-beginning", f"--max-messages={len(expected)}"
        )
    finally:
        log.stop()

    assert in_topic.splitlines() == results.read_text().splitlines()
    assert results.read_bytes().startswith(published)
    assert "continued from checkpoint" in shown


@pytest.mark.system
@since_jobs
def test_a_spool_keeps_its_results_and_runs_only_the_unfinished_tasks(tmp_path, commit):
    """Each task of job 2 appends its number to ``ran``, and prints ``$CITY`` and the number's square."""
    spool = unpack_spool(commit, "spool/", tmp_path)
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


@pytest.mark.system
@since_sbatch_and_joins
def test_a_waiting_script_runs_only_after_its_dependency(tmp_path, commit):
    """Job 2 prints ``$CITY``, its argument and the output of job 1. Job 3 would run if job 1 failed."""
    unpack_spool(commit, "sbatch/", tmp_path)
    config = (tmp_path / "cluster.toml").read_text()

    with scheduler(tmp_path, "reference", "--data=data", config=config) as cluster:
        cluster.ended(cluster.submit("true"))  # a later job gets the CPU that job 1 leaves free
        assert [cluster.client.show(job).state for job in (2, 3)] == ["PENDING"] * 2
        (tmp_path / "proceed").touch()
        states = [cluster.ended(job).state for job in (1, 2, 3)]

    assert states == ["COMPLETED", "COMPLETED", "CANCELLED"]
    squares = " ".join(str(n * n) for n in (1, 2, 3))
    reports = {file.name: file.read_text("utf-8") for file in tmp_path.glob("report-*.out")}
    assert reports == {"report-2.out": f"Zürich two words {squares}\n"}


@pytest.mark.system
@since_jobs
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
