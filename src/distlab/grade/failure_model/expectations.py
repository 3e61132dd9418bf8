"""What a scenario expects of its own run, such as that all transactions commit although one message is lost.

A scenario states its expectations in ``Scenario.shape``. They hold only for the scenario as it was written, so it also
stores its checksum there, and any change voids them. A part signs the keys that its failure model lists.
"""

from __future__ import annotations

import zlib
from typing import Any

import msgspec

from distlab.grade.scenario import Scenario

EXTRA_FAULT = "one more fault"
"""The key that marks a scenario with extra faults. It also voids the expectations of a scenario without a checksum."""

SIGNATURE = "signature"
"""The key of the checksum. The minimizer renews it if the reference meets the expectations in a smaller run."""

FINAL_SIGNATURE = "written"
"""The key of a checksum that is never renewed, for expectations that a smaller run need not meet."""


def signed(scenario: Scenario, key: str = SIGNATURE) -> Scenario:
    """Return a copy of the scenario with its checksum in the shape."""
    return msgspec.structs.replace(scenario, shape={**scenario.shape, key: _checksum(scenario)})


def is_unchanged(scenario: Scenario, key: str = SIGNATURE) -> bool:
    """Return whether the scenario has no extra faults, and matches its checksum if it has one."""
    shape = scenario.shape
    return EXTRA_FAULT not in shape and (key not in shape or shape[key] == _checksum(scenario))


def expectation(scenario: Scenario, key: str) -> Any:
    """Return the value that the shape stores under ``key``, or None if the scenario has been changed."""
    return scenario.shape[key] if key in scenario.shape and is_unchanged(scenario) else None


def _checksum(scenario: Scenario) -> int:
    shape = {k: v for k, v in scenario.shape.items() if k not in (SIGNATURE, FINAL_SIGNATURE)}
    # Loading a saved run may select its model, which is no change to the scenario.
    noise = msgspec.structs.replace(scenario.noise, earlier_model=msgspec.UNSET)
    whole = [scenario.calls, scenario.plan, noise, shape]
    return zlib.crc32(msgspec.json.encode(whole, order="sorted"))
