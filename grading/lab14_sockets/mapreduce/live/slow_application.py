"""The user's application for the worker that a live run kills. Its first map announces itself, and takes a while."""

import importlib
import sys
import time

_users = importlib.import_module("mr_users_app")
reduce, partition = _users.reduce, _users.partition


def map(name: str, text: str) -> object:  # noqa: A001
    files = importlib.import_module("mr_files").Files(sys.argv[-1])
    if not files.names("victim"):
        files.append("victim", name)
        time.sleep(1.5)
    return _users.map(name, text)
