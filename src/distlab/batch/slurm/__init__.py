"""Runs batch scripts with the meaning that the manuals of Slurm's ``sbatch`` and ``srun`` give them.

``request`` turns a command line and a script into an operation, and ``launch`` prepares one of its tasks on a node.
A function that reads users' input raises ``ValueError`` with advice.
"""
