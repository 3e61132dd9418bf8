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
from distlab.streams import read_csv, read_jsonl, read_lines
from distlab.streams.event_time import as_datetime
from distlab.streams.times import parse_time, parse_times
from distlab.testing import run_job
from tests.jobs.job_files import merged_input, records_in

load_definition("lab5_streaming")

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

    def reader(stream, *contents, positions=None):
        names = [str(n) for n in range(len(contents))]
        for name, content in zip(names, contents, strict=True):
            Path(name).write_bytes(content if isinstance(content, bytes) else content.encode())
        return merged_input(stream.source, names, open_file, positions)

    monkeypatch.chdir(tmp_path)
    yield reader
    for file in opened:
        file.close()


def records(merged):
    return [event[-1] for event in merged]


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
        assert next(iter(first))[-1] == RECORDS[0]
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
    seen = [next(iter(first))[-1] for _ in range(50)]
    seen += records(reader(CSV, *files, "", positions=first.positions))
    assert [int(record["t"]) for record in seen] == list(range(80))


@pytest.mark.parametrize(
    "changed", [TABLE.replace("1.1", "1.2"), TABLE.replace("who", "why"), TABLE[:18], ""]
)
def test_a_change_of_the_processed_lines_is_noticed(reader, changed):
    records(first := reader(CSV, TABLE))
    with pytest.raises(UnusableJob, match="has changed within the 3 lines"):
        records(reader(CSV, changed, positions=first.positions))


def test_plain_lines_keep_their_text_however_they_were_saved(reader):
    for save in SAVED_AS.values():
        assert records(reader(read_lines(), save('a, "b\n\tZoë x\n'))) == ['a, "b', "\tZoë x"]


def test_a_pattern_gives_a_line_its_fields_its_types_and_its_time(reader):
    pattern = r"(?P<t>\d+) (?P<n>\d*)(?: (?P<rest>.+))?"
    stream = read_lines(pattern=pattern, time="t", unit="s", types={"n": int}, skip_bad_lines=True)
    first, bad, latin, last = reader(stream, b"at 7 8 ok\nnothing\n9 1 \xe9\n9 2")
    assert (first[0], first[-1]) == (7 * 10**6, {"t": "7", "n": 8, "rest": "ok"})
    assert (bad[-1].line, bad[-1].reason) == (2, "it does not match the source's pattern")
    assert "not UTF-8" in latin[-1].reason
    assert last[-1] == {"t": "9", "n": 2, "rest": None}


@pytest.mark.parametrize("separator", ",;\t|")
@pytest.mark.parametrize("start", ["", "\ufeff", "\n\n", "t,who,n\n"])
def test_a_table_without_a_header_keeps_its_first_row(reader, separator, start):
    stream = read_csv(columns=["t", "who", "n"], time="t", unit="s", types={"n": Decimal})
    text = (start + TABLE.partition("\n")[2]).replace(",", separator)
    first = reader(stream, text)
    assert next(iter(first))[-1] == RECORDS[0]
    assert records(reader(stream, text, positions=first.positions)) == RECORDS[1:]


def test_a_table_without_a_header_keeps_its_separator_when_it_continues(reader):
    stream, text = read_csv(columns=["a", "b"]), "1,2\n3;4,5\n"
    next(iter(first := reader(stream, text)))
    assert records(reader(stream, text, positions=first.positions)) == [{"a": "3;4", "b": "5"}]


def test_an_empty_cell_is_none_unless_its_function_accepts_it(reader):
    types = {"a": int, "b": float, "c": Decimal, "d": bool, "e": str, "f": lambda text: text or 0}
    (record,) = records(reader(read_csv(types=types), 'a,b,c,d,e,f,g\n, ,"",,,,1'))
    assert list(record.values()) == [None, None, None, None, "", 0, "1"]


@pytest.mark.parametrize(
    "rows",
    [
        [['"a', "1"], ["b", "2"], ['c"', "3"]],
        [["1", '"a'], ["2", "b"], ["3", 'c"']],
        [['"Heroes" live', '5" disk']],
        [['"a', 'b"']],
        [["1", '"a']],
    ],
)
def test_stray_quotes_are_text_in_a_table_that_does_not_quote(reader, rows):
    text = "\n\n".join(map("\t".join, [["x", "y"], *rows]))
    assert [list(each.values()) for each in records(reader(read_csv(), text))] == rows


