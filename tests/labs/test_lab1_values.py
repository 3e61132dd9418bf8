"""Lab 1 changes no key, value or line silently."""

from collections import Counter
from datetime import UTC, date, datetime
from decimal import Decimal
from importlib import import_module
from uuid import UUID

import pytest
from hypothesis import given
from hypothesis import strategies as st

from distlab.core import SECOND
from distlab.core.cluster import Cluster, Member
from distlab.grade.solution import load_solution
from distlab.jobs import UnusableJob
from distlab.sim import Simulation
from distlab.trace import Kind


@pytest.fixture
def run(lab):
    """Run a job whose map yields ``make()``, and return its outcome and the values that reach reduce."""
    module = load_solution(lab, lab.parts[-1], "reference").module
    p = module("protocol")

    def run(make):
        seen = []

        class Own(module("apps").App):
            def map(self, line, source):
                yield line, make()

            def reduce(self, key, values):
                seen.extend(values)
                return []

        module("my_app").Own = Own
        members = {
            "client": Member(module("client").Client, p.ClientConfig(masters=("master",))),
            "master": Member(module("master").Master, p.MasterConfig()),
            "worker": Member(module("worker").Worker, p.WorkerConfig(masters=("master",))),
        }
        simulation = Simulation(Cluster(members, store={"in": b"a\n"}))
        simulation.call(0, "client", p.RunJob(p.JobSpec("job", "Own", ("in",), 1, 100)))
        simulation.run(2 * SECOND)
        return str([event.what for event in simulation.trace.of(Kind.RETURN)]), seen

    return run


def test_a_value_keeps_its_type(run):
    value = [
        [(1, {2})],
        {(1, 2): frozenset([(3,)])},
        Counter("aa"),
        datetime(2030, 1, 1, tzinfo=UTC),
    ]
    assert repr(run(lambda: value)[1]) == repr([value])


@pytest.mark.parametrize("value", [Decimal(1), date(2030, 1, 1), UUID(int=1)])
def test_a_value_that_would_change_fails_the_job(run, value):
    assert f"a {type(value).__name__} would reach reduce" in run(lambda: [[value]])[0]


def test_a_map_that_always_raises_fails_the_job(run):
    assert "every record: ZeroDivisionError" in run(lambda: 1 // 0)[0]


def test_keys_sort_as_in_python(lab):
    load_solution(lab, lab.parts[-1], "reference")
    sort_key = import_module("distlab.jobs.mapreduce.rows").sort_key
    numbers = st.floats(allow_nan=False) | st.integers(-(2**53), 2**53)
    kinds = (numbers, st.binary(), st.dates(), st.datetimes(), st.tuples(st.text("\0\1a"), numbers))

    @given(st.one_of(st.lists(kind) for kind in kinds))
    def check(keys):
        assert sorted(keys, key=sort_key) == sorted(keys)
        assert len({*map(sort_key, keys)}) == len({*keys})

    check()


def test_a_line_end_may_span_blocks_and_a_line_has_a_limit(lab, tmp_path, monkeypatch):
    text = import_module("distlab.jobs.text")
    file = tmp_path / "in"
    file.write_bytes(b"a\r\n" * 70_000 + b"b\rlast")
    assert Counter(b"".join(text.text_of(file)).splitlines()) == {b"a": 70_000, b"b": 1, b"last": 1}
    monkeypatch.setattr(text, "MAX_LINE", 3)
    with pytest.raises(UnusableJob, match="it is longer than"):
        list(text.text_of(file))
