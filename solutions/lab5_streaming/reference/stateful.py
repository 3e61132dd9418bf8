"""A task whose operator has a state that outlives it (part 5C). There is nothing to write here."""

from __future__ import annotations

from labs.lab5_streaming.savepoints import Life
from labs.lab5_streaming.timed import TimedTask


class StatefulTask(Life, TimedTask):  # pyright: ignore[reportIncompatibleVariableOverride]
    """Hosts one subtask in one life of its job."""
