"""`distlab quiz` asks about a student's own code, has the right keys, and survives bad submissions."""

import json
import re
import shutil
from concurrent.futures import Executor, Future
from html import unescape
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

from distlab.course.classroom.seeds import Seeds
from distlab.course.classroom.submissions import Submission
from distlab.course.quiz.changes import changes_of
from distlab.course.quiz.exhibits import COLUMNS, LONG_ROWS, ROWS, exhibit
from distlab.course.quiz.model import Divergence
from distlab.course.quiz.pages import files_of
from distlab.course.quiz.program import Program
from distlab.course.quiz.questions import _best
from distlab.course.quiz.sheets import Quiz, prepare
from distlab.course.quiz.sources import Source
from distlab.course.quiz.values import text
from distlab.grade.runs.perform import judge, perform
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.sandbox.confine import possible
from distlab.trace import EVERYTHING, Kind
from tests.command_line import run_distlab

ROOT = Path(__file__).resolve().parents[2]
SOLVED = ROOT / "solutions/lab0_rpc/alternative"
MARKUP = "</pre><img src=x>"
FIRST_LINE = "        session = self.clients.get("


def distlab_quiz(folder, *words):
    done = run_distlab(folder, "quiz", *words)
    assert "Traceback" not in done.stderr
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def for_class(folder, *words):
    return distlab_quiz(folder, "in", "--part=0b", "--secret=secret", "--out=out", *words)


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("quiz")
    for name in ("grading", "solutions"):
        (folder / name).symlink_to(ROOT / name)
    (folder / "secret").write_text("a secret of sufficient length")
    statements = {
        "in/<i>ada": f"assert sender != '{MARKUP}'  # a telling comment",
        "in/crashes": f"raise ValueError('{MARKUP}\\x1b[2J')",
        "in/hangs": "while True: pass",
        "in/writes": f"open({str(folder / 'written')!r}, 'w')",
        "in/invalid": "(",
        "labs": "print('hello')",
    }
    for name, statement in statements.items():
        server = shutil.copytree(SOLVED, folder / name / "lab0_rpc") / "server.py"
        source = server.read_text().replace(FIRST_LINE, f"        {statement}\n{FIRST_LINE}")
        server.write_text(source, "utf-8-sig", newline="\r\n")
    shutil.copytree(ROOT / "labs/lab0_rpc", folder / "in/untouched/lab0_rpc")
    (folder / "in/damaged.zip").write_text("no archive")
    return folder


@pytest.fixture(scope="module")
def output(folder):
    if len(possible()) < 4:
        pytest.skip("this machine has no complete sandbox")
    code, output = for_class(folder)
    assert code == 0, output
    return output


@pytest.fixture
def quiz(folder, output):
    return msgspec.json.decode((folder / "out/quiz.json").read_bytes(), type=Quiz)


@pytest.mark.system
def test_bad_submissions_are_listed_and_the_others_get_sheets(folder, output, quiz):
    ada, *others = quiz.sheets
    assert ada.questions.steps
    assert ada.questions.changes
    problems = {sheet.student: sheet.questions.problem for sheet in others}
    assert "ValueError" in problems["crashes"]
    assert "infinite loop" in problems["hangs"]
    assert "SyntaxError" in problems["invalid"]
    assert "not started" in problems["untouched"]
    assert "PermissionError" in problems["writes"]
    assert not (folder / "written").exists()
    for name in (*problems, "damaged"):
        assert f"{name}, 0B:" in output
        assert f"{name}, 0B:" in (folder / "out/keys.html").read_text()
    assert "\x1b" not in output


