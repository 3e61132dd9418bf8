"""Output stays readable and exit codes stay the same with different terminals, locales and streams."""

import subprocess
import threading

import pytest

from distlab.cli import program
from distlab.cli.student import doctor
from tests.cli.test_commands import COMMAND, CRASHING, Toy, planted

ASCII = {"PYTHONUTF8": "0", "PYTHONCOERCECLOCALE": "0", "LC_ALL": "C"}
SAYS_MORE = CRASHING.replace("self.written(put)", "raise ValueError('Größe □')")


@pytest.fixture(scope="module")
def toy(tmp_path_factory: pytest.TempPathFactory) -> Toy:
    toy = planted(tmp_path_factory.mktemp("machines"), SAYS_MORE)
    toy.run("grade")
    return toy


@pytest.mark.system
@pytest.mark.parametrize("value", ["", "0", "1", "-5", "abc", "²", "99999999999"])
def test_an_invalid_terminal_size_hides_no_output(toy: Toy, value: str) -> None:
    done = toy.run("submit", COLUMNS=value, LINES=value)
    assert "submission.tar.gz: 3 files of lab9_toy" in done.stdout
    assert not done.stderr


@pytest.mark.system
@pytest.mark.parametrize(
    "environment",
    [
        {"TERM": "dumb"},
        {"TERM": "no-such-terminal"},
        {"LC_ALL": "xx_YY.UTF-8"},
        {"PYTHONIOENCODING": "latin-1"},
        {"PYTHONIOENCODING": "ascii:strict"},
        ASCII,
    ],
    ids=str,
)
def test_unencodable_characters_do_not_change_the_verdict(
    toy: Toy, environment: dict[str, str]
) -> None:
    done = toy.run("grade", "--lab", "9", **environment)
    assert done.returncode == 1, done.stderr
    assert "ValueError" in done.stdout
    assert not done.stderr


@pytest.mark.system
@pytest.mark.parametrize("closed", [">&-", "2>&-", "<&-", "<&- >&- 2>&-"])
def test_a_closed_stream_changes_no_exit_code(toy: Toy, closed: str) -> None:
    done = subprocess.run(
        ["bash", "-c", f'"$@" {closed}', "bash", *COMMAND, "grade", "--lab", "9"],
        capture_output=True,
        check=False,
        cwd=toy.root,
        env=toy.environment,
    )
    assert (done.returncode, done.stderr) == (1, b"")


OFFLINE = ("unshare", "--user", "--map-root-user", "--net")
"""Runs a command where the loopback interface is down."""


@pytest.mark.system
def test_an_offline_machine_gets_a_notice_and_still_grades(toy: Toy) -> None:
    if subprocess.run([*OFFLINE, "true"], capture_output=True, check=False).returncode:
        pytest.skip("networks cannot be made here")
    for command, code, said in (
        (("doctor",), 0, "Is the loopback interface up?"),
        (("grade", "--lab", "9"), 1, "ValueError"),
    ):
        done = subprocess.run(
            [*OFFLINE, *COMMAND, *command],
            capture_output=True,
            check=False,
            cwd=toy.root,
            env=toy.environment,
            text=True,
            timeout=60,
        )
        assert said in " ".join(done.stdout.split())
        assert (done.returncode, done.stderr) == (code, "")


def test_doctor_does_not_hang_on_an_unresponsive_check(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def hang() -> tuple[str, str, str]:
        threading.Event().wait()
        raise AssertionError

    monkeypatch.setattr(doctor, "TIMEOUT", 0.1)
    monkeypatch.setattr(doctor, "CHECKS", {"disk": (hang, "take another"), "sky": (hang, "")})
    assert program.run(["doctor"]) == 3
    assert "fail  disk          no answer in 0 s" in capsys.readouterr().out
