"""What another lab needs to run a user's MapReduce job on its own cluster."""

from grading.lab1_mapreduce.own_job.driver import Driver

__all__ = ["Driver"]
