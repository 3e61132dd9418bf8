"""The promises, points and required situations of parts 6A2, 6B and 6C1, which together form the server."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from grading.lab6_coordination import failure_models
from grading.lab6_coordination.service import generate, schedules
from grading.lab6_coordination.service.cluster import cluster
from grading.lab6_coordination.service.judges import answers, sessions, situations
from grading.lab6_coordination.service.judges.watches import watches
from grading.lab6_coordination.service.schedules.requests import REQUESTS
from grading.lab6_coordination.service.schedules.sessions import SESSIONS
from grading.lab6_coordination.service.schedules.watches import WATCHES
from labs.lab6_coordination.replica import Close, Expire, Write

PAGE = "labs/lab6.md"
FAULT_KINDS = frozenset(FaultKind) - {FaultKind.DISK}
"""Disk faults are excluded, because servers have no disk and restore their state from the log."""


def _cost_promise(code: str, part: str, title: str, section: str) -> Promise:
    return Promise(code, title, 2, section, unit_tests=(under_load(part, cluster, schedules.load),))


PART_A2 = Part(
    code="A2",
    title="Requests",
    page=PAGE,
    modules=("requests", "server"),
    cluster=cluster,
    failure_model=failure_models.SERVICE,
    generate=generate.generator(watch=0.3, ephemeral=0.3, rest=400),
    schedules=REQUESTS,
    faults=FAULT_KINDS,
    runs=76,
    stress_runs=40,
    smaller=generate.SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "ZK-S1",
            "Each write must be executed exactly once, in log order, before the server replies to it.",
            5,
            "writes",
            judge=all_of(answers.writes_once, answers.agrees("write")),
            needs=(situations.SERVER_DIED,),
        ),
        Promise(
            "ZK-S2",
            "A client's requests must execute in the order in which it sent them (FIFO), and a reply "
            "must never show an older state than an earlier reply did.",
            6,
            "each-clients-order",
            judge=all_of(answers.in_order, answers.agrees("read"), watches("order")),
            needs=(situations.READ_BEHIND_WRITE,),
        ),
        Promise(
            "ZK-S8",
            "Every server's copy of the data must match the entries of the replicated log that it has "
            "applied, even after a restart.",
            3,
            "one-tree",
            judge=answers.agrees("tree"),
            needs=(situations.SERVER_DIED,),
        ),
        Promise(
            "ZK-L3",
            "A server must propose each write to the replicated log immediately. A reply may wait "
            "only for that log entry and for the client's earlier requests.",
            2,
            "no-waiting",
            judge=answers.prompt,
            needs=(situations.READ_BEHIND_WRITE,),
        ),
        _cost_promise(
            "ZK-C1",
            "A2",
            "A server must not keep any state for a request after replying to it.",
            "the-price-of-requests",
        ),
    ),
)

PART_B = Part(
    code="B",
    title="Sessions",
    page=PAGE,
    modules=("sessions", "server"),
    cluster=cluster,
    failure_model=failure_models.SERVICE,
    generate=generate.generator(
        watch=0.2, ephemeral=0.8, short_ticks=0.06, rest=1_400, timeouts=[600, 450, 600]
    ),
    schedules=SESSIONS,
    faults=FAULT_KINDS,
    runs=76,
    stress_runs=40,
    smaller=generate.SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "ZK-S5",
            "An ephemeral znode (a data item tied to a client's session) must be deleted when that "
            "session ends, but not when the client merely loses its connection.",
            7,
            "ephemeral-nodes",
            judge=all_of(sessions.trees_agree(), watches("order")),
            needs=(situations.EXPIRED_WITH_NODE,),
        ),
        Promise(
            "ZK-S11",
            "When a client reconnects, the new server must catch up with the replicated log before "
            "serving it, and the old connection must no longer be served.",
            7,
            "one-connection",
            judge=all_of(
                sessions.one_connection, sessions.trees_agree(Write, Close), answers.prompt
            ),
            needs=(situations.LATE_WRITE,),
        ),
        Promise(
            "ZK-S12",
            "A session must not expire until its client has been silent for the full session timeout.",
            7,
            "not-too-early",
            judge=all_of(sessions.not_too_early, sessions.trees_agree(Expire)),
            needs=(situations.NEW_LEADER, situations.EXPIRED_WITH_NODE),
        ),
        Promise(
            "ZK-L4",
            "A silent client's session must expire at most 350 ms after its timeout when there are no "
            "faults, and the client must be notified.",
            4,
            "not-too-late",
            judge=sessions.ends_in_time,
        ),
        Promise(
            "ZK-L2",
            "Every client must be able to connect, and stay connected, to a server that can reach a "
            "majority of the servers (a quorum).",
            3,
            "a-server-that-works",
            judge=sessions.served,
            needs=(situations.SERVER_DIED,),
        ),
        _cost_promise(
            "ZK-C2",
            "B",
            "A server must not keep any state for a session that has ended.",
            "the-price-of-sessions",
        ),
    ),
)

PART_C1 = Part(
    code="C1",
    title="Watches",
    page=PAGE,
    modules=("watches", "server"),
    cluster=cluster,
    failure_model=failure_models.SERVICE,
    generate=generate.generator(watch=0.9, ephemeral=0.4, rest=400),
    schedules=WATCHES,
    faults=FAULT_KINDS,
    runs=76,
    stress_runs=40,
    smaller=generate.SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "ZK-S3",
            "A client that asked to be notified of the next change to some data (a watch) must be "
            "notified exactly once, before it can read the changed data.",
            7,
            "event-first",
            judge=watches("order"),
            needs=(situations.WATCH_FIRED,),
        ),
        Promise(
            "ZK-S13",
            "When a client reconnects, its watches (requests to be notified of a change) must trigger "
            "notifications for the changes that it missed while disconnected.",
            4,
            "watches-that-move",
            judge=watches("restored"),
            needs=(situations.BROUGHT_WATCHES,),
        ),
        Promise(
            "ZK-L5",
            "When a server applies a change, it must immediately notify the clients that asked to be "
            "told of that change (by setting a watch).",
            2,
            "events-do-not-wait",
            judge=watches("late"),
            needs=(situations.WATCH_FIRED,),
        ),
        _cost_promise(
            "ZK-C3",
            "C1",
            "When a client's connection ends, the server must discard the watches (requests to be "
            "notified of a change) that were set on that connection.",
            "the-price-of-watches",
        ),
    ),
)

PARTS = (PART_A2, PART_B, PART_C1)
