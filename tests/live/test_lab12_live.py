"""Lab 12 as processes. Each run has its own supervisor process, because it loads the solutions of five other labs."""

import os
import re
import shutil
import sqlite3
import subprocess
import sys
from concurrent.futures import ProcessPoolExecutor
from contextlib import closing
from multiprocessing import get_context

import pytest

from distlab.grade.live import perform
from distlab.grade.solution import load_lab, load_whole
from distlab.trace import Kind
from tests.cli.kept_log import Project, until

pytestmark = pytest.mark.system


def scripted(folder, is_plain):
    """Kill several roles in each step. The plain run has only the first step, and finds no kcat."""
    solution, _ = load_whole(load_lab("12"), "reference")
    from grading.lab12_pipeline import live

    os.environ["DISTLAB_PLAIN_SINKS"] = str(int(is_plain))
    if is_plain:
        os.environ["PATH"] = ""
    late = ("east", "west", "scheduler", "master")
    early = tuple(node for nodes in live.KILLS.values() for node in nodes if node not in late)
    stage = live.stage(solution, folder, 2_000, {} if is_plain else {"early": early, "late": late})
    killed = set()
    report = perform(
        stage, folder, lambda now: killed.update(x.node for x in now.news if x.kind == Kind.FAULT)
    )
    verdicts = {one.promise.code: one.verdict for one in report.judged}
    assert verdicts, report
    assert not report.missed
    broken = {code: verdict.reason for code, verdict in verdicts.items() if not verdict.is_kept}
    return broken, report.kept, killed


def run(folder, is_plain):
    with ProcessPoolExecutor(1, get_context("spawn")) as pool:
        return pool.submit(scripted, folder, is_plain).result()


def rows_in(folder):
    with closing(sqlite3.connect(folder / "totals.db")) as database:
        return database.execute("SELECT * FROM totals").fetchall()


def test_both_outputs_equal_the_batch_result_although_every_role_is_killed(tmp_path):
    broken, summary, killed = run(tmp_path, is_plain=False)
    assert not broken
    assert killed >= {"b1", "c1", "keeper", "topic", "table", "east-source-0", "west", "master"}
    rows = rows_in(tmp_path)
    assert len(rows) == len({row[:2] for row in rows}) > 1_000
    assert f"log: 4,000 orders, {len(rows):,} totals in closed windows" in summary


def test_plain_sinks_repeat_totals_in_both_outputs(tmp_path):
    broken, _, _ = run(tmp_path, is_plain=True)
    assert broken.keys() - {"EO-L2"} == {"EO-S3"}
    assert re.findall(r"The (\w+) has \S+ repeated", broken["EO-S3"]) == ["topic", "table"]
    rows = rows_in(tmp_path)
    assert len(rows) > len(set(rows))


class Pipeline(Project):
    lab = "lab12_pipeline"

    def command(self, *words):
        done = subprocess.run(
            [sys.executable, "-m", "grading.lab12_pipeline.playground", *words],
            cwd=self.folder, env=self.environment, capture_output=True, text=True, check=False,
        )  # fmt: skip
        return done.returncode, done.stdout + done.stderr

    def write(self, topic, partition, text, *options):
        command = ["kcat", "-P", "-b", self.address, "-t", topic, "-p", str(partition)]
        command += ["-X", "enable.idempotence=true", "-E", "-m60", *options]
        subprocess.run(command, input=text, encoding="latin-1", check=True, timeout=120)


@pytest.mark.skipif(not shutil.which("kcat"), reason="kcat is not installed")
def test_the_playground_turns_lines_from_kcat_into_totals(tmp_path):
    pipeline = Pipeline(tmp_path)
    assert "make live LAB=12 KEEP=1" in pipeline.command("totals")[1]
    try:
        pipeline.start()
        with pipeline.control() as control:
            pipeline.address = until(lambda: control.probe().probes.get("kafka"))["address"]
        until(lambda: pipeline.command("audit")[0] == 0)  # the topics exist
        pipeline.write("prices", 0, "price 0 tea 30\ntick 9000\n")
        pipeline.write("orders", 1, "order 1200 o'neil tea 2\nnonsense\n")
        invalid = f":\nkey:\xff\0\n:order 1 ann tea {'9' * 5000}\n:tick {2**64}\n"
        for codec in ("none", "gzip", "snappy", "lz4"):
            text = invalid + ":order 1 o'neil tea 1\n"
            pipeline.write("orders", 2, text, "-z", codec, "-Z", "-K:", "-Hname=value")
        with pytest.raises(subprocess.CalledProcessError):
            pipeline.write("orders", 2, "x" * 500, "-z", "zstd")
        assert pipeline.command("crash", "nobody")[0] == 2
        assert pipeline.command("crash", *pipeline.nodes(), "--for=0")[0] == 0
        for partition in range(3):
            pipeline.write("orders", partition, "tick 9000\n")
        code, text = pipeline.command("audit", "--wait=80")
        assert (code, text.count("1 rows; audit: equal")) == (0, 2), text
        assert pipeline.command("totals") == (0, "o'neil 0 180\n")
        assert rows_in(pipeline.run) == [("o'neil", 0, 180)]
        with pipeline.control() as control:
            until(lambda: "'orders-2': [16, 18]" in str(control.probe().probes))
        pipeline.write("orders", 0, "order 1300 o'neil tea 1\n")  # too late for its window
        code, text = pipeline.command("audit")
        assert (code, text.count("audit: 1 wrong; direct comparison: 1 wrong")) == (1, 2), text
    finally:
        shown = pipeline.stop()
    assert "Traceback" not in shown
    assert "stopped: every process has ended" in shown


def test_the_direct_comparison_names_the_audits_windows_but_cannot_replace_it():
    script = """
from distlab.grade.solution import load_lab, load_whole
load_whole(load_lab("12"), "reference")
from grading.lab12_pipeline.playground.comparison import Expected
from labs.lab12_pipeline.events import Total

users = ["right", "missing", "twice", "mixed", "wrong"]
lines = ["price 0 tea 3", *(f"order 10 {user} tea 1" for user in users), "tick 9000"]
amounts = {"right": [3], "twice": [3, 3], "mixed": [3, 4], "wrong": [4], "invented": [3]}
rows = [Total(user, 0, amount) for user in amounts for amount in amounts[user]]
found = Expected({"orders": lines}).report({"table": rows}, 0).outputs["table"]
assert found.problems["wrong"] == ["invented 0", "mixed 0", "wrong 0"], found
assert found.problems["repeated"] == ["twice 0"] and found.problems["missing"] == ["missing 0"]
assert found.findings["wrong"] == ["wrong 0"] and found.agrees
"""
    subprocess.run([sys.executable, "-c", script], check=True)
