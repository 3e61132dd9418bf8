"""From a scenario to the cluster that runs it: clients ``c0``.., one front, servers ``s0``..

A scenario's ``shape`` says how many ``clients`` and ``servers`` there are, how large a client's ``window`` is, and
how long its ``deadline``, its ``first_wait`` and its ``longest_wait``.
"""

from __future__ import annotations

from distlab.core import SECOND, Address, Node
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from labs.lab0_rpc.protocol import Add, ClientConfig, FrontConfig, ServerConfig

AFTER_HEALING = 6 * SECOND
"""How much longer a run goes on once all is well: every operation has met its deadline by then."""
SETTLE = 2 * SECOND
"""How much longer it goes on after the last outcome: for late messages, and for timers that should not be set."""


def cluster(solution: Solution, scenario: Scenario, layer: str = "") -> Stage:
    """``layer`` is what the names of the programs begin with where students put a layer round them: ``Traced``."""

    def program(role: str) -> type[Node]:
        module = solution.module((layer or role).lower())
        found: type[Node] = getattr(module, layer + role)
        return found

    shape = scenario.shape
    servers = tuple(Address(f"s{n}") for n in range(shape.get("servers", 1)))
    settings = ("window", "deadline", "first_wait", "longest_wait")
    given = {name: shape[name] for name in settings if name in shape}
    client = Member(program("Client"), ClientConfig(Address("front"), **given), "client")
    members = {f"c{n}": client for n in range(shape.get("clients", 1))}
    members["front"] = Member(program("Front"), FrontConfig(servers), "front")
    members |= {name: Member(program("Server"), ServerConfig(), "server") for name in servers}
    last = max([scenario.plan.heal_at or 0, *(call.at for call in scenario.calls)])
    return Stage(
        cluster=Cluster(members), operations=(Add,), until=last + AFTER_HEALING, settle=SETTLE
    )
