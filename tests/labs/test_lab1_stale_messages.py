"""Lab 1: late messages about an attempt that has ended must have no effect."""

import pytest

from tests.labs.solutions import Modules, fixtures
from tests.labs.test_lab1_core import objects
from tests.labs.test_lab1_nodes import ask, submitted

lab, reference = fixtures("1")


@pytest.mark.parametrize("restarts", [False, True])
def test_a_failure_counts_once_despite_a_late_heartbeat(lab: Modules, restarts: bool) -> None:
    node = submitted(lab, objects(a=b"one two\n"), durable=True)
    attempt = ask(lab, node, "a", 1).attempt
    failed = lab.protocol.AttemptFailed(attempt, error="killed", record=0)
    node.deliver(failed, "a")
    if restarts:
        node.crash()
        node.start()
    node.deliver(lab.protocol.Heartbeat(attempt), "a")
    node.deliver(failed, "a")
    assert ask(lab, node, "a", 2).skip == ()
