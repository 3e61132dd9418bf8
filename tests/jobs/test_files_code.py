"""One run never mixes two versions of a job's code."""

import sys
from pathlib import Path

import pytest

from distlab.jobs import UnusableJob
from tests.jobs.job_files import directory_fixture, raises, write_job

directory = directory_fixture()


@pytest.mark.parametrize("code", ["tag = '#b'", "tag = ('#a'", ""])
def test_changed_code_is_not_imported(code):
    job = write_job("tag = '#a'")
    del sys.modules[job.module]
    Path("users_job.py").write_text(code)
    with raises(UnusableJob, "users_job.py has changed while the job was running"):
        job.load()
    assert job.module not in sys.modules


def test_a_deleted_file_counts_as_changed():
    job = write_job("limit = 1")
    Path("users_job.py").unlink()
    with raises(UnusableJob, "users_job.py has changed"):
        job.load()


@pytest.mark.parametrize("statement", ["import limits", "from limits import limit"])
def test_a_file_that_only_a_function_imports_must_not_change(statement):
    Path("limits.py").write_text("limit = 1")
    job = write_job(f"def map(line): {statement}")
    Path("limits.py").write_text("limit = 2")
    with raises(UnusableJob, "limits.py has changed"):
        job.load()


@pytest.mark.parametrize("code", ["limit = 1  # inclusive", "# A job.\r\n\r\nlimit = 1\r\n"])
def test_comments_and_line_ends_may_change(code):
    job = write_job("limit = 1")
    Path("users_job.py").write_text(code)
    assert job.load().limit == 1
