"""``distlab combine``, in projects whose ``labs/`` holds copies of our solutions with planted bugs."""

import shutil

import pytest

from tests.cli.kept_log import ROOT
from tests.command_line import output_of

pytestmark = pytest.mark.system

BANK = "lab4_transactions/tcc_bank.py"
ON_TRY = "        # BEGIN SOLUTION 4C: refuse an invalid"


@pytest.fixture
def course(tmp_path):
    (tmp_path / "grading").symlink_to(ROOT / "grading")
    (tmp_path / "labs").mkdir()
    return tmp_path


def copy(course, *files):
    for lab, _, name in (file.partition("/") for file in files):
        (course / "labs" / lab).mkdir(exist_ok=True)
        for file in (ROOT / "solutions" / lab / "reference").glob(name or "*.py"):
            shutil.copy(file, course / "labs" / lab)


def plant(course, file, old, new):
    text = (course / "labs" / file).read_text()
    assert old in text
    (course / "labs" / file).write_text(text.replace(old, new, 1))


def combine(course, arguments, code):
    shown = " ".join(output_of(course, "combine", *arguments.split(), code=code).split())
    assert "Traceback" not in shown
    return shown


@pytest.mark.parametrize(("lab", "parts"), [(11, "ABC"), (12, "ABCD")])
def test_the_capstones_pass_on_the_second_solutions(course, lab, parts):
    shown = combine(course, f"--lab {lab} --solution reference --earlier alternative", 0)
    assert "lab4_transactions: our second solution" in shown
    assert all(f"ok {lab}{part}" in shown for part in parts)


def test_a_bug_in_the_bank_is_blamed_on_lab_4(course):
    copy(course, BANK, "lab4_transactions/tcc_manager.py")
    plant(course, BANK, "account.available + fence.amount", "account.available")
    shown = combine(course, "--lab 11 --part a --solution reference", 1)
    assert "lab4_transactions: your code for 4C; our solution for 4E1" in shown
    assert "disappears with our solution of lab 4. This is only a hint" in shown
    assert "grade LAB=4" in shown or "grade --lab 4" in shown


def test_the_faulty_lab_is_found_among_several(course):
    copy(course, "lab1_mapreduce", "lab5_streaming")
    (course / "labs/lab5_streaming/barriers.py").write_text("def broken(:\n")
    shown = combine(course, "--lab 12 --part a --solution reference", 1)
    assert "SyntaxError" in shown
    assert "with our lab 1: fails with our lab 5: passes" in shown
    assert "disappears with our solution of lab 5." in shown


@pytest.mark.parametrize(
    ("statement", "message"),
    [
        ("__import__('os')._exit(0)", "The process ended"),
        ("while True: pass", "infinite loop. at labs/lab4_transactions/tcc_bank.py"),
    ],
)
def test_an_earlier_lab_that_dies_or_hangs_gets_a_message(course, statement, message):
    copy(course, "lab4_transactions")
    plant(course, BANK, ON_TRY, f"        {statement}\n{ON_TRY}")
    shown = combine(course, "--lab 11 --part a --solution reference", 1)
    assert message in shown
    assert "our solution of lab 4" in shown


def test_a_failure_on_our_labs_is_blamed_on_the_capstone(course):
    copy(course, "lab4_transactions", "lab11_payments")
    with (course / "labs/lab11_payments/orders.py").open("a") as file:
        file.write("raise ValueError('planted')\n")
    shown = combine(course, "--lab 11 --part a", 1)
    assert "with our earlier labs: fails" in shown
    assert "the capstone's code is at fault" in shown


@pytest.mark.parametrize(
    ("arguments", "code", "message"),
    [
        ("--lab 4", 2, "not a capstone"),
        ("--lab 11 --earlier best", 2, "no solution 'best'"),
        ("--lab 11 --part z", 2, "must be one of a, b, c"),
        ("--lab 11", 1, "no part is written yet"),
    ],
)
def test_bad_input_gets_advice(course, arguments, code, message):
    assert message in combine(course, arguments, code)


def test_a_capstone_is_graded_with_its_reference_in_place_of_an_alternative(course):
    command = ["grade", "--part", "11a", "--runs", "1", "--solution", "alternative"]
    assert "lab11_payments has no alternative solution" in output_of(course, *command)
