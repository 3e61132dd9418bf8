"""All scripted tests of part 2D, by name. See grading/lab2_log/quorum/fakes/scripted_peers.py for how they run."""

from __future__ import annotations

from grading.lab2_log.quorum.schedules.scripts import (
    ballots,
    borders,
    elections,
    handovers,
    histories,
    lagging_followers,
    late_replies,
    membership,
    memory,
    snapshots,
)
from grading.lab2_log.quorum.schedules.scripts.kinds import Scripted

SCRIPTS: dict[str, Scripted] = {
    scripted.name: scripted
    for scripted in (
        *elections.SCRIPTS,
        *histories.SCRIPTS,
        *borders.SCRIPTS,
        *memory.SCRIPTS,
        *snapshots.SCRIPTS,
        *membership.SCRIPTS,
        *handovers.SCRIPTS,
        *lagging_followers.SCRIPTS,
        *late_replies.SCRIPTS,
        *ballots.SCRIPTS,
    )
}
