"""Adds up the sales of each city."""

from decimal import Decimal


def map(line):
    city, amount = line.split(",")
    yield city, Decimal(amount)


def reduce(city, amounts):
    yield city, sum(amounts)


combine = reduce
