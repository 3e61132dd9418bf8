"""Every kind of job reads the same text from a file, however it was saved."""

import bz2
import gzip
import io
import json
import sys
import zipfile
from pathlib import Path

import pytest

from distlab.jobs import JobFailed, UnusableJob
from distlab.testing import run_job
from tests.jobs.job_files import directory_fixture, raises, reference_fixture, run_mapreduce

reference = reference_fixture("lab1_mapreduce")
directory = directory_fixture()

CITIES = ["Zürich", "Київ", "上海", "a\u2028b\x85c", "🌍"]
MAPREDUCE = {
    "functions": "def map(line): yield line",
    "commands": "mapper = 'cat'",
    "app": "from labs.lab1_mapreduce.apps import App\nclass Copy(App):\n def map(self, line, source): yield line",
    "mrjob": (
        "from mrjob.job import MRJob\nfrom mrjob.protocol import RawValueProtocol\nclass Copy(MRJob):\n"
        " OUTPUT_PROTOCOL = RawValueProtocol\n def mapper(self, _, line): yield None, line"
    ),
}
STREAM = "from distlab.streams import *\njob = read_{}({}).map(lambda row: row['city'])"


def zipped(data):
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w") as archive:
        for name in ("__MACOSX/._data", ".DS_Store", "Thumbs.db", "data"):
            archive.writestr(name, data if name == "data" else b"\xff")
    return file.getvalue()


FORMS = {
    "plain": str.encode,
    "no last line end": lambda text: text[:-1].encode(),
    "CR": lambda text: text.replace("\n", "\r").encode(),
    "Excel": lambda text: text.replace("\n", "\r\n").encode("utf-8-sig"),
    "PowerShell": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
    "big-endian": lambda text: f"\ufeff{text}".encode("utf-16-be"),
    "no mark": lambda text: text.encode("utf-16-le"),
    "UTF-32": lambda text: text.encode("utf-32"),
    "UTF-32 without a mark": lambda text: text.encode("utf-32-be"),
    "gzip": lambda text: gzip.compress(text.encode("utf-16")),
    "bzip2": lambda text: bz2.compress(text.encode()),
    "zip": lambda text: zipped(text.encode()),
}


def text_for(kind, cities):
    if kind == "jsonl":
        cities = [json.dumps({"city": city}, ensure_ascii=False) for city in cities]
    return "city\n" * (kind == "csv") + "".join(f"{line}\n" for line in cities)


def read(kind, data, encoding=""):
    setting = encoding and f"encoding={encoding!r}"
    if kind in MAPREDUCE:
        return run_mapreduce(f"{setting}\n{MAPREDUCE[kind]}", data, check=True).split("\n")[:-1]
    Path("job.py").write_text(STREAM.format(kind, setting))
    Path("data").write_bytes(data)
    return run_job("job.py", files="data")


# Only CI installs mrjob, which imports deprecated modules.
MRJOB = pytest.param("mrjob", marks=pytest.mark.filterwarnings("ignore"))


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("kind", ["functions", "commands", "app", MRJOB, "jsonl", "csv"])
def test_each_form_gives_the_same_records(kind, form):
    if kind == "mrjob":
        pytest.importorskip("mrjob.job")
        sys.modules.pop("distutils", None)  # setuptools would warn about it in later tests
    assert read(kind, FORMS[form](text_for(kind, CITIES))) == CITIES


@pytest.mark.parametrize("kind", ["functions", "jsonl", "csv"])
@pytest.mark.parametrize(
    ("named", "saved", "city"),
    [
        ("cp1252", "cp1252", "Zürich"),
        ("cp1252", "utf-8-sig", "Zürich"),
        ("latin-1", "utf-16", "Zürich"),
        ("UTF16", "utf-16", "上海"),
        ("utf-16", "utf-16-be", "Київ"),
        ("utf-16-le", "utf-16-le", "上海"),
        ("shift_jis", "shift_jis", "東京"),
        ("cp037", "cp037", "Zürich"),
    ],
)
def test_a_named_encoding_is_applied_once(kind, named, saved, city):
    assert read(kind, text_for(kind, [city]).encode(saved), named) == [city]


@pytest.mark.parametrize("kind", ["functions", "jsonl", "csv"])
@pytest.mark.parametrize(
    ("named", "saved"), [("", "cp1252"), ("ascii", "utf-8"), ("utf-16-le", "utf-8")]
)
def test_a_wrong_encoding_is_named_as_the_cause(kind, named, saved):
    with raises((JobFailed, UnusableJob), "encoding"):
        read(kind, text_for(kind, ["Zürich"]).encode(saved), named)


def test_an_unknown_encoding_is_refused():
    with raises(UnusableJob, "there is no encoding 'ansi-1'"):
        read("functions", b"a\n", "ansi-1")
