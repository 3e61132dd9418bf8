"""Lab 14 accepts threads, and stalls them to find races."""

import re

import pytest
from msgspec.structs import replace

from distlab.cli.play import session
from distlab.faults import Stall
from distlab.grade.failure_model import FailureModel
from distlab.grade.solution import load_definition, load_solution
from distlab.grader.engine.grading import Grading
from tests.command_line import output_of
from tests.half_finished import project_with

RACE = "mutant:compares-outside-the-lock"
PROXY = """import sys, threading, zmq
from helper import serve
threading.Thread(target=serve, args=["tcp://127.0.0.1:6001"]).start()
context = zmq.Context()
front, back = context.socket(zmq.ROUTER), context.socket(zmq.DEALER)
front.bind(sys.argv[1])
back.connect("tcp://127.0.0.1:6001")
zmq.proxy(front, back)
"""


def auction_grading(name, **changes):
    lab = load_definition("lab14_sockets")
    part = lab.part("D")
    part = replace(part, schedules=part.schedules[:2], **changes)
    return Grading(lab, part, load_solution(lab, part, name), runs=1, keep=False)


def test_a_program_with_one_thread_gets_the_same_runs_as_without_stalls():
    with_stalls = auction_grading("reference")
    with_stalls.grade()
    model = with_stalls.part.failure_model
    others = [each for each in model.allowances if Stall not in each.actions]
    model = FailureModel(*others, latency=model.latency, ends_by=model.ends_by)
    without = auction_grading("reference", failure_model=model)
    without.grade()
    assert (with_stalls.events, with_stalls.sample) == (without.events, without.sample)


def test_a_stall_exposes_a_race_that_can_then_be_played():
    grading = auction_grading(RACE)
    scenario = grading.find_failure().scenario
    (fault,) = scenario.plan.faults
    subject = session.Subject(grading.lab.name, "D", RACE)
    request = session.Request(subject, scenario.to_json(), move=("failure", "SK-S6"))
    shown = session.Session(grading.lab, subject).answer(request)
    assert "accepted two bids" in shown["failure"]
    assert re.search(f"stalls for 50 ms [a-z ]+ {fault.do.line}", str(shown))


@pytest.mark.system
def test_messages_between_the_threads_of_a_program_are_not_judged(tmp_path):
    project = project_with(tmp_path, ["14A"])
    office = project / "labs/lab14_sockets/office.py"
    office.rename(office.with_name("helper.py"))
    office.write_text(PROXY)
    shown = output_of(project, "grade", "--part=14A", "--schedule=no faults")
    assert "ok       3 promises" in shown
