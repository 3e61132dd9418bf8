"""The steps of a survivor and of a victim (see peer.py), and the faults that strike the victim.

``cut@2-8`` lasts from 2 s to 8 s, and ``cut@2`` forever. A victim that was killed or has lost
power starts again when its fault ends. Steps keep half a second away from faults, and wait longer than Linux's backoff.
"""

from itertools import product
from pathlib import Path
from typing import NamedTuple

SURVIVOR, VICTIM = "10.0.0.1", "10.0.0.2"
TABLE = Path(__file__).with_name("linux.txt")


class Case(NamedTuple):
    survivor: tuple[str, ...]
    victim: tuple[str, ...]
    faults: list[tuple[str, int, int | None]]


def case(styles, survivor, observations, victim, faults):
    spans = (fault.replace("@", "-").split("-") for fault in faults.split(","))
    return Case(
        (styles.split("/")[0], VICTIM, survivor, observations),
        (styles.split("/")[-1], SURVIVOR, victim),
        [(kind, int(start), int(end[0]) if end else None) for kind, start, *end in spans],
    )


ASK, ANSWER = "@0.5 connect @0.75 write:ping", "listen accept @1 read"
POINTS = {
    "server:unaccepted": ("@0.5 connect", "listen"),
    "server:accepted": ("@0.5 connect", "listen accept"),
    "server:unread": (ASK, "listen accept"),
    "server:half-read": (ASK, ANSWER + ":1:2"),
    "server:read": (ASK, ANSWER),
    "server:half-replied": (ASK, ANSWER + " write:po"),
    "server:replied": (ASK, ANSWER + " write:pong"),
    "server:replied-unread": (ASK, "listen accept @1 write:pong"),
    "server:shut-down": (ASK, ANSWER + " write:pong shutdown"),
    "server:shut-down-unread": (ASK, "listen accept @1 shutdown"),
    "server:closed": (ASK, ANSWER + " write:pong close"),
    "server:no-linger": (ASK, ANSWER + " set:linger write:pong"),
    "client:unaccepted": ("listen @2.5 accept", ASK),
    "client:connected": ("listen accept", "@0.5 connect"),
    "client:asked": ("listen accept", ASK),
    "client:unread": (ANSWER + " write:pong", ASK),
    "client:read": (ANSWER + " write:pong", ASK + " read:1"),
}
"""Where the victim stops, with the steps of the survivor and the victim until then."""
ORDERS = {
    "read-first": "@2.5 read read write write",
    "write-first": "@2.5 write write read read",
    "blocked": "@1.6 read:2 read:2 write write",
}


def exchanges():
    for styles, point, order in product(
        ("plain", "asyncio/plain", "plain/asyncio"), POINTS, ORDERS
    ):
        if styles != "plain/asyncio" or order == "read-first":
            survivor, victim = POINTS[point]
            steps = ORDERS[order] + (" connect" if "server" in point else "")
            yield (
                f"{styles} {point} kill@2 {order}",
                case(styles, survivor, steps, victim, "kill@2"),
            )
    points = ("server:unread", "server:half-replied", "server:closed", "client:asked")
    faults = ("kill@2-3", "power@2", "power@2-3", "cut@2-4,kill@3")
    for styles, point, fault in product(("plain", "asyncio/plain"), points, faults):
        survivor, victim = POINTS[point]
        steps = "@8 read read write read write " + ("connect" if "server" in point else "accept:1")
        yield f"{styles} {point} {fault} later", case(styles, survivor, steps, victim, fault)
    for styles in ("plain", "asyncio/plain", "plain/asyncio"):
        fault, steps = "pause@1,kill@2", "@1.5 write @2.5 read read write connect"
        made = case(styles, "@0.5 connect", steps, "listen accept echo", fault)
        yield f"{styles} server:echo {fault} write-in-pause", made


WAITS = {
    "idle": "@1.5 read:9 read write read",
    "unacknowledged": "@2.5 write read:11 read write read",
    "write-later": "@9 write read write read",
    "connect": "@2.5 connect:12",
}
OUTAGES = ("cut@2", "cut@2-3", "cut@2-8", "power@2", "power@2-3", "power@2-8", "pause@2-8")


def outages():
    options = ("default", "keepalive", "user-timeout")
    for styles, option, fault, wait in product(("plain", "asyncio/plain"), options, OUTAGES, WAITS):
        is_for_options = wait in ("idle", "unacknowledged") or (fault, wait) == (
            "cut@2-8",
            "write-later",
        )
        if option == "default" or is_for_options:
            survivor = "@0.5 connect" + ("" if option == "default" else f" set:{option}")
            made = case(styles, survivor, WAITS[wait], "listen accept echo", fault)
            yield f"{styles} {option} {fault} {wait}", made


ROUND_TRIPS = "@6 read write:a @18 read write:b read write:c read"
ROUTER = "open:ROUTER set:ROUTER_MANDATORY:1 {} listen read"
NAMED = "open:DEALER set:ROUTING_ID:victim {} @0.5 connect write:hello echo"
ECHO = "open:DEALER {} listen echo"
PATTERNS = {
    "router": (ROUTER, ROUND_TRIPS, NAMED),
    "handover": (ROUTER.format("set:ROUTER_HANDOVER:1 {}"), ROUND_TRIPS, NAMED),
    "dealer": ("open:DEALER {} @0.5 connect", ROUND_TRIPS, ECHO),
    "immediate": ("open:DEALER set:IMMEDIATE:1 {} @0.5 connect", ROUND_TRIPS, ECHO),
    "sub": (
        "open:SUB set:SUBSCRIBE {} @0.5 connect",
        "@5 read read @18 read read",
        "open:PUB {} listen publish",
    ),
}
DETECTORS = {
    "default": ("", ""),
    "heartbeat": ("set:HEARTBEAT_IVL:400 set:HEARTBEAT_TIMEOUT:2500", ""),
    "ttl": ("", "set:HEARTBEAT_IVL:1000 set:HEARTBEAT_TIMEOUT:60000 set:HEARTBEAT_TTL:3000"),
    "keepalive": (
        "set:TCP_KEEPALIVE:1 set:TCP_KEEPALIVE_IDLE:1 set:TCP_KEEPALIVE_INTVL:1 set:TCP_KEEPALIVE_CNT:2",
        "",
    ),
}
"""The options of the survivor and of the victim."""


def patterns():
    for pattern, detector in product(PATTERNS, DETECTORS):
        (survivor, steps, victim), (ours, theirs) = PATTERNS[pattern], DETECTORS[detector]
        if detector == "default":
            faults = ("kill@2", "kill@2-3", "kill@2-8", *OUTAGES)
        elif pattern in ("router", "immediate", "sub"):
            faults = ("cut@2-3", "cut@2-8", "power@2-8", "pause@2-8")
        else:
            continue
        for fault in faults:
            made = case("zmq", survivor.format(ours), steps, victim.format(theirs), fault)
            yield f"zmq {pattern} {detector} {fault}", made


CASES = dict([*exchanges(), *outages(), *patterns()])


def outcomes(text):
    """Read lines of the form ``CASE = OUTCOME``. A case whose outcome varies has several lines."""
    found = {}
    for line in text.splitlines():
        if not line.startswith("#"):
            name, outcome = line.split(" = ")
            found.setdefault(name, set()).add(outcome)
    return found
