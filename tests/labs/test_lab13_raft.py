"""The steps of part 13A, and the checks of a Raft that describes itself. The programs are edits of our Raft variant."""

import inspect
import time

import pytest
from msgspec.structs import replace

from distlab.cli.results_screen import failures_of
from distlab.grade.problems import State
from distlab.grade.runs.perform import perform
from distlab.grade.solution import load_lab, load_solution, solutions_folder
from distlab.grader.engine.deep_search import DeepSearch
from distlab.grader.engine.grading import Grading
from distlab.grader.engine.invariant_runs import InvariantRuns
from distlab.grader.engine.step_checks import StepChecks, with_step_results
from distlab.grader.failures.recording import record
from distlab.grader.failures.story import with_story
from distlab.grader.reports.result import LabResult, Report, first_open
from tests.command_line import output_of
from tests.half_finished import project_with

DESCRIBED = (
    "    def peers(",
    """    def describe_raft(self):
        log = [entry.term for entry in self.entries]
        return dict(term=self.term, role=self.role, vote=self.voted_for, log=log, commit=self.committed)

    def peers(""",
)
NO_CHECK_QUORUM = ("if 2 * len(self.replied) <= len(self.config.servers):", "if False:")
NO_DISK = ('self.disk.append("wal", record)\n        self.disk.sync("wal", "/")', "pass")
ANY_LOG_WINS = (" and is_current:", ":")
NO_NO_OP = ("self.write(len(self.entries), (Entry(self.term, None),))", "self.no_op_index -= 1")
ANSWERS_EVERY_REPLY = (
    "        self.answer_reads()\n",
    "        self.answer_reads()\n        self.broadcast()\n",
)
ALWAYS_TRUNCATES = ("self.commit(min(", "del self.entries[length:]; self.commit(min(")
NEVER_BACKS_UP = ("self.next_index[sender] = reply.length\n", "pass\n")


@pytest.fixture
def raft(monkeypatch):
    def load(*edits):
        lab = load_lab("13")
        part = lab.part("A")
        solution = load_solution(lab, part, "variant:raft")
        from grading.lab13_design.replication.variants import raft as ours

        source = inspect.getsource(ours).partition('name="raft")\n')[2].partition("@variant")[0]
        for old, new in edits:
            assert source.count(old) == 1, old
            source = source.replace(old, new)
        names = dict(vars(ours))
        # An error counts as the student's only if it comes from one of the solution's files.
        exec(compile(source, solution.source_of("kv"), "exec"), names)
        monkeypatch.setattr(solution.module("kv"), "Server", names["RaftServer"])
        return lab, part, solution

    return load


def reason_of(step):
    return step.failure.broken.reason


@pytest.mark.parametrize("edits", [(), (DESCRIBED,)])
def test_a_correct_raft_passes_every_step(raft, edits):
    assert {step.state for step in StepChecks(*raft(*edits)).results()} == {State.PASSED}


@pytest.mark.parametrize(
    ("number", "edit"),
    [
        (1, ("self.lists.get(request.key, ())))", "self.lists.get(request.key, ())[-1:]))")),
        (
            4,
            (
                "if self.role is Role.LEADER:\n            # Check",
                "if self.term:\n            # Check",
            ),
        ),
        (
            7,
            (
                "(Entry(self.term, request),))\n",
                "(Entry(self.term, request),))\n            self.commit(len(self.entries))\n",
            ),
        ),
        (8, ANY_LOG_WINS),
        (9, (" or self.entries[index].term != entry.term", "")),
        (10, NO_DISK),
        (11, NO_CHECK_QUORUM),
    ],
)
def test_a_missing_rule_is_first_noticed_by_its_step(raft, number, edit):
    assert first_open(StepChecks(*raft(edit)).results()).number == number


@pytest.mark.parametrize(
    ("edit", "reason"),
    [
        (
            ("if 2 * len(self.votes) > len(self.config.servers):", "if len(self.votes) == 3:"),
            "did not become the leader",
        ),
        (("self.term, self.voted_for = term, None", "self.term = term"), "did not vote for s3"),
        (
            (
                "self.role, self.leader = Role.FOLLOWER, sender",
                "self.role, self.voted_for = Role.FOLLOWER, None",
            ),
            "also voted for s3",
        ),
        ((" or vote.term != self.term", ""), "a vote from its first"),
        (
            ("self.role, self.leader = Role.FOLLOWER, sender", "self.leader = sender"),
            "remained a candidate",
        ),
        (
            (
                "            self.postpone_election()\n            self.send(sender, VoteReply",
                "            self.send(sender, VoteReply",
            ),
            "must restart its timer",
        ),
        (
            ("self.observe(request.term)", "self.observe(request.term); self.postpone_election()"),
            "must not restart its timer",
        ),
        (("self.save(SavedVote(self.term, sender))", "pass"), "and restarted"),
        (
            ALWAYS_TRUNCATES,
            "shortened the log",
        ),
        (("log=log", "log=len(log)"), "must list each entry's term"),
        (("role=self.role", "role=3"), "must be one of follower"),
        (("role=self.role", "role=self.rol"), "describe_raft raised AttributeError"),
    ],
)
def test_a_described_raft_is_told_which_rule_of_elections_it_breaks(raft, edit, reason):
    assert reason in reason_of(first_open(StepChecks(*raft(DESCRIBED, NO_NO_OP, edit)).results()))


