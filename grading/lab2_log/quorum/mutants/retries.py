"""Mutants for parts D2 and D3, whose session table is wrong only for some commands or results."""

from __future__ import annotations

from distlab.grade.mutants import Mutants
from labs.lab2_log import machine, persistence
from labs.lab2_log.quorum import Answered, Cas, Command, State
from labs.lab2_log.raft import Raft

mutant = Mutants("D2")

apply = machine.apply
load = persistence.load


@mutant("RF-S7", replaces="machine:apply")
def forgets_failed_swaps(state: State, command: Command | None) -> str | None:
    """A Cas that fails is not entered in the session table, so its retry may succeed after another write."""
    if command is not None and isinstance(cas := command.operation, Cas):
        is_new = machine.cached_result(state, command) is None
        if is_new and state.items.get(cas.key) != cas.old:
            return state.items.get(cas.key)
    return apply(state, command)


@mutant("RF-S8", replaces="persistence:load", part="D3")
def restores_no_results(server: Raft) -> None:
    """The server restores each session's number but not its result, so a retried Cas gets None after a restart."""
    load(server)
    server.kv.sessions = {name: Answered(a.seq, None) for name, a in server.kv.sessions.items()}
