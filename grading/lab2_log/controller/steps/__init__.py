"""The steps of part 2E: the first election, then a cluster without faults, and then one kind of fault at a time."""

from __future__ import annotations

from distlab.grade.lab import Step
from distlab.grade.unit_tests import unit_test
from grading.lab2_log.controller.steps import brokers, controllers, decisions

CONTROLLER = (
    Step(
        "An in-sync replica is elected",
        "step-elect",
        ["decisions.elect_if_leaderless"],
        [unit_test("three elections", decisions.elects_from_the_isr, "decisions")],
        replaced_by="step-fence",
    ),
    Step(
        "A broker registers",
        "step-register",
        ["decisions.apply", "decisions.register_broker"],
        [unit_test("two brokers register", decisions.registers_brokers, "decisions")],
    ),
    Step(
        "The Raft leader becomes active",
        "step-active",
        [
            "controller.Controller.resign_as_controller",
            "controller.Controller.claim_controller_role",
            "controller.Controller.write_to_quorum",
            "controller.Controller.observe_quorum",
            "controller.Controller.become_active",
        ],
        [unit_test("a controller wins a Raft election", controllers.becomes_active, "controller")],
    ),
    Step(
        "The controller commits a decision",
        "step-decide",
        [
            "controller.Controller.on_alive",
            "controller.Controller.queue_decision",
            "controller.Controller.write_next_decision",
            "controller.Controller.observe_quorum",
        ],
        [unit_test("three brokers send heartbeats", controllers.commits_a_leader, "controller")],
    ),
    Step(
        "The brokers learn the decision",
        "step-announce",
        [
            "controller.Controller.announce_partition_states",
            "controller.Controller.on_heard",
            "controller.Controller.on_tend",
        ],
        [
            unit_test("announcements are lost", controllers.announces_until_heard, "controller"),
            unit_test(
                "a decision is not committed", controllers.announces_only_after_commit, "controller"
            ),
        ],
    ),
    Step(
        "The controller changes the ISR",
        "step-alter",
        [
            "decisions.alter_isr",
            "controller.Controller.on_alter_partition",
            "controller.Controller.reply_to_decided_requests",
            "controller.Controller.write_next_decision",
        ],
        ["AlterPartition is a compare-and-set", "AlterPartition always gets a reply"],
    ),
    Step(
        "A broker starts and shuts down",
        "step-shutdown",
        ["membership.InSync.on_shut_down", "membership.InSync.consume_shutdown_marker"],
        ["Alive.previous after clean and unclean shutdowns"],
    ),
    Step(
        "A leader finds the ISR that it wants",
        "step-wanted",
        ["insync.wanted_isr"],
        [
            "lag is measured in time, not in records",
            "only a caught-up follower joins the ISR",
            "the order of the wanted ISR",
        ],
    ),
    Step(
        "A whole cluster runs",
        "step-propose",
        [
            "insync.proposal_now",
            "insync.proposal_after",
            "membership.InSync.wanted_isr",
            "membership.InSync.maybe_propose_isr",
            "membership.InSync.on_partition_altered",
            "membership.InSync.adopt_isr_update",
        ],
        [
            unit_test("a proposal and its replies", brokers.proposes_until_answered, "membership"),
            unit_test(
                "a proposed follower stops fetching", brokers.keeps_a_pending_proposal, "insync"
            ),
            "a joining follower must reach the start of the epoch",
            "a stale reply does not settle a proposal",
            "PartitionAltered names another leader",
            "a PartitionAltered from before a restart",
            "the last follower leaves the ISR",
            "a long run without faults",
            "one follower stays a batch behind, and another slowly loses ground",
            "one follower is stuck, and another stops fetching",
        ],
    ),
    Step(
        "A failed leader is replaced",
        "step-fence",
        [
            "decisions.fence_broker",
            "decisions.register_broker",
            "controller.Controller.on_alive",
            "controller.Controller.on_tend",
        ],
        [
            decisions.scenarios("fencing"),
            unit_test("heartbeats stop and resume", controllers.unfences_a_broker, "controller"),
            "the controller's wall clock is set back",
            "a short gap in heartbeats does not fence a broker",
            "the session timeout is longer than the default",
            "an acknowledged LeaderAndIsr is not resent",
            "the leader crashes and stays down",
        ],
    ),
    Step(
        "A partition survives an empty ISR",
        "step-elr",
        ["decisions.fence_broker", "decisions.alter_isr", "decisions.elect_if_leaderless"],
        [decisions.scenarios("the ELR"), "all brokers are paused for longer than their sessions"],
    ),
    Step(
        "A crashed broker is not elected",
        "step-restart",
        [
            "decisions.apply",
            "decisions.register_broker",
            "decisions.fence_broker",
            "controller.Controller.on_alive",
        ],
        [
            decisions.scenarios("restarts"),
            "a restarted leader gets a new epoch",
            "heartbeats from an earlier incarnation are ignored",
            "the reply to AlterPartition is lost, and the joining follower crashes, delay 10 ms",
        ],
    ),
    Step(
        "Another controller takes over",
        "step-failover",
        [
            "controller.Controller.observe_quorum",
            "controller.Controller.become_active",
            "controller.Controller.on_tend",
        ],
        [
            "a deposed controller sends nothing to brokers",
            "a paused controller does not fence brokers",
            "a controller becomes active for the second time",
            "the active controller and the leader both crash",
            "a controller is deposed and becomes active again",
        ],
    ),
    Step(
        "An operator can force an election",
        "step-operator",
        [
            "decisions.elect_preferred",
            "decisions.elect_if_leaderless",
            "controller.Controller.on_elect_preferred",
            "controller.Controller.reply_to_decided_requests",
            "controller.Controller.resign_as_controller",
        ],
        [
            decisions.scenarios("unclean elections"),
            decisions.scenarios("preferred leaders"),
            "assignments in any order",
            "random commands, checked against a model",
            "ElectPreferred gets a reply",
            "one of two partitions changes more often",
            "ElectPreferred arrives while another decision is pending",
            "the controller is deposed while ElectPreferred is pending",
        ],
    ),
)
