"""The supervisor, which starts the processes of a live run, injects faults and stops them."""
