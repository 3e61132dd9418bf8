"""Checks the safety promises of part 3E2: one active AM and one commit (SC-S9), and no duplicate tasks (SC-S15).

An AM attempt *acts* when it sends a ``Look`` that starts tasks, or writes a decision or a result. It may act for
one lease period after sending the newest ``Alive`` that the RM has acknowledged.

No solution can prevent a pause between its lease check and the departure of a message. A message therefore counts
as sent at the time when the handler sent it.
"""

from __future__ import annotations

import msgspec

from distlab.check import Verdict, broken, kept
from distlab.core import MS, Fail
from distlab.grade.lab import Run
from distlab.grade.unit_tests import MOMENT
from distlab.grade.uptime import pauses
from distlab.trace import Event, Kind
from grading.lab3_scheduler.containers.judges import words
from grading.lab3_scheduler.master_restart.cluster import workers
from labs.lab3_scheduler import attempts as p

RESULTS = p.result_key("")


def one_master(run: Run) -> Verdict:
    """Check the first half of SC-S9: an attempt acts only while it has a lease, and its successor starts after that
    lease expires.
    """
    said: dict[tuple[str, int, int], Event] = {}
    leases: dict[str, tuple[int, Event]] = {}
    """Maps each host to the attempt whose lease was renewed last, and to the ``Alive`` that requested the renewal."""
    received: dict[tuple[int, int], Event] = {}
    answered: dict[int, Event] = {}
    """Maps each attempt to the delivery of its newest acknowledged ``Alive``. None of its leases can begin later
    than that.
    """
    started: dict[int, Event] = {}
    for event in run.trace.of(Kind.START, Kind.SEND, Kind.DELIVER, Kind.STORE):
        what = event.what
        if event.kind == Kind.START:
            leases.pop(event.node, None)
        elif event.kind == Kind.DELIVER and isinstance(what, p.Continue):
            asked = said.get((event.node, what.attempt, what.said))
            known = leases.get(event.node)
            if asked is not None and (known is None or known[1].id < asked.id):
                leases[event.node] = what.attempt, asked
        elif event.kind == Kind.SEND and isinstance(what, p.Alive):
            said.setdefault((event.node, what.attempt, what.said), event)
        elif event.kind == Kind.DELIVER and isinstance(what, p.Alive):
            received.setdefault((what.attempt, what.said), event)
        elif event.kind == Kind.SEND and isinstance(what, p.Continue):
            alive = received.get((what.attempt, what.said), event)
            answered[what.attempt] = max(alive, answered.get(what.attempt, alive))
            if what.attempt < max(started, default=0):
                return broken(
                    f"The ResourceManager renewed the lease of ApplicationMaster attempt {what.attempt}, "
                    "although it had already started a later attempt.",
                    event.id,
                    expected=f"a lease renewal only for attempt {max(started)}",
                    got=f"a lease renewal for attempt {what.attempt}",
                )
        elif event.kind == Kind.SEND and isinstance(what, p.StartAttempt):
            last = answered.get(what.attempt - 1)
            if (
                what.attempt not in started
                and last is not None
                and event.time < last.time + p.LEASE
            ):
                return broken(
                    f"The ResourceManager started ApplicationMaster attempt {what.attempt} before the "
                    "previous attempt's lease had expired, so both could be active at once.",
                    last.id,
                    event.id,
                    expected=f"a wait of {p.LEASE // MS} ms after the last acknowledged heartbeat",
                    got=f"a wait of {(event.time - last.time) / MS:.0f} ms",
                )
            first = started.setdefault(what.attempt, event)
            if first.peer != event.peer:
                return broken(
                    f"The ResourceManager started ApplicationMaster attempt {what.attempt} on two hosts. "
                    "A start on another host needs a new attempt number.",
                    first.id,
                    event.id,
                    expected=f"a start on host {first.peer} only",
                    got=f"starts on hosts {first.peer} and {event.peer}",
                )
        elif _acts(event):
            attempt, since = leases.get(event.node, (0, None))
            is_old = isinstance(what, p.Look) and what.attempt != attempt
            if since is None or is_old or _decided_at(run, event) >= since.time + p.LEASE:
                return broken(
                    f"ApplicationMaster {event.node} kept working (started a task or wrote to the shared "
                    "store) without a current lease, its permission to act. A lease lasts "
                    f"{p.LEASE // MS} ms from the sending of a heartbeat that the ResourceManager "
                    "acknowledges.",
                    *([since.id] if since is not None else []),
                    event.id,
                    expected=(
                        f"an acknowledged heartbeat of this attempt, less than {p.LEASE // MS} ms old"
                    ),
                    got=(
                        f"an acknowledged heartbeat of attempt {attempt}, "
                        f"{(event.time - since.time) / MS:.0f} ms old"
                    )
                    if since
                    else "no acknowledged heartbeat",
                )
    return kept()


