"""A chain that runs your source and your sink (part 5E). There is nothing to write here."""

from __future__ import annotations

from labs.lab5_streaming.chain import Chain


class Pipeline(Chain):
    """Hosts one chain."""
