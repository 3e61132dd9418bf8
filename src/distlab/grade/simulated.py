"""Direct access to simulated storage and to single runs, for a lab's fakes, unit tests and playgrounds."""

from distlab.core.disk import RecordFiles, folder_of
from distlab.core.files import Files, Keep, Mark
from distlab.core.objects import Objects
from distlab.grade.runs.perform import as_run, perform, set_up

__all__ = [
    "Files",
    "Keep",
    "Mark",
    "Objects",
    "RecordFiles",
    "as_run",
    "folder_of",
    "perform",
    "set_up",
]
