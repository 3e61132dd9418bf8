"""Reports show the contents of messages, and the lines at which the programs wait."""

from distlab.hosted.narrator import ProgramNarrator
from grading.lab14_sockets.mapreduce.narrator import JobNarrator

NARRATORS = dict.fromkeys("ABCD", ProgramNarrator) | {"E": JobNarrator}
