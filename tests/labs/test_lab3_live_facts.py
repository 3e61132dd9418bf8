"""Lab 3's judges also read live traces, in which a message that a timer sent has no cause."""

from distlab.core import SECOND
from distlab.grade.solution import load_lab, load_solution
from distlab.trace import Event, Kind


def test_a_heartbeat_without_a_cause_ends_a_killed_container():
    lab = load_lab("3")
    load_solution(lab, lab.parts[0], "reference")
    from grading.lab3_scheduler.containers.facts import Attempt, _reported
    from labs.lab3_scheduler.cluster import Lease, Task
    from labs.lab3_scheduler.scheduling import Resources

    lease = Lease(7, "app-1", 1, "node-1", 1, Resources(), "", SECOND, 1)
    attempt = Attempt(Event(5, 0, "node-1", 0, Kind.JOB, 4, "", None), lease, Task("t1"))
    _reported({5: attempt}, Event(9, SECOND, "node-1", 0, Kind.SEND, 0, "rm", None), named=())
    assert attempt.until == SECOND
