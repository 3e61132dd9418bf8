"""How sessions respond to network faults, both in the simulator and in live runs."""

from typing import Final

from distlab.core.values import MS, SECOND

SILENCE: Final = 10 * SECOND
"""The time in microseconds for which a peer may be unreachable before the session ends."""

RETRANSMIT: Final = 50 * MS
"""The retransmission timeout in microseconds, for lost messages and for retries on a blocked link."""
