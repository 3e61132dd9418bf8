"""Operator state: the state of one subtask, and its redistribution when their number changes (part 5C1).

Rule: whatever a function is to know tomorrow is in here, its timers too. Nothing looks at a clock, and nothing sends.

Theory. There are four kinds of state, and what makes them four is what becomes of them in a rescale:

=============  =========================================================================================
keyed          goes where its key goes. Nobody moves keys one by one: there are 128 key groups, each of
               which is moved whole. A timer belongs to a key.
split          a list of items, any of which can be anywhere: dealt out evenly
union          a list of which everyone gets everything, and takes out what it needs
shared         broadcast state: the same everywhere, so that anybody's copy will do
=============  =========================================================================================

Shared state stays the same everywhere only because all subtasks are told the same, and do the same. An element comes to
one subtask: what it wrote there, the others would never hear of. So where an element is handled, shared state can only
be read.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from types import MappingProxyType
from typing import Any

from labs.lab5_streaming.eventtime import Due
from labs.lab5_streaming.partitioners import owner_of
from labs.lab5_streaming.process import Group, Saved, by_clock
from labs.lab5_streaming.stream import Key, key_group
from labs.lab5_streaming.timers import Timers


@dataclass
class StateStore:
    """The state of one subtask of an operator."""

    timers: Timers
    """Timers by event time, the task's own: due by the watermark."""
    alarms: Timers
    """Timers by processing time: due by the clock."""
    # BEGIN SOLUTION 5C1: what you remember
    cells: dict[int, dict[str, dict[Key, Any]]] = field(default_factory=dict)
    """Key group -> name -> key -> what it holds."""
    pending: dict[int, set[Due]] = field(default_factory=dict)
    """Key group -> the timers that are set."""
    lists: dict[bool, dict[str, list[Any]]] = field(default_factory=lambda: {False: {}, True: {}})
    """Whether it is a union -> name -> items."""
    maps: dict[str, dict[Key, Any]] = field(default_factory=dict)
    """Shared state: name -> entries."""
    # END SOLUTION

    # -- keyed ----------------------------------------------------------------------------------------

    def read(self, name: str, key: Key) -> Any:
        """What was written last; None if nothing was. Whoever changes it writes it again."""
        # BEGIN SOLUTION 5C1: look it up
        return self.cells.get(key_group(key), {}).get(name, {}).get(key)
        # END SOLUTION

    def write(self, name: str, key: Key, value: Any) -> None:
        """Keep this; None: forget it, and leave nothing behind."""
        # BEGIN SOLUTION 5C1: keep it, or forget it
        group = key_group(key)
        if value is not None:
            self.cells.setdefault(group, {}).setdefault(name, {})[key] = value
        else:
            self.cells.get(group, {}).get(name, {}).pop(key, None)
        # END SOLUTION

    # -- timers ---------------------------------------------------------------------------------------

    def set_timer(self, due: Due) -> None:
        """Set a timer, which is due in this incarnation or a later one. ``by_clock``: by processing time."""
        # BEGIN SOLUTION 5C1: set it, and remember it
        self.queue_of(due).set(due)
        self.pending.setdefault(key_group(due.key), set()).add(due)
        # END SOLUTION

    def delete_timer(self, due: Due) -> None:
        """Cancel a timer."""
        # BEGIN SOLUTION 5C1: take it back, and forget it
        self.queue_of(due).delete(due)
        self.fired(due)
        # END SOLUTION

    def fired(self, due: Due) -> None:
        """It was due, and is not set any more."""
        # BEGIN SOLUTION 5C1: forget it
        self.pending.get(key_group(due.key), set()).discard(due)
        # END SOLUTION

    # -- not keyed ------------------------------------------------------------------------------------

    def items(self, name: str, is_union: bool) -> list[Any]:
        """The list itself: what is changed in it is kept. It is empty at first."""
        # BEGIN SOLUTION 5C1: one list for each name, of each kind
        return self.lists[is_union].setdefault(name, [])
        # END SOLUTION

    def shared(self, name: str, may_write: bool) -> Mapping[Key, Any]:
        """The entries of that name. Who may not write, and tries, gets a ``TypeError``, or changes only a copy."""
        # BEGIN SOLUTION 5C1: the dict itself, or a view of it
        entries = self.maps.setdefault(name, {})
        return entries if may_write else MappingProxyType(entries)
        # END SOLUTION

    # -- from life to life ----------------------------------------------------------------------------

    def snapshot(self) -> Saved:
        """A snapshot of the state. It may share objects with the store: the task copies it before anything changes."""
        # BEGIN SOLUTION 5C1: group by group; and the rest
        groups = {
            group: Group(
                self.cells.get(group, {}), tuple(sorted(self.pending.get(group, ()), key=repr))
            )
            for group in sorted({*self.cells, *self.pending})
        }
        return Saved(groups, self.lists[False], self.lists[True], self.maps)
        # END SOLUTION

    def restore(self, saved: Saved) -> None:
        """Restore a snapshot into this new store, and set its timers."""
        # BEGIN SOLUTION 5C1: everything back in its place
        self.lists = {False: saved.split, True: saved.union}
        self.maps = saved.shared
        for number, group in saved.groups.items():
            self.cells[number] = group.cells
            for due in group.timers:
                self.set_timer(due)
        # END SOLUTION

    # BEGIN SOLUTION 5C1: your helpers
    def queue_of(self, due: Due) -> Timers:
        return self.alarms if by_clock(due) else self.timers

    # END SOLUTION


def redistribute(saved: Sequence[Saved], parallelism: int) -> list[Saved]:
    """What the subtasks of an operator had saved, in their order, for so many subtasks.

    A key group goes to its owner. Of each split list everyone gets the same number of items, or one more; of each union
    list, all items; and of shared state, a copy.
    """
    # BEGIN SOLUTION 5C1: who gets what?
    groups = {number: group for one in saved for number, group in one.groups.items()}
    split, union = gathered([one.split for one in saved]), gathered([one.union for one in saved])
    return [
        Saved(
            {n: group for n, group in groups.items() if owner_of(n, parallelism) == subtask},
            {name: items[subtask::parallelism] for name, items in split.items()},
            union,
            saved[0].shared,
        )
        for subtask in range(parallelism)
    ]
    # END SOLUTION


# BEGIN SOLUTION 5C1: your helpers
def gathered(lists: list[dict[str, list[Any]]]) -> dict[str, list[Any]]:
    """For each name the items of all."""
    names = sorted({name for one in lists for name in one})
    return {name: [item for one in lists for item in one.get(name, ())] for name in names}


# END SOLUTION
