"""A reader and a writer for the subset of EDN that Jepsen histories use. The input is untrusted.

The reader is not recursive, so deep nesting cannot overflow the stack, and every error names a line. It supports
nil, booleans, integers, decimals, strings, characters, keywords, symbols, vectors, lists, sets, maps, comments,
``#_`` and tagged elements. Tags are ignored, so ``#jepsen.history.Op{...}`` is read as a map. It also supports
these forms from Clojure's printer: ``#object[Socket 0x1f "closed"]``, ratios, ``##Inf``, ``#"regex"``, ``#'var``
and ``#:ns{...}``.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterator
from fractions import Fraction
from typing import Any

from distlab.core.errors import ScenarioError

DEEPEST = 64
"""The maximum nesting depth. A recorded operation needs about five levels."""


class BadHistory(ScenarioError):
    """A history file is malformed. The message gives the line and the reason."""

    def __init__(self, line: int, why: str) -> None:
        super().__init__(f"line {line}: {why}" if line else why)
        self.line = line


class Keyword(str):
    """An EDN keyword such as ``:ok``. It compares equal to the string ``"ok"``."""

    __slots__ = ()


class Symbol(str):
    """An EDN symbol, that is, an unquoted name."""

    __slots__ = ()


class Map(dict[Any, Any]):
    """A hashable EDN map. It must not be modified after it has been parsed."""

    line = 0
    """Line on which the map began."""

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(frozenset(self.items()))


class Unreadable:
    """The placeholder for a value that is properly delimited, but has no exact equivalent in Python."""

    def __init__(self, error: BadHistory) -> None:
        self.error = error

    def __repr__(self) -> str:
        return "..."


def require_readable(form: Any) -> None:
    """Raise :class:`BadHistory` if ``form`` is or contains an :class:`Unreadable`."""
    if isinstance(form, Unreadable):
        raise form.error
    if isinstance(form, dict | tuple | frozenset):
        for item in form.items() if isinstance(form, dict) else form:
            require_readable(item)


_PASSED_OVER = re.compile(r"(?:[\s,]+|;[^\n]*)*+")
_TOKEN = re.compile(
    r"""(?: [\s,]+ | ;[^\n]* )*+
    (?: (?P<atom> [^\s,;"()\[\]{}\\\#][^\s,;"()\[\]{}]* )
    | (?P<opaque> \#"(?:[^"\\]|\\.)*" | \#[\#'][^\s,;"()\[\]{}]+ | \#<[^\n>]*> )
    | (?P<string> "(?:[^"\\]|\\.)*" )
    | (?P<open> \#\{ | [(\[{] )
    | (?P<close> [)\]}] )
    | (?P<discard> \#_ )
    | (?P<tag> \#[A-Za-z:][^\s,;"()\[\]{}]* )
    | (?P<char> \\(?:[^\s,;"()\[\]{}]+|.) )
    | (?P<end> \Z )
    )""",
    re.VERBOSE | re.DOTALL,
)
_INTEGER = re.compile(r"[+-]?\d+N?")
_HEX = re.compile(r"[+-]?0[xX][0-9a-fA-F]+")
_RATIO = re.compile(r"[+-]?\d+/[1-9]\d*")
_DECIMAL = re.compile(r"[+-]?\d+(\.\d*)?([eE][+-]?\d+)?M?")
_CLOSES = {"(": ")", "[": "]", "{": "}", "#{": "}"}
_ESCAPE = re.compile(r"\\(u[0-9a-fA-F]{4}|.)", re.DOTALL)
_ESCAPED = {"n": "\n", "t": "\t", "r": "\r", "b": "\b", "f": "\f", '"': '"', "\\": "\\", "/": "/"}
_CHARACTERS = {
    "newline": "\n",
    "space": " ",
    "tab": "\t",
    "return": "\r",
    "formfeed": "\f",
    "backspace": "\b",
}
_NAMED = {"nil": None, "true": True, "false": False}
_Frame = tuple[str, int, list[Any]]
"""An open bracket or a prefix that awaits a value, with its line and the values so far."""
_EQUAL = 'distlab does not distinguish 1 from 1.0 or true, nor :a from "a"'


def read_edn(text: str, *, is_lenient: bool = False) -> Iterator[tuple[int, Any]]:
    """Yield each top-level EDN value with the line on which it begins. Raise :class:`BadHistory` for invalid input.

    Vectors and lists become tuples, sets become frozensets and maps become :class:`Map`, so all values are
    hashable. With ``is_lenient``, a value such as ``#{1 true}`` or ``1e999`` becomes an :class:`Unreadable`.
    """
    frames: list[_Frame] = []
    line, counted, at = 1, 0, 0
    begins = 1
    # Also caches keywords, because a history repeats the same few many times.
    named: dict[str, Any] = dict(_NAMED)
    while at < len(text):
        match = _TOKEN.match(text, at)
        if match is None:
            at = _PASSED_OVER.match(text, at).end()  # type: ignore[union-attr]
            raise BadHistory(_line(text, at), f"cannot read {text[at : at + 20]!r}")
        kind = match.lastgroup or ""
        token, at = match.group(kind), match.end()
        if kind == "end":
            break
        line += text.count("\n", counted, match.start(kind))
        counted = match.start(kind)
        if not frames:
            begins = line
        if kind in ("open", "discard", "tag"):
            if len(frames) >= DEEPEST:
                raise BadHistory(line, f"nested more than {DEEPEST} deep")
            frames.append((token if kind == "open" else f"#{kind}", line, []))
            continue
        closed = _closed(frames, token, line) if kind == "close" else None
        try:
            if closed is not None:
                form = _collection(*closed, line)
            elif token in named:
                form = named[token]
            else:
                form = _atom(kind, token, line)
                if type(form) is Keyword:
                    named[token] = form
        except BadHistory as error:
            if not is_lenient:
                raise
            form = Unreadable(error.with_traceback(None))
        is_form = True
        while frames and frames[-1][0] in ("#tag", "#discard"):
            is_form = is_form and frames.pop()[0] == "#tag"
            if not is_form:
                break
        if not is_form:
            continue
        if frames:
            frames[-1][2].append(form)
        else:
            yield begins, form
    if frames:
        bracket, opened, _ = frames[-1]
        raise BadHistory(opened, f"{bracket.lstrip('#') or bracket} is not closed before the end")


def _line(text: str, at: int) -> int:
    return text.count("\n", 0, at) + 1


def _closed(frames: list[_Frame], token: str, line: int) -> _Frame:
    """Pop and return the innermost frame, which the closing bracket ``token`` completes."""
    if not frames:
        raise BadHistory(line, f"{token} closes nothing")
    if _CLOSES.get(bracket := frames[-1][0]) != token:
        raise BadHistory(line, f"{token} does not close {bracket}")
    return frames.pop()


def _collection(bracket: str, opened: int, forms: list[Any], line: int) -> Any:
    if bracket in ("(", "["):
        return tuple(forms)
    if bracket == "#{":
        members = frozenset(forms)
        if len(members) != len(forms):
            raise BadHistory(line, f"a set with an element twice ({_EQUAL})")
        return members
    if len(forms) % 2:
        raise BadHistory(line, "a map with a key and no value")
    pairs = Map(zip(forms[::2], forms[1::2], strict=True))
    if len(pairs) != len(forms) // 2:
        raise BadHistory(line, f"a map with a key twice ({_EQUAL})")
    pairs.line = opened
    return pairs


def _atom(kind: str, token: str, line: int) -> Any:
    if kind == "string":
        return _ESCAPE.sub(lambda match: _unescaped(match.group(1), line), token[1:-1])
    if kind == "char":
        name = token[1:]
        if re.fullmatch("u[0-9a-fA-F]{4}", name):
            return _unescaped(name, line)
        if len(name) > 1 and name not in _CHARACTERS:
            raise BadHistory(line, f"no such character: {token[:20]!r}")
        return _CHARACTERS.get(name, name)
    if token[0] == ":" and len(token) > 1:
        return Keyword(token[1:])
    if token[0].isdigit() or (token[0] in "+-" and token[1:2].isdigit()):
        return _number(token, line)
    return Symbol(token)


def _number(token: str, line: int) -> int | float | Fraction:
    try:
        if _INTEGER.fullmatch(token):
            return int(token.rstrip("N"))
        if _HEX.fullmatch(token):
            return int(token, 16)
        if _RATIO.fullmatch(token):
            return Fraction(token)
        if _DECIMAL.fullmatch(token) and math.isfinite(number := float(token.rstrip("M"))):
            return number
    except ValueError:  # the number exceeds Python's limit on digits
        pass
    raise BadHistory(line, f"cannot read the number {token[:20]}")


def _unescaped(code: str, line: int) -> str:
    if code[0] == "u" and len(code) == 5:
        return chr(int(code[1:], 16))
    if code not in _ESCAPED:
        raise BadHistory(line, f"cannot read \\{code} in a string")
    return _ESCAPED[code]


def write_edn(form: Any) -> str:
    """Return ``form`` as one line of EDN. Raise ``ScenarioError`` if EDN cannot represent it."""
    match form:
        case None:
            return "nil"
        case True | False:
            return "true" if form else "false"
        case Keyword():
            return f":{form}"
        case Symbol():
            return str(form)
        case str():
            return '"' + form.translate(_TO_ESCAPE) + '"'
        case int() | Fraction():
            return str(form)
        case float() if math.isfinite(form):
            return repr(form)
        case tuple() | list():
            return "[" + " ".join(map(write_edn, form)) + "]"
        case frozenset() | set():
            return "#{" + " ".join(sorted(map(write_edn, form))) + "}"
        case dict():
            pairs = (f"{write_edn(key)} {write_edn(value)}" for key, value in form.items())
            return "{" + ", ".join(pairs) + "}"
    raise ScenarioError(f"{form!r} cannot be written as EDN")


_TO_ESCAPE = str.maketrans({"\\": "\\\\", '"': '\\"', "\n": "\\n", "\r": "\\r", "\t": "\\t"})
