"""Well-known streaming exercises, written as a user would write them.

They are the four exercises of Apache Flink's training, its fraud detection walkthrough (in event time), and queries
0 to 8 of Nexmark (P. Tucker and others, 2002). ``tests/cli/stream_exercise_answers.py`` has their data and answers.
"""

from collections import deque
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from operator import itemgetter

from distlab.streams import read_csv, read_jsonl, sliding, tumbling

rides = read_jsonl(name="rides", time="time", max_delay=60)
fares = read_csv(name="fares", time="time", max_delay=60, types={"ride": int, "tip": Decimal})


def is_in_new_york(lon, lat):
    return -74.05 < lon < -73.7 and 40.5 < lat < 41


ride_cleansing = rides.filter(
    lambda ride: is_in_new_york(*ride["from"]) and is_in_new_york(*ride["to"])
)


def meet(side):
    def on_value(value, state):
        state.value[side] = value
        if len(state.value) == 2:
            yield state.key, state.value["ride"]["driver"], state.value["fare"]["tip"]
            state.value = None

    return on_value


rides_and_fares = (
    rides.filter(itemgetter("is_start"))
    .key_by(itemgetter("ride"))
    .connect(fares.key_by(itemgetter("ride")))
    .process(meet("ride"), meet("fare"), {})
)

hourly_tips = (
    fares.key_by(itemgetter("driver"))
    .window(tumbling(3600))
    .sum(itemgetter("tip"))
    .key_by(lambda tips: "all")
    .window(tumbling(3600))
    .apply(lambda drivers: max((tips.value, tips.key) for tips in drivers))
    .map(lambda hour: (int(hour.end.timestamp()), *hour.value))
)

LONG = timedelta(hours=2)


def on_ride(ride, state):
    """The end may arrive before the start, or never."""
    state.value[ride["is_start"]] = state.time
    if len(state.value) == 2:
        start, end = state.value[True], state.value[False]
        state.delete_timer(start + LONG)
        state.value = None
        if end - start > LONG:
            yield state.key
    elif ride["is_start"]:
        state.set_timer(LONG)


def on_long_ride(time, state):
    state.value = None
    yield state.key


long_rides = rides.key_by(itemgetter("ride")).process(on_ride, {}, on_timer=on_long_ride)


def on_transaction(transaction, state):
    """The state is the time at which the previous transaction, if it was small, stops being suspicious."""
    if state.value:
        if transaction["amount"] > 500:
            yield transaction["id"]
        state.delete_timer(state.value)
        state.value = None
    if transaction["amount"] < 1:
        state.value = state.time + timedelta(minutes=1)
        state.set_timer(state.value)


def forget(time, state):
    state.value = None


fraud = (
    read_jsonl(name="transactions", time="time")
    .key_by(itemgetter("account"))
    .process(on_transaction, on_timer=forget)
)

events = read_jsonl(name="nexmark", time="time")
persons, auctions, bids = (
    events.filter(lambda event, kind=kind: event["kind"] == kind)
    for kind in ("person", "auction", "bid")
)
q0 = bids
q1 = bids.map(lambda bid: (bid["auction"], bid["price"] * Decimal("0.908")))
q2 = bids.filter(lambda bid: bid["auction"] % 7 == 0).map(itemgetter("auction", "price"))


def on_seller(person, state):
    state.value["name"] = person["name"]
    for auction in state.value.pop("waiting", ()):
        yield person["name"], auction


def on_item(auction, state):
    if "name" in state.value:
        yield state.value["name"], auction["id"]
    else:
        state.value.setdefault("waiting", []).append(auction["id"])


q3 = (
    persons.filter(lambda person: person["state"] in ("OR", "ID", "CA"))
    .key_by(itemgetter("id"))
    .connect(
        auctions.filter(lambda auction: auction["category"] == 10).key_by(itemgetter("seller"))
    )
    .process(on_seller, on_item, {})
)


def on_auction(auction, state):
    state.value = auction, 0
    state.set_timer(datetime.fromtimestamp(auction["expires"] / 1000, UTC))


def on_bid(bid, state):
    if state.value:
        state.value = state.value[0], max(state.value[1], bid["price"])


def on_expiry(time, state):
    auction, price = state.value
    state.value = None
    if price:
        yield auction | {"price": price}


sales = (
    auctions.key_by(itemgetter("id"))
    .connect(bids.key_by(itemgetter("auction")))
    .process(on_auction, on_bid, on_timer=on_expiry)
)
q4 = (
    sales.key_by(itemgetter("category"))
    .map(lambda sale: (sale["category"], sale["price"], 1))
    .reduce(lambda a, b: (a[0], a[1] + b[1], a[2] + b[2]), final=True)
    .map(lambda totals: (totals[0], totals[1] / totals[2]))
)


def hottest(counts):
    most = max(count.value for count in counts)
    return [(count.key, most) for count in counts if count.value == most]


q5 = (
    bids.key_by(itemgetter("auction"))
    .window(sliding(10, 2))
    .count()
    .key_by(lambda count: count.end)
    .window(tumbling(2))
    .apply(hottest)
    .flat_map(lambda window: [(int(window.end.timestamp()), *each) for each in window.value])
)


def recent_average(sale, state):
    state.value.append(sale["price"])
    yield state.key, sum(state.value) / len(state.value)


q6 = sales.key_by(itemgetter("seller")).process(recent_average, deque(maxlen=10))

# Each window's highest price is joined with that window's bids.
highest = bids.map(itemgetter("price")).key_by(lambda price: "all").window(tumbling(10)).reduce(max)
q7 = (
    bids.key_by(itemgetter("price"))
    .interval_join(highest.key_by(lambda window: window.value), 0, 9.999999)
    .map(lambda pair: pair[0])
)
q8 = (
    persons.key_by(itemgetter("id"))
    .co_group(auctions.key_by(itemgetter("seller")), tumbling(10))
    .filter(lambda window: all(window.value))
    .map(lambda window: (window.value[0][0]["name"], int(window.start.timestamp())))
)
