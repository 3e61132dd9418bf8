"""Random scenarios of part 11C: the requests of part A on all kinds of cards, sometimes during a short peak."""

from __future__ import annotations

from random import Random

from msgspec.structs import replace

from distlab.grade.scenario import Scenario
from grading.lab11_payments.bank.generate import card
from grading.lab11_payments.escrow.generate import requests
from grading.lab11_payments.ledger.generate import END, with_faults
from grading.lab11_payments.peak.schedules import load


def generate(random: Random) -> Scenario:
    write_time = random.choice([10, 10, 20])
    rate, seconds = random.choice([900, 1_500]) / write_time, random.choice([0, 0, 0.3])
    peak = load(random.randrange(END - 300), (rate, seconds))
    calls = sorted([*requests(random, ["", "", card(random)]), *peak], key=lambda call: call.at)
    services = ["orders", "dispatcher", "accounts", "gateway", "bank", "loyalty"]
    targets = ["dispatcher", "dispatcher", "dispatcher", "accounts", *services]
    scenario = with_faults(random, calls, ["shop", *services], targets)
    if random.random() < 0.1:  # Only runs without faults limit the use of BUSY.
        scenario = Scenario(scenario.calls)
    return replace(scenario, shape={"write_time": write_time, "buyers": len(peak)})
