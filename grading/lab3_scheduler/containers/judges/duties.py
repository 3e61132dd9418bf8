"""Checks the duties of single nodes in part 3A throughout a run. SC-L1 sees their neglect only if it is persistent."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept
from distlab.core import MS
from distlab.grade.facts import ms
from distlab.grade.lab import Run
from distlab.grade.uptime import after
from distlab.trace import Event, Kind
from labs.lab3_scheduler import cluster as p

LONGEST_GAP = 200 * MS
"""The time that a sender may take for its next periodic message, apart from pauses."""
_PERIODIC = p.RegisterNode, p.NodeHeartbeat, p.RegisterMaster, p.Allocate, p.FinishMaster
_ENDINGS = p.MasterRefused, p.MasterFinished


def keeps_sending(run: Run) -> Verdict:
    """Check SC-L1: "A sender repeats its request once per ``config.heartbeat`` until the reply arrives", and the
    timers ``Beat`` and ``Speak`` send a message to the RM "every ``config.heartbeat``".

    An AM owes no further message about an application once the RM has refused it or confirmed its end.
    """
    latest: dict[tuple[str, int, str], Event] = {}
    ended: set[tuple[str, int, str]] = set()
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        app = getattr(event.what, "app", "")
        sender = (event.node, event.incarnation, app)
        if event.kind == Kind.DELIVER and isinstance(event.what, _ENDINGS):
            ended.add(sender)
        if event.kind == Kind.DELIVER or not isinstance(event.what, _PERIODIC) or sender in ended:
            continue
        before, latest[sender] = latest.get(sender, event), event
        gap = event.time - before.time
        if gap > LONGEST_GAP and event.time > after(run, event.node, before.time, LONGEST_GAP):
            about = f" about application {app!r}" if app else ""
            return broken(
                f"Node {event.node} sent the ResourceManager no message{about} for {ms(gap)}. It must "
                "send one per heartbeat interval, even while it is busy or gets no reply.",
                before.id,
                event.id,
                expected=f"the next message within {ms(LONGEST_GAP)}",
                got=f"the next message after {ms(gap)}",
            )
    return kept()


def only_the_silent_die(run: Run) -> Verdict:
    """Check SC-L1: the RM declares an incarnation dead only "after ``config.node_lease`` without either message".

    An RM that looks for silent nodes periodically is imprecise, so half of the timeout counts as a silence.
    """
    config = run.cluster.members["rm"].config
    assert isinstance(config, p.ManagerConfig)
    shortest = config.node_lease // 2
    heard: dict[str, Event] = {}  # the newest message of each node's newest incarnation
    silent: set[tuple[str, int]] = set()
    for event in run.trace.of(Kind.DELIVER, Kind.SEND):
        what, last = event.what, heard.get(event.peer)
        if event.node != "rm" or not isinstance(what, p.RegisterNode | p.NodeHeartbeat | p.Resync):
            continue
        if last is not None and event.time - last.time >= shortest:
            silent.add((event.peer, last.what.life))
        if not isinstance(what, p.Resync):
            if last is None or _order(what) > _order(last.what):
                heard[event.peer] = event
        elif last and what.life == last.what.life and (event.peer, what.life) not in silent:
            return broken(
                f"The ResourceManager declared incarnation {what.life} of node {event.peer} dead, although "
                "it had never been silent for config.node_lease. The node must then kill its containers.",
                last.id,
                event.id,
                expected="the reply NodeAnswer or NodeRegistered",
                got="the reply Resync",
            )
    return kept()


def _order(message: p.RegisterNode | p.NodeHeartbeat) -> tuple[int, int]:
    return message.life, message.number if isinstance(message, p.NodeHeartbeat) else 0
