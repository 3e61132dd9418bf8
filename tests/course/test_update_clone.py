"""``distlab update`` brings a Git clone up to its upstream branch, and keeps the student's work."""

import os
import re
import subprocess

import pytest

from distlab.cli.program import PASSED, SETUP, run
from distlab.course.files import write
from distlab.course.publish.install import apply, changes
from tests.cli.test_update_merges import PATH, SKELETON, WORK, improved
from tests.course.test_update_handover import code

pytestmark = pytest.mark.system

GUIDE = "labs/lab0_rpc/README.md"
MORE_WORK = WORK.replace(b'raise NotImplementedError("0A: negate the number")', b"return -a")


def git(folder, command, check=True):
    done = subprocess.run(["git", *command.split()], cwd=folder, capture_output=True, text=True)
    assert (done.returncode == 0) == check, done.stderr
    return done.stdout


def commit(folder, files):
    for path, content in files.items():
        write(folder / path, content)
    git(folder, "add --all")
    git(folder, "commit -m work")


def publish(folder, skeletons, others):
    tree = {path.removeprefix("labs/"): content for path, content in skeletons.items()}
    apply(folder / "labs", tree, changes(folder / "labs", tree))
    commit(folder, others)


@pytest.fixture
def upstream(tmp_path, monkeypatch):
    write(tmp_path / "config", "[user]\nname = Ada\nemail = ada@example.org\n")
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", str(tmp_path / "config"))
    monkeypatch.setenv("GIT_CONFIG_SYSTEM", os.devnull)
    git(tmp_path, "init -b main upstream")
    files = {".gitignore": b".distlab/\n", "solutions/lab0_rpc/reference/sums.py": WORK}
    publish(tmp_path / "upstream", {PATH: SKELETON}, files | {"page": b"a\nb\nc\n", "gone": b""})
    return tmp_path / "upstream"


@pytest.fixture
def clone(tmp_path, upstream, monkeypatch):
    """A clone with uncommitted work that is one release behind."""
    git(tmp_path, "clone upstream clone")
    write(tmp_path / "clone" / PATH, WORK)
    (upstream / "gone").unlink()
    publish(upstream, {PATH: improved(SKELETON), GUIDE: b"# Lab 0\n"}, {"page": b"a\nb\nC\n"})
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path / "clone"))
    return tmp_path / "clone"


def assert_updates(clone, work):
    assert run(["update"]) == PASSED
    assert (clone / PATH).read_bytes() == work
    assert not (clone / "gone").exists()
    assert git(clone, "branch --show-current") == "main\n"
    git(clone, "merge-base --is-ancestor origin/main HEAD")


def assert_refuses(clone, capsys, reason):
    commands = ("rev-parse HEAD", "status --short", "diff HEAD")
    before = [git(clone, command) for command in commands]
    assert run(["update"]) == SETUP
    assert reason in capsys.readouterr().err
    assert [git(clone, command) for command in commands] == before


def test_uncommitted_work_stays_uncommitted(clone, upstream, capsys):
    write(clone / "page", b"A\nb\nc\n")
    write(clone / "labs/lab0_rpc/mine.py", b"")
    assert_updates(clone, improved(WORK))
    assert (clone / "page").read_bytes() == b"A\nb\nC\n"
    assert (clone / f".distlab/update/{PATH}.1.yours").read_bytes() == WORK
    assert git(clone, "status --short") == f" M {PATH}\n M page\n?? labs/lab0_rpc/mine.py\n"
    assert git(clone, "rev-parse HEAD") == git(upstream, "rev-parse HEAD")
    assert_updates(clone, improved(WORK))
    assert "Already up to date with origin/main" in capsys.readouterr().out


@pytest.fixture
def fork(clone, upstream, tmp_path):
    """The clone follows a repository of its own, and has never fetched the course's remote."""
    git(tmp_path, "clone --bare clone mine")
    git(clone, f"remote set-url origin {tmp_path / 'mine'}")
    git(clone, f"remote add course {upstream}")
    return clone


@pytest.mark.parametrize("branch", ["main", "master"])
def test_a_remote_that_is_ahead_is_named_and_merged_only_on_request(fork, upstream, capsys, branch):
    git(upstream, f"branch -M {branch}")
    assert run(["update"]) == PASSED
    assert f"course/{branch} has commits that you do not have" in capsys.readouterr().out
    assert (fork / PATH).read_bytes() == WORK
    assert run(["update", "--remote=course"]) == PASSED
    assert (fork / PATH).read_bytes() == improved(WORK)
    assert git(fork, "rev-parse --abbrev-ref @{upstream}") == "origin/main\n"
    assert run(["update"]) == PASSED
    assert "course" not in capsys.readouterr().out


def test_a_remote_is_followed_after_it_renames_its_default_branch(fork, upstream, capsys):
    assert run(["update", "--remote=course"]) == PASSED
    git(upstream, "branch -M spring")
    commit(upstream, {"news": b"lab 2\n"})
    assert run(["update"]) == PASSED
    assert "course/spring has commits that you do not have" in capsys.readouterr().out
    assert run(["update", "--remote=course"]) == PASSED
    assert (fork / "news").read_bytes() == b"lab 2\n"


def test_a_remote_whose_default_branch_has_an_unusual_name_is_named(fork, upstream, capsys):
    git(upstream, "branch -M spring")
    assert run(["update"]) == PASSED
    assert "course/spring has commits that you do not have" in capsys.readouterr().out