def _decided_at(run: Run, effect: Event) -> int:
    """Return the time of an effect, or the start of the pause that delayed it if the node paused during the handler."""
    held = (e.time for e in pauses(run, effect.node) if effect.cause < e.id < effect.id)
    return next(held, effect.time)


def _acts(event: Event) -> bool:
    if event.kind == Kind.SEND:
        return isinstance(event.what, p.Look) and bool(event.what.start)
    if event.kind != Kind.STORE or not event.node.startswith("am-"):
        return False
    verb, key, _ = event.what
    return verb == "put_if_absent" and key.startswith((p.DECISION, RESULTS))


def one_commit(run: Run) -> Verdict:
    """Check the second half of SC-S9: the results match the commit decision, and all are stored before success is
    reported.
    """
    decided = next((e for e in puts(run, p.DECISION) if e.what[2]), None)
    first = next(iter(puts(run, RESULTS)), None)
    if first is not None and (decided is None or first.id < decided.id):
        return broken(
            "An ApplicationMaster wrote a final result before it had stored the commit decision, which "
            "says which task outputs are final.",
            first.id,
            expected=f"the decision {p.DECISION!r} written first",
            got=f"the result {first.what[1]!r} written first",
        )
    try:
        blob = run.store.get(p.DECISION)
        outputs = p.Decision.from_bytes(blob).outputs if blob is not None else ()
    except msgspec.MsgspecError as error:
        by = decided.id if decided is not None else 0
        return broken(
            f"The store object {p.DECISION!r} cannot be decoded as a Decision.",
            by,
            expected="a Decision",
            got=str(error),
        )
    for output in outputs:
        found = run.store.get(p.result_key(output.task))
        if found is not None and found != run.store.get(output.key):
            return broken(
                f"Task {output.task!r} may run several times, and the stored commit decision says which "
                "run's output is final. The ApplicationMaster must copy that output to the task's "
                "result, but the result has other contents.",
                decided.id if decided is not None else 0,
                expected=f"a copy of {output.key!r}",
                got=f"the contents {found.decode(errors='replace')!r}",
            )
    for entry in run.history.of_type(p.RunTasks):
        if isinstance(entry.outcome, Fail) and decided is not None:
            return broken(
                "The ResourceManager reported the application as failed, although the decision to commit "
                "its results had already been stored.",
                decided.id,
                entry.ret,
                expected="success, once the results are written",
                got=words.outcome(entry.outcome),
            )
        written = {e.what[1] for e in puts(run, RESULTS) if e.id < entry.ret and e.what[2]}
        missing = [t.name for t in entry.operation.tasks if p.result_key(t.name) not in written]
        if entry.is_ok and missing:
            return broken(
                "The ResourceManager reported the application as successful before all of its results "
                "had been written.",
                entry.ret,
                expected="a result for every task",
                got=f"no result for {words.listed('task', map(repr, missing))}",
            )
    return kept()


def puts(run: Run, prefix: str) -> list[Event]:
    return [
        event
        for event in run.trace.of(Kind.STORE)
        if event.what[0] == "put_if_absent" and event.what[1].startswith(prefix)
    ]


def one_master_one_commit(run: Run) -> Verdict:
    """Check both halves of SC-S9: one active AM, and one commit."""
    verdict = one_master(run)
    return verdict if verdict.is_broken else one_commit(run)


