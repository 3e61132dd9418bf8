"""Lab 11 as processes, checked by the judges of the simulator."""

import pytest
from msgspec.structs import replace

from distlab.core import SECOND
from distlab.core.solo import Solo
from distlab.grade.live import perform
from distlab.grade.solution import load_lab, load_whole
from distlab.trace import Kind, Trace
from tests.labs.solutions import sent


@pytest.fixture(scope="module")
def finished(tmp_path_factory):
    """Return the report of a live run of the reference, the run itself, and the module that defines it."""
    solution, _ = load_whole(load_lab("11"), "reference")
    from grading.lab11_payments import live

    runs = []
    stage = replace(live.stage(solution), keep=lambda run: runs.append(run) or ())
    report = perform(stage, tmp_path_factory.mktemp("lab11"), lambda moment: None)
    assert runs, report
    return report, runs[0], live


@pytest.mark.system
def test_the_reference_passes_although_every_service_is_killed(finished):
    report, run, _ = finished
    assert report.is_passed, report
    assert {event.node for event in run.trace.of(Kind.CRASH)} == run.probes.keys() - {"shop"}


def with_probes(run, **changes):
    """Return the run with other final states. It gets a new trace, because facts are cached by trace."""
    probes = {node: replace(run.probes[node], **fields) for node, fields in changes.items()}
    return replace(run, probes=run.probes | probes, trace=Trace(run.trace.events))


@pytest.mark.system
def test_the_judges_see_the_final_state_of_the_services(finished):
    _, run, live = finished
    assert live.money_is_conserved(with_probes(run, accounts={"frozen": {"toys": 1}})).is_broken
    judged = live.judge(with_probes(run, bank={"records": ()}, loyalty={"points": {}}))
    assert {one.promise.code for one in judged if not one.verdict.is_kept} >= {"PAY-S1", "PAY-L1"}


def test_the_shop_waits_while_many_requests_are_unanswered():
    load_whole(load_lab("11"), "reference")
    from grading.lab11_payments.ledger.model import ShopConfig
    from grading.lab11_payments.playground.paced_shop import MAX_IN_FLIGHT, PacedShop
    from labs.lab11_payments.protocol import PayOut, Response

    shop = Solo(PacedShop, ShopConfig("orders"), "shop")
    tickets = [shop.call(PayOut(f"key-{n}", "order"))[0] for n in range(2 * MAX_IN_FLIGHT)]
    assert {one.number for one in sent(shop.advance(3 * SECOND))} == {*tickets[:MAX_IN_FLIGHT]}
    [following] = sent(shop.deliver(Response(tickets[0]), "orders"))
    assert following.number == tickets[MAX_IN_FLIGHT]
    assert not sent(shop.deliver(Response(tickets[0]), "orders"))
