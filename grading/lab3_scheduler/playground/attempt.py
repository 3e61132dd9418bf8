"""What a container runs: one attempt of a task.

The solution's master retries every container that fails, without a limit. An attempt therefore ends normally whenever
its task must not run again, even if the command has failed, and the spool has the real result.
"""

from __future__ import annotations

import contextlib
import time
from pathlib import Path
from typing import Final

from distlab.batch.protocol import State, Submit, SubmitScript, TaskInfo, log_file
from distlab.batch.slurm.launch import task_variables
from distlab.core import Job, JobContext, Steps, Store
from distlab.core.errors import StoreUnavailable
from grading.lab3_scheduler.playground.command import Command, Ending, run_command
from grading.lab3_scheduler.playground.spool import Attempt, DamagedFile, JobFiles
from labs.lab3_scheduler.containers import RunContainer

MAX_LOSSES: Final = 4


def preemption_key(app: str, container: int) -> str:
    return f"preempted/{app}/{container}"


class RunAttempt(Job, frozen=True):
    """The result is the task's, or None if the task must run again."""

    Result = TaskInfo | None

    container: RunContainer
    spool: str
    run_id: str

    @property
    def job(self) -> int:
        return int(self.container.task.command[0])

    @property
    def task(self) -> int:
        return int(self.container.task.command[1])

    def run(self, io: JobContext) -> Steps:
        yield None
        files = JobFiles(Path(self.spool), self.job)
        try:
            result = files.result(self.task) or self._attempt(files, io.store)
        except (OSError, StoreUnavailable, DamagedFile) as error:
            result = TaskInfo(self.task, State.FAILED, f"it cannot start: {error}"[:300])
        if result:
            with contextlib.suppress(
                OSError, StoreUnavailable, DamagedFile
            ):  # the node still reports it
                return files.record(result)
        return result

    def _attempt(self, files: JobFiles, store: Store) -> TaskInfo | None:
        job = files.submission()
        earlier = files.attempts(self.task)
        if files.is_cancelled(self.task):
            return TaskInfo(self.task, State.CANCELLED, attempt=len(earlier))
        if reason := self._why_give_up(job, earlier, store):
            return TaskInfo(self.task, State.LOST, reason, None, len(earlier), earlier[-1].node)
        lease = self.container.lease
        number = len(earlier) + 1
        attempt = Attempt(self.run_id, lease.app, lease.container, lease.node, time.time())
        if not files.claim(self.task, number, attempt):
            return None

        def interruption() -> Ending | None:
            if files.is_cancelled(self.task):
                return Ending(State.CANCELLED)
            if _is_preempted(attempt, store) or files.result(self.task):
                return Ending(State.PENDING)
            return None

        log = log_file(files.directory, self.task, number)
        end = run_command(Command(job, self._variables(job, number), log, interruption))
        if end.state is State.PENDING:
            return None
        return TaskInfo(
            self.task,
            end.state,
            end.reason,
            end.exit_code,
            number,
            lease.node,
            attempt.started,
            time.time(),
        )

    def _why_give_up(self, job: Submit, earlier: list[Attempt], store: Store) -> str:
        if earlier and not job.requeue:
            cause = "preempted" if _is_preempted(earlier[-1], store) else "interrupted"
            return f"it was {cause}, and was submitted with --no-requeue"
        # A task is not to blame for preemption, or for a restart of the whole cluster.
        lost = [one for one in earlier if one.run == self.run_id and not _is_preempted(one, store)]
        return f"its container was lost {len(lost)} times" if len(lost) >= MAX_LOSSES else ""

    def _variables(self, job: Submit, attempt: int) -> dict[str, object]:
        variables: dict[str, object] = {
            "DISTLAB_JOB_ID": self.job,
            "DISTLAB_TASK_ID": self.task,
            "DISTLAB_ATTEMPT": attempt,
            "DISTLAB_NODE": self.container.lease.node,
        }
        if isinstance(job, SubmitScript):
            return variables | task_variables(job, self.job, self.task, attempt)
        variables |= {"SLURM_JOB_ID": self.job, "SLURM_CPUS_PER_TASK": job.cpus}
        if job.array:
            variables |= {"SLURM_ARRAY_JOB_ID": self.job, "SLURM_ARRAY_TASK_ID": self.task}
        return variables


def _is_preempted(attempt: Attempt, store: Store) -> bool:
    return store.exists(preemption_key(attempt.app, attempt.container))
