"""Known bugs of part 12D."""

from __future__ import annotations

from distlab.grade.mutants import Mutants
from labs.lab12_pipeline.audit import _problem, audit, reduce_prices
from labs.lab12_pipeline.events import Order, Rule, parse

mutant = Mutants("D")


@mutant("EO-S9", replaces="audit:reduce_prices")
def relies_on_the_order_of_the_values(key, values):
    """Each order gets the price of the last rule before it in the list, which is not sorted by time."""
    price, lines = 0, []
    for event in map(parse, values):
        if isinstance(event, Rule):
            price = event.price
        elif isinstance(event, Order):
            lines.append(f"{event.user} {event.time} {event.quantity * price}")
    return lines


@mutant("EO-S9", replaces="audit:reduce_prices")
def merges_equal_orders(key, values):
    """The values go through a set, so two orders with the same fields count once."""
    return reduce_prices(key, sorted(set(values)))


@mutant("EO-S8", replaces="audit:audit")
def compares_sets(batch, sink, open_from):
    """The sink's rows go through a set, which hides the duplicates that the audit is meant to find."""
    return audit(batch, list(dict.fromkeys(sink)), open_from)


@mutant("EO-S8", replaces="audit:_problem")
def takes_zero_for_absent(wanted, amounts):
    """A total of zero is taken for a total that the batch result lacks."""
    return _problem(wanted or None, amounts)


@mutant("EO-S9", replaces="audit:reduce_prices")
def ignores_a_price_of_zero(key, values):
    """A rule with the price 0 is taken for no rule, so the price before it stays in force."""
    return reduce_prices(key, [line for line in values if getattr(parse(line), "price", 1)])


@mutant("EO-S8", replaces="audit:_problem")
def accepts_rows_that_add_up(wanted, amounts):
    """The sink's amounts are added up before the comparison, so several rows pass if their sum is right."""
    return None if amounts and wanted and sum(amounts) == wanted else _problem(wanted, amounts)
