"""A cluster's machines in virtual time, and two ways to find work for them: by request, and by offer.

Both share the same machines among the same queues, and within a queue among its jobs, by the reference of part 3B. What
differs is who decides. Either way it happens once a second, as in the real ones.

*By request*, as in YARN: each job is an application that asks for containers, and the scheduler knows all that is asked
for. Machines report once a second. (Reports that cannot change anything are left out: where nothing has ended since the
last one, and nothing new is asked for that fits.) *With reservations*, a machine is kept for who has waited a minute
for something of more than one vcore, until there is room enough on it.

*By offer*, as in Mesos: each queue is a framework, which alone knows what its jobs need. Once a second all that is free
is offered, machine by machine: each to one framework, the one with the least share of those that wait for something. It
takes what it can use, and is not offered the rest for five seconds, unless more gets free there: Mesos' own figures.
The model flatters: an answer takes no time, and who has all he wants leaves the rest to the others in the same second.
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Container, Iterator, Sequence
from heapq import heappop, heappush
from random import Random
from typing import Any, Final, NamedTuple

from benchmarks.scheduler.workload import DAY, NODE, QUEUES, SIZES, Job

LARGE: Final = SIZES[-1]
REFUSAL: Final = 5
"""Seconds for which a machine is not offered again to who has declined it."""
PATIENCE: Final = 60
"""Seconds after which a machine is kept for who waits for something large."""
KEPT: Final = 0.1
"""Part of the machines that may be kept at a time."""
EVERY: Final = 300
"""Seconds between two looks at the cluster."""


class Look(NamedTuple):
    """How things are at one moment."""

    at: float
    used: float
    """Part of all vcores."""
    crumbs: float
    """Part of the free vcores that is on machines without room for a large container."""
    fairness: float | None
    """Share over weight: the least of a queue that waits, over the greatest of any. None: nobody waits."""
    waiting: int
    """Containers."""


class Machines:
    """What is free, found by size."""

    def __init__(self, count: int, random: Random) -> None:
        self.room = [NODE] * count
        self.random = random
        self._alike = {NODE: list(range(count))}
        """Room -> the machines that have just that."""
        self._place = list(range(count))

    def change(self, machine: int, memory: int, vcores: int) -> None:
        """So much more is free there, or less."""
        old = self.room[machine]
        alike, place = self._alike[old], self._place[machine]
        last = alike.pop()
        if last != machine:
            alike[place] = last
            self._place[last] = place
        new = self.room[machine] = (old[0] + memory, old[1] + vcores)
        alike = self._alike.setdefault(new, [])
        self._place[machine] = len(alike)
        alike.append(machine)

    def with_room_for(self, size: tuple[int, int], kept: Container[int] = ()) -> int | None:
        """Any machine on which it fits, but for those that are kept."""
        memory, vcores = size
        for _ in range(8):  # mostly there are many
            machine = int(self.random.random() * len(self.room))
            room = self.room[machine]
            if room[0] >= memory and room[1] >= vcores and machine not in kept:
                return machine
        found = [ms for (m, v), ms in self._alike.items() if v >= vcores and m >= memory and ms]
        free = [machine for alike in found for machine in alike if machine not in kept]
        return self.random.choice(free) if free else None

    def not_full(self) -> Iterator[int]:
        """All on which anything is free that somebody could use, in another order each time."""
        memory, vcores = SIZES[0]
        count = len(self.room)
        place = int(self.random.random() * count)
        step = self.random.choice([n for n in (7, 11, 13, 17, 19) if count % n])
        for _ in range(count):
            place = (place + step) % count
            room = self.room[place]
            if room[1] >= vcores and room[0] >= memory:
                yield place

    def crumbs(self) -> float:
        """Which part of the free vcores is where no large container fits."""
        free = useless = 0
        for (m, v), alike in self._alike.items():
            free += v * len(alike)
            useless += 0 if m >= LARGE[0] and v >= LARGE[1] else v * len(alike)
        return useless / free if free else 1.0


class Day:
    """A replay. A subclass says how a job is handed in, and what becomes of room that gets free."""

    def __init__(self, fair: Any, jobs: Sequence[Job], machines: int) -> None:
        self.fair = fair
        """The module of the reference."""
        self.jobs = jobs
        self.count = machines
        self.machines = Machines(machines, Random(1))
        self.ends: list[tuple[float, int, int]] = []
        """When, number of the job, machine."""
        self.begun = [0] * len(jobs)
        """Tasks of each job that have begun."""
        self.ended = [0] * len(jobs)
        self.waited = [0.0] * len(jobs)
        """How long until the last one had begun."""
        self.waiting = [0] * len(QUEUES)
        """Containers, by queue."""
        self.used = [[0, 0] for _ in QUEUES]
        self.freed: dict[int, None] = {}
        """Machines on which something has ended that nobody was given yet."""
        self.looks: list[Look] = []
        self.began = 0

    def run(self) -> None:
        """From midnight to midnight, second by second; and on until each task has begun."""
        jobs = deque(self.jobs)
        now = 0
        while now < DAY or jobs or any(self.waiting):
            now += 1
            self.end_all(now)
            while jobs and jobs[0].at <= now:
                job = jobs.popleft()
                self.waiting[job.queue] += job.tasks
                self.hand_in(job)
            if any(self.waiting):
                self.share_out(now)
            if now % EVERY == 0 and now <= DAY:
                self.look(now)

    def end_all(self, now: int) -> None:
        """All tasks that end by then."""
        ends = self.ends
        while ends and ends[0][0] <= now:
            _, number, machine = heappop(ends)
            job = self.jobs[number]
            memory, vcores = SIZES[job.size]
            self.machines.change(machine, memory, vcores)
            used = self.used[job.queue]
            used[0] -= memory
            used[1] -= vcores
            self.ended[number] += 1
            self.freed[machine] = None
            self.end(now, job, machine)

    def begin(self, now: int, number: int, machine: int) -> None:
        """One more task of a job begins."""
        job = self.jobs[number]
        task = self.begun[number]
        self.begun[number] = task + 1
        self.waited[number] = now - job.at
        self.waiting[job.queue] -= 1
        self.began += 1
        memory, vcores = SIZES[job.size]
        self.machines.change(machine, -memory, -vcores)
        used = self.used[job.queue]
        used[0] += memory
        used[1] += vcores
        heappush(self.ends, (now + job.takes(task), number, machine))

    def look(self, now: int) -> None:
        """Write down how things are."""
        shares = [self.share(queue) for queue in range(len(QUEUES))]
        hungry = [share for share, waits in zip(shares, self.waiting, strict=True) if waits]
        self.looks.append(
            Look(
                now,
                sum(vcores for _, vcores in self.used) / (NODE[1] * self.count),
                self.machines.crumbs(),
                min(hungry) / (max(shares) or 1) if hungry else None,
                sum(self.waiting),
            )
        )

    def share(self, queue: int) -> float:
        """Its dominant share, over its weight."""
        memory, vcores = self.used[queue]
        weight = list(QUEUES.values())[queue]
        return max(memory / NODE[0], vcores / NODE[1]) / self.count / weight

    def hand_in(self, job: Job) -> None:
        """Somebody has a new job."""
        raise NotImplementedError

    def end(self, now: int, job: Job, machine: int) -> None:
        """A container of that job has ended there."""
        raise NotImplementedError

    def share_out(self, now: int) -> None:
        """Once a second, while anybody waits."""
        raise NotImplementedError


class Requests(Day):
    """The scheduler knows who needs what."""

    def __init__(self, fair: Any, jobs: Sequence[Job], machines: int) -> None:
        super().__init__(fair, jobs, machines)
        self.names = list(QUEUES)
        queues = [fair.Queue(name, "root", weight) for name, weight in QUEUES.items()]
        self.scheduler = fair.FairScheduler([fair.Queue("root"), *queues])
        for machine in range(machines):
            self.scheduler.add_node(fair.NodeView(machine, fair.Resources(*NODE)))
        self.sizes = [fair.Resources(*size) for size in SIZES]
        self.running: dict[tuple[int, int], list[int]] = {}
        """(job, machine) -> its containers there."""
        self.last = 0
        """The newest container."""
        self.kept: dict[int, int] = {}
        """Machine -> the job that it is kept for: none, without reservations."""
        self.new: list[Job] = []
        """Handed in since the last reports."""

    def hand_in(self, job: Job) -> None:
        number = job.number
        self.scheduler.add_app(number, self.names[job.queue])
        self.scheduler.ask(number, [self.fair.Ask(self.sizes[job.size], job.tasks)])
        self.new.append(job)

    def end(self, now: int, job: Job, machine: int) -> None:
        containers = self.running[job.number, machine]
        self.scheduler.release(job.number, containers.pop())
        if not containers:
            del self.running[job.number, machine]
        if self.ended[job.number] == job.tasks:
            self.scheduler.remove_app(job.number)

    def share_out(self, now: int) -> None:
        freed, self.freed = self.freed, {}
        for machine in freed:
            self.report(now, machine)
        new, self.new = self.new, []
        nowhere: set[int] = set()
        """Sizes for which there is no room now."""
        for job in new:
            while self.begun[job.number] < job.tasks and job.size not in nowhere:
                machine = self.machines.with_room_for(SIZES[job.size], self.kept)
                if machine is None or not self.report(now, machine):
                    nowhere.add(job.size)

    def report(self, now: int, machine: int) -> bool:
        """A heartbeat. Whether anything was granted."""
        grants = self.scheduler.allocate(machine, 0)
        for grant in grants:
            self.running.setdefault((grant.app, machine), []).append(grant.container)
            self.last = grant.container
            self.begin(now, grant.app, machine)
        return bool(grants)


class Reservations(Requests):
    """The same; and for who has waited too long for something large a machine is kept until there is room enough."""

    def __init__(self, fair: Any, jobs: Sequence[Job], machines: int) -> None:
        super().__init__(fair, jobs, machines)
        self.large: deque[int] = deque()
        """Jobs that could not begin at once, the oldest first, and have no machine kept for them."""

    def hand_in(self, job: Job) -> None:
        super().hand_in(job)
        if SIZES[job.size][1] > 1:
            self.large.append(job.number)

    def report(self, now: int, machine: int) -> bool:
        number = self.kept.get(machine)
        if number is None:
            number = self.longest_waiting(now)
            if number is None:
                return super().report(now, machine)
            self.kept[machine] = number
        job = self.jobs[number]
        if self.begun[number] < job.tasks:
            memory, vcores = SIZES[job.size]
            room = self.machines.room[machine]
            if memory > room[0] or vcores > room[1]:
                return False
            self.give(now, job, machine)
        del self.kept[machine]
        if self.begun[number] < job.tasks:
            self.large.append(number)
        super().report(now, machine)
        return True

    def longest_waiting(self, now: int) -> int | None:
        """The job that the next machine is to be kept for, if there are not too many of those yet."""
        while self.large and len(self.kept) < KEPT * self.count:
            number = self.large[0]
            if now < self.jobs[number].at + PATIENCE:
                return None
            self.large.popleft()
            if self.begun[number] < self.jobs[number].tasks:
                return number
        return None

    def give(self, now: int, job: Job, machine: int) -> None:
        """One container, past the queue: the scheduler hears of it as of one that runs already."""
        fair, number = self.fair, job.number
        size = self.sizes[job.size]
        self.last += 1
        self.scheduler.recover(fair.Grant(self.last, number, machine, fair.Ask(size)))
        left = job.tasks - self.begun[number] - 1
        self.scheduler.ask(number, [fair.Ask(size, left)])
        self.running.setdefault((number, machine), []).append(self.last)
        self.begin(now, number, machine)


class Framework:
    """Shares what it is offered among its jobs, as the scheduler does with all of them."""

    def __init__(self, fair: Any, machines: int) -> None:
        self.fair = fair
        self.division = fair.Division("", fair.SINGLE)
        self.division.grow(machines * NODE[0], machines * NODE[1])
        self.leaf = self.division.groups["default"]
        self.members: dict[int, Any] = {}
        self.refused: dict[int, float] = {}
        """Machine -> when."""
        self.asked = -math.inf
        """When it could have had any machine: then it has declined all that it did not take."""

    def may_be_offered(self, machine: int, grown: int, now: int) -> bool:
        refused = self.refused.get(machine, -math.inf)
        return grown > refused or now >= refused + REFUSAL

    def hand_in(self, job: Job) -> None:
        member = self.members[job.number] = self.fair.Member(job.number, self.leaf, job.number)
        ask = self.fair.Ask(self.fair.Resources(*SIZES[job.size]))
        wish = self.fair.Wish(ask, member)
        wish.count = job.tasks
        member.wishes.append(wish)
        self.division.remember(wish)
        self.division.enter(member)

    def accept(self, machine: int, room: tuple[int, int]) -> Iterator[int]:
        """What it starts there: the jobs' numbers."""
        for wish in self.division.fill(self.fair.Machine(machine, "", "", *room)):
            yield wish.member.app

    def ended(self, job: Job, is_last: bool) -> None:
        member = self.members[job.number]
        memory, vcores = SIZES[job.size]
        self.division.use(member, -memory, -vcores, True)
        self.division.enter(member)
        if is_last:
            del self.members[job.number]


