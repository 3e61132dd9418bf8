"""A job reads files as people save them, continues at any record, and names what it cannot read."""

import bz2
import csv
import gzip
import io
import lzma
import os
import zipfile
from datetime import UTC, datetime
from decimal import Decimal
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from distlab.grade.solution import load_definition
from distlab.jobs import InputFile, UnusableJob, find_files
from distlab.streams import read_csv, read_jsonl

load_definition("lab5_streaming")

from distlab.streams.times import as_datetime, parse_time  # noqa: E402
from grading.lab5_streaming.own_job.reading.merged import MergedInput  # noqa: E402

CSV = read_csv(time="t", unit="s", types={"n": Decimal})
JSONL = read_jsonl(time="t", unit="s", types={"n": Decimal})
TABLE = 't,who,n\n1,Zoë,1.1\n2," a ""b""",2\n'
LINES = '{"t": "1", "who": "Zoë", "n": 1.1}\n{"t": "2", "who": " a \\"b\\"", "n": "2"}\n'
RECORDS = [{"t": "1", "who": "Zoë", "n": Decimal("1.1")}, {"t": "2", "who": ' a "b"', "n": 2}]


@pytest.fixture
def reader(tmp_path, monkeypatch):
    """Return a function that writes the files 0, 1 and so on, and opens them."""
    opened = []

    def open_file(name):
        opened.append(InputFile(Path(name)))
        return opened[-1]

    def reader(stream, *contents, positions=None, follow=False):
        names = [str(n) for n in range(len(contents))]
        for name, content in zip(names, contents, strict=True):
            Path(name).write_bytes(content if isinstance(content, bytes) else content.encode())
        return MergedInput(
            stream.source, names, open_file, positions or [(0, 0)] * len(names), follow
        )

    monkeypatch.chdir(tmp_path)
    yield reader
    for file in opened:
        file.close()


def records(merged):
    return [event[-1] for event in iter(merged.next_event, None)]


def zipped(text):
    with zipfile.ZipFile(content := io.BytesIO(), "w") as archive:
        archive.writestr("folder/a", text)
    return content.getvalue()


SAVED_AS = {
    "plain": str.encode,
    "CRLF": lambda text: text.replace("\n", "\r\n"),
    "CR": lambda text: text.replace("\n", "\r"),
    "no last newline": str.rstrip,
    "empty lines": lambda text: "\n" + text.replace("\n", "\n \n"),
    "BOM": lambda text: text.encode("utf-8-sig"),
    "UTF-16": lambda text: text.encode("utf-16"),
    "gzip": lambda text: gzip.compress(text[:9].encode()) + gzip.compress(text[9:].encode()),
    "bzip2": lambda text: bz2.compress(text.encode()),
    "xz": lambda text: lzma.compress(text.encode("utf-16-be")),
    "zip": zipped,
}


@pytest.mark.parametrize("form", SAVED_AS)
def test_the_way_in_which_a_file_was_saved_does_not_matter(reader, form):
    for stream, text in (CSV, TABLE), (JSONL, LINES):
        first = reader(stream, SAVED_AS[form](text))
        assert first.next_event()[-1] == RECORDS[0]
        assert (
            records(reader(stream, SAVED_AS[form](text), positions=first.positions)) == RECORDS[1:]
        )


@pytest.mark.parametrize(
    "text",
    [
        *(TABLE.replace(",", separator) for separator in (";", "\t", "|", ", ")),
        "Sales, by day\n,,\n" + TABLE,
        "sep=:\n" + TABLE.replace(",", ":"),
        TABLE.replace("\n", ",\n"),
        TABLE.replace("2,", "\ufefft,who,n\n2,"),
    ],
)
def test_the_layout_of_a_table_does_not_matter(reader, text):
    assert records(reader(CSV, text)) == RECORDS


BAD = {
    "line 4: the header has 3 columns": (CSV, TABLE + "3,a,1,2"),
    "line 4: Decimal rejects '1,5'": (CSV, TABLE + '3,a,"1,5"'),
    "line 4: a quote is not closed": (CSV, TABLE + '3,"a,1\n4,b,1\n'),
    "line 4: '01/02/2030' is not a time": (CSV, TABLE + "01/02/2030,a,1"),
    "line 2: it is not UTF-8": (CSV, TABLE.encode("cp1252")),
    "line 1: the header has no column 'n'": (CSV, TABLE.upper()),
    "line 1: two columns": (CSV, "t,n,n\n"),
    "use read_jsonl": (CSV, LINES),
    "line 3: it is not valid JSON": (JSONL, LINES + '{"t": '),
    "line 3: it has no field 't'": (JSONL, LINES + "{}"),
    "line 3: each line must be one JSON object": (JSONL, LINES + "null"),
    "line 1: it is nested too deeply": (JSONL, '{"a":' + "[" * 10**6),
    "line 1: it is longer than 4 MiB": (JSONL, "1" * 5_000_000),
    "0 cannot be read": (JSONL, gzip.compress(LINES.encode())[:-9]),
    "Zstandard": (JSONL, b"\x28\xb5\x2f\xfd"),
}


@pytest.mark.parametrize("cause", BAD)
def test_bad_input_is_reported_with_its_place(reader, cause):
    with pytest.raises(UnusableJob, match=cause):
        records(reader(*BAD[cause]))


