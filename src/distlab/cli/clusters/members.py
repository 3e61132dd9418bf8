"""The short form in which users describe their own clusters."""

from __future__ import annotations

import inspect
from collections.abc import Mapping

from distlab.core.cluster import Cluster, Member
from distlab.core.errors import ScenarioError
from distlab.core.node import Node


def as_cluster(cluster: Cluster | Mapping[str, Member | type[Node]]) -> Cluster:
    """Return the cluster, in which a class stands for a member without a configuration. Raises ``ScenarioError``."""
    if isinstance(cluster, Mapping) and all(isinstance(address, str) for address in cluster):
        cluster = Cluster(
            {k: v if isinstance(v, Member) else Member(v) for k, v in cluster.items()}
        )
    if not isinstance(cluster, Cluster) or not all(
        inspect.isclass(one.program) and issubclass(one.program, Node)
        for one in cluster.members.values()
    ):
        raise ScenarioError('the cluster must map addresses to classes, as in {"s1": Server}')
    return cluster
