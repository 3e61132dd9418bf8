"""The rules for replies to clients."""

from __future__ import annotations

from collections.abc import Iterator

from distlab.grade.narrator import listed
from distlab.trace import Event
from grading.lab2_log.quorum.facts import Wrong
from grading.lab2_log.quorum.judges.rules.knowledge import Knowledge
from labs.lab2_log.quorum import Get, Reply


def _check_reply(server: Knowledge, event: Event) -> Iterator[Wrong]:
    logs, key = server.logs, (event.what.session, event.what.seq)
    successor = logs.first_requests.get((key[0], key[1] + 1))
    if key not in logs.first_requests or (successor and successor[0] < event.id):
        return  # the client has moved on, so it ignores this reply
    (asked_in, operation), index = logs.first_requests[key], logs.first_indexes.get(key)
    replied, events = f"Server {server.name} replied to {operation!r}", (asked_in, event.id)
    if index is not None or not isinstance(operation, Get):
        if not server.may_know_committed(index or len(logs.facts.placed) + 1):
            reason = f"{replied} before it could know that the command was committed."
            yield Wrong("reply", reason, events, "no reply yet", "a reply")
        return
    term = server.led_term
    log = logs.of_leader.get(term, ())
    confirmed = [peer for peer, sent in server.newest_replies[term].items() if sent > asked_in]
    if log is None or server.has_unknown_log or server.may_be_alone():
        return
    if not server.is_quorum(confirmed, log, 0):
        reason = (
            f"{replied}, although no majority had confirmed its leadership since the read began. A newer leader "
            "may have committed writes."
        )
        got = f"only {listed(sorted([server.name, *confirmed]))}"
        yield Wrong("reply", reason, events, "a confirmation by a majority", got)
    elif not server.committed_in(term):
        reason = f"{replied} before an entry of its term was committed, so it may lack writes of earlier leaders."
        yield Wrong("reply", reason, events, "no reply yet", "a reply")


CHECKS = {Reply: _check_reply}
