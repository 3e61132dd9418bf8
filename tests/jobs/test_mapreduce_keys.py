"""Hadoop's settings for keys, sorting and partitioning have Hadoop's meaning."""

import os
import shlex
import subprocess
import sys
from pathlib import Path
from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from distlab.core.objects import Objects
from distlab.jobs import UnusableJob
from distlab.jobs.mapreduce.jobconf import JobConf
from distlab.jobs.mapreduce.key_fields import order_of, parse_options
from distlab.testing import run_job
from tests.jobs.job_files import (
    directory_fixture,
    mapreduce,
    raises,
    reference_fixture,
    request_for,
    run_mapreduce,
)

reference = reference_fixture("1")
directory = directory_fixture()
FIELDS = "stream.num.map.output.key.fields"
COMPARATOR = {
    "mapreduce.job.output.key.comparator.class": "org.apache.hadoop.mapred.lib.KeyFieldBasedComparator"
}
PARTITIONER = {"mapred.partitioner.class": "org.apache.hadoop.mapred.lib.KeyFieldBasedPartitioner"}
SORT, PARTITION = (
    f"mapreduce.partition.key{each}.options" for each in ("comparator", "partitioner")
)
CELLS = [
    "1",
    "2",
    "10",
    "-3",
    "-20",
    "0",
    "-0",
    "007",
    "7",
    "1.5",
    "1.50",
    "-0.25",
    "9x",
    "a",
    "ab",
    "B",
    "é",
]


def commands(jobconf, lines, args="", **roles):
    names = {"mapper": "cat", "reducer": "cat", "jobconf": jobconf} | roles
    Path("job.py").write_text("\n".join(f"{name} = {value!r}" for name, value in names.items()))
    return run_job("job.py", lines, args=args)


def draw_options(random, fields):
    """Return options on which Hadoop and GNU sort agree: each part begins and ends within the key."""
    words = random.choice([[], [], ["-n"], ["-r"], ["-nr"], ["-r", "-n"]])
    for _ in range(random.randint(1, 3)):
        first = random.randint(1, fields)
        flags = random.choice(["", "", "n", "r", "nr"])
        end = random.choice([first, f"{first}.1", f"{first}.0", random.randint(first, fields)])
        spec = random.choice([f"{first},{end}{flags}", f"{first}.1{flags},{end}"])
        words += random.choice([[f"-k{spec}"], ["-k", spec]])
    return words


def test_random_options_order_lines_as_gnu_sort_does():
    for seed in range(350):
        random = Random(seed)
        fields, separator = random.randint(1, 4), random.choice("\t;|")
        options = draw_options(random, fields)
        keys = [separator.join(random.choices(CELLS, k=fields)) for _ in range(25)]
        lines = [f"{random.choice(keys)}{separator}{number}" for number in range(60)]
        jobconf = COMPARATOR | {FIELDS: fields, SORT: " ".join(options)}
        for name in ("stream.map.output", "stream.reduce.input", "mapreduce.map.output.key"):
            jobconf[f"{name}.field.separator"] = separator
        sort = ["sort", "-s", "-t", separator]
        pipeline = f"{shlex.join(sort)} -k1,{fields} | {shlex.join(sort + options)}"
        expected = subprocess.check_output(
            pipeline, shell=True, input="\n".join(lines).encode(), env=os.environ | {"LC_ALL": "C"}
        )
        assert commands(jobconf, lines) == expected.decode().splitlines(), (seed, options)


@pytest.mark.parametrize(
    ("options", "keys"),
    [
        ("-k2,2n", ["b", "a\t-1", "c\t2"]),
        ("-k2,2r", ["c\t2", "a\t-1", "b"]),
        ("-k1.3", ["zz", "zza", "aab"]),
        ("-k2", ["b\ta\ta", "a\ta\tb"]),
        ("-k1,1.3", ["a\ta", "a\tb"]),
        ("-nr", ["10", "9", "-1"]),
        ("-rn", ["-1", "10", "9"]),
    ],
)
def test_the_corners_in_which_hadoop_differs_from_sort(options, keys):
    conf = JobConf(COMPARATOR | {SORT: options})
    assert sorted(keys[1:] + keys[:1], key=lambda key: conf.order_of(key.encode())) == keys


