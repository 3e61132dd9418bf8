"""Checks SC-S7: after an RM failover, the new RM adopts the containers that nodes report, and they keep running."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept
from distlab.core import MS
from distlab.grade.lab import Run
from distlab.trace import Event, Kind
from grading.lab3_scheduler.containers.facts import facts
from grading.lab3_scheduler.containers.judges import words
from labs.lab3_scheduler import cluster as p
from labs.lab3_scheduler.failover import EPOCHS

PATIENCE = 100 * MS
"""A new RM must not report containers as lost within this time. The RM's default ``recovery`` is 1.5 times as long."""


ANSWERS_BEFORE_KILL = 4
"""The number of replies that a new RM may send a node before it must order the kill of a container that no AM holds.

Our solutions sent the order in their first reply, in 150 random runs each.
"""


def _is_last_word(run: Run, answer: Event, app: str) -> bool:
    """Return whether the RM of this ``NodeAnswer`` never replied to a new request of the application afterward."""
    replies = [
        e
        for e in run.trace.sent(p.Allocated)
        if (e.what.app, e.what.epoch) == (app, answer.what.epoch)
    ]
    earlier = {e.what.number for e in replies if e.id < answer.id}
    return all(e.what.number in earlier for e in replies)


def work_goes_on(run: Run) -> Verdict:
    """Check SC-S7: a container that both its node and its AM report to a new RM keeps running, and its exit is
    reported correctly.
    """
    inherited = _inherited(run)
    found = facts(run)
    finished = {e.what.app: e for e in reversed(run.trace.sent(p.FinishMaster))}
    lost: dict[tuple[int, int], Event] = {}
    for event in run.trace.sent(p.Allocated):
        for completed in event.what.completed:
            if completed.exit is p.Exit.LOST:
                lost.setdefault((event.what.epoch, completed.container), event)
    for event in run.trace.sent(p.NodeAnswer):
        for container in event.what.kill:
            met = inherited.get((event.what.epoch, container))
            if container >> 40 < event.what.epoch and not _has_spoken(run, event, container):
                return broken(
                    f"After a failover, the new ResourceManager ordered a node to kill {_name(container)} "
                    "too early. It must first wait for the ApplicationMaster to register and list the "
                    "containers that it still uses.",
                    event.id,
                    expected="no kill order before the ApplicationMaster registers",
                    got="a kill order",
                )
            is_new = container >> 40 == event.what.epoch
            if not is_new and (met is None or met.id > event.id):
                continue
            told = found.grants.get(container)
            if told is None:
                continue
            end = finished.get(told[1].app)
            given_back = found.releases.get(container)
            before = lost.get((event.what.epoch, container))
            if any(each is not None and each.id < event.id for each in (end, given_back, before)):
                continue
            if not is_new and (before is not None or _is_last_word(run, event, told[1].app)):
                continue  # the report of the loss waits for the application's next request
            return broken(
                f"The ResourceManager ordered a node to kill {_name(container)}, although the application "
                "still needs that container.",
                told[0].id if met is None else met.id,
                event.id,
                expected="no kill order",
                got="a kill order",
            )
    for judge in (
        _lives_go_on,
        _masters_hold_what_they_started,
        _lost_in_time,
        _granted_in_time,
        _noted_is_told,
        _given_up_is_killed,
        _only_the_silent_die,
    ):
        verdict = judge(run)
        if verdict.is_broken:
            return verdict
    return kept()


