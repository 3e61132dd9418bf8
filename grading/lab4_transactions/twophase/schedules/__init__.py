"""Schedules of part 4A. The first one is free of faults."""

from grading.lab4_transactions.twophase.schedules.calm import BASIC, LOCKS, NONSENSE
from grading.lab4_transactions.twophase.schedules.dangers import DANGERS, MEMORY
from grading.lab4_transactions.twophase.schedules.outages import OUTAGES
from grading.lab4_transactions.twophase.schedules.steps import every_pair, every_step

SCHEDULES = (*BASIC, *LOCKS, *NONSENSE, *DANGERS, *MEMORY, *OUTAGES, *every_step(), *every_pair())
