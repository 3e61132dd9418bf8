"""The kept cluster, in which the solution's coordinator commits users' SQL. No points depend on this package.

Rows do not fit into the lab's messages, so this follows XA. A client runs its statements in a session of its own, or in
one that the database's ``participant`` keeps for it (``distlab.sql.routes``). The ``teller`` then asks the
``coordinator`` to commit steps that only name this work.
"""
