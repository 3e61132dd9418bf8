"""The resource that a lock protects: it refuses holders of the past (part D1; "sequencers" in Chubby).

No lock can stop a holder that was paused, or whose message is late. The resource can: once it has served a token, it
refuses every smaller one. It must remember that through a crash.
"""

from __future__ import annotations

from msgspec import Struct

from distlab.core import Address, Node
from labs.lab6_coordination.programs import Use, Used

# BEGIN SOLUTION 6D1: your file, and its records
FILE = "tokens"


class Served(Struct, frozen=True):
    """A token that is greater than all before it."""

    token: int


# END SOLUTION


class Fence(Node):
    """Accepts a use unless it has accepted a greater token."""

    # BEGIN SOLUTION 6D1: declare your state
    newest: int | None
    # END SOLUTION

    def on_start(self) -> None:
        # BEGIN SOLUTION 6D1: recover your state
        self.newest = max((one.token for one in self.disk.recover(FILE, Served)), default=None)
        # END SOLUTION

    def on_use(self, use: Use, holder: Address) -> None:
        """Answer with ``Used``."""
        # BEGIN SOLUTION 6D1: accept a use, or refuse it
        if self.newest is None or use.token > self.newest:
            self.newest = use.token
            self._save(use.token)
        self.send(holder, Used(use.token, use.step, use.token == self.newest))
        # END SOLUTION

    # BEGIN SOLUTION 6D1: your own helpers
    def _save(self, token: int) -> None:
        self.disk.append(FILE, Served(token))
        self.disk.sync(FILE, "/")

    # END SOLUTION
