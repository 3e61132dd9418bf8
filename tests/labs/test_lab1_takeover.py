"""A new request to the only master fails a step of 1C exactly if it would lose a task in 1B."""

from msgspec.structs import replace

from distlab.grader.reports.result import first_open
from tests.steps.student import Student

NEW_REQUEST = ("worker", " and len(self.config.masters) > 1", "")
KEEPS_ATTEMPTS = ("master", "self.forget_attempts_of(worker)", "pass")


def test_a_new_request_to_the_only_master_fails_if_the_master_keeps_the_lost_attempt(tmp_path):
    student = Student(tmp_path, "1C")
    student.write_steps(*range(1, len(student.part.steps) + 1))
    steps = [step for step in student.part.steps if step.section == "step-second-master"]
    student.part = replace(student.part, steps=steps)
    assert first_open(student.check(edits=[NEW_REQUEST])) is None
    found = first_open(student.check(edits=[NEW_REQUEST, KEEPS_ATTEMPTS]))
    assert "resend the Ask unchanged" in str(found.failure)
