"""The task's class under a name that processes can import. Import this module only after the solution is loaded."""

import gc

from grading.lab5_streaming.own_job.task import JobTaskMixin
from labs.lab5_streaming.barriers import BarrierTask


class JobTask(JobTaskMixin, BarrierTask):  # pyright: ignore[reportIncompatibleVariableOverride]
    def on_start(self) -> None:
        # Each batch creates thousands of objects without cycles, which the default threshold would scan repeatedly.
        gc.set_threshold(200_000)
        super().on_start()
