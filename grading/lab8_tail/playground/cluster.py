"""The playground's nodes. ``make live LAB=8 KEEP=1`` runs them until Ctrl-C."""

from __future__ import annotations

from importlib import import_module

from distlab.core.cluster import Cluster, Member
from distlab.grade.playground import HOST, Playground, free_ports
from distlab.grade.solution import Solution
from grading.lab8_tail.hedging.fakes import ROOT
from grading.lab8_tail.playground.cache_server import cache_members
from grading.lab8_tail.playground.database import database_members
from grading.lab8_tail.playground.gateway import Gateway, GatewayConfig
from grading.lab8_tail.playground.leaves import ROOT_CONFIG, leaf_members
from grading.lab8_tail.playground.state_view import GATEWAY, table
from grading.lab8_tail.playground.switches import Switches


def playground(solution: Solution, port: int | None = None) -> Playground:
    """Return the three services and their gateway, which shares the root's process to save two hops per page."""
    root = import_module(f"{__package__}.switched_root").SwitchedRoot
    port = port or free_ports([GATEWAY], "DISTLAB_HTTP_PORT", 8080)[GATEWAY]
    url = f"http://{HOST}:{port}"
    members = {
        ROOT: Member(root, ROOT_CONFIG, "root", process=ROOT),
        **leaf_members(solution, Switches()),
        **database_members(solution),
        **cache_members(solution),
    }
    return Playground(
        about=[
            f"serving {url} until Ctrl-C; see docs/labs/lab8-http.md",
            "in another terminal:",
            f"  curl -i '{url}/search?q=cats'",
            f"  curl {url}/switches -d cache=off -d slow_every=20",
            f"  .venv/bin/python -m {__package__}.load \\",
            f"      '{url}/search?q=cats' --rate 20",
        ],
        cluster=Cluster(members),
        gateways={GATEWAY: Member(Gateway, GatewayConfig(port), process=ROOT)},
        table=table,
    )
