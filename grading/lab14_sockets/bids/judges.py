"""The judges of part 14D."""

from itertools import permutations

from distlab.check import Verdict, broken, kept, never
from distlab.core import MS, SECOND
from distlab.faults import Clog, Cut, Delay, Drop, Partition
from distlab.grade.facts import ids, ms
from distlab.grade.lab import Run, all_of
from distlab.trace import Kind
from grading.lab14_sockets.shared.facts import Message, answers, exchanges, received, sent, stalled
from grading.lab14_sockets.shared.judges import sends_only

GRACE = 500 * MS

is_well_formed = all_of(
    sends_only("auction", "notary", {"id": "x7", "item": "lamp", "amount": 20}),
    sends_only("auction", "client", {"accepted": True, "highest": 20}),
)


def names_a_winner(run: Run) -> Verdict:
    """SK-S6: ``highest`` is the bid itself, or else an accepted one that is at least as high."""
    winners = [bid for bid, reply in exchanges(run, "auction") if not reply or reply["accepted"]]
    for bid, reply in answers(run, "auction"):
        named = {"item": bid["item"], "amount": reply["highest"]}
        if reply["accepted"]:
            is_right = bid.body == named
            expected = "the bid's own amount"
        else:
            exists = any(each.body == named and each.time <= reply.time for each in winners)
            is_right = exists and reply["highest"] >= bid["amount"]
            expected = f"an accepted bid of at least {bid['amount']}"
        if not is_right:
            reason = f'The auction answered {bid} with {reply}, but "highest" must be {expected}.'
            return broken(reason, bid.event.id, reply.event.id)
    return kept()


def only_rises(run: Run) -> Verdict:
    """SK-S6. Bids that overlap in time may be decided in either order."""
    for (old_bid, old), (bid, new) in permutations(answers(run, "auction"), 2):
        if old_bid["item"] != bid["item"]:
            continue
        if old["accepted"] and old.body == new.body:
            reason = f"The auction accepted two bids of {bid['amount']} for the {bid['item']}."
            return broken(reason, *ids(old_bid.event, bid.event, old.event, new.event))
        if old.time < bid.time and new["highest"] < old["highest"]:
            reason = f"The highest bid for the {bid['item']} fell from {old['highest']} to {new['highest']}."
            return broken(reason, old.event.id, bid.event.id, new.event.id)
    return kept()


def has_receipts(run: Run) -> Verdict:
    """SK-S7. This includes refusals, which also tell a bidder that some bid stands."""
    count = len(run.cluster.with_role("notary"))
    receipts = received(run, "auction", "notary")
    for bid, reply in answers(run, "auction"):
        signed = {}
        for receipt in receipts:
            is_same = receipt["item"] == bid["item"] and receipt["amount"] == reply["highest"]
            if is_same and receipt.time <= reply.time:
                signed[receipt.event.peer] = receipt.event
        if 2 * len(signed) <= count:
            reason = (
                f"The auction replied {reply} with receipts for that amount "
                f"from only {len(signed)} of {count} notaries."
            )
            return broken(reason, *ids(bid.event, *signed.values(), reply.event))
    return kept()


def _well_notaries(run: Run) -> set[str]:
    """Return the notaries that no fault has struck, either directly or on a link."""
    struck: set[str] = set()
    link: tuple[str, ...] = ()
    for event in run.trace.of(Kind.SEND, Kind.FAULT):
        if event.kind == Kind.SEND:
            link = (event.node, event.peer)
        elif isinstance(event.what, Drop | Delay):  # It follows the message that it strikes.
            struck.update(link)
        elif isinstance(event.what, Clog | Cut):
            struck.update((event.what.source, event.what.to))
        elif isinstance(event.what, Partition):
            struck.update(*event.what.groups)
        else:
            struck.add(event.node)
    if "*" in struck:
        return set()
    return {notary for notary in run.cluster.with_role("notary") if notary not in struck}


def is_prompt(run: Run) -> Verdict:
    """SK-L4: neither other bids nor a faulty minority hold a bid up."""
    if 2 * len(_well_notaries(run)) <= len(run.cluster.with_role("notary")):
        return kept()
    for bid, reply in exchanges(run, "auction"):
        waited = (reply.time if reply else run.time) - bid.time
        if waited > SECOND + stalled(run):
            reason = f"The bid {bid} waited too long, although a majority of the notaries was well."
            return never(reason, bid.event.id, expected="at most 1000 ms", got=ms(waited))
    return kept()


def _earliest_call(run: Run, record: Message) -> int:
    """Return the earliest time at which the program may have given this message to ZeroMQ."""
    heard_at = {}  # when each class of packet last came from this notary
    for event in run.trace.of(Kind.DELIVER):
        if event.peer == record.event.peer and event.time <= record.time:
            heard_at[type(event.what).__name__] = event.time
    if heard_at.get("Window") == record.time:  # It waited for room in a full connection.
        return 0
    if heard_at.get("Accept") != record.time:
        return record.time
    # After the end of a connection, it waited for ZeroMQ to reconnect.
    if heard_at.keys() & {"Close", "Hangup", "Reset", "Expiry"}:
        return 0
    # It waited for a new socket's connection, and so is no older than that.
    end = record.event.what.end
    return next(e.time for e in run.trace.of(Kind.SEND) if getattr(e.what, "end", None) == end)


def stops_retrying(run: Run) -> Verdict:
    """SK-C3. A design may record one bid on behalf of another, so any open bid for the item is an excuse."""
    bids = exchanges(run, "auction")
    for record in sent(run, "auction", "notary"):
        replies = [
            reply
            for bid, reply in bids
            if bid["item"] == record["item"] and bid.time <= record.time
        ]
        if not replies:
            return broken(
                f"The auction sent {record}, but nobody had bid for that.", record.event.id
            )
        if not all(replies):
            continue
        last = max(filter(None, replies), key=lambda reply: reply.time)
        deadline = last.time + GRACE + stalled(run)
        if record.time > deadline and _earliest_call(run, record) > deadline:
            reason = (
                f"The auction sent a record to {record.event.peer} {ms(record.time - last.time)} "
                f"after it had answered every bid for the {record['item']}."
            )
            return broken(reason, last.event.id, record.event.id)
    return kept()
