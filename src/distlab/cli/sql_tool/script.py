"""Divides a script into SQL statements and backslash commands."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from itertools import pairwise
from typing import NamedTuple

from distlab.sql.lexer import NESTED_COMMENT, tokens

_COMMAND = re.compile(r"[^\r\n;]*")
_LINE_END = re.compile(r"\r*\n|\r")
_BEFORE_COMMAND = re.compile(r"[\s;]*+(\\|\Z)")
_REST_OF_LINE = re.compile(r"[ \t\r]*+(--.*)?\n")
_END_OF_DATA = re.compile(r"^\\\.[ \t\r]*+$", re.MULTILINE)
_BODY_ENDS = ([";", "END"], ["ATOMIC", "END"])


class Statement(NamedTuple):
    line: int
    text: str
    is_complete: bool
    copy_data: str | None = None
    """The lines after ``COPY ... FROM STDIN``, without the line that ends them."""


def statements(script: str, is_sqlite: Callable[[], bool] = lambda: False) -> Iterator[Statement]:
    """Yield the script's statements. Only the last one can be incomplete.

    The databases have different quotes and comments, so ``is_sqlite`` is called again for each statement.
    """
    line = 1
    start = end = 0
    while True:
        # A command must work while its database is down.
        in_sqlite = not _BEFORE_COMMAND.match(script, end) and is_sqlite()
        words = (one for one in tokens(script, end, in_sqlite) if one.kind != NESTED_COMMENT)
        if not (first := next(words, None)):
            return
        line += len(_LINE_END.findall(script, start, first.start))
        start = first.start
        if first.text == "\\" and (command := _COMMAND.match(script, start)):
            end = command.end()
        elif not (end := _end_of_statement(script, start, in_sqlite)):
            break
        text = script[start:end]
        data = None
        if reads_stdin(text) and (rest_of_line := _REST_OF_LINE.match(script, end)):
            if not (last := _END_OF_DATA.search(script, rest_of_line.end())):
                break
            data, end = script[rest_of_line.end() : last.start()], last.end()
        if first.text != ";":
            yield Statement(line, text, True, data)
    yield Statement(line, script[start:], False)


def reads_stdin(sql: str) -> bool:
    if sql[:4].upper() != "COPY":
        return False
    return ("FROM", "STDIN") in pairwise(token.text.upper() for token in tokens(sql))


def _end_of_statement(script: str, start: int, is_sqlite: bool) -> int:
    """Return the position after the statement's semicolon, or 0 if it has none."""
    words: list[str] = []
    parentheses = 0
    is_in_body = False
    for token in tokens(script, start, is_sqlite):
        word = token.text.upper()
        if word == ";" and parentheses <= 0 and (not is_in_body or words[-2:] in _BODY_ENDS):
            return token.start + 1
        if word == "\\":  # a mistake, which the prompt should report at once
            return len(script)
        parentheses += (word == "(") - (word == ")")
        words.append(word)
        if words[0] == "CREATE" and not parentheses:
            is_trigger = is_sqlite and word == "BEGIN" and "TRIGGER" in words[:3]
            is_in_body |= is_trigger or words[-2:] == ["BEGIN", "ATOMIC"]
    return 0
