"""Watch over the program's loops where Python has no interval timers, as in a browser.

Each jump back in the program's own code is reported by Python (``sys.monitoring``, 3.12 and newer), which takes an
exception as the answer. Other code is reported once, and no more.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from types import CodeType
from typing import Any

_MONITORING: Any = getattr(sys, "monitoring", None)

_TOOL = 4
"""Number under which Python knows this watch; 0 to 3 and 5 belong to debuggers, profilers and the like."""

_EVERY = 1024
"""Jumps between two looks at the clock."""


class LoopWatch:
    """Calls ``look`` now and then with the code below ``places`` that loops. What it raises is raised in the loop."""

    def __init__(self, places: tuple[str, ...], look: Callable[[CodeType], None]) -> None:
        self._places = places
        self._look = look
        self.jumps = 0

    def start(self) -> None:
        watch = _MONITORING
        watch.use_tool_id(_TOOL, "distlab")
        watch.register_callback(_TOOL, watch.events.JUMP, self._jumped)
        watch.set_events(_TOOL, watch.events.JUMP)

    def stop(self) -> None:
        watch = _MONITORING
        watch.set_events(_TOOL, 0)
        watch.register_callback(_TOOL, watch.events.JUMP, None)
        watch.free_tool_id(_TOOL)

    def _jumped(self, code: CodeType, place: int, to: int) -> object:
        if not code.co_filename.startswith(self._places):
            return _MONITORING.DISABLE
        self.jumps += 1
        if self.jumps % _EVERY == 0:
            self._look(code)
        return None
