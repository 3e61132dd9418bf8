"""The judges of part 14E. They know no message between the coordinator and the workers."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from distlab.check import Verdict, broken, kept, never
from distlab.core import SECOND
from distlab.faults import Crash, FailStop
from distlab.grade.facts import ms
from distlab.grade.lab import Run, Situation, all_of
from distlab.grade.stability import is_fault_free
from distlab.hosted import Frames
from distlab.trace import Kind
from grading.lab14_sockets.mapreduce.cluster import PATIENCE, WORKERS, application
from grading.lab14_sockets.mapreduce.facts import Facts, Request, facts
from grading.lab14_sockets.shared.facts import faults_end
from grading.lab14_sockets.shared.judges import sends_only

LONGEST_REST = 7 * SECOND
"""This leaves room for two timeouts. A much longer timeout would outwait the pauses that expose other mistakes."""

# -- The rules of every promise ---------------------------------------------------------------------------------------


def only_workers_compute(run: Run) -> Verdict:
    for call in facts(run).calls:
        if call.begin.node not in WORKERS:
            return broken(
                f"The coordinator called {call}. Only workers may compute.", call.begin.id
            )
    for event in run.trace.delivered(Frames):
        if event.node == "coordinator" and application.MARK.encode() in b"".join(event.what.frames):
            reason = (
                f"The coordinator got the application's values from {event.peer}. Only workers may read those, "
                "but the coordinator may list and rename their files."
            )
            return broken(reason, event.id)
    return kept()


def uses_the_application(run: Run) -> Verdict:
    job = facts(run)
    for function, subjects in job.subjects().items() if job.reply and is_fault_free(run) else ():
        if subjects and not job.calls_of(function):
            assert job.reply is not None
            reason = f"The coordinator replied, but no worker ever called mr_app.{function}."
            return broken(reason, job.reply.id)
    return kept()


def _fills_all_workers(job: Facts) -> bool:
    """Return whether each phase has a task of one second for each worker."""
    maps = [len(text.split()) * application.SECONDS_PER_WORD for text in job.inputs.values()]
    reduces = [len(output) * application.SECONDS_PER_KEY for output in job.outputs().values()]
    return all(len(times) >= len(WORKERS) and min(times) >= 1 for times in (maps, reduces))


def divides_the_work(run: Run) -> Verdict:
    job = facts(run)
    if is_fault_free(run) and _fills_all_workers(job):
        for function, subjects in job.subjects().items():
            for worker in WORKERS:
                own = [call for call in job.calls_of(function) if call.begin.node == worker]
                if {call.subject for call in own} >= set(subjects):
                    reason = f"{worker} alone ran the whole {function} phase. The workers must divide the work."
                    return broken(reason, *(call.begin.id for call in own))
    return kept()


is_mapreduce = all_of(
    sends_only("coordinator", "client", {"done": True}),
    only_workers_compute,
    uses_the_application,
    divides_the_work,
)

# -- Outputs ----------------------------------------------------------------------------------------------------------


def _flaw(content: str | None, expected: Mapping[str, str]) -> tuple[str, str, str] | None:
    """Return what is wrong with an output, with the expected and the actual text."""
    if content is None:
        return "is missing", "", ""
    lines = [line for line in content.split("\n") if line]
    right = [f"{key} {result}" for key, result in expected.items()]
    if lines == right:
        return None
    keys = [line.partition(" ")[0] for line in lines]
    if keys == [*expected]:
        key, want, got = next(
            row for row in zip(keys, right, lines, strict=True) if row[1] != row[2]
        )
        return f"has a wrong line for {key!r}", want, got
    flaw = "is not sorted" if sorted(keys) == [*expected] else "has the wrong keys"
    return flaw if lines else "is empty", _lines_for([*expected]), _lines_for(keys)


def _lines_for(keys: Sequence[str]) -> str:
    return f"lines for {', '.join(keys)}" if keys else "no lines"


def _output_changes(job: Facts) -> Iterator[tuple[Request, str, str | None]]:
    """Yield each request that changed an output, with the output's name and new content."""
    outputs = job.outputs()
    for request in job.requests:
        if request.is_change and request.target in outputs:
            yield request, request.target, request.content
        if request.is_change and request.name in outputs and request.name != request.target:
            yield request, request.name, None


