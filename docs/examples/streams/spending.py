"""Adds up each card's shopping trips, and reports those that set a new record."""

from datetime import timedelta
from decimal import Decimal

from distlab.streams import read_csv, session


def new_records(trip, highest):
    if trip.value > highest.value:
        highest.value = trip.value
        yield {"card": trip.key, "day": trip.start.date(), "spent": trip.value}


job = (
    read_csv(time="time", types={"amount": Decimal})
    .key_by(lambda payment: payment["card"])
    .window(session(gap=timedelta(minutes=30)))
    .sum(lambda payment: payment["amount"])
    .process(new_records, initial=0)
)
