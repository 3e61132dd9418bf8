"""Generates the inputs of ``tests/programs/stream_exercises.py``, and computes the answers in plain Python."""

import json
from collections import Counter, defaultdict
from decimal import Decimal
from random import Random

START = 1_900_000_000


def taxi(count):
    """Return rides and fares that are up to a minute out of order. Some rides lack their end."""
    random, rides, fares = Random(1), [], []
    for ride in range(count // 3):
        start, driver = START + 20 * ride, f"driver-{random.randrange(40)}"
        places = {
            name: [random.uniform(-74.1, -73.7), random.uniform(40.4, 41)]
            for name in ("from", "to")
        }
        fields = {"ride": ride, "driver": driver, **places}
        rides.append({"time": start, "is_start": True, **fields})
        if random.random() < 0.95:
            duration = random.choice([10, 600, 7190, 7200, 7201, 7230, 9000])
            rides.append({"time": start + duration, "is_start": False, **fields})
        fares.append(
            {
                "time": start,
                "ride": ride,
                "driver": driver,
                "tip": Decimal(random.randrange(900)) / 100,
            }
        )
    for events in (rides, fares):
        events.sort(key=lambda event: event["time"] + random.randrange(61))
    return rides, fares


def transactions(count):
    random = Random(2)
    amounts = [0.5, 0.99, 1, 30, 500, 900]
    return [
        {
            "id": n,
            "time": START + 10 * n,
            "account": random.randrange(6),
            "amount": random.choice(amounts),
        }
        for n in range(count)
    ]


def nexmark(count):
    """Return one person, three auctions and 46 bids for each 50 events. Times are in milliseconds."""
    random, events = Random(3), []
    for n in range(count):
        epoch, place = divmod(n, 50)
        time = START * 1000 + 20 * n
        if place == 0:
            state = random.choice(["OR", "ID", "CA", "WA", "AZ"])
            event = {"kind": "person", "id": epoch, "name": f"person-{epoch}", "state": state}
        elif place < 4:
            seller = random.choice([epoch // 20 * 20, epoch + random.randint(-9, 3)])
            event = {"kind": "auction", "id": 3 * epoch + place - 1, "seller": seller}
            event |= {
                "category": random.randint(10, 12),
                "expires": time + 1000 * random.randint(1, 9),
            }
        else:
            auction = 3 * epoch + 2 - random.randrange(20)
            event = {"kind": "bid", "auction": auction, "price": random.randrange(100, 999)}
        events.append({"time": time, **event})
    return events


def write_inputs(directory, count):
    rides, fares = taxi(count)
    for name, events in (
        ("rides", rides),
        ("transactions", transactions(count)),
        ("nexmark", nexmark(count)),
    ):
        (directory / name).write_text("".join(json.dumps(event) + "\n" for event in events))
    rows = [fares[0].keys(), *(fare.values() for fare in fares)]
    (directory / "fares").write_text("".join(",".join(map(str, row)) + "\n" for row in rows))


def taxi_answers(count):
    rides, fares = taxi(count)
    starts = {ride["ride"]: ride for ride in rides if ride["is_start"]}
    ends = {ride["ride"]: ride["time"] for ride in rides if not ride["is_start"]}
    tips = defaultdict(Counter)
    for fare in fares:
        tips[fare["time"] // 3600 * 3600 + 3600][fare["driver"]] += fare["tip"]
    return {
        "ride_cleansing": [
            ride
            for ride in rides
            if all(
                -74.05 < lon < -73.7 and 40.5 < lat < 41 for lon, lat in (ride["from"], ride["to"])
            )
        ],
        "rides_and_fares": [
            (fare["ride"], starts[fare["ride"]]["driver"], fare["tip"]) for fare in fares
        ],
        "hourly_tips": [
            (end, *max((tip, driver) for driver, tip in drivers.items()))
            for end, drivers in tips.items()
        ],
        "long_rides": [
            n for n, ride in starts.items() if ends.get(n, 2 * START) - ride["time"] > 7200
        ],
    }


def fraud_answers(count):
    previous, alerts = {}, []
    for each in transactions(count):
        last = previous.get(each["account"])
        if (
            last
            and last["amount"] < 1
            and each["amount"] > 500
            and each["time"] - last["time"] <= 60
        ):
            alerts.append(each["id"])
        previous[each["account"]] = each
    return {"fraud": alerts}


def nexmark_answers(count):
    events = nexmark(count)
    persons, auctions = (
        {e["id"]: e for e in events if e["kind"] == kind} for kind in ("person", "auction")
    )
    bids = [event for event in events if event["kind"] == "bid"]
    prices, counts, highest = Counter(), defaultdict(Counter), Counter()
    for bid in bids:
        auction = auctions.get(bid["auction"])
        if auction and auction["time"] <= bid["time"] <= auction["expires"]:
            prices[auction["id"]] = max(prices[auction["id"]], bid["price"])
        for step in range(1, 6):
            counts[(bid["time"] // 2000 + step) * 2][bid["auction"]] += 1
        highest[bid["time"] // 10_000] = max(highest[bid["time"] // 10_000], bid["price"])
    by_category, by_seller, averages = defaultdict(list), defaultdict(list), []
    for number in sorted(prices, key=lambda number: (auctions[number]["expires"], str(number))):
        by_category[auctions[number]["category"]].append(prices[number])
        own = by_seller[auctions[number]["seller"]]
        own.append(prices[number])
        averages.append((auctions[number]["seller"], sum(own[-10:]) / len(own[-10:])))
    sold = [
        (persons[each["seller"]], each) for each in auctions.values() if each["seller"] in persons
    ]
    hot = []
    for end, own in counts.items():
        hot += [(end, auction, n) for auction, n in own.items() if n == max(own.values())]
    return {
        "q0": bids,
        "q1": [(bid["auction"], bid["price"] * Decimal("0.908")) for bid in bids],
        "q2": [(bid["auction"], bid["price"]) for bid in bids if bid["auction"] % 7 == 0],
        "q3": [
            (p["name"], a["id"])
            for p, a in sold
            if p["state"] in ("OR", "ID", "CA") and a["category"] == 10
        ],
        "q4": [(category, sum(own) / len(own)) for category, own in by_category.items()],
        "q5": hot,
        "q6": averages,
        "q7": [bid for bid in bids if bid["price"] == highest[bid["time"] // 10_000]],
        "q8": {
            (p["name"], p["time"] // 10_000 * 10)
            for p, a in sold
            if p["time"] // 10_000 == a["time"] // 10_000
        },
    }


def answer(name, count):
    answers = (
        nexmark_answers if name[0] == "q" else fraud_answers if name == "fraud" else taxi_answers
    )
    return Counter(json.dumps(each, default=str) for each in answers(count)[name])
