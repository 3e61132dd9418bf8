"""The version is new, and ``distlab doctor`` names upgrade notes that apply and that the user has."""

import json
import re
import subprocess

import pytest

from distlab import __version__
from distlab.cli.program import run
from distlab.cli.student.doctor import CHECKS
from distlab.course.publish.release_pages import documentation
from distlab.course.updates.earlier_release import FINGERPRINTED, RELEASES, upgrade_advice
from distlab.grade.project.layout import root
from tests.stored import COMMITS, files_of, unpack


def numbers(version):
    return [int(number) for number in version.split(".")]


@pytest.mark.parametrize("commit", COMMITS)
def test_each_stored_release_is_known_and_has_a_lower_version(commit):
    files = files_of(commit)
    (release,) = [release for release in RELEASES if commit in release.section]
    assert release.version == json.loads(files["student/.distlab/last.json"])["release"]
    assert numbers(release.version) < numbers(__version__)
    manifest = json.loads(files["release/.release.json"])
    assert manifest.get(FINGERPRINTED, "").startswith(release.fingerprint)


def test_the_command_prints_the_version_of_the_code_and_not_of_old_metadata(monkeypatch, capsys):
    monkeypatch.setattr("importlib.metadata.version", lambda name: "0.2.0")
    run(["--version"])
    assert capsys.readouterr().out == f"distlab {__version__}\n"


def test_a_release_has_every_section_but_only_the_students_notes():
    notes = documentation(root(), 0)["CHANGELOG.md"].decode()
    assert re.findall(r"(?m)^## (.*)", notes) == [each.section for each in reversed(RELEASES)]
    assert set(re.findall(r"(?m)^\*\*(.*)\*\*$", notes)) == {"Students"}
    assert "revealed" not in notes


@pytest.fixture
def project(tmp_path):
    (tmp_path / "CHANGELOG.md").touch()
    return tmp_path


def git(project, *arguments):
    identity = "-c", "user.name=Ada", "-c", "user.email=ada@example.org"
    subprocess.run(["git", *identity, *arguments], cwd=project, check=True, capture_output=True)


def test_an_old_course_directory_must_be_updated_to_get_the_notes(tmp_path):
    unpack("c48411b7", "release/", tmp_path)
    (tmp_path / ".course.json").write_text('{"style":"bare","version":"0.2.0"}')
    ending = 'distlab update, then read CHANGELOG.md from the top through "From c48411b7"'
    assert upgrade_advice(tmp_path).endswith(ending)


@pytest.mark.system
def test_git_shows_the_previous_release_but_not_in_a_new_clone(project):
    unpack("c48411b7", "release/", project)
    (project / "src/distlab").mkdir(parents=True)
    git(project, "init")
    for version in ("0.1.0", "0.2.0", __version__):
        (project / "src/distlab/__init__.py").write_text(f'__version__ = "{version}"\n')
        git(project, "add", ".")
        git(project, "commit", "-m", version)
    assert upgrade_advice(project).endswith('through "From c48411b7"')
    git(project, "clone", ".", "new")
    assert upgrade_advice(project / "new").startswith("no earlier release")


@pytest.mark.system
def test_a_shared_version_selects_its_oldest_release(project, monkeypatch):
    monkeypatch.setenv("DISTLAB_ROOT", str(unpack("18049dd1", "student/", project)))
    _, text, _ = CHECKS["upgrade"][0]()
    assert '"From 64a83ddd (0.2.0)". 4 releases have that version' in text


def test_missing_notes_are_not_recommended(tmp_path):
    assert upgrade_advice(unpack("18049dd1", "student/", tmp_path)).startswith("no CHANGELOG.md")
