"""A job refuses input that it would misread. tests/labs/test_lab5_reading.py has the formats that it accepts."""

import tarfile
import zipfile
from contextlib import closing
from pathlib import Path

import pytest

from distlab.jobs import InputFile, UnusableJob, find_files
from tests.jobs.job_files import OUT, directory_fixture, raises

directory = directory_fixture()
INPUT = Path("input")


def read_input():
    with closing(InputFile(INPUT)) as file:
        return b"".join(iter(file.read, b""))


def write_zip(names):
    with zipfile.ZipFile(INPUT, "w") as archive:
        for name in names:
            archive.writestr(name, name)


@pytest.mark.parametrize("given", ["missing", "*.txt"])
def test_the_input_must_exist(given):
    with raises(UnusableJob, f"there is no input {given}:"):
        find_files(given, OUT)


@pytest.mark.parametrize("given", [".", "*", "out", "out/results"])
def test_the_output_and_hidden_files_are_not_input(given):
    OUT.mkdir()
    (OUT / "results").touch()
    Path("_SUCCESS").touch()
    with raises(UnusableJob, f"{given} has no input files outside the output directory"):
        find_files(given, OUT)


def test_a_file_with_two_names_is_read_once():
    INPUT.touch()
    Path("link").symlink_to(INPUT)
    assert find_files(".", OUT) == ([INPUT], [])


@pytest.mark.parametrize(
    ("start", "message"),
    [
        (b"\x04\x22\x4d\x18", "is compressed with LZ4"),
        (b"7z\xbc\xaf", "is a 7-Zip archive"),
        (b"\xd0\xcf\x11\xe0", "is a workbook: save it as CSV"),
        (b"PAR1\x15", "is a Parquet file"),
        (b"PK\x03\x04", "cannot be read"),
        (tarfile.TarInfo("a").tobuf(tarfile.GNU_FORMAT)[:263], "is a tar archive"),
        (tarfile.TarInfo("a").tobuf(tarfile.USTAR_FORMAT)[:263], "is a tar archive"),
    ],
    ids=["lz4", "7z", "xls", "parquet", "truncated zip", "GNU tar", "POSIX tar"],
)
def test_a_binary_format_is_not_read_as_text(start, message):
    INPUT.write_bytes(start)
    with raises(UnusableJob, f"input {message}"):
        read_input()


@pytest.mark.parametrize(
    "content",
    [b"a" * 257 + b"ustar ", b"\0" * 300, b"a" * 65_536 + tarfile.TarInfo("a").tobuf()],
    ids=["no padding", "no magic number", "in a later block"],
)
def test_a_file_that_only_resembles_a_tar_archive_is_read(content):
    INPUT.write_bytes(content)
    assert read_input() == content


@pytest.mark.parametrize("names", [["a", "b"], ["empty/"]])
def test_a_zip_archive_must_have_exactly_one_file(names):
    write_zip(names)
    with raises(UnusableJob, "input is a workbook or has several files"):
        read_input()


def test_directories_and_macos_metadata_in_a_zip_archive_do_not_count():
    write_zip(["__MACOSX/a", "data/", "data/a"])
    assert read_input() == b"data/a"


@pytest.mark.parametrize(
    ("name", "content"),
    [("input", b""), ("input", b"b\nc\n"), ("new", b"a\n")],
    ids=["truncated", "rewritten", "replaced"],
)
def test_a_log_rotation_is_noticed(name, content):
    INPUT.write_bytes(b"a\n")
    with closing(InputFile(INPUT)) as file:
        file.read()
        Path(name).write_bytes(content)
        Path(name).replace(INPUT)
        with raises(UnusableJob, "input was rewritten or replaced"):
            file.read()
