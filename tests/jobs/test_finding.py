"""A job reads the files that the user means, and lists the others."""

from pathlib import Path

import pytest

from distlab.jobs import UnusableJob, find_files, input_lines
from distlab.jobs.output import Identity, claimed
from distlab.jobs.stored_inputs import as_stored
from tests.jobs.job_files import OUT, directory_fixture, raises

directory = directory_fixture()
LITTER = [
    "a~",
    "#a#",
    "a.BAK",
    "a.swp",
    "~$a.csv",
    "a:Zone.Identifier",
    "Thumbs.db",
    "desktop.ini",
    "Icon\r",
    "_a",
]


def create(*names):
    for path in map(Path, names):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch()


def found(*given):
    return tuple(" ".join(map(str, each)) for each in find_files(given, OUT))


@pytest.mark.parametrize("name", LITTER)
def test_litter_is_read_only_if_it_is_named(name):
    create("in/a", f"in/{name}")
    for given in ("in", "in/*", "in/**"):
        assert found(given) == ("in/a", f"in/{name}")
    assert found("in", f"in/{name}") == (f"in/a in/{name}", "")
    assert found(f"*/{name}") == (f"in/{name}", "")


def test_all_inputs_count_once_and_in_their_order():
    create("b", "in/a", "in/deep/c", "x,y")
    assert found("b,in/**", "in/a", "x,y") == ("b in/a in/deep/c x,y", "")
    assert input_lines(*find_files("b, in/a", OUT)) == ["input: 2 files, 0 bytes: b, in/a"]


@pytest.mark.parametrize("other", ["missing", "*.none", "out/a", "litter"])
def test_one_input_without_files_is_refused(other):
    create("a", "out/a", "litter/a~")
    with raises(UnusableJob, other):
        found(f"a,{other}")


def test_a_jobs_output_means_its_results():
    create("o/results.jsonl", "o/late.jsonl", "o/bad-lines.jsonl", "o/_state/a", "mine/late.jsonl")
    for given in ("o", "o/*", "o/*.jsonl"):
        assert found(given)[0] == "o/results.jsonl"
    assert found("o/late*", "mine")[0] == "o/late.jsonl mine/late.jsonl"
    assert "has not succeeded" in input_lines(*find_files("o", OUT))[-1]
    create("o/_SUCCESS")
    assert "not read" in input_lines(*find_files("o", OUT))[-1]


def test_an_interrupted_job_keeps_its_list():
    def names(given):
        return [file.name for file in as_stored(*find_files(given, OUT), OUT)]

    create("in/a", "in/a~", "in/b", "in/b~")
    with claimed(OUT, Identity("lab", [], ["b", "a~", "a"], {})):
        assert names("in") == ["a", "b"]
        create("out/results.jsonl")
    assert names("in") == names("in/a,in/a~,in/b") == ["b", "a~", "a"]
    assert names("in/a,in/b") == ["a", "b"]
    with (
        raises(UnusableJob, "order of the input"),
        claimed(OUT, Identity("lab", [], ["a", "a~", "b"], {})),
    ):
        pass
