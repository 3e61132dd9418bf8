"""The situations that must occur in some run of part 3A or 3E1 for a promise to count as tested."""

from distlab.grade.lab import Situation
from distlab.grade.situations import struck
from grading.lab3_scheduler.containers.judges import failover, liveness, safety

DIED = Situation("a node crashed", struck("crash"))
PAUSED = Situation("a process was paused", struck("pause"))
FULL = Situation("a node was full", safety.node_was_full)
LOST = Situation("a node with running containers was declared dead", safety.node_was_lost)
ZOMBIE = Situation("a container kept running after it was reported lost", safety.lost_container_ran)
UNUSED = Situation("a container ended unused", safety.lease_unused)
AGAIN = Situation("a StartContainer was repeated", safety.start_repeated)
LABELS = Situation("tasks ran on nodes with two different labels", safety.two_labels)
WAITED = Situation("an application had to wait", liveness.waited)
ELSEWHERE = Situation(
    "tasks with preferred nodes ran on several nodes", liveness.ran_on_several_nodes
)

REPLACED = Situation("an RM failed over", failover.was_replaced)
INHERITED = Situation("a new RM took over a running container", failover.was_inherited)
TOO_LATE = Situation("a replaced RM received a request", failover.was_asked_too_late)
