"""What a lab needs to run a user's own job: ``make live LAB=n JOB=job.py INPUT=path OUT=directory``.

Such a lab has a package ``own_job``. Its ``PARTS`` has the codes of the parts that jobs use, and its ``STORED_BY``
names the solution's modules that decide the format of stored state. Once the solution is loaded, the command calls
``own_job.launch.prepare`` with a :class:`JobRequest`, and runs the :class:`PreparedJob` that it returns.
"""

from distlab.jobs.errors import JobFailed, UnusableJob, failure_in_job, shown
from distlab.jobs.inputs import InputFile
from distlab.jobs.job_file import JobFile
from distlab.jobs.request import JobRequest, JobStatus, PreparedJob

__all__ = [
    "InputFile",
    "JobFailed",
    "JobFile",
    "JobRequest",
    "JobStatus",
    "PreparedJob",
    "UnusableJob",
    "failure_in_job",
    "shown",
]