def test_types_get_the_exact_value(reader):
    stream = read_jsonl(types={"n": Decimal, "a": bool, "b": bool})
    (record,) = records(reader(stream, '{"n": 12345678901234567.89, "a": false, "b": "False"}'))
    assert record == {"n": Decimal("12345678901234567.89"), "a": False, "b": False}


def test_cells_without_a_heading_are_kept(reader):
    assert records(reader(read_csv(), ",,v\nx,y,1")) == [
        {"(column 1)": "x", "(column 2)": "y", "v": "1"}
    ]


@pytest.mark.parametrize("rows", [b'a,"oops\nb,2\nd,"x"', b'a,"\xe9\nfake,row\nend"'])
def test_skipping_neither_swallows_nor_invents_rows(reader, rows):
    with pytest.raises(UnusableJob, match="line 2: a quote continues this row to line 4"):
        records(reader(read_csv(skip_bad_lines=True), b"k,v\n" + rows))


def test_an_encoding_can_be_named(reader):
    assert records(reader(read_csv(encoding="cp1252"), b"a\n\xe9")) == [{"a": "é"}]


@pytest.mark.parametrize(
    "value",
    [
        "2030-03-17T17:46:40.3Z", "2030-03-17 18:46:40.300", "2030-03-17t12:46:40,3-0500", "1900000000.30",
        1_900_000_000.3, 1_900_000_000_300, 1_900_000_000_300_000_000, datetime(2030, 3, 17, 18, 46, 40, 300_000),
    ],
)  # fmt: skip
def test_times_have_many_forms(value):
    time = parse_time(value, read_jsonl(timezone="Europe/Paris").source)
    assert as_datetime(time) == datetime(2030, 3, 17, 17, 46, 40, 300_000, UTC)


@pytest.mark.parametrize(
    "value",
    [
        5,
        "20300317",
        20300317174640,
        203003171746,
        Decimal("NaN"),
        True,
        None,
        float("nan"),
        "1e99",
        "",
    ],
)
def test_an_ambiguous_time_is_not_guessed(value):
    with pytest.raises(ValueError, match="time"):
        parse_time(value, read_jsonl().source)


def test_many_files_are_merged_by_time_from_any_position(reader):
    files = [f"t,n\n{n},0\n{n + 40},0\n" for n in reversed(range(40))]
    first = reader(CSV, *files, "")
    seen = [first.next_event()[-1] for _ in range(50)]
    seen += records(reader(CSV, *files, "", positions=first.positions))
    assert [int(record["t"]) for record in seen] == list(range(80))


@pytest.mark.parametrize(
    "changed", [TABLE.replace("1.1", "1.2"), TABLE.replace("who", "why"), TABLE[:18], ""]
)
def test_a_change_of_the_processed_lines_is_noticed(reader, changed):
    records(first := reader(CSV, TABLE))
    with pytest.raises(UnusableJob, match="has changed within the 3 lines"):
        reader(CSV, changed, positions=first.positions)


def test_a_followed_file_gives_only_whole_records_and_must_not_be_rewritten(reader):
    followed, seen = reader(CSV, "", follow=True), []
    for byte in (TABLE + '3,"a\nb",3\n').encode():
        with Path("0").open("ab") as file:
            file.write(bytes([byte]))
        seen += records(followed)
    assert seen == [*RECORDS, {"t": "3", "who": "a\nb", "n": 3}]
    assert not followed.has_ended
    Path("0").write_text("x" * 100)
    with pytest.raises(UnusableJob, match="rewritten"):
        followed.next_event()


def in_memory(stream, content):
    return records(MergedInput(stream.source, ["a"], lambda name: io.BytesIO(content), [(0, 0)]))


@given(st.lists(st.lists(st.text('x,;" \n\té', min_size=1), min_size=2, max_size=2)))
def test_quoted_cells_keep_their_text(rows):
    csv.writer(text := io.StringIO(), quoting=csv.QUOTE_ALL).writerows([["a", "b"], *rows])
    assert [list(each.values()) for each in in_memory(read_csv(), text.getvalue().encode())] == rows


@given(st.lists(st.sampled_from([b"t,n", b'{"t":', *(bytes([b]) for b in b'1,"}\n\r\0\xff\xfe')])))
def test_any_bytes_give_records_or_a_message_with_the_line(pieces):
    for stream in CSV, JSONL:
        try:
            assert all("t" in record for record in in_memory(stream, b"".join(pieces)))
        except UnusableJob as error:
            assert str(error).startswith("a, line ")  # noqa: PT017


def test_a_directory_is_read_in_order_without_the_output_or_a_file_twice(tmp_path):
    for name in ("part-10", "part-2", "sub/a", "_SUCCESS", "out/results.jsonl"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).touch()
    (tmp_path / "sub/loop").symlink_to(tmp_path)
    files, skipped = find_files(str(tmp_path), tmp_path / "out")
    assert [file.name for file in files] == ["part-2", "part-10", "a"]
    assert {path.name for path in skipped} == {"_SUCCESS", "out"}
    assert find_files(f"{tmp_path}/part-*", tmp_path / "out")[0] == files[:2]
    os.mkfifo(tmp_path / "pipe")
    with pytest.raises(UnusableJob, match="not a regular file"):
        find_files(str(tmp_path), tmp_path / "out")
