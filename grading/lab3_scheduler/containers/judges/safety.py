"""Checks the safety promises SC-S1 (node capacity), SC-S2 (lease validation) and SC-S4 (labels and sizes)."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept
from distlab.grade.lab import Run
from distlab.trace import Kind
from grading.lab3_scheduler.containers.facts import Attempt, facts, total
from grading.lab3_scheduler.containers.judges import words
from labs.lab3_scheduler.cluster import Exit, StartRefused
from labs.lab3_scheduler.scheduling import Resources


def fits_the_node(run: Run) -> Verdict:
    """Check SC-S1: a node's running containers never exceed its capacity, and it never reports a running container
    as ended.
    """
    found = facts(run)
    here: dict[str, list[Attempt]] = {}
    for attempt in found.attempts:
        node = found.registered(attempt.node, attempt.event.time)
        capacity = node.capacity if node is not None else Resources()
        others = [
            other
            for other in here.setdefault(attempt.node, [])
            if other.until is None or other.until > attempt.event.time
        ]
        here[attempt.node] = [*others, attempt]
        used = total([each.lease.resources for each in here[attempt.node]])
        if not used.fits(capacity):
            return broken(
                f"Node {attempt.node} ran {len(here[attempt.node])} containers concurrently, which "
                "together exceed its capacity.",
                *(other.event.id for other in others),
                attempt.event.id,
                expected=f"at most {words.size(capacity)}",
                got=words.size(used),
            )
    for attempt in found.attempts:
        if attempt.said and attempt.ended is not None:
            return broken(
                f"Node {attempt.node} stopped reporting container {number(attempt)} as running while its "
                "process was still running. The ResourceManager may then give away resources that are "
                "still in use.",
                attempt.event.id,
                attempt.ended.id,
                attempt.said,
                expected="reported as running until the process exits",
                got=(
                    f"no longer reported as running {(attempt.ended.time - (attempt.until or 0)) / 1000:.0f} "
                    "ms before the process exited"
                ),
            )
    return kept()


def once_with_a_live_lease(run: Run) -> Verdict:
    """Check SC-S2: a container starts at most once, with the granted lease, on the node and incarnation in that
    lease.
    """
    found = facts(run)
    first: dict[int, Attempt] = {}
    for attempt in found.attempts:
        lease, event = attempt.lease, attempt.event
        if lease.container in first:
            return broken(
                f"Container {number(attempt)} was started twice.",
                first[lease.container].event.id,
                event.id,
                expected="one start",
                got=f"two starts, first on {first[lease.container].node} and then on {attempt.node}",
            )
        first[lease.container] = attempt
        told = found.grants.get(lease.container)
        if told is None or told[1] != lease or told[0].id > event.id:
            return broken(
                f"Node {attempt.node} started container {number(attempt)} with a lease that the "
                "ResourceManager had not granted.",
                event.id,
                expected="a lease that the ResourceManager signed",
                got="a lease that the ResourceManager had not sent",
            )
        node = found.registered(attempt.node, event.time)
        if lease.node != attempt.node or node is None or lease.life != node.life:
            return broken(
                f"Node {attempt.node} started a container with a lease for another "
                + (
                    "node."
                    if lease.node != attempt.node
                    else "incarnation of itself (each restart begins a new incarnation)."
                ),
                told[0].id,
                event.id,
                expected=f"node {attempt.node}, incarnation {node.life if node else 0}",
                got=f"node {lease.node}, incarnation {lease.life}",
            )
        follows = [
            each for each in found.epochs if each[0].node == attempt.node and each[0].id < event.id
        ]
        if (
            follows
            and lease.epoch < follows[-1][1]
            and follows[-1][0].incarnation == event.incarnation
        ):
            return broken(
                f"Node {attempt.node} started container {number(attempt)} with a lease from an old "
                "ResourceManager, although the node already knew of a newer ResourceManager.",
                follows[-1][0].id,
                event.id,
                expected=f"a lease from the ResourceManager of epoch {follows[-1][1]}",
                got=f"a lease from the ResourceManager of epoch {lease.epoch}",
            )
        claim = found.reported_exits.get(lease.container)
        if claim is not None and claim[0].id < event.id:
            return broken(
                f"Node {attempt.node} started container {number(attempt)} after it had already reported "
                f"that container as ended ({claim[1]}).",
                claim[0].id,
                event.id,
                expected="a refusal (a StartRefused message)",
                got="a started container",
            )
    return _refused_for_good(run)


def _refused_for_good(run: Run) -> Verdict:
    """Check that a node never starts a container after it has refused to start it."""
    found = facts(run)
    started = {attempt.lease.container: attempt for attempt in found.attempts}
    for event in run.trace.sent(StartRefused):
        attempt = started.get(event.what.container)
        if attempt is not None and attempt.node == event.node and attempt.event.id > event.id:
            return broken(
                f"Node {event.node} refused to start container {number(attempt)} but started it later. A "
                "refusal must be final.",
                event.id,
                attempt.event.id,
                expected="no start after a refusal",
                got="a started container",
            )
    return kept()


def where_it_may(run: Run) -> Verdict:
    """Check SC-S4: each task runs on a node with the task's label, in a container that is large enough."""
    found = facts(run)
    for attempt in found.attempts:
        node = found.registered(attempt.node, attempt.event.time)
        label = node.label if node is not None else ""
        if attempt.task.label != label:
            return broken(
                f"Task {attempt.task.name!r} of application {attempt.lease.app!r} ran on node "
                f"{attempt.node}, whose label differs from the task's.",
                attempt.event.id,
                expected=f"a node with {words.label(attempt.task.label)}",
                got=f"a node with {words.label(label)}",
            )
        if not attempt.task.capability.fits(attempt.lease.resources):
            return broken(
                f"Task {attempt.task.name!r} of application {attempt.lease.app!r} ran in a container that "
                "is too small for it.",
                attempt.event.id,
                expected=f"at least {words.size(attempt.task.capability)}",
                got=words.size(attempt.lease.resources),
            )
    return kept()


