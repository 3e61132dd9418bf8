"""The failure model of the tutorial."""

from distlab.core import SECOND
from distlab.grade.failure_model import UNRELIABLE_NETWORK, Calls, FailureModel

DEPOSITS = FailureModel(*UNRELIABLE_NETWORK, calls=[Calls("Deposit")], ends_by=SECOND)
