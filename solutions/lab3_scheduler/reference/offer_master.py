"""The master: offers what is free, launches what is taken, and remembers nothing that others know better (part 3F).

Theory of operation. What is free on a machine is its capacity, less three things: what its agent *reported*; what we
have ordered, and no report has named yet (*starting*); and what is *offered*, and not answered. An offer is a lock.
So it has an end: an answer, or too long a silence.

The state is *soft*. A master that has just begun knows nothing, and can offer nothing: it has heard of no machine.
Agents and frameworks say all they know again and again, so a moment later it knows everything. Two things keep old
words apart from new ones. An agent's report counts if it names our epoch: then the agent takes no orders of the
master before us any more, and what it says is all there is. And an offer's number begins with the epoch that it is
of.

Nobody is told that an attempt was lost because we do not know it: only because its agent has spoken to us, and does
not.
"""

from __future__ import annotations

from msgspec import Struct, field

from distlab.core import Address, Node, Timer
from labs.lab3_scheduler.allocator import Allocator
from labs.lab3_scheduler.offers import (
    Accept,
    AgentReport,
    Decline,
    Launch,
    Offer,
    OfferMasterConfig,
    Orders,
    Reported,
    Rescinded,
    State,
    Subscribe,
    Update,
    begin_epoch,
)
from labs.lab3_scheduler.scheduling import NOTHING, Resources

EPOCH_BITS = 40
ALIVE = State.RUNNING


class Unanswered(Timer, frozen=True):
    """An offer has been out for too long."""

    offer: int


class Machine(Struct):
    """What we know of an agent."""

    report: AgentReport
    starting: dict[str, Launch] = field(default_factory=dict)
    """Ordered, and not reported yet."""
    revoked: set[str] = field(default_factory=set)

    # BEGIN SOLUTION 3F: your own helpers
    def running(self) -> list[Launch]:
        """What uses room there, and is reported."""
        return [each.launch for each in self.report.attempts if each.state is ALIVE]

    def knows(self, attempt: str) -> bool:
        return attempt in self.starting or any(
            each.launch.id == attempt for each in self.report.attempts
        )

    # END SOLUTION


class Standing(Struct):
    """What we know of a framework."""

    wants: bool
    since: int
    """When it began to want offers, or last took one."""
    has_passed: bool = False
    """It was offered all that it is owed, and did not take it: nobody is ended for its sake."""
    # BEGIN SOLUTION 3F: what else you have to remember
    victims: set[str] = field(default_factory=set)
    """The attempts that were last revoked for it."""
    # END SOLUTION


class Out(Struct, frozen=True):
    """An offer that is not answered."""

    offer: Offer
    framework: str


