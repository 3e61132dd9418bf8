"""The steps of part 3A."""

from __future__ import annotations

from grading.lab3_scheduler.containers.steps import fault_free, faults

THREE_ROLES = (*fault_free.STEPS, *faults.STEPS)
