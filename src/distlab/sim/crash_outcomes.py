"""Lists the different disks that a crash can leave, each as the :class:`~distlab.faults.Survivors` that produce it."""

from __future__ import annotations

import copy
from collections import Counter
from itertools import product

from distlab.core.files import Files
from distlab.faults import Survivors
from distlab.sim.disk import crash_with

VARIED = 3
"""The number of the last writes, and directory changes, that vary singly. Earlier ones are kept or lost together."""

_LOST, _KEPT, _TORN = 0.0, 1.0, 0.5


def outcomes(files: Files) -> list[Survivors]:
    """Return one choice of survivors for each different disk. The first one loses everything."""
    everything = all_kept(files)
    earlier = max(0, len(everything.writes) - VARIED)
    varied = [(_LOST, _KEPT, _TORN)] * (len(everything.writes) - earlier)
    found: dict[tuple[tuple[str, bytes], ...], Survivors] = {}
    for names in sorted({0, *range(everything.names + 1)[-VARIED - 1 :]}):
        for share, *shares in product((_LOST, _KEPT), *varied):
            survivors = Survivors((*[share] * earlier, *shares), names)
            crashed = copy.deepcopy(files)
            crash_with(crashed, survivors)
            found.setdefault(
                tuple((path, crashed.read(path)) for path in crashed.files()), survivors
            )
    return list(found.values())


def all_kept(files: Files) -> Survivors:
    """Return the survivors of the crash that loses as little as possible."""
    counts: Counter[str] = Counter()

    def keep(kind: str, count: int, kept: int) -> int:
        counts[kind] += count
        return kept

    copy.deepcopy(files).crash(
        lambda size, is_last: keep("writes", 1, size), lambda count: keep("names", count, count)
    )
    return Survivors((_KEPT,) * counts["writes"], counts["names"])