def number(attempt: Attempt) -> int:
    """Return the container's number without the epoch bits, for use in failure messages."""
    return attempt.lease.container & ((1 << 40) - 1)


# -- Coverage conditions -----------------------------------------------------------------------------------------


def node_was_lost(run: Run) -> bool:
    """Return whether the RM reported a container to its application as lost."""
    return any(how is Exit.LOST for _, how in facts(run).exits.values())


def lost_container_ran(run: Run) -> bool:
    """Return whether a container kept running after the RM had reported it as lost."""
    found = facts(run)
    for attempt in found.attempts:
        told = found.exits.get(attempt.lease.container)
        if (
            told is not None
            and told[1] is Exit.LOST
            and (attempt.until is None or attempt.until > told[0].time)
        ):
            return True
    return False


def lease_unused(run: Run) -> bool:
    """Return whether a container ended without a task. Its AM may have released it before the lease expired."""
    return any(how is Exit.UNUSED for _, how in facts(run).reported_exits.values())


def node_was_full(run: Run) -> bool:
    """Return whether some node had no room for another container of a size that it was running."""
    found = facts(run)
    for attempt in found.attempts:
        node = found.registered(attempt.node, attempt.event.time)
        concurrent = [
            other.lease.resources
            for other in found.attempts
            if other.node == attempt.node
            and other.event.time <= attempt.event.time
            and (other.until is None or other.until > attempt.event.time)
        ]
        if node is not None and not total([*concurrent, attempt.lease.resources]).fits(
            node.capacity
        ):
            return True
    return False


def two_labels(run: Run) -> bool:
    """Return whether tasks ran on nodes with different labels."""
    return len({attempt.task.label for attempt in facts(run).attempts}) > 1


def start_repeated(run: Run) -> bool:
    """Return whether a node received ``StartContainer`` for a container that it had already started."""
    found = facts(run)
    ran = {attempt.lease.container: attempt.event.time for attempt in found.attempts}
    return any(
        type(event.what).__name__ == "StartContainer"
        and ran.get(event.what.lease.lease.container, event.time) < event.time
        for event in run.trace.of(Kind.DELIVER)
    )
