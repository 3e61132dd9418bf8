"""A program's sets differ from Python's only in their order."""

import operator
from random import Random

import pytest

from distlab.hosted.repeatable.sets import FrozenSet, Set

MEMBERS = [0, 1, 2, 8, "a", "b", b"a", None, (1, 2), ("a", 1), frozenset("a"), object()]
WITH_MEMBER = ["add", "remove", "discard"]
COMBINING = ["intersection", "difference", "symmetric_difference"]
WITH_COLLECTION = ["union", "update", *COMBINING, *(f"{name}_update" for name in COMBINING)]
OPERATORS = ["or_", "and_", "sub", "xor", "ior", "iand", "isub", "ixor", "le", "eq"]


def random_operation(random):
    others = random.choices(MEMBERS, k=random.randrange(8))
    kind = random.choice([list, iter, set, frozenset])
    method = random.choice(WITH_COLLECTION)
    function = getattr(operator, random.choice(OPERATORS))
    operations = [
        operator.methodcaller(random.choice(WITH_MEMBER), random.choice(MEMBERS)),
        operator.methodcaller(random.choice(["copy", "clear"])),
        lambda members: getattr(members, method)(kind(others)),
        lambda members: getattr(members, method)(members),
        lambda members: function(members, kind(others)),
        lambda members: function(kind(others), members),
    ]
    return random.choices(operations, [4, 1, 4, 1, 4, 2])[0]


def outcome(operation, members):
    try:
        result = operation(members)
    except (AttributeError, KeyError, TypeError) as error:
        return type(error)
    if isinstance(result, set | frozenset):
        return type(result).__name__, sorted(map(repr, result)), len(result)
    return result


@pytest.mark.parametrize(("ours", "pythons"), [(Set, set), (FrozenSet, frozenset)])
def test_random_operations_agree_with_python(ours, pythons):
    random = Random(1)
    members, expected = ours(MEMBERS[::2]), pythons(MEMBERS[::2])
    for _ in range(3000):
        operation = random_operation(random)
        assert outcome(operation, members) == outcome(operation, expected)
        assert sorted(map(repr, members)) == sorted(map(repr, expected))
        if ours is Set and members and random.random() < 0.1:
            expected.remove(members.pop())