def _lives_go_on(run: Run) -> Verdict:
    """Check that a node begins a new incarnation only on a ``Resync`` from its current RM, not from a new or
    replaced RM.
    """
    life: dict[str, int] = {}
    epoch: dict[str, int] = {}
    asked: dict[str, Event] = {}
    ended: dict[str, int] = {}
    """Maps each node to the incarnation that its current RM has ended with a ``Resync``."""
    for event in run.trace.of(Kind.START, Kind.SEND, Kind.DELIVER):
        what = event.what
        if event.kind == Kind.START:
            life.pop(event.node, None)
            asked.pop(event.node, None)
            ended.pop(event.node, None)
            epoch[event.node] = 0
        elif event.kind == Kind.DELIVER and isinstance(what, p.Resync):
            if what.life == life.get(event.node):
                # Epoch 0 is valid for the first RM, which may declare a node dead before any reply reaches it.
                if what.epoch == max(1, what.heard) == max(1, epoch.get(event.node, 0)):
                    asked.pop(event.node, None)
                    ended[event.node] = what.life
                elif ended.get(event.node) != what.life:
                    asked.setdefault(event.node, event)
        elif event.kind == Kind.DELIVER and isinstance(what, p.NodeRegistered):
            if what.life == life.get(event.node):
                epoch[event.node] = max(epoch.get(event.node, 0), what.epoch)
        elif event.kind == Kind.SEND and isinstance(what, p.NodeHeartbeat | p.RegisterNode):
            before = asked.pop(event.node, None)
            if before is not None and what.life != before.what.life:
                return broken(
                    f"Node {event.node} killed its containers when a ResourceManager asked it to register "
                    "again (a Resync message). Its epochs did not show that the node had been declared dead. After a "
                    "failover, the node must keep its containers running.",
                    before.id,
                    event.id,
                    expected=f"a registration with its containers still running (incarnation {before.what.life})",
                    got=f"a registration as a restarted, empty node (incarnation {what.life})",
                )
            life[event.node] = what.life
            epoch[event.node] = max(epoch.get(event.node, 0), what.epoch)
    return kept()


def _lost_in_time(run: Run) -> Verdict:
    """Check that a new RM reports no container as lost within ``PATIENCE`` of claiming its epoch."""
    claimed = _claims(run)
    for event in run.trace.sent(p.Allocated):
        begun = claimed.get(event.what.epoch)
        for completed in event.what.completed:
            told = facts(run).grants.get(completed.container)
            if (
                completed.exit is p.Exit.LOST
                and completed.container >> 40 < event.what.epoch
                and begun is not None
                and event.time - begun.time < PATIENCE
                and not (told is not None and _is_known_to_be_over(run, event, told[1]))
            ):
                return broken(
                    f"The new ResourceManager told an application that {_name(completed.container)} was "
                    "lost, without waiting long enough. After a failover, it must first give the nodes "
                    "time to register.",
                    begun.id,
                    event.id,
                    expected=f"a wait of {p.ManagerConfig(b'').recovery // MS} ms",
                    got=f"a wait of {(event.time - begun.time) / MS:.0f} ms",
                )
    return kept()


def _is_known_to_be_over(run: Run, told: Event, lease: p.Lease) -> bool:
    """Return whether the RM had received a message from a later incarnation of the lease's node.

    Such a message proves that the container is lost. This includes the first registration after a restart,
    although it carries no epoch.
    """
    return any(
        event.node == told.node
        and event.peer == lease.node
        and event.id < told.id
        and event.what.life > lease.life
        for event in run.trace.delivered(p.RegisterNode, p.NodeHeartbeat)
    )


def _granted_in_time(run: Run) -> Verdict:
    """Check that a new RM grants no container within ``PATIENCE`` of claiming its epoch."""
    claimed = _claims(run)
    for event in run.trace.sent(p.Allocated):
        begun = claimed.get(event.what.epoch)
        if begun is None or begun is claimed[min(claimed)] or not event.what.grants:
            continue
        if event.time - begun.time < PATIENCE:
            return broken(
                "The new ResourceManager granted containers too soon after a failover. It must first "
                "wait for nodes and applications to register again.",
                begun.id,
                event.id,
                expected=f"a wait of {p.ManagerConfig(b'').recovery // MS} ms",
                got=f"a wait of {(event.time - begun.time) / MS:.0f} ms",
            )
    return kept()