@pytest.mark.system
def test_the_keys_agree_with_runs_that_are_not_observed(folder, quiz, tmp_path, monkeypatch):
    project = shutil.copytree(folder / "in/<i>ada", tmp_path / "labs").parent
    (project / "grading").symlink_to(ROOT / "grading")
    lab = load_lab("0")
    part, questions = lab.part("B"), quiz.sheets[0].questions
    monkeypatch.setenv("DISTLAB_ROOT", str(project))
    monkeypatch.setattr("sys.dont_write_bytecode", True)

    def check(question, answer):
        solution = load_solution(lab, part, "own", "own")
        done = perform(part, solution, question.scenario, record=EVERYTHING)
        shown, events = question.exhibit, done.run.trace.events
        for name, value in re.findall(r"^([A-Z]+_\d) = (.*)", "\n".join(shown.given), re.MULTILINE):
            answer = [item.replace(name, value) for item in answer]
        assert [item for item in answer if item.startswith("sends")] in [
            [
                f"sends {text(e.what)} to {e.peer!r}"
                for e in done.run.trace.of(Kind.SEND)
                if e.cause == step.id
            ]
            for step in events
            if (step.node, step.time) == (shown.node, shown.time)
            and step.kind in (Kind.DELIVER, Kind.TIMER, Kind.CALL)
        ]
        return done, {p.code for p in part.promises if p.judge and judge(p, done).is_broken}

    for question in questions.steps + questions.changes:
        done, broken = check(question, question.exhibit.answers[0])
        assert (done.digest, broken) == (question.digest, set())
    for question in questions.changes:
        file = project / f"{question.change.module.replace('.', '/')}.py"
        original = file.read_bytes()
        file.write_text(question.change.applied_to(Source(original)))
        assert question.promise.split(":")[0] in check(question, question.exhibit.answers[1])[1]
        file.write_bytes(original)


@pytest.mark.system
def test_a_key_has_the_new_value_of_a_field(quiz):
    questions = quiz.sheets[0].questions
    keys = [" ".join(a) for q in questions.steps + questions.changes for a in q.exhibit.answers]
    balances = re.findall(r"(?m)^sends .*?balance=(\d+).*balances\S+ = (\d+)", "\n".join(keys))
    assert balances
    assert all(sent == stored for sent, stored in balances)


@pytest.mark.system
def test_no_step_question_has_the_most_common_outcome(quiz):
    for question in quiz.sheets[0].questions.steps:
        reply, *changed_fields = question.exhibit.answers[0]
        assert "refused=True" in reply or not changed_fields


@pytest.mark.system
def test_the_pages_show_each_question_and_answer_in_its_place(quiz):
    pages = {name: unescape(page.decode()) for name, page in files_of(quiz).items()}
    main, spare = quiz.sheets[0].questions.changes
    for name, question in (("sheets.html", main), ("spares.html", spare)):
        assert question.change.description in re.sub("</?code>", "`", pages[name])
    lists = re.findall(r"<p>\([12]\).*?</ul>", pages["keys.html"])
    assert [re.findall("<li>(.*?)</li>", one) for one in lists] == [
        answer or ["nothing"] for answer in main.exhibit.answers + spare.exhibit.answers
    ]


class DeadWorkers(Executor):
    """Fails every task, with its seed as the message."""

    def submit(self, function, work, **options):
        future = Future()
        future.set_exception(OSError(json.loads(work)["seed"]))
        return future


def failed_sheets(*students):
    lab, seeds = load_lab("0"), Seeds(secret=b"s" * 16, per_student=True)
    submissions = [Submission(name, {}) for name in students]
    return prepare(submissions, [(lab, lab.part("B"))], seeds, DeadWorkers())


@pytest.mark.system
def test_students_with_the_same_files_get_different_seeds(quiz):
    assert "one for each student" in quiz.sheets[0].seeds
    assert len({sheet.questions.problem for sheet in failed_sheets("ada", "bob")}) == 2


@pytest.mark.system
def test_a_failed_attempt_does_not_replace_a_sheet(quiz):
    for sheet in failed_sheets("<i>ada", "zoe"):
        quiz.add(sheet)
    assert [sheet.student for sheet in quiz.sheets if sheet.has_failed] == ["zoe"]


@pytest.mark.system
def test_a_run_for_one_student_repeats_the_questions_and_keeps_the_others(folder, output):
    before = (folder / "out/quiz.json").read_text()
    assert for_class(folder, "--student=<i>ada")[0] == 0
    assert (folder / "out/quiz.json").read_text() == before


@pytest.mark.system
def test_text_from_a_submission_stays_text(folder, output, browser):
    page, shown = browser.new_page(), {}
    for name in ("sheets", "spares", "keys"):
        page.goto((folder / f"out/{name}.html").as_uri())
        assert page.locator("img, i").count() == 0
        shown[name] = page.inner_text("body")
    page.close()
    assert MARKUP in shown["sheets"] + shown["spares"]
    assert MARKUP in shown["keys"]
    assert "<i>ada" in shown["sheets"]
    assert not re.search(r'telling comment|"""|RPC-', shown["sheets"] + shown["spares"])


