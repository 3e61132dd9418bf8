"""One run under attack: the adversary's means of adding faults and calls to it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from random import Random
from typing import NamedTuple

from msgspec.structs import replace

from distlab.core.values import MS, SECOND, Address
from distlab.faults import (
    AnyAction,
    At,
    Crash,
    Cut,
    Fault,
    Partition,
    Pause,
    Plan,
    Redeliver,
    Stall,
    Survival,
    Trigger,
)
from distlab.grade.lab import Part, Run
from distlab.grade.runs.perform import as_run, operation_of, set_up
from distlab.grade.scenario import Call, Scenario
from distlab.grade.solution import Solution
from distlab.grader.stages.adversary.observer import Observer, Profile, Sent
from distlab.sim.network import Parcel
from distlab.trace import NOTICED, Kind

MOST_WAITING = 40
"""The adversary begins no further operation while this many are waiting, except for the final ones."""
FIRST_NUMBER = 100
"""The number of the first update. All have three digits, so that no value contains another."""
ROUND_TRIP = 15 * MS
"""Enough time for the adversary to carry a request and its reply."""
UNTIL_ENDED = 1000 * SECOND
"""The provisional duration of a fault that lasts until the adversary ends it."""

Lasting = Partition | Cut | Pause | Crash


class Request(NamedTuple):
    """An operation that the adversary has begun."""

    value: bytes
    """The unique value that it writes, if it is an update."""
    message: Sent | None
    """The client's first message, or None if operations are called directly on the servers."""


