"""The key-value state machine that the Raft servers of part 2D replicate. This file is provided."""

from __future__ import annotations

from labs.lab2_log.quorum import AddServer, Append, Cas, Get, Put, RemoveServer

RELEASED = "\0released"
"""A reserved key for systems that keep a log under the keys "0", "1", "2" and so on, as lab 6 does.

A ``Put`` of a value that starts with the number n also deletes the numbered keys below n.
"""


def execute(
    items: dict[str, str], operation: Put | Get | Append | Cas | AddServer | RemoveServer
) -> str | None:
    """Apply ``operation`` to ``items`` in place and return its result, which depends only on the two arguments.

    Membership changes (``AddServer`` and ``RemoveServer``) do not affect the store and return None.
    """
    match operation:
        case Put(key, value):
            items[key] = value
            if key == RELEASED:
                _delete_numbered_keys(items, below=int(value.partition(" ")[0]))
        case Get(key):
            return items.get(key)
        case Append(key, text):
            items[key] = items.get(key, "") + text
        case Cas(key, old, new):
            found = items.get(key)
            if found == old:
                items[key] = new
            return found
    return None


def _delete_numbered_keys(items: dict[str, str], below: int) -> None:
    for key in [key for key in items if key.isdecimal() and int(key) < below]:
        del items[key]
