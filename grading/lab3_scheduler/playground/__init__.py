"""The kept cluster, which runs users' commands on the solution's scheduler. No points depend on this package.

``manager``, ``node`` and ``master`` extend the solution's three nodes, and rely only on the lab's protocol. The
master turns jobs into applications (``dispatcher``), and each container runs one ``attempt`` of a task.
"""
