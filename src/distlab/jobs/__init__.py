"""What a lab needs to run a user's own job: ``make live LAB=n JOB=job.py INPUT=path OUT=directory``.

Such a lab has a package ``own_job`` with these constants:

- ``PARTS``: the codes of the parts that jobs use.
- ``ONLY_FOR_CRASHES``: the parts whose stubs may remain in other parts' files, unless the user asks for crashes.
- ``OPTIONS``: the fields of :class:`JobOptions` that it accepts, apart from ``parallelism`` and ``crash``.
- ``RESUMES``: whether an interrupted job continues from its stored state.
- ``STORED_BY``: the solution's modules that decide the format of that state.
- ``SOLUTION_OF``, optionally: another lab, to whose solution these parts and modules belong.

Once the solution is loaded, the command calls ``own_job.launch.prepare`` with a :class:`JobRequest`, and runs the
:class:`PreparedJob` or :class:`SubmittedJob` that it returns.
"""

from distlab.jobs.errors import JobFailed, UnusableJob, failure_in_job, shown
from distlab.jobs.inputs import InputFile, find_files, input_lines
from distlab.jobs.job_file import JobFile
from distlab.jobs.keys import key_text
from distlab.jobs.output import publish
from distlab.jobs.request import JobOptions, JobRequest, JobStatus, PreparedJob, SubmittedJob

__all__ = [
    "InputFile",
    "JobFailed",
    "JobFile",
    "JobOptions",
    "JobRequest",
    "JobStatus",
    "PreparedJob",
    "SubmittedJob",
    "UnusableJob",
    "failure_in_job",
    "find_files",
    "input_lines",
    "key_text",
    "publish",
    "shown",
]
