"""The failure model of lab 12."""

from distlab.core import MS
from distlab.grade.failure_model import UNRELIABLE_NETWORK, FailureModel, crashes, pauses

NODES = "* !producer !controller !keeper"

PIPELINE = FailureModel(*UNRELIABLE_NETWORK, crashes(NODES), pauses(NODES), latency=10 * MS)
