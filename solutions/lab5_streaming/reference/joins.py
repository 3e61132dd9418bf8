"""Two joins: by time within a key, and with a broadcast table (part 5C2).

Rule: whatever waits for something is in the function's state, and has something that ends its waiting.

Theory. *By key*: both streams are dealt out by the same key, so that all that can belong together comes to one subtask.
Who comes first cannot know whether the other one will come: both sides wait in keyed state, for as long as event time
says that a partner may still come. *By partition*: one stream is small, and is sent to all. Each subtask keeps all of
it, in broadcast state, and what the other stream brings finds its partner at home: no key is needed, and none is hot.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from labs.lab5_streaming.functions import JoinBase, ServingBase
from labs.lab5_streaming.process import Here


@dataclass
class Join(JoinBase):
    """Joins orders with their payments, by customer."""

    def on_element(self, here: Here, value: Any) -> None:
        """An order (``here.side`` is 0) or a payment (1). Neither comes behind its watermark."""
        # BEGIN SOLUTION 5C2: who waits for it? and how long must it wait itself?
        orders, payments = here.map("orders"), here.map("payments")
        if here.side == 0:
            partners = [p for p, time in payments.items() if self.belongs(time, here.time)]
            for payment in partners:
                self.paid(here, value, int(payment))
            orders.put(value, [here.time, bool(partners)])
            here.set_timer(here.time + self.after, "order")
        else:
            for order, (time, _) in orders.items():
                if self.belongs(here.time, time):
                    self.paid(here, int(order), value)
                    orders.put(order, [time, True])
            payments.put(value, here.time)
            here.set_timer(here.time + self.before, "payment")
        # END SOLUTION

    def on_due(self, here: Here, what: str) -> None:
        """A timer that you have set."""
        # BEGIN SOLUTION 5C2: whose time is over?
        orders, payments = here.map("orders"), here.map("payments")
        if what == "order":
            for order, (time, is_paid) in orders.items():
                if time + self.after == here.time:
                    orders.remove(order)
                    if not is_paid:
                        self.unpaid(here, int(order))
        else:
            for payment, time in payments.items():
                if time + self.before == here.time:
                    payments.remove(payment)
        # END SOLUTION

    # BEGIN SOLUTION 5C2: your helpers
    def belongs(self, payment: int, order: int) -> bool:
        """By their times."""
        return order - self.before <= payment <= order + self.after

    # END SOLUTION


@dataclass
class Serving(ServingBase):
    """Joins requests with the latest model, which is broadcast to all subtasks."""

    def on_broadcast(self, here: Here, value: Any) -> None:
        """A model, or its withdrawal. Two subtasks may hear of two versions in different orders."""
        # BEGIN SOLUTION 5C2: the newest version counts; who has waited for it?
        model, version, factor = value
        models, waiting = here.shared("models"), here.split("waiting")
        if version > models.get(model, [0])[0]:
            models[model] = [version, factor]
            for request in [request for request in waiting if request[1] == model]:
                waiting.remove(request)
                self.on_element(here, request)
        # END SOLUTION

    def on_element(self, here: Here, value: Any) -> None:
        """A request. If nobody has heard of its model yet, it waits until somebody has."""
        # BEGIN SOLUTION 5C2: answer, refuse, or wait
        request, model, x = value
        known = here.shared("models").get(model)
        if known is None:
            here.split("waiting").append(value)
        elif known[1] is None:
            self.refuse(here, request, known[0])
        else:
            self.answer(here, request, known[0], known[1] * x)
        # END SOLUTION
