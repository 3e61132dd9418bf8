"""``distlab live --lab 5 --job``, in a project in which a student has written some of the parts."""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess

import pytest

from benchmarks.suite.streaming_job import JOBS, results_in, write_events
from distlab.cli.program import FAILED, INTERRUPTED, SETUP, USAGE
from distlab.grade.solution import root
from tests.cli.kept_log import until
from tests.command_line import COMMAND, output_of
from tests.half_finished import project_with
from tests.live.listing import below, listing

pytestmark = pytest.mark.system

PAGE = (root() / "docs/labs/lab5-jobs.md").read_text()
RUN = ("live", "--lab=5", "--job=job.py", "--input=in", "--out=out", "--parallelism=1")
KEYED = 'read_jsonl(time="t", unit="s").key_by(lambda e: e["k"])'


@pytest.fixture
def project(tmp_path):
    (tmp_path / "in").write_text('{"t": 1, "k": "a", "n": 2}\n{"t": 2, "k": "a", "n": 0}\n')
    return project_with(tmp_path, ["5A1", "5B2", "5E1"])


def run(project, job="", *options, code=0):
    if job:
        (project / "job.py").write_text(f"from distlab.streams import *\njob = {job}\n")
    said = output_of(project, *RUN, *options, code=code)
    assert "own_job/" not in said
    assert "src/distlab" not in said
    return " ".join(said.split())


@contextlib.contextmanager
def running(project, *options):
    environment = os.environ | {"DISTLAB_ROOT": str(project)}
    with subprocess.Popen([*COMMAND, *RUN, *options], cwd=project, env=environment) as process:
        try:
            yield process
        finally:
            process.kill()


@pytest.mark.parametrize("number", [0, 1, 2])
def test_the_examples_give_the_output_on_the_page(project, number):
    (project / "docs").symlink_to(root() / "docs")
    name, source = re.findall(r'title="(.+?)"\n(.*?)```', PAGE, re.DOTALL)[number]
    words, file, lines = re.findall(r"\$ make (live .*)\n\$ sort (.*)\n([^`]*)", PAGE)[number]
    assert (project / name).read_text().endswith(source)
    said = output_of(project, "from-make", *words.split())
    assert "your code in this run: 5A1, 5B2, 5E1" in said
    assert ["late records: 1", "kill -9", "line 1: 'order, time, item'"][number] in said
    assert sorted((project / file).read_text().splitlines()) == lines.splitlines()
    if number == 0:
        assert json.loads((project / "visits/late.jsonl").read_text())["record"]["page"] == "/cart"


@pytest.mark.parametrize("count", [70_000, 1_000_000])
def test_kills_of_tasks_and_of_everything_do_not_change_the_answer(project, count):
    shutil.copy(JOBS / "job_distlab.py", project / "job.py")
    expected = write_events(project / "in", count)
    results = project / "out/results.jsonl"
    # Following keeps the job from finishing before the kill.
    with running(project, "--crash", "--follow", "--parallelism=2") as process:
        until(results.exists)
        assert "a running job writes to out" in run(project, code=USAGE)
        children = below(process.pid)
    until(lambda: all(row.state[0] == "Z" for row in listing() if row.pid in children))
    published = results.read_bytes()
    assert "continued from checkpoint" in run(project, "", "--parallelism=3")
    assert results.read_bytes().startswith(published)
    assert results_in(project / "out") == expected


def test_a_followed_file_is_continued_after_ctrl_c_and_a_bad_line(project):
    def append(text):
        with (project / "in").open("a") as file:
            file.write(text)

    def has_results(count):
        return (project / "out/results.jsonl").exists() and len(
            results_in(project / "out")
        ) == count

    job = f'{KEYED}.map(lambda e: e["n"]).reduce(lambda a, b: a + b)'
    (project / "job.py").write_text(f"from distlab.streams import *\njob = {job}\n")
    with running(project, "--follow") as process:
        until(lambda: has_results(2))
        append('{"t": 3, "k": "a", "n": 5}\n{"t": 4, "k": "a"')
        until(lambda: has_results(3))
        process.send_signal(signal.SIGINT)
        assert process.wait() == INTERRUPTED
    assert "in, line 4: it is not valid JSON" in run(project, code=USAGE)
    append(', "n": 1}')
    run(project)
    assert results_in(project / "out") == [2, 2, 7, 8]


def test_existing_output_is_never_overwritten_and_changes_are_noticed(project):
    job = "read_jsonl(skip_bad_lines=True)"
    (project / "in").write_text('{"n": 1}\n?\n')
    assert "labs is not empty" in run(project, job, "--out=labs", code=USAGE)
    assert "bad lines: 1" in run(project)
    assert json.loads((project / "out/bad-lines.jsonl").read_text())["line"] == 2
    assert "code has changed" in run(project, job + ".map(str)", code=USAGE)
    assert "already finished" in run(project, job + "  # a comment")
    (project / "in").write_text('{"n": 1}\n?\n{}')
    assert "in has grown" in run(project, code=USAGE)
    assert results_in(project / "out") == [{"n": 1}]