@given(st.text("-k12nr., x", max_size=12), st.binary(max_size=8))
def test_any_options_give_an_order_or_advice(options, key):
    try:
        specs, _ = parse_options(options)
    except ValueError as error:
        assert "is not a key" in str(error)  # noqa: PT017
    else:
        assert order_of(key, specs, b"\t").endswith(key)


def test_the_partitioner_keeps_a_key_s_first_fields_together_with_hadoop_s_hash():
    jobconf = PARTITIONER | {FIELDS: 2, PARTITION: "-k1,1"}
    code = f"mapper = 'cat'\nreducer = 'sed s/^/$mapreduce_task_partition:/'\njobconf = {jobconf}"
    text = b"A\t2\tx\nB\t1\tx\nC\t1\tx\nA\t1\tx\n"
    assert run_mapreduce(code, text, reduces=3, check=True).split("\tx\n")[:-1] == [
        "0:B\t1",
        "1:C\t1",
        "2:A\t1",
        "2:A\t2",
    ]


@pytest.mark.parametrize(
    ("jobconf", "roles", "expected"),
    [
        ({"stream.map.output.field.separator": ".", FIELDS: 2}, {}, ["a.1\tz.z", "a.2\t", "b\t"]),
        (
            {"stream.map.output.field.separator": "."},
            {"reducer": None},
            ["a\t2", "a\t1.z.z", "b\t"],
        ),
        (
            {"stream.map.output.field.separator": "."},
            {"reducer": "NONE"},
            ["b\t", "a\t2", "a\t1.z.z"],
        ),
        ({"mapred.reduce.tasks": 0}, {"combiner": "false"}, ["b", "a.2", "a.1.z.z"]),
        ({"mapreduce.job.reduces": 1}, {"reducer": None}, ["a.1.z.z", "a.2", "b"]),
        (
            {"stream.reduce.output.field.separator": ".", "mapred.textoutputformat.separator": ","},
            {},
            ["a,1.z.z", "a,2", "b,"],
        ),
        (
            {"stream.map.output.field.separator": ".", FIELDS: 2},
            {"combiner": "cat"},
            ["a.1\tz.z", "a.2\t", "b\t"],
        ),
        (
            {"mapreduce.job.reduces": 1, "mapred.textoutputformat.separator": ","},
            {"mapper": "tr . '\t'", "combiner": "cut -f1,2", "reducer": None},
            ["a,2", "a,1", "b,"],
        ),
        ({"my.name": True}, {"mapper": "echo $my_name"}, ["true"]),
        ({}, {"mapper": r"printf 'b\r\na\rc'"}, ["a", "b", "c"]),
        ({}, {"mapper": "true", "combiner": "echo none", "reducer": "echo none"}, []),
    ],
)
def test_separators_and_missing_roles_have_hadoop_s_effect(jobconf, roles, expected):
    assert commands(jobconf, ["b", "a.2", "a.1.z.z"], **roles) == expected


@pytest.mark.parametrize(
    ("code", "options", "tasks"),
    [
        ("def map(line): yield line", {}, 4),
        ("seen = []\ndef map(line): yield line", {}, 1),
        ("mapper = 'cat'", {}, 1),
        ("mapper = 'cat'", {"maps": 2}, 2),
    ],
)
def test_a_small_file_is_divided_only_if_that_is_safe_or_wanted(code, options, tasks):
    request = request_for(code, b"1\n2\n3\n4\n", **options)
    driver = mapreduce("driver").Driver(request, workers=4)
    specs = []

    def runtime(store, spec):
        specs.append(spec)
        yield ""

    next(driver.run(runtime, Objects()))
    assert (len(specs[0].inputs), specs[0].reduces) == (tasks, 1)


