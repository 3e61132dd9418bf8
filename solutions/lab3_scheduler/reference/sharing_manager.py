"""Your ResourceManager of part 3A with your scheduler of part 3B in it: what a live run has. Given.

Ugly, and why: your manager.py names its scheduler itself, and here another one is put under that name. In your own
cluster you would write ``from labs.lab3_scheduler.fair import FairScheduler`` there, and be done.
"""

from __future__ import annotations

from labs.lab3_scheduler import manager
from labs.lab3_scheduler.fair import FairScheduler


class SharingManager(manager.ResourceManager):
    """Shares the cluster among queues, by weight."""


manager.FifoScheduler = FairScheduler  # type: ignore[attr-defined,assignment]