def test_an_exception_shows_the_line_and_the_record_and_the_corrected_job_runs(project):
    job = KEYED + '.window(tumbling(9)).apply(\n lambda v: sum(1 / e["n"] for e in v))'
    said = run(project, job, code=FAILED)
    assert "ZeroDivisionError: division by zero job.py, line 3 lambda v: sum(1 /" in said
    assert "record: {'k': 'a', 'n': 0, 't': 2}" in said
    assert not (project / "out/_SUCCESS").exists()
    run(project, job.replace("1 /", ""))
    assert results_in(project / "out")[0]["value"] == 2


MISTAKES = {
    "from: in, line 2": ('read_jsonl().map(lambda e: 1 / e["n"])', FAILED),
    "job.py, line 2": ("read_jsonl().map(int)", FAILED),
    "yield each result": (KEYED + ".process(lambda e, state: e)", FAILED),
    "cannot be saved": (KEYED + ".process(lambda e, state: [], lambda: 0)", FAILED),
    "cannot be a key": ("read_jsonl().key_by(list).reduce(max)", FAILED),
    "cannot be written as JSON": ("read_jsonl().map(iter)", FAILED),
    "at most 8 MiB": ('read_jsonl().map(lambda e: "x" * 2**24)', FAILED),
    "call key_by first": ("read_jsonl().window(tumbling(1))", USAGE),
    "windows need event times": ("read_jsonl().key_by(str).window(tumbling(1))", USAGE),
    "add count, sum": (KEYED + ".window(tumbling(1))", USAGE),
    "there is no option delay": ("read_jsonl(delay=1)", USAGE),
    "must put a stream": ("1", USAGE),
}


@pytest.mark.parametrize("advice", MISTAKES)
def test_a_mistake_in_a_job_is_explained(project, advice):
    job, code = MISTAKES[advice]
    assert advice in run(project, job, code=code)


def test_a_task_that_always_dies_at_one_record_ends_the_job(project):
    job = (
        KEYED + '.process(lambda e, state: [e] if e["n"] else __import__("signal").raise_signal(9))'
    )
    said = run(project, job, code=FAILED)
    assert "state1-0 was killed by SIGKILL 5 times" in said
    assert "job.py, line 2" in said


def test_a_task_that_crashes_shows_the_line(project):
    job = KEYED + '.process(\n lambda e, state: __import__("ctypes").string_at(0))'
    said = run(project, job, code=FAILED)
    assert "state1-0 has failed: its process ended with signal 11" in said
    assert "job.py, line 3" in said


def test_a_sink_that_loses_output_does_not_succeed(project):
    sink = project / "labs/lab5_streaming/sinks.py"
    sink.write_text(sink.read_text().replace("self.outside.commit", "self.outside.abort"))
    assert "has 0 bytes instead of" in run(project, "read_jsonl()", code=FAILED)


def test_a_withheld_part_is_named(project):
    (project / "grading").unlink()
    shutil.copytree(root() / "grading/lab5_streaming", project / "grading/lab5_streaming")
    embargo = {"assignment": "hw5", "due": "Friday", "position": 0}
    withheld = dict.fromkeys(["5A1", "5A2", "5C1", "5C2", "5D2"], embargo)
    (project / "grading/released.json").write_text(
        json.dumps({"assignments": [], "withheld": withheld})
    )
    assert "this job needs 5D2, which" in run(project, "read_jsonl()", code=SETUP)
    joined = f"{KEYED}.interval_join({KEYED}, 0, 1)"
    assert "this job needs 5C1, 5C2, 5D2, which" in run(project, joined, code=SETUP)


def test_grading_runs_a_whole_job_which_costs_no_points(tmp_path):
    project = project_with(tmp_path, ["5E1"])
    sink = project / "labs/lab5_streaming/sinks.py"
    only_in_a_chain = "records.values[: 99 * hasattr(context, 'chain')]"
    sink.write_text(sink.read_text().replace("records.values", only_in_a_chain))
    said = output_of(project, "grade", "--part=5e1", code=FAILED)
    assert "20/20" in said
    assert "together with your other parts: ST-S3" in said
    again = re.search(r"make (grade .*PRIOR=own)", said)[1]
    assert "A job counted clicks" in output_of(project, "from-make", *again.split(), code=FAILED)


def test_unusual_correct_parts_run_a_job(project):
    def edit(name, *replacements):
        text = (root() / "solutions/lab5_streaming/reference" / name).read_text()
        for old, new in replacements:
            assert old in text
            text = text.replace(old, new)
        (project / "labs/lab5_streaming" / name).write_text(text)

    edit("barriers.py", ("if channel not in", "if self.inputs[channel].queue and channel not in"))
    edit(
        "sinks.py",
        ("records.values", "map(int, records.values)"),
        ("context.subtask", "context.config.subtask"),
    )
    run(project, KEYED + ".window(session(5)).count()")
    assert [result["value"] for result in results_in(project / "out")] == [2]


def test_a_change_of_a_helper_that_a_function_imports_is_noticed(project):
    (project / "rates.py").write_text("RATE = 1")
    run(
        project,
        "read_jsonl().map(lambda e: rate())\ndef rate():\n from rates import RATE\n return RATE",
    )
    (project / "rates.py").write_text("RATE = 22")
    assert "code has changed" in run(project, code=USAGE)
