"""Runs one broker of part 2B, 2C or 2E among models of its peers, and checks each of its steps.

The broker keeps its role for a whole run, so the models need neither disks nor logs that they could reconcile. As
the leader, it meets followers of any speed. As a follower, it meets leaders whose logs are drawn before the run.
"""
