"""A step's state must be true, and so must the advice to go on to the next part."""

import pytest

from distlab.grade.problems import State
from distlab.grader.reports.result import first_open
from tests.command_line import output_of
from tests.steps.student import Student

PLAIN_ELECTION = 7
NEVER_FOLLOWS = (
    "election",
    "    become_follower(server, sender)\n",
    "    if server.role == 'candidate':\n"
    "        server.leader = sender\n"
    "        reset_election_timer(server)\n"
    "    else:\n"
    "        become_follower(server, sender)\n",
)
PRE_VOTE_BUG = "self.send(sender, PreVoteReply(self.current_term, request.term, True))"
"""A bug in raft.py, which all parts share, that only the tests of 2D1 notice."""


def after_step(project, name, number):
    student = Student(project, name)
    student.extend_through(number)
    student.write_steps(*range(1, number + 1))
    return student


def said(student, command, code):
    return " ".join(output_of(student.project, *command.split(), code=code).split())


@pytest.mark.parametrize(
    ("done", "title", "harm"),
    [
        (PLAIN_ELECTION, "PreVote", "reached that leader"),
        (9, "CheckQuorum", "did not complete"),
    ],
)
def test_an_extension_of_the_election_follows_a_run_that_needs_it(tmp_path, done, title, harm):
    step = first_open(after_step(tmp_path, "2D1", done).check(done + 1))
    assert (step.number, step.state) == (done + 1, State.NOT_STARTED)
    assert step.title.startswith(title)
    assert harm in step.motive.reason


def test_the_plain_election_is_short_and_has_no_extension(tmp_path):
    student = after_step(tmp_path, "2D1", PLAIN_ELECTION)
    module = student.modules["election"]
    lines = [
        module.lines[number - 1]
        for name in student.written
        for body in module.bodies[name]
        for number in body
    ]
    code = "\n".join(line.partition("#")[0] for line in lines)
    assert sum(map(student.sizes.get, student.written)) <= 60
    for word in ("pre_vote", "PreVote", "QuorumCheck", "active_followers", "may_campaign"):
        assert word not in code


def test_a_step_whose_situation_never_arises_is_open(tmp_path):
    student = after_step(tmp_path, "2D2", 10)
    student.extend_through(9)
    step = student.check_alone(10)
    assert step.state is State.NOT_STARTED
    assert step.unseen == ("the leader compacted its log, and sent a snapshot",)


@pytest.mark.system
def test_a_failed_step_is_shown_at_full_points_and_changes_no_exit_code(tmp_path):
    student = after_step(tmp_path, "2D1", 11)
    student.save(edits=[NEVER_FOLLOWS])
    report = said(student, "grade --part 2d1", 0)
    assert "30/30 points" in report
    assert "full points, but step 5 does not pass" in report
    assert "must follow" in report
    assert said(student, "hint --part 2d1", 0).startswith("2D1, step 5")
    assert "step 5 does not pass, which costs no points" in said(student, "grade --part 2d1,2g1", 1)


@pytest.mark.system
def test_an_earlier_part_is_graded_again_after_a_shared_file_changes(tmp_path):
    student = after_step(tmp_path, "2D1", 11)
    student.save()
    later = after_step(tmp_path, "2D3", 4)
    later.save()
    assert "again" not in said(student, "grade --part 2d1", 0)
    assert "again" not in said(student, "grade --part 2d3", 0)
    file = student.folder / "raft.py"
    correct = file.read_text()
    file.write_text(correct.replace("election.on_pre_vote(self, request, sender)", PRE_VOTE_BUG))
    for words in ("Grading 2D1 again", "2D1 still fails"):
        report = said(student, "grade --part 2d3", 0)
        assert words in report
        assert ("BROKEN" in report) == ("again" in words)
        assert " next " not in report
    file.write_text(correct)
    report = said(student, "grade --part 2d3", 0)
    assert "Grading 2D1 again" in report
    assert " next " in report