def _given_up_is_killed(run: Run) -> Verdict:
    """Check that a new RM orders the kill of containers from earlier epochs that their AM does not hold or that it
    reported as lost.
    """
    apps = {container: lease.app for container, (_, lease) in facts(run).grants.items()}
    holding: dict[tuple[int, str], set[int]] = {}
    """Maps (epoch, application) to the containers that the AM holds, according to the RM's information."""
    running: dict[str, tuple[int, tuple[int, ...]]] = {}
    """Maps each node to the epoch and the running containers in its last heartbeat that reached an RM."""
    spared: dict[tuple[int, int], int] = {}
    for event in run.trace.of(Kind.DELIVER, Kind.SEND):
        what = event.what
        if event.kind == Kind.DELIVER:
            if isinstance(what, p.NodeHeartbeat):
                running[event.peer] = what.epoch, what.running
        elif isinstance(what, p.MasterRegistered):
            held = {c for e in _sent_by(run, event.peer, what) for c in e.what.holding}
            holding.setdefault((what.epoch, what.app), held)
        elif isinstance(what, p.Allocated) and (what.epoch, what.app) in holding:
            ended = {completed.container for completed in what.completed}
            holding[what.epoch, what.app] -= ended
        elif isinstance(what, p.NodeAnswer):
            epoch, here = running.get(event.peer, (0, ()))
            for container in here if epoch == what.epoch else ():
                held_now = holding.get((epoch, apps.get(container, "")))
                if container >> 40 == epoch or held_now is None or container in held_now:
                    continue
                if container in what.kill:
                    continue
                spared[epoch, container] = spared.get((epoch, container), 0) + 1
                if spared[epoch, container] > ANSWERS_BEFORE_KILL:
                    return broken(
                        f"The new ResourceManager did not order node {event.peer} to kill "
                        f"{_name(container)}, although the application no longer uses that container.",
                        event.id,
                        expected="an order to kill it",
                        got="no such order",
                    )
    return kept()


def _only_the_silent_die(run: Run) -> Verdict:
    """Check that an RM declares a registered node dead only after a timeout, and not because of a duplicate
    registration.

    An RM may choose whether a duplicate registration or a reordered heartbeat resets the timeout. The check
    therefore measures the silence from the first ``NodeRegistered`` or from the newest heartbeat.
    """
    first: dict[tuple[str, str, int, int], Event] = {}
    """Maps (RM, node, incarnation, epoch) to the first ``NodeRegistered`` message."""
    handled = _handled(run)
    last_contact: dict[tuple[str, str], int] = {}
    newest: dict[tuple[str, str], tuple[int, int, int]] = {}
    silent: set[tuple[str, str, int, int]] = set()
    """Holds (RM, node, incarnation, epoch) for each node that was silent for ``PATIENCE`` and may be declared dead."""
    for event in run.trace.of(Kind.DELIVER, Kind.SEND):
        what = event.what
        if event.kind == Kind.DELIVER:
            if isinstance(what, p.NodeHeartbeat | p.RegisterNode):
                pair = event.node, event.peer
                if event.time - last_contact.get(pair, event.time) >= PATIENCE:
                    silent.add((*pair, what.life, what.epoch))
                if isinstance(what, p.NodeHeartbeat) and _is_newer(what, newest.get(pair)):
                    last_contact[pair] = event.time
                    newest[pair] = what.life, what.epoch, what.number
        elif isinstance(what, p.NodeRegistered):
            key = event.node, event.peer, what.life, what.epoch
            if key not in first:
                first[key] = event
                pair, start = (event.node, event.peer), (what.life, what.epoch, -1)
                last_contact[pair] = handled.get(event.id, event.time)
                # A late heartbeat of an earlier incarnation is no sign of life of this one.
                newest[pair] = max(newest.get(pair, start), start)
        elif isinstance(what, p.Resync) and what.epoch == what.heard:
            key = event.node, event.peer, what.life, what.epoch
            if key in first and key not in silent:
                return broken(
                    f"ResourceManager {event.node} treated node {event.peer} as dead, although that node "
                    "was registered and had not timed out. It told the node to kill its containers and "
                    "register again (a Resync message).",
                    first[key].id,
                    event.id,
                    expected="a normal reply (a NodeRegistered or NodeAnswer message)",
                    got="a Resync message",
                )
    return kept()


