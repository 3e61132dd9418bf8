"""The steps up to the first whole run: the pure functions, the NM, the RM and the AM."""

from __future__ import annotations

from distlab.grade.lab import Step
from distlab.grade.unit_tests import unit_test
from grading.lab3_scheduler.containers.steps import managers, masters, nodes

STEPS = (
    Step(
        "Leases are signed and validated",
        "step-leases",
        ["leases.sign", "leases.validate"],
        ["signing a lease", "validating a lease"],
    ),
    Step(
        "Tasks are matched with leases",
        "step-binding",
        ["binding.choose", "binding.asks_for"],
        [
            "a task must match the lease's size and label",
            "choosing a task by priority and locality",
            "identical tasks share one ask",
        ],
    ),
    Step(
        "A node registers and sends heartbeats",
        "step-heartbeats",
        [
            "node_manager.NodeManager.on_start",
            "node_manager.NodeManager.on_beat",
            "node_manager.NodeManager.on_node_registered",
        ],
        [
            unit_test("the RM confirms a registration late", nodes.registers, "node_manager"),
            "a node uses its configured heartbeat interval",
        ],
    ),
    Step(
        "A node runs a task and reports its exit",
        "step-container",
        [
            "node_manager.NodeManager.on_start_container",
            "node_manager.NodeManager.on_run_container",
            "node_manager.NodeManager.on_node_answer",
            "node_manager.NodeManager.probe",
            "node_manager.NodeManager.on_beat",
        ],
        [
            unit_test("one task runs to completion", nodes.runs_a_task, "node_manager"),
            unit_test("a forged lease arrives first", nodes.refuses_a_forged_lease, "node_manager"),
        ],
    ),
    Step(
        "The RM registers a node",
        "step-register-node",
        ["manager.ResourceManager.on_start", "manager.ResourceManager.on_register_node"],
        [unit_test("a node registers twice", managers.registers_a_node, "manager")],
    ),
    Step(
        "The RM admits an application",
        "step-admit",
        ["manager.ResourceManager.on_register_master", "manager.ResourceManager.probe"],
        [unit_test("an application registers twice", managers.admits_an_application, "manager")],
    ),
    Step(
        "The RM accepts or denies asks",
        "step-asks",
        ["manager.ResourceManager.on_allocate"],
        [unit_test("one of two asks has a forbidden label", managers.accepts_asks, "manager")],
    ),
    Step(
        "The RM grants leases",
        "step-grants",
        ["manager.ResourceManager.on_node_heartbeat", "manager.ResourceManager.on_allocate"],
        [unit_test("two containers fit on the node", managers.grants_leases, "manager")],
    ),
    Step(
        "The RM frees a container that has ended",
        "step-exits",
        ["manager.ResourceManager.on_node_heartbeat", "manager.ResourceManager.on_allocate"],
        [unit_test("two exits are reported twice", managers.frees_containers, "manager")],
    ),
    Step(
        "The RM grants no more than an AM needs",
        "step-surplus",
        ["manager.ResourceManager.on_allocate"],
        [
            unit_test("an ask is no longer listed", managers.cancels_an_ask, "manager"),
            unit_test("a denied ask is no longer listed", managers.forgets_a_denied_ask, "manager"),
            unit_test(
                "an AM asks while a grant is undelivered",
                managers.subtracts_undelivered_grants,
                "manager",
            ),
            "undelivered grants count toward the request",
            "each lease is sent in one reply",
        ],
    ),
    Step(
        "An AM registers and asks for containers",
        "step-request",
        [
            "master.ApplicationMaster.on_start",
            "master.ApplicationMaster.on_run_app",
            "master.ApplicationMaster.on_speak",
            "master.ApplicationMaster.on_master_registered",
        ],
        [
            unit_test("the RM is slow to reply", masters.registers_and_asks, "master"),
            "an AM uses its configured heartbeat interval",
        ],
    ),
    Step(
        "An AM starts a task with each lease",
        "step-start",
        [
            "master.ApplicationMaster.on_allocated",
            "master.ApplicationMaster.on_started",
            "master.ApplicationMaster.on_speak",
        ],
        [
            unit_test("one lease arrives for two tasks", masters.starts_a_task, "master"),
            unit_test("the node is slow to reply", masters.repeats_a_start, "master"),
        ],
    ),
    Step(
        "A whole application runs",
        "step-whole-app",
        [
            "master.ApplicationMaster.on_master_finished",
            "manager.ResourceManager.on_finish_master",
            "master.ApplicationMaster.on_allocated",
            "master.ApplicationMaster.on_speak",
        ],
        [
            unit_test("the only task is done", masters.finishes, "master"),
            unit_test("an application finishes twice", managers.finishes_an_application, "manager"),
            "two nodes, six tasks",
            "there are more tasks than fit",
            "labels and sizes",
            "data on two nodes",
        ],
    ),
)