@pytest.mark.system
@pytest.mark.parametrize("paper", ["A4", "Letter"])
@pytest.mark.parametrize("rows", [ROWS, LONG_ROWS])
def test_the_largest_sheets_print_on_one_page_each(quiz, browser, paper, rows):
    sheet = quiz.sheets[0]
    for kind, size in ((sheet.questions.changes, rows), (sheet.questions.steps, 2 * ROWS - rows)):
        code = [(False, "m" * COLUMNS)] * (size - 2)
        kind[0] = replace(
            kind[0], exhibit=replace(kind[0].exhibit, given=["x"], code=code, rows=size)
        )
    page = browser.new_page()
    page.set_content(files_of(Quiz([sheet] * 3))["sheets.html"].decode())
    assert len(re.findall(rb"/Type /Page\b", page.pdf(format=paper))) == 3
    page.close()


@pytest.mark.system
def test_students_practice_on_their_own_code_which_stays_unchanged(folder):
    files = {file: file.read_bytes() for file in folder.glob("labs/*/*.py")}

    def practice(seed):
        assert distlab_quiz(folder, "--part=0b", "--seed", seed)[0] == 0
        (sheet,) = json.loads((folder / ".distlab/quiz/quiz.json").read_text())["sheets"]
        return sheet["questions"]

    first = practice("1")
    assert any(practice(seed) != first for seed in "345")
    assert files == {file: file.read_bytes() for file in files}


@pytest.mark.system
@pytest.mark.parametrize(
    ("words", "advice"),
    [
        ("--lab=0", "name the part"),
        ("--part=2G1", "only unit tests"),
        ("in --part=0b --out=x", "--secret FILE"),
        ("in --part=0b --out=x --secret=/dev/null", "openssl rand"),
        ("--part=0b --student=ada", "need a folder"),
        ("--part=0b --out=.", "has other content"),
    ],
)
def test_a_wrong_command_gets_advice(folder, words, advice):
    (folder / "keys.html").write_text("the user's own file")
    code, output = distlab_quiz(folder, *words.split())
    assert code == 2
    assert advice in output


def test_changes_keep_the_line_numbers_and_leave_provided_code_alone():
    provided = "def provided(self):\n\tself.x = 1\n"
    own = "def f(self):\n\tif 'é' in self.a and (self.b <\n 2): self.g(\n1); self.c += 1\n\treturn 'last'\n"
    source = Source((provided + own).encode())
    changes = list(changes_of("m", source, Source(provided.encode())))
    assert [change.description for change in changes] == [
        "replace `'é' in self.a` with `True`",
        "replace `self.b < 2` with `True`",
        "remove `self.g(1)`",
        "remove `self.c += 1`",
    ]
    for change in changes:
        assert Source(change.applied_to(source).encode()).listing(3)[7] == "    return 'last'"


def test_observing_a_long_step_with_generators_does_not_change_the_run():
    lab = load_lab("2")
    program = Program(lab, lab.part("A"), is_sandboxed=False)
    program.solution = load_solution(lab, program.part, "reference")
    (schedule,) = (
        one
        for one in program.part.schedules
        if one.name == "the power fails 1 ms into compaction, unsynced data kept: nothing"
    )
    done, steps = program.observe(schedule.scenario)
    assert done.digest == program.run(schedule.scenario).digest
    assert {step.is_complete for step in steps} == {True, False}


@pytest.mark.system
def test_a_question_on_which_our_solutions_differ_beats_a_harder_one(quiz):
    question = quiz.sheets[0].questions.steps[0]
    assert question.divergence is Divergence.NONE
    easier = replace(question.exhibit, difficulty=2)
    telling = replace(question, divergence=Divergence.EFFECTS, exhibit=easier)
    assert _best([question, telling], []) == [telling]


def test_a_key_omits_a_counter_of_disk_records():
    lab = load_lab("2")
    program = Program(lab, lab.part("D3"), is_sandboxed=False)
    program.solution = load_solution(lab, program.part, "reference")
    for file in ROOT.glob("solutions/lab2_log/reference/*.py"):
        program.sources[f"{lab.package}.{file.stem}"] = Source(file.read_bytes())
    steps = [s for one in program.part.schedules[:4] for s in program.observe(one.scenario)[1]]
    keys = str([shown.answers for step in steps if (shown := exhibit([step], program.sources))])
    assert "voted_for" in keys
    assert "ballot_records" not in keys