def _is_newer(beat: p.NodeHeartbeat, newest: tuple[int, int, int] | None) -> bool:
    """Return whether ``beat`` is newer than every heartbeat that was already received from its node."""
    return newest is None or (beat.life, beat.epoch, beat.number) > newest


def _handled(run: Run) -> dict[int, int]:
    """Map the event ID of each ``NodeRegistered`` to the time at which the RM handled the matching registration.

    The reply can be sent much later than that time if the RM pauses in between.
    """
    delivered: dict[int, int] = {}
    newest: dict[tuple[str, str], int] = {}
    handled = {}
    for event in run.trace.of(Kind.DELIVER, Kind.SEND):
        pair = event.node, event.peer
        if event.kind == Kind.DELIVER:
            delivered[event.id] = event.time
            if isinstance(event.what, p.RegisterNode):
                newest[pair] = event.time
        elif isinstance(event.what, p.NodeRegistered):
            handled[event.id] = delivered.get(event.cause, newest.get(pair, event.time))
    return handled


def _sent_by(run: Run, master: str, registered: p.MasterRegistered) -> list[Event]:
    """Return the ``RegisterMaster`` messages that this AM sent for the application and epoch of ``registered``."""
    return [
        event
        for event in run.trace.sent(p.RegisterMaster)
        if event.node == master
        and (event.what.app, event.what.epoch) == (registered.app, registered.epoch)
    ]


def _masters_hold_what_they_started(run: Run) -> Verdict:
    """Check that an AM's registration with a new RM lists every started container whose exit the AM has not
    received.
    """
    started: dict[str, dict[int, str]] = {}
    ends: set[tuple[str, int]] = set()
    """Holds an (AM, container) pair for each exit that an AM has received."""
    for event in run.trace.of(Kind.START, Kind.SEND, Kind.DELIVER):
        what = event.what
        if event.kind == Kind.START:
            started.pop(event.node, None)
        elif event.kind == Kind.SEND and isinstance(what, p.StartContainer):
            if _is_overtaken_by_its_end(event, ends):
                continue
            app = what.lease.lease.app
            started.setdefault(event.node, {}).setdefault(what.lease.lease.container, f"?{app}")
        elif event.kind == Kind.DELIVER and isinstance(what, p.Started):
            mine = started.get(event.node, {})
            if what.container in mine:
                mine[what.container] = mine[what.container].lstrip("?")
        elif event.kind == Kind.DELIVER and isinstance(what, p.Allocated):
            for completed in what.completed:
                started.get(event.node, {}).pop(completed.container, None)
                ends.add((event.node, completed.container))
        elif event.kind == Kind.SEND and isinstance(what, p.RegisterMaster) and what.epoch:
            mine = started.get(event.node, {})
            left_out = {c for c, app in mine.items() if app == what.app} - set(what.holding)
            if left_out:
                return broken(
                    f"ApplicationMaster {event.node} registered with a new ResourceManager but left out "
                    f"{words.containers(sorted(left_out))}. The `holding` field of its registration must "
                    "list every container that it still runs.",
                    event.id,
                    expected=f"a list that includes {words.containers(sorted(left_out))}",
                    got=f"a list of {words.containers(what.holding)}",
                )
    return kept()


def _is_overtaken_by_its_end(start: Event, ends: set[tuple[str, int]]) -> bool:
    """Return whether the AM had already received the container's exit when its delayed ``StartContainer`` was sent."""
    return (start.node, start.what.lease.lease.container) in ends


