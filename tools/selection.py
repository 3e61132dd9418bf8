"""A pytest plugin that marks as ``nightly`` the cases that CI leaves to the nightly run.

CI runs ``pytest -m "not nightly"``, and the nightly run ``pytest -m nightly``, so every case runs in one of them.
The marks depend only on the tests' source.
"""

from collections import Counter
from collections.abc import Callable, Sequence
from typing import Any

import pytest

from distlab.grade.project.layout import SHIPPED, lab_number

STEP = 7
"""CI runs every seventh case. A prime number does not always pick the same value of a second parameter."""


def has_variants_in_ci(lab: str) -> bool:
    """Return whether CI grades this lab's variants. Those of our labs after the core path are graded at night."""
    return lab not in SHIPPED or lab_number(lab) <= 5


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Mark the alternative's case of a test on both solutions, and six in seven cases of a repetitive test."""
    known = {item.nodeid for item in items}
    earlier_cases = Counter[str]()
    for item in items:
        function, _, case = item.nodeid.partition("[")
        on_reference = f"{function}[{case.replace('alternative', 'reference')}"
        if on_reference != item.nodeid and on_reference in known:
            item.add_marker(pytest.mark.nightly)
        elif item.get_closest_marker("repetitive"):
            if earlier_cases[function] % STEP:
                item.add_marker(pytest.mark.nightly)
            earlier_cases[function] += 1


@pytest.fixture(params=["sample", pytest.param("rest", marks=pytest.mark.nightly)])
def share(request: pytest.FixtureRequest) -> Callable[..., list[Any]]:
    """Divide the cases of a test that loops over them. It runs twice: on every ``step``-th case, and on the others."""
    is_sample = request.param == "sample"

    def chosen(cases: Sequence[Any], step: int = STEP) -> list[Any]:
        return [case for number, case in enumerate(cases) if (number % step == 0) == is_sample]

    return chosen
