"""Keeps a Raft member that has lost its disk out of elections until it has caught up.

Such a member could vote twice in a term, or elect a candidate that lacks an entry which the member had helped to
commit. So all members restart, and the others elect a leader among themselves. Together they have every committed
entry, and so has that leader. Once the member has an entry of the leader's own term, it has all earlier ones too.

Import this module after lab 2 is loaded.
"""

from __future__ import annotations

from distlab.core import Message
from distlab.live import WHOLE, inventory_of
from labs.lab2_log.quorum import PreVote, PreVoteReply, RequestVote, Status, VoteReply
from labs.lab2_log.raft import Raft


def is_vote(message: Message) -> bool:
    """Return whether the message gives a vote, which a candidate gives to itself."""
    if isinstance(message, PreVoteReply | VoteReply):
        return message.granted
    return isinstance(message, PreVote | RequestVote)


def has_caught_up(status: Status) -> bool:
    return status.last_term == status.term > 0


def filter_votes(node: Raft, message: Message) -> Message | None:
    """Return the message, or None if the node must not send it. This also ends a rebuilding that is complete."""
    inventory = inventory_of(node)
    if not (inventory and inventory.rebuilding):
        return message
    if has_caught_up(Raft.probe(node)):
        inventory.end_rebuilding(WHOLE)
    return None if is_vote(message) else message
