"""Guesses what the bytes of a frame mean. Nothing is unpickled, because that would run the program's code."""

from __future__ import annotations

import contextlib
import json
import pickletools
import re
from collections.abc import Collection
from itertools import groupby
from operator import itemgetter

import msgspec

from distlab.trace.labels import cut, printable, written

LONGEST = 120
MOST_EXAMINED = 1 << 16
LONGEST_HEADER = 32
LONGEST_DETAILED = 240
_HTTP_HEAD = re.compile(
    rb"(?:([A-Z]+ \S+) HTTP/1\.[01]|HTTP/1\.[01] (\d+[ \w]*))\r\n(?:.+\r\n)*\r\n"
)


def decoded(data: bytes) -> str:
    return cut(_whole(data), LONGEST)


def detailed(data: bytes, disputed: Collection[str]) -> str:
    """Decode a message for a story. If it is long, its lists keep only the items with a disputed value."""
    text = _whole(data)
    if len(text) > LONGEST:
        with contextlib.suppress(RecursionError):
            if (value := json_in(data)) is not None:
                text = _as_json(_abridged(value, disputed))
            elif call := _xml_rpc_in(data):
                text = _as_call(call[0], _abridged(call[1], disputed))
    return cut(text, LONGEST_DETAILED)


def json_in(data: bytes) -> object:
    """Return the JSON list or object, which may follow its length or an HTTP head. Return None if there is none."""
    data = _body(data)
    for start in (0, 2, 4, 8):
        if data[start : start + 1] in (b"{", b"[") and len(data) <= MOST_EXAMINED:
            with contextlib.suppress(ValueError, RecursionError, msgspec.DecodeError):
                if not start or b"\0" in data[:start]:
                    return msgspec.json.decode(data[start:])
    return None


def _body(data: bytes) -> bytes:
    return data[head.end() :] if (head := _HTTP_HEAD.match(data)) else data


def _xml_rpc_in(data: bytes) -> tuple[str, list[object]] | None:
    """Return the method and the arguments. A declaration could define entities that expand without bound."""
    data = _body(data)
    if not data.startswith(b"<?xml") or b"<!" in data or len(data) > MOST_EXAMINED:
        return None
    from xmlrpc.client import Fault, loads

    try:
        values, method = loads(data.decode(), use_builtin_types=True)
    except Fault as fault:
        return "fault", [fault.faultString]
    except Exception:  # the parser has no one error for a malformed document
        return None
    return method or "result", list(values)


def _abridged(value: object, disputed: Collection[str], depth: int = 0) -> object:
    if isinstance(value, dict):
        return {key: _abridged(item, disputed, depth + 1) for key, item in value.items()}
    if not isinstance(value, list):
        return value
    items = [_abridged(item, disputed, depth + 1) for item in value]
    if not depth or len(_as_json(items)) <= LONGEST // 2:
        return items
    is_kept = [any(_as_json(one) in _as_json(item) for one in disputed) for item in items]
    is_kept[-1] |= not any(is_kept)
    shown: list[object] = []
    for keeps, pairs in groupby(zip(is_kept, items, strict=True), key=itemgetter(0)):
        run = [item for _, item in pairs]
        shown += run if keeps else [f"({len(run)} more)"]
    return shown


def _as_json(value: object) -> str:
    return printable(json.dumps(value, ensure_ascii=False, default=repr, skipkeys=True))


def _as_call(method: str, values: object) -> str:
    return f"{printable(method)}({_as_json(values)[1:-1]})"


def _structured(data: bytes) -> str:
    if call := _xml_rpc_in(data):
        return _as_call(*call)
    if head := _HTTP_HEAD.match(data):
        body = data[head.end() :]
        line = printable((head[1] or head[2]).decode())
        return f"HTTP {line} {_whole(body) if body else ''}".rstrip()
    is_framed = data.endswith(b"\n") or data[:1] not in b"{["
    return _as_json(value) if is_framed and (value := json_in(data)) is not None else ""


def _whole(data: bytes) -> str:
    if len(data) <= MOST_EXAMINED:
        for read in (_structured, _text, _number, _pickled, _packed):
            with contextlib.suppress(ValueError, RecursionError):
                if text := read(data):
                    return text
    return f"0x{data.hex()}" if len(data) <= 8 else f"0x{data[:4].hex()}... ({len(data):,} bytes)"


def _text(data: bytes) -> str:
    text = data.decode()
    if text.startswith(("{", "[", '"')) and text.isprintable():
        return text
    return repr(text) if "".join(text.split()).isprintable() else ""


def _number(data: bytes) -> str:
    """Sequence numbers are usually small, and in network byte order."""
    return str(int.from_bytes(data)) if len(data) in (4, 8) and not any(data[:-2]) else ""


def _pickled(data: bytes) -> str:
    if b"\0" in data[:2] or data[2:5] == b"\0\0\x80":  # its length comes first
        data = data[4:]
    if not (data.startswith(b"\x80") and data.endswith(b".")):
        return ""
    constants = {"NONE": None, "NEWTRUE": True, "NEWFALSE": False}
    values = []
    for opcode, argument, _ in pickletools.genops(data):
        is_literal = argument is not None and opcode.stack_after and "GET" not in opcode.name
        if is_literal or opcode.name in constants:
            values.append(written(constants.get(opcode.name, argument)))
    return f"pickle({', '.join(values)})"


def _packed(data: bytes) -> str:
    """Find a MessagePack list, map or byte string, which may follow a header such as a request's ID."""
    for start in range(min(LONGEST_HEADER, len(data) - 3)):
        with contextlib.suppress(ValueError, msgspec.DecodeError):
            value = msgspec.msgpack.decode(data[start:])
            if isinstance(value, list | dict | bytes):
                return "..." * bool(start) + _brief(value)
    return ""


def _brief(value: object) -> str:
    """Binary IDs would fill the line, and their first bytes tell them apart."""
    text = written(value, _brief)
    if isinstance(value, bytes) and len(value) > 8 and text.startswith("0x"):
        return f"0x{value[:4].hex()}..."
    return text
