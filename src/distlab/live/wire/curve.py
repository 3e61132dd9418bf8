"""CURVE authentication, for sockets that other machines can reach.

Each run has one key pair, which every process receives over its inherited channel and never on a command line. It
serves as both the server key and the client key. A ZAP handler at each bound socket accepts only clients with
that key.

A server that does not consult a ZAP handler accepts every client that knows its public key. The handler must
therefore run before the first bind, and each server names a ZAP domain: without one, libzmq consults the handler only
for backward compatibility. The handler must name the same domain, because pyzmq's ``"*"`` covers only the empty one.
"""

from __future__ import annotations

from ipaddress import ip_address
from typing import Any, Final

import zmq

from distlab.live.wire.child_protocol import TransportConfig

_DOMAIN: Final = "distlab"


class _Members:
    """Credentials provider for ``ThreadAuthenticator``: accepts the run's key."""

    def __init__(self, public_key: bytes) -> None:
        self._key = public_key

    def callback(self, domain: str, key: bytes) -> bool:
        return key == self._key


class Authenticator:
    """The ZAP handler of one process. It does nothing if the run does not use CURVE."""

    def __init__(self, context: zmq.Context[zmq.Socket[bytes]], config: TransportConfig) -> None:
        self._authenticator: Any = None
        if config.public_key:
            from zmq.auth.thread import (
                ThreadAuthenticator,
            )  # imported lazily, because asyncio takes 40 ms

            self._authenticator = ThreadAuthenticator(context)
            self._authenticator.start()
            self._authenticator.configure_curve_callback(
                domain=_DOMAIN, credentials_provider=_Members(config.public_key)
            )

    def close(self) -> None:
        if self._authenticator is not None:
            self._authenticator.stop()


def secure(socket: zmq.Socket[bytes], config: TransportConfig, server: bool) -> None:
    """Set a socket's CURVE keys, if the run has any."""
    if config.public_key:
        socket.curve_publickey = config.public_key
        socket.curve_secretkey = config.secret_key
        if server:
            socket.curve_server = True
            socket.zap_domain = _DOMAIN.encode()
        else:
            socket.curve_serverkey = config.public_key


def new_keys() -> tuple[bytes, bytes]:
    """Generate a key pair, and return the public and the secret key."""
    return zmq.curve_keypair()


def is_local(host: str) -> bool:
    """Return whether only this machine can reach a socket that is bound to ``host``."""
    try:
        return ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"