def reply_means_right(run: Run) -> Verdict:
    job = facts(run)
    if job.reply is None:
        return kept()
    outputs, changes = job.outputs(), list(_output_changes(job))
    before = {name: (one, content) for one, name, content in changes if one.event.id < job.reply.id}
    for name, expected in outputs.items():
        request, content = before.get(name, (None, None))
        if flaw := _flaw(content, expected):
            reason = f"The coordinator has replied, but {name} {flaw[0]}."
            events = (request.event.id if request else None, job.reply.id)
            return broken(reason, *events, expected=flaw[1], got=flaw[2])
    for request, name, content in changes:
        if request.event.id > job.reply.id and (flaw := _flaw(content, outputs[name])):
            reason = f"After the reply, {request.event.peer} changed {name}, which now {flaw[0]}."
            return broken(reason, job.reply.id, request.event.id, expected=flaw[1], got=flaw[2])
    return kept()


def outputs_appear_whole(run: Run) -> Verdict:
    job = facts(run)
    outputs = job.outputs()
    for request, name, content in _output_changes(job):
        if content is not None and (flaw := _flaw(content, outputs[name])):
            reason = f"Any program could now read {name}, but it {flaw[0]}."
            return broken(reason, request.event.id, expected=flaw[1], got=flaw[2])
    return kept()


def files_have_one_writer(run: Run) -> Verdict:
    writers: dict[str, Request] = {}
    for request in facts(run).requests:
        if request.verb in ("create", "append"):
            first = writers.setdefault(request.name, request)
            if first.process != request.process:
                one, other = first.event.peer, request.event.peer
                who = (
                    f"{one} and {other} both"
                    if one != other
                    else f"Before and after its crash, {one}"
                )
                reason = f"{who} wrote to {request.name}. Two attempts could mix their data there."
                return broken(reason, first.event.id, request.event.id)
    return kept()


# -- Work and progress ------------------------------------------------------------------------------------------------


def repeats_only_lost_work(run: Run) -> Verdict:
    """Any other fault can make a healthy worker look dead, any number of times."""
    faults = [fault.do for fault in run.scenario.plan.faults]
    job, crashes = facts(run), len(list(run.trace.of(Kind.CRASH)))
    if all(isinstance(fault, Crash | FailStop) for fault in faults):
        for call in job.calls:
            if len(same := job.calls_of(call.function, call.subject)) > 1 + crashes:
                after = (
                    f"only {crashes} of them can follow from a crash"
                    if crashes
                    else "nothing failed"
                )
                reason = f"The workers made {len(same)} calls of {call}, but {after}."
                return broken(reason, *(each.begin.id for each in same[: crashes + 2]))
    return kept()


def works_in_parallel(run: Run) -> Verdict:
    job = facts(run)
    if not (is_fault_free(run) and _fills_all_workers(job) and job.reply):
        return kept()
    for function in job.subjects():
        calls = job.calls_of(function)
        busy = (
            {c.begin.node for c in calls if c.end and c.begin.time <= one.begin.time <= c.end.time}
            for one in calls
        )
        if (most := max(map(len, busy), default=0)) < len(WORKERS):
            reason = f"At most {most} of the {len(WORKERS)} workers ran {function} at once, although each could have."
            return broken(reason, *(call.begin.id for call in calls))
    return kept()


def finishes(run: Run) -> Verdict:
    job = facts(run)
    if job.entry is None:
        return kept()
    deadline = max(job.entry.began, faults_end(run)) + PATIENCE
    if (job.entry.ended or run.time) <= deadline:
        return kept()
    got = f"one at {ms(job.entry.ended)}" if job.entry.ended else "none"
    reason = "The job got no reply in time."
    return never(reason, job.entry.call, expected=f"a reply by {ms(deadline)}", got=got)


def replaces_a_dead_worker(run: Run) -> Verdict:
    if [type(fault.do) for fault in run.scenario.plan.faults] == [FailStop]:
        for last, following in pairwise(facts(run).calls):
            if (rest := following.begin.time - last.begin.time) > LONGEST_REST:
                reason = f"No worker began a call for {ms(rest)}, although only one had died. Is the timeout too long?"
                return broken(reason, last.begin.id, following.begin.id)
    return kept()


FINISHED = Situation(
    "the coordinator replied to a job with inputs",
    lambda run: facts(run).reply is not None and bool(facts(run).inputs),
)
MAPPED = Situation(
    "a worker called mr_app.map for each input, with that input's name first",
    lambda run: all(
        any(call.begin.node in WORKERS for call in facts(run).calls_of("map", name))
        for name in facts(run).inputs
    ),
)
