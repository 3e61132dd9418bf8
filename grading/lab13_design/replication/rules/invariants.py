"""The five properties of the Raft paper's Figure 3, and two rules that fail sooner.

A property breaks only once another leader has turned a wrong decision into damage. The rules break at that decision.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import Any

from distlab.check import Verdict, broken, kept
from distlab.core.errors import BadValue
from distlab.grade.rules.own_invariants import Running
from distlab.grade.solution import Solution
from grading.lab13_design.replication.rules.description import State, is_described, state_of

Servers = Mapping[str, State | None]
"""The state of a server that is down is unknown. So is that of one that may still lose its state in a crash."""
Memory = dict[Any, Any]
Rule = Callable[[Servers, Memory], Iterator[str]]


def _known(servers: Servers) -> dict[str, State]:
    return {name: state for name, state in servers.items() if state is not None}


def _names(servers: list[str]) -> str:
    return " and ".join(servers)


def election_safety(servers: Servers, memory: Memory) -> Iterator[str]:
    """A term has at most one leader."""
    for name, state in _known(servers).items():
        if state.role == "leader" and (first := memory.setdefault(state.term, name)) != name:
            yield f"{first} and {name} have both become the leader of term {state.term}."


def leader_append_only(servers: Servers, memory: Memory) -> Iterator[str]:
    """A leader only appends to its log."""
    for name, state in _known(servers).items():
        if state.role == "leader":
            before = memory.get((name, state.term), ())
            memory[name, state.term] = state.log
            if state.log[: len(before)] != before:
                yield f"The leader {name} changed its entries' terms from {[*before]} to {[*state.log]}."


def log_matching(servers: Servers, memory: Memory) -> Iterator[str]:
    """Two logs with the same term at an index are equal up to that index."""
    for name, state in _known(servers).items():
        for index in range(2, len(state.log) + 1) if memory.get(name) != state.log else ():
            before, term = state.log[index - 2 : index]
            other, expected = memory.setdefault((index, term), (name, before))
            if before != expected:
                yield (
                    f"At {name}, entry {index} of term {term} follows an entry of term {before}. "
                    f"At {other}, it followed one of term {expected}."
                )
        memory[name] = state.log


def leader_completeness(servers: Servers, memory: Memory) -> Iterator[str]:
    """A leader has every entry that was committed in an earlier term."""
    known = _known(servers)
    for name, state in known.items():
        if 0 < state.commit <= len(state.log):
            memory.setdefault((state.commit, state.log[state.commit - 1]), (name, state.term))
    for name, state in known.items():
        for (index, term), (other, when) in memory.items() if state.role == "leader" else ():
            if when < state.term and not state.has(index, term):
                yield (
                    f"{name} leads term {state.term} without entry {index} of term {term}, which {other} had "
                    f"committed. Its entries' terms are {[*state.log]}."
                )


def state_machine_safety(servers: Servers, memory: Memory) -> Iterator[str]:
    """All servers commit the same entry at an index, and keep it."""
    for name, state in _known(servers).items():
        if state.commit > len(state.log):
            yield f"{name} has committed {state.commit} entries, but its log has {len(state.log)}."
        for index, term in enumerate(state.log[: state.commit], 1):
            other, expected = memory.setdefault(index, (name, term))
            if term != expected:
                yield (
                    f"{name} has committed an entry of term {term} at index {index}, "
                    f"where {other} committed one of term {expected}."
                )


def leaders_are_elected(servers: Servers, memory: Memory) -> Iterator[str]:
    """A majority has voted for a leader in its term."""
    known = _known(servers)
    for name, leader in known.items():
        if leader.role == "leader":
            others = [
                other
                for other, state in known.items()
                if other != name
                and state.term <= leader.term
                and (state.term, state.vote) != (leader.term, name)
            ]
            if 2 * len(others) > len(servers):
                yield f"{name} leads term {leader.term}, but {_names(others)} hold no vote for it in that term."


def commits_are_safe(servers: Servers, memory: Memory) -> Iterator[str]:
    """A committed entry is on a majority, and no server without it can be elected."""
    known = _known(servers)
    for name, state in known.items():
        if not 0 < state.commit <= len(state.log):
            continue
        index, term = state.commit, state.log[state.commit - 1]
        said = f"{name} has committed entry {index} of term {term}"
        lacking = [other for other in known if not known[other].has(index, term)]
        if 2 * len(lacking) > len(servers):
            yield f"{said}, but {_names(lacking)} do not have it."
        for rival in lacking:
            log = known[rival].log
            behind = [
                n for n, s in known.items() if (s.log[-1:], len(s.log)) <= (log[-1:], len(log))
            ]
            if 2 * len(behind) > len(servers):
                yield (
                    f"{said}, but {rival} lacks it, and could be elected by {_names(behind)}. "
                    f"Its entries' terms are {[*log]}."
                )


RULES: tuple[Rule, ...] = (
    leaders_are_elected,
    commits_are_safe,
    election_safety,
    leader_append_only,
    log_matching,
    leader_completeness,
    state_machine_safety,
)


def provided(solution: Solution) -> list[Callable[[Running, Memory], Verdict]]:
    """Return the invariants for this program, which are none unless it describes itself."""
    if not is_described(solution):
        return []
    observer = _Observer()
    return [observer.invariant(rule) for rule in RULES]


class _Observer:
    """Asks the servers once in each step, and checks a rule only if their states have changed."""

    def __init__(self) -> None:
        self._nodes: Running | None = None
        self._servers: Servers = {}

    def invariant(self, rule: Rule) -> Callable[[Running, Memory], Verdict]:
        def check(nodes: Running, memory: Memory) -> Verdict:
            try:
                servers = self._servers_of(nodes)
            except BadValue as error:
                return broken(f"The grader cannot read the description: {error}.")
            if memory.get("servers") is not servers:
                memory["servers"] = servers
                for reason in rule(servers, memory.setdefault("of the rule", {})):
                    return broken(reason)
            return kept()

        check.__name__, check.__doc__ = rule.__name__, rule.__doc__
        return check

    def _servers_of(self, nodes: Running) -> Servers:
        if nodes is not self._nodes:
            servers = {n: state_of(nodes[n]) if n in nodes else None for n in nodes.members}
            self._nodes = nodes
            if servers != self._servers:
                self._servers = servers
        return self._servers
