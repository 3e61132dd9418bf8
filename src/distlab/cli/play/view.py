"""Describes one moment of a run as JSON values for the page, in the words of the lab's narrator."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Iterable
from itertools import islice, takewhile
from typing import Any

from msgspec.structs import replace

from distlab.check import kept
from distlab.cli.play.hiding import CLASSIFIED, Hidden, class_of
from distlab.cli.play.moves import UNTIL_HEALED, Moves, Offers
from distlab.cli.play.pictured import PicturedPlayback
from distlab.cli.play.trees import Tree, tree_of, tree_of_column
from distlab.core import Address, Node, Ok
from distlab.faults import At, Fault, Nth
from distlab.grade.narrator import Narrator
from distlab.grade.runs.perform import as_run
from distlab.grade.scenario import Call
from distlab.hosted.decoding.paths import ProgramPaths
from distlab.hosted.messages import Invoke
from distlab.hosted.narrator import is_plumbing
from distlab.sim.packets import Packet
from distlab.trace import Event, Kind
from distlab.trace.labels import cut, fields_of, lasting, plain, written
from distlab.trace.phrases import fault_sentence, phrase, summarized

MOST_EVENTS = 150
"""The number of most recent events in the diagram."""
MOST_SEARCHED = 10_000
"""The number of most recent events among which those are chosen."""
MOST_ROWS = 60
"""The greatest length of a list, such as that of the messages in flight."""

Json = dict[str, Any]


class View:
    """The state of the nodes at the time of its creation.

    Narrators are written for complete runs and well-formed messages, so generic words replace one that fails.
    """

    def __init__(self, playback: PicturedPlayback, narrator: type[Narrator]) -> None:
        self._playback, probes = playback, {}
        self._leaders: set[str] = set()
        playback.trace.facts.clear()  # The cached facts describe an earlier moment.
        with contextlib.suppress(Exception):  # The end of the run reports a probe that fails.
            probes = playback.probes()
            self._leaders = {*playback.leaders()}
        self.run = as_run(playback, playback.stage, playback.scenario, probes)
        self._paths = ProgramPaths(playback.cluster, playback.trace, playback.losses)
        self._shown = replace(self.run, trace=self._paths.trace)
        try:
            self._narrator = narrator(self._shown, "", kept())
        except Exception:
            self._narrator = Narrator(self._shown, "", kept())
        self._narrator.is_example = True
        self._narrator.at = self._narrator.end = len(playback.trace)
        self.states: dict[str, Json] = {}
        for node, process in playback.up.items():
            state = self.states[node] = self._state_of(node, process.node, probes.get(node))
            if state["summary"].get("role") == Tree("leader"):
                self._leaders.add(node)
            if process.jobs:
                jobs = ", ".join(cut(summarized(job), 60) for job in process.jobs)
                state["summary"].setdefault("running", Tree(jobs))
        self.offers: dict[str, Offers] = {}
        """The moves of each row that :meth:`describe` has returned, by the row's key."""

    def describe(self, moves: Moves, hidden: Hidden, evidence: Iterable[int]) -> Json:
        playback, scenario = self._playback, self._playback.scenario

        def row(key: str, text: str, offers: Offers, **more: object) -> Json:
            usable, disabled = moves.sort_out(offers)
            self.offers[key] = usable
            return {"key": key, "text": text, "moves": list(usable), "disabled": disabled, **more}

        events = self._shown.trace.by_id()
        flying = [(n, m) for n, m in enumerate(moves.messages) if not hidden.covers(m.sent, events)]
        timers = [(at[0], n, t) for n, p in playback.up.items() for t, at in p.timers.items()]
        timers.sort(key=lambda timer: timer[:2])
        nodes = [
            row(node, node, moves.of_node(node), role=member.role)
            | {"state": self.states.get(node), "unsynced": self._unsynced(node)}
            | {"conditions": moves.conditions(node), "isLeader": node in self._leaders}
            | {"lastState": self._last_state(node)}
            for node, member in playback.cluster.members.items()
        ]
        messages = [
            row(f"message {n}", self._name(m.sent.what), moves.of_message(m), due=m.due)
            | {"sent": self._event(m.sent), "detail": cut(written(m.sent.what), 1000)}
            for n, m in flying[:MOST_ROWS]
        ]
        pending = [
            row(f"timer {n}", f"{at}: {summarized(t)}", moves.of_timer(at, t, due), due=due)
            for n, (due, at, t) in enumerate(timers[:MOST_ROWS])
            if at not in hidden.nodes and type(t).__name__ not in hidden.classes
        ]
        faults = [
            row(f"fault {n}", _fault_words(self._paths.in_trigger(fault)), moves.of_fault(fault))
            for n, fault in enumerate(scenario.plan.faults[-MOST_ROWS:])
        ]
        calls = [
            row(f"call {n}", _call_words(call), moves.of_call(call), due=call.at)
            for n, call in enumerate([c for c in scenario.calls if c.at > playback.time][:5])
        ]
        return {
            "nodes": nodes,
            "messages": messages,
            "timers": pending,
            "faults": faults,
            "calls": calls,
            "history": [
                (
                    f"{each.client}: {_with_values(each.operation)}",
                    each.outcome and _with_values(each.outcome),
                )
                for each in list(self.run.history)[-4:]
            ],
            "events": [self._event(event) for event in self._drawn(events, hidden, evidence)],
            "classes": Counter(map(class_of, playback.trace.of(*CLASSIFIED))).most_common(),
            "hiddenMessages": len(moves.messages) - len(flying),
            "canHeal": moves.can_heal(),
            "canPartition": moves.can_partition(),
        }

    def _unsynced(self, node: Address) -> list[str]:
        names = self._playback.devices[node].files.unsynced()
        return sorted({self._paths.of(node, name) for name in names})

    def _state_of(self, address: str, node: Node, probe: object) -> Json:
        state: Json = {"summary": {}, "fields": {}}
        with contextlib.suppress(Exception):
            for name, value in node._distlab_state().items():
                state["fields"][name] = tree_of(name, value)
            for name, text in self._narrator.view(address, probe).items():
                state["summary"][name] = tree_of_column(name, str(text))
        return state

    def _last_state(self, address: Address) -> Json | None:
        """Return what a node that is down knew when it ended."""
        if address in self._playback.up or address not in self._playback.ended_nodes:
            return None
        return self._state_of(address, *self._playback.ended_nodes[address])

    def _drawn(
        self, events: dict[int, Event], hidden: Hidden, evidence: Iterable[int]
    ) -> list[Event]:
        """Return the latest events that are not hidden. Of the current step, only handshakes can be."""
        recent = self._shown.trace.events[: -MOST_SEARCHED - 1 : -1]
        drawn = [
            *islice(hidden.remaining(recent, events, self._playback.significance), MOST_EVENTS)
        ]
        current = takewhile(lambda event: event.time == self._playback.time, recent[:MOST_EVENTS])
        drawn += (event for event in current if not is_plumbing(event))
        drawn += [events[number] for number in evidence if number in events]
        sends = {event.cause for event in drawn if event.kind in (Kind.DELIVER, Kind.DROP)}
        return [events[n] for n in sorted(sends | {event.id for event in drawn}) if n in events]

    def _name(self, message: object) -> str:
        with contextlib.suppress(Exception):
            return self._narrator.name(message)
        return summarized(message)

    def _event(self, event: Event) -> Json:
        what, text = event.what, ""
        if event.kind in (Kind.FAULT, Kind.HEAL):
            text = f"{_action_words(what)}." if what else "All faults end."
        elif event.time == self._playback.time and event.kind != Kind.PROBE:
            with contextlib.suppress(Exception):
                text = self._narrator.phrase(event)
            if text or not is_plumbing(event):
                text = f"{event.node} {text or phrase(event)}."
        shown = event._asdict() | {"what": class_of(event), "text": cut(text, 400)}
        message = event.lost_message if event.kind == Kind.DROP else what
        if isinstance(message, Packet):
            shown["what"] = cut(message.caption(), 32)
        elif event.kind == Kind.CALL and isinstance(event.operation, Invoke):
            shown["what"] = event.operation.function
        if text and event.kind in (Kind.SEND, Kind.DELIVER):
            shown["message"] = (
                Tree(what.caption()) if isinstance(what, Packet) else tree_of("", what)
            )
        return shown


def _with_values(value: object) -> str:
    # None may be the answer, as when a read finds nothing.
    return "Ok(None)" if value == Ok(None) else cut(summarized(value, keep=()), 160)


def _call_words(call: Call) -> str:
    return f"{call.client}: {call.operation} {fields_of(plain(call.arguments), 60)}"


def _action_words(action: object, message: str = "a message") -> str:
    return fault_sentence(action, message).replace(f" for {lasting(UNTIL_HEALED)}", "")


def _fault_words(fault: Fault) -> str:
    match fault.when:
        case Nth(source, to, n, name):
            return _action_words(fault.do, f"{name or 'message'} {n} from {source} to {to}")
        case At(time):
            return f"{lasting(time)}: {_action_words(fault.do)}"
    return f"{summarized(fault.when)}: {_action_words(fault.do)}"
