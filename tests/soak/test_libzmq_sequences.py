"""The model can give libzmq's result for many random sequences of calls. libzmq's threads race, so runs vary."""

import sys
from functools import partial

import pytest

from tests.hosted.libzmq.comparing import disagreements
from tests.hosted.libzmq.sequences import burst, settled
from tests.hosted.test_libzmq import can_give, sequences

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="reserves ports as Linux allows")

KNOWN = {
    "burst(4)": "loopback often answers within the burst",
    "settled(269)": "after poll and disconnect, libzmq joins a first frame to the next message",
    "settled(411)": "libzmq may send a probe while its socket closes without lingering",
}
"""The sequences that meet one of the differences in docs/programs.md."""


@pytest.mark.system
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("generate", [settled, burst])
def test_only_the_known_sequences_differ(generate):
    left = disagreements(sequences(generate, range(600)), partial(can_give, seeds=300))
    assert left.keys() - KNOWN.keys() == set()