def graded(lab, part, solution, **options):
    return Grading(
        lab,
        replace(part, adversary=None, faults=frozenset()),
        solution,
        runs=0,
        keep=False,
        **options,
    ).grade()


def test_an_invariant_names_the_wrong_decision_and_changes_no_points(raft):
    plain, described = graded(*raft(ANY_LOG_WINS)), graded(*raft(DESCRIBED, ANY_LOG_WINS))
    assert plain.promises[-1].broken is None
    assert "could be elected by" in described.promises[-1].broken.reason
    assert described.earned == plain.earned < plain.points


def test_a_failed_step_is_shown_before_an_invariant_that_needs_a_later_step(raft):
    lab, part, solution = raft(DESCRIBED, NO_DISK, (" or vote.term != self.term", ""))
    result = with_step_results(
        graded(lab, part, solution), StepChecks(lab, part, solution).results()
    )
    assert result.promises[-1].state is State.FAILED
    report = Report(
        labs=(LabResult(13, lab.name, lab.title, (result,)),),
        seed=1,
        release="",
        solution="own",
        prior="reference",
    )
    assert "a vote from its first" in failures_of(report)[0].promise.broken.reason


def test_the_invariants_blame_no_correct_raft(raft):
    result = graded(*raft(DESCRIBED))
    assert result.is_passed
    assert result.promises[-1].runs


def test_an_optional_step_is_offered_only_if_no_promise_is_broken(raft):
    steps = StepChecks(*raft(NO_CHECK_QUORUM)).results()
    assert with_step_results(graded(*raft(NO_CHECK_QUORUM)), steps).current_step.is_optional
    failing = with_step_results(graded(*raft(NO_DISK)), steps)
    assert failing.current_step is None
    assert not failing.shows_only_steps


def test_the_search_does_not_end_at_the_case_of_the_optional_step(raft, tmp_path, monkeypatch):
    search = DeepSearch(*raft(NO_CHECK_QUORUM), seed=1)
    for _ in range(2000):
        search.extend_once()
        if search._ungraded:
            break
    assert search._ungraded
    assert not search._found
    ended = time.monotonic()
    assert not search.find_first(ended, "reference", tmp_path / "run", print).promises
    monkeypatch.setattr(search, "_passes_optional_steps", lambda: True)
    (promise,) = search.find_first(ended, "reference", tmp_path / "run", print, ended).promises
    assert promise.code == "DP-L2"


def test_a_crash_in_a_repeated_attack_is_not_blamed_on_an_invariant(raft):
    _, part, solution = raft(
        DESCRIBED, ("values = self.lists.get(request.key, ())", "values = self.lists[request.key]")
    )
    scenario = part.schedules[0].scenario
    assert perform(part, solution, scenario).problem
    runs = InvariantRuns(part, solution, part.promises[-1], samples=False)
    runs.offer("an attack", scenario, None)
    assert runs.check(lambda: None) is None
    assert runs.checked == 1


def with_fewer_events(part):
    return replace(part, cluster=lambda *run: replace(part.cluster(*run), event_limit=10_000))


@pytest.mark.parametrize(("edit", "number"), [(ANSWERS_EVERY_REPLY, 1), (NEVER_BACKS_UP, 8)])
def test_a_livelock_is_shown_where_its_exchange_begins(raft, edit, number):
    lab, part, solution = raft(edit)
    part = with_fewer_events(part)
    scenarios = (check.scenario for check in part.steps[number - 1].checks)
    scenario = next(each for each in scenarios if perform(part, solution, each).problem)
    recording = with_story(lab, part, solution, record(part, solution, scenario), None)
    text = recording.performance.problem.text
    assert "Livelock" in text
    assert text.endswith(("AppendEntries, AppendReply.", "AppendReply, AppendEntries."))
    assert recording.performance.events < 1_000
    assert set(recording.performance.cycle) <= {row.event for row in recording.story.rows}


def test_invariants_are_still_checked_after_a_livelock(raft):
    lab, part, solution = raft(DESCRIBED, NEVER_BACKS_UP, ("log=log", "log=log[1:]"))
    *promises, invariants = graded(lab, with_fewer_events(part), solution).promises
    assert State.STUCK in {promise.state for promise in promises}
    assert invariants.state is State.FAILED


@pytest.mark.system
@pytest.mark.parametrize(
    ("mistake", "said"),
    [
        (("", ""), "ok 5 promises"),
        (("== self.majority:", "== 2:"), "hold no vote for it"),
        (("raft.role", "rft.role"), "describe_raft raised NameError"),
    ],
)
def test_a_script_describes_itself_in_a_function(tmp_path, mistake, said):
    source = (solutions_folder("lab13_design") / "script/kv.py").read_text()
    function = "def describe_raft():\n    return dict(term=raft.term, role=raft.role, vote=raft.voted_for)\n"
    source = source.replace("if __name__", f"{function}if __name__").replace(*mistake)
    (project_with(tmp_path, []) / "labs/lab13_design/kv.py").write_text(source)
    report = output_of(tmp_path, "grade", "--part=13a", "--runs=1", code=int(any(mistake)))
    assert said in " ".join(report.split())
