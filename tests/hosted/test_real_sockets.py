"""Compares the simulated sockets with Linux's."""

import sys

import pytest

from distlab.cli.clusters.members import as_cluster
from distlab.core import SECOND
from distlab.hosted import program
from tests.hosted.loopback import behaviors, sequences
from tests.hosted.running import output_of

pytestmark = [
    pytest.mark.system,
    pytest.mark.skipif(sys.platform != "linux", reason="the model follows Linux"),
]


def both_results(seed):
    cluster = as_cluster({"a": program(sequences.__file__, seed, seed + 1, 0.02)})
    modeled = output_of(cluster, seed=seed)
    # Loopback delivers during the sending call, unless a busy kernel postpones that.
    for pause in (0, 0.01, 0.1):
        if (real := list(sequences.results(seed, pause))) == modeled:
            break
    return modeled, real


@pytest.mark.parametrize("seed", range(50))
def test_a_sequence_of_calls_has_the_real_results(seed):
    modeled, real = both_results(seed)
    assert modeled == real


@pytest.mark.parametrize("name", behaviors.BEHAVIORS)
def test_a_short_program_has_the_real_result(name):
    cluster = as_cluster({"a": program(behaviors.__file__, name)})
    assert output_of(cluster, until=9 * SECOND) == [str(behaviors.BEHAVIORS[name]())]
