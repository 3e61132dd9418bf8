"""The failure model of each part of lab 10."""

from distlab.core import MS
from distlab.grade.failure_model import (
    UNRELIABLE_NETWORK,
    Calls,
    FailureModel,
    clock_jumps,
    crashes,
    pauses,
)

_FAULTS = (*UNRELIABLE_NETWORK, pauses(), clock_jumps())

GOSSIP = FailureModel(*_FAULTS, calls=[Calls("Broadcast Read")])
CRDTS = FailureModel(*_FAULTS, crashes(), calls=[Calls("Add Remove Increment")])


def _of_store(*calls: Calls) -> FailureModel:
    return FailureModel(
        *_FAULTS, crashes(), calls=calls, latency=10 * MS, expectations="undisturbed"
    )


QUORUMS = _of_store(Calls("Put", fresh="value", may_repeat=True), Calls("Get"))
DYNAMO = _of_store(Calls("Write", fresh="value", may_repeat=True), Calls("Read"))
REPAIR = _of_store(Calls("Lookup"))
PAXOS = _of_store(Calls("Read Write Cas"))
