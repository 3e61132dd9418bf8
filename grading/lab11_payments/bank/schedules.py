"""The schedules of part 11B. Times are in milliseconds. ``fakes.py`` lists what the name of a card selects."""

from __future__ import annotations

from distlab.core import MS
from distlab.faults import Delay, Drop, Noise
from distlab.grade.scenario import Call
from distlab.grade.schedules import call, clog, crash, cut, from_steps, named, nth, power_cut


def charge(at: float, key: str, card: str = "plain", amount: int = 100) -> Call:
    return call(at, "orders", "ChargeCard", key=key, card=card, amount=amount)


schedule = named(from_steps)

SCHEDULES = (
    schedule(
        "no faults",
        "The gateway reports the bank's answer.",
        charge(5, "k1"),
        charge(100, "k2", "declining"),
        charge(200, "k3", amount=-40),
    ),
    schedule(
        "a charge is repeated",
        "A repeat must get the first outcome, both before and after a restart.",
        charge(5, "k1"),
        charge(5, "k2", "final", -40),
        charge(6, "k1"),
        charge(200, "k1"),
        crash(300, "gateway"),
        charge(400, "k3"),
        charge(400, "k1"),
        charge(400, "k2", "final", -40),
    ),
    schedule(
        "the bank decides later",
        "A pending charge is neither a success nor a failure, and its notice arrives twice.",
        charge(5, "k1", "slow"),
        charge(5, "k2", "slow-declining"),
        delay=2_000,
    ),
    schedule(
        "the bank is silent",
        "Only an enquiry reveals the outcome, and it must be repeated while the charge is pending.",
        charge(5, "k1", "silent"),
        charge(5, "k2", "silent-declining"),
        charge(5, "k3", "silent-slow", -40),
        delay=1_000,
    ),
    schedule(
        "an instruction arrives after the enquiry",
        "The bank closes the reference, so the gateway can report a failure.",
        charge(5, "k1", "late"),
        delay=1_000,
    ),
    schedule(
        "an instruction is slow, but within the patience",
        "An early enquiry would close a charge that the bank was about to execute.",
        charge(5, "k1", "late"),
        patience=800,
        delay=700,
    ),
    schedule(
        "the first instruction is lost",
        "The gateway must resend it before it enquires.",
        charge(5, "k1"),
        (nth("gateway", "bank", "Instruction"), Drop()),
        heal_at=100 * MS,
    ),
    schedule(
        "the bank's replies are lost for a long time",
        "Silence never proves a failure.",
        charge(5, "k1"),
        charge(5, "k2", amount=-40),
        cut(0, "bank", "gateway", 6_000),
    ),
    schedule(
        "the gateway crashes after its instruction",
        "The reference must be durable before the bank hears of it.",
        charge(5, "k1"),
        charge(5, "k2", "slow"),
        cut(0, "bank", "gateway", 100),
        power_cut("gateway", "send", "Instruction", 3),
        charge(150, "k3"),
        heal_at=500 * MS,
    ),
    schedule(
        "the gateway crashes before its reply",
        "The outcome must be the same after the restart.",
        charge(5, "k1"),
        power_cut("gateway", "send", "Charged"),
        charge(50, "k2", "declining"),
        heal_at=500 * MS,
    ),
    schedule(
        "a pending status arrives after the final one",
        "A final state must never be overwritten.",
        charge(5, "k1", "slow"),
        (nth("bank", "gateway", "Status"), Delay(700 * MS)),
        charge(800, "k1", "slow"),
        heal_at=900 * MS,
    ),
    schedule(
        "instructions are held up, and all messages are duplicated",
        "Instructions and enquiries reach the bank together.",
        charge(5, "k1"),
        charge(400, "k2"),
        clog(0, "gateway", "bank", 600),
        noise=Noise(seed=1, delay=(1 * MS, 10 * MS), duplicate=1.0),
    ),
)