class OfferMaster(Node):
    """The master of the cluster."""

    config: OfferMasterConfig
    epoch: int
    count: int
    """Of offers, in this epoch."""
    machines: dict[str, Machine]
    """All that have spoken to us in this epoch."""
    frameworks: dict[str, Standing]
    offers: dict[int, Out]
    allocator: Allocator

    def on_start(self) -> None:
        # BEGIN SOLUTION 3F: another epoch; nobody is known
        self.epoch = begin_epoch(self.store)
        self.count = 0
        self.machines, self.frameworks, self.offers = {}, {}, {}
        self.allocator = Allocator(self.config.guarantees)
        # END SOLUTION

    # -- agents ---------------------------------------------------------------------------------------

    def on_agent_report(self, report: AgentReport, agent: Address) -> None:
        """Learn what is true; pass on what is news; offer what is free; repeat what is to be done."""
        # BEGIN SOLUTION 3F: for this epoch, and the newest; else say which epoch this is
        if report.epoch != self.epoch:
            self.send(agent, Orders(report.life, self.epoch))
            return
        machine = self.machines.get(agent)
        if machine is None or report.life > machine.report.life:
            for number in [n for n, out in self.offers.items() if out.offer.agent == agent]:
                self.rescind(number)
            machine = self.machines[agent] = Machine(report)
        elif (report.life, report.number) <= (machine.report.life, machine.report.number):
            return
        machine.report = report
        for each in report.attempts:
            machine.starting.pop(each.launch.id, None)
            if each.is_news:
                self.pass_on(each, agent)
        self.revoke(agent)
        self.offer(agent)
        self.order(agent)
        # END SOLUTION

    # BEGIN SOLUTION 3F: your own helpers
    def pass_on(self, news: Reported, agent: str) -> None:
        self.send(Address(news.launch.framework), Update(news.launch.id, agent, news.state))

    def order(self, agent: str) -> None:
        """What the agent is to do, and has not said that it did."""
        machine = self.machines[agent]
        alive = {launch.id for launch in machine.running()}
        machine.revoked &= alive
        orders = Orders(
            machine.report.life,
            self.epoch,
            tuple(machine.starting.values()),
            tuple(sorted(machine.revoked)),
        )
        self.send(Address(agent), orders)

    def free(self, agent: str) -> Resources:
        """What nobody uses, is about to use, or is thinking about."""
        machine = self.machines[agent]
        room = machine.report.capacity
        for launch in (*machine.running(), *machine.starting.values()):
            room = room.minus(launch.task.capability)
        for out in self.offers.values():
            if out.offer.agent == agent:
                room = room.minus(out.offer.room)
        return room

    def offer(self, agent: str) -> None:
        """All that is free on a machine, to one framework."""
        room = self.free(agent)
        if room == NOTHING or not NOTHING.fits(room):
            return
        wanting = [name for name, each in self.frameworks.items() if each.wants]
        owed = [name for name in wanting if self.missing(name) != NOTHING]
        framework = self.allocator.next(agent, room, wanting, owed, self.monotonic())
        if not framework:
            return
        self.count += 1
        number = self.epoch << EPOCH_BITS | self.count
        offer = Offer(number, agent, room, self.machines[agent].report.label)
        self.offers[number] = Out(offer, framework)
        self.send(Address(framework), offer)
        self.set_timer(Unanswered(number), self.config.patience)

    def rescind(self, number: int) -> None:
        """The offer is void, and its framework had better know."""
        out = self.offers.pop(number)
        self.cancel_timer(Unanswered(number))
        self.send(Address(out.framework), Rescinded(number))

    # END SOLUTION

    def on_unanswered(self, timer: Unanswered) -> None:
        # BEGIN SOLUTION 3F: somebody else may want it
        if timer.offer in self.offers:
            self.rescind(timer.offer)
        # END SOLUTION

    # -- frameworks -----------------------------------------------------------------------------------

    def on_subscribe(self, word: Subscribe, framework: Address) -> None:
        """Remember who wants offers; say what is lost of what is believed to run."""
        # BEGIN SOLUTION 3F: lost is what its agent does not know, if we have heard its agent
        known = self.frameworks.setdefault(framework, Standing(False, self.monotonic()))
        if word.wants and not known.wants:
            known.since, known.has_passed = self.monotonic(), False
        known.wants = word.wants
        for belief in word.running:
            self.deny(framework, belief.id, belief.agent)
        # END SOLUTION

    # BEGIN SOLUTION 3F: your own helpers
    def deny(self, framework: Address, attempt: str, agent: str) -> None:
        """Nothing of that name runs there, or ever will: if that is certain, say so."""
        machine = self.machines.get(agent)
        if machine is not None and not machine.knows(attempt):
            self.send(framework, Update(attempt, agent, State.LOST))

    def take(self, number: int, framework: str) -> Offer | None:
        """The offer is answered; None if it is not out, or not to that framework."""
        out = self.offers.get(number)
        if out is None or out.framework != framework:
            return None
        del self.offers[number]
        self.cancel_timer(Unanswered(number))
        return out.offer

    # END SOLUTION

    def on_accept(self, accept: Accept, framework: Address) -> None:
        """Launch, if the offer is out and all of it fits; the same ``Accept`` comes again until something is
        heard."""
        # BEGIN SOLUTION 3F: take the offer, then order; otherwise say what will never run
        offer = self.take(accept.number, framework)
        needed = Resources()
        for launch in accept.launch:
            needed = needed.plus(launch.task.capability)
        if offer is not None and needed.fits(offer.room):
            machine = self.machines[offer.agent]
            machine.starting |= {launch.id: launch for launch in accept.launch}
            standing = self.frameworks[framework]
            standing.since, standing.has_passed = self.monotonic(), False
            self.order(offer.agent)
        for launch in accept.launch:
            self.deny(framework, launch.id, accept.agent)
        # END SOLUTION

    def on_decline(self, decline: Decline, framework: Address) -> None:
        """The room is free again, and for a while nothing for this framework."""
        # BEGIN SOLUTION 3F: remember the refusal
        offer = self.take(decline.number, framework)
        if offer is not None:
            until = self.monotonic() + decline.refuse
            self.allocator.refuse(framework, offer.agent, offer.room, until)
            if self.missing(framework).fits(offer.room):
                self.frameworks[framework].has_passed = True
        # END SOLUTION

    # -- guarantees -----------------------------------------------------------------------------------

    # BEGIN SOLUTION 3F: your own helpers
    def used(self) -> dict[str, Resources]:
        """What each framework has, less what is about to be ended."""
        total = {name: Resources() for name in self.frameworks}
        for machine in self.machines.values():
            for launch in (*machine.running(), *machine.starting.values()):
                if launch.id not in machine.revoked:
                    before = total.get(launch.framework, Resources())
                    total[launch.framework] = before.plus(launch.task.capability)
        return total

    def missing(self, framework: str) -> Resources:
        return self.allocator.missing(framework, self.used().get(framework, Resources()))

    def revoke(self, agent: str) -> None:
        """Who is owed something, and has waited long enough, is made room for here.

        The wait begins anew when its last victims have gone, on whichever machine.
        """
        machine = self.machines[agent]
        for name, standing in self.frameworks.items():
            if any(standing.victims & each.revoked for each in self.machines.values()):
                standing.since = self.monotonic()
            missing = self.missing(name)
            has_waited = self.monotonic() - standing.since >= self.config.revoke_after
            if standing.wants and has_waited and not standing.has_passed and missing != NOTHING:
                running = [each for each in machine.running() if each.id not in machine.revoked]
                victims = self.allocator.victims(missing, self.free(agent), running, self.used())
                machine.revoked.update(victims)
                standing.victims = set(victims)

    # END SOLUTION
