"""Scenarios: all inputs of a run except the program. They can be generated, saved, minimized and replayed."""

from __future__ import annotations

from typing import Any

import msgspec
from msgspec import Struct

from distlab.core.errors import ScenarioError
from distlab.faults import QUIET, STEPS, Fault, Noise, Plan

ONE_NODE = "one node"
"""The key in ``Scenario.shape`` that marks a run of one node among model peers. Its value seeds their choices."""


class Call(Struct, frozen=True):
    """An operation started at a client."""

    at: int
    """The start time, in microseconds since the beginning of the run."""
    client: str
    operation: str
    """Name of the operation's class in the lab's protocol."""
    arguments: dict[str, Any] = {}
    """The operation's fields, as plain JSON values."""


class Scenario(Struct, frozen=True):
    """The inputs of a run: client calls, faults, network noise, and lab-specific parameters such as the worker
    count.
    """

    calls: tuple[Call, ...] = ()
    plan: Plan = Plan()
    noise: Noise = QUIET
    shape: dict[str, Any] = {}
    """The lab-specific parameters of the cluster, as plain JSON values."""

    def with_faults(self, faults: tuple[Fault, ...]) -> Scenario:
        return msgspec.structs.replace(self, plan=msgspec.structs.replace(self.plan, faults=faults))

    def size(self) -> str:
        """Return the scenario's size as text, such as ``3 operations and 1 fault``."""
        calls = len(self.calls)
        faults = sum(not isinstance(fault.do, STEPS) for fault in self.plan.faults)
        return f"{calls} operation{'s' * (calls != 1)} and {faults} fault{'s' * (faults != 1)}"

    def to_json(self) -> bytes:
        return msgspec.json.encode(self)

    @staticmethod
    def from_json(text: bytes | str) -> Scenario:
        """Parse a scenario. Raises ``ScenarioError``, which names the invalid field."""
        try:
            scenario = msgspec.json.decode(text, type=Scenario)
        except msgspec.DecodeError as error:
            raise ScenarioError(f"not a scenario: {error}") from None
        scenario.plan.check()
        return scenario
