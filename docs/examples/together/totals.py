"""Sums each shop's orders, slowly."""

import json
import time


def map(line):
    time.sleep(0.005)  # this gives you time to kill a process
    order = json.loads(line)
    yield order["shop"], order["cents"]


def reduce(shop, cents):
    yield shop, sum(cents)