def test_the_advice_after_a_conflict_with_another_remote_leads_to_the_update(fork, capsys):
    commit(fork, {"page": b"a\nb\nmine\n"})
    assert run(["update", "--remote=course"]) == SETUP
    git(fork, re.search("`git (.*?)`", " ".join(capsys.readouterr().err.split()))[1], check=False)
    git(fork, "add page")
    assert run(["update"]) == PASSED
    assert (fork / PATH).read_bytes() == improved(WORK)
    git(fork, "merge-base --is-ancestor course/main HEAD")


def test_a_remote_that_cannot_be_reached_is_named(fork, upstream, capsys):
    upstream.rename(upstream.with_name("away"))
    assert run(["update"]) == PASSED
    assert "course could not be checked" in capsys.readouterr().out
    assert run(["update", "--remote=course"]) == SETUP
    assert run(["update", "--remote=upstream"]) == SETUP
    assert "It has: course, origin" in " ".join(capsys.readouterr().err.split())


def test_committed_staged_and_unstaged_work_stay_apart(clone):
    commit(clone, {})
    head = git(clone, "rev-parse HEAD")
    write(clone / PATH, MORE_WORK)
    git(clone, "add labs")
    write(clone / PATH, MORE_WORK + b"# note\n")
    assert_updates(clone, improved(MORE_WORK) + b"# note\n")
    assert git(clone, f"show :{PATH}").encode() == improved(MORE_WORK)
    assert git(clone, f"show HEAD:{PATH}").encode() == improved(WORK)
    assert git(clone, "rev-parse HEAD^") == head


def test_generated_files_that_cannot_be_merged_are_kept(clone, capsys):
    write(clone / PATH, WORK.replace(b"10", b"11"))
    write(clone / GUIDE, b"my notes\n")
    assert_updates(clone, WORK.replace(b"10", b"11"))
    assert (clone / GUIDE).read_bytes() == b"my notes\n"
    assert "+LIMIT = 20" in capsys.readouterr().out


def test_a_name_that_an_untracked_file_uses_stays(clone, upstream):
    write(clone / "labs/lab0_rpc/mine.py", b"from .sums import LIMIT\n")
    publish(upstream, {PATH: SKELETON.replace(b"LIMIT", b"MOST")}, {})
    assert_updates(clone, WORK)


@pytest.mark.parametrize(
    ("command", "reason"),
    [
        ("branch --unset-upstream", "has no upstream branch"),
        ("switch --detach", "not on a branch"),
        ("remote set-url origin ../missing", "git fetch failed"),
        ("rm page", "your changes to page conflict"),
    ],
)
def test_a_clone_that_cannot_be_updated_is_unchanged(clone, capsys, command, reason):
    git(clone, command)
    assert_refuses(clone, capsys, reason)


def test_a_partners_work_is_not_discarded(clone, upstream, capsys):
    commit(upstream, {PATH: WORK.replace(b"a + b", b"b + a")})
    assert_refuses(clone, capsys, PATH)


@pytest.mark.parametrize("is_committed", [True, False])
def test_a_file_is_not_replaced_by_a_directory(clone, upstream, capsys, is_committed):
    write(clone / "notes", b"mine\n")
    if is_committed:
        commit(clone, {})
    commit(upstream, {"notes/new": b""})
    assert_refuses(clone, capsys, "notes")


def test_the_fetched_code_does_the_update(clone, upstream, capfd):
    commit(upstream, code("import os\nprint(os.environ['DISTLAB_HANDOVER'])"))
    assert run(["update"]) == PASSED
    assert capfd.readouterr().out == git(upstream, "rev-parse HEAD")


@pytest.mark.parametrize("option", ["--no-rebase", "--rebase"])
def test_a_stopped_pull_is_completed(clone, option):
    commit(clone, {})
    commit(clone, {PATH: MORE_WORK})
    git(clone, f"pull {option}", check=False)
    assert_updates(clone, improved(MORE_WORK))
    assert git(clone, "status --short") == ""


def test_conflicts_with_stashed_work_are_resolved(clone):
    git(clone, "pull --autostash")
    assert b"<<<<<<<" in (clone / PATH).read_bytes()
    assert_updates(clone, improved(WORK))
    assert git(clone, "status --short") == f" M {PATH}\n"


def test_a_conflict_that_was_resolved_by_hand_stays_resolved(clone):
    commit(clone, {})
    git(clone, "pull --no-rebase", check=False)
    write(clone / PATH, MORE_WORK)
    assert_updates(clone, MORE_WORK)


def test_a_conflict_outside_the_labs_is_left_to_the_user(clone, capsys):
    commit(clone, {"page": b"mine\n"})
    assert_refuses(clone, capsys, "git pull --no-rebase")
    git(clone, "pull --no-rebase", check=False)
    assert run(["update"]) == SETUP
    assert "the conflicts in page cannot" in capsys.readouterr().err
    write(clone / "page", b"both\n")
    git(clone, "add page")
    assert_updates(clone, improved(WORK))


def test_a_merge_of_the_students_own_branch_is_left_alone(clone, capsys):
    git(clone, "switch -c experiment")
    commit(clone, {})
    git(clone, "switch main")
    git(clone, "merge --no-ff --no-commit experiment")
    assert_refuses(clone, capsys, "not a pull")
