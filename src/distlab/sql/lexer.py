"""Divides SQL into tokens, as far as is needed to find statements, their first words and their parameters."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from itertools import count, islice
from typing import Final, NamedTuple

from distlab.sql.errors import Aborted

NESTED_COMMENT: Final = "nested"
_TOKEN: Final = re.compile(
    r"""(?P<space> \s+ | --[^\r\n]* )
      | (?P<comment> /\* )
      | (?P<quoted> [Ee]'(?:[^'\\]++|\\.|'')*+' | '[^']*+' | "[^"]*+" | `[^`]*+`
                  | (?P<tag>\$(?:[^\W\d]\w*)?\$) .*? (?P=tag) )
      | (?P<unclosed> (?: [Ee]?' | ["`] | \$(?:[^\W\d]\w*)?\$ ) .* )
      | (?P<word> \w[\w$]* )
      | (?P<other> \?\? | . )""",
    re.VERBOSE | re.DOTALL,
)
_SQLITE_TOKEN: Final = re.compile(
    r"""(?P<space> \s+ | --[^\n]* | /\* .*? \*/ )
      | (?P<quoted> '[^']*+' | "[^"]*+" | `[^`]*+` | \[[^]]*+] )
      | (?P<unclosed> (?: ['"`\[] | /\* ) .* )
      | (?P<parameter> \?\d* | [:@$]\w+ )
      | (?P<word> \w[\w$]* )
      | (?P<other> . )""",
    re.VERBOSE | re.DOTALL,
)
_COMMENT_MARK: Final = re.compile(r"/\*|\*/")
ENDING_VERBS: Final = ("COMMIT", "ROLLBACK", "PREPARE TRANSACTION")
_REMEMBERED: Final = 16
"""Programs repeat their statements, but each may have several megabytes."""
_SYNONYMS: Final = {"ABORT": "ROLLBACK", "END": "COMMIT", "START": "BEGIN"}


class Token(NamedTuple):
    kind: str
    text: str
    start: int


def tokens(sql: str, start: int = 0, is_sqlite: bool = False) -> Iterator[Token]:
    """Yield all but spaces and plain comments. An unclosed quote or comment extends to the end."""
    pattern = _SQLITE_TOKEN if is_sqlite else _TOKEN
    while found := pattern.match(sql, start):
        start = found.end()
        if found.lastgroup == "comment":
            start = _end_of_comment(sql, start)
            text = sql[found.start() : start or None]
            is_nested = "/*" in text[2:-2]
            if is_nested or not start:
                yield Token(NESTED_COMMENT if is_nested else "unclosed", text, found.start())
            if not start:
                return
        elif found.lastgroup != "space":
            yield Token(str(found.lastgroup), found[0], found.start())


def _end_of_comment(sql: str, start: int) -> int:
    """Return 0 if the comment has no end. Comments nest, as in PostgreSQL."""
    depth = 1
    for mark in _COMMENT_MARK.finditer(sql, start):
        depth += 1 if mark[0] == "/*" else -1
        if not depth:
            return mark.end()
    return 0


def first_words(sql: str, most: int, is_sqlite: bool = False) -> list[str]:
    # Both databases skip empty statements, so ";COMMIT" is a single one.
    words = (
        text.upper()
        for kind, text, _ in tokens(sql, 0, is_sqlite)
        if text != ";" and kind != NESTED_COMMENT
    )
    return list(islice(words, most))


@lru_cache(_REMEMBERED)
def verb_of(sql: str, is_sqlite: bool = False) -> str:
    """Return the statement's first word in its usual spelling, with a second one where that changes the meaning."""
    word = "".join(first_words(sql, 1, is_sqlite))
    if word == "ROLLBACK" and "TO" in first_words(sql, 3, is_sqlite):
        return "ROLLBACK TO"
    if word == "PREPARE" and "TRANSACTION" in first_words(sql, 2):
        return "PREPARE TRANSACTION"
    return _SYNONYMS.get(word, word)


def is_transaction_control(sql: str) -> bool:
    return verb_of(sql) in (*ENDING_VERBS, "BEGIN", "SAVEPOINT", "RELEASE", "ROLLBACK TO")


def is_session_setting(sql: str) -> bool:
    match first_words(sql, 2):
        case ["SET" | "RESET", scope]:
            return scope not in ("LOCAL", "TRANSACTION", "CONSTRAINTS")
    return False


@lru_cache(_REMEMBERED)
def with_numbered_parameters(sql: str, given: int) -> str:
    """Replace each ``?`` with PostgreSQL's ``$1``, ``$2`` and so on, and ``??`` with its operator ``?``."""
    numbers = count(1)
    pieces = []
    copied = 0
    for _, text, start in tokens(sql):
        if text in ("?", "??"):
            pieces += [sql[copied:start], f" ${next(numbers)} " if text == "?" else "?"]
            copied = start + len(text)
    if (wanted := next(numbers) - 1) != given:  # the server would ignore extra values
        raise Aborted(f"each parameter needs one ?, but the statement has {wanted} for {given}")
    return "".join([*pieces, sql[copied:]])
