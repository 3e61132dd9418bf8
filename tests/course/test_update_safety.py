"""No sequence of edits and updates loses a text that the student wrote."""

import hashlib
import json
import os
import shutil
import tempfile
from pathlib import Path
from unittest import mock

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, rule

from distlab.cli.program import PASSED, SETUP, USAGE, run
from distlab.course.publish.install import apply, changes
from distlab.course.publish.release import MANIFEST
from distlab.course.publish.release_pages import files_below
from distlab.course.updates.delivery import deliver

A, B, C = PATHS = ("labs/lab0_x/a.py", "labs/lab0_x/b.py", "labs/lab1_y/c.py")
COMMON = {"README.md": b"readme\n", "grading/lab0_x/__init__.py": b"# grader\n"}
RELEASES = (
    COMMON | {A: b"a = 1\n", B: b"b = 1\n"},
    COMMON | {A: b"a = 2\n", B: b"b = 1\n", C: b"c = 1\n"},
    COMMON | {A: b"a = 3\n", C: b"c = 2\n"},
    COMMON | {"labs/lab0_other_course/a.py": b"a = 1\n"},
)


def unpack(tree, folder):
    shutil.rmtree(folder, ignore_errors=True)
    deliver(tree, folder)
    return folder


def update(student, source, *options):
    with mock.patch.dict(os.environ, DISTLAB_ROOT=str(student)):
        return run(["update", "--input", str(source), *options])


class Student(RuleBasedStateMachine):
    def __init__(self):
        super().__init__()
        self.top = Path(tempfile.mkdtemp())
        self.own, self.source = (unpack(RELEASES[0], self.top / name) for name in ("own", "new"))
        self.texts = []

    def teardown(self):
        shutil.rmtree(self.top)

    @rule(path=st.sampled_from(PATHS), is_recorded=st.booleans())
    def edit(self, path, is_recorded):
        """Add a line. An earlier distlab may have recorded the edited file as a released one."""
        self.texts.append(f"work_{len(self.texts)} = 0\n".encode())
        (file := self.own / path).parent.mkdir(parents=True, exist_ok=True)
        with file.open("ab") as stream:
            stream.write(self.texts[-1])
        if is_recorded:
            manifest = json.loads((self.own / MANIFEST).read_text())
            manifest[path] = hashlib.sha256(file.read_bytes()).hexdigest()
            (self.own / MANIFEST).write_text(json.dumps(manifest))

    @rule(tree=st.sampled_from(RELEASES))
    def update_from_a_newer_older_or_unrelated_release(self, tree):
        assert update(self.own, unpack(tree, self.source)) == PASSED

    @rule()
    def repeat_the_update(self):
        update(self.own, self.source)

    @rule(tree=st.sampled_from(RELEASES[:3]), is_truncated=st.booleans())
    def update_from_a_partial_release(self, tree, is_truncated):
        file, before = unpack(tree, self.source) / A, files_below(self.own, self.own)
        file.write_bytes(tree[A][:3]) if is_truncated else file.unlink()
        assert update(self.own, self.source) == SETUP
        assert files_below(self.own, self.own) == before

    @rule(options=st.sampled_from([(), ("--edited",)]))
    def update_from_a_copy_of_the_own_directory(self, options):
        shutil.rmtree(self.source)
        update(self.own, shutil.copytree(self.own, self.source), *options)

    @rule(tree=st.sampled_from(RELEASES))
    def release_into_the_directory(self, tree):
        deliver(tree, self.own)

    @rule()
    def force_the_skeletons(self):
        labs, tree = self.own / "labs", {"lab0_x/a.py": b"a = 1\n"}
        apply(labs, tree, changes(labs, tree), force=True)

    @invariant()
    def every_text_can_be_found(self):
        files = files_below(self.own, self.own)
        whole = b"".join(text for path, text in files.items() if not path.endswith(".diff"))
        assert [text for text in self.texts if text not in whole] == []


TestStudent = pytest.mark.system(Student.TestCase)
TestStudent.settings = settings(
    max_examples=25, stateful_step_count=15, derandomize=True, database=None, deadline=None
)


@pytest.fixture
def folders(tmp_path):
    return unpack(RELEASES[0], tmp_path / "own"), unpack(RELEASES[1], tmp_path / "new")


def test_converted_line_endings_and_edited_pages_are_accepted(folders, capsys):
    own, new = folders
    (new / A).write_bytes(b"\xef\xbb\xbfa = 2\r\n")
    (new / "README.md").write_text("by the instructor\n")
    assert update(own, new) == PASSED
    assert (own / "README.md").read_text() == "by the instructor\n"
    assert "previous versions" in capsys.readouterr().out
    assert (own / f".distlab/update/{A}.1.yours").read_bytes() == RELEASES[0][A]


def test_work_in_the_input_is_never_recorded_as_released(folders, capsys):
    own, new = folders
    (new / B).write_text("work\n")
    assert update(own, new) == SETUP
    assert B in capsys.readouterr().err
    assert update(own, new, "--edited") == PASSED
    assert update(own, unpack(RELEASES[1], new)) == PASSED
    assert (own / B).read_text() == "work\n"


def test_the_own_directory_and_an_empty_manifest_are_refused(folders):
    own, new = folders
    (new / MANIFEST).write_text("{}")
    assert (update(own, own, "--edited"), update(own, new)) == (USAGE, SETUP)
