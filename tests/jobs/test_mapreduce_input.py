"""MapReduce refuses input from which it cannot read text."""

import os
from pathlib import Path

import pytest

from distlab.grade.live import BadInput, NotFit
from tests.jobs.job_files import directory_fixture, raises, reference_fixture

reference = reference_fixture("1")
directory = directory_fixture()
INPUT = Path("text")


def pack_input():
    from grading.lab1_mapreduce.shared.corpus import pack

    return pack(INPUT, Path("workspace")).mounts["input"].read_bytes()


def test_the_input_must_exist():
    with raises(BadInput, "text does not exist. Set INPUT"):
        pack_input()


def test_files_without_read_permission_are_named(monkeypatch):
    INPUT.mkdir()
    (INPUT / "public").touch()
    (INPUT / "private").touch()
    # chmod would have no effect if the tests run as root.
    monkeypatch.setattr(os, "access", lambda path, mode: Path(path).name != "private")
    with raises(NotFit, "1 of 2 files cannot be read (text/private)"):
        pack_input()


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (b"", "text contains no text"),
        ("word".encode("utf-16")[:-1], "text, line 1: it is not in the encoding utf-16"),
        ("word".encode("utf-32")[:-1], "text, line 1: it is not in the encoding utf-32"),
        ("слово\n".encode("utf-16-le"), "utf-16-le without a byte-order mark"),
        ("слово\n".encode("utf-16-be"), "utf-16-be without a byte-order mark"),
    ],
)
def test_a_file_must_have_readable_text(content, message):
    INPUT.write_bytes(content)
    with raises(BadInput, message):
        pack_input()


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-32"])
def test_a_byte_order_mark_selects_the_encoding(encoding):
    INPUT.write_text("word", encoding)
    assert pack_input() == b"input/text\tword \n"


@pytest.mark.parametrize("content", [b"a\0b\0c\0de", b"\0" * 20])
def test_other_zero_bytes_are_not_mistaken_for_utf16(content):
    INPUT.write_bytes(content)
    assert pack_input() == b"input/text\t%b \n" % content