def test_arguments_override_the_job_s_file():
    args = f"-D {FIELDS}=2 -Dmapred.text.key.comparator.options=-k2,2nr -cmdenv END=! -files job.py"
    lines = commands(
        COMPARATOR | {SORT: "-k1"}, ["a\t9\tx", "b\t10\ty"], args, reducer="sed s/$/$END/"
    )
    assert lines == ["b\t10\ty!", "a\t9\tx!"]


@pytest.mark.parametrize(
    ("jobconf", "args", "message"),
    [
        ([], "", "jobconf must be a dict"),
        ({FIELDS: "two"}, "", "must be a whole number, not 'two'"),
        ({"a": "\0"}, "", "without null characters"),
        ({"stream.map.output.field.separator": ""}, "", "must be a separator"),
        (COMPARATOR | {SORT: "-k0,1"}, "", "-k0,1 is not a key"),
        ({"stream.map.output": "typedbytes"}, "", "the result depends on it"),
        ({}, "-partitioner com.example.Mine", "the Java class com.example.Mine is not supported"),
        ({}, "-inputformat Mine", "-inputformat is not supported"),
        ({}, "-D name", "needs name=value"),
        ({}, "-input data", "name it with INPUT="),
        ({}, "-files data/stop.txt", "put 'data/stop.txt' there"),
        ({}, "-files /dev/null#job.py", "as 'job.py'"),
        ({}, "--top 3", "'--top' in ARGS is unknown"),
    ],
)
def test_a_setting_that_cannot_work_is_refused(jobconf, args, message):
    with raises(UnusableJob, message):
        commands(jobconf, [], args)


@pytest.mark.parametrize(
    ("jobconf", "note"),
    [
        ({SORT: "-nr"}, "has no effect unless mapreduce.job.output.key.comparator.class is"),
        ({PARTITION: "-k1,1"}, "has no effect unless mapred.partitioner.class is"),
        (
            COMPARATOR | {SORT: "-rn"},
            "'-rn' in mapreduce.partition.keycomparator.options has no effect",
        ),
        ({"stream.num.map.output.key.field": 2}, "key.field has no effect"),
        ({"map.output.key.field.separator": "\\t"}, "a backslash and a t"),
    ],
)
def test_a_setting_that_hadoop_ignores_gets_a_note(jobconf, note):
    (found,) = JobConf(jobconf).notes
    assert note in found


TOP = """
from mrjob.job import MRJob
class Top(MRJob):
    def mapper(self, _, line): yield line[0], int(line[1:])
    def reducer(self, key, values): yield key, list(values)
"""


@pytest.mark.filterwarnings("ignore")
@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        ("SORT_VALUES = True", '"a"\t[10, 9]\n"b"\t[2]\n'),
        (
            f"SORT_VALUES = True\n    JOBCONF = {COMPARATOR | {SORT: '-k1,1r -k2,2n'}}",
            '"b"\t[2]\n"a"\t[9, 10]\n',
        ),
        (f"JOBCONF = {COMPARATOR | {FIELDS: 2, SORT: '-k2,2n'}}", '"b"\t[2]\n"a"\t[9, 10]\n'),
        ("def reducer(self, key, values): print(key)", "a\nb\n"),
        ("def reducer_init(self): print('starting')", '"a"\t[9, 10]\n"b"\t[2]\n'),
        ("def reducer_final(self): yield 'end', 1", '"a"\t[9, 10]\n"b"\t[2]\n"end"\t1\n'),
    ],
)
def test_mrjob_programs_take_the_same_settings(settings, expected):
    pytest.importorskip("mrjob.job")
    sys.modules.pop("distutils", None)  # setuptools would warn about it in later tests
    assert run_mapreduce(f"{TOP}    {settings}", b"a9\nb2\na10\n") == expected