def nothing_twice(run: Run) -> Verdict:
    """Check SC-S15: an AM polls all workers first, starts no duplicate task, and respects each worker's slot limit."""
    begun: dict[str, tuple[int, int]] = {}
    """Maps each host to its current attempt number and that attempt's start time."""
    seen: dict[tuple[str, str], Event] = {}
    """Maps (host, worker) to the newest ``Seen`` that the host's current attempt has received from the worker."""
    reports: dict[tuple[str, str], list[Event]] = {}
    """Maps (host, worker) to the ``Seen`` messages that were the newest when they arrived, in order."""
    binding: set[int] = set()
    """The IDs of the reports that an AM must heed. It may heed the others too."""
    polled: dict[tuple[str, str], int] = {}
    """Maps (host, worker) to the number of the latest ``Look``."""
    spoken: set[tuple[str, str]] = set()
    asked: dict[tuple[str, str], Event] = {}
    """Maps (host, worker) to the newest ``Look`` that starts tasks."""
    patience = p.AttemptConfig("").patience
    names = workers(run.scenario.shape)
    delivered = {event.id for event in run.trace.of(Kind.DELIVER)}
    for event in run.trace.of(Kind.START, Kind.SEND, Kind.DELIVER):
        what, node = event.what, event.node
        if event.kind == Kind.SEND and isinstance(what, p.Look):
            polled[node, event.peer] = what.number
        if event.kind == Kind.START:
            begun.pop(node, None)
            # A worker's restart voids its reports, but the requests that they answered stay answered.
            asked = {
                key: look
                for key, look in asked.items()
                if key[1] != node or not _is_answered(look, seen.get(key))
            }
            seen = {key: value for key, value in seen.items() if node not in key}
            spoken = {key for key in spoken if key[0] != node}
        elif event.kind == Kind.DELIVER and isinstance(what, p.StartAttempt):
            if what.attempt > begun.get(node, (0, 0))[0]:
                begun[node] = what.attempt, event.time
                seen = {key: value for key, value in seen.items() if key[0] != node}
                spoken = {key for key in spoken if key[0] != node}
        elif event.kind == Kind.DELIVER and isinstance(what, p.Seen):
            before = seen.get((node, event.peer))
            # Of two replies to the same Look, the one with fewer running tasks is newer.
            is_new = before is None or (before.what.number, -len(before.what.running)) < (
                what.number,
                -len(what.running),
            )
            if what.attempt == begun.get(node, (0, 0))[0] and is_new:
                seen[node, event.peer] = event
                if before is None:
                    reports[node, event.peer] = []
                reports[node, event.peer].append(event)
                spoken.add((node, event.peer))
                if _is_binding(event, before, polled.get((node, event.peer))):
                    binding.add(event.id)
        elif event.kind == Kind.SEND and isinstance(what, p.Look) and what.start:
            attempt, since = begun.get(node, (0, event.time))
            last = asked.get((node, event.peer))
            if last is not None and last.what == what and last.incarnation == event.incarnation:
                continue  # This is a retransmission.
            asked[node, event.peer] = event
            silent = [name for name in names if (node, name) not in spoken]
            if attempt > 1 and silent and event.time - since < patience:
                return broken(
                    f"The restarted ApplicationMaster {node} started a task before worker {silent[0]} had "
                    "reported which tasks it is already running. That can run a task twice.",
                    event.id,
                    expected=f"a wait until all workers have reported, or {patience // MS} ms",
                    got=f"a wait of {(event.time - since) / MS:.0f} ms",
                )
            for name in names:
                if (node, name) not in seen:
                    continue
                # If a timer sent this Look, the AM may have chosen its tasks up to MOMENT earlier.
                decided = event.time if event.cause in delivered else event.time - MOMENT
                told, has = _known_at(decided, reports[node, name], binding)
                again = [task.name for task in what.start if task.name in has]
                if told is None or not again:
                    continue
                if event.time - told.time < patience // 2:
                    return broken(
                        f"ApplicationMaster {node} started task {again[0]!r}, although worker {name} had "
                        "reported that task as running or done.",
                        told.id,
                        event.id,
                        expected="no second start",
                        got=f"a second start, on worker {event.peer}",
                    )
            told = seen.get((node, event.peer))
            contacts = {
                key: max((each.time for each in reports[key] if each.id in binding), default=since)
                for key in seen
            }
            verdict = _not_asked_of_two(event, since, asked, seen, contacts)
            if verdict.is_kept:
                verdict = _has_slots(event, told)
            if verdict.is_broken:
                return verdict
    return kept()


