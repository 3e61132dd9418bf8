"""Constructor keywords, methods and entry points of release 0.1.0 that had been lost."""

import os
import subprocess
import sys

import msgspec
import pytest

from distlab.faults import At, Crash, Plan
from distlab.grade.engine.request import Answer, Graded, GradePart
from distlab.grade.live import LiveReport, LiveStage
from distlab.grade.runs.perform import Performance
from distlab.grade.solution import load_lab, load_solution


@pytest.mark.filterwarnings("ignore:.* is deprecated")
def test_structs_accept_their_old_keywords():
    assert LiveReport((), (), stuck="no progress").given_up == "no progress"
    lines = {7: ("echo.py", 3, "on_query")}
    assert Performance(None, None, 0, lines=lines).lines == lines
    plan = Plan.of((At(5), Crash("server")), heal_at=9)
    stage = LiveStage(about=(), cluster=None, rounds=(), judge=lambda run: (), plan=plan)
    assert stage.plan == plan


def test_the_postgres_store_reports_whether_a_transaction_is_prepared():
    lab = load_lab("lab4")
    store = load_solution(lab, lab.part("B"), "reference").module("postgres_store").PostgresStore

    class Server:
        def prepared_as(self, txn):
            return "gid" if txn == "known" else ""

    assert store.is_prepared(Server(), "known") is True
    assert store.is_prepared(Server(), "other") is False


def test_the_grading_child_runs_under_its_old_module_name(tmp_path):
    request = GradePart("lab6", "A1", "reference")
    answers = os.open(tmp_path / "answers", os.O_WRONLY | os.O_CREAT)
    command = [sys.executable, "-m", "distlab.grade.child", str(answers)]
    subprocess.run(command, input=msgspec.json.encode(request), pass_fds=[answers], check=True)
    os.close(answers)
    last = msgspec.json.decode((tmp_path / "answers").read_bytes().splitlines()[-1], type=Answer)
    assert isinstance(last, Graded)
    assert last.result.earned == last.result.points
