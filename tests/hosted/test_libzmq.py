"""The model gives the results that libzmq gives on loopback."""

import sys
from functools import partial

import pytest

from tests.hosted.libzmq.behaviors import BEHAVIORS, show
from tests.hosted.libzmq.bench import CRASHED
from tests.hosted.libzmq.calls import perform
from tests.hosted.libzmq.comparing import disagreements, on_model
from tests.hosted.libzmq.sequences import burst, settled

pytestmark = [
    pytest.mark.system,
    pytest.mark.skipif(sys.platform != "linux", reason="reserves ports as Linux allows"),
]

CASES = {name: (show, [name]) for name in BEHAVIORS}
CASES["a_proxy_forwards_and_captures"][1].append("broker")

WITHOUT_RACES = [
    2,
    3,
    *range(5, 10),
    12,
    16,
    18,
    19,
    21,
    23,
    24,
    25,
    *range(27, 38),
    *range(64, 68),
]
"""Even in a settled network, peers reconnect in any order, and a call races with the thread that it wakes.

In these sequences neither matters, and libzmq does not crash. tests/soak/test_libzmq_sequences.py has the others.
"""


def always_gives(case, result):
    return all(each == result for each in on_model(case, seeds=3))


def can_give(case, result, seeds):
    """Where all seeds give one result, this is equality. If libzmq has crashed, only the steps until then count."""
    length = len(result) - 1 if CRASHED in result[1:] else None
    return any(each[:length] == result[:length] for each in on_model(case, seeds))


def compare(cases, agrees):
    left = disagreements(cases, agrees)
    for name, real in left.items():
        for simulated in on_model(cases[name], seeds=3):
            assert simulated == real, f"{name} differs, of {list(left)}"


def sequences(generate, seeds):
    return {f"{generate.__name__}({seed})": (perform, [generate(seed)]) for seed in seeds}


def test_each_behavior_is_that_of_libzmq():
    compare(CASES, always_gives)


def test_without_races_every_seed_gives_the_result_of_libzmq():
    compare(sequences(settled, WITHOUT_RACES), always_gives)


def test_some_seed_gives_the_result_of_each_burst():
    # In sequence 4, loopback often answers within the burst, which is a listed difference.
    compare(sequences(burst, range(5, 32)), partial(can_give, seeds=300))
