"""Runs jobs in the simulator, as generators whose steps are interleaved with other events.

Each step executes instantly and is followed by a delay. The delay is ``Noise.job_step`` times the node's slowdown
factor, plus the cost of the step's disk and store calls. Between two steps, the node may crash, pause or cancel
the job.

A finished job stays in its process's ``jobs`` until its outcome is delivered. If a busy process cancels the job
before then, no outcome is delivered.
"""

from __future__ import annotations

import contextlib
import zlib
from collections.abc import Generator
from random import Random
from typing import Any

from distlab.core.codec import crossed, encode
from distlab.core.errors import BadValue, DiskError, Halt, HarnessBug, ScenarioError, StudentError
from distlab.core.job import Failed, Finished, Job, JobOutcome
from distlab.core.objects import Objects
from distlab.sim.disk import Request, SimDisk
from distlab.sim.receiver import Receiver
from distlab.sim.store import SimStore
from distlab.sim.streams import stream
from distlab.trace import Kind

_NOT_THE_JOBS_FAULT = (NotImplementedError, StudentError, ScenarioError, HarnessBug)
"""The exceptions that indicate a bug rather than bad input. They end the run instead of becoming ``Failed``."""


class Running:
    """A running job. This object is also the :class:`~distlab.core.job.JobContext` that the job receives."""

    def __init__(
        self, process: Receiver, job: Job, jobs: dict[Job, Running], objects: Objects
    ) -> None:
        self.sim = process.sim
        self.address = process.address
        self.disk = SimDisk(self, process.device)
        self.store = SimStore(self, objects)
        self.log = process.log
        self.job = job
        self.is_over = False
        self._process = process
        self._jobs = jobs
        self._name = f"{type(job).__name__}-{zlib.crc32(encode(job))}"
        self._started = process.note(Kind.JOB, job)
        self._progress: int | None = None
        self._cost = 0
        self._random: Random | None = None
        self._pace: Random | None = None
        self._steps = job.run(self)
        if not isinstance(self._steps, Generator):
            raise BadValue(f"{type(job).__name__}.run must be a generator: yield between its steps")
        self._next()

    @property
    def random(self) -> Random:
        """The job's own random number generator, which is seeded differently after each restart of its node."""
        if self._random is None:
            self._random = stream(
                self.sim.noise.seed, "job", self.address, self._process.incarnation, self._name
            )
        return self._random

    def cancel(self) -> None:
        """Kill the job without reporting an outcome. Its ``finally`` blocks run, but have no effects."""
        self.is_over = True
        # Ignore any exception that the job raises while it is being killed.
        with contextlib.suppress(Halt, Exception):
            self._steps.close()

    def kill(self) -> None:
        """Kill the job because of a fault. The node receives ``Failed`` after its current handler returns."""
        self.cancel()
        outcome = Failed("killed by signal 9", self._progress)
        ended = self._process.note(Kind.JOB_END, (self.job, outcome), cause=self._started)
        self.sim.after(0, self._report, (ended, outcome))

    # -- Actor ----------------------------------------------------------------------------------------------------

    def must_live(self) -> None:
        if self.is_over:
            raise Halt("this job has ended")

    def about_to(self, verb: str, what: str) -> None:
        self._process.about_to(verb, what)
        self.must_live()

    def note(self, kind: str, what: Any, cause: int | None = None) -> int:
        return self._process.note(kind, what, self._started if cause is None else cause)

    def charge(self, cost: int) -> None:
        self._cost += cost

    def sync(self, paths: tuple[str, ...]) -> None:
        for path in paths:
            self.about_to("sync", path)
        device = self._process.device
        mark = device.files.mark(*paths)
        asked = self.note(Kind.SYNC, paths)
        worked = device.settle(Request(mark, lambda worked: None))
        self.charge(device.sync_time() * device.slow)
        self.note(Kind.SYNCED if worked else Kind.SYNC_FAILED, paths, asked)
        if not worked:
            raise DiskError(f"sync of {', '.join(paths)} failed")

    def flush(self) -> None:
        """Do nothing, because a job's own syncs are blocking and it does not wait for its node's syncs."""

    # -- steps ----------------------------------------------------------------------------------------------------

    def _next(self) -> None:
        least, most = self.sim.noise.job_step
        took = least
        if least != most:
            if self._pace is None:
                self._pace = stream(self.sim.noise.seed, "pace", self.address, self._name)
            took += int(self._pace.random() * (most - least))
        self.sim.after(took * self._process.device.job_factor + self._cost, self._step, None)
        self._cost = 0

    def _step(self, _: None) -> None:
        process, sim = self._process, self.sim
        if self.is_over:
            return
        if process.is_paused:
            process.once_awake(self._step)
            return
        sim.acting = process
        sim.cause = self._started
        try:
            reported = next(self._steps)
        except Halt:
            return
        except StopIteration as end:
            self._finish(end.value)
        except (*_NOT_THE_JOBS_FAULT, SystemExit) as error:
            process.raised(error, repr(self.job))
        except Exception as error:
            if sim.locate is not None:
                sim.failures.append(error)
            self._end(Failed(f"{type(error).__name__}: {error}", self._progress))
        else:
            self._progress = self._progress if reported is None else reported
            self._next()

    def _finish(self, value: object) -> None:
        try:
            self._end(Finished(crossed(value, type(self.job).Result)))
        except BadValue as error:
            self._process.raised(error, repr(self.job))

    def _end(self, outcome: JobOutcome) -> None:
        if self.is_over:  # the job caught the exception that ended it and kept running
            return
        self.is_over = True
        ended = self._process.note(Kind.JOB_END, (self.job, outcome), cause=self._started)
        self._report((ended, outcome))

    def _report(self, what: tuple[int, JobOutcome]) -> None:
        if self._process.alive:
            self._process.take(self._tell, what)

    def _tell(self, what: tuple[int, JobOutcome]) -> None:
        process = self._process
        if self._jobs.get(self.job) is not self:  # the job was canceled in the meantime
            return
        del self._jobs[self.job]
        ended, outcome = what
        handler, count, _ = process.handlers[type(self.job)]
        process.handle(ended, handler, count, self.job, outcome)
