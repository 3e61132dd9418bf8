"""Generates the random scenarios of part 2G, and defines how a failing scenario can be made smaller."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.core import MS
from distlab.faults import Doing, Fault, Noise, Plan
from distlab.grade.draw import Swarm, clog, crash, draw_noise, one_way_cut, partition, pause
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller
from grading.lab2_log.groups.cluster import (
    COORDINATORS,
    add_partitions,
    elect,
    produce,
    stall,
    trim,
)
from grading.lab2_log.groups.judges.liveness import WHOLE_AGAIN
from grading.lab2_log.shared.drawing import Route, mishaps, near, on_link

HORIZON = 600 * MS
ASSIGNORS = ("range", "roundrobin", "sticky", "cooperative-sticky", "cooperative-sticky")
REQUESTS = ("JoinGroup", "SyncGroup", "OffsetCommit", "OffsetCommit", "LeaveGroup")
REPLIES = (
    "CoordinatorFound",
    "Joined",
    "Synced",
    "HeartbeatAnswer",
    "OffsetsFetched",
    "OffsetCommitted",
)


def draw_coordinating(random: Random) -> Scenario:
    """Return a scenario in which coordinators crash, pause, are cut off or are replaced while members join and
    leave.
    """
    return _drawn(random, ["@coordinator", "@coordinator", *COORDINATORS])


def draw_consuming(random: Random) -> Scenario:
    """Return a scenario in which members crash, pause or are cut off, or their applications stall."""
    return _drawn(random, ["@coordinator"])


def _drawn(random: Random, coordinators: list[str]) -> Scenario:
    """Return a scenario that either lasts until the group must have recovered, or is short and has a heavier load."""
    is_long = random.random() < 0.45
    config: dict[str, Any] = {
        "assignor": random.choices(ASSIGNORS, [3, 2, 5, 5, 5])[0],
        "work": random.choice([2, 4, 4, 25] if is_long else [4, 4, 4, 30, 60]) * MS,
        "reset": random.choice(["earliest"] * 3 + ["latest"]),
        "auto_commit_every": random.choice([20, 60, 60, 250]) * MS,
    }
    if random.random() < 0.55:
        config |= {"auto_commit": False, "commits": True, "poll_records": 12}
    topics = {"orders": random.choice([1, 2, 2, 3, 4])}
    if random.random() < 0.5:
        topics["visits"] = random.choice([1, 3])
    shape: dict[str, Any] = {
        "config": config,
        "topics": topics,
        "records": random.choice([0, 3, 8]),
        "feed": random.choice([0, 15, 15, 30, 30, 60] if is_long else [6, 10]),
    }
    if config["reset"] == "earliest" and random.random() < 0.15:
        shape |= {"records": 14, "cleaned": 10}
    (family,) = random.choices(["stormy", "orderly", "relay"], [50, 39, 11])
    if family == "stormy":
        scenario = _stormy(random, shape, coordinators)
    else:
        scenario = (
            _orderly(random, shape, is_long) if family == "orderly" else _relay(random, shape)
        )
    members = shape["members"]
    over = max(
        (scenario.plan.heal_at or 0) // MS,
        *(
            max(c.at // MS, _start(members, c.client)) + c.arguments.get("duration", 0) // MS
            for c in scenario.calls
        ),
        *(setting.get("stop", setting.get("at", 60)) for setting in members),
    )
    shape |= {"feed_until": over + 200, "end": over + (WHOLE_AGAIN // MS + 100 if is_long else 300)}
    calls = tuple(sorted(scenario.calls, key=lambda call: call.at))
    return Scenario(calls, scenario.plan, scenario.noise, shape)


def _stormy(random: Random, shape: dict[str, Any], coordinators: list[str]) -> Scenario:
    """Add members that come and go at any time. Return faults, failovers and stalls that coincide with that."""
    last = HORIZON // MS
    members: list[dict[str, Any]] = [{} for _ in range(random.choice([1, 2, 2, 3, 3, 4]))]
    rush = random.randrange(150, last - 200)
    for setting in members[1:]:
        if random.random() < 0.7:
            setting["at"] = random.choice(
                [random.randrange(60, last - 100), rush + random.randrange(80)]
            )
        if random.random() < 0.2:
            setting["stop"] = random.randrange(setting.get("at", 60), last + 150)
    _subscribe(random, shape, members)
    names = [f"m{n + 1}" for n in range(len(members))]
    moments = [
        rush,
        *(m[key] for m in members for key in ("at", "stop") if key in m),
    ]
    calls = _growth(random, shape, random.choice(moments)) if random.random() < 0.5 else []
    for n in range(random.choice([0, 0, 1, 1, 2])):
        calls.append(elect(random.choice(moments) + random.randrange(60), COORDINATORS[1 - n]))
    for name in random.sample(names, min(len(names), random.choice([0, 0, 1, 2]))):
        at = max(100, random.choice(moments) + random.randint(-50, 80))
        calls.append(stall(at, name, random.choice([150, 300, 480, 600])))
    links = [("@coordinator", "log"), ("log", "@coordinator")]
    links += [link for name in names for link in ((name, "@coordinator"), ("@coordinator", name))]
    around = Swarm(
        nodes=[*names, *COORDINATORS, "log", "broker"],
        targets=[*names, *coordinators],
        kinds=[
            crash,
            crash,
            pause,
            pause,
            pause,
            partition,
            one_way_cut,
            clog,
            on_link(*links),
            on_link(*links[:2]),
        ],
        horizon=HORIZON,
        most=4,
        outage=(random.choice([10, 200]) * MS, 550 * MS),
        losses=(0.0, 0.0, 0.0, 0.02, 0.1),
    )
    faults = near(random, around, [(at + 30) * MS for at in moments])
    if random.random() < 0.35:
        sending = Doing(random.choice(names), "send", random.choice(REQUESTS), random.randint(1, 2))
        faults.append(Fault(sending, random.choice([crash, pause])(random, around)))
    if random.random() < 0.25:
        # These replace the other faults, so that no late reply reaches a restarted member.
        faults = mishaps(random, _routes(names), 200 * MS)
    return Scenario(tuple(calls), Plan(tuple(faults), HORIZON), draw_noise(random, around))


def _orderly(random: Random, shape: dict[str, Any], is_long: bool) -> Scenario:
    """Add members, and change the group one step at a time. The only faults are duplicated replies."""
    members: list[dict[str, Any]] = [{} for _ in range(random.randint(1, 3))]
    calls = []
    for at in (random.randint(300, 340), random.randint(620, 660)):
        (change,) = random.choices(["join", "leave", "grow", "fail over"], [7, 3, 6, 1])
        if change == "join":
            members.append({"at": at})
        elif change == "leave":
            members[-1].setdefault("stop", at)
        else:
            calls += _growth(random, shape, at) if change == "grow" else [elect(at, "k2")]
    if is_long and random.random() < 0.4:
        members.append({"stop": 60})
    _subscribe(random, shape, members)
    is_eager = shape["config"]["assignor"] in ("range", "sticky")
    if is_eager and len(shape["topics"]) == 1 and random.random() < 0.4:
        members.append({"at": 900, "assignor": "roundrobin"})
    noise = Noise(seed=random.getrandbits(30), delay=(1 * MS, random.choice([1, 3]) * MS))
    if random.random() < 0.7:
        return Scenario(tuple(calls), noise=noise)
    shape["fine"] = True
    faults = []
    for reply in ("HeartbeatAnswer", random.choice(["OffsetsFetched", "OffsetCommitted"])):
        faults += mishaps(random, [("k1", "m1", reply)], 300 * MS, only_duplicates=True)
    return Scenario(tuple(calls), Plan(tuple(faults)), noise)


def _relay(random: Random, shape: dict[str, Any]) -> Scenario:
    """Add a member that finds no committed offsets, or offsets whose records retention has deleted."""
    reset = shape["config"]["reset"] = random.choice(
        ["earliest", "latest", "latest", "none", "none"]
    )
    first = {"stop": 200, "reset": "earliest" if reset == "none" else reset}
    shape |= {
        "members": [first, {"at": 520}] if random.random() < 0.7 else [{"at": 520}],
        "cleaned": 0,
    }
    calls = []
    for number in range(shape["topics"]["orders"]):
        calls += [produce(500, number, 2), trim(501, number, 1000), produce(502, number, 3)]
    return Scenario(tuple(calls), noise=Noise(seed=random.getrandbits(30)))


def _subscribe(random: Random, shape: dict[str, Any], members: list[dict[str, Any]]) -> None:
    """Add the members to the shape. Some may be in a second group, or subscribe to only one of the topics."""
    shape["members"] = members
    if random.random() < 0.2:
        for setting in members[1::2]:
            setting["group"] = "h"
    if len(shape["topics"]) > 1 and random.random() < 0.8:
        # If subscriptions overlap in part, the cooperative assignor may need more rebalances than the judges allow.
        count = None if shape["config"]["assignor"] == ASSIGNORS[-1] else random.randint(1, 4)
        for n, setting in enumerate(members[:count]):
            setting["topics"] = [list(shape["topics"])[n % 2]]


def _growth(random: Random, shape: dict[str, Any], at: int) -> list[Call]:
    """Return a call that adds partitions to a topic."""
    topic = list(shape["topics"])[-1]
    return [add_partitions(at, shape["topics"][topic] + random.randint(1, 2), topic)]


def _routes(names: list[str]) -> list[Route]:
    routes = [(name, "k1", request) for name in names for request in REQUESTS]
    routes += [("k1", name, reply) for name in names for reply in REPLIES]
    return routes + [
        ("broker", name, kind) for name in names for kind in ("RecordsFetched", "MetadataIs")
    ]


def _start(members: list[dict[str, Any]], client: str) -> int:
    """Return the approximate time at which the application on ``client`` starts processing records."""
    at: int = members[int(client[1:]) - 1].get("at", 60) + 100 if client[0] == "m" else 0
    return at


def load(n: int) -> Scenario:
    """Return a fault-free scenario with two members and a new record every 20 ms. Its length grows with ``n``."""
    return Scenario(shape={"members": [{}, {}], "feed": 20, "end": 700 + 20 * n})


SMALLER: Smaller = {
    "members": 1,
    "topics.visits": (None,),
    "topics.*": 1,
    "records": 0,
    "members.*": 0,
}
