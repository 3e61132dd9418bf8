"""The steps after the first whole run, which extend its handlers for one kind of fault at a time."""

from __future__ import annotations

from distlab.grade.lab import Step
from distlab.grade.unit_tests import unit_test
from grading.lab3_scheduler.containers.steps import managers, masters, nodes

STEPS = (
    Step(
        "Lost and duplicated messages do no harm",
        "step-duplicates",
        [
            "node_manager.NodeManager.on_start_container",
            "manager.ResourceManager.on_node_heartbeat",
            "manager.ResourceManager.on_allocate",
            "master.ApplicationMaster.on_master_registered",
            "master.ApplicationMaster.on_allocated",
            "master.ApplicationMaster.on_master_finished",
        ],
        [
            unit_test("copies of a MasterFinished", masters.finishes_once, "master"),
            unit_test("copies of a StartContainer", nodes.starts_once, "node_manager"),
            unit_test("copies of an Allocated", masters.binds_a_lease_once, "master"),
            "Allocated replies are lost",
            "Allocated replies are duplicated and delayed",
            "old Allocate requests are duplicated",
            "StartContainer is retried",
            "a container's exit is reported repeatedly",
            "FinishMaster is lost",
        ],
    ),
    Step(
        "A failed task runs again",
        "step-retry",
        ["master.ApplicationMaster.on_start_refused", "master.ApplicationMaster.on_allocated"],
        [
            unit_test("a node refuses a start", masters.retries_a_refused_task, "master"),
            "an Allocate is retried unchanged",
            "a container is killed",
        ],
    ),
    Step(
        "A node ends containers on the RM's orders",
        "step-orders",
        ["node_manager.NodeManager.on_node_answer", "node_manager.NodeManager.on_start_container"],
        [
            unit_test(
                "void and kill, before and after a start", nodes.follows_orders, "node_manager"
            )
        ],
    ),
    Step(
        "The RM reclaims unused and released containers",
        "step-reclaim",
        [
            "manager.ResourceManager.on_lease_unused",
            "manager.ResourceManager.on_node_heartbeat",
            "manager.ResourceManager.on_allocate",
        ],
        [
            unit_test(
                "an AM releases a running container", managers.kills_a_released_container, "manager"
            ),
            unit_test(
                "an AM never fetches its grant", managers.voids_an_undelivered_grant, "manager"
            ),
            "a longer config.unused_lease",
            "all StartContainer messages are lost for a while",
            "a StartContainer arrives after its lease was voided",
        ],
    ),
    Step(
        "A node refuses expired leases",
        "step-expiry",
        ["node_manager.NodeManager.on_node_answer", "node_manager.NodeManager.on_start_container"],
        [
            "leases expire by the RM's clock",
            "late messages in each state",
            "orders end every container that never started",
            "a node's clock jumps forward",
            "the RM's clock jumps back",
        ],
    ),
    Step(
        "An application can be killed",
        "step-kill",
        [
            "master.ApplicationMaster.on_kill_app",
            "master.ApplicationMaster.on_master_finished",
            "manager.ResourceManager.on_finish_master",
            "manager.ResourceManager.on_allocate",
            "manager.ResourceManager.on_node_heartbeat",
        ],
        [
            "an application finishes with a running container",
            "a container is first reported after its application finished",
            "an AM cannot release another application's containers",
            "resources are freed only when the node reports the exit",
            "an application is killed while its tasks run",
            "a killed application's FinishMaster is lost",
        ],
    ),
    Step(
        "Invalid applications fail with an error code",
        "step-errors",
        [
            "master.ApplicationMaster.on_master_refused",
            "master.ApplicationMaster.on_run_app",
            "master.ApplicationMaster.on_allocated",
            "manager.ResourceManager.on_register_master",
            "manager.ResourceManager.on_finish_master",
        ],
        [
            "a finished application's name cannot be reused",
            "FinishMaster arrives before RegisterMaster",
            "a queue that does not exist",
            "asks have a forbidden label or a size of zero",
            "two AMs use the same application name",
            "one AM gets three applications with the same name",
            "a larger node joins later",
            "an application is killed and also rejected",
            "applications without tasks",
        ],
    ),
    Step(
        "A node restarts after a crash",
        "step-restart",
        [
            "node_manager.NodeManager.on_start",
            "node_manager.NodeManager.on_node_registered",
            "node_manager.NodeManager.on_node_answer",
            "manager.ResourceManager.on_register_node",
            "manager.ResourceManager.on_node_heartbeat",
        ],
        [
            unit_test("an NM restarts twice", nodes.restarts, "node_manager"),
            unit_test("a stale NodeAnswer", nodes.ignores_an_old_answer, "node_manager"),
            "a stale node heartbeat",
            "a node crashes and restarts immediately",
            "a node crashes twice",
        ],
    ),
    Step(
        "A silent node is declared dead",
        "step-dead-node",
        [
            "manager.ResourceManager.on_node_silent",
            "node_manager.NodeManager.on_resync",
            "manager.ResourceManager.on_register_node",
            "manager.ResourceManager.on_node_heartbeat",
        ],
        [
            "a longer config.node_lease",
            "a stale node registration",
            "incarnation numbers increase",
            "a container's lifecycle on one NodeManager",
            "a node crashes permanently",
            "a running node is declared dead",
            "a node is declared dead right after it registers",
        ],
    ),
)
