"""Users' MapReduce programs, apart from any runtime: each of the ``kinds`` is a ``program``, which ``plain`` runs."""
