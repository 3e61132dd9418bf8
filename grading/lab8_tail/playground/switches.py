"""The switches of the playground, and the messages through which the gateway passes them to the other nodes."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Literal, get_args

import msgspec
from msgspec import Meta

from distlab.core import Address, Config, Message, Node

SHARDS = 10
Backend = Literal["ads", "prices", "reviews", "users"]
BACKENDS: tuple[str, ...] = get_args(Backend)


class Switches(Config, frozen=True, tag=False):
    """The techniques that are in use, and the planted faults."""

    hedging: bool = True
    cache: bool = True
    tied: bool = False
    """Whether every query is a tied request. This replaces hedging."""
    batch: bool = False
    """Whether the leaves also receive batch work."""
    priorities: bool = True
    """Whether batch work is marked as such."""
    service_ms: Annotated[int, Meta(ge=0, le=1_000)] = 10
    slow_ms: Annotated[int, Meta(ge=0, le=10_000)] = 300
    """The service time of a slow query, and of a miss at the slow backend."""
    slow_leaf: Annotated[int, Meta(ge=0, le=SHARDS)] = 0
    """The number of the leaf on which every query is slow, or 0."""
    slow_every: Annotated[int, Meta(ge=0, le=1_000_000)] = 0
    """One search in this many has a slow query, each time on the next leaf. With 0, no search has one."""
    overload_control: bool = True
    robinhood: bool = True
    slow_backend: Literal[Backend, "none"] = "none"

    def changed(self, form: Mapping[str, str]) -> Switches:
        """Return the switches with the values of a form. Raise ``ValueError`` if one is invalid."""
        types = {field.name: field.type for field in msgspec.structs.fields(self)}
        values = {}
        for name, text in form.items():
            if name not in types:
                raise ValueError(f"There is no switch {name!r}. There are {', '.join(types)}.")
            if types[name] is bool and text not in ("on", "off"):
                raise ValueError(f"{name} must be on or off.")
            try:
                value = text == "on" if types[name] is bool else text
                values[name] = msgspec.convert(value, types[name], strict=False)
            except msgspec.ValidationError as error:
                reason = (
                    f"Choose from {', '.join(BACKENDS)}, none" if "enum" in str(error) else error
                )
                raise ValueError(f"{name} cannot be {text!r}. {reason}.") from None
        return msgspec.structs.replace(self, **values)

    def as_form(self) -> dict[str, str]:
        """Return the form that sets all switches to these values."""
        return {
            name: ("on" if value else "off") if isinstance(value, bool) else str(value)
            for name, value in msgspec.structs.asdict(self).items()
        }

    def query_ms(self, search: int, shard: int, leaf: int) -> int:
        """Return the service time of a query on a leaf. Searches and shards count from 0, and leaves from 1."""
        turn, rest = divmod(search + 1, self.slow_every) if self.slow_every else (0, 1)
        is_planted = rest == 0 and shard == leaf - 1 == turn % SHARDS
        return self.slow_ms if is_planted or leaf == self.slow_leaf else self.service_ms


class SetSwitches(Message, frozen=True):
    """Gateway to node: use these switches. The gateway repeats this message, so a restarted node receives it too."""

    id: str
    switches: Switches


class Counters(Message, frozen=True):
    """Node to gateway: the acknowledgement of ``SetSwitches``, with the node's part of the state view."""

    id: str
    values: dict[str, int]


class Switched(Node):
    """A node that follows the switches. Until the first ones arrive, it uses the defaults."""

    switches: Switches

    def on_start(self) -> None:
        self.switches = Switches()
        super().on_start()

    def view_counters(self) -> dict[str, int]:
        """Return the node's part of the state view."""
        return {}

    def on_set_switches(self, message: SetSwitches, sender: Address) -> None:
        self.switches = message.switches
        self.send(sender, Counters(message.id, self.view_counters()))
