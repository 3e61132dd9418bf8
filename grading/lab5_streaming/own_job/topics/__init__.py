"""Lets a job read and write the topics of the project's running lab 2 cluster.

``reader`` presents a partition as lines, and ``writer`` copies the job's results to a topic. Both send the operations
of ``requests`` through a ``connection``. Nothing here imports lab 2, which a release may lack.
"""
