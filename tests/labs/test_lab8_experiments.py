"""The experiments reproduce the papers' results on the reference, and traces are read and replayed correctly."""

import json
import random

import pytest

from distlab.grade.live import BadInput
from distlab.grade.solution import load_lab, load_solution

LAB = load_lab("8")

from grading.lab8_tail.experiments import balancing, cache_shares, latency, metastable, traces  # noqa: E402


def figures(part, experiment, *sizes):
    measured = experiment(load_solution(LAB, LAB.part(part), "reference"), *sizes)
    return [list(values.values()) for values in measured.figures.values()]


def test_hedging_removes_slow_pages_for_one_percent_more_queries():
    (hedged, unhedged), (extra,) = figures("B", latency.fan_out, 150)
    assert hedged <= 3
    assert 55 < unhedged < 72
    assert 0.8 < extra < 1.2


def test_hedging_cuts_a_heavy_tail_tenfold():
    (hedged, unhedged), (extra,) = figures("B", latency.heavy_tail, 1_000, 4)
    assert unhedged == pytest.approx(1_800)
    assert hedged < 180
    assert extra < 5


def test_tied_requests_cut_the_99th_percentile_by_30_percent():
    ((tied, plain),) = figures("C", latency.tied_requests, 1_000)
    assert tied < 0.7 * plain


def test_only_the_complete_policy_recovers_from_a_stall():
    ((complete, *partial),) = figures("D", metastable.recovery, 7)
    assert complete > 95
    assert len(partial) == 3
    assert max(partial) < 20


def test_the_balancer_relieves_the_busiest_server():
    ((after, before),) = figures("E", balancing.load_by_server)
    assert after < 135 < 200 < before


def test_robinhood_beats_static_and_rate_based_allocation():
    ((robinhood, static, by_rate),) = figures("F", cache_shares.on_model)
    assert robinhood > 50 + max(static, by_rate)


def line(**backends):
    queries = {b: {"S": [100], "U": [url], "C": [1]} for b, url in backends.items()}
    return json.dumps({"t": 0, "d": [queries]}) + "\n"


def test_a_replay_moves_the_cache_to_the_backend_that_misses(tmp_path):
    draw, file = random.Random(1), tmp_path / "trace.json"
    file.write_text("".join(line(big=str(draw.randrange(900)), small="a") for _ in range(4_000)))
    solution = load_solution(LAB, LAB.part("F"), "reference")
    shares, tails = cache_shares.on_trace(solution, traces.read_trace(file)).panels
    assert shares.curves["big"][0] == 50
    assert shares.curves["big"][-1] == pytest.approx(100 - 50 * 0.99**9, abs=0.01)
    assert len(tails.x) == 10


def test_the_cache_evicts_the_least_recently_used_object():
    cache = traces.LruCache()
    cache.resize(2)
    assert [cache.access(url, 1) for url in "abacab"] == [False, False, True, False, True, False]


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_trace_from_windows_is_read(tmp_path, encoding):
    (tmp_path / "trace").write_text(line(ads="a") * 800 + "\n", encoding, newline="\r\n")
    assert traces.read_trace(tmp_path / "trace") == [[("ads", "a", 100, True)]] * 800


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("", "has 0 requests"),
        (line(ads="a") + "{", "line 2: .* Each line must be one request"),
        (line(ads="a").replace("[100]", "[100, 1]"), "line 1: .* differ in length"),
        (line(ads="a").replace("100", "-1"), "line 1: Expected `int` >= 0"),
        (line(ads="a").replace("[1]", "[0]") * 800, "nothing to cache"),
        ("".join(line(**{f"b{n % 65}": "a"}) for n in range(800)), "65 backends"),
        ("\x1f\x8b", "unpack it"),
        ("\xff", "not UTF-8"),
        (" " * 100_001, "larger than the limit"),
    ],
    ids=lambda value: ascii(value[:20]),
)
def test_an_invalid_trace_is_refused(tmp_path, monkeypatch, text, message):
    monkeypatch.setattr(traces, "MAX_BYTES", 100_000)
    (tmp_path / "trace").write_text(text, "latin-1")
    with pytest.raises(BadInput, match=message):
        traces.read_trace(tmp_path / "trace")
