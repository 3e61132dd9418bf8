"""What a lab needs to run a user's own job: ``make live LAB=n JOB=job.py INPUT=path OUT=directory``.

Such a lab declares :class:`distlab.grade.project.system.Jobs`, and has a package ``own_job``.
Once the solution is loaded, the command calls ``own_job.launch.prepare`` with a :class:`JobRequest`, and runs the
:class:`PreparedJob` or :class:`SubmittedJob` that it returns.
"""

from distlab.jobs.errors import JobFailed, UnusableJob, failure_in_job, shown
from distlab.jobs.finding import find_files, input_lines
from distlab.jobs.inputs import InputFile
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