def _is_binding(told: Event, before: Event | None, polled: int | None) -> bool:
    """Return whether a report is the first reply to the latest ``Look``, whose number is ``polled``."""
    is_first = before is None or before.what.number < told.what.number
    return is_first and told.what.number == polled


def _known_at(time: int, reports: list[Event], binding: set[int]) -> tuple[Event | None, set[str]]:
    """Return a worker's newest binding report at ``time``, and the tasks that this and all later reports list as
    running or done.
    """
    named: list[set[str]] = []
    for told in reversed(reports):
        named.append({*told.what.running, *(output.task for output in told.what.done)})
        if told.time <= time and told.id in binding:
            return told, set.intersection(*named)
    return None, set()


def _not_asked_of_two(
    event: Event,
    since: int,
    asked: dict[tuple[str, str], Event],
    seen: dict[tuple[str, str], Event],
    contacts: dict[tuple[str, str], int],
) -> Verdict:
    """Check that an AM does not ask a second worker to start a task until the first worker has replied or timed out.

    ``contacts`` has the arrival time of each worker's newest binding report.
    """
    names = {task.name for task in event.what.start}
    for (node, worker), other in asked.items():
        if (node, other.what.attempt) != (event.node, event.what.attempt) or worker == event.peer:
            continue
        told = seen.get((node, worker))
        is_answered = _is_answered(other, told)
        last_contact = contacts.get((node, worker), since)
        twice = sorted(names & {task.name for task in other.what.start})
        if twice and not is_answered and event.time - last_contact < p.AttemptConfig("").patience:
            return broken(
                f"ApplicationMaster {node} asked workers {worker} and {event.peer} to start the same task "
                f"{twice[0]!r}. It must wait for {worker} to reply or time out before it asks another "
                "worker.",
                other.id,
                event.id,
            )
    return kept()


def _is_answered(look: Event, told: Event | None) -> bool:
    return told is not None and told.what.number >= look.what.number


def _has_slots(event: Event, told: Event | None) -> Verdict:
    running = () if told is None else told.what.running
    names = {*running, *(task.name for task in event.what.start)}
    slots = p.AttemptConfig("").slots
    if len(names) <= slots:
        return kept()
    return broken(
        f"ApplicationMaster {event.node} started more tasks on worker {event.peer} than that worker may "
        "run at once.",
        event.id,
        expected=f"at most {words.counted(slots, 'task')}",
        got=f"{len(names)} tasks ({', '.join(sorted(names))})",
    )


# -- Coverage conditions -----------------------------------------------------------------------------------------


def was_replaced(run: Run) -> bool:
    """Return whether an attempt began while tasks of an earlier attempt were still running."""
    seen = [event.what for event in run.trace.delivered(p.Seen) if event.what.attempt > 1]
    first: dict[int, int] = {}
    for each in seen:
        first[each.attempt] = min(each.number, first.get(each.attempt, each.number))
    return any(each.running and each.number == first[each.attempt] for each in seen)


def spoke_when_replaced(run: Run) -> bool:
    """Return whether an attempt sent ``Alive`` after it had been replaced."""
    newest = 0
    for event in run.trace.of(Kind.SEND):
        if isinstance(event.what, p.StartAttempt):
            newest = max(newest, event.what.attempt)
        elif isinstance(event.what, p.Alive) and event.what.attempt < newest:
            return True
    return False


def was_finished_by_another(run: Run) -> bool:
    """Return whether one attempt stored the commit decision and a different attempt wrote results."""
    decided = next((e for e in puts(run, p.DECISION) if e.what[2]), None)
    return decided is not None and any(
        (e.node, e.incarnation) != (decided.node, decided.incarnation) for e in puts(run, RESULTS)
    )
