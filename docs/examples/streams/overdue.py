"""Reports each order that is not shipped within an hour."""

from datetime import datetime, timedelta

from distlab.streams import read_csv, read_lines

orders = read_csv(name="orders", time="time")
shipments = read_lines(
    name="log",
    pattern=r"(?P<at>.+) shipped order=(?P<order>\d+)",
    time=lambda line: datetime.strptime(line["at"], "%d/%b/%Y:%H:%M:%S %z"),
)


def on_order(order, state):
    state.value = order["item"]
    state.set_timer(timedelta(hours=1))


def on_shipment(shipment, state):
    state.value = None


def on_timer(time, state):
    if state.value:
        yield {"overdue": state.value, "since": time}
    state.value = None


job = (
    orders.key_by(lambda order: order["order"])
    .connect(shipments.key_by(lambda shipment: shipment["order"]))
    .process(on_order, on_shipment, on_timer=on_timer)
)
