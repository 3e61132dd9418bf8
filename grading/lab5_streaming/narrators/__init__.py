"""The narrators of lab 5, which explain failures in the terms of each protocol."""

from distlab.grade.narrator import Narrator
from grading.lab5_streaming.narrators.recovery import Acking, Checkpoints, EndToEnd
from grading.lab5_streaming.narrators.streams import Channels, EventTime, KeyedState

NARRATORS: dict[str, type[Narrator]] = {
    "A1": Channels,
    "A2": Acking,
    **dict.fromkeys(("B1", "B2"), EventTime),
    **dict.fromkeys(("C1", "C2"), KeyedState),
    **dict.fromkeys(("D1", "D2", "D3"), Checkpoints),
    **dict.fromkeys(("E1", "E2"), EndToEnd),
}
