"""Reports the members that a model lacks as not simulated, so that they never look like the program's mistake."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from typing import TypeVar

from distlab.hosted.refusals import refusing

Model = TypeVar("Model", bound=type)


def models(real: type, title: str) -> Callable[[Model], Model]:
    """Return a decorator that gives a class a refusal for each public member of ``real`` that it lacks."""

    def complete(model: Model) -> Model:
        for name in dir(real):
            if name.startswith("_") or _has(model, name):
                continue
            refusal = refusing(f"{title}.{name}")
            setattr(model, name, refusal if callable(getattr(real, name)) else property(refusal))
        return model

    return complete


def _has(model: type, name: str) -> bool:
    """asyncio's base classes have every method, but most only raise ``NotImplementedError``."""
    if not hasattr(model, name):
        return False
    member = getattr(model, name)
    return not (inspect.isfunction(member) and member.__code__.co_names == ("NotImplementedError",))