class Offers(Day):
    """The master knows what is free, and each framework what it needs."""

    def __init__(self, fair: Any, jobs: Sequence[Job], machines: int) -> None:
        super().__init__(fair, jobs, machines)
        self.frameworks = [Framework(fair, machines) for _ in QUEUES]
        self.grown = [0] * machines
        """When something got free there last."""
        self.made = 0
        """Offers."""

    def hand_in(self, job: Job) -> None:
        self.frameworks[job.queue].hand_in(job)

    def end(self, now: int, job: Job, machine: int) -> None:
        self.frameworks[job.queue].ended(job, self.ended[job.number] == job.tasks)
        self.grown[machine] = now

    def share_out(self, now: int) -> None:
        """Each machine to the framework with the least share, of those that want it; offered counts as had."""
        wanting = [queue for queue, waits in enumerate(self.waiting) if waits]
        shares = {queue: self.share(queue) for queue in wanting}
        weights = list(QUEUES.values())
        if any(now >= self.frameworks[queue].asked + REFUSAL for queue in wanting):
            machines = self.machines.not_full()
            self.freed.clear()
            for queue in wanting:
                self.frameworks[queue].asked = now
        else:
            machines = iter(list(self.freed))
        for machine in machines:
            able = [
                queue
                for queue in wanting
                if self.waiting[queue]
                and self.frameworks[queue].may_be_offered(machine, self.grown[machine], now)
            ]
            if not able:
                if not any(self.waiting):
                    break
                continue
            queue = min(able, key=shares.__getitem__)
            room = self.machines.room[machine]
            shares[queue] += max(room[0] / NODE[0], room[1] / NODE[1]) / self.count / weights[queue]
            self.made += 1
            for number in self.frameworks[queue].accept(machine, room):
                self.begin(now, number, machine)
            self.frameworks[queue].refused[machine] = now
