"""Describes one moment of a run as JSON values for the page, in the words of the lab's narrator."""

from __future__ import annotations

import contextlib
from typing import Any

from distlab.check import kept
from distlab.cli.play.moves import UNTIL_HEALED, Moves, Offers
from distlab.cli.play.playback import Playback
from distlab.faults import At, Fault, Nth
from distlab.grade.narrator import Narrator
from distlab.grade.runs.perform import as_run
from distlab.grade.scenario import Call
from distlab.trace import Event, Kind
from distlab.trace.labels import cut, fields_of, lasting, plain, plain_state
from distlab.trace.phrases import fault_sentence, phrase, summarized

MOST_EVENTS = 150
"""The number of most recent events in the diagram."""
MOST_ROWS = 60
"""The greatest length of a list, such as that of the messages in flight."""

Json = dict[str, Any]


class View:
    """The state of the nodes at the time of its creation.

    Narrators are written for complete runs and well-formed messages, so generic words replace one that fails.
    """

    def __init__(self, playback: Playback, narrator: type[Narrator]) -> None:
        self._playback, probes = playback, {}
        playback.trace.facts.clear()  # The cached facts describe an earlier moment.
        with contextlib.suppress(Exception):  # The end of the run reports a probe that fails.
            probes = playback.probes()
        self.run = as_run(playback, playback.stage, playback.scenario, probes)
        try:
            self._narrator = narrator(self.run, "", kept())
        except Exception:
            self._narrator = Narrator(self.run, "", kept())
        self._narrator.is_example = True
        self._narrator.at = self._narrator.end = len(playback.trace)
        self.states: dict[str, Json] = {}
        for node, process in playback.up.items():
            state = self.states[node] = {"summary": {}, "fields": {}}
            with contextlib.suppress(Exception):
                state["fields"] = plain_state(process.node._distlab_state())
                state["summary"] = dict(self._narrator.view(node, probes.get(node)))
            if process.jobs:
                state["summary"]["running"] = ", ".join(type(job).__name__ for job in process.jobs)
        self.offers: dict[str, Offers] = {}
        """The moves of each row that :meth:`describe` has returned, by the row's key."""

    def describe(self, moves: Moves) -> Json:
        playback, scenario = self._playback, self._playback.scenario

        def row(key: str, text: str, offers: Offers, **more: object) -> Json:
            self.offers[key] = moves.allowed(offers)
            return {"key": key, "text": text, "moves": list(self.offers[key]), **more}

        timers = [(at[0], n, t) for n, p in playback.up.items() for t, at in p.timers.items()]
        timers.sort(key=lambda timer: timer[:2])
        nodes = [
            row(node, node, moves.of_node(node), role=member.role)
            | {"state": self.states.get(node), "unsynced": playback.devices[node].files.unsynced()}
            for node, member in playback.cluster.members.items()
        ]
        messages = [
            row(f"message {n}", self._name(m.sent.what), moves.of_message(m), due=m.due)
            | {"sent": self._event(m.sent), "detail": cut(repr(m.sent.what), 1000)}
            for n, m in enumerate(moves.messages[:MOST_ROWS])
        ]
        pending = [
            row(f"timer {n}", f"{at}: {summarized(t)}", moves.of_timer(at, t, due), due=due)
            for n, (due, at, t) in enumerate(timers[:MOST_ROWS])
        ]
        faults = [
            row(f"fault {n}", _fault_words(fault), moves.of_fault(fault))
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
                    f"{each.client}: {summarized(each.operation)}",
                    each.outcome and summarized(each.outcome),
                )
                for each in list(self.run.history)[-4:]
            ],
            "events": [self._event(event) for event in playback.trace.events[-MOST_EVENTS:]],
        }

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
            text = f"{event.node} {text or phrase(event)}."
        if event.kind in (Kind.CALL, Kind.RETURN, Kind.DROP, Kind.JOB_END):
            what = what[event.kind in (Kind.CALL, Kind.RETURN)]
        return event._asdict() | {"what": type(what).__name__, "text": cut(text, 400)}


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
