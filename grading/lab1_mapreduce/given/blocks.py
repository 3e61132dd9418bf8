"""The file format of sorted runs, which is also used to transfer them. This file is provided.

A *group* is a key with the list of its values. A *run* is a file of groups with distinct keys in ascending order.
A run consists of blocks, each of which is a length followed by one MessagePack value. A reader holds one block in
memory at a time. Each block is encoded and decoded with a single call, because per-record work in Python is slow.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from itertools import chain, islice
from typing import Any

import msgspec
from msgspec import Struct

from distlab.core import Disk

Group = tuple[bytes, list[Any]]
"""A key and its values. A value is None, a number, bytes, a string, or a list, tuple, set or dict of these."""

_LENGTH = 4


class Block(Struct, frozen=True, array_like=True):
    """Consecutive groups of a run, stored as parallel lists of keys and values."""

    keys: list[bytes]
    values: list[list[Any]]


# distlab.core.codec is not used here because it limits sizes, and a single group can be arbitrarily large.
_encode = msgspec.msgpack.Encoder().encode
_SCALARS = {type(None), bool, int, float, str, bytes}
_TAGGED = (tuple, set, frozenset, Counter)
"""The types that MessagePack would turn into lists or dicts. A type's index is its extension code."""


def _is_plain(lists: Iterable[Iterable[Any]]) -> bool:
    """Return whether these lists hold only scalars and other such lists, usually without a Python-level loop."""
    types = set(map(type, chain.from_iterable(lists))) - _SCALARS
    if types == {list}:
        return _is_plain([each for each in chain.from_iterable(lists) if type(each) is list])
    return not types


def _tagged(value: Any) -> Any:
    plain: Any
    if isinstance(value, dict):
        plain = {_checked(key): _tagged(each) for key, each in value.items()}
    elif isinstance(value, (list, *_TAGGED)):
        plain = [*map(_tagged, value)]
    else:
        return _checked(value)
    for code, cls in enumerate(_TAGGED):
        if isinstance(value, cls):
            return msgspec.msgpack.Ext(code, _encode(plain))
    return plain


def _checked(value: Any) -> Any:
    if isinstance(value, tuple):
        return tuple(map(_checked, value))
    if type(value) not in _SCALARS and msgspec.msgpack.decode(_encode(value)) != value:
        raise TypeError(f"a {type(value).__name__} would reach reduce as another type: convert it")
    return value


def _untagged(code: int, items: memoryview) -> Any:
    return _TAGGED[code](msgspec.msgpack.decode(items, ext_hook=_untagged))


_decode = msgspec.msgpack.Decoder(Block, ext_hook=_untagged).decode


def write_run(disk: Disk, path: str, groups: Iterable[Group], block_size: int) -> Iterator[None]:
    """Append ``groups`` to the run at ``path`` in the given order, and yield after each block.

    The file is created even if there are no groups. If the groups are similar in size, each block has about
    ``block_size`` bytes. Every block has at least one group.
    """
    groups = iter(groups)
    return _write_blocks(
        disk, path, lambda count: tuple(zip(*islice(groups, count), strict=True)), block_size
    )


def write_columns(
    disk: Disk, path: str, keys: list[bytes], values: list[list[Any]], block_size: int
) -> Iterator[None]:
    """Append groups like ``write_run``, but take them as parallel lists, which avoids one Python operation per
    group.
    """
    at = 0

    def taken(count: int) -> tuple[Any, ...]:
        nonlocal at
        at += count
        return (keys[at - count : at], values[at - count : at]) if at - count < len(keys) else ()

    return _write_blocks(disk, path, taken, block_size)


def _write_blocks(
    disk: Disk, path: str, take: Callable[[int], tuple[Any, ...]], block_size: int
) -> Iterator[None]:
    """Append one block for each (keys, values) pair that ``take(count)`` returns, until it returns an empty tuple."""
    disk.append(path, b"")
    count = 16
    while columns := take(count):
        keys, values = columns
        if not _is_plain(values):
            values = [[*map(_tagged, each)] for each in values]
        body = _encode((keys, values))  # This tuple has the same encoding as a Block.
        disk.append(path, len(body).to_bytes(_LENGTH, "little") + body)
        count = max(1, min(count * block_size // len(body), 4 * count))
        yield


def read_blocks(disk: Disk, path: str) -> Iterator[Block]:
    """Yield the blocks of the run at ``path``, reading one at a time."""
    start, size = 0, disk.size(path)
    while start < size:
        length = int.from_bytes(disk.read(path, start, _LENGTH), "little")
        yield _decode(disk.read(path, start + _LENGTH, length))
        start += _LENGTH + length


def read_groups(disk: Disk, path: str) -> Iterator[Group]:
    """Yield the groups of the run at ``path``, one at a time."""
    for block in read_blocks(disk, path):
        yield from zip(block.keys, block.values, strict=True)