class Attack(Observer):
    """A run to which the adversary adds faults and calls, which it records as a scenario.

    A replay has the same order of events: a fault precedes all other events of its microsecond, as in any plan, and a
    call or the end of a fault gets a microsecond in which nothing else happens.
    """

    def __init__(
        self, part: Part, solution: Solution, start: Scenario, profile: Profile, random: Random
    ) -> None:
        assert part.cluster is not None
        assert part.adversary is not None
        self.random, self.target = random, part.adversary
        self._start, self._stage = start, part.cluster(solution, start)
        simulation = set_up(self._stage, start, NOTICED | part.record)
        super().__init__(simulation, self._stage.cluster.with_role(self.target.role), profile)
        self.returns_previous = self.target.returns_previous
        simulation.between_syncs = self._spring_trap
        self.turn = 0
        """The number of earlier attacks of this kind. With it, a recipe can try each of a few choices once."""
        self.heals = True
        """Whether :meth:`finish` ends all faults and waits for all replies. If not, only safety can be judged."""
        self.traps = 0
        """How often the adversary may still cut a server's power by reflex, at a moment when its disk lags behind:
        between two syncs of one handler, or just after it has sent a message without syncing.
        """
        self.trapped: list[tuple[Address, int]] = []
        """The servers that are down because of a trap, each with the number of that fault."""
        self._calls: list[Call] = []
        self._faults: list[Fault] = []
        self._latest_fault = 0
        self._enders: dict[int, Callable[[], None]] = {}
        """For each fault that lasts until it is ended: its index in ``_faults``, and the function that ends it."""
        self._withdrawn: list[Trigger] = []
        """The triggers of the stalls and splits that no thread has reached. The scenario omits them."""
        self._heal_at: int | None = None

    def timeouts(self, least: float, most: float) -> int:
        """Return a random duration within this range of multiples of the program's timeout."""
        return int(self.profile.timeout * self.random.uniform(least, most))

    def linger(self, *servers: Address) -> None:
        """Wait for any time within the range of these servers' timers, often until just before one of them expires.

        A design with leases refuses to vote for a while after a restart, which hides what it has forgotten.
        """
        timers = [
            left for left in self.timers(*servers) if ROUND_TRIP < left < 5 * self.profile.timeout
        ]
        if timers and self.random.random() < 0.6:
            self.sleep(self.random.choice([min(timers), *timers]) - ROUND_TRIP)
        else:
            self.sleep(self.random.randrange(max([self.profile.timeout, *timers]) + ROUND_TRIP))

    # -- Faults ---------------------------------------------------------------------------------------------------

    def _free_moment(self) -> int:
        while self._simulation.next_time <= self.now + 1:
            self.sleep(1)
        return self.now + 1

    def inject(self, *actions: AnyAction) -> None:
        """Apply the faults in consecutive microseconds."""
        while self._latest_fault > self.now:  # a trap has taken the next microsecond
            self.sleep(1)
        for time, action in enumerate(actions, self.now + 1):
            self._add(time, action)
        self.sleep(len(actions))

    def _add(self, time: int, action: AnyAction) -> None:
        self._latest_fault = time
        self._faults.append(Fault(At(time), action))
        self._simulation.injector.add_first(time, action)

    def begin(self, action: Lasting) -> int | None:
        """Apply a fault whose duration is :data:`UNTIL_ENDED`. Return its number, or None if its node is down."""
        self._free_moment()
        simulation, node = self._simulation, Address(getattr(action, "node", ""))
        if node and node not in simulation.up:
            return None
        number, incarnations = len(self._faults), simulation.incarnations[node]
        self.inject(action)
        if isinstance(action, Crash):
            self._enders[number] = partial(simulation.restart, (node, incarnations))
        else:
            self._enders[number] = simulation.injector.ender_of_latest()
        return number

    def end(self, number: int | None) -> None:
        """End the fault with this number, unless it has ended already."""
        if number in self._enders:
            self._faults[number] = _ending(self._faults[number], self._free_moment())
            self.sleep(1)
            self._enders.pop(number)()
            self.sleep(0)

    @contextmanager
    def during(self, action: Lasting) -> Iterator[None]:
        number = self.begin(action)
        yield
        self.end(number)

    def restart(self, server: str, after: int = 200) -> None:
        """Cut a server's power. In most cases, it loses all unsynced writes."""
        survivals = [Survival.NOTHING] * 4 + [Survival.SOME, Survival.TORN]
        self.inject(Crash(server, after, self.random.choice(survivals)))

    def withdraw_stalls(self) -> None:
        """Cancel the stalls and splits that no thread has reached yet."""
        self._withdrawn += self._simulation.injector.in_programs.withdraw()

    def deliver(self, *messages: Sent) -> None:
        """Deliver these messages now, whether they were lost or not."""
        self.inject(*(Redeliver(m.source, m.to, m.cls.__name__, m.time, m.skip) for m in messages))

    def _note_send(self, parcel: Parcel) -> None:
        source = parcel[0].source
        if self.traps and source in self.servers and self._has_unsynced_writes(source):
            self._spring_trap(source)
        super()._note_send(parcel)

    def _has_unsynced_writes(self, server: Address) -> bool:
        """Return whether the server has written data that it has not even asked to sync."""
        process = self._simulation.up.get(server)
        return (
            process is not None and not process.is_syncing and bool(process.device.files.unsynced())
        )

    def _spring_trap(self, server: Address) -> None:
        time = self.now + 1
        is_free = self._latest_fault < time
        if self.traps and is_free and server in self.servers and self.random.random() < 0.4:
            self.traps -= 1
            self.trapped.append((server, len(self._faults)))
            incarnation = server, self._simulation.incarnations[server]
            self._enders[len(self._faults)] = partial(self._simulation.restart, incarnation)
            self._add(time, Crash(server, UNTIL_ENDED, Survival.NOTHING))

    # -- Calls ----------------------------------------------------------------------------------------------------

    def call(self, server: Address, *, is_read: bool = False) -> Request:
        """Begin an update or a read, whose first request goes to ``server``."""
        make, number = self.target.read if is_read else self.target.update, len(self._calls)
        return self._begin_call(make(self._free_moment(), server, FIRST_NUMBER + number))

    def call_other(self, server: Address) -> Request:
        """Begin an operation of another kind, if the part has one."""
        others = self.target.others
        return self._begin_call(
            others(self._free_moment(), server, self._start, self.random) if others else None
        )

    def _begin_call(self, call: Call | None) -> Request:
        if call is None or (self._simulation.open_calls >= MOST_WAITING and not self._heal_at):
            return Request(b"", None)
        number, seen = str(FIRST_NUMBER + len(self._calls)), len(self.requests)
        texts = (text for text in call.arguments.values() if isinstance(text, str))
        value = next((text.encode() for text in texts if number in text), b"")
        self._values += [value] if value else []
        self._calls.append(call)
        self._simulation.call(call.at, call.client, operation_of(call, self._stage))
        self.sleep(1)
        return Request(value, next(iter(self.requests[seen:]), None))

    def clients(self) -> list[Address]:
        """Return the nodes other than servers at which operations are called."""
        callers = (self.target.update(0, server, 0).client for server in self.servers)
        return [Address(node) for node in dict.fromkeys(callers) if node not in self.servers]

    # -- Ending ---------------------------------------------------------------------------------------------------

    def _heal(self) -> None:
        """End all faults, make a last update and a last read, and wait for all replies."""
        if not self.clients() and self._simulation.open_calls > len(self.servers):
            # The proposers of these operations would compete for thousands of events. A restart ends them.
            for server in self.servers:
                self.restart(server)
        self.traps = 0
        # A replay ends a stall when the plan heals. Here, the thread was held before that time was known.
        self.withdraw_stalls()
        if self.stalled_until > self.now:
            self.sleep(self.stalled_until - self.now)
        self._heal_at = self._free_moment()
        self._simulation.inject(Plan(heal_at=self._heal_at))
        self.sleep(1)
        # A new update could repair a log that is stuck, so pending operations must often finish without one.
        if self.random.random() < 0.5 and self._simulation.open_calls:
            end = self.now + self.target.patience
            while self._simulation.open_calls and self.now < end:
                self.wait_for_reply(end - self.now)
            if self._simulation.open_calls:
                return
        self.call(self.random.choice(self.servers))
        self.call(self.random.choice(self.servers), is_read=True)
        self._simulation.run(self.now + self.target.patience, settle=self._stage.settle)

    def scenario(self, longer: int = 0) -> Scenario:
        """Return the scenario that replays the attack so far. Faults that have not ended last this much longer."""
        heal_at = self._heal_at or self.now + 1 + longer
        faults = [
            _ending(fault, heal_at) if number in self._enders else fault
            for number, fault in enumerate(self._faults)
            if fault.when not in self._withdrawn
        ]
        return replace(self._start, calls=tuple(self._calls), plan=Plan(tuple(faults), heal_at))

    def finish(self) -> Run:
        """Return the record of the run, in which each fault has the duration that a replay gives it."""
        if self.heals:
            self._heal()
        simulation, scenario = self._simulation, self.scenario()
        if not self.heals and self.target.ending_at is not None:
            scenario = self.target.ending_at(scenario, self.now)
        final = {f.when.time: f.do for f in scenario.plan.faults if isinstance(f.when, At)}
        events = simulation.trace.events
        for place, event in enumerate(events):
            if event.kind == Kind.FAULT and isinstance(event.what, Lasting):
                events[place] = event._replace(what=final[event.time])
            elif event.kind == Kind.FAULT and isinstance(event.what, Stall):
                duration = min(event.what.duration, (scenario.plan.heal_at or 0) - event.time)
                events[place] = event._replace(what=replace(event.what, duration=duration))
        return as_run(simulation, self._stage, scenario, simulation.probes())


def _ending(fault: Fault, time: int) -> Fault:
    assert isinstance(fault.when, At)
    field = "restart_after" if isinstance(fault.do, Crash) else "duration"
    return Fault(fault.when, replace(fault.do, **{field: time - fault.when.time}))
