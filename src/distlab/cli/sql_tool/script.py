"""Divides a script into SQL statements and backslash commands."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from distlab.sql.lexer import tokens

_COMMAND = re.compile(r"[^\r\n;]*")
_LINE_END = re.compile(r"\r*\n|\r")
_WITH_A_BODY = {"TRIGGER", "FUNCTION", "PROCEDURE"}


class Statement(NamedTuple):
    line: int
    text: str
    is_complete: bool


def statements(script: str) -> Iterator[Statement]:
    """Yield the script's statements. Only the last one can be incomplete."""
    line = 1
    start = end = 0
    while first := next(tokens(script, end), None):
        line += len(_LINE_END.findall(script, start, first.start))
        start = first.start
        if first.text == "\\" and (command := _COMMAND.match(script, start)):
            end = command.end()
        elif not (end := _end_of_statement(script, start)):
            yield Statement(line, script[start:], False)
            return
        if first.text != ";":
            yield Statement(line, script[start:end], True)


def _end_of_statement(script: str, start: int) -> int:
    """Return the position after the statement's semicolon, or 0 if it has none."""
    words: list[str] = []
    parentheses = 0
    is_in_body = False
    for token in tokens(script, start):
        word = token.text.upper()
        if word == ";" and parentheses <= 0 and (not is_in_body or words[-2:] == [";", "END"]):
            return token.start + 1
        if word == "\\":  # a mistake, which the prompt should report at once
            return len(script)
        parentheses += (word == "(") - (word == ")")
        if word == "BEGIN" and not parentheses and words[:1] == ["CREATE"]:
            is_in_body = not _WITH_A_BODY.isdisjoint(words[:4])
        words.append(word)
    return 0
