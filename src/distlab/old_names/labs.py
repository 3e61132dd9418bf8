"""Lets lab modules that use the names of release 0.1.0 run together with modules that use the current names.

A student's file may define an old name while our modules and unit tests use the new one, or the other way around.
After a lab module is executed, whichever of the two names it lacks becomes an alias of the one that it has.

Students cannot see the aliases, so a name of their own always wins (:mod:`.own_names`). A module or class that has both
names is left alone, and a subclass loses the alias for which it has a member of its own.
"""

from __future__ import annotations

from collections.abc import Mapping
from types import ModuleType
from typing import Any
from weakref import WeakKeyDictionary

from distlab.class_annotations import annotations_of
from distlab.old_names.lab_tables import RENAMED
from distlab.old_names.own_names import (
    Unassigned,
    calls_inherited,
    fields_of,
    inherited_names,
    uses_old_names,
)

_RENAMED: WeakKeyDictionary[type, Mapping[str, str]] = WeakKeyDictionary()
"""For each class with renamed members: the new name of each, by its old name."""
_ALIASES: WeakKeyDictionary[type, dict[str, str]] = WeakKeyDictionary()
"""For each class: the aliases that were added to it, each with the name that it stands for."""


def add_aliases(module: ModuleType, name: str) -> None:
    """Give a lab's module both the old and the new version of each renamed name. ``name`` is its dotted name."""
    members: dict[str, dict[str, str]] = {}
    for path, new in RENAMED.get(name.removeprefix("labs."), {}).items():
        owner, _, old = path.rpartition(".")
        members.setdefault(owner, {})[old] = new
    _alias_definitions(module, members.pop("", {}))
    classes = {
        key: value
        for key, value in vars(module).items()
        if isinstance(value, type) and value.__module__ == module.__name__
    }
    for owner in members.keys() & classes.keys():
        _alias_members(classes[owner], members[owner])
    for cls in classes.values():
        alias_overrides(cls)


def alias_overrides(cls: type) -> None:
    """Make a subclass that overrides a method under one name override it under the other one too.

    If the subclass or one of its mixins uses an alias for a member of its own, that member replaces the alias.
    """
    for base in cls.__mro__[1:]:
        for alias, name in _ALIASES.get(base, {}).items():
            if owner := _own_member(cls, base, alias):
                _restore(cls, owner, alias)
            elif not isinstance(vars(base)[alias], _FieldAlias):
                _ALIASES.setdefault(cls, {}).update(_alias_definitions(cls, {alias: name}))


def todays_name(module: str, name: str) -> str:
    """Return the current qualified name of a lab's function or method, given its old or its current name."""
    renamed = RENAMED.get(module.removeprefix("labs."), {})
    owner, dot, member = name.rpartition(".")
    prefix = renamed.get(owner, owner) + dot
    return prefix + renamed.get(prefix + member, member)


class _FieldAlias:
    """A descriptor that reads and writes another attribute of the instance."""

    def __init__(self, field: str) -> None:
        self.field = field

    def __get__(self, instance: object, owner: type | None = None) -> Any:
        return self if instance is None else getattr(instance, self.field)

    def __set__(self, instance: object, value: object) -> None:
        setattr(instance, self.field, value)


def _alias_definitions(owner: object, names: Mapping[str, str]) -> dict[str, str]:
    """Add the missing name of each pair of which ``owner`` defines exactly one. Return the added aliases."""
    added = {}
    for pair in names.items():
        for defined, alias in (pair, pair[::-1]):
            if defined in vars(owner) and alias not in vars(owner):
                setattr(owner, alias, vars(owner)[defined])
                added[alias] = defined
    return added


def _alias_members(cls: type, names: Mapping[str, str]) -> None:
    fields = fields_of(cls)
    # A student's base class may use an old name for a member of its own, which an alias would hide.
    inherited = inherited_names(cls) - fields - vars(cls).keys()
    names = {old: new for old, new in names.items() if old not in inherited or new in inherited}
    methods = {old: new for old, new in names.items() if fields.isdisjoint((old, new))}
    _RENAMED[cls] = names
    _ALIASES[cls] = _alias_definitions(cls, methods)
    for pair in names.items():
        for defined, alias in (pair, pair[::-1]):
            if defined in fields and alias not in fields and not hasattr(cls, alias):
                setattr(cls, alias, _FieldAlias(defined))
                _ALIASES[cls][alias] = defined


def _own_member(cls: type, base: type, alias: str) -> type | None:
    """Return the class in the hierarchy of ``cls`` that uses an alias of ``base`` for something else, if any."""
    for other in cls.__mro__:
        is_defined = alias in vars(other) and alias not in _ALIASES.get(other, ())
        has_member = is_defined or alias in fields_of(other)
        if has_member and other not in base.__mro__ and not _is_override(other, base, alias):
            return other
    return None


def _is_override(cls: type, base: type, alias: str) -> bool:
    """Return whether the member ``alias`` of ``cls`` means the member of ``base`` for which that alias stands."""
    name, member = _ALIASES[base][alias], vars(cls).get(alias)
    is_field = isinstance(vars(base)[alias], _FieldAlias)
    if not issubclass(cls, base) or isinstance(member, Unassigned):
        return False
    if is_field != (alias in fields_of(cls)):
        return False
    if _ALIASES.get(cls, {}).get(name) == alias:
        return True
    if name in vars(cls) or name in fields_of(cls):
        return False
    renamed = {old: new for each in cls.__mro__ for old, new in _RENAMED.get(each, {}).items()}
    if alias not in renamed:  # it is the current name, which the base class lacked
        return True
    if is_field:
        declared = annotations_of(base).get(name)
        is_same_type = annotations_of(cls).get(alias, declared) == declared
        return is_same_type and uses_old_names(cls, renamed)
    return calls_inherited(cls, alias) or uses_old_names(cls, renamed)


def _restore(cls: type, owner: type, name: str) -> None:
    """Make the member of ``owner`` visible in ``cls``, unless no alias hides it."""
    holder = next(each for each in cls.__mro__ if name in vars(each))
    if name in _ALIASES.get(holder, ()):
        setattr(cls, name, vars(owner).get(name, Unassigned(name)))
        _ALIASES.get(cls, {}).pop(name, None)
