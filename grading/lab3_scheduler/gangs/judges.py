"""The test oracle of part 3D, which checks each scheduling round against the waiting jobs and the reservations.

The oracle checks a round's placements in order, taking the earlier ones into account. It then checks the
reservations, and that no job is left waiting although it fits. Scenarios are small, so the oracle decides whether
a gang fits by trying all assignments.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence

from distlab.grade.unit_tests import Wrong
from grading.lab3_scheduler.containers.judges import words
from grading.lab3_scheduler.fair_shares.judges.oracle import FairnessOracle, single, total_of
from labs.lab3_scheduler.desk import Answered, Deed, Leave, Look, Register, Want
from labs.lab3_scheduler.placing import Job, Placement, Reserved, Round
from labs.lab3_scheduler.scheduling import Ask, Queue, Resources

Key = tuple[str, str, tuple[Ask, ...]]
"""Identifies a job by its application, gang name and members."""

FEW_MEMBERS = 5
"""The size of the largest gang with unequal members that SC-L5 covers."""


def fits(members: Sequence[Resources], rooms: Mapping[str, Resources]) -> bool:
    """Return whether all ``members`` fit at the same time into ``rooms``, the available resources of each node."""
    if not members:
        return True
    first, rest = members[0], members[1:]
    return any(
        fits(rest, {**rooms, node: room.minus(first)})
        for node, room in rooms.items()
        if first.fits(room)
    )


class GangOracle(FairnessOracle):
    """A model of a correct scheduler's state between scheduling rounds."""

    def __init__(self, queues: Sequence[Queue]) -> None:
        super().__init__(queues)
        self.reserved: tuple[Reserved, ...] = ()
        self.announced: tuple[Reserved, ...] = ()
        """The last round's reservations. A scheduler may keep one whose node or application left and returned."""
        self.head: Key | None = None
        """The oldest waiting non-preemptible job that would fit if the cluster were empty."""
        self.before_it: set[int] = set()
        """The non-preemptible containers that were running when ``head`` became the oldest job."""

    def observe(self, who: str, what: Deed, answer: Answered, now: int) -> None:
        """Check the scheduler's reply to one call, and update the model. Raise :class:`Wrong` if the reply is wrong."""
        if isinstance(what, Look):
            assert answer.round is not None
            self.check_round(answer.round)
            return
        if answer.refused:
            return
        if isinstance(what, (Register, Leave)):
            self.head = None
        if isinstance(what, Want):
            for ask in what.asks:
                if not ask.count:
                    self.wants.pop((who, single(ask)), None)
        super().observe(who, what, answer, now)
        self.wants = {key: count for key, count in self.wants.items() if count}
        # A reservation may end with its node or application, even if that returns before the next round.
        self.reserved = tuple(
            r for r in self.reserved if r.node in self.nodes and r.app in self.apps
        )

    def refusal(self, who: str, what: Deed, container: int) -> str:
        return ""

    # -- Waiting jobs ------------------------------------------------------------------------------------------------

    def jobs(self) -> list[Job]:
        """Return the waiting jobs, oldest first."""
        found: dict[tuple[str, object], Job] = {}
        for (app, ask), count in self.wants.items():
            key = app, ask.gang or ask
            if not ask.gang:
                found[key] = Job(app, "", (ask,), count)
            else:
                others = found[key].members if key in found else ()
                found[key] = Job(app, ask.gang, (*others, *[ask] * count))
        return list(found.values())

    def is_backfill(self, number: int) -> bool:
        ask = self.running[number].ask
        return ask.preemptible and not ask.gang

    def could_hold(self, node: str) -> Resources:
        """Return the resources that would be free on the node if all of its preemptible (backfill) containers were
        killed.
        """
        lasting = (
            grant.ask.capability
            for number, grant in self.running.items()
            if grant.node == node and not self.is_backfill(number)
        )
        return self.nodes[node].capacity.minus(total_of(lasting))

    def could_ever_fit(self, job: Job) -> bool:
        return fits(sizes(job), {name: node.capacity for name, node in self.nodes.items()})

    # -- Checking placements -----------------------------------------------------------------------------------------

    def check_round(self, round_: Round) -> None:
        """Check a scheduling round and the resulting state. Raise :class:`Wrong` on the first violation."""
        before = self.reserved
        for placement in round_.placements:
            self.check_placement(placement, before, round_.reserved)
            name = name_of(placement.grants[0].app, placement.grants[0].ask)
            self.seen["reserved, then placed"] += any(name_of(r.app, r.ask) == name for r in before)
            if self.head is not None and name == name_of(self.head[0], self.head[2][0]):
                self.head = None
        self.reserved = round_.reserved
        self.check_reserved()
        self.nothing_is_idle(self.announced)
        self.announced = round_.reserved
        self.oldest_is_served()

    def check_placement(
        self, placement: Placement, before: Sequence[Reserved], after: Sequence[Reserved]
    ) -> None:
        """Check one placement, then add it to the model."""
        first = placement.grants[0]
        app, ask = first.app, first.ask
        members = tuple(grant.ask for grant in placement.grants)
        job = Job(app, ask.gang, members)
        by_age = [name_of(one.app, one.members[0]) for one in self.jobs()]
        what = (
            (
                f"The scheduler placed gang {ask.gang!r} (containers that must start together) for "
                f"application {app}"
            )
            if ask.gang
            else f"The scheduler placed a container of {words.size(ask.capability)} for application {app}"
        )
        if any((g.app, g.ask.gang) != (app, ask.gang) for g in placement.grants):
            raise Wrong(
                f"{what}, but the same placement includes containers of another job.",
                "containers of one job",
                "containers of several jobs",
                "SC-S6",
            )
        self.check_wanted(what, job)
        self.check_kills(what, job, placement, self.announced, after)
        for number in placement.kills:
            del self.running[number]
            self.seen["backfill ended"] += 1
        for grant in placement.grants:
            if grant.container in self.ever:
                raise Wrong(
                    f"The scheduler used container ID {grant.container} for two containers. Every "
                    "container must get a new ID.",
                    code="SC-S1",
                )
            if grant.node not in self.nodes or not grant.ask.capability.fits(self.free(grant.node)):
                free = self.free(grant.node) if grant.node in self.nodes else "no such node"
                raise Wrong(
                    f"{what}, but node {grant.node} does not have enough free resources.",
                    f"at most {words.size(free)}",
                    words.size(grant.ask.capability),
                    "SC-S1",
                )
            self.take(grant)
        self.wants = {key: count for key, count in self.wants.items() if count}
        self.seen["gang"] += bool(ask.gang) and len(members) > 1
        if job.is_backfill:
            self.seen["backfill on a reserved node"] += any(r.node == first.node for r in before)
            return
        # An older job that has begun to fit the cluster may take over the reservation within this round.
        younger = by_age[by_age.index(name_of(app, ask)) :]
        for grant in placement.grants:
            for reserved in set(before) & set(after):
                is_binding = name_of(reserved.app, reserved.ask) not in younger
                if reserved.node == grant.node and is_binding:
                    raise Wrong(
                        f"{what} on node {grant.node}. That node is reserved for a job of application "
                        f"{reserved.app}, so other jobs may run only preemptible containers there.",
                        code="SC-S14",
                    )

    def check_wanted(self, what: str, job: Job) -> None:
        waiting = [j for j in self.jobs() if (j.app, j.gang) == (job.app, job.gang)]
        if not job.gang:
            if len(job.members) != 1 or all(j.members != job.members for j in waiting):
                raise Wrong(
                    f"{what}, but the placement does not match a single pending request.",
                    code="SC-S6",
                )
        elif not waiting or Counter(waiting[0].members) != Counter(job.members):
            whole = len(waiting[0].members) if waiting else 0
            raise Wrong(
                f"{what}, but the placed containers are not the ones that the gang requested.",
                f"all {words.counted(whole, 'requested container')} together, or none",
                words.counted(len(job.members), "container"),
                "SC-S6",
            )

    def check_kills(
        self,
        what: str,
        job: Job,
        placement: Placement,
        before: Sequence[Reserved],
        after: Sequence[Reserved],
    ) -> None:
        if not placement.kills:
            return
        for number in placement.kills:
            if number not in self.running or not self.is_backfill(number):
                raise Wrong(
                    f"{what} and preempted container {number}, which is not a running preemptible "
                    "container.",
                    "a preemptible container",
                    "a non-preemptible container"
                    if number in self.running
                    else "a container that is not running",
                    "SC-S8",
                )
        if job.is_backfill:
            raise Wrong(
                f"{what} and preempted other containers for it, but a job that is itself preemptible must "
                "not preempt anything.",
                code="SC-S8",
            )
        mine = name_of(job.app, job.members[0])
        closed = {r.node for r in (*before, *after) if name_of(r.app, r.ask) != mine}
        open_rooms = {node: self.free(node) for node in self.nodes if node not in closed}
        if fits(sizes(job), open_rooms):
            raise Wrong(
                f"{what} and preempted {words.containers(placement.kills)}. The job fits into free "
                "resources without any preemption.",
                "no preemptions",
                words.counted(len(placement.kills), "preemption"),
                "SC-S8",
            )
        for number in placement.kills:
            node = self.running[number].node
            need = total_of(g.ask.capability for g in placement.grants if g.node == node)
            others = (self.running[n] for n in placement.kills if n != number)
            room = self.free(node).plus(
                total_of(g.ask.capability for g in others if g.node == node)
            )
            if need.fits(room):
                raise Wrong(
                    f"{what} and needlessly preempted container {number} on node {node}. The job fits "
                    "without that preemption.",
                    f"no preemption of container {number}",
                    f"preemption of {words.containers(placement.kills)}",
                    "SC-S8",
                )

    # -- Checking the state after a round ----------------------------------------------------------------------------

    def check_reserved(self) -> None:
        """Check that only the oldest job has reserved nodes, that it fits on them, and that it has at most one per
        container.
        """
        if not self.reserved:
            return
        names = {name_of(r.app, r.ask) for r in self.reserved}
        nodes = [r.node for r in self.reserved]
        if len(names) > 1:
            raise Wrong(
                "The scheduler reserved nodes for more than one job at a time.",
                "reservations for one job",
                f"reservations for {len(names)} jobs",
                "SC-S14",
            )
        oldest = self.oldest()
        if oldest is None or name_of(oldest.app, oldest.members[0]) not in names:
            shown = (
                (
                    f"reservations for the job of {oldest.app} with containers of "
                    f"{words.size(oldest.members[0].capability)}"
                )
                if oldest
                else "no reservations"
            )
            raise Wrong(
                f"The scheduler reserved nodes for a job of application {self.reserved[0].app}. Only the "
                "oldest waiting job may have reservations, not counting preemptible jobs and jobs too "
                "large for the cluster. "
                f"{f'That is a different job, of application {oldest.app}' if oldest else 'There is no such job'}.",
                shown,
                f"reservations for the job of {self.reserved[0].app} with containers of "
                f"{words.size(self.reserved[0].ask.capability)}",
                "SC-S14",
            )
        rooms = {node: self.nodes[node].capacity for node in nodes if node in self.nodes}
        if (
            len(set(nodes)) != len(nodes)
            or len(nodes) > len(oldest.members)
            or not fits(sizes(oldest), rooms)
        ):
            raise Wrong(
                (
                    f"The scheduler reserved {words.listed('node', nodes)} for a job of application "
                    f"{oldest.app} that needs {words.counted(len(oldest.members), 'container')}, but "
                )
                + (
                    "that list names a node twice."
                    if len(set(nodes)) != len(nodes)
                    else "it may reserve at most one node per container."
                    if len(nodes) > len(oldest.members)
                    else "the job would not fit there even if nothing else were running."
                ),
                code="SC-S14",
            )
        self.seen["reserved"] += 1

    def oldest(self) -> Job | None:
        """Return the oldest waiting non-preemptible job that would fit if the cluster were empty."""
        able = (job for job in self.jobs() if not job.is_backfill and self.could_ever_fit(job))
        return next(able, None)

    def nothing_is_idle(self, before: Sequence[Reserved]) -> None:
        """Check that no waiting job could be placed. Nodes that the previous round reserved for another job count as
        unavailable.
        """
        names = {name_of(job.app, job.members[0]) for job in self.jobs()}
        old = [r for r in before if self.reserved or name_of(r.app, r.ask) in names]
        for job in self.jobs():
            what = (
                f"The scheduler did not place a job of application {job.app}, which needs "
                f"{words.sizes(sizes(job))}"
            )
            if job.is_backfill:
                for node in self.nodes:
                    if job.members[0].capability.fits(self.free(node)):
                        raise Wrong(
                            f"{what}. The job fits on node {node}, which has {words.size(self.free(node))} free.",
                            f"a placement on {node}",
                            "no placement",
                            "SC-L5",
                        )
                continue
            if len(job.members) > FEW_MEMBERS and len(set(sizes(job))) > 1:
                continue
            mine = name_of(job.app, job.members[0])
            closed = {r.node for r in (*old, *self.reserved) if name_of(r.app, r.ask) != mine}
            rooms = {name: self.could_hold(name) for name in self.nodes if name not in closed}
            if fits(sizes(job), rooms):
                raise Wrong(
                    f"{what}. The job fits if the scheduler kills any preemptible containers in its way. "
                    "The room is then: "
                    f"{'; '.join(f'node {n} has {words.size(r)}' for n, r in rooms.items())}.",
                    "a placement",
                    "no placement",
                    "SC-L5",
                )

    def oldest_is_served(self) -> None:
        """Check that the oldest job is placed once the containers that were running when it became the oldest have
        ended.
        """
        job = self.oldest()
        key = (job.app, job.gang, job.members) if job is not None else None
        if key is not None and key == self.head:
            if not self.before_it & self.running.keys():
                raise Wrong(
                    f"Starvation: the oldest waiting job, which belongs to application {key[0]}, was "
                    "still not placed. It may have to wait for containers that were already running when "
                    "it became the oldest, but none of those is in its way any more.",
                    f"a placement of {words.sizes(m.capability for m in key[2])}",
                    "no placement",
                    "SC-L1",
                )
            return
        self.head = key
        self.before_it = {n for n in self.running if not self.is_backfill(n)}


def name_of(app: str, ask: Ask) -> tuple[str, object]:
    """Return a key that identifies the job to which a container belongs."""
    return app, ask.gang or ask


def sizes(job: Job) -> list[Resources]:
    return [ask.capability for ask in job.members]
