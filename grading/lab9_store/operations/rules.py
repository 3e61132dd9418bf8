"""The rules of the drainer, on its own messages."""

from __future__ import annotations

from distlab.grade.rules import Breach, Rules, rule
from grading.lab9_store.operations.facts import GROUPS, drainer_config, shared_groups
from labs.lab9_store.fleet import Survey, TakeDown


class DrainRules(Rules):
    nodes = "drainer"

    @rule(
        "OP-S6",
        "Two machines that share a group must never both be down because of your commands.",
        sends=TakeDown,
    )
    def no_command_in_flight(self, command: TakeDown) -> Breach | None:
        for event in self.sent(TakeDown) if command.machine in GROUPS else ():
            old = event.what
            is_rival = old.machine in GROUPS and shared_groups(command.machine, old.machine)
            if is_rival and not self._is_over(old):
                did = f"sent {command}, although no survey had shown that {old} was executed or had expired"
                return Breach(did, event)
        return None

    def _is_over(self, command: TakeDown) -> bool:
        expiry = command.as_of + drainer_config(self.run.scenario).command_ttl
        return any(
            survey.time > expiry
            or any(
                m.name == command.machine and m.last_drain >= command.drain for m in survey.machines
            )
            for survey in (event.what for event in reversed(self.received(Survey)))
        )
