"""The command reports only what is published, and ends a job that cannot get past a record."""

from collections import Counter
from types import SimpleNamespace

import pytest

from distlab.core.objects import Objects
from distlab.jobs import JobFailed, UnusableJob
from distlab.streams import read_jsonl
from distlab.streams.graph import Graph
from tests.jobs.job_files import (
    OUT,
    directory_fixture,
    raises,
    reference_fixture,
    request_for,
    streaming,
)

reference = reference_fixture("5")
directory = directory_fixture()
JOB = read_jsonl().key_by(len).reduce(max)
GRAPH = Graph(JOB.source, JOB.steps)


def status(records, lines, is_done=True):
    """Poll a job whose sink has received these lines, but no bytes."""
    views = streaming("views")
    OUT.mkdir(exist_ok=True)
    probes = {
        "source-0": views.SourceView(records, 0, True, 0),
        "sink-0": views.SinkView(Counter(), Counter(lines), 1, 0, is_done),
    }
    tasks = SimpleNamespace(probes=lambda timeout: probes, outside_kills=[])
    return streaming("monitor").Monitor(request_for("", b""), GRAPH).poll(tasks, Objects())


def test_a_job_with_only_bad_lines_fails():
    with raises(UnusableJob, "no line could be read"):
        status(0, {"bad-lines.jsonl": 1})


@pytest.mark.parametrize(("records", "bad_lines"), [(0, 0), (1, 1)])
def test_a_job_without_input_or_with_one_good_line_succeeds(records, bad_lines):
    assert status(records, {"bad-lines.jsonl": bad_lines}).is_done


def test_the_display_counts_only_published_results():
    OUT.mkdir()
    (OUT / "results.jsonl").write_text("1\n2\n")
    shown = status(9, {"results.jsonl": 7, "late.jsonl": 1}, is_done=False).lines[0]
    assert shown.endswith("results 2  late 0")


def kill_repeatedly(reference, tasks, state_after):
    """Kill these tasks in turn. Before each kill, a checkpoint stores the source's state for that kill's number."""
    checkpoints, store = reference.checkpoints, Objects()
    deaths = streaming("deaths").Deaths(streaming("stages").stages_of(GRAPH))
    for number in range(1, len(tasks) + 1):
        whose = "job", number, "source-0"
        snapshot = checkpoints.Snapshot(streaming("source").SourceState(**state_after(number)))
        store.append(checkpoints.part_key(*whose), checkpoints.pack(*whose, snapshot))
        store.append(checkpoints.complete_key("job", number), b"")
        deaths.check([(task, "SIGKILL") for task in tasks[:number]], store)
    return len(tasks)


@pytest.mark.parametrize(
    ("task", "place"), [("state1-1", "monitor.py, line 23"), ("source-0", "It reads the input")]
)
def test_five_deaths_at_one_place_end_the_job(reference, task, place):
    assert kill_repeatedly(reference, [task] * 4, lambda number: {"count": 9})
    with pytest.raises(
        JobFailed, match=f"(?s){task} was killed by SIGKILL 5 times.* 9 records.*{place}"
    ):
        kill_repeatedly(reference, [task] * 5, lambda number: {"count": 9})


@pytest.mark.parametrize(
    ("tasks", "state_after"),
    [
        (["state1-0"] * 9, lambda number: {"count": number}),
        (["state1-0"] * 9, lambda number: {"count": 9, "is_waiting": True}),
        (["state1-0", "sink-0", "source-0"] * 3, lambda number: {"count": 9}),
    ],
    ids=["progress", "waiting for input", "different tasks"],
)
def test_other_deaths_do_not(reference, tasks, state_after):
    assert kill_repeatedly(reference, tasks, state_after) == 9