def _noted_is_told(run: Run) -> Verdict:
    """Check that the exits that a new RM acknowledges within ``PATIENCE`` reach the AMs with the correct status."""
    claimed = _claims(run)
    noted: dict[tuple[int, int], Event] = {}
    for event in run.trace.of(Kind.SEND):
        if isinstance(event.what, p.NodeAnswer):
            begun = claimed.get(event.what.epoch)
            for container in event.what.noted:
                if begun is not None and event.time - begun.time < PATIENCE:
                    noted.setdefault((event.what.epoch, container), event)
        elif isinstance(event.what, p.Allocated):
            for completed in event.what.completed:
                before = noted.get((event.what.epoch, completed.container))
                claim = facts(run).reported_exits.get(completed.container)
                if before is None or claim is None or completed.exit is claim[1]:
                    continue
                return broken(
                    f"A node reported that {_name(completed.container)} ended with the status "
                    f"{claim[1].name}, but the new ResourceManager told the application "
                    f"{completed.exit.name}.",
                    claim[0].id,
                    before.id,
                    event.id,
                    expected=f"status {claim[1].name}",
                    got=f"status {completed.exit.name}",
                )
    return kept()


def _has_spoken(run: Run, kill: Event, container: int) -> bool:
    """Return whether the container's AM had sent a registration for this epoch, or ``FinishMaster``, before the kill
    order.
    """
    told = facts(run).grants.get(container)
    for event in run.trace.of(Kind.SEND):
        match event.what:
            case p.RegisterMaster(app=app, epoch=epoch) if epoch == kill.what.epoch:
                pass
            case p.FinishMaster(app=app):
                pass
            case _:
                continue
        is_its_own = told is None or (told[1].app == app and told[0].peer == event.node)
        if event.id < kill.id and is_its_own:
            return True
    return False


def _inherited(run: Run) -> dict[tuple[int, int], Event]:
    """Return the containers that both their node and their AM reported to the RM of an epoch.

    The result maps (epoch, container) to the AM's registration.
    """
    reported: dict[tuple[int, str, int], set[int]] = {}
    for event in run.trace.sent(p.RegisterNode):
        names = {signed.lease.container for signed in event.what.running}
        key = (event.what.epoch, event.node, event.what.life)
        reported[key] = reported.get(key, names) & names
    accepted: dict[int, set[int]] = {}
    for event in run.trace.sent(p.NodeRegistered):
        names = reported.get((event.what.epoch, event.peer, event.what.life), set())
        accepted.setdefault(event.what.epoch, set()).update(names)
    held: dict[tuple[int, int], Event] = {}
    for event in run.trace.sent(p.RegisterMaster):
        for container in event.what.holding:
            if container in accepted.get(event.what.epoch, ()):
                held.setdefault((event.what.epoch, container), event)
    return held


def _claims(run: Run) -> dict[int, Event]:
    """Map each epoch to the store operation with which an RM claimed it."""
    return {
        int(event.what[1].removeprefix(EPOCHS)): event
        for event in run.trace.of(Kind.STORE)
        if event.what[0] == "put_if_absent" and event.what[1].startswith(EPOCHS) and event.what[2]
    }


def _name(container: int) -> str:
    """Format a container ID as its epoch and its number within that epoch, such as "container 1.2"."""
    return f"container {container >> 40}.{container & ((1 << 40) - 1)}"


# -- Coverage conditions -----------------------------------------------------------------------------------------


def was_replaced(run: Run) -> bool:
    """Return whether more than one epoch was claimed."""
    return len(_claims(run)) > 1


def was_inherited(run: Run) -> bool:
    """Return whether a new RM adopted a running container."""
    return bool(_inherited(run))


def was_asked_too_late(run: Run) -> bool:
    """Return whether an RM received a request for its own epoch after another RM had claimed a newer one.

    The old RM need not reply. For example, an RM that checks the store before every reply does not.
    """
    claimed = _claims(run)
    for event in run.trace.delivered(p.NodeHeartbeat, p.Allocate):
        own, newer = claimed.get(event.what.epoch), claimed.get(event.what.epoch + 1)
        if own is None or newer is None:
            continue
        if own.node == event.node != newer.node and newer.id < event.id:
            return True
    return False
