"""The judges of parts 4C to 4E accept unusual but correct implementations, and report what they observed."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from distlab.grade.lab import Lab, Part
from distlab.grade.runs.perform import perform
from distlab.grade.solution import load_solution
from distlab.grader.engine.grading import Grading
from distlab.trace import Kind
from tests.labs.variants import graded

PATTERNS = ("C", "D", "E1", "E2", "E3")


def parts(lab: Lab) -> list[Part]:
    return [lab.part(code) for code in PATTERNS]


# -- programs that are wrong even without faults must not earn the points ---------------------------------------------


def never_commits(base: Any) -> Any:
    """Cancel every transaction, which is trivially safe."""

    class Manager(base):  # type: ignore[misc]
        def decide(self, transaction: Any, phase: str, reason: str = "") -> None:
            super().decide(transaction, "cancelling", reason)

    return Manager


def always_turns(base: Any) -> Any:
    """Compensate every saga at its last step."""

    class Orchestrator(base):  # type: ignore[misc]
        def save_and_resume(self, saga: Any) -> None:
            from msgspec import structs

            if saga.is_forward and saga.is_over:
                saga = structs.replace(saga, at=saga.at - 1, is_forward=False)
            super().save_and_resume(saga)

    return Orchestrator


def never_sells(base: Any) -> Any:
    """Abort every sale."""
    from labs.lab4_transactions.txmsg import HalfStored

    class Seller(base):  # type: ignore[misc]
        def on_half_stored(self, stored: HalfStored) -> None:
            pass

    return Seller


def never_pays(base: Any) -> Any:
    """Cancels every payment."""

    class Initiator(base):  # type: ignore[misc]
        def commit_locally(self, payment: int) -> None:
            self.cancel(self.activity(payment), "better not")

    return Initiator


def sends_nonsense_on(base: Any) -> Any:
    """Forward requests to the banks without validation, even to banks that do not exist."""

    def objection(*_: Any) -> str:
        return ""

    return objection


WRONG: dict[str, tuple[str, str, Callable[[Any], Any], str]] = {
    "never commits": ("C", "tcc_manager:Manager", never_commits, "TX2-L7"),
    "sends nonsense on": ("C", "tcc_manager:validate_legs", sends_nonsense_on, "TX2-S4"),
    "always turns": ("D", "saga_orchestrator:Orchestrator", always_turns, "TX2-L8"),
    "never sells": ("E2", "txmsg_seller:Seller", never_sells, "TX2-L6"),
    "never pays": ("E3", "xts_initiator:Initiator", never_pays, "TX2-L2"),
}


@pytest.mark.parametrize("name", WRONG)
def test_a_program_that_does_no_work_earns_few_points(lab: Lab, name: str) -> None:
    code, replaces, variant, promise = WRONG[name]
    result = graded(lab, code, replaces, variant, runs=10)
    assert promise in {p.code for p in result.promises if p.broken is not None}
    earned = sum(p.earned for p in result.promises)
    assert earned <= 0.6 * sum(p.points for p in result.promises)


# -- the judges -------------------------------------------------------------------------------------------------------


EXPLAINED = {
    "answers-early": "Transfer 'rent' was reported as successful but then canceled",
    "key-in-memory": "Transfer 'rent' was executed twice, as transactions 1 and ",
    "confirms-every-time": (
        "2 Confirm requests for one reservation (transaction 1, branch 0) "
        "and applied the amount each time"
    ),
    "tried-when-full": "accepted a reservation but later could not confirm it",
}


@pytest.mark.parametrize("mutant", EXPLAINED)
def test_a_wrong_balance_is_explained_by_the_messages(lab: Lab, mutant: str) -> None:
    part = lab.part("C")
    solution = load_solution(lab, part, f"mutant:{mutant}")
    result = Grading(lab, part, solution, runs=0, only="TX2-S4", keep=False).grade()
    (promise,) = result.promises
    assert promise.broken is not None
    assert EXPLAINED[mutant] in promise.broken.reason


def test_a_full_disk_stops_a_node(lab: Lab) -> None:
    for part in parts(lab):
        for directed in part.schedules:
            if directed.name.startswith("the disk "):
                solution = load_solution(lab, part, "reference")
                run = perform(part, solution, directed.scenario).run
                assert run is not None
                stops = [str(event.what) for event in run.trace.of(Kind.STOP)]
                assert any("DiskFull" in why for why in stops), directed.name


def test_schedules_have_unique_names(lab: Lab) -> None:
    ours = [directed.name for part in parts(lab) for directed in part.schedules]
    others = [d.name for part in lab.parts if part.code not in PATTERNS for d in part.schedules]
    assert [name for name in set(ours) if ours.count(name) > 1 or name in others] == []


def test_every_order_of_six_messages_is_played() -> None:
    from grading.lab4_transactions.tcc.unit_tests import orders

    assert len(set(orders())) == 90
    beginnings = {order[:length] for order in orders() for length in range(1, 7)}
    assert {"XT", "TXT", "XXT", "TCC", "CT"} <= beginnings
