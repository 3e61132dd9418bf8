"""The grader adds this class to your worker in the runs of part 1B, until you have written part 1C. Given."""

from __future__ import annotations

from distlab.core import Node
from labs.lab1_mapreduce.protocol import Gone


class Worker(Node):
    """A mixin that replaces the only stub of part 1C which a run without failures can reach."""

    def on_gone(self, gone: Gone) -> None:
        """Ignore the reply. No output is lost in part 1B, so it answers a late duplicate from a finished job."""
