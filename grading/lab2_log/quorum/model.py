"""Small Raft configurations for exhaustive model checking: voting with crashes, and Figure 8 of the Raft paper.

    distlab explore grading.lab2_log.quorum.model:votes mutant:votes-in-memory

To keep the state space small, the models drop irrelevant messages and timers, as a lossy network or a slow clock
could. A server may become a candidate at any time, since PreVote can only prevent elections. The models call the
reference solution's functions, so they work only for that solution and its mutants.
"""

from __future__ import annotations

from typing import Any

from distlab.core import Address, Message
from distlab.core.cluster import Cluster, Member
from distlab.explore import Alarms, Scope, World
from distlab.grade.solution import load_definition, load_solution

NAMES = (Address("s1"), Address("s2"), Address("s3"))


def votes(solution: str = "reference", terms: int = 1, crashes: int = 1) -> Scope:
    """Return a model in which three servers campaign, vote, crash and restart. All AppendEntries messages are lost."""
    modules = _modules(solution)
    Election: Any = modules.raft_state.Election  # noqa: N806

    class Voter(modules.raft.Raft):  # type: ignore[misc,name-defined]
        def on_election(self, timer: Election) -> None:
            modules.election.become_candidate(self)

        def send(self, to: Address, message: Message) -> None:
            if not isinstance(message, modules.quorum.AppendEntries):
                super().send(to, message)

        def set_timer(self, timer: Any, after: int) -> None:
            if isinstance(timer, Election):
                super().set_timer(timer, after)

    return Scope(
        cluster=_cluster(Voter, modules),
        invariants={"a term has one leader": one_leader, "a server votes once": one_vote(modules)},
        crashes=crashes,
        prune=lambda world: any(node.current_term > terms for node in world.up()),
        seen={
            f"a leader is elected in term {terms}": lambda world: any(
                node.role == "leader" and node.current_term == terms for node in world.up()
            )
        },
    )


def one_leader(world: World) -> str | None:
    leaders: dict[int, Address] = {}
    for node in world.up():
        if (
            node.role == "leader"
            and leaders.setdefault(node.current_term, node.address) != node.address
        ):
            return f"{leaders[node.current_term]} and {node.address} both became leader in term {node.current_term}."
    return None


def one_vote(modules: Any) -> Any:
    def invariant(world: World) -> str | None:
        given: dict[tuple[Address, int], Address] = {}
        for parcel in world.messages(modules.quorum.VoteReply):
            vote: Any = parcel.message
            key = (parcel.source, vote.term)
            if vote.granted and given.setdefault(key, parcel.to) != parcel.to:
                return f"{parcel.source} voted for both {given[key]} and {parcel.to} in term {vote.term}."
        return None

    return invariant


def figure_8(solution: str = "reference") -> Scope:
    """Return a model that starts halfway through Figure 8: only s1 has an entry of term 1, and only s3 has one of
    term 2.

    Each message carries at most one entry. The invariant is that every later leader has all committed entries.
    """
    modules = _modules(solution)
    Election: Any = modules.raft_state.Election  # noqa: N806
    entry = modules.quorum.Entry
    begins = {"s1": (2, [entry(1)]), "s2": (2, []), "s3": (3, [entry(2)])}

    class Server(modules.raft.Raft):  # type: ignore[misc,name-defined]
        def on_start(self) -> None:
            super().on_start()
            self.current_term, entries = begins[self.address]
            self.raft_log.append(entries)
            self.persisted_index = len(entries)

        def on_election(self, timer: Election) -> None:
            modules.election.become_candidate(self)

        def set_timer(self, timer: Any, after: int) -> None:
            if isinstance(timer, Election) and self.address != "s2":
                super().set_timer(timer, after)

    def committed_stays(world: World) -> str | None:
        nodes = list(world.up())
        for leader in nodes:
            if leader.role != "leader":
                continue
            for node in nodes:
                for index in range(1, node.commit_index + 1):
                    mine = _term_at(leader.raft_log, index)
                    theirs = _term_at(node.raft_log, index)
                    if node.current_term <= leader.current_term and mine != theirs:
                        return (
                            f"{node.address} committed entry {index} of term {theirs}, but "
                            f"{leader.address}, the leader of term {leader.current_term}, does not have it (its "
                            f"term at that index: {mine})."
                        )
        return None

    return Scope(
        cluster=_cluster(Server, modules, batch=1),
        invariants={"every later leader has all committed entries": committed_stays},
        alarms=Alarms.ANY,
        prune=lambda world: any(
            node.current_term > 4 or (node.current_term == 4 and node.role == "leader")
            for node in world.up()
        ),
        seen={
            "an entry of an earlier term is committed": lambda world: any(
                node.commit_index > 0 for node in world.up()
            )
        },
    )


def _term_at(log: Any, index: int) -> int | None:
    return log.term_at(index) if log.has(index) else None


def _cluster(program: type, modules: Any, **config: Any) -> Cluster:
    return Cluster(
        {n: Member(program, modules.quorum.ServerConfig(NAMES, **config)) for n in NAMES}
    )


class _Modules:
    def __init__(self, solution: str) -> None:
        lab = load_definition("lab2_log")
        self._solution = load_solution(lab, lab.part("D1"), solution)

    def __getattr__(self, name: str) -> Any:
        return self._solution.module(name)


def _modules(solution: str) -> Any:
    return _Modules(solution)
