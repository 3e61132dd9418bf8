"""``INPUT`` names a job's inputs and topics, and a job continues only on the same ones."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from distlab.jobs import UnusableJob
from distlab.jobs.named_inputs import find_inputs
from distlab.jobs.output import Identity, claimed, mark_followed
from distlab.jobs.stored_inputs import as_stored
from distlab.streams import read_jsonl
from distlab.testing import run_job
from tests.jobs.job_files import OUT, directory_fixture, raises

directory = directory_fixture()
IDENTITY = Identity("lab", [], ["app.log"], {}, named={"fares": ["b"]}, topics=["TOPIC=sums"])


def found(*texts):
    inputs, _ = find_inputs(texts, OUT)
    return {each.name: [*map(str, each.files), *each.topics] for each in inputs}


@pytest.mark.parametrize(
    ("texts", "expected"),
    [
        (["a,b"], {"": ["a", "b"]}),
        (["rides=a,b, fares=c*"], {"rides": ["a", "b"], "fares": ["c,d"]}),
        (["rides=a", "b", "rides=c,d"], {"": ["b"], "rides": ["a", "c,d"]}),
        (["a,fares=topic:fares,topic:tips"], {"": ["a"], "fares": ["fares", "tips"]}),
        (["day=1"], {"": ["day=1/part"]}),
        (["day=*/part,rides=day=1"], {"": ["day=1/part"], "rides": ["day=1/part"]}),
        (["topic:file"], {"": ["topic:file"]}),
    ],
)
def test_inputs_have_names_unless_a_path_has_that_form(texts, expected):
    Path("day=1").mkdir()
    for name in ("a", "b", "c,d", "day=1/part", "topic:file"):
        Path(name).touch()
    assert found(*texts) == expected


@pytest.mark.parametrize(
    ("text", "message"),
    [("rides=", "names nothing"), ("topic:", "names nothing"), ("rides=x", "there is no input x")],
)
def test_a_name_needs_an_input(text, message):
    with raises(UnusableJob, message):
        found(text)


@pytest.mark.parametrize(
    ("names", "given", "message"),
    [
        (
            ["a", "b"],
            ["a"],
            "an input called b, which is not given: give its inputs as in INPUT=a=FILE,b=FILE",
        ),
        (["a"], ["a", "c"], "no source of the job has name='c'"),
        (["a"], ["a", ""], "each input needs a name"),
        (
            ["a", ""],
            ["a"],
            "also reads an input without a name: give its inputs as in INPUT=FILE,a=FILE",
        ),
    ],
)
def test_the_inputs_must_be_those_that_the_job_reads(names, given, message):
    first, *others = (read_jsonl(name=name) for name in names)
    with raises(UnusableJob, message):
        run_job(first.union(*others), dict.fromkeys(given, ()))


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"named": {"fares": ["c"]}}, "the list of input files has changed (b)"),
        ({"named": {"rides": ["b"]}}, "the list of input files has changed (b)"),
        ({"topics": []}, "it had other topics (TOPIC=sums)"),
    ],
)
def test_a_job_continues_only_with_the_same_inputs_and_topics(change, message):
    assert replace(IDENTITY, **change).difference(IDENTITY) == message


@pytest.mark.parametrize("names", [["app.log.1"], ["app.log", "app.log.1", "app.log.2.gz"]])
def test_a_rotated_file_stands_for_its_log_only_if_the_job_has_followed_it(names):
    files = [Path("logs", name) for name in names]
    with claimed(OUT, IDENTITY):
        assert as_stored(files, [], OUT) == files
        mark_followed(OUT)
        assert as_stored(files, [], OUT) == [Path("logs/app.log")]
        assert as_stored([*files, Path("logs/error.log")], [], OUT)[-1].name == "error.log"


def test_a_followed_log_may_be_named_before_its_next_file_exists():
    Path("app.log.1").touch()
    with claimed(OUT, IDENTITY):
        with raises(UnusableJob, "there is no input app.log"):
            found("app.log")
        mark_followed(OUT)
        assert found("app.log") == {"": ["app.log"]}
