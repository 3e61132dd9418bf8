"""Event-time windows: assigning records to windows, firing the windows, and deleting them (part 5B2).

A window *fires*, or emits its contents, when the watermark reaches its last timestamp. The operator then keeps it
for the allowed lateness. A record that arrives during that time is added, and the window fires again with all of
its contents. After that, the window *expires* and is deleted.

A record is added to each of its windows that has not expired. If there is no such window, the record is *late*
and goes to a side output, so no record is dropped silently.

Session windows have no fixed bounds. Each record starts a window as long as the session gap, and overlapping
windows are merged. A record is late only if the merged session has expired.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from labs.lab5_streaming.eventtime import Due, Window, WindowBase
from labs.lab5_streaming.stream import Key


def tumbling(time: int, size: int, offset: int = 0) -> Window:
    """Return the tumbling window that contains ``time``. Windows start at ``offset`` plus a multiple of ``size``."""
    # BEGIN SOLUTION 5B2: round the time down to the start of its window; timestamps may be negative
    start = time - (time - offset) % size
    return Window(start, start + size)
    # END SOLUTION


def sliding(time: int, size: int, slide: int, offset: int = 0) -> list[Window]:
    """Return all sliding windows of length ``size`` that contain ``time``, latest first.

    Windows start at ``offset`` plus a multiple of ``slide``.
    """
    # BEGIN SOLUTION 5B2: find the latest window that starts at or before the time, then step back by slide
    latest = time - (time - offset) % slide
    return [Window(start, start + size) for start in range(latest, time - size, -slide)]
    # END SOLUTION


def merged(windows: list[Window]) -> list[Window]:
    """Return ``windows`` sorted, with overlapping windows merged. [10, 20) overlaps [19, 22) but not [20, 30)."""
    # BEGIN SOLUTION 5B2: sort the windows, and merge each one into its predecessor if they overlap
    result: list[Window] = []
    for window in sorted(windows):
        if result and window.start < result[-1].end:
            result[-1] = Window(result[-1].start, max(result[-1].end, window.end))
        else:
            result.append(window)
    return result
    # END SOLUTION


@dataclass
class WindowOperator(WindowBase):
    """An operator that collects the IDs of the records in each window, separately for each key."""

    # BEGIN SOLUTION 5B2: declare the contents of the windows
    contents: dict[Key, dict[Window, list[Any]]] = field(default_factory=dict)
    """The IDs of the records in each window, by key and then by window."""
    # END SOLUTION

    def on_record(self, context: Any, key: Key, time: int, value: Any) -> None:
        """Add a record to its unexpired windows. If there is none, emit ``late_record`` on the side output "late"."""
        # BEGIN SOLUTION 5B2: add value[0] to each unexpired window, and set timers to fire and to delete the window
        if self.kind == "session":
            windows = [self.merge_session(context, key, Window(time, time + self.size))]
        elif self.kind == "sliding":
            windows = sliding(time, self.size, self.slide, self.offset)
        else:
            windows = [tumbling(time, self.size, self.offset)]
        windows = [w for w in windows if w.last + self.lateness > context.watermark]
        for window in windows:
            self.contents.setdefault(key, {}).setdefault(window, []).append(value[0])
            if window.last <= context.watermark:
                # The window is already complete but within its allowed lateness, so it fires again.
                self.fire(context, key, window)
            else:
                context.timers.set(Due(window.last, key, f"fire {window.start}"))
            context.timers.set(Due(window.last + self.lateness, key, f"forget {window.start}"))
        if not windows:
            context.emit(self.late_record(key, time, value), "late")
        # END SOLUTION

    def on_timer(self, context: Any, due: Due) -> None:
        """Handle a timer that ``on_record`` has set, by firing or deleting a window."""
        # BEGIN SOLUTION 5B2: find the timer's window; emit self.result(...) or delete the window
        action, start = due.namespace.split()
        last = due.time if action == "fire" else due.time - self.lateness
        window = Window(int(start), last + 1)
        if action == "fire":
            self.fire(context, due.key, window)
        else:
            del self.contents[due.key][window]
            if not self.contents[due.key]:
                del self.contents[due.key]
        # END SOLUTION

    def windows(self) -> int:
        # BEGIN SOLUTION 5B2: count the windows that have state, over all keys
        return sum(map(len, self.contents.values()))
        # END SOLUTION

    # BEGIN SOLUTION 5B2: add any helpers that you need
    def fire(self, context: Any, key: Key, window: Window) -> None:
        """Emit all contents of ``window`` for ``key``."""
        context.emit(self.result(key, window, self.contents[key][window]))

    def merge_session(self, context: Any, key: Key, new_window: Window) -> Window:
        """Merge ``new_window`` with the key's overlapping sessions, delete their timers, and return the result."""
        sessions = self.contents.get(key, {})
        session = next(
            w for w in merged([*sessions, new_window]) if w.start <= new_window.start < w.end
        )
        overlapping = [w for w in sessions if session.start <= w.start and w.end <= session.end]
        if overlapping and overlapping != [session]:
            # Copying the first list would take quadratic time over a long session.
            ids = sessions.pop(overlapping[0])
            for window in overlapping[1:]:
                ids += sessions.pop(window)
            sessions[session] = ids
            for window in overlapping:
                # Otherwise, a session that no longer exists would fire.
                context.timers.delete(Due(window.last, key, f"fire {window.start}"))
                context.timers.delete(
                    Due(window.last + self.lateness, key, f"forget {window.start}")
                )
        return session

    # END SOLUTION