@pytest.mark.parametrize("cell", ['a "b"', "a\tb", "a\nb", 'a\n\n"b"\nc'])
def test_a_spreadsheet_s_tsv_keeps_its_quoted_cells(reader, cell):
    rows = [[cell, "1"], ["2", cell], ["3", "4"]]
    csv.writer(text := io.StringIO(), delimiter="\t").writerows([["x", "y"], *rows])
    assert [list(each.values()) for each in records(reader(read_csv(), text.getvalue()))] == rows


def test_bars_keep_their_quoted_cells_of_several_lines(reader):
    text = 'id|cmd\n1|"cd\nls | wc"\n2|"a" b'
    assert [each["cmd"] for each in records(reader(read_csv(), text))] == ["cd\nls | wc", '"a" b']


def test_the_separator_of_a_table_without_a_header_is_not_guessed(reader):
    stream = read_csv(columns=["id", "tags"])
    assert records(reader(stream, "1,a|b\n2,c"))[0] == {"id": "1", "tags": "a|b"}
    with pytest.raises(UnusableJob, match="name the right one with separator="):
        records(reader(stream, "1,a|b\n2,c|d"))


def test_a_job_that_skips_bad_lines_skips_those_with_an_empty_number():
    assert run_job(read_csv(types={"n": int}, skip_bad_lines=True), ["a,n", "x,", "y,1"]) == [
        {"a": "y", "n": 1}
    ]


def test_quoting_decides_what_is_ambiguous(reader):
    text = 'x\ty\n"a"\t"b\nc\td"'
    assert records(reader(read_csv(quoting=True), text)) == [{"x": "a", "y": "b\nc\td"}]
    assert records(reader(read_csv(quoting=False), text))[0] == {"x": '"a"', "y": '"b'}


def test_hours_are_not_taken_for_unix_times():
    with pytest.raises(UnusableJob, match="'2020010112' may be a date with an hour"):
        run_job(read_csv(time="t"), ["t", "2020010112", "2020010113"])
    assert len(run_job(read_jsonl(time="t"), [{"t": 2020010112}, {"t": 2020010160}])) == 2
    assert run_job(read_jsonl(time="t", unit="s"), [{"t": 2020010112}])


TIMES = [5, 1_900_000_000, 1_900_000_001, 1_900_000_000_000, 10**11, True, 2.5e9, "1900000000"]
TIMES += ["2030-01-01", "2030-01-01T10:00+02:00", "x", None, 10**30]


@given(st.lists(st.sampled_from(TIMES), min_size=1, max_size=3), st.sampled_from([None, "s", "ms"]))
def test_times_are_the_same_when_they_are_parsed_together(values, unit):
    source = read_jsonl(timezone="Europe/Paris", **({"unit": unit} if unit else {})).source
    try:
        expected = [parse_time(value, source) for value in values]
    except ValueError:
        with pytest.raises(ValueError, match="time"):
            parse_times(values, source)
    else:
        assert parse_times(values, source) == expected


@given(st.lists(st.sampled_from([b'{"t": 1}', b'{"t": 2, "x": NaN}', b"", b"{}", b"[]", b"?"])))
def test_parsing_a_block_at_once_gives_the_same_events_and_positions(lines):
    def events(**options):
        source = read_jsonl(time="t", unit="s", skip_bad_lines=True, **options).source
        return repr(list(merged_input(source, ["a"], lambda name: io.BytesIO(b"\n".join(lines)))))

    assert events() == events(types={"other": int})


@given(st.lists(st.lists(st.text('x,;" \n\té', min_size=1), min_size=2, max_size=2)))
def test_quoted_cells_keep_their_text(rows):
    csv.writer(text := io.StringIO(), quoting=csv.QUOTE_ALL).writerows([["a", "b"], *rows])
    assert [
        list(each.values()) for each in records_in(read_csv(), text.getvalue().encode())
    ] == rows


@given(
    st.lists(st.sampled_from([b"t,n", b'{"t":', *(bytes([b]) for b in b'1,\t"}\n\r\0\xff\xfe')]))
)
def test_any_bytes_give_records_or_a_message_with_the_line(pieces):
    for stream in CSV, JSONL:
        try:
            assert all("t" in record for record in records_in(stream, b"".join(pieces)))
        except UnusableJob as error:
            assert str(error).startswith("input, line ")  # noqa: PT017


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
