"""The narrators of lab 8. Part A has only unit tests, so it needs none."""

from grading.lab8_tail.narrators.caching import Caching
from grading.lab8_tail.narrators.hedging import Hedging
from grading.lab8_tail.narrators.overload import Overload
from grading.lab8_tail.narrators.partitions import Partitions
from grading.lab8_tail.narrators.queues import Queues

NARRATORS = {"B": Hedging, "C": Queues, "D": Overload, "E": Partitions, "F": Caching}
