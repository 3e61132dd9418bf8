"""Socket options. Those for lingering, keepalives and timeouts have an effect. The others are only stored."""

from __future__ import annotations

import errno
import operator
import socket
import struct
from typing import Any

from distlab.hosted.current import refuse
from distlab.hosted.descriptors import os_error
from distlab.hosted.machine import Limits
from distlab.hosted.sockets.kernel import BUFFER_SIZE, KernelSocket

Options = dict[tuple[int, int], bytes]

_INT = struct.Struct("i")
_LINGER = socket.SOL_SOCKET, socket.SO_LINGER
_TUNING = {
    socket.SOL_SOCKET: {
        **dict.fromkeys(("SO_REUSEADDR", "SO_REUSEPORT", "SO_KEEPALIVE", "SO_BROADCAST"), 0),
        **dict.fromkeys(("SO_RCVBUF", "SO_SNDBUF"), BUFFER_SIZE),
    },
    socket.IPPROTO_TCP: {
        **dict.fromkeys(("TCP_NODELAY", "TCP_CORK", "TCP_USER_TIMEOUT"), 0),
        **dict.fromkeys(("TCP_KEEPIDLE", "TCP_KEEPALIVE"), 7200),
        "TCP_KEEPINTVL": 75,
        "TCP_KEEPCNT": 9,
        "TCP_QUICKACK": 1,
    },
    socket.IPPROTO_IP: {"IP_TOS": 0, "IP_TTL": 64},
}
_DEFAULTS: Options = {_LINGER: bytes(8)} | {
    (level, getattr(socket, name)): _INT.pack(value)
    for level, values in _TUNING.items()
    for name, value in values.items()
    if hasattr(socket, name)
}
_LIMITS = {
    (level, getattr(socket, name)): field
    for level, name, field in (
        (socket.SOL_SOCKET, "SO_KEEPALIVE", "keeps_alive"),
        (socket.IPPROTO_TCP, "TCP_USER_TIMEOUT", "timeout_ms"),
        (socket.IPPROTO_TCP, "TCP_KEEPIDLE", "idle_s"),
        (socket.IPPROTO_TCP, "TCP_KEEPALIVE", "idle_s"),  # its name on macOS
        (socket.IPPROTO_TCP, "TCP_KEEPINTVL", "interval_s"),
        (socket.IPPROTO_TCP, "TCP_KEEPCNT", "probes"),
    )
    if hasattr(socket, name)
}


def is_known(level: int, option: int) -> bool:
    return (level, option) in _DEFAULTS


def set_option(kernel: KernelSocket, level: int, option: int, value: Any) -> None:
    store_option(kernel.options, level, option, value)
    kernel.apply_options()


def store_option(options: Options, level: int, option: int, value: Any) -> None:
    size = len(_default(level, option))
    is_number = hasattr(value, "__index__")
    data = _INT.pack(operator.index(value)) if is_number else bytes(memoryview(value))
    if len(data) < size:
        raise os_error(errno.EINVAL)
    options[level, option] = data[:size]


def get_option(kernel: KernelSocket, level: int, option: int, size: int) -> int | bytes:
    match level, option:
        case socket.SOL_SOCKET, socket.SO_ERROR:
            data = _INT.pack(kernel.take_error())
        case socket.SOL_SOCKET, socket.SO_TYPE:
            data = _INT.pack(kernel.kind)
        case socket.SOL_SOCKET, socket.SO_ACCEPTCONN:
            data = _INT.pack(kernel.is_listening)
        case _:
            data = kernel.options.get((level, option)) or _default(level, option)
    return data[:size] if size else int(_INT.unpack_from(data)[0])


def limits_of(options: Options) -> Limits:
    chosen = options.keys() & _LIMITS.keys()
    return Limits(**{_LIMITS[key]: _INT.unpack(options[key])[0] for key in chosen})


def resets_on_close(options: Options) -> bool:
    if _LINGER not in options:
        return False
    is_on, seconds = struct.unpack("ii", options[_LINGER])
    return bool(is_on and not seconds)


def _default(level: int, option: int) -> bytes:
    return _DEFAULTS.get((level, option)) or refuse("this socket option")
