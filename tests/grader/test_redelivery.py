"""Old messages are delivered again after a restart, a change of role or a final outcome."""

import pytest
from msgspec.structs import replace

from distlab.core import SessionMessage
from distlab.grade.runs.perform import perform
from distlab.grade.solution import lab_names, load_lab, load_solution
from distlab.grader.engine.grading import Grading, random_scenario
from distlab.grader.stages.one_more_fault import POINTS, OneMoreFault
from distlab.grader.stages.redelivery import Redelivery, allows_redelivery
from distlab.trace import NOTICED, Kind


def redelivered_runs(lab_name, code):
    """Yield the runs with redeliveries of a part's reference."""
    lab = load_lab(lab_name)
    part = lab.part(code)
    solution = load_solution(lab, part, "reference")
    record = NOTICED | part.record | POINTS
    redelivery = Redelivery(part)
    for schedule in part.schedules:
        shown = perform(part, solution, schedule.scenario, record=record)
        redelivery.note(schedule.name, shown, OneMoreFault.of(lab, part).targets(shown.run))
    for _, scenario in redelivery.scenarios():
        yield perform(part, solution, scenario, record=record).run


def test_a_restarted_node_receives_a_message_that_its_previous_incarnation_handled():
    repeated = set()
    for run in redelivered_runs("lab0", "B"):
        first_receiver = {}
        for event in run.trace.of(Kind.DELIVER):
            if first_receiver.setdefault(event.cause, event.incarnation) < event.incarnation:
                repeated.add(type(event.what).__name__)
    assert repeated == {"Call", "Answer"}


def test_request_ids_that_restart_after_a_crash_are_caught_unless_the_part_allows_them(monkeypatch):
    lab = load_lab("lab2")
    part = lab.part("G3")
    solution = load_solution(lab, part, "reference")
    member = solution.module("member").Member

    def next_id(self):
        self.last_request_id = self.last_request_id % (1 << 24) + 1
        return self.last_request_id

    monkeypatch.setattr(member, "next_id", next_id)
    allowed = Grading(lab, part, solution, keep=False).grade()
    assert allowed.earned == allowed.points
    strict = replace(part, redelivers_across_restarts=True)
    result = Grading(lab, strict, solution, keep=False).grade()
    found = {promise.broken.found for promise in result.promises if promise.broken}
    assert found
    assert all(name.endswith(", with old messages again") for name in found)


@pytest.mark.parametrize("name", lab_names(with_drafts=True))
def test_every_part_whose_links_duplicate_datagrams_has_redelivery(name):
    lab = load_lab(name)
    for part in lab.parts:
        if part.generate is None or allows_redelivery(part.faults):
            continue
        scenarios = (random_scenario(lab, part, 1, number) for number in range(20))
        noisy = next((scenario for scenario in scenarios if scenario.noise.duplicate), None)
        if noisy is not None:
            solution = load_solution(lab, part, "reference")
            run = perform(part, solution, noisy, record=NOTICED | part.record | POINTS).run
            nodes = OneMoreFault.of(lab, part).targets(run)
            sent = [e.what for e in run.trace.of(Kind.SEND) if nodes & {e.node, e.peer}]
            assert all(isinstance(message, SessionMessage) for message in sent), part.code


def test_a_worker_that_stays_slow_does_not_make_the_run_endless():
    lab = load_lab("lab1")
    part = lab.part("D")
    solution = load_solution(lab, part, "reference")
    (slow,) = (
        s for s in part.schedules if s.name == "one worker becomes slow for the reduce phase"
    )
    shown = perform(part, solution, slow.scenario, record=NOTICED | part.record | POINTS)
    redelivery = Redelivery(part)
    redelivery.note(slow.name, shown, OneMoreFault.of(lab, part).targets(shown.run))
    problems = [perform(part, solution, scenario).problem for _, scenario in redelivery.scenarios()]
    assert not any(problems)
