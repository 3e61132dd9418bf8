"""The promises and points of part 3F (Mesos-style resource offers)."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from grading.lab3_scheduler import failure_models
from grading.lab3_scheduler.offers import generate, judges
from grading.lab3_scheduler.offers.cluster import cluster
from grading.lab3_scheduler.offers.facts.offers import judge, saw
from grading.lab3_scheduler.offers.schedules import SCHEDULES
from grading.lab3_scheduler.offers.unit_tests import agent, job_scheduler, master

WENT_BACK = Situation("an offer was rescinded", saw("an offer was rescinded"))
TOO_LATE = Situation(
    "a framework accepted an offer that was no longer outstanding",
    saw("an offer was taken too late"),
)
REPLACED = Situation("the master crashed while a task was running", saw("the master died"))
LOST = Situation("a task was reported LOST", saw("something was lost"))
DIED = Situation("an agent crashed while a task was running on it", saw("an agent died"))
REPEATED = Situation("a status update was repeated", saw("news was repeated"))
REVOKED = Situation("a task was revoked", saw("something was revoked"))
DECLINED = Situation("an offer was declined", saw("an offer was declined"))
ON_BOTH = Situation("a job ran on the request-based cluster", judges.was_on_requests)
APART = Situation("a job's tasks were spread over different machines", judges.was_apart)

PART_F = Part(
    code="F",
    title="Offers, as in Mesos",
    page="labs/lab3-offers.md",
    modules=("job_scheduler", "agent", "offer_master", "allocator", "framework"),
    cluster=cluster,
    failure_model=failure_models.OFFERS,
    generate=generate.draw,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.PAUSE, FaultKind.CLOCK)),
    runs=60,
    stress_runs=50,
    smaller=generate.SMALLER,
    promises=(
        Promise(
            "ME-S1",
            "The master must not offer an application memory or CPU cores that are already in use or "
            "part of another open offer.",
            4,
            "nobody-elses",
            judge=judge("ME-S1"),
            unit_tests=(
                unit_test(
                    "a report for the previous master",
                    master.a_report_for_the_master_before,
                    "offer_master",
                ),
                unit_test(
                    "a report from an agent's previous incarnation",
                    master.a_report_of_the_life_before,
                    "offer_master",
                ),
            ),
            needs=(WENT_BACK, REPLACED),
        ),
        Promise(
            "ME-S2",
            "Each attempt to run a task must be launched at most once, and only on resources that the "
            "master offered and the application accepted.",
            3,
            "only-on-an-offer",
            judge=judge("ME-S2"),
            unit_tests=(
                unit_test(
                    "a framework accepts more than was offered", master.too_much, "offer_master"
                ),
                unit_test(
                    "a framework accepts another framework's offer",
                    master.somebody_elses,
                    "offer_master",
                ),
                unit_test("an agent receives stale orders", agent.orders_of_others, "agent"),
                unit_test(
                    "an agent receives a very old launch order again",
                    agent.an_order_of_long_ago,
                    "agent",
                ),
            ),
            needs=(TOO_LATE, REPLACED),
        ),
        Promise(
            "ME-S3",
            "Running tasks must survive a master failover and must not be reported as lost.",
            3,
            "only-what-is-lost",
            judge=judge("ME-S3"),
            needs=(REPLACED, LOST, DIED),
        ),
        Promise(
            "ME-S4",
            "A task's status updates must be sent in order and repeated until they are acknowledged.",
            2,
            "until-it-is-acknowledged",
            judge=judge("ME-S4"),
            unit_tests=(
                unit_test("a revocation crosses the task's exit", agent.one_final_state, "agent"),
            ),
            needs=(REPEATED,),
        ),
        Promise(
            "ME-S5",
            "A framework (an application) that asks for its guaranteed share of the cluster must be "
            "offered it within 500 ms, and must be allowed to keep it.",
            1,
            "guaranteed",
            judge=judges.guaranteed,
            unit_tests=(
                unit_test(
                    "a framework below its guarantee gets the first offer",
                    master.owed_first,
                    "offer_master",
                ),
                unit_test("tasks are revoked after a delay", master.others_go, "offer_master"),
                unit_test(
                    "the master uses its configured delay", master.configured_delay, "offer_master"
                ),
                unit_test(
                    "only the necessary tasks are revoked",
                    master.no_more_than_needed,
                    "offer_master",
                ),
                unit_test(
                    "a framework needs its guarantee a second time",
                    master.owed_again,
                    "offer_master",
                ),
                unit_test(
                    "a framework declines its guaranteed share",
                    master.has_his_chance,
                    "offer_master",
                ),
                unit_test(
                    "no task is revoked if that would not free enough",
                    master.in_vain,
                    "offer_master",
                ),
                unit_test(
                    "a framework can spare only one task", master.one_to_spare, "offer_master"
                ),
            ),
            needs=(REVOKED,),
        ),
        Promise(
            "ME-L1",
            "Once all faults are fixed, every job must finish within 1.2 s, plus the total running time "
            "of its tasks, plus 50 ms per task.",
            3,
            "every-job-ends",
            judge=judges.ends_in_time,
            needs=(LOST, REPLACED),
        ),
        Promise(
            "ME-L2",
            "No starvation: if a framework (an application) can use a machine's free resources, the "
            "master must offer them to it within 600 ms.",
            1,
            "in-turn",
            judge=judges.asked_in_turn,
            unit_tests=(
                unit_test("one framework accepts every offer", master.takes_turns, "offer_master"),
                unit_test(
                    "a machine is full in one resource only", master.what_is_left, "offer_master"
                ),
            ),
            needs=(DECLINED,),
        ),
        Promise(
            "ME-C1",
            "A framework (an application) must accept or decline a resource offer within 80 ms. The "
            "master must not send offers that it has asked not to get.",
            1,
            "left-alone",
            judge=judge("ME-C1"),
            unit_tests=(
                unit_test(
                    "the master uses its configured offer timeout",
                    master.configured_offer_timeout,
                    "offer_master",
                ),
                unit_test(
                    "the wall clock jumps after a Decline",
                    master.refusal_survives_a_clock_jump,
                    "offer_master",
                ),
            ),
            needs=(DECLINED,),
        ),
        Promise(
            "ME-C2",
            "A job's scheduler must place only tasks that fit on the machine: the most urgent first, "
            "then those whose data is on that machine, then the largest.",
            2,
            "one-job-two-clusters",
            judge=judges.apart_on_both,
            needs=(ON_BOTH, APART),
            unit_tests=(
                unit_test(
                    "choosing tasks for a machine", job_scheduler.places, module="job_scheduler"
                ),
                unit_test(
                    "choosing among arbitrary tasks",
                    job_scheduler.places_any,
                    module="job_scheduler",
                ),
                unit_test("a job's lifecycle", job_scheduler.life, module="job_scheduler"),
            ),
        ),
    ),
    record=RECORD_MESSAGES,
)
