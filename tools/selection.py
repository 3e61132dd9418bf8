"""A pytest plugin that marks as ``nightly`` the cases of the second tier.

The first tier runs ``pytest -m "not nightly"``, and the second ``pytest -m nightly``, so every case runs in one of
them. The marks depend only on the files in the tree.
"""

from collections import Counter
from collections.abc import Callable, Sequence
from fnmatch import fnmatch
from functools import cache
from typing import Any

import pytest

STEP = 7
"""The first tier has every seventh case. A prime number does not always pick the same value of a second parameter."""

SECOND_TIER = {
    "check": "benchmark",
    "cli": """
        check_protocol check_workloads combine debugging docs_command explanations explore hint*
        kafka_admin kafka_limits machines maelstrom* make_variables other_tools play* plot
        protocol_* pytest_plugin quiz search serve story_view user_environment workbench zookeeper_*
    """,
    "course": "difficulties estimate museum* page_runs warmups",
    "docs": "look museum search served_pages tutorial workbench",
    "explore": "inside twin",
    "grader": "cause failure_location known_bugs omissions slips story* telling_reports walks",
    "hosted": "examples libzmq",
    "labs": "*_benchmark *_experiments lab7_reports lab10_paxos_model suspects",
    "live": "experiments lab[678]_* lab1[0-3]_* status_page",
    "pictures": "log mapreduce scheduler streaming two_phase_commit",
    "tools": "benchmark_* synthetic_class",
}
"""For each directory, the files that are in the second tier, as patterns without ``test_`` and ``.py``.

They test explanations, pictures, optional tools and the later labs' live runs. Mark a test in one of them with
``protects`` if it guards points, stored work or withheld files.
"""


@cache
def is_in_second_tier(file: str) -> bool:
    """Return whether ``SECOND_TIER`` lists the file, whose path starts at the project's root."""
    for directory, patterns in SECOND_TIER.items():
        if any(fnmatch(file, f"tests/{directory}/test_{each}.py") for each in patterns.split()):
            return True
    return False


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Mark the listed files, the alternative's case of a test on both solutions, and most repetitive cases."""
    known = {item.nodeid for item in items}
    earlier_cases = Counter[str]()
    for item in items:
        function, _, case = item.nodeid.partition("[")
        on_reference = f"{function}[{case.replace('alternative', 'reference')}"
        is_repeated = on_reference != item.nodeid and on_reference in known
        is_listed = is_in_second_tier(function.partition("::")[0])
        if is_repeated or (is_listed and not item.get_closest_marker("protects")):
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
