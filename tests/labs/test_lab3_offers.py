"""Part 3F: unit tests of an agent, a framework and a master, and the handout's figures for both clusters."""

from __future__ import annotations

from distlab.core import MS, Ok
from distlab.core import effects as fx
from distlab.core.objects import Objects
from distlab.core.solo import Solo
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import load_lab, load_solution, root
from distlab.grader.failures.explain import judge
from distlab.trace import Kind
from tests.labs.solutions import Modules, fixtures, sent

lab, reference = fixtures("3", "F")


def launch(lab: Modules, name: str) -> object:
    return lab.offers.Launch(name, "fw-1", lab.cluster.Task(name))


class Rig:
    """A master, and helpers that send it messages from one agent and two frameworks."""

    def __init__(self, lab: Modules, store: Objects | None = None, **config: object) -> None:
        self.lab = lab
        told = lab.offers.OfferMasterConfig(**config)
        self.solo = Solo(lab.offer_master.OfferMaster, told, "master", store=store or Objects())
        self.number = 0

    def report(self, *attempts: tuple[str, str], epoch: int = 1, life: int = 1) -> list:
        o = self.lab.offers
        self.number += 1
        told = [o.Reported(launch(self.lab, n), o.State(state), False) for n, state in attempts]
        room = self.lab.scheduling.Resources(4096, 4)
        word = o.AgentReport(life, epoch, self.number, room, "", tuple(told))
        return self.solo.deliver(word, "node-1")

    def subscribe(self, who: str = "fw-1", wants: bool = True, *running: str) -> list:
        beliefs = tuple(self.lab.offers.Belief(name, "node-1") for name in running)
        return self.solo.deliver(self.lab.offers.Subscribe(wants, beliefs), who)

    def accept(self, number: int, *names: str) -> list:
        tasks = tuple(launch(self.lab, name) for name in names)
        return self.solo.deliver(self.lab.offers.Accept(number, "node-1", tasks), "fw-1")


def test_launched_resources_are_not_free_until_reported(lab: Modules) -> None:
    rig = Rig(lab)
    rig.subscribe()
    (offer,) = sent(rig.report(), "Offer")
    (orders,) = sent(rig.accept(offer.number, "a", "b"), "Orders")
    assert [each.id for each in orders.launch] == ["a", "b"]
    (rest,) = sent(rig.report(), "Offer")
    assert rest.room == lab.scheduling.Resources(2048, 2)


def test_an_unanswered_offer_goes_to_another_framework(lab: Modules) -> None:
    rig = Rig(lab)
    rig.subscribe("fw-1")
    rig.subscribe("fw-2")
    (offer,) = sent(rig.report(), "Offer")
    assert not sent(rig.report(), "Offer")
    assert sent(rig.solo.advance(100 * MS), "Rescinded")[0].number == offer.number
    assert sent(rig.report(), "Offer")
    assert not any(orders.launch for orders in sent(rig.accept(offer.number, "a"), "Orders"))


def test_a_new_master_does_not_declare_unknown_tasks_lost(lab: Modules) -> None:
    store = Objects()
    Rig(lab, store)
    rig = Rig(lab, store)
    assert not sent(rig.subscribe("fw-1", False, "a", "b"), "Update")
    (orders,) = sent(rig.report(("a", "running"), epoch=1), "Orders")
    assert orders.epoch == 2
    assert not sent(rig.subscribe("fw-1", False, "a", "b"), "Update")
    rig.report(("a", "running"), epoch=2)
    (lost,) = sent(rig.subscribe("fw-1", False, "a", "b"), "Update")
    assert (lost.id, lost.state) == ("b", "lost")


def test_an_agent_sends_status_updates_one_at_a_time(lab: Modules) -> None:
    o = lab.offers
    solo = Solo(lab.agent.Agent, o.AgentConfig("master"), "node-1")
    attempt = launch(lab, "a")
    solo.deliver(o.Orders(1, 1, (attempt,)), "master")
    solo.deliver(o.Orders(1, 1, (attempt,)), "master")
    (job,) = solo.jobs
    solo.finish_job(job)

    def told() -> list:
        last = sent(solo.advance(25 * MS), "AgentReport")[-1]
        return [(each.state, each.is_news) for each in last.attempts]

    assert told() == [("running", True)]
    solo.deliver(o.Acknowledge("a", o.State.RUNNING), "fw-1")
    solo.deliver(o.Acknowledge("a", o.State.RUNNING), "fw-1")
    assert told() == [("done", True)]
    solo.deliver(o.Acknowledge("a", o.State.DONE), "fw-1")
    assert told() == []
    solo.deliver(o.Orders(1, 1, (attempt,)), "master")
    assert not solo.jobs


def test_a_framework_takes_what_fits_and_declines_the_rest(lab: Modules) -> None:
    o, c = lab.offers, lab.cluster
    solo = Solo(lab.framework.Framework, o.FrameworkConfig("master"), "fw-1")
    solo.call(o.RunJob((c.Task("a"),)))
    room = lab.scheduling.Resources
    assert sent(solo.deliver(o.Offer(1, "node-1", room(512, 1), ""), "master"), "Decline")
    taken = solo.deliver(o.Offer(2, "node-1", room(4096, 4), ""), "master")
    (accept,) = sent(taken, "Accept")
    (attempt,) = accept.launch
    solo.deliver(o.Update(attempt.id, "node-1", o.State.RUNNING), "master")
    done = solo.deliver(o.Update(attempt.id, "node-1", o.State.DONE), "master")
    done += solo.advance(50 * MS)
    assert [e.outcome for e in done if isinstance(e, fx.Done)] == [Ok(1)]


# -- the handout ------------------------------------------------------------------------------------------------------


def test_the_figures_of_both_clusters_are_true() -> None:
    """The table at the top of the handout: what ``apart`` costs on offers and on requests."""
    lab = load_lab("3")
    part = lab.part("F")
    solution = load_solution(lab, part, "reference")
    page = (root() / "docs" / "labs" / "lab3-offers.md").read_text()
    given, unused, through = [], [], []
    for name in ("tasks need separate machines", "tasks need separate machines, on requests"):
        scenario: Scenario = next(d.scenario for d in part.schedules if d.name == name)
        performance = perform(part, solution, scenario)
        assert performance.run is not None
        assert not any(judge(p, performance).is_broken for p in part.promises if p.judge)
        messages = [event.what for event in performance.run.trace.of(Kind.SEND)]
        leases = {
            signed.lease.container
            for each in messages
            if type(each).__name__ == "Allocated"
            for signed in each.grants
        }
        offers = sum(type(each).__name__ == "Offer" for each in messages)
        started = sum(1 for _ in performance.run.trace.of(Kind.JOB))
        (entry,) = performance.run.history.entries
        given.append(f"{offers} offers" if offers else f"{len(leases)} leases")
        unused.append(
            f"{offers - started} declined" if offers else f"{len(leases) - started} released"
        )
        through.append(f"{((entry.ended or 0) - entry.began) // MS} ms")
    large = next(
        d.scenario
        for d in part.schedules
        if d.name == "one large task competes with many small ones"
    )
    performance = perform(part, solution, large)
    assert performance.run is not None
    ends = [(e.ended or 0) // MS - e.began // MS for e in performance.run.history.entries]
    assert f"finish after {ends[0]} ms, and the large one after {ends[1]} ms" in page.replace(
        "\n", " "
    )
    assert f"| Received | {given[0]} | {given[1]} |" in page
    assert f"| Unusable | {unused[0]} | {unused[1]} |" in page
    assert f"| Completion time | {through[0]} | {through[1]} |" in page
