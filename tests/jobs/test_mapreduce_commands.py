"""A failed Hadoop Streaming command ends the job, unless a particular record causes the failure."""

import pytest

from distlab.jobs import JobFailed, UnusableJob
from tests.jobs.job_files import (
    directory_fixture,
    published,
    raises,
    reference_fixture,
    run_mapreduce,
)

reference = reference_fixture("1")
directory = directory_fixture()


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("reducer = sum", 'reducer must be a command, as in reducer = "cat"'),
        ("combiner = ' '", "combiner must be a command"),
        ("reducer = 'aggregate'", "the Java reducer aggregate is not supported"),
        ("reducer = 'org.apache.Sum'", "the Java reducer org.apache.Sum is not supported"),
        ("reduce = 'cat'", "defines reduce; in this kind of job, call it reducer"),
        ("combine = 'cat'", "defines combine; in this kind of job, call it combiner"),
    ],
)
def test_each_role_must_be_a_shell_command(line, message):
    with raises(UnusableJob, message):
        run_mapreduce(f"mapper = 'cat'\n{line}")


@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("echo reason >&2; exit 3", "ended with exit code 3\n  reason"),
        ("false | true", "ended with exit code 1"),
        ("kill -TERM $$", "ended with signal 15"),
        ("kill -KILL $$", "was killed, perhaps for lack of memory"),
        ("exit 137", "was killed, perhaps for lack of memory"),
        ("exit 141", "stopped reading, which can hide an error"),
    ],
)
def test_a_failed_command_is_reported_with_its_cause(command, message):
    with raises(JobFailed, f"{command!r} {message}"):
        run_mapreduce(f"mapper = {command!r}", b"")
    assert not published()


FAILS_ONCE = "[ -e failed ] || { : > failed; exit 1; }"
# The mapper runs on the line, on nothing, on the line again, and finally on the rest, which is also nothing.
FAILS_AFTER_LAST_LINE = "! read line && [ ! -e passed ] && : > passed"


@pytest.mark.parametrize(
    ("command", "text", "ending"),
    [
        ("exit 1", b"a\n", "The mapper also fails without input."),
        (FAILS_ONCE, b"", "The mapper also fails without input."),
        (FAILS_ONCE, b"a\n", "input: input-0, lines 1 to 1"),
        (FAILS_AFTER_LAST_LINE, b"a\n", "input: input-0, lines 1 to 1"),
    ],
)
def test_a_failure_that_no_record_causes_is_not_skipped(command, text, ending):
    with pytest.raises(JobFailed) as failure:
        run_mapreduce(f"mapper = {command!r}", text, skip=5)
    assert str(failure.value).endswith(ending)


def test_only_the_record_that_causes_a_failure_is_skipped():
    command = "while read line; do echo $line; [ $line != b ] || exit 1; done"
    assert run_mapreduce(f"mapper = {command!r}", b"a\nb\nc\n", skip=1) == "a\nc\n"


@pytest.mark.parametrize(("command", "output"), [("printf a", "a\n"), ("true", "")])
def test_the_output_of_a_command_has_only_whole_lines(command, output):
    assert run_mapreduce(f"mapper = {command!r}\nreducer = 'NONE'") == output
